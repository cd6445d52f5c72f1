/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads what Pacemaker reports, and compares that with the probes. */
#include "config.h"

#include <string.h>

#include "takeover.h"

#define ONLINE "@online = 'true' and @unclean != 'true' and @pending != 'true' and @shutdown != 'true'"
#define OWN_RESOURCES "resources//resource[not(starts-with(@resource_agent, 'stonith:'))]"

/* Pacemaker numbers the instances of a clone as ID:N. */
static const char *primitive_id(const xmlNode *element, const char *attribute)
{
	return task_before(task_attr(element, attribute), ":");
}

static void add_once(json_t *list, const char *text)
{
	if (!task_has(list, text))
		task_push(list, text);
}

static json_t *list_in(json_t *object, const char *key)
{
	if (!json_object_get(object, key))
		json_object_set_new(object, key, json_array());
	return json_object_get(object, key);
}

static const char *node_obstacle(const xmlNode *node)
{
	if (!task_first(node, "self::*[" ONLINE "]"))
		return "is not online: run \"systemctl start pacemaker\" there, or remove it from the cluster";
	if (task_first(node, "self::*[@standby = 'true' or @standby_onfail = 'true']"))
		return "is in standby: end that first, and drain it afterwards with clusvcadm --drain";
	return task_first(node, "self::*[@maintenance = 'true']") ? "is in maintenance mode: end that first" : NULL;
}

/* In maintenance mode, Pacemaker calls everything unmanaged, and each node in maintenance. */
static const char *resource_obstacle(const xmlNode *r, bool maintenance)
{
	if (task_first(r, "self::*[@failed = 'true' or @blocked = 'true']"))
		return "has failed: remove the cause, and run crm_resource --cleanup";
	if (*task_attr(r, "pending"))
		return "is changing its state: wait for that with crm_resource --wait";
	if (!maintenance && task_first(r, "self::*[@managed = 'false']"))
		return "is not managed: have Pacemaker manage it, or delete it";
	return NULL;
}

static const xmlNode *parse(const char *xml, const char *program, const char **ret_why)
{
	const xmlNode *root = task_parse(xml, strlen(xml), program, ret_why);

	if (root && !task_first(root, "status[@code = 0]"))
		*ret_why = task_format("%s: %s", program, task_attr(task_first(root, "status"), "message"));
	return *ret_why ? NULL : root;
}

json_t *takeover_read_status(const char *xml)
{
	const char *why = NULL;
	const xmlNode *root = parse(xml, "crm_mon", &why);
	const bool maintenance = task_first(root, "summary/cluster_options[@maintenance-mode = 'true']");
	json_t *active = json_object(), *promoted = json_object(), *obstacles = json_array();

	if (!root)
		return task_error(502, "%s", why);
	if (!task_first(root, "summary/current_dc[@present = 'true' and @with_quorum = 'true']"))
		task_push(obstacles, "Pacemaker has no leader with quorum: see crm_mon");
	for (xmlNode **n = task_all(root, "nodes/node"); *n; n++) {
		if (maintenance)
			task_set_attr(*n, "maintenance", "false");
		if ((why = node_obstacle(*n)))
			task_push(obstacles, task_format("the node %s %s", task_attr(*n, "name"), why));
	}
	for (xmlNode **r = task_all(root, OWN_RESOURCES); *r; r++) {
		const char *id = primitive_id(*r, "id");

		if ((why = resource_obstacle(*r, maintenance)))
			add_once(obstacles, task_format("the resource %s %s", id, why));
		json_array_extend(list_in(active, id), task_values(*r, "node/@name"));
		if (task_first(*r, "self::*[@role = 'Promoted' or @role = 'Master']/node"))
			task_set(promoted, id, task_attr(task_first(*r, "node"), "name"));
	}
	return json_pack("{s:o, s:o, s:o, s:b, s:o, s:o}", "nodes", task_values(root, "nodes/node/@name"), "active", active,
		"promoted", promoted, "maintenance", maintenance, "obstacles", obstacles, "absent",
		task_values(root, "nodes/node[not(" ONLINE ")]/@name"));
}

json_t *takeover_read_actions(const char *xml)
{
	const char *why = NULL;
	const xmlNode *root = parse(xml, "crm_simulate", &why);
	json_t *stops = json_array(), *moves = json_array();

	if (!root)
		return task_error(502, "%s", why);
	for (xmlNode **a = task_all(root, "actions/rsc_action"); *a; a++) {
		const char *action = task_attr(*a, "action"), *id = primitive_id(*a, "resource");

		if (!strcmp(action, "stop"))
			add_once(stops, id);
		else if (*task_attr(*a, "dest"))
			add_once(moves, task_format("%s moves to %s", id, task_attr(*a, "dest")));
		else if (!strcmp(action, "restart") || !strcmp(action, "recover"))
			add_once(moves, task_format("%s restarts", id));
	}
	return json_pack("{s:o, s:o}", "stops", stops, "moves", moves);
}

/* NULL: there is none. */
static const char *difference(const json_t *primitive, const char *node, bool runs, const json_t *probe)
{
	const char *id = task_string(primitive, "id"), *resource = task_string(primitive, "resource");
	const char *found = task_string(json_object_get(probe, "resources"), resource);

	if (!*found)
		return runs ? task_format("Pacemaker runs %s on %s, and cluster.conf has no %s for that node", id, node, resource)
			    : NULL;
	if (!strcmp(found, "unknown"))
		return task_format("the agent of %s cannot tell whether it runs on %s: try \"crm_resource --force-check -r %s\" there",
			id, node, id);
	if (runs == !strcmp(found, "active"))
		return NULL;
	if (runs)
		return task_format("Pacemaker runs %s on %s, but the probe does not find it there. Hawser would start it again: "
				   "compare its parameters in both files, and see crm_mon",
			id, node);
	return task_format("%s is active on %s without Pacemaker's knowledge: stop it there", id, node);
}

