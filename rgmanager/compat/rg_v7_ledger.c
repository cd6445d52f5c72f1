/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protocol 7 has no ledger. It knows a service's owner, the target of its migration, and lists of nodes. */
#include "rg_v7.h"

void rg_v7_ledger_save(const struct rg_cluster *c, const struct rg_svc *s, struct rg_v7_places *room, Hawser__RgServiceState *ret)
{
	*room = (struct rg_v7_places){ .left_at = rg_ledger_nodes(s, RG_UNATTENDED) };
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (rg_ledger_has(s, c->nodes[i].nodeid, RG_UNPROVEN))
			rg_ids_add(&room->lost_at, c->nodes[i].nodeid);
	ret->left_at = room->left_at.id;
	ret->n_left_at = room->left_at.n;
	ret->lost_at = room->lost_at.id;
	ret->n_lost_at = room->lost_at.n;
	if (rg_has(c, RG_F_LEDGER))
		return;
	if (rg_guest_unchecked_on(s))
		room->search_wait = rg_ledger_nodes(s, 1u << RG_UNCHECKED);
	room->found_at = rg_ledger_nodes(s, 1u << RG_SEEN);
	ret->search = room->search_wait.n ? s->look : 0;
	ret->search_wait = room->search_wait.id;
	ret->n_search_wait = room->search_wait.n;
	ret->found_at = room->found_at.id;
	ret->n_found_at = room->found_at.n;
	ret->in_doubt = rg_ledger_has(s, s->owner, 1u << RG_SEEN_IN_PART);
}

void rg_v7_ledger_load(const struct rg_cluster *c, struct rg_svc *s, const Hawser__RgServiceState *o)
{
	s->holdings.n = 0;
	for (size_t i = 0; i < o->n_left_at; i++) {
		const struct rg_node *n = rg_node_find(c, o->left_at[i]);

		rg_ledger_apply(s, o->left_at[i], RG_L_RECORD);
		/* A member also drops out of lost_at when it regains quorum, which proves no stop. */
		if (!s->noted && !(n && n->present))
			rg_ledger_apply(s, o->left_at[i], RG_L_DOWN);
	}
	for (size_t i = 0; i < o->n_lost_at; i++) {
		const struct rg_node *n = rg_node_find(c, o->lost_at[i]);

		rg_ledger_apply(s, o->lost_at[i], RG_L_NODE_LOST);
		if (n && !n->lost && !rg_may_be_active_on(s, n->nodeid))
			rg_ledger_apply(s, n->nodeid, RG_L_FORCE);
	}
	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++)
		if ((n->present || n->left_behind) && rg_may_be_active_on(s, n->nodeid))
			rg_ledger_apply(s, n->nodeid, RG_L_ACQUIRE);
	for (size_t i = 0; i < o->n_found_at; i++)
		rg_ledger_sight(s, o->found_at[i], RG_SEEN);
	if (o->in_doubt && s->owner)
		rg_ledger_sight(s, s->owner, RG_SEEN_IN_PART);
	for (size_t i = 0; i < o->n_search_wait; i++)
		rg_ledger_sight(s, o->search_wait[i], RG_UNCHECKED);
}

/* Members that have joined at different times agree only on what a snapshot of protocol 7 holds. */
void rg_v7_ledger_upgrade(const struct rg_cluster *c)
{
	Hawser__RgServiceState o = HAWSER__RG_SERVICE_STATE__INIT;
	struct rg_v7_places room;

	for (unsigned i = 0; i < c->n_svcs; i++) {
		rg_v7_ledger_save(c, c->svcs[i], &room, &o);
		rg_v7_ledger_load(c, c->svcs[i], &o);
	}
}

/* A failed service stays so when its node is fenced. */
bool rg_v7_may_hold(const struct rg_svc *s, const struct rg_node *n)
{
	return rg_ledger_has(s, n->nodeid, RG_UNPROVEN) ||
	       (rg_may_be_active_on(s, n->nodeid) && (n->present || !rg_is_failed(s)));
}
