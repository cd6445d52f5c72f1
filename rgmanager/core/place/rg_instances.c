/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * instances=. Each instance is a service that only its own node may run (rg_expand.c). The rules here choose the instances
 * that run, and keep a dependent beside a started one. Instances count neither as load nor against an exclusive service.
 */
#include "clu_instances.h"
#include "rg_rules_priv.h"

static bool is_sibling(const struct rg_svc *s, const struct rg_svc *other)
{
	return other->policy && other->policy->node && other->policy->xml == s->policy->xml;
}

/* A removed service of the same name: the single one that s replaces, or an instance. */
static bool is_former(const struct rg_svc *s, const struct rg_svc *other)
{
	return other->gone && !rg_is_at_rest(other) && clu_instances_akin(s->name, other->name);
}

/* A service that s depends on, whose instance on that node is not started; NULL: none. or_starting: that is enough. */
static const char *missing_instance(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, bool or_starting)
{
	for (const struct rg_ref *ref = s->policy->depend.first; ref; ref = ref->next) {
		const struct rg_svc *o = ref->local ? rg_svc_for_node(c, ref->name, nodeid) : NULL;
		bool runs = o && ((o->policy && o->state == RG_STARTED) || (or_starting && o->state == RG_STARTING));

		if (ref->local && !runs)
			return ref->name;
	}
	return NULL;
}

/* All rules of this file but the number. A single service and instances of the same name are never active at once. */
static void restrict_place(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *q)
{
	const struct rg_policy *p = s->policy;
	const char *missing = q->why == RG_FITS ? missing_instance(c, s, q->nodeid, false) : NULL;

	if (missing)
		rg_place_exclude(q, RG_NO_INSTANCE, missing);
	for (unsigned i = 0; i < c->n_svcs && q->why == RG_FITS; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (is_former(s, o) && (!p->node || !clu_instance_node(o->name)))
			rg_place_exclude(q, RG_FORMER, o->name);
	}
}

/* An instance as a candidate. */
struct merit {
	bool fits;
	unsigned claim; /* 0: it restarts in place; 2: its recovery policy wants it elsewhere; else 1 */
	bool unhealthy, unused, displaces;
	int64_t rank;
	int affinity;
	uint32_t nodeid;
};

static int64_t domain_rank(const struct rg_cluster *c, const struct rg_policy *p)
{
	const struct rg_domain_node *n = rg_domain_find(rg_rm_domain(c->rm, p->domain), p->node);

	return n ? rg_domain_rank(n) : INT64_MAX;
}

static struct merit merit_of(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_node *n = rg_node_find(c, s->policy->node);
	struct rg_place q = { .nodeid = s->policy->node, .why = n ? rg_node_excluded(c, s, n) : RG_NOT_MEMBER };
	struct merit m = { .nodeid = q.nodeid, .unhealthy = rg_is_avoided(n), .rank = domain_rank(c, s->policy) };
	unsigned at = 0;

	rg_colocate(c, s, &q, 1);
	restrict_place(c, s, &q);
	if (!rg_state_active(s->state))
		rg_place_by_capacity(c, s, &q, 1);
	m.displaces = q.for_room;
	m.fits = q.why == RG_FITS && !rg_claim_against(c, s, q.nodeid);
	m.affinity = q.affinity;
	m.claim = s->home ? 2 : !s->target;
	m.unused = !rg_state_active(s->state) || !rg_next_user(c, s, &at);
	return m;
}

static bool is_better(const struct merit *a, const struct merit *b)
{
	if (a->unhealthy != b->unhealthy)
		return b->unhealthy;
	if (a->unused != b->unused)
		return b->unused;
	if (a->displaces != b->displaces)
		return b->displaces;
	if (a->claim != b->claim)
		return a->claim < b->claim;
	if (a->rank != b->rank)
		return a->rank < b->rank;
	return a->affinity != b->affinity ? a->affinity > b->affinity : a->nodeid < b->nodeid;
}

/* Other instances that may be active. */
static unsigned count_active(const struct rg_cluster *c, const struct rg_svc *s)
{
	unsigned n = 0;

	for (unsigned i = 0; i < c->n_svcs; i++)
		n += c->svcs[i] != s && ((is_sibling(s, c->svcs[i]) && !rg_is_at_rest(c->svcs[i])) || is_former(s, c->svcs[i]));
	return n;
}

/* Do the active instances and the better candidates leave room for this one? */
static bool has_turn(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_policy *first;
	unsigned before = count_active(c, s);
	struct merit mine;

	if (before >= s->policy->instances)
		return false;
	if (rg_state_active(s->state) || rg_rm_instances(c->rm, s->policy->service, &first) == s->policy->instances)
		return true;
	mine = merit_of(c, s);
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i] != s && is_sibling(s, c->svcs[i]) && rg_wants_to_start(c->svcs[i])) {
			struct merit other = merit_of(c, c->svcs[i]);

			before += other.fits && is_better(&other, &mine);
		}
	return before < s->policy->instances;
}