/* A primitive of the same service that is not active on the node; NULL: none. */
static const char *idle_sibling(const json_t *primitives, const json_t *primitive, const json_t *active, const char *node)
{
	FOR_EACH(other, primitives)
		if (!strcmp(task_string(other, "service"), task_string(primitive, "service")) &&
			!task_has(json_object_get(active, task_string(other, "id")), node))
			return task_string(other, "id");
	return NULL;
}

static void compare(const json_t *primitives, const json_t *primitive, const json_t *active, const json_t *probes, json_t *ret)
{
	const char *id = task_string(primitive, "id"), *node, *text, *idle;
	json_t *probe;

	json_object_foreach((json_t *)probes, node, probe) {
		const bool runs = task_has(json_object_get(active, id), node);

		if ((text = difference(primitive, node, runs, probe)))
			task_push(ret, text);
		if (runs && (idle = idle_sibling(primitives, primitive, active, node)))
			add_once(ret, task_format("only a part of %s runs on %s, without %s: start that too, or stop the rest",
					      task_string(primitive, "service"), node, idle));
	}
}

json_t *takeover_differences(const json_t *primitives, const json_t *status, const json_t *probes)
{
	json_t *all = json_array(), *active = json_object_get(status, "active"), *nodes;
	const char *id;

	json_object_foreach(active, id, nodes)
		if (json_array_size(nodes) && !task_with(primitives, "id", id))
			task_push(all, task_format("Pacemaker runs %s, which was not in its configuration at the import", id));
	FOR_EACH(primitive, primitives)
		if (!strcmp(task_string(primitive, "kind"), TAKEOVER_PLAIN))
			compare(primitives, primitive, active, probes, all);
	return all;
}

json_t *takeover_services_of(const json_t *primitives, const json_t *ids)
{
	json_t *services = json_array();

	FOR_EACH(primitive, primitives)
		if (*task_string(primitive, "service") && task_has(ids, task_string(primitive, "id")))
			add_once(services, task_string(primitive, "service"));
	return services;
}

void takeover_add_siblings(const json_t *primitives, json_t *ids)
{
	const json_t *services = takeover_services_of(primitives, ids);

	FOR_EACH(primitive, primitives)
		if (task_has(services, task_string(primitive, "service")))
			add_once(ids, task_string(primitive, "id"));
}

const xmlNode *takeover_service(const xmlNode *root, const char *name)
{
	const char *colon = strchr(name, ':');

	return colon ? task_named(root, task_begins(name, "vm:") ? "rm/vm" : "rm/service", colon + 1) : NULL;
}

/* Pacemaker also weighs failures and attributes, which cluster.conf does not carry. No service that runs is moved. */
json_t *takeover_changes(const xmlNode *root, const json_t *primitives, const json_t *status)
{
	json_t *changes = json_object();

	FOR_EACH(p, primitives) {
		const char *name = task_string(p, "service");
		const json_t *nodes = json_object_get(json_object_get(status, "active"), task_string(p, "id"));

		if (!json_array_size(nodes) && task_first(takeover_service(root, name), "self::*[not(@autostart = 0)]"))
			task_set(changes, name, task_format("%s does not run now, and Hawser will try to start it.", name));
	}
	return changes;
}

static json_t *resources_of(const xmlNode *service)
{
	json_t *names = json_array();

	for (xmlNode **r = task_all(service, "descendant::*[not(ancestor-or-self::action or ancestor-or-self::track)]"); *r; r++)
		task_push(names, task_format("%s:%s", (*r)->name, task_attr(*r, *task_attr(*r, "name") ? "name" : "address")));
	return names;
}

const char *takeover_added_resource(const xmlNode *before, const xmlNode *after)
{
	for (xmlNode **s = task_all(after, "rm/service | rm/vm"); *s; s++) {
		const char *name = task_format("%s:%s", (*s)->name, task_attr(*s, "name"));
		const xmlNode *former = takeover_service(before, name);

		FOR_EACH(resource, former ? resources_of(*s) : NULL)
			if (!task_has(resources_of(former), json_string_value(resource)))
				return task_format("%s has %s, which Pacemaker does not know", name, json_string_value(resource));
	}
	return NULL;
}

static const struct interim {
	const char *when, *section, *attribute, *value;
} interim[] = {
	{ ".", "rm", "maintenance", "1" },
	{ ".", "fence_daemon", "post_join_delay", "-1" },
	{ "cman[@two_node != 0]", "fence_daemon", "two_node_boot_wait", "-1" },
	{ 0 },
};

const char *takeover_interim_conf(const xmlNode *root)
{
	xmlNode *copy = task_copy(root);

	for (const struct interim *i = interim; i->when; i++)
		if (task_first(copy, i->when))
			task_set_attr(task_section(copy, i->section), i->attribute, i->value);
	return task_document(copy);
}

const char *takeover_final_conf(const xmlNode *root, const xmlNode *wanted)
{
	xmlNode *copy = task_copy(root);

	for (const struct interim *i = interim; i->when; i++) {
		xmlNode *section = task_first(copy, i->section);
		const char *value = task_attr(task_first(wanted, i->section), i->attribute);

		if (section && *value)
			task_set_attr(section, i->attribute, value);
		else if (section)
			(void)xmlUnsetProp(section, BAD_CAST i->attribute);
	}
	return task_document(copy);
}
