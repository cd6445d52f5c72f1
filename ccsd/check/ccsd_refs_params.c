/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Attributes against the metadata of the installed agent: of an <ocf>, of a site's own type, and of a fence device. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "ccsd_refs_priv.h"
#include "clu_fence_device.h"
#include "clu_instances.h"
#include "clu_secret.h"

#define NAME_SIZE 128

/* One element, and what its agent says of itself. */
struct use {
	struct ccsd_refs *r;
	const struct clu_node *n;
	const char *agent;
	const struct clu_conf *metadata;
	bool is_ocf;
};

static const struct clu_node *first_param(const struct use *u)
{
	return clu_node_path(clu_conf_root(u->metadata), "parameters/parameter");
}

static const char *content(const struct clu_node *param, const char *attr)
{
	return ccsd_text(clu_node_child(param, "content"), attr);
}

/* <ocf> has a type and a provider of its own. */
static const char *attribute_of(const struct use *u, const struct clu_node *param)
{
	const char *name = ccsd_text(param, "name");

	if (u->is_ocf && !strcmp(name, "type"))
		return "agent_type";
	return u->is_ocf && !strcmp(name, "provider") ? "agent_provider" : name;
}

static const struct clu_node *find_param(const struct use *u, const char *attr)
{
	for (const struct clu_node *p = first_param(u); p; p = clu_node_next(p, "parameter")) {
		if (!strcmp(attribute_of(u, p), attr))
			return p;
	}
	return NULL;
}

static void report_unknown(const struct use *u, const char *attr)
{
	struct ccsd_near near = CCSD_NEAR_INIT;

	for (const struct clu_node *p = first_param(u); p; p = clu_node_next(p, "parameter")) {
		if (ccsd_findings_room(u->r->f, CCSD_WARNING) && !clu_node_attr(u->n, attribute_of(u, p)))
			ccsd_near(&near, attr, attribute_of(u, p));
	}
	ccsd_found(u->r->f, CCSD_WARNING, "unknown-parameter", u->n, attr,
		"%.80s in <%.60s>: the agent %.80s has no such parameter, so it has no effect; %s%s%s", attr, clu_node_name(u->n),
		u->agent, near.best ? "did you mean " : "remove it", near.best ? near.best : "", near.best ? "?" : "");
}

/* Metadata is loose: force_unmount of Filesystem is a boolean, and its description adds "safe". */
static bool is_described(const struct use *u, const struct clu_node *param, const char *value)
{
	char path[2 * NAME_SIZE], quoted[NAME_SIZE], *text = NULL;
	bool found;

	snprintf(path, sizeof(path), "string(/*/parameters/parameter[@name='%.80s']/longdesc)", ccsd_text(param, "name"));
	snprintf(quoted, sizeof(quoted), "\"%.80s\"", value);
	found = clu_conf_xpath(u->metadata, path, &text) == 0 && strstr(text, quoted);
	free(text);
	return found;
}

static bool is_number(const char *text)
{
	return isdigit((unsigned char)text[*text == '-']);
}

/* If not, what it must be is appended to must. */
static bool value_fits(const struct clu_node *param, const char *value, struct clu_buf *must)
{
	const char *type = content(param, "type"), *model = content(param, "default");

	if (!strcmp(type, "boolean") && clu_res_truth(value) < 0)
		clu_buf_str(must, "1 or 0");
	else if ((!strcmp(type, "integer") || !strcmp(type, "second")) && is_number(model) && !is_number(value))
		clu_buf_str(must, "a number");
	for (const struct clu_node *o = clu_node_path(param, "content/option"); o; o = clu_node_next(o, "option")) {
		if (!strcasecmp(ccsd_text(o, "value"), value))
			return true;
		clu_buf_printf(must, "%s%.40s", must->len ? ", " : "one of ", ccsd_text(o, "value"));
	}
	return !must->len;
}

static void check_value(const struct use *u, const struct clu_node *param, const char *attr, const char *value)
{
	const char *passed = clu_res_agent_spelling(value, content(param, "default"), !strcmp(content(param, "type"), "boolean"));
	const char *shown = clu_secret_shown(clu_node_name(u->n), attr, value);
	struct clu_buf must = CLU_BUF_INIT;

	if (*value && !value_fits(param, u->is_ocf ? passed : value, &must) && !is_described(u, param, value))
		ccsd_found(u->r->f, CCSD_WARNING, "bad-parameter", u->n, attr,
			"%.80s=\"%.80s\" in <%.60s>: the agent %.80s does not list this value; write %.400s", attr, shown,
			clu_node_name(u->n), u->agent, clu_buf_text(&must));
	else if (u->is_ocf && strcmp(passed, value) != 0)
		ccsd_found(u->r->f, CCSD_NOTE, CCSD_CHANGED, u->n, attr,
			"%.80s=\"%s\" in <%s> reaches the agent as \"%s\". Up to Hawser 1.0 it was passed as written", attr, shown,
			clu_node_name(u->n), passed);
	clu_buf_free(&must);
}

