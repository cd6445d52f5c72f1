/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts and placement by the ledger. Services that name one disk run on one node, and move only together. */
#include <string.h>

#include "rg_rules_priv.h"

/* The other services that name an exclusive resource of s. It begins with *at = 0, and ends with NULL. */
static const struct rg_svc *next_sharer(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at,
	char identity[RG_IDENTITY_MAX])
{
	while (s->policy && s->policy->contested && rg_has(c, RG_F_LEDGER) && *at < c->n_svcs) {
		const struct rg_svc *o = c->svcs[(*at)++];

		if (rg_contest(s->policy, o->policy, identity))
			return o;
	}
	return NULL;
}

static bool holds_elsewhere(const struct rg_svc *s, uint32_t nodeid, const char *identity, struct rg_entry *ret)
{
	uint32_t other = rg_ledger_first(s, RG_HOLDS, nodeid);

	if (other)
		*ret = rg_ledger_entry(s, other, identity);
	return other != 0;
}

/*
 * S1. A start acquires its entries in the step that asks this, and all members take the steps in one order. So of two starts of
 * one resource the later one meets the entry of the earlier one, unless a stop, a fencing or force has released that.
 */
bool rg_ledger_bars(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct rg_entry *ret)
{
	const struct rg_entry *claim = rg_claim_against(c, s, nodeid);
	char identity[RG_IDENTITY_MAX];
	const struct rg_svc *o;

	if (claim) {
		*ret = *claim;
		return true;
	}
	for (unsigned at = 0; (o = next_sharer(c, s, &at, identity));)
		if (holds_elsewhere(o, nodeid, identity, ret))
			return true;
	return rg_has(c, RG_F_LEDGER) && !s->owner && holds_elsewhere(s, nodeid, s->name, ret);
}

void rg_entry_text(const struct rg_cluster *c, const struct rg_entry *e, struct clu_buf *ret)
{
	clu_buf_printf(ret, "%s to be stopped on %s", e->identity, rg_cluster_node_name(c, e->nodeid));
	if (strcmp(e->identity, e->svc) != 0)
		clu_buf_printf(ret, ", where it %s a part of %s", e->certainty == RG_CLAIMED ? "was" : "is", e->svc);
	if (rg_is_unlisted_disk(c->rm, c->group_version, e->identity))
		clu_buf_str(ret, "; a new device of this service may be the same disk");
}

/* ---- placement ---- */

/* The rule that moves another service from the owner of o to that node moves o too. */
static bool leaves_too(const struct rg_cluster *c, const struct rg_svc *o, uint32_t nodeid)
{
	const struct rg_domain *d = rg_rm_domain(c->rm, o->policy->domain);
	struct clu_buf unused = CLU_BUF_INIT;
	bool fails_back = d && !d->nofailback && rg_better_explain(c->rm, o->policy, nodeid, o->owner, &unused);

	clu_buf_free(&unused);
	if (o->req_verb || rg_is_pinned(c, o) || !rg_could_run(c, o, nodeid) || rg_move_obstacle(o, nodeid))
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

	for (unsigned at = 0; nodeid != s->owner && (o = next_sharer(c, s, &at, identity));)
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

	for (unsigned at = 0; nodeid != s->owner && (o = next_sharer(c, s, &at, identity));)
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
