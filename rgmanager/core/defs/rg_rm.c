/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_rm.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_instances.h"
#include "clu_votes.h"
#include "rg_identity.h"
#include "rg_meta.h"
#include "rg_tree.h"

static void finding(struct clu_buf *b, const struct clu_node *n, const char *what, const char *arg, const char *rest)
{
	clu_buf_printf(b, "%s:%d: %s \"%s\"%s\n", clu_node_file(n), clu_node_line(n), what, arg, rest);
}

bool rg_same_text(const char *a, const char *b)
{
	return a && b ? !strcmp(a, b) : a == b;
}

static unsigned elements(const struct clu_node *n, const char *name)
{
	unsigned k = 0;

	for (const struct clu_node *c = clu_node_child(n, name); c; c = clu_node_next(c, name))
		k++;
	return k;
}

static const char *why_no_id(const struct clu_conf *conf, const char *name)
{
	const struct clu_node *list = clu_node_child(clu_conf_root(conf), "clusternodes");

	for (const struct clu_node *c = clu_node_child(list, "clusternode"); c; c = clu_node_next(c, "clusternode"))
		if (rg_same_text(clu_node_attr(c, "name"), name))
			return " has no nodeid in its <clusternode>: \"ccs_tool addnodeids\" gives each node one";
	return " is no cluster node: add it or correct the name";
}

/* A priority counts in ordered domains only; out of bounds it counts as none (0). */
static void read_domain_nodes(const struct clu_conf *conf, const struct clu_node *x, struct rg_domain *d,
	struct clu_buf *findings)
{
	for (const struct clu_node *c = clu_node_child(x, "failoverdomainnode"); c;
		c = clu_node_next(c, "failoverdomainnode")) {
		const char *name = clu_node_attr(c, "name"), *prio = clu_node_attr(c, "priority");
		struct rg_domain_node *n = &d->nodes[d->n_nodes];
		long p;

		if (!name || d->n_nodes == CLU_MAX_NODES)
			continue;
		n->nodeid = clu_conf_node_id(conf, name);
		if (!n->nodeid)
			finding(findings, c, "failover domain node", name, why_no_id(conf, name));
		if (n->nodeid && rg_domain_find(d, n->nodeid)) {
			finding(findings, c, "failover domain node", name, " is listed twice: the second one is left out");
			continue;
		}
		p = prio && d->ordered ? strtol(prio, NULL, 10) : 0;
		n->priority = p >= 1 && p <= 100 ? (int)p : 0;
		d->n_nodes++;
	}
}

/* Minutes after midnight of "HH:MM"; -1 for any other text. */
static int read_time_of_day(const char *v)
{
	int hour, minute;

	if (strspn(v, "0123456789") != 2 || v[2] != ':' || strspn(v + 3, "0123456789") != 2)
		return -1;
	hour = (int)strtol(v, NULL, 10);
	minute = (int)strtol(v + 3, NULL, 10);
	return hour < 24 && minute < 60 ? hour * 60 + minute : -1;
}

/* A window that ends where it starts lasts the whole day. */
static void read_window(const struct clu_node *x, struct rg_domain *d, struct clu_buf *findings)
{
	const char *v = clu_node_attr(x, "failback_window");
	int from, to;

	if (!v)
		return;
	from = strlen(v) == 11 && v[5] == '-' ? read_time_of_day(v) : -1;
	to = from < 0 ? -1 : read_time_of_day(v + 6);
	if (to < 0) {
		finding(findings, x, "failback window", v, " is ignored: write it as 02:00-04:00");
	} else if (d->nofailback) {
		d->window_from_s = (uint32_t)from * 60;
		d->window_s = (uint32_t)(to > from ? to - from : to - from + 24 * 60) * 60;
	}
}

static int read_domains(struct rg_rm *rm, const struct clu_node *x, struct clu_buf *findings)
{
	const struct clu_node *list = clu_node_child(x, "failoverdomains");
	unsigned n = elements(list, "failoverdomain");

	rm->domains = calloc(n ? n : 1, sizeof(*rm->domains));
	if (!rm->domains)
		return -ENOMEM;
	for (const struct clu_node *c = clu_node_child(list, "failoverdomain"); c; c = clu_node_next(c, "failoverdomain")) {
		const char *name = clu_node_attr(c, "name");
		struct rg_domain *d = &rm->domains[rm->n_domains];

		if (!name || !*name || strlen(name) >= RG_NAME_MAX || rg_rm_domain(rm, name)) {
			finding(findings, c, "failover domain", name ? name : "",
				": its name is missing, too long or there twice; give it a name of its own");
			continue;
		}
		snprintf(d->name, sizeof(d->name), "%s", name);
		d->ordered = rg_meta_yes(clu_node_attr(c, "ordered"));
		d->restricted = rg_meta_yes(clu_node_attr(c, "restricted"));
		d->nofailback = rg_meta_yes(clu_node_attr(c, "nofailback"));
		read_window(c, d, findings);
		rm->windows = rm->windows || d->window_s;
		rm->n_domains++;
		read_domain_nodes(rm->conf, c, d, findings);
	}
	return 0;
}

