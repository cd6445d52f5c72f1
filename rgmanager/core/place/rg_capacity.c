/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * demand= against capacity=. A service starts only where its demand fits beside those of the others. If no node has room,
 * services with a worse priority give way, as under apart=. A lower capacity or a higher demand stops nothing by itself.
 */
#include "rg_rules_priv.h"

/* What is left of a node's capacity. It is negative on an overloaded node. */
struct room {
	int64_t of[CLU_MAX_QUANTITIES];
};

static bool has_demand(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s->policy && s->policy->demands && rg_has(c, RG_F_CAPACITY);
}

static struct room capacity_of(const struct rg_cluster *c, uint32_t nodeid)
{
	struct room r = { { 0 } };

	for (const struct rg_capacity *n = c->rm->capacities; n < c->rm->capacities + c->rm->n_capacities; n++)
		for (unsigned q = 0; q < CLU_MAX_QUANTITIES && n->nodeid == nodeid; q++)
			r.of[q] = n->amounts.of[q];
	return r;
}

static void take(struct room *r, const struct rg_svc *s)
{
	for (unsigned q = 0; q < CLU_MAX_QUANTITIES; q++)
		r->of[q] -= s->policy->demand.of[q];
}

/* The first quantity of which the room has too little for s; CLU_MAX_QUANTITIES: none. */
static unsigned first_lacking(const struct room *r, const struct rg_svc *s)
{
	unsigned q = 0;

	while (q < CLU_MAX_QUANTITIES && (!s->policy->demand.of[q] || s->policy->demand.of[q] <= r->of[q]))
		q++;
	return q;
}

static bool fits(const struct room *r, const struct rg_svc *s)
{
	return first_lacking(r, s) == CLU_MAX_QUANTITIES;
}

/* A service keeps its room through a pause, and has that of its target from the beginning of its stop. */
static bool takes_room(const struct rg_cluster *c, const struct rg_svc *o, uint32_t nodeid)
{
	if (!has_demand(c, o))
		return false;
	if (o->target == nodeid && (rg_state_active(o->state) ? rg_is_wanted(o) : rg_is_paused(c, o)))
		return true;
	return rg_may_be_active_on(o, nodeid);
}

static bool runs_on(const struct rg_svc *s, uint32_t nodeid)
{
	return (s->state == RG_STARTED || s->state == RG_STARTING) && s->owner == nodeid;
}

/* The room beside the other services. or_displacing: without those that would give way to s. */
static struct room room_for(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, bool or_displacing)
{
	struct room r = capacity_of(c, nodeid);

	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (o != s && takes_room(c, o, nodeid) && !(or_displacing && rg_yields_to(c, o, s, nodeid)))
			take(&r, o);
	}
	return r;
}

/* Takes o from the room if s still fits then. */
static bool admit(struct room *r, const struct rg_svc *o, const struct rg_svc *s)
{
	struct room rest = *r;

	take(&rest, o);
	if (!fits(&rest, s))
		return false;
	*r = rest;
	return true;
}

/*
 * The first service from *at on that has to leave so that s fits. Those with the best priorities stay. One that leaves anyway
 * is considered last, so the choice holds while the others stop.
 */
static struct rg_svc *next_displaced(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, unsigned *at)
{
	struct room r = room_for(c, s, nodeid, true);

	for (unsigned i = 0; i < 2 * c->n_svcs; i++) {
		struct rg_svc *o = c->svcs[i % c->n_svcs];

		if (o == s || !takes_room(c, o, nodeid) || (runs_on(o, nodeid) && !rg_are_apart(s, o)) != (i < c->n_svcs) ||
			!rg_yields_to(c, o, s, nodeid) || admit(&r, o, s) || i < *at)
			continue;
		*at = i + 1;
		return o;
	}
	return NULL;
}

struct rg_svc *rg_next_taking_room(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, unsigned *at)
{
	struct room r;
	struct rg_svc *o;

	if (!has_demand(c, s))
		return NULL;
	r = room_for(c, s, nodeid, false);
	if (fits(&r, s))
		return NULL;
	/* One that has only reserved the room needs no stop. */
	do
		o = next_displaced(c, s, nodeid, at);
	while (o && !rg_may_be_active_on(o, nodeid));
	return o;
}

static bool cannot_move(const struct rg_svc *s)
{
	return s->policy->node || s->flags & RG_FLAG_FROZEN || s->state == RG_FAILED;
}

