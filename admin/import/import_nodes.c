/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The nodes, their links, corosync's times, and the quorum. */
#include "config.h"

#include "import_model.h"

#define MAX_NODEID 65535
#define MAX_LINKS 8

struct import_host *import_host_named(const struct import *c, const char *name)
{
	IMPORT_EACH(struct import_host, host, c->hosts)
		if (name && !strcasecmp(host->info.name, name))
			return host;
	return NULL;
}

static bool is_member(xmlNode *node)
{
	return !import_among(task_attr(node, "type"), "remote ping");
}

/* NULL after it has refused the element. */
static struct import_host *add_host(struct import *c, xmlNode *origin, const char *name, unsigned nodeid)
{
	struct import_host *host = import_new(sizeof(*host));

	if (c->hosts.n == CLU_MAX_NODES) {
		import_refuse(origin->parent, "limit", "The cluster has more than %d nodes. Split it.", CLU_MAX_NODES);
		return NULL;
	}
	if (!name || !*name || import_host_named(c, name)) {
		import_refuse(origin, "invalid", "The node has no name, or that of another node. Correct it.");
		return NULL;
	}
	*host = (struct import_host){ .info = { name, nodeid <= MAX_NODEID ? nodeid : 0 }, .index = c->hosts.n };
	host->out = import_add(import_section(c->out, "clusternodes"), origin, "clusternode", "name", name, "nodeid", "0");
	c->all_nodes |= IMPORT_NODE(host->index);
	import_push(&c->hosts, host);
	return host;
}

static const char *name_in_cib(xmlNode *nodes, const char *id)
{
	IMPORT_CHILDREN(node, nodes, "node")
		if (id && !strcmp(task_attr(node, "id"), id))
			return task_attr(node, "uname");
	return NULL;
}

static bool is_address_of(const struct import *c, const char *address, const char *name)
{
	return !strcasecmp(address, name) || (c->in->same_address && c->in->same_address(address, name));
}

/* Hawser's first link is the address of the node's name. Another ring0_addr takes that address's place, or becomes a new link. */
static void write_links(struct import *c, const struct import_host *host, const struct import_list *keys, bool may_add)
{
	const struct import_setting first = import_get(keys, "ring0_addr");
	const bool moves = first.value && !is_address_of(c, first.value, host->info.name);
	unsigned n_links = 1, moved_to = 0;

	for (unsigned link = 1; link < MAX_LINKS; link++) {
		const struct import_setting other = import_get(keys, task_format("ring%u_addr", link));
		const bool swaps = moves && other.value && is_address_of(c, other.value, host->info.name);

		moved_to = swaps ? n_links : moved_to;
		n_links += other.value != NULL;
		if (other.value)
			import_add(host->out, other.xml, "altname", "name", swaps ? first.value : other.value);
	}
	if (moves && !moved_to && may_add) {
		import_add(host->out, first.xml, "altname", "name", first.value);
		moved_to = n_links;
	}
	if (moved_to) {
		c->old_first_link = moved_to;
		import_differs(first.xml, "node-address",
			"Hawser's first link uses the address of the node's name. This address becomes link %u.", moved_to);
	} else if (moves) {
		import_differs(first.xml, "node-address",
			"Hawser's first link uses the address of the node's name. "
			"If %.80s does not resolve to %.80s, add that as an <altname>.",
			host->info.name, first.value);
	}
}

static const char *name_of_entry(const struct import_list *keys, xmlNode *nodes)
{
	const char *name = import_get(keys, "name").value ?: name_in_cib(nodes, import_get(keys, "nodeid").value);

	return name ?: import_get(keys, "ring0_addr").value;
}

/* A link exists on all nodes or on none. */
static bool needs_new_link(const struct import *c, xmlNode *list, xmlNode *nodes)
{
	if (!c->in->same_address || xmlChildElementCount(list) > CLU_MAX_NODES)
		return false;
	IMPORT_CHILDREN(entry, list, "node") {
		const struct import_list keys = import_keys(entry);
		const char *address = import_get(&keys, "ring0_addr").value;

		if (!address || is_address_of(c, address, name_of_entry(&keys, nodes)))
			return false;
	}
	return true;
}

static void add_listed_host(struct import *c, xmlNode *entry, xmlNode *nodes, bool may_add_link)
{
	const struct import_list keys = import_keys(entry);
	const struct import_setting id = import_get(&keys, "nodeid"), address = import_get(&keys, "ring0_addr");
	struct import_host *host = add_host(c, entry, name_of_entry(&keys, nodes), import_number(id, 0));
	const unsigned votes = import_number(import_get(&keys, "quorum_votes"), 1);

	if (!host)
		return;
	host->info.address = address.value;
	if (votes != 1)
		import_set_number(host->out, "votes", votes);
	write_links(c, host, &keys, may_add_link);
}

