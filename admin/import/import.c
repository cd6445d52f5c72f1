/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of the translation, in their order. */
#include "config.h"

#include "import_model.h"

#define USUAL_NAME "cluster"

/* false: ret->error has the reason. */
static bool parse(struct import *c, struct import_result *ret)
{
	const struct import_input *in = c->in;

	c->cib = import_parse_cib(&in->cib, &ret->error);
	if (!ret->error && in->corosync.data)
		c->corosync = import_parse_corosync(&in->corosync, &ret->error);
	if (!ret->error && in->sbd.data)
		c->sbd = import_parse_variables(&in->sbd, &ret->error);
	if (!ret->error && in->environment.data)
		c->environment = import_parse_variables(&in->environment, &ret->error);
	return !ret->error;
}

static void name_cluster(struct import *c)
{
	const struct import_list totem = import_keys(import_child(c->corosync, "totem"));
	xmlNode *property = task_first(c->configuration, "crm_config//nvpair[@name='cluster-name']");
	const char *old = import_get(&totem, "cluster_name").value ?: task_attr(property, "value"), *wanted = c->in->cluster_name;

	c->name = *old ? old : USUAL_NAME;
	if (wanted && *wanted && *old && strcmp(wanted, old))
		import_differs(c->cib, "cluster-name",
			"The cluster gets another name. GFS2, lvmlockd and qnetd know it by the old one.");
	else if (!*old && !(wanted && *wanted))
		import_differs(c->cib, "cluster-name",
			"The input names no cluster, so it is called \"" USUAL_NAME "\". --name changes that.");
	task_set_attr(c->out, "name", wanted && *wanted ? wanted : c->name);
	task_set_attr(c->out, "config_version", "1");
}

/* Returns the text, unless something is refused already: the validator would only find the gaps. */
static const char *translate(struct import *c)
{
	/* The attributes of <cib> are its version and its last writer. */
	for (const xmlAttr *a = c->cib->properties; a; a = a->next)
		(void)import_attr(c->cib, (const char *)a->name);
	c->configuration = import_take(import_child(import_take(c->cib), "configuration"));
	import_index(c);
	import_begin_output(c);
	name_cluster(c);
	import_nodes(c);
	if (!c->hosts.n) {
		import_cover(c->cib);
		import_cover(c->corosync);
		return NULL;
	}
	import_resources(c);
	import_constraints(c);
	import_fencing(c);
	import_form_services(c);
	import_relate_services(c);
	import_write_services(c);
	import_options(c);
	return import_any_refused(c->cib) || import_any_refused(c->corosync) ? NULL : import_end_output(c);
}

struct import_result import_translate(const struct import_input *in)
{
	struct import c = { .in = in };
	struct import_result r = { 0 };

	if (!parse(&c, &r))
		return r;
	r.conf = translate(&c);
	import_sweep(c.cib, &r);
	import_sweep(c.corosync, &r);
	import_sweep(c.environment, &r);
	if (r.n_by_grade[IMPORT_REFUSED])
		r.conf = NULL;
	r.cluster_name = task_attr(c.out, "name");
	r.n_services = c.services.n;
	r.primitives = import_new(c.primitives.n * sizeof(*r.primitives));
	IMPORT_EACH(struct import_rsc, p, c.primitives)
		r.primitives[r.n_primitives++] = p->info;
	r.nodes = import_new(c.hosts.n * sizeof(*r.nodes));
	IMPORT_EACH(struct import_host, host, c.hosts)
		r.nodes[r.n_nodes++] = host->info;
	return r;
}
