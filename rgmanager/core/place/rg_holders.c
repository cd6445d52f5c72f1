/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How long holders keep their entries in the ledger, and placement by that. Services that name one disk move only together. */
#include "rg_rules_priv.h"

/* ---- claims ---- */

/* A start elsewhere would use the definition that was refused. */
bool rg_is_pinned(const struct rg_cluster *c, const struct rg_svc *s)
{
	return rg_refusal(s) || rg_frozen_dependent(c, s);
}

const struct rg_svc *rg_frozen_user(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s->flags & RG_FLAG_FROZEN ? s : rg_frozen_dependent(c, s);
}

/* A holder that runs on until it gets another resource keeps its own claims just as long. */
const struct rg_entry *rg_lasting_claim(const struct rg_cluster *c, const struct rg_entry *e)
{
	for (unsigned i = 0; e && i <= c->claims.n; i++) {
		const struct rg_svc *o = rg_svc_find(c, e->svc);

		if (!o || o->owner != e->nodeid || rg_is_left_alone(o) || rg_is_pinned(c, o) || rg_lack_at(o, o->owner))
			return e;
		e = o->state == RG_STARTED ? rg_claim_against(c, o, o->owner) : NULL;
	}
	return NULL;
}

bool rg_claims_deadlock(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_svc *o = s;

	for (unsigned i = 0; i < c->claims.n; i++) {
		const struct rg_entry *e = rg_claim_against(c, o, o->owner);

		if (!e || rg_lasting_claim(c, e))
			return false;
		o = rg_svc_find(c, e->svc);
		if (o == s || o->state != RG_STARTED)
			return o == s;
	}
	return false;
}

/* A program that may run on several nodes is claimed for one of them only. */
void rg_avoid_claims(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	const char *why[RG_MAX_NODES] = { NULL };

	if (!c->claims.n || !s->policy || !rg_has(c, RG_F_ANSWERS))
		return;
	for (unsigned i = 0; i < c->n_nodes; i++) {
		const struct rg_entry *e = rg_lasting_claim(c, rg_claim_against(c, s, places[i].nodeid));

		if (e && places[i].nodeid != s->owner && s->state == RG_STARTED)
			rg_place_exclude(&places[i], RG_HELD, e->svc);
		else if (e && places[i].nodeid != s->owner)
			why[i] = "its start there would wait for the stop of a resource";
	}
	(void)rg_place_avoid(c, s, places, RG_LESS_ABLE, why);
}

/* ---- resources that two services name ---- */

/* The rule that moves another service from the owner of o to that node moves o too. */
static bool leaves_too(const struct rg_cluster *c, const struct rg_svc *o, uint32_t nodeid)
{
	const struct rg_domain *d = rg_rm_domain(c->rm, o->policy->domain);
	bool fails_back = d && !d->nofailback && rg_domain_prefers(d, nodeid, o->owner);

	if (o->req_verb || rg_is_pinned(c, o) || !rg_could_run(c, o, nodeid) || rg_move_obstacle(c, o, nodeid))
		return false;
	return fails_back || rg_is_drained(c, o->owner) || rg_is_avoided(rg_node_find(c, o->owner)) ||
	       rg_domain_forbids(c->rm, o->policy, o->owner);
}

/* Is o expected to hold its resources on another node when s is to start on this one? */
static bool stays_elsewhere(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s, uint32_t nodeid,
	bool by_rule)
{
	const struct rg_node *n = rg_node_find(c, rg_ledger_first(o, RG_HOLDS, nodeid));

	if (!n || n->lost || (n->nodeid == o->owner && (o->state == RG_STOPPING || o->state == RG_RECOVERABLE)))
		return false;
	if (s->state != RG_STARTED || o->state != RG_STARTED || o->flags & RG_FLAG_FROZEN)
		return true;
	return !rg_stops_first(c, o, s) && !(by_rule && leaves_too(c, o, nodeid));
}

static const struct rg_svc *holder_against(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, bool by_rule)
{
	char identity[RG_IDENTITY_MAX];
	const struct rg_svc *o;

	for (unsigned at = 0; nodeid != s->owner && (o = rg_next_sharer(c, s, &at, identity));)
		if (stays_elsewhere(c, o, s, nodeid, by_rule))
			return o;
	return NULL;
}

bool rg_moves_alone_in_vain(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	return holder_against(c, s, nodeid, false);
}

bool rg_waits_for_holder(const struct rg_cluster *c, const struct rg_svc *s)
{
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (holder_against(c, s, c->nodes[i].nodeid, false) && rg_could_run(c, s, c->nodes[i].nodeid))
			return true;
	return false;
}

/* With s on that node, a service that shares a resource with it could run nowhere. */
static bool strands_sharer(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	char identity[RG_IDENTITY_MAX];
	const struct rg_svc *o;

	for (unsigned at = 0; nodeid != s->owner && (o = rg_next_sharer(c, s, &at, identity));)
		if (rg_is_wanted(o) && !rg_could_run(c, o, nodeid))
			return true;
	return false;
}

bool rg_is_held_back(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	return holder_against(c, s, nodeid, true) || strands_sharer(c, s, nodeid);
}

void rg_place_by_holders(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	const char *strands[RG_MAX_NODES] = { NULL };

	if (!s->policy || !s->policy->contested)
		return;
	for (unsigned i = 0; i < c->n_nodes; i++) {
		const struct rg_svc *o = holder_against(c, s, places[i].nodeid, true);

		if (o)
			rg_place_exclude(&places[i], RG_HELD, o->name);
		else if (strands_sharer(c, s, places[i].nodeid))
			strands[i] = "a service that shares a resource with it cannot run there";
	}
	(void)rg_place_avoid(c, s, places, RG_LESS_ABLE, strands);
}
