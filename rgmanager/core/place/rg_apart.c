/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * apart= binds both services, whichever of them has the attribute. A service that finds no other node takes that of a service
 * with a worse priority, which gives way: it stops, and starts again when it has a place.
 */
#include "rg_rules_priv.h"

static bool forbids(const struct rg_svc *s, const struct rg_svc *other)
{
	return s != other && s->policy && !s->policy->apart.soft && rg_names(&s->policy->apart, other);
}

static bool dislikes(const struct rg_svc *s, const struct rg_svc *other)
{
	return s != other && s->policy && s->policy->apart.soft && rg_names(&s->policy->apart, other);
}

bool rg_are_apart(const struct rg_svc *s, const struct rg_svc *other)
{
	return forbids(s, other) || forbids(other, s);
}

static bool has_hard_apart(const struct rg_cluster *c, const struct rg_svc *s)
{
	return rg_is_colocated(c, s) && (s->policy->avoided || (s->policy->apart.first && !s->policy->apart.soft));
}

/*
 * A service counts with the best priority of those that rely on it, and exclusive ranks are an order of their own. Otherwise
 * services could displace each other without end.
 */
bool rg_precedes(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *o)
{
	if (!s->policy || !o->policy || s->policy->priority >= o->policy->priority ||
		(c->rm->ranked && o->policy->exclusive))
		return false;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_policy *p = c->svcs[i]->policy;

		if (p && p->related && p->priority <= s->policy->priority && rg_relies_on(c, c->svcs[i], o))
			return false;
	}
	return true;
}

/* Under apart= an instance displaces nothing. */
static bool precedes(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *o)
{
	return rg_precedes(c, s, o) && !s->policy->node;
}

/* A guest that runs would migrate, and arrive before the other one has left. */
static bool may_displace(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	bool runs = s->state == RG_STARTED || s->state == RG_STARTING;

	return !(runs && (s->owner == nodeid || s->policy->has_guest)) && !rg_claim_against(c, s, nodeid);
}

bool rg_yields_to(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s, uint32_t nodeid)
{
	return !(o->flags & RG_FLAG_FROZEN) && !o->moving && !rg_ledger_first(o, RG_UNATTENDED, 0) && rg_precedes(c, s, o) &&
	       !rg_frozen_dependent(c, o) && may_displace(c, s, nodeid);
}

/* The node is judged as it will be when o has left. rg_place_instances() discounts instances in any case. */
static void discount(const struct rg_svc *o, struct rg_place *q)
{
	q->displaced = o->name;
	q->active -= q->active && !o->policy->node;
	q->has_exclusive = q->has_exclusive && !o->policy->exclusive;
}

static void keep_from(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *o, struct rg_place *q)
{
	bool active = rg_may_be_active_on(o, q->nodeid);

	if (!active && !(rg_is_paused(c, o) && o->target == q->nodeid))
		return;
	q->affinity -= dislikes(s, o) + dislikes(o, s);
	if (!rg_are_apart(s, o))
		return;
	if (s->policy->node || !rg_yields_to(c, o, s, q->nodeid))
		rg_place_exclude(q, RG_NOT_APART, o->name);
	else
		discount(o, q);
}

void rg_keep_apart(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n)
{
	for (unsigned i = 0; i < c->n_svcs && rg_is_colocated(c, s); i++) {
		const struct rg_svc *o = c->svcs[i];
		bool related = rg_names(&s->policy->apart, o) || (o->policy && rg_names(&o->policy->apart, s));

		for (unsigned k = 0; k < n && related; k++)
			keep_from(c, s, o, &places[k]);
	}
}

void rg_avoid_displacing(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	const char *displaced[RG_MAX_NODES];

	if (!has_hard_apart(c, s) && !(s->policy && s->policy->demands))
		return;
	for (unsigned i = 0; i < c->n_nodes; i++)
		displaced[i] = places[i].displaced;
	(void)rg_place_avoid(c, s, places, RG_DISPLACES, displaced);
}

struct rg_svc *rg_next_in_the_way(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, unsigned *at)
{
	while (has_hard_apart(c, s) && *at < c->n_svcs) {
		struct rg_svc *o = c->svcs[(*at)++];

		if (rg_may_be_active_on(o, nodeid) && rg_are_apart(s, o))
			return o;
	}
	return NULL;
}

bool rg_is_bound_for(const struct rg_cluster *c, const struct rg_svc *o, uint32_t nodeid)
{
	if (o->state == RG_STOPPING || o->state == RG_RECOVERABLE)
		return o->target == nodeid && rg_is_wanted(o);
	if (!rg_wants_to_start(o) || !rg_is_wanted(o) || rg_is_paused(c, o) || !rg_depend_met(c, o) ||
		rg_claim_against(c, o, nodeid))
		return false;
	return rg_next_node(c, o) == nodeid;
}

bool rg_apart_waits(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *what)
{
	const struct rg_svc *o = rg_next_in_the_way(c, s, nodeid, &(unsigned){ 0 });

	if (o && what)
		clu_buf_printf(what, "%s to give way on %s (apart=)", o->name, rg_cluster_node_name(c, nodeid));
	if (o)
		return true;
	for (unsigned i = 0; i < c->n_svcs && has_hard_apart(c, s); i++) {
		o = c->svcs[i];
		if (!rg_are_apart(s, o) || !precedes(c, o, s) || !rg_is_bound_for(c, o, nodeid))
			continue;
		if (what)
			clu_buf_printf(what, "%s to be placed, which has the better priority (apart=)", o->name);
		return true;
	}
	return false;
}

/* Both run on one node. If the priorities do not decide, or the worse one cannot move, the service with the attribute moves. */
static bool is_the_one_to_move(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *o)
{
	if (!o || o->state != RG_STARTED || o->owner != s->owner || !rg_are_apart(s, o))
		return false;
	if (precedes(c, o, s))
		return true;
	return forbids(s, o) && (!precedes(c, s, o) || o->flags & RG_FLAG_FROZEN || !rg_choose(c, o, NULL, NULL));
}

bool rg_apart_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	const struct rg_svc *other = NULL;

	if (!has_hard_apart(c, s))
		return false;
	for (const struct rg_ref *ref = s->policy->apart.first; ref && !other; ref = ref->next)
		if (is_the_one_to_move(c, s, rg_svc_for_node(c, ref->name, s->owner)))
			other = rg_svc_for_node(c, ref->name, s->owner);
	/* The services are in the order of their priorities, so only those before it can precede it. */
	for (unsigned i = 0; s->policy->avoided && !other && i < c->n_svcs && c->svcs[i]->policy &&
			     c->svcs[i]->policy->priority < s->policy->priority;
		i++)
		if (is_the_one_to_move(c, s, c->svcs[i]))
			other = c->svcs[i];
	if (other)
		clu_buf_printf(why, "it must stay apart from %s, which runs on %s too", other->name, rg_cluster_node_name(c, s->owner));
	return other != NULL;
}