static void number_hosts(struct import *c)
{
	IMPORT_EACH(struct import_host, host, c->hosts) {
		for (unsigned id = 1; !host->info.nodeid; id++) {
			bool taken = false;

			IMPORT_EACH(struct import_host, other, c->hosts)
				taken |= other->info.nodeid == id;
			if (taken)
				continue;
			host->info.nodeid = id;
			import_differs(host->out->_private, "nodeid",
				"Hawser needs a node id from 1 to %d. The node gets a new one.", MAX_NODEID);
		}
		import_set_number(host->out, "nodeid", host->info.nodeid);
	}
}

static void read_attributes(struct import *c, struct import_host *host)
{
	struct import_list found = { 0 };

	import_read_sets(c, host->xml, "instance_attributes", (struct import_scope){ .host = host }, &found);
	host->attributes = found;
	IMPORT_EACH(struct import_setting, s, found) {
		/* Agents keep their state here. */
		if (task_matches(s->name, "^master-|-data-status$"))
			import_take_setting(s);
		if (!import_among(s->name, "standby maintenance") || !import_flag(&found, s->name, false))
			continue;
		host->info.standby = true;
		import_differs(s->xml, "standby",
			"cluster.conf does not hold this state, so the node may get services. "
			"\"clusvcadm --drain NODE\" keeps it empty.");
	}
}

static void read_cib_node(struct import *c, xmlNode *node, bool listed)
{
	const char *name = import_attr(node, "uname"), *id = task_attr(node, "id");
	struct import_host *host = import_host_named(c, name);

	(void)import_attr(node, "type");
	if (!is_member(node)) {
		if (import_among(task_attr(node, "type"), "remote"))
			import_refuse(node, "remote-node", "Hawser has no remote nodes. Make it a full node, or remove it.");
		else
			import_differs(
				node, "ping-node", "A ping node is left out. health_gateway of <rm> can watch its address.");
		import_cover(node);
		return;
	}
	if (!listed)
		host = add_host(c, node, name,
			task_matches(id, "^[0-9]{1,5}$") ? import_number((struct import_setting){ "id", id, node }, 0) : 0);
	if (host) {
		host->xml = node;
	} else if (listed) {
		import_differs(node, "stale-node", "corosync.conf does not list this node, so it is left out.");
		import_cover(node);
	}
}

static void copy_keys(const struct import_list *keys, xmlNode *out, const char *names)
{
	FOR_EACH(name, task_split(names, " "))
		task_set_attr(out, json_string_value(name), import_get(keys, json_string_value(name)).value);
}

static void read_interface(struct import *c, xmlNode *interface)
{
	const struct import_list keys = import_keys(interface);
	const unsigned ring = import_number(import_get(&keys, "ringnumber"), 0);
	const unsigned link = import_number(import_get(&keys, "linknumber"), ring);
	xmlNode *out = import_add(import_section(c->out, "totem"), interface, "interface");
	const struct import_setting network = import_get(&keys, "bindnetaddr");
	const struct import_host *first = c->hosts.at[0];

	copy_keys(&keys, out,
		"knet_link_priority knet_ping_interval knet_ping_timeout knet_ping_precision knet_pong_count knet_transport");
	if (out->properties)
		import_set_number(out, "ringnumber", !link || link == c->old_first_link ? c->old_first_link - link : link);
	if (!link) {
		const char *port = import_get(&keys, "mcastport").value;

		task_set_attr(import_section(c->out, "cman"), "port", port && strcmp(port, "5405") ? port : NULL);
	}
	if (network.value && !first->info.address)
		import_differs(network.xml, "node-address",
			"Hawser's links use the addresses of the nodes' names. Check that those lie in this network. "
			"For a further link, give each node an <altname>.");
}

static void read_totem(struct import *c, xmlNode *totem)
{
	const struct import_list keys = import_keys(totem);
	const struct import_setting transport = import_get(&keys, "transport"), rrp = import_get(&keys, "rrp_mode");
	xmlNode *out = import_section(c->out, "totem");

	out->_private = totem;
	import_accept(&keys, "version cluster_name cluster_uuid config_version clear_node_high_bit");
	copy_keys(&keys, out,
		"token token_coefficient token_warning token_retransmit hold token_retransmits_before_loss_const join send_join "
		"consensus merge downcheck fail_recv_const seqno_unchanged_const heartbeat_failures_allowed max_network_delay "
		"window_size "
		"max_messages miss_count_const ip_version netmtu link_mode crypto_model knet_pmtud_interval knet_mtu "
		"knet_compression_model knet_compression_threshold knet_compression_level block_unlisted_ips "
		"cancel_token_hold_on_retransmit");
	if (import_among(rrp.value, "active") && !*task_attr(out, "link_mode"))
		task_set_attr(out, "link_mode", "active");
	if (transport.value && strcmp(transport.value, "knet"))
		import_differs(transport.xml, "transport", "The nodes use knet instead, which is unicast UDP on the same port.");
	FOR_EACH(name, task_split("crypto_cipher crypto_hash secauth", " ")) {
		const struct import_setting s = import_get(&keys, json_string_value(name));

		if (import_among(s.value, "none off"))
			import_differs(s.xml, "encryption", "Hawser encrypts and authenticates the traffic between the nodes.");
		else if (s.value && !import_among(s.value, "aes256 sha256 on"))
			task_set_attr(out, s.name, s.value);
	}
	FOR_EACH(name, task_split("keyfile key", " "))
		if (import_get(&keys, json_string_value(name)).xml)
			import_differs(import_get(&keys, json_string_value(name)).xml, "encryption",
				"Hawser uses a key of its own, in /etc/cluster/keys.");
	IMPORT_CHILDREN(interface, totem, "interface")
		read_interface(c, interface);
	/* Of equal links, knet prefers the lowest. */
	if (c->old_first_link && !task_first(out, "interface/@ringnumber"))
		import_add(out, NULL, "interface", "ringnumber", task_format("%u", c->old_first_link), "knet_link_priority", "2");
}

