/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The assistant for a fence method. */
#include "config.h"

#include <string.h>

#include "assist_parts.h"
#include "task_fence.h"

#define KNOWN "use:" /* before the name of a device that cluster.conf has */

static const struct agent {
	const char *name, *title;
	const char *needs, *takes; /* the questions that must be answered, and those that may */
} agents[] = {
	{ TASK_FENCE_DEFAULT, "BMC with IPMI (iDRAC, iLO, IMM)", "ipaddr login passwd", "cipher" },
	{ "fence_redfish", "BMC with Redfish", "ipaddr login passwd tls", "" },
	{ "fence_apc_snmp", "APC power switch", "ipaddr community port", "" },
	{ "fence_virsh", "Host of a libvirt guest, over SSH", "ipaddr login port", "passwd identity-file" },
	{ TASK_FENCE_WATCHDOG, "Watchdog, with three nodes or an arbiter", "", "" },
	{ NULL, NULL, "", "ipaddr login passwd port" },
};

static const xmlNode *known_device(const struct assist *c)
{
	const char *device = assist_value(c, "device");

	return task_begins(device, KNOWN) ? task_named(c->root, "fencedevices/*", device + strlen(KNOWN)) : NULL;
}

static struct agent chosen_agent(const struct assist *c)
{
	const struct agent *a = agents;

	if (known_device(c))
		return (struct agent){ "", "", "", task_first(known_device(c), "@ipaddr | @ip") ? "port" : "ipaddr port" };
	while (a->name && !assist_is(c, "device", a->name))
		a++;
	return *a;
}

static void list_nodes(const struct assist *c, struct assist_row *row)
{
	assist_list_nodes(c, row);
	row->fallback = task_attr(task_first(c->root, TASK_NODES "[not(fence/method)]"), "name");
}

static void list_devices(const struct assist *c, struct assist_row *row)
{
	for (const struct agent *a = agents; a->name; a++) {
		bool usable = !*a->needs || assist_everywhere(assist_offer(c, "fence-agents", a->name));

		assist_choice(row, a->name, usable ? a->title : task_format("%s (needs fence-agents)", a->title));
	}
	/* Only a device that tells its nodes apart: another node's BMC would switch off that node. */
	FOR_EACH(device, task_values(c->root, "fencedevices/*/@name")) {
		const char *name = json_string_value(device);

		if (!assist_uses(c, "//method/device[not(@port or @plug or @ipaddr or @ip)]/@name", name))
			assist_choice(row, task_format(KNOWN "%s", name), task_format("%s, which is configured", name));
	}
}

static const char *device_fault(const struct assist *c, const char *value)
{
	if (chosen_agent(c).name || *value == '/' || assist_offer(c, "fence-agents", value))
		return NULL;
	return "There is no such fence agent or device. The package fence-agents has more agents.";
}

static void if_agent_takes_it(const struct assist *c, struct assist_row *row)
{
	row->optional = task_has(task_split(chosen_agent(c).takes, " "), row->name);
	row->skipped = !row->optional && !task_has(task_split(chosen_agent(c).needs, " "), row->name);
}

static const char *options_fault(const struct assist *c, const char *value)
{
	return task_fence_options(value, json_object());
}

static json_t *parameters_of(const struct assist *c)
{
	json_t *parameters = json_object();

	if (known_device(c))
		task_set(parameters, "device", task_attr(known_device(c), "name"));
	else
		task_set(parameters, "agent", assist_value(c, "device"));
	for (const char *const *key = CHOICES("ipaddr", "login", "passwd", "community", "port", "cipher"); *key; key++)
		task_set(parameters, *key, assist_value(c, *key));
	task_set(parameters, "identity_file", assist_value(c, "identity-file"));
	if (*assist_value(c, "tls"))
		task_set(parameters, assist_value(c, "tls"), "1");
	return parameters;
}

/* Another node will do the fencing, and many a BMC cannot be reached from its own machine. */
static const char *tester_of(const struct assist *c, const char *node)
{
	FOR_EACH(other, assist_nodes(c))
		if (strcmp(json_string_value(other), node))
			return json_string_value(other);
	return node;
}

static const char *build(struct assist *c)
{
	const char *node = assist_value(c, "node");
	json_t *parameters = parameters_of(c);
	const char *why = task_fence_options(assist_value(c, "options"), parameters)
				  ?: task_fence_add(c->draft, node, parameters);
	const xmlNode *method = task_first(task_named(c->draft, TASK_NODES, node), "fence/method[last()]");
	int number = (int)json_array_size(task_values(method, "../method"));

	task_set(c->plan, "subject", task_format("node:%s", node));
	assist_check(c, task_fence_watchdog(method) ? node : tester_of(c, node), "fence",
		json_pack("{s:s, s:i, s:b}", "node", node, "method", number, "runs",
			task_has(json_object_get(c->request, "members"), node)));
	assist_save(c);
	assist_next(c,
		task_format("The test has switched nothing. To prove that the device belongs to %s, run on another node:", node),
		task_format("%s --method %d %s", task_fence_watchdog(method) ? "fence_node" : "fence_tool drill", number, node));
	return why;
}

#define PARAMETER(...) QUESTION(__VA_ARGS__, .prepare = if_agent_takes_it)

const struct assist_task assist_fencing = {
	"fencing", "Fencing", "A device that cuts off a failed node. It is tested before it is saved.", NULL, "fence-agents",
	{ QUESTION("node", "NODE", "Node", "The new method is tried after those that the node has.", .is_list = true,
		  .prepare = list_nodes),
		QUESTION("device", "AGENT", "Device", "It cuts the node off when the node fails.", .fallback = TASK_FENCE_DEFAULT,
			.is_list = true, .other = "Another fence agent", .prepare = list_devices, .fault = device_fault),
		PARAMETER("ipaddr", "ADDRESS", "Address of the device", "A name or an address that the other nodes reach."),
		PARAMETER("login", "USER", "User", "An account that may switch the power."),
		PARAMETER("passwd", "FILE", "Password", "It is stored in cluster.conf, and never shown.", .secret = true),
		PARAMETER("identity-file", "FILE", "SSH key", "In place of a password. Every node needs this file.",
			.fault = assist_path_fault),
		PARAMETER("community", "FILE", "SNMP community", "One that may write.", .secret = true),
		PARAMETER("port", "NAME", "Outlet or guest", "The one that belongs to this node."),
		PARAMETER("tls", "HOW", "Certificate", "Most BMCs have a self-signed one.", .fallback = "ssl_secure",
			.choices = CHOICES("ssl_secure", "Verify it", "ssl_insecure", "Accept any")),
		PARAMETER("cipher", "N", "Cipher suite", "Try 3 or 17 if the BMC refuses the session.", .rare = true),
		QUESTION("options", "LIST", "Further parameters", "Of the agent: KEY=VALUE, with blanks between.",
			.optional = true,
			.fault = options_fault) },
	build
};