/* ---- resources ---- */

/* rgmanager leaves out the later of two resources that share a unique parameter. */
static void check_unique(const struct use *u, const char *among, const char *attr, const char *value)
{
	char scope[CLU_RES_AGENT_MAX + NAME_SIZE];
	const struct clu_node *first;

	snprintf(scope, sizeof(scope), "%.255s/@%.80s", among, attr);
	first = *value ? ccsd_names_add(u->r, scope, value, u->n) : NULL;
	if (first)
		ccsd_found(u->r->f, u->r->refuse, "duplicate", u->n, attr,
			"%.80s=\"%.80s\" in <%s>: the one in line %d has the same, and only one of them can run; give each its own", attr,
			clu_secret_shown(clu_node_name(u->n), attr, value), clu_node_name(u->n), clu_node_line(first));
}

/* Agents name their files after the instance. */
static void check_ocf_names(const struct use *u)
{
	const char *instance = clu_node_attr(u->n, CLU_RES_OCF_NAME);

	if (clu_node_parent(u->n) != u->r->resources ||
		ccsd_names_find(u->r, "<" CLU_RES_OCF "> resource", ccsd_text(u->n, "name")) == u->n)
		check_unique(u, CLU_RES_OCF, "name", ccsd_text(u->n, "name"));
	if (instance)
		check_unique(u, u->agent, CLU_RES_OCF_NAME, instance);
}

static void check_resource_attrs(const struct use *u)
{
	const struct ccsd_elem *rm = ccsd_elem_child(u->r->grammar, "rm");
	const struct ccsd_elem *common = ccsd_elem_child(ccsd_elem_child(rm, "resources"), CLU_RES_OCF);
	const char *attr, *value;

	for (unsigned i = 0; clu_node_attr_at(u->n, i, &attr, &value); i++) {
		const struct clu_node *param = find_param(u, attr);

		if (common && ccsd_elem_attr(common, attr))
			continue;
		if (param)
			check_value(u, param, attr, value);
		else
			report_unknown(u, attr);
		if (u->is_ocf && ccsd_is_on(param, "unique"))
			check_unique(u, u->agent, attr, value);
	}
}

/* An OCF agent prints an empty default where it has none. */
static void check_required(const struct use *u, const struct clu_res *res)
{
	for (const struct clu_node *p = first_param(u); p; p = clu_node_next(p, "parameter")) {
		const char *attr = attribute_of(u, p), *model = clu_node_attr(clu_node_child(p, "content"), "default");

		if (ccsd_is_on(p, "required") && (!model || (u->is_ocf && !*model)) && !clu_res_attr(res, attr))
			ccsd_found(u->r->f, u->r->refuse, "incomplete", u->n, NULL,
				"attribute %.80s is missing in <%.60s>: the agent %.80s requires it, and the service would run without "
				"this resource; add %.80s=\"...\"",
				attr, clu_node_name(u->n), u->agent, attr);
	}
}

static bool has_action(const struct use *u, const char *name)
{
	const struct clu_node *a = clu_node_path(clu_conf_root(u->metadata), "actions/action");

	while (a && strcmp(ccsd_text(a, "name"), name) != 0)
		a = clu_node_next(a, "action");
	return a;
}

/* n is not the outer resource of a replicated service. */
static void check_promotion(const struct use *u, const struct clu_node *n, const struct clu_res *res)
{
	if (!has_action(u, "promote") || (clu_res_runs_unpromoted(res) && !clu_instances_wanted(ccsd_service_of(u->r, n))))
		return;
	ccsd_found(u->r->f, CCSD_WARNING, "never-promoted", n, NULL,
		"<%.60s> \"%.80s\": the agent %.80s would be started and never promoted, so no node would be the primary; %s",
		clu_node_name(n), ccsd_text(u->n, "name"), u->agent,
		has_action(u, "position") ? "make it the outer resource of a service with replication="
					  : "use <postgresql> or <drbd> with replication=, or run a single server on shared storage");
}

static void check_replication(const struct use *u, const struct clu_node *service)
{
	for (const char *const *action = clu_res_replica_actions; *action; action++) {
		if (has_action(u, *action))
			continue;
		ccsd_found(u->r->f, u->r->refuse, "replication", service, "replication",
			"service \"%.80s\" with replication=: the agent %.80s lacks the action %s; use an agent that replicates, or "
			"remove the attribute",
			ccsd_text(service, "name"), u->agent, *action);
		return;
	}
}

static bool is_first_use(struct ccsd_refs *r, const struct clu_node *def)
{
	char key[32];

	snprintf(key, sizeof(key), "%p", (const void *)def);
	return !ccsd_names_add(r, "checked parameters", key, def);
}

