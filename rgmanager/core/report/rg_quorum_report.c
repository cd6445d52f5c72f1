/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What corosync tells this node of quorum, and when the node passes it on to the group (rg_quorum.c). */
#include "rg_report_priv.h"

/*
 * The quorum service has caught up with a loss when it has dropped the node, or
 * speaks of the ring of the loss (a node may be back within that very ring).
 */
void rg_check_quorum_waits(struct rg *rg)
{
	for (unsigned i = rg->quorum_waits.n; i--;) {
		const uint32_t nodeid = rg->quorum_waits.id[i];
		const struct rg_node *n = rg_node_find(&rg->cluster, nodeid);

		if (rg_ids_has(&rg->up, nodeid) && rg->quorum_ring.seq < rg->loss_ring.seq)
			continue;
		rg_ids_del(&rg->quorum_waits, nodeid);
		/* The outdated members of corosync may have deferred the request. */
		if (n && n->lost && !rg_fence_request_may_wait(rg, nodeid))
			rg_peer(rg, n)->ask_ms = rg->now_ms;
	}
}

/* The next RG_M_READY would fail a service for an old first stop, which the group has passed over while it ran elsewhere. */
static void repeat_failed_first_stops(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->init_failed && !rg_may_be_active_on(s, rg->self))
			s->local->inited = false;
	}
}

static void follow_quorum(struct rg *rg)
{
	bool was = rg->local_quorate;

	rg->local_quorate = rg->ring_quorate && !rg->evicted && !rg->corosync_gone;
	if (was && !rg->local_quorate) {
		rg->ready_sent = false;
		repeat_failed_first_stops(rg);
		rg_stop_all_unmanaged(rg);
		clu_out_note(rg->out, CLU_CRIT, "rg.quorum", "cluster", "quorate", "inquorate",
			rg->evicted ? "the other nodes had lost this one: every service on this node is stopped"
				    : "quorum dissolved: every service on this node is stopped",
			NULL);
	} else if (!was && rg->local_quorate) {
		clu_out_note(rg->out, CLU_NOTICE, "rg.quorum", "cluster", "inquorate", "quorate", "quorum gained", NULL);
		/* Whoever brought it may be one of the lost ones, with its rgmanager still on its way. */
		for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
			if (rg->cluster.nodes[i].lost && rg->cluster.nodes[i].lost_how != CLU_LEFT_PROCESS)
				rg->peers[i].ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
	}
}

void rg_on_quorum(struct rg *rg, const struct clu_quorum *q)
{
	rg->ring_quorate = q->quorate;
	rg->quorum_ring = q->ring;
	rg->up = rg_ids_of(q->nodes, q->n_nodes);
	rg_check_quorum_waits(rg);
	follow_quorum(rg);
}

/*
 * Each group settles a merge by itself. A node that stalled through a split has never lost quorum, so it may win here and lose
 * in the fence domain. fenced decides: while it waits for this node's stop, the node acts as one without quorum.
 */
void rg_follow_eviction(struct rg *rg)
{
	const Hawser__FencedVictim *v = clu_lost_victim(rg->fence, rg->self);
	bool awaits_stop = v && !*v->remedy; /* every other victim needs a fencing or an operator */

	if (awaits_stop == rg->evicted || (awaits_stop && !rg_takes_part(rg_node_find(&rg->cluster, rg->self))))
		return;
	rg->evicted = awaits_stop;
	follow_quorum(rg);
}

void rg_say_quorum(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_QUORUM, NULL);

	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	if (!rg->admitted || (!rg->local_quorate && !(me && me->confirmed)))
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
	m.number = rg->cluster.view_no;
	m.quorate = rg->local_quorate;
	rg_send(rg, &m);
}
