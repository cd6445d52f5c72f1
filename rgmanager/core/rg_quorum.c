/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Quorum: what corosync tells this node of it, and what the members tell each other. Each says what it has been told, so
 * that all count the same at one point of the order.
 */
#include "rg_priv.h"

/*
 * The quorum service has caught up with a loss when it has dropped the node, or
 * speaks of the ring of the loss (a node may be back within that very ring).
 */
void rg_check_quorum_waits(struct rg *rg)
{
	for (unsigned i = 0; i < rg->quorum_waits.n;) {
		uint32_t id = rg->quorum_waits.id[i];

		if (!rg_ids_has(&rg->up, id) || rg->quorum_ring.seq >= rg->loss_ring.seq)
			rg_ids_del(&rg->quorum_waits, id);
		else
			i++;
	}
}

void rg_on_quorum(struct rg *rg, const struct clu_quorum *q)
{
	bool was = rg->quorum_known && rg->local_quorate;

	rg->quorum_known = true;
	rg->local_quorate = q->quorate && !rg->corosync_gone;
	rg->quorum_ring = q->ring;
	rg->up.n = 0;
	for (unsigned i = 0; i < q->n_nodes; i++)
		rg_ids_add(&rg->up, q->nodes[i]);
	rg_check_quorum_waits(rg);
	if (was && !rg->local_quorate) {
		rg->ready_sent = false;
		clu_out_note(rg->out, CLU_CRIT, "rg.quorum", "cluster", "quorate", "inquorate",
			"quorum dissolved: every service on this node is stopped", NULL);
	} else if (!was && rg->local_quorate) {
		clu_out_note(rg->out, CLU_NOTICE, "rg.quorum", "cluster", "inquorate", "quorate", "quorum gained", NULL);
		/* Whoever brought it may be one of the lost ones, with its rgmanager still on its way. */
		for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
			if (rg->cluster.nodes[i].lost && rg->cluster.nodes[i].lost_how != CLU_LEFT_PROCESS)
				rg->peers[i].ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
	}
}

void rg_say_quorum(struct rg *rg)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	if (!rg->admitted || !rg->quorum_known || (!rg->local_quorate && !(me && me->confirmed)))
		return;
	if (rg->said_quorum_view == rg->cluster.view_no + 1 && rg->said_quorate == rg->local_quorate)
		return;
	if (rg->local_quorate && rg->quorum_waits.n)
		return;
	/*
	 * A newcomer still has the word of the ring it was alone on. Having no quorum is news only from a node that had
	 * said the contrary.
	 */
	if (!rg->local_quorate && !rg->said_quorum_view)
		return;
	rg->said_quorum_view = rg->cluster.view_no + 1;
	rg->said_quorate = rg->local_quorate;
	m.kind = RG_M_QUORUM;
	m.number = rg->cluster.view_no;
	m.quorate = rg->local_quorate;
	rg_send(rg, &m);
}

/* COMPAT: without RG_F_DECISIONS there is no record, and a disabled service starts again after a loss of quorum. */
static void quorum_regained(struct rg *rg)
{
	rg->cluster.quorate = true;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->state == RG_DISABLED && !rg->cluster.svcs[i]->gone && !(rg->cluster.svcs[i]->flags & RG_FLAG_FROZEN) &&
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
		struct rg_node *n = rg_node_find(&rg->cluster, s->owner);

		if (rg_state_active(s->state) && n && n->present)
			rg_svc_stop(rg, s, RG_W_FRESH, "quorum dissolved");
		rg_svc_answer(rg, s, RG_EQUORUM, "quorum dissolved");
	}
}

void rg_count_quorum(struct rg *rg)
{
	bool yes = false, no = false, open = false;

	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		const struct rg_node *n = &rg->cluster.nodes[i];

		yes = yes || (n->present && n->quorum == 2);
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
