/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Quorum. Each member says what corosync has told it, so that all count the same at one point of the order. */
#include "rg_machine_priv.h"

static void quorum_regained(struct rg *rg)
{
	rg->cluster.quorate = true;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->state == RG_DISABLED && !rg->cluster.svcs[i]->gone &&
			!(rg->cluster.svcs[i]->flags & RG_FLAG_FROZEN) &&
			!rg->cluster.svcs[i]->decision.disabled.on)
			rg_svc_fresh(rg, rg->cluster.svcs[i], "quorum regained");
	rg_arm_all(rg);
}

static void quorum_lost(struct rg *rg)
{
	rg->cluster.quorate = false;
	rg->cluster.go = false;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (rg_state_active(s->state) && rg_is_member(&rg->cluster, s->owner))
			rg_svc_stop(rg, s, RG_W_FRESH, "quorum dissolved");
		rg_svc_answer(rg, s, RG_EQUORUM, "quorum dissolved");
	}
}

void rg_count_quorum(struct rg *rg)
{
	bool yes = rg_quorum_is_confirmed(&rg->cluster), no = false, open = false;

	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		const struct rg_node *n = &rg->cluster.nodes[i];

		no = no || (n->present && n->quorum == 1);
		open = open || (n->present && n->confirmed && !n->quorum);
	}
	if (no && !yes && !open && rg->cluster.quorate)
		quorum_lost(rg);
	else if (yes && !rg->cluster.quorate)
		quorum_regained(rg);
}

/* It stops everything by itself. While others have quorum, as with a quorum disk that only this node cannot use, they go on. */
static void node_lost_quorum(struct rg *rg, struct rg_node *n)
{
	n->ready = false;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->owner != n->nodeid || !rg_state_active(s->state))
			continue;
		rg_svc_stop(rg, s, s->flags & RG_FLAG_FROZEN ? RG_W_FRESH : RG_W_RELOCATE, "its node has lost quorum");
		rg_svc_answer(rg, s, RG_EQUORUM, "its node has lost quorum");
	}
}

void rg_apply_quorum(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m)
{
	/*
	 * A node that has just come may hear of its new quorum later than of its new
	 * group; it has nothing to lose, and its "no" says nothing about the others.
	 */
	if (m->quorate ? m->number != rg->cluster.view_no : !n->confirmed) {
		rg->stats.ignored++;
		return;
	}
	n->confirmed = true;
	n->quorum = m->quorate ? 2 : 1;
	if (!m->quorate)
		node_lost_quorum(rg, n);
	rg_count_quorum(rg);
}