/* The defining element of a reference: in <resources>, of the same type and name. */
static const struct clu_node *definition(const struct rg_defs *defs, const struct clu_node *c)
{
	const char *ref = clu_node_attr(c, "ref");
	const struct clu_node *res = rg_defs_resources(defs);

	if (!ref)
		return c;
	for (const struct clu_node *d = clu_node_child(res, clu_node_name(c)); d; d = clu_node_next(d, clu_node_name(c)))
		if (rg_same_text(clu_node_attr(d, "name"), ref))
			return d;
	return NULL;
}

static enum rg_recovery read_recovery(const char *v)
{
	if (!v || !strcasecmp(v, "restart"))
		return RG_RESTART;
	if (!strcasecmp(v, "relocate"))
		return RG_RELOCATE;
	if (!strcasecmp(v, "disable"))
		return RG_DISABLE;
	if (!strcasecmp(v, "manual"))
		return RG_MANUAL;
	return strstr(v, "disable") || !strcasecmp(v, "restart-disable") ? RG_RESTART_DISABLE : RG_RESTART;
}

/*
 * Historically "yes" was read as a number, 0, and meant off. A word that says
 * yes now means yes.
 */
static bool read_autostart(const char *v)
{
	return !v || rg_meta_yes(v) || !strcasecmp(v, "true") || !strcasecmp(v, "on");
}

static unsigned read_rank(const char *v)
{
	long rank = v ? strtol(v, NULL, 10) : 0;

	return rank > 1 && rank <= INT32_MAX ? (unsigned)rank : rg_meta_yes(v);
}

bool rg_may_be_storage(const char *type)
{
	return clu_res_is_storage(&(struct clu_res){ .type = clu_res_type(type, NULL) }) || !strcmp(type, CLU_RES_OCF);
}

static bool is_guest(const char *type)
{
	return clu_res_element_is(type, CLU_RES_GUEST);
}

static bool has_element(const struct clu_node *x, bool (*fits)(const char *type), unsigned depth)
{
	bool any = fits(clu_node_name(x));

	for (const struct clu_node *c = clu_node_child(x, NULL); c && !any && depth; c = clu_node_next(c, NULL))
		any = has_element(c, fits, depth - 1);
	return any;
}

static unsigned read_instances(const struct clu_node *c, const struct clu_node *d, struct clu_buf *findings)
{
	unsigned n = strcmp(clu_node_name(c), "service") ? 0 : clu_instances_wanted(d);
	const struct clu_node *obstacle = n ? clu_instances_obstacle(c, true) : NULL;

	if (!obstacle)
		return n;
	finding(findings, obstacle, "resource type", clu_node_name(obstacle),
		" is active on one node only, so instances= is ignored: move the resource to a service of its own");
	return 0;
}

static void read_amounts(struct rg_rm *rm, const struct clu_node *x, const char *attr, struct clu_amounts *ret,
	struct clu_buf *findings)
{
	const char *fault = clu_amounts_read(clu_node_attr(x, attr), &rm->quantities, ret);

	if (fault)
		clu_buf_printf(findings, "%s:%d: %s= is ignored: %s\n", clu_node_file(x), clu_node_line(x), attr, fault);
}

static void read_capacities(struct rg_rm *rm, struct clu_buf *findings)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];

	rm->n_capacities = clu_conf_nodes(rm->conf, nodes, CLU_MAX_NODES);
	for (unsigned i = 0; i < rm->n_capacities; i++) {
		rm->capacities[i].nodeid = nodes[i].nodeid;
		read_amounts(rm, nodes[i].xml, "capacity", &rm->capacities[i].amounts, findings);
	}
}