/* The room of a service on its owner: what cannot move comes first, then the better priorities as far as they fit. */
static struct room room_on_owner(const struct rg_cluster *c, const struct rg_svc *s)
{
	struct room r = capacity_of(c, s->owner);

	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i] != s && takes_room(c, c->svcs[i], s->owner) && cannot_move(c->svcs[i]))
			take(&r, c->svcs[i]);
	for (unsigned i = 0; i < c->n_svcs && c->svcs[i] != s; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (has_demand(c, o) && runs_on(o, s->owner) && !o->moving && !cannot_move(o) && fits(&r, o))
			take(&r, o);
	}
	return r;
}

static struct room room_at(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	return runs_on(s, nodeid) ? room_on_owner(c, s) : room_for(c, s, nodeid, false);
}

void rg_place_by_capacity(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n)
{
	for (struct rg_place *q = places; q < places + n && has_demand(c, s); q++) {
		const struct rg_svc *displaced;
		struct room r;

		if (q->why != RG_FITS || rg_domain_forbids(c->rm, s->policy, q->nodeid))
			continue;
		r = room_at(c, s, q->nodeid);
		if (fits(&r, s))
			continue;
		if (!runs_on(s, q->nodeid))
			r = room_for(c, s, q->nodeid, true);
		displaced = fits(&r, s) ? next_displaced(c, s, q->nodeid, &(unsigned){ 0 }) : NULL;
		if (displaced && !q->displaced) {
			q->displaced = displaced->name;
			q->for_room = true;
		} else if (!displaced) {
			unsigned lacking = first_lacking(&r, s);

			rg_place_exclude(q, RG_NO_ROOM, c->rm->quantities.name[lacking]);
			q->needed = s->policy->demand.of[lacking];
			q->free = r.of[lacking] > 0 ? (uint32_t)r.of[lacking] : 0;
		}
	}
}

bool rg_has_room_for_all(const struct rg_cluster *c, const struct rg_svc *s, const bool *followers, uint32_t nodeid)
{
	struct room r = capacity_of(c, nodeid);
	bool all_fit = true;

	for (unsigned i = 0; i < 2 * c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i % c->n_svcs];
		bool joins = has_demand(c, o) && (o == s || followers[o->policy - c->rm->policies]);

		if (i < c->n_svcs ? joins || !takes_room(c, o, nodeid) : !joins)
			continue;
		all_fit = all_fit && (!joins || fits(&r, o));
		take(&r, o);
	}
	return all_fit;
}

/* Between its stop and its start. Without a target it may need its former node as the last resort. */
static bool is_moving(const struct rg_svc *s)
{
	return (s->want == RG_W_RESTART || s->want == RG_W_RELOCATE) && (s->target || s->home);
}

/* A service that was running keeps its room against one that has waited, unless it would have to give way to that one. */
static bool goes_first(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s)
{
	return (is_moving(o) && !is_moving(s) && !rg_precedes(c, s, o)) || rg_precedes(c, o, s);
}

static bool is_about_to_start(const struct rg_cluster *c, const struct rg_svc *o, uint32_t nodeid)
{
	bool returns = o->home == nodeid && rg_is_wanted(o) && rg_depend_met(c, o) && !rg_next_node(c, o);
	struct rg_entry e;

	if (rg_state_active(o->state))
		return false;
	return (returns || rg_is_bound_for(c, o, nodeid)) && !rg_active_elsewhere(o, nodeid) && !rg_ledger_bars(c, o, nodeid, &e);
}

bool rg_capacity_waits(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *what)
{
	const struct rg_svc *o = rg_next_taking_room(c, s, nodeid, &(unsigned){ 0 });
	struct room r;

	if (o && what)
		clu_buf_printf(what, "%s to give way on %s (demand=)", o->name, rg_cluster_node_name(c, nodeid));
	if (o || !has_demand(c, s))
		return o != NULL;
	r = room_for(c, s, nodeid, false);
	for (unsigned i = 0; i < c->n_svcs; i++) {
		o = c->svcs[i];
		if (o == s || !has_demand(c, o) || !rg_wants_to_start(o) || takes_room(c, o, nodeid) || !goes_first(c, o, s) ||
			!is_about_to_start(c, o, nodeid) || admit(&r, o, s))
			continue;
		if (what)
			clu_buf_printf(what, "%s to be placed, which comes first for the room on %s (demand=)", o->name,
				rg_cluster_node_name(c, nodeid));
		return true;
	}
	return false;
}

bool rg_capacity_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	struct room r;

	if (!has_demand(c, s) || cannot_move(s))
		return false;
	r = room_on_owner(c, s);
	if (!fits(&r, s))
		clu_buf_printf(why, "%s has too little %s for all its services (demand=)", rg_cluster_node_name(c, s->owner),
			c->rm->quantities.name[first_lacking(&r, s)]);
	return !fits(&r, s);
}