static void read_qdevice(struct import *c, xmlNode *device)
{
	const struct import_list keys = import_keys(device), net = import_keys(import_child(device, "net"));
	const char *host = import_get(&net, "host").value;
	xmlNode *out;

	if (!import_among(import_get(&keys, "model").value, "net") || !host) {
		import_refuse(device, "invalid", "The quorum device needs \"model: net\" and a host. Correct or remove it.");
		return;
	}
	import_accept(&keys, "votes");
	out = import_add(c->out, device, "qdevice", "host", host, "tls", import_get(&net, "tls").value ?: "on");
	copy_keys(&net, out, "port algorithm tie_breaker");
	xmlAddNextSibling(import_section(c->out, "totem"), out);
}

static void read_quorum(struct import *c, xmlNode *quorum)
{
	const struct import_list keys = import_keys(quorum);
	const struct import_setting policy = import_get(&c->properties, "no-quorum-policy");
	const struct import_setting expected = import_get(&keys, "expected_votes");
	xmlNode *out = import_section(c->out, "cman"), *device = import_child(quorum, "device");
	const bool ignores = import_among(policy.value, "ignore"), breaks_ties = import_flag(&keys, "auto_tie_breaker", false);
	const bool wants_pair = import_flag(&keys, "two_node", !c->corosync) || ignores;
	const bool pair = wants_pair && c->hosts.n == 2 && !device && !breaks_ties;

	out->_private = quorum ?: c->cib;
	import_accept(&keys, "provider");
	if (pair) {
		task_set_attr(out, "two_node", "1");
		task_set_attr(out, "expected_votes", "1");
	} else if (!device && import_number(expected, c->hosts.n) != c->hosts.n) {
		import_differs(expected.xml, "quorum", "Hawser expects the votes of all nodes in cluster.conf.");
	}
	copy_keys(&keys, out, "wait_for_all last_man_standing last_man_standing_window auto_tie_breaker auto_tie_breaker_node");
	if (device)
		read_qdevice(c, device);
	if (ignores && pair)
		import_differs(policy.xml, "quorum",
			"It becomes two_node. A node that starts alone waits for its peer, or for fence_node.");
	else if (policy.value && !import_among(policy.value, "stop") && !pair)
		import_differs(policy.xml, "quorum", "In Hawser, a node without quorum always stops its services.");
}

void import_nodes(struct import *c)
{
	xmlNode *nodes = import_take(import_child(c->configuration, "nodes")), *totem = import_child(c->corosync, "totem");
	xmlNode *list = import_take(import_child(c->corosync, "nodelist")), *logging = import_child(c->corosync, "logging");
	const bool listed = import_child(list, "node"), may_add_link = needs_new_link(c, list, nodes);

	IMPORT_CHILDREN(entry, list, "node")
		add_listed_host(c, entry, nodes, may_add_link);
	IMPORT_CHILDREN(node, nodes, "node")
		read_cib_node(c, node, listed);
	if (!c->hosts.n) {
		import_refuse(nodes ?: c->configuration, "invalid", "The CIB names no node. Give corosync.conf as well.");
		return;
	}
	number_hosts(c);
	IMPORT_EACH(struct import_host, host, c->hosts)
		read_attributes(c, host);
	import_read_sets(c, import_take(import_child(c->configuration, "crm_config")), "cluster_property_set",
		(struct import_scope){ 0 }, &c->properties);
	if (totem)
		read_totem(c, totem);
	else
		import_differs(nodes, "no-corosync",
			"Without corosync.conf, the nodes have one link by their names, the default times, and no quorum device.");
	read_quorum(c, import_child(c->corosync, "quorum"));
	if (logging)
		import_differs(logging, "logging", "Hawser logs to syslog and to /var/log/cluster. <logging> changes that.");
	import_cover(logging);
}
