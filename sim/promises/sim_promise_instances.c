/* SPDX-License-Identifier: GPL-2.0-or-later */
/* instances=: at most that many, at most one on a node, and a dependent only beside a running one. */
#include <stdio.h>
#include <string.h>

#include "clu_instances.h"
#include "rg_core.h"
#include "rg_machine.h"
#include "sim_identity.h"
#include "sim_rules.h"

static const struct rg_cluster *cluster_of(const struct sim_world *w, unsigned node)
{
	return &((const struct rg *)w->node[node].d[SIM_RGM].core)->cluster;
}

static const struct rg_svc *service_of_child(const struct sim_world *w, unsigned node, uint64_t child)
{
	const char *name = sim_run_service(w->node[node].d[SIM_RGM].core, child);

	return name ? rg_svc_find(cluster_of(w, node), name) : NULL;
}

static bool has_started_instance(const struct rg_cluster *c, const char *service, uint32_t nodeid)
{
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (o->policy && !strcmp(o->policy->service, service) && o->state == RG_STARTED && o->owner == nodeid)
			return true;
	}
	return false;
}

/* A service with instances that it depends on, and that has no started one on the node; NULL: none. */
static const char *lacking_instance(const struct rg_cluster *c, const struct rg_policy *p, uint32_t nodeid)
{
	for (const struct rg_ref *ref = p->depend.first; ref; ref = ref->next)
		if (ref->local && !has_started_instance(c, ref->name, nodeid))
			return ref->name;
	return NULL;
}

/* Services of the same name, other than s, that are active; with_failed: or may be. */
static unsigned count_others(const struct rg_cluster *c, const struct rg_svc *s, bool with_failed)
{
	unsigned n = 0;

	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		n += o != s && clu_instances_akin(o->name, s->name) &&
		     (rg_state_active(o->state) || (with_failed && o->state == RG_FAILED));
	}
	return n;
}

bool sim_instances_allow(const struct resource *s)
{
	return !(s->active & ~s->of_instance) && (unsigned)__builtin_popcountll(s->active) <= s->instances;
}

/* S1: a resource does not start as an instance's where it is active as the single service's, or the other way round. */
void sim_promise_instance_starts(struct sim_world *w, struct resource *s, unsigned node, uint64_t child)
{
	const struct rules *r = w->rules;
	const struct rg_svc *by = service_of_child(w, node, child);
	uint32_t own = by ? clu_instance_node(by->name) : 0;

	if (!by)
		return;
	if (own && own != w->node[node].nodeid)
		sim_fail(w, "S1: %s starts on node %u", by->name, node);
	if (s->active & SIM_BIT(node) && !own != !(s->of_instance & SIM_BIT(node)))
		sim_fail(w, "S1: %s starts %s on node %u a second time", by->name, s->name, node);
	s->of_instance = own ? s->of_instance | SIM_BIT(node) : s->of_instance & ~SIM_BIT(node);
	if (own && by->policy && by->policy->instances > s->instances)
		s->instances = by->policy->instances;
	/* cluster.conf may have changed since the start of the service began. */
	for (const struct resource *root = r->res; root < r->res + r->n_res; root++)
		if (own && clu_instances_akin(root->name, by->name) && root->instances > s->instances)
			s->instances = root->instances;
}

/* S7: when an instance is stopped, the resources of its dependents on that node are down, unless an operator overrules that. */
void sim_promise_dependents_stop_first(struct sim_world *w, const struct resource *s, unsigned node, uint64_t child)
{
	const struct rules *r = w->rules;
	const struct rg_cluster *c = cluster_of(w, node);
	const struct rg_svc *by = s->active & s->of_instance & SIM_BIT(node) ? service_of_child(w, node, child) : NULL;

	if (!by || !by->policy || !by->policy->node || by->local->op.kind != RG_OP_STOP || by->local->op.first_stop ||
		by->lenient)
		return;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (!o->policy || !sim_is_rule_for(&o->policy->depend, by->policy->service) ||
			!o->local->active || o->local->excused)
			continue;
		for (const struct resource *k = r->res; k < r->res + r->n_res; k++)
			if (k->active & SIM_BIT(node) && sim_belongs_to(k->name, o->policy->service))
				sim_fail(w, "S7: %s stops on node %u before %s, which depends on it", by->name, node, k->name);
	}
}

