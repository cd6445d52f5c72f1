/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Primitives, groups and clones, with what they inherit from templates, parents and defaults. */
#include "config.h"

#include "import_model.h"

#define MAX_PRIMITIVES 2048
#define MAX_OPS 64

static struct import_setting op_value(struct import_op *op, const struct import_list *settings, const char *name)
{
	const struct import_setting inherited = import_get(settings, name);
	const char *old_name = task_join(task_split(name, "-"), "_");
	const char *own = import_attr(op->xml, name) ?: import_attr(op->xml, old_name);

	return own ? (struct import_setting){ name, own, op->xml } : inherited;
}

static void read_op(struct import *c, struct import_rsc *p, xmlNode *xml, const char *name)
{
	struct import_op *op = import_new(sizeof(*op));
	const struct import_scope scope = { .rsc = p, .op = op };
	const unsigned usual_timeout_s = import_seconds(import_get(&c->properties, "default-action-timeout"), 0);
	struct import_list settings = { 0 };
	struct import_setting enabled, delay, role;

	*op = (struct import_op){ .name = name, .xml = xml };
	op->interval_s = import_seconds(op_value(op, &settings, "interval"), 0);
	import_read_sets(c, xml, "meta_attributes", scope, &settings);
	import_read_sets(c, xml, "instance_attributes", scope, &settings);
	import_read_sets(c, import_child(c->configuration, "op_defaults"), "meta_attributes", scope, &settings);
	op->timeout_s = import_seconds(op_value(op, &settings, "timeout"), usual_timeout_s);
	op->depth = import_number(op_value(op, &settings, "OCF_CHECK_LEVEL"), 0);
	op->on_fail = op_value(op, &settings, "on-fail");
	enabled = op_value(op, &settings, "enabled");
	delay = op_value(op, &settings, "start-delay");
	(void)op_value(op, &settings, "record-pending");
	/* Pacemaker ignores it, but crm copies it from the agent's metadata. */
	import_accept(&settings, "depth");
	if (import_seconds(delay, 0) && import_runs(p))
		import_differs(
			delay.xml, "start-delay", "start-delay is left out. The first check comes one interval after the start.");
	role = op_value(op, &settings, "role");
	if (import_among(role.value, "Stopped"))
		import_differs(role.xml, "stopped-monitor",
			"It is left out. Hawser's preflight check reports disks and addresses on other nodes.");
	else if (import_bool(enabled.xml, enabled.value, true))
		import_push(&p->ops, op);
}

static bool has_op(const struct import_rsc *p, const char *name, unsigned among)
{
	for (unsigned i = 0; i < among; i++)
		if (!strcmp(((const struct import_op *)p->ops.at[i])->name, name))
			return true;
	return false;
}

static void read_ops(struct import *c, struct import_rsc *p, xmlNode *owner)
{
	const unsigned n_own = p->ops.n;

	IMPORT_CHILDREN(list, owner, "operations") {
		unsigned n = 0;

		IMPORT_CHILDREN(op, import_resolve(c, list), "op") {
			const char *name = import_attr(op, "name") ?: "";

			if (++n > MAX_OPS) {
				import_refuse(op->parent, "limit", "It has more than %d operations. Remove some.", MAX_OPS);
				break;
			}
			if (has_op(p, name, n_own))
				import_cover(op);
			else
				read_op(c, p, op, name);
		}
	}
}

static void read_settings(struct import *c, struct import_rsc *r, const char *tag, struct import_list *ret)
{
	const struct import_scope scope = { .rsc = r };

	for (const struct import_rsc *owner = r; owner; owner = owner->parent) {
		import_read_sets(c, owner->xml, tag, scope, ret);
		import_read_sets(c, owner->template, tag, scope, ret);
	}
}

void import_leave_out(struct import_rsc *p, enum import_fate fate)
{
	p->info.fate = fate;
	import_cover(p->xml);
}

static bool is_stopped(const struct import_list *meta, bool promotable)
{
	const struct import_setting role = import_get(meta, "target-role");

	return import_among(role.value, "Stopped") || (import_role(role.xml, role.value) == IMPORT_UNPROMOTED && promotable);
}

