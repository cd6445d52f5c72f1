/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The cluster.conf of a new or a grown cluster. */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "clu_core.h"
#include "setup.h"
#include "task_fence.h"

#define HOST_PATTERN "^[A-Za-z0-9_:][A-Za-z0-9_.:-]*$"

/* All nodes start within post_join_delay, or are fenced. */
static const char empty[] = "<?xml version=\"1.0\"?>\n"
			    "<cluster name=\"\" config_version=\"1\">\n"
			    "  <fence_daemon post_join_delay=\"60\"/>\n"
			    "  <clusternodes/>\n"
			    "  <fencedevices/>\n"
			    "  <rm persistent_states=\"1\"/>\n"
			    "</cluster>\n";

json_t *setup_validate(const char *xml)
{
	return task_json(task_run(TASK_TOOL_S, xml, TASK_ARGV("ccs_config_validate", "--json", "-f", "/dev/stdin")));
}

/* ccs_tool knows what else must change with the number of nodes. */
json_t *setup_add_node(const char *xml, const char *name, const char *nodeid)
{
	struct task_output said;

	if (!task_matches(name, HOST_PATTERN) || !task_matches(nodeid, "^[0-9]+$"))
		return task_error(400, "\"node\" must be a host name, and \"nodeid\" a number.");
	said = task_run(TASK_TOOL_S, xml,
		TASK_ARGV("ccs_tool", "addnode", "-C", "-c", "/dev/stdin", "-o", "-", "-n", nodeid, name));
	return said.code ? task_error(400, "%s", said.err) : json_pack("{s:s}", "xml", said.out);
}

static const char *next_nodeid(const xmlNode *root)
{
	unsigned long highest = 0;

	FOR_EACH(id, task_values(root, TASK_NODES "/@nodeid"))
		if (strtoul(json_string_value(id), NULL, 10) > highest)
			highest = strtoul(json_string_value(id), NULL, 10);
	return task_format("%lu", highest + 1);
}

static const char *grow(xmlNode **root, const char *name)
{
	const json_t *grown = setup_add_node(task_document(*root), name, next_nodeid(*root));
	const char *why = task_failure(grown), *xml = task_string(grown, "xml");

	if (!why)
		*root = task_parse(xml, strlen(xml), "cluster.conf", &why);
	return why;
}

static const char *add_machine(xmlNode **root, const json_t *machine, bool is_new_cluster)
{
	json_t *fence = json_deep_copy(json_object_get(machine, "fence"));
	const char *name = task_string(machine, "name"), *why = NULL;

	if (!task_matches(name, HOST_PATTERN))
		return "This is no host name.";
	if (task_named(*root, TASK_NODES, name))
		return is_new_cluster ? "Two machines have this name." : NULL;
	if (is_new_cluster)
		task_add(task_first(*root, "clusternodes"), "clusternode", "name", name, "nodeid", next_nodeid(*root));
	else
		why = grow(root, name);
	if (why || (!*task_string(fence, "agent") && !*task_string(fence, "device")))
		return why;
	return task_fence_options(task_string(machine, "options"), fence) ?: task_fence_add(*root, name, fence);
}

/* Without this, a pair would survive the loss of neither node. */
static void make_pair(xmlNode *root)
{
	if (!task_first(root, "clusternodes[count(clusternode) = 2]") ||
		task_first(root, "quorumd | qdevice | cman[@auto_tie_breaker]"))
		return;
	task_set_attr(task_section(root, "cman"), "two_node", "1");
	task_set_attr(task_section(root, "cman"), "expected_votes", "1");
	/* A node that boots alone then never fences a peer that may be serving. */
	if (!task_first(root, "fence_daemon/@two_node_boot_wait"))
		task_set_attr(task_section(root, "fence_daemon"), "two_node_boot_wait", "-1");
}

json_t *setup_describe(const json_t *request)
{
	const bool is_new = !json_object_get(request, "xml");
	const char *xml = is_new ? empty : task_string(request, "xml"), *arbiter = task_string(request, "arbiter"), *why;
	const json_t *machines = json_object_get(request, "machines");
	xmlNode *root = task_parse(xml, strlen(xml), "cluster.conf", &why), *before = root ? task_copy(root) : NULL;

	if (!root)
		return task_error(400, "%s", why);
	if (!json_array_size(machines) || json_array_size(machines) > CLU_MAX_NODES)
		return task_error(400, "A cluster has up to %u machines; name them.", (unsigned)CLU_MAX_NODES);
	if (!task_is_line(task_string(request, "name")) || (*arbiter && !task_matches(arbiter, HOST_PATTERN)))
		return task_error(400, "The cluster's name must be one line of text, and the arbiter a host name or an address.");
	if (is_new)
		task_set_attr(root, "name", task_string(request, "name"));
	if (is_new && *arbiter)
		task_add(root, "qdevice", "host", arbiter);
	FOR_EACH(machine, machines)
		if ((why = add_machine(&root, machine, is_new)))
			return task_error(400, "%s: %s", task_string(machine, "name"), why);
	if (!task_same(before, root))
		make_pair(root);
	return json_pack("{s:s, s:b}", "xml", task_document(root), "changed", !task_same(before, root));
}