int rg_name_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* names: of the services that were read so far. 0 or -ENOMEM. */
static int read_policy(struct rg_rm *rm, void **names, const struct clu_node *c, struct clu_buf *findings)
{
	const struct clu_node *d = definition(rm->defs, c);
	struct rg_policy *p = &rm->policies[rm->n_policies];
	const char *name = clu_node_attr(d, "name"), *v, **known;
	const struct rg_domain *domain;

	if (d && !name && !clu_node_attr_at(d, 0, &v, &name))
		name = NULL;
	if (!name || !*name) {
		finding(findings, c, "service", clu_node_attr(c, "ref") ? clu_node_attr(c, "ref") : "",
			": has no name, or refers to nothing in <resources>; it is left out");
		return 0;
	}
	if (strlen(clu_node_name(c)) + 1 + strlen(name) >= RG_NAME_MAX) {
		finding(findings, c, "service", name, ": name longer than 63 characters with its type; it is left out");
		return 0;
	}
	snprintf(p->name, sizeof(p->name), "%s:%s", clu_node_name(c), name);
	known = tsearch(p->name, names, rg_name_compare);
	if (!known)
		return -ENOMEM;
	if (*known != p->name) {
		finding(findings, c, "service", name, " is there twice: the second one is left out");
		return 0;
	}
	v = clu_node_attr(d, "domain");
	snprintf(p->domain, sizeof(p->domain), "%s", v ? v : "");
	domain = *p->domain ? rg_rm_domain(rm, p->domain) : NULL;
	p->restricted = domain && domain->restricted;
	if (*p->domain && !domain)
		finding(findings, c, "failover domain", p->domain, " does not exist: the service may run everywhere");
	p->stop_failure_fences = rg_same_text(clu_node_attr(d, "on_stop_failure"), "fence");
	memcpy(p->service, p->name, sizeof(p->service));
	p->instances = read_instances(c, d, findings);
	if (p->instances && clu_instances_obstacle(c, false)) {
		p->local_instances = p->instances;
		p->instances = 0;
		rm->local_instances = true;
	}
	rm->instanced = rm->instanced || p->instances;
	p->autostart = read_autostart(clu_node_attr(d, "autostart"));
	p->exclusive = read_rank(clu_node_attr(d, "exclusive"));
	rm->exclusive = rm->exclusive || p->exclusive;
	rm->ranked = rm->ranked || p->exclusive > 1;
	p->recovery = read_recovery(clu_node_attr(d, "recovery"));
	p->max_restarts = rg_meta_seconds(clu_node_attr(d, "max_restarts"));
	p->restart_expire_s = rg_meta_seconds(clu_node_attr(d, "restart_expire_time"));
	v = clu_node_attr(d, "priority");
	p->priority = v ? (int)strtol(v, NULL, 10) : 0;
	read_amounts(rm, d, "demand", &p->demand, findings);
	p->demands = clu_amounts_any(&p->demand);
	p->has_guest = has_element(c, is_guest, RG_MAX_DEPTH);
	p->has_storage = has_element(c, rg_may_be_storage, RG_MAX_DEPTH);
	rg_roles_read(rm, p, d);
	p->xml = c;
	p->defs = rm->defs;
	p->contested = rg_has_contested(p);
	p->place = rm->n_policies;
	rm->n_policies++;
	return 0;
}

static bool is_service(const struct clu_node *c)
{
	static const char *const not_services[] = { "failoverdomains", "resources", "resource-defaults", "events" };

	for (unsigned i = 0; i < sizeof(not_services) / sizeof(not_services[0]); i++)
		if (!strcmp(clu_node_name(c), not_services[i]))
			return false;
	return true;
}

/* By priority; equal ones keep the order of the document. */
static int by_priority(const void *a, const void *b)
{
	const struct rg_policy *p = a, *q = b;

	return p->priority != q->priority ? (p->priority > q->priority) - (p->priority < q->priority) :
		(p->place > q->place) - (p->place < q->place);
}

static int by_name(const void *a, const void *b)
{
	return strcmp((*(const struct rg_policy *const *)a)->name, (*(const struct rg_policy *const *)b)->name);
}

void rg_rm_index(struct rg_rm *rm)
{
	for (unsigned i = 0; i < rm->n_policies; i++)
		rm->by_name[i] = &rm->policies[i];
	qsort(rm->by_name, rm->n_policies, sizeof(struct rg_policy *), by_name);
}

static void keep_name(void *name)
{
}

static int read_policies(struct rg_rm *rm, const struct clu_node *x, struct clu_buf *findings)
{
	unsigned n = elements(x, NULL);
	void *names = NULL;
	int r = 0;

	rm->policies = calloc(n ? n : 1, sizeof(*rm->policies));
	rm->by_name = calloc(n ? n : 1, sizeof(struct rg_policy *));
	if (!rm->policies || !rm->by_name)
		return -ENOMEM;
	for (const struct clu_node *c = clu_node_child(x, NULL); c; c = clu_node_next(c, NULL))
		if (is_service(c) && rm->n_policies < RG_MAX_SERVICES && !r)
			r = read_policy(rm, &names, c, findings);
	tdestroy(names, keep_name);
	qsort(rm->policies, rm->n_policies, sizeof(*rm->policies), by_priority);
	rg_rm_index(rm);
	for (struct rg_policy *p = rm->policies; p < rm->policies + rm->n_policies && !r; p++)
		r = rg_relations_read(rm, p, definition(rm->defs, p->xml), findings);
	return r;
}

