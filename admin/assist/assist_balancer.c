/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The assistant for a load balancer. */
#include "config.h"

#include <string.h>

#include "assist_parts.h"

static const char *router_address_fault(const struct assist *c, const char *value)
{
	const json_t *network = assist_network(c, value);

	FOR_EACH(copy, assist_copies(network))
		if (strcmp(task_string(copy, "device"), task_string(network, "device")))
			return "The nodes have this network on devices of different names. A router needs one name.";
	return assist_address_fault(c, value);
}

static const char *link_advice(const struct assist *c, const char *value)
{
	if (!task_first(c->root, TASK_NODES "/altname") || task_first(c->root, "rm//lvs | totem[@link_mode or @rrp_mode]"))
		return NULL;
	return "With a balancer, the nodes by default use all their cluster links at once (link_mode). If that is new, each node "
	       "takes it over when it next leaves and joins. Until then, each change of the configuration reminds you.";
}

static json_t *servers(const struct assist *c)
{
	return task_split(assist_value(c, "servers"), " ,");
}

static const char *servers_fault(const struct assist *c, const char *value)
{
	FOR_EACH(word, servers(c))
		if (!assist_is_address(json_string_value(word)) || strchr(json_string_value(word), '/'))
			return task_format("%s is no IP address.", json_string_value(word));
	return json_array_size(servers(c)) ? NULL : "Give at least one address.";
}

static void propose_forwarding(const struct assist *c, struct assist_row *row)
{
	const json_t *network = assist_network(c, assist_value(c, "address"));
	const char *first = json_string_value(json_array_get(servers(c), 0));

	row->fallback = network && first && network == assist_network(c, first) ? "direct" : "nat";
}

static void propose_check(const struct assist *c, struct assist_row *row)
{
	row->fallback = assist_is(c, "port", "80") ? "http" : "connect";
}

static void place(const struct assist *c, xmlNode *element, const char *question, const char *attribute, const char *mask)
{
	const char *address = task_before(assist_value(c, question), "/");
	const json_t *network = assist_network(c, address);

	if (!network)
		return;
	task_set_attr(element, attribute, task_format("%s %s:1", address, task_string(network, "device")));
	task_set_attr(element, mask, assist_netmask(network));
}

static const char *build(struct assist *c)
{
	const char *name = assist_value(c, "name");
	xmlNode *lvs = task_add(assist_add_service(c, "service", name), "lvs", "name", name);
	xmlNode *router = task_add(lvs, "router", "network", assist_value(c, "network"));
	xmlNode *front = task_add(lvs, "virtual", "name", name, "port", assist_value(c, "port"), "scheduler",
		assist_value(c, "scheduler"), "check", assist_is(c, "test", "http") ? "http" : "");

	place(c, router, "gateway", "nat_router", "nat_nmask");
	place(c, front, "address", "address", "vip_nmask");
	FOR_EACH(server, servers(c))
		task_add(front, "server", "name", task_format("server%zu", server_i + 1), "address", json_string_value(server));
	FOR_EACH(node, assist_nodes(c))
		assist_check(c, json_string_value(node), "router", json_pack("{s:s}", "service", name));
	if (assist_is(c, "network", "nat"))
		assist_next(c, "Switch IP forwarding on, on each node. Give each real server this default route:",
			task_format("ip route replace default via %s", task_before(assist_value(c, "gateway"), "/")));
	else
		assist_next(c, "Each real server must accept the address: see lvs_realserver(8).", NULL);
	return assist_probe_and_save(c);
}

const struct assist_task assist_balancer = {
	"balancer", "Load balancer", "One address in front of several servers, which it checks.", "balancer", "networks",
	{ &assist_name,
		QUESTION("address", "ADDRESS", "Address for clients", "A free address that moves between the nodes.",
			.prepare = assist_name_networks, .fault = router_address_fault, .advice = link_advice),
		QUESTION("port", "PORT", "Port", "TCP; the same on the real servers.", .fallback = "80",
			.fault = assist_port_fault),
		QUESTION("servers", "LIST", "Real servers", "Their addresses, with blanks or commas between.",
			.fault = servers_fault),
		QUESTION("network", "HOW", "Forwarding",
			"With NAT, answers return through the router; else they go straight to clients.",
			.choices = CHOICES("nat", "NAT", "direct", "Direct routing"), .prepare = propose_forwarding),
		QUESTION("gateway", "ADDRESS", "Gateway of the real servers",
			"A free address in their network. It moves with the router, and must be their default route.",
			.when = "network=nat", .fault = router_address_fault),
		QUESTION("test", "HOW", "Check", "A server that fails it gets no requests.",
			.choices = CHOICES("http", "GET / succeeds", "connect", "The port is open"), .prepare = propose_check),
		QUESTION("scheduler", "NAME", "Distribution", "Counting connections needs the kernel module ip_vs.", .rare = true,
			.choices = CHOICES("wrr", "In turn", "wlc", "Fewest connections", "sh", "By the client's address"),
			.fallback = "wrr"),
		&assist_preferred },
	build
};
