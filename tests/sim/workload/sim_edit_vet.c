/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Updates that no history makes: the validator refuses them, or no promise could hold after them. */
#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "clu_fence_plan.h"
#include "sim_edit.h"
#include "sim_identity.h"

#define MAX_DEFINITIONS 256

struct definitions {
	char name[MAX_DEFINITIONS][SIM_RESOURCE_NAME_MAX];
	unsigned n, repeated;
};

static void collect(const struct clu_node *x, struct definitions *d)
{
	const char *type = clu_node_attr(x, "type") ? clu_node_attr(x, "type") : clu_node_name(x);
	const char *attr = sim_identity_attr(type), *value = attr ? clu_node_attr(x, attr) : NULL;

	if (value && d->n < MAX_DEFINITIONS) {
		sim_identity_name(type, value, d->name[d->n]);
		for (unsigned i = 0; i < d->n; i++)
			d->repeated += !strcmp(d->name[i], d->name[d->n]);
		d->n++;
	}
	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL))
		collect(c, d);
}

/* A script that two services name may run twice: the file asks for that. */
static unsigned repeated_resources(const struct clu_conf *conf)
{
	struct definitions d = { .n = 0 };

	collect(clu_conf_root(conf), &d);
	return d.repeated;
}

static unsigned undefined_services(const struct clu_conf *conf)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");
	unsigned n = 0;

	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service")) {
		const struct clu_node *def = clu_node_path(rm, "resources/service");
		const char *ref = clu_node_attr(s, "ref");

		while (ref && def && !(clu_node_attr(def, "name") && !strcmp(clu_node_attr(def, "name"), ref)))
			def = clu_node_next(def, "service");
		n += ref && !def;
	}
	return n;
}

static unsigned count_services(const struct clu_node *x, const char *name)
{
	const char *is = clu_node_attr(x, "name");
	unsigned n = !strcmp(clu_node_name(x), "service") && is && !strcmp(is, name);

	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL))
		n += count_services(c, name);
	return n;
}

static bool is_referred_to(const struct clu_node *rm, const char *name)
{
	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service"))
		if (clu_node_attr(s, "ref") && !strcmp(clu_node_attr(s, "ref"), name))
			return true;
	return false;
}

/* Services that have the name of a nested one, or that a reference repeats. rgmanager cannot build them. */
static unsigned repeated_services(const struct clu_conf *conf)
{
	const struct clu_node *rm = clu_node_child(clu_conf_root(conf), "rm");
	unsigned n = 0;

	for (const struct clu_node *s = clu_node_child(rm, "service"); s; s = clu_node_next(s, "service")) {
		const char *name = clu_node_attr(s, "name");

		n += name && (count_services(rm, name) > 1 || is_referred_to(rm, name));
	}
	return n;
}

static bool method_works(const struct fence_method *m)
{
	for (unsigned i = 0; i < m->n_steps; i++)
		if (m->steps[i].error || !strcmp(m->steps[i].agent, "fence_absent"))
			return false;
	return !m->error && m->cuts & FENCE_CUTS_POWER;
}

static bool can_be_fenced(struct clu_conf *conf, const char *node)
{
	struct fence_plan *plan = NULL;
	bool can = false;

	if (fence_plan_make(conf, node, &(struct fence_plan_options){ .kind = FENCE_PLAN_FENCE, .timeout_s = 1 }, &plan) < 0)
		return false;
	for (unsigned i = 0; i < plan->n_methods; i++)
		can = can || method_works(&plan->methods[i]);
	fence_plan_free(plan);
	return can;
}

static bool has_named(const struct clu_node *x, const char *type, const char *name, const char *ipaddr)
{
	const char *is = clu_node_attr(x, "name"), *at = clu_node_attr(x, "ipaddr");
	bool found = !strcmp(clu_node_name(x), type) && is && !strcmp(is, name) && (!ipaddr || (at && !strcmp(at, ipaddr)));

	for (const struct clu_node *c = clu_node_child(x, NULL); c && !found; c = clu_node_next(c, NULL))
		found = has_named(c, type, name, ipaddr);
	return found;
}

/* A power strip that takes a name which a method uses would switch the wrong outlet for it. */
static bool redirects_method(const struct clu_node *before, const struct clu_node *after)
{
	const struct clu_node *d = clu_node_path(after, "fencedevices/fencedevice");

	for (; d; d = clu_node_next(d, "fencedevice")) {
		const char *name = clu_node_attr(d, "name"), *ipaddr = clu_node_attr(d, "ipaddr");

		if (name && ipaddr && has_named(before, "device", name, NULL) && !has_named(before, "fencedevice", name, ipaddr))
			return true;
	}
	return false;
}

/* Each machine hangs on the outlets that have its node id as their number. */
static unsigned foreign_outlets(const struct clu_conf *conf)
{
	char *count = NULL;
	unsigned n = 0;

	if (clu_conf_xpath(conf, "count(//clusternode/fence/method/device[@port != ../../../@nodeid])", &count) == 0)
		n = (unsigned)strtoul(count, NULL, 10);
	free(count);
	return n;
}

static const char *refusal(struct clu_conf *before, struct clu_conf *after, unsigned n_nodes)
{
	struct clu_conf_node nodes[SIM_MAX_NODES + 1];
	unsigned n = clu_conf_nodes(after, nodes, SIM_MAX_NODES + 1);

	for (unsigned i = 0; i < n; i++)
		for (unsigned k = 0; k < i; k++)
			if (nodes[i].nodeid == nodes[k].nodeid || !strcmp(nodes[i].name, nodes[k].name))
				return "a node is there twice";
	for (unsigned id = 1; id <= n_nodes; id++) {
		const char *name = clu_conf_node_name(before, id);

		if (name && clu_conf_node_id(after, name) != id)
			return "a member is removed, or gets another name or number";
		if (name && can_be_fenced(before, name) && !can_be_fenced(after, name))
			return "a node loses its last power switch";
	}
	if (redirects_method(clu_conf_root(before), clu_conf_root(after)) || foreign_outlets(after) > foreign_outlets(before))
		return "a fence method gets the outlet of another node";
	if (undefined_services(after) > undefined_services(before))
		return "a service refers to nothing";
	if (repeated_services(after) > repeated_services(before))
		return "a service is defined twice";
	return repeated_resources(after) > repeated_resources(before) ? "a resource is defined twice" : NULL;
}

const char *sim_edit_refusal(const struct clu_buf *before, const struct clu_buf *after, unsigned n_nodes)
{
	struct clu_conf *old = NULL, *now = NULL;
	struct clu_buf errs = CLU_BUF_INIT;
	const char *why = "the document cannot be read";

	if (clu_conf_parse(before->data, before->len, "cluster.conf", &old, &errs) == 0 &&
		clu_conf_parse(after->data, after->len, "cluster.conf", &now, &errs) == 0)
		why = refusal(old, now, n_nodes);
	clu_conf_unref(old);
	clu_conf_unref(now);
	clu_buf_free(&errs);
	return why;
}