static void read_state(struct import *c, struct import_rsc *p)
{
	const bool managed = import_flag(&p->meta, "is-managed", import_flag(&c->properties, "is-managed-default", true));

	p->info.unmanaged = import_flag(&p->meta, "maintenance", false) || !managed;
	p->disabled = is_stopped(&p->meta, p->info.promotable) || import_flag(&c->properties, "stop-all-resources", false);
	p->disabled |= p->clone && !p->clone->max_instances;
	p->info.stopped = p->disabled;
}

static void read_agent(struct import *c, struct import_rsc *p)
{
	const char *template = import_attr(p->xml, "template");
	xmlNode *from = p->xml;

	if (template && !(from = p->template = xmlHashLookup2(c->ids, BAD_CAST "template", BAD_CAST template)))
		import_refuse(p->xml, "invalid", "No template has the id \"%.80s\". Correct it.", template);
	p->info.class = import_attr(from, "class") ?: "";
	p->info.provider = import_attr(from, "provider") ?: "";
	p->info.agent = import_attr(from, "type") ?: "";
	if (strcmp(p->info.class, "ocf"))
		p->info.provider = "";
}

static void read_primitive(struct import *c, struct import_rsc *p)
{
	p->index = c->primitives.n;
	import_push(&c->primitives, p);
	for (struct import_rsc *r = p; r; r = r->parent)
		import_push(&r->primitives, p);
	p->info.group = p->parent && p->parent != p->clone ? p->parent->info.id : NULL;
	p->info.clone = p->clone ? p->clone->info.id : NULL;
	p->info.promotable = p->clone && p->clone->info.promotable;
	read_settings(c, p, "instance_attributes", &p->params);
	read_state(c, p);
	import_choose_fate(c, p);
	if (!import_runs(p))
		return;
	if (p->info.unmanaged)
		import_differs(p->xml, "unmanaged",
			"Pacemaker does not manage it, but Hawser does. \"clusvcadm -Z SERVICE\" freezes its service.");
	read_ops(c, p, p->xml);
	read_ops(c, p, p->template);
	FOR_EACH(name, task_split("start stop", " "))
		if (!has_op(p, json_string_value(name), p->ops.n))
			read_op(c, p, NULL, json_string_value(name));
}

static unsigned count_of(const struct import_rsc *clone, const char *name, const char *old_name, unsigned otherwise)
{
	return import_number(import_get(&clone->meta, name), import_number(import_get(&clone->meta, old_name), otherwise));
}

static void read_clone(struct import *c, struct import_rsc *r)
{
	r->info.promotable = import_flag(&r->meta, "promotable", false) || !import_is(r->xml, "clone");
	r->max_instances = import_number(import_get(&r->meta, "clone-max"), c->hosts.n);
}

static void judge_clone(const struct import_rsc *r)
{
	const struct import_setting unique = import_get(&r->meta, "globally-unique"), notify = import_get(&r->meta, "notify");
	const struct import_setting interleave = import_get(&r->meta, "interleave"), ordered = import_get(&r->meta, "ordered");
	const bool has_several = import_number(import_get(&r->meta, "clone-node-max"), 1) > 1;
	const bool is_unique = import_bool(unique.xml, unique.value, has_several);

	import_accept(&r->meta, "promoted-node-max master-node-max");
	if (is_unique && has_several)
		import_refuse(r->xml, "unique-clone",
			"Hawser runs at most one instance on a node. Set clone-node-max=1, or make a primitive of each instance.");
	else if (is_unique)
		import_differs(
			unique.xml, "unique-clone", "The instances get no numbers. Each has the primitive's id as its name.");
	if (count_of(r, "promoted-max", "master-max", 1) != 1 && r->info.promotable)
		import_refuse(r->xml, "several-primaries",
			"A replicated service has one primary. Set promoted-max=1, or use a shared disk.");
	if (r->info.promotable)
		return;
	if (import_bool(notify.xml, notify.value, false))
		import_differs(notify.xml, "notify", "Hawser never calls an agent's action notify.");
	if (!import_bool(interleave.xml, interleave.value, true))
		import_differs(interleave.xml, "interleave", "An instance waits only for the instances on its own node.");
	if (import_bool(ordered.xml, ordered.value, false))
		import_differs(ordered.xml, "ordered-clone", "The instances start at the same time.");
}