/* The name of a service, or of an instance's service. */
static void service_name(const char *name, char ret[RG_NAME_MAX])
{
	snprintf(ret, RG_NAME_MAX, "%.*s", (int)strcspn(name, "@"), name);
}

/* S7: a stop is given up only for a dependent whose stop has really failed. From then on it counts as a failed stop itself. */
void sim_promise_kept_for_dependent(struct sim_world *w, const struct clu_action *a)
{
	struct rules *r = w->rules;
	char kept[RG_NAME_MAX], user[RG_NAME_MAX];
	const char *names[SIM_MAX_RENAMES + 1];
	unsigned n_names;
	bool has_failed = false;

	service_name(a->u.note.object, kept);
	service_name(a->u.note.fields + strlen("for="), user);
	n_names = sim_names_of(r, user, names);
	for (struct resource *k = r->res; k < r->res + r->n_res; k++) {
		for (unsigned i = 0; i < n_names; i++)
			has_failed = has_failed || (k->failed & SIM_FAILED_STOP && sim_belongs_to(k->name, names[i]));
		if (sim_belongs_to(k->name, kept))
			k->failed |= SIM_FAILED_STOP;
	}
	if (!has_failed)
		sim_fail(w, "S7: %s is not stopped because of %s, of which no stop has failed", a->u.note.object, user);
}

/* S1 and S7, when a start is decided. The note is looked at after the step, in which the state may have moved on. */
void sim_promise_instances_placed(struct sim_world *w, unsigned node, const char *svc)
{
	const struct rg_cluster *c = cluster_of(w, node);
	const struct rg_svc *s = rg_svc_find(c, svc);

	if (!s || !s->policy || s->state != RG_STARTING)
		return;
	if (s->policy->node && count_others(c, s, false) >= s->policy->instances)
		sim_fail(w, "S1: %s starts, and %u instances are active already", svc, count_others(c, s, false));
	for (const struct rg_ref *ref = s->policy->depend.first; ref; ref = ref->next) {
		const struct rg_svc *needed = rg_svc_for_node(c, ref->name, s->owner);

		if (ref->local && (!needed || (needed->state != RG_STARTED && needed->state != RG_STOPPING)))
			sim_fail(w, "S7: %s starts on node %u without an instance of %s", svc, sim_node_index(w, s->owner), ref->name);
	}
}

void sim_promise_instances_at_rest(struct sim_world *w, const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_policy *p = s->policy;

	if (s->state != RG_STARTED)
		return;
	if (p->node && count_others(c, s, false) >= p->instances)
		sim_fail(w, "S7: %s runs, and %u other instances do", s->name, count_others(c, s, false));
	if (!p->depend.soft && lacking_instance(c, p, s->owner))
		sim_fail(w, "S7: %s runs on node %u without an instance of %s", s->name, sim_node_index(w, s->owner),
			lacking_instance(c, p, s->owner));
	if (p->instances && !p->node)
		for (unsigned i = 0; i <= c->n_svcs; i++) {
			if (i == c->n_svcs)
				sim_fail(w, "S7: %s has instances=, and runs as a single service", s->name);
			else if (c->svcs[i]->flags & RG_FLAG_FROZEN)
				break;
		}
}

/* rgmanager(8): a frozen service keeps its single form when it gets instances=, and a dependent starts only beside it. */
static bool needs_frozen_single_elsewhere(const struct rg_cluster *c, const struct rg_policy *p, uint32_t nodeid)
{
	for (const struct rg_ref *ref = p->depend.first; ref; ref = ref->next) {
		char name[2 * RG_NAME_MAX];
		const struct rg_svc *o;

		snprintf(name, sizeof(name), "%s%s", strchr(ref->name, ':') ? "" : "service:", ref->name);
		o = rg_svc_find(c, name);
		if (o && o->policy && o->policy->instances && o->flags & RG_FLAG_FROZEN && o->owner != nodeid)
			return true;
	}
	return false;
}

bool sim_instances_leave_room(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_policy *p = s->policy;

	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i]->gone && c->svcs[i]->state == RG_FAILED && clu_instances_akin(c->svcs[i]->name, s->name) &&
			(!p->node || !clu_instance_node(c->svcs[i]->name)))
			return false;
	if (p->node && (p->node != nodeid || count_others(c, s, true) >= p->instances))
		return false;
	if (needs_frozen_single_elsewhere(c, p, nodeid))
		return false;
	return !lacking_instance(c, p, nodeid);
}