void ccsd_refs_resource_params(struct ccsd_refs *r, const struct clu_node *n, const struct clu_res *res)
{
	char name[CLU_RES_AGENT_MAX];
	struct use u = { r, res->def, clu_res_agent(res->def, name), .is_ocf = !strcmp(clu_node_name(n), CLU_RES_OCF) };

	/* The schema describes all other types. */
	if (!u.agent || clu_node_attr(u.n, "ref") || (!u.is_ocf && ccsd_resource_grammar(r, n)))
		return;
	u.metadata = ccsd_schema_metadata(r->schema, "resource", u.agent, NULL);
	if (u.metadata && clu_node_attr(clu_node_parent(n), "replication") && clu_node_parent(clu_node_parent(n)) == r->rm)
		check_replication(&u, clu_node_parent(n));
	else if (u.metadata)
		check_promotion(&u, n, res);
	if (!is_first_use(r, u.n))
		return;
	if (u.is_ocf)
		check_ocf_names(&u);
	if (u.metadata) {
		check_resource_attrs(&u);
		check_required(&u, res);
	}
}

/* ---- fence devices ---- */

/* fenced reads or supplies these, and ccsd_refs_plan.c checks them. */
static bool is_of_fenced(const char *attr)
{
	static const char *const own[] = { "name", "agent", "agent_timeout", "action", "option", "nodename", "port", "plug",
		"delay", "fabric", "ADDARGS", NULL };

	for (const char *const *name = own; *name; name++)
		if (!strcmp(*name, attr))
			return true;
	return false;
}

/* Agents take "-" for "_". */
static const struct clu_node *find_fence_param(const struct use *u, const char *attr)
{
	char name[NAME_SIZE];

	snprintf(name, sizeof(name), "%s", attr);
	for (char *c = name; (c = strchr(c, '-'));)
		*c = '_';
	for (const struct clu_node *p = first_param(u); p; p = clu_node_next(p, "parameter")) {
		if (!strcmp(ccsd_text(p, "name"), attr) || !strcmp(ccsd_text(p, "name"), name) ||
			!strcmp(ccsd_text(p, "obsoletes"), name))
			return p;
	}
	return NULL;
}

static bool has_finding(const struct use *u, const char *attr)
{
	for (unsigned i = 0; i < u->r->f->n; i++) {
		const struct ccsd_finding *p = &u->r->f->list[i];

		if (p->node == u->n && p->attr && !strcmp(p->attr, attr))
			return true;
	}
	return false;
}

static void check_fence_attrs(const struct use *u)
{
	const char *attr, *value;

	for (unsigned i = 0; clu_node_attr_at(u->n, i, &attr, &value); i++) {
		const struct clu_node *param = find_fence_param(u, attr);

		if (is_of_fenced(attr) || fence_old_spelling(attr, value) || has_finding(u, attr))
			continue;
		if (param)
			check_value(u, param, attr, value);
		else
			report_unknown(u, attr);
	}
}

/* Only a warning: some agents do without a parameter that they call required. */
static void check_fence_required(const struct use *u, const struct fence_device *d)
{
	for (const struct clu_node *p = first_param(u); p; p = clu_node_next(p, "parameter")) {
		const char *name = ccsd_text(p, "name"), *older = clu_node_attr(p, "obsoletes");

		if (!ccsd_is_on(p, "required") || ccsd_is_on(p, "deprecated") || *content(p, "default") || is_of_fenced(name) ||
			fence_device_param(d, name) || (older && fence_device_param(d, older)))
			continue;
		ccsd_found(u->r->f, CCSD_WARNING, "missing-parameter", d->def, NULL,
			"attribute %.80s is missing in <fencedevice> \"%.80s\": the agent %.80s requires it; add %.80s=\"...\"",
			older ? older : name, d->name, u->agent, older ? older : name);
	}
}

static const struct clu_conf *fence_metadata(const struct ccsd_refs *r, const char *agent)
{
	return ccsd_schema_metadata(r->schema, "fence", agent, clu_node_attr(clu_node_child(r->root, "fence_daemon"), "agent_path"));
}

bool ccsd_fence_agent_takes(struct ccsd_refs *r, const char *agent, const char *attr)
{
	const struct use u = { r, .metadata = fence_metadata(r, agent) };

	return u.metadata && find_fence_param(&u, attr);
}

void ccsd_refs_fence_params(struct ccsd_refs *r, const struct clu_node *device, const struct clu_node *def)
{
	struct use u = { r, device, ccsd_text(def, "agent"), .metadata = fence_metadata(r, ccsd_text(def, "agent")) };
	struct fence_device d;

	if (!u.metadata)
		return;
	check_fence_attrs(&u);
	if (!is_first_use(r, def) || clu_node_attr(def, "ADDARGS"))
		return;
	u.n = def;
	check_fence_attrs(&u);
	fence_device_read(&d, device, NULL);
	if (!fence_device_param(&d, "port_as_ip"))
		check_fence_required(&u, &d);
}