static void read_group(struct import *c, struct import_rsc *r)
{
	struct import_list own = { 0 };

	import_read_sets(c, r->xml, "meta_attributes", (struct import_scope){ .rsc = r }, &own);
	r->scattered = !import_flag(&own, "collocated", true);
	if (!import_flag(&own, "ordered", true))
		import_differs(import_get(&own, "ordered").xml, "unordered-group", "The members start one after another.");
}

static void read_resource(struct import *c, xmlNode *xml, struct import_rsc *parent)
{
	struct import_rsc *r = import_new(sizeof(*r));
	bool any_runs = false;

	*r = (struct import_rsc){ .info.id = import_attr(xml, "id") ?: "", .xml = xml, .parent = parent };
	r->clone = parent && import_is(parent->xml, "group") ? parent->clone : parent;
	if (xmlValidateNCName(BAD_CAST r->info.id, 0) || xmlHashAddEntry(c->resources_by_id, BAD_CAST r->info.id, r)) {
		import_refuse(xml, "invalid", "Its id is missing, is no valid name, or is that of another resource. Correct it.");
		return;
	}
	import_push(&c->resources, r);
	if (import_is(xml, "bundle")) {
		import_refuse(xml, "bundle",
			"Hawser has no bundles. Run the container by a primitive of ocf:heartbeat:podman or docker.");
		return;
	}
	if (import_is(xml, "primitive"))
		read_agent(c, r);
	read_settings(c, r, "meta_attributes", &r->meta);
	import_read_sets(c, import_child(c->configuration, "rsc_defaults"), "meta_attributes", (struct import_scope){ .rsc = r },
		&r->meta);
	if (import_is(xml, "primitive")) {
		read_primitive(c, r);
		return;
	}
	if (import_is(xml, "group"))
		read_group(c, r);
	else
		read_clone(c, r);
	IMPORT_CHILDREN(child, xml, NULL)
		if (import_is(child, "primitive") || (import_is(child, "group") && !import_is(xml, "group")))
			read_resource(c, child, r);
	IMPORT_EACH(struct import_rsc, p, r->primitives)
		any_runs |= import_runs(p);
	if (!any_runs)
		import_cover(xml);
	else if (!import_is(xml, "group"))
		judge_clone(r);
}

static unsigned count_resources(const xmlNode *parent)
{
	unsigned n = 0;

	IMPORT_CHILDREN(x, parent, NULL)
		n += import_among((const char *)x->name, "primitive group clone master bundle") + count_resources(x);
	return n;
}

/* Templates and defaults that no resource of a service uses have no effect. */
static void cover_unused(struct import *c, xmlNode *resources)
{
	IMPORT_CHILDREN(template, resources, "template") {
		bool used = false;

		IMPORT_EACH(struct import_rsc, p, c->primitives)
			used |= p->template == template && import_runs(p);
		if (!used)
			import_cover(template);
	}
	FOR_EACH(tag, task_split("rsc_defaults op_defaults", " ")) {
		xmlNode *defaults = import_take(import_child(c->configuration, json_string_value(tag)));
		struct import_list unused = { 0 };

		import_read_sets(c, defaults, "meta_attributes", (struct import_scope){ 0 }, &unused);
	}
}

void import_resources(struct import *c)
{
	xmlNode *resources = import_take(import_child(c->configuration, "resources"));

	if (count_resources(resources) > MAX_PRIMITIVES) {
		import_refuse(resources, "limit", "The CIB has more than %d resources. Split the cluster.", MAX_PRIMITIVES);
		import_cover(import_child(c->configuration, "constraints"));
		return;
	}
	IMPORT_CHILDREN(xml, resources, NULL)
		if (import_among((const char *)xml->name, "primitive group clone master master_slave bundle"))
			read_resource(c, xml, NULL);
	cover_unused(c, resources);
}