static void read_events(const struct clu_node *x, struct clu_buf *findings)
{
	const struct clu_node *all = clu_node_child(x, "events");

	for (const struct clu_node *e = clu_node_child(all, "event"); e; e = clu_node_next(e, "event"))
		finding(findings, e, "event", clu_node_attr(e, "name") ? clu_node_attr(e, "name") : "",
			": S-Lang is not run; put a program that does the same into rgmanager-events.d beside cluster.conf, see rgmanager(8)");
}

int rg_rm_read(struct clu_conf *conf, struct rg_rm **ret, struct clu_buf *findings)
{
	const struct clu_node *x = clu_node_child(clu_conf_root(conf), "rm");
	struct rg_rm *rm = calloc(1, sizeof(*rm));

	if (!rm)
		return -ENOMEM;
	rm->conf = clu_conf_ref(conf);
	rm->disabled = rg_meta_yes(clu_node_attr(x, "disabled"));
	rm->persistent_states = rg_meta_yes(clu_node_attr(x, "persistent_states"));
	rm->maintenance = rg_meta_yes(clu_node_attr(x, "maintenance"));
	rg_probe_read(x, &rm->probe);
	read_capacities(rm, findings);
	rm->defs = rg_defs_new(x);
	if (!rm->defs || read_domains(rm, x, findings) < 0 || read_policies(rm, x, findings) < 0) {
		rg_rm_free(rm);
		return -ENOMEM;
	}
	read_events(x, findings);
	*ret = rm;
	return 0;
}

struct rg_rm *rg_rm_free(struct rg_rm *rm)
{
	if (!rm)
		return NULL;
	rg_defs_free(rm->defs);
	for (struct rg_ref *next; rm->refs; rm->refs = next) {
		next = rm->refs->next_of_rm;
		free(rm->refs);
	}
	free(rm->policies);
	free(rm->by_name);
	free(rm->domains);
	clu_conf_unref(rm->conf);
	free(rm);
	return NULL;
}

static int name_order(const void *name, const void *policy)
{
	return strcmp(name, (*(const struct rg_policy *const *)policy)->name);
}

const struct rg_policy *rg_rm_policy(const struct rg_rm *rm, const char *name)
{
	const struct rg_policy **found = rm ? bsearch(name, rm->by_name, rm->n_policies, sizeof(*found), name_order) : NULL;

	return found ? *found : NULL;
}

const struct rg_domain *rg_rm_domain(const struct rg_rm *rm, const char *name)
{
	for (unsigned i = 0; i < rm->n_domains; i++)
		if (!strcasecmp(rm->domains[i].name, name))
			return &rm->domains[i];
	return NULL;
}

const struct rg_domain_node *rg_domain_find(const struct rg_domain *d, uint32_t nodeid)
{
	for (unsigned i = 0; d && i < d->n_nodes; i++)
		if (d->nodes[i].nodeid == nodeid)
			return &d->nodes[i];
	return NULL;
}

/* Any of its methods: one without a device does not speak for the others. */
static bool has_device(const struct clu_node *node)
{
	for (const struct clu_node *f = clu_node_child(node, "fence"); f; f = clu_node_next(f, "fence"))
		for (const struct clu_node *m = clu_node_child(f, "method"); m; m = clu_node_next(m, "method"))
			if (clu_node_child(m, "device"))
				return true;
	return false;
}

bool rg_rm_has_fencing(const struct rg_rm *rm, uint32_t nodeid)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(rm->conf, nodes, CLU_MAX_NODES);

	for (unsigned i = 0; i < n; i++)
		if (nodes[i].nodeid == nodeid && has_device(nodes[i].xml))
			return true;
	return false;
}

bool rg_rm_has_quorum(const struct rg_rm *rm, const uint32_t *nodeids, unsigned n)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n_nodes = clu_conf_nodes(rm->conf, nodes, CLU_MAX_NODES);
	struct clu_votes v;
	uint32_t votes, all;

	clu_votes_read(rm->conf, &v);
	votes = v.of_device;
	all = v.of_nodes + v.of_device;
	for (unsigned i = 0; i < n_nodes; i++)
		for (unsigned k = 0; k < n; k++)
			votes += nodeids[k] == nodes[i].nodeid ? nodes[i].votes : 0;
	/* corosync raises the expected votes to those that it has seen. */
	return n > 0 && votes >= clu_votes_quorum(&v, v.expected > all ? v.expected : all);
}