void rg_place_instances(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	if (!rg_has_instances(c) || !s->policy)
		return;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];
		const struct rg_node *n =
			o != s && rg_state_active(o->state) && rg_instance_node(c, o) ? rg_node_find(c, o->owner) : NULL;

		if (n)
			places[n - c->nodes].active--;
	}
	for (struct rg_place *q = places; q < places + c->n_nodes; q++) {
		restrict_place(c, s, q);
		q->has_exclusive = q->has_exclusive && !s->policy->node;
		if (s->policy->node && q->why == RG_FITS && !has_turn(c, s))
			q->why = RG_ENOUGH;
	}
}

bool rg_is_spare(const struct rg_cluster *c, const struct rg_svc *s)
{
	unsigned started = 0;

	if (s->state != RG_STOPPED || !s->policy || !s->policy->node)
		return false;
	for (unsigned i = 0; i < c->n_svcs; i++)
		started += is_sibling(s, c->svcs[i]) && c->svcs[i]->state == RG_STARTED;
	return started >= s->policy->instances;
}

/* Frozen instances stay in any case, so they come first. */
static bool is_surplus(const struct rg_cluster *c, const struct rg_svc *s)
{
	unsigned started = 0, before = 0;
	struct merit mine;

	for (unsigned i = 0; i < c->n_svcs; i++)
		started += is_sibling(s, c->svcs[i]) && c->svcs[i]->state == RG_STARTED;
	if (started <= s->policy->instances)
		return false;
	mine = merit_of(c, s);
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i] != s && is_sibling(s, c->svcs[i]) && c->svcs[i]->state == RG_STARTED) {
			struct merit other = merit_of(c, c->svcs[i]);

			before += c->svcs[i]->flags & RG_FLAG_FROZEN || is_better(&other, &mine);
		}
	return before >= s->policy->instances;
}

/* A spare that failed to start does not count, or the instance would stop and start without end. */
static bool has_healthy_spare(const struct rg_cluster *c, const struct rg_svc *s)
{
	unsigned spares = 0;

	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (!is_sibling(s, o))
			continue;
		/* One at a time: the spares are counted again when that one has arrived. */
		if (rg_state_active(o->state) && o->state != RG_STARTED)
			return false;
		if (rg_wants_to_start(o) && !o->init_wait.n && !rg_start_failure_at(o, o->policy->node)) {
			struct merit m = merit_of(c, o);

			spares += m.fits && rg_health_is_steady(rg_node_find(c, m.nodeid), true);
		}
	}
	return spares && count_active(c, s) + 1 == s->policy->instances && rg_depend_met(c, s);
}

const struct rg_svc *rg_instance_kept_by(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_svc *o;

	for (unsigned at = 0; s->policy && (o = rg_next_user(c, s, &at));) {
		if (o->state != RG_STARTED)
			continue;
		if (o->flags & RG_FLAG_FROZEN ||
			(o->policy->node ? rg_instance_kept_by(c, o) != NULL : !rg_choose(c, o, NULL, NULL)))
			return o;
	}
	return NULL;
}

static bool leaves_its_node(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	const struct rg_node *n = rg_node_find(c, s->owner);
	unsigned at = 0;

	if (rg_is_drained(c, s->owner) && !rg_next_user(c, s, &at))
		clu_buf_printf(why, "%s is drained", rg_cluster_node_name(c, s->owner));
	else if (is_surplus(c, s))
		clu_buf_printf(why, "cluster.conf asks for %u instances, and other nodes have them", s->policy->instances);
	else if (rg_health_is_steady(n, false) && !rg_frozen_dependent(c, s) && has_healthy_spare(c, s))
		clu_buf_printf(why, "%s fails its health check", rg_cluster_node_name(c, s->owner));
	else
		return false;
	return true;
}

bool rg_instances_stop(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	const struct rg_policy *p = s->policy;
	const char *missing = p->depend.soft ? NULL : missing_instance(c, s, s->owner, false);

	if (missing) {
		clu_buf_printf(why, "it depends on %s, whose instance on %s is not started", missing,
			rg_cluster_node_name(c, s->owner));
		return true;
	}
	return p->node && !s->req_verb && rg_may_start(c) && leaves_its_node(c, s, why);
}

const struct rg_svc *rg_instance_awaited(const struct rg_cluster *c, const struct rg_svc *s)
{
	struct rg_place places[RG_MAX_NODES];
	const char *missing;
	uint32_t best;
	unsigned n;

	if (!s->policy || !s->policy->depend.first || !rg_has_instances(c) || s->policy->node || s->target)
		return NULL;
	n = rg_fill_places(c, s, places);
	for (unsigned i = 0; i < n; i++)
		if (places[i].why == RG_NO_INSTANCE && !missing_instance(c, s, places[i].nodeid, true) &&
			!rg_is_avoided(&c->nodes[i]))
			places[i].why = RG_FITS;
	best = rg_place(c->rm, s->policy, places, n);
	missing = best ? missing_instance(c, s, best, false) : NULL;
	return missing ? rg_svc_for_node(c, missing, best) : NULL;
}
