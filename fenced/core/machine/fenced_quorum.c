/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync's quorum, and the nodes that are up in the cluster. */
#include <string.h>

#include "fenced_machine_priv.h"

/* Takes over the list of nodes that are up; true when it has nodes that were not up before. */
static bool note_up(struct fdom *d, const struct clu_quorum *q)
{
	unsigned n = q->n_nodes < CLU_MAX_NODES ? q->n_nodes : CLU_MAX_NODES;
	bool grew = false;

	for (unsigned i = 0; i < n; i++) {
		struct fdom_node *node = fdom_edit(d, q->nodes[i]);

		if (fdom_is_up(d, q->nodes[i]))
			continue;
		grew = true;
		if (node)
			node->local->returned = true;
	}
	memcpy(d->local.ring.up, q->nodes, n * sizeof(d->local.ring.up[0]));
	d->local.ring.n_up = n;
	d->local.ring.up_known = true;
	return grew;
}

void fdom_on_quorum(struct fdom *d, const struct clu_quorum *q)
{
	bool gained = q->quorate && (!d->local.ring.quorate || q->lost);
	bool lost = q->lost || (d->local.ring.quorate && !q->quorate);
	bool grew = note_up(d, q);
	uint64_t former = d->local.ring.quorum.seq;

	if (q->quorate != d->local.ring.quorate)
		clu_out_note(d->out, CLU_NOTICE, "fdom.quorum", "domain", d->local.ring.quorate ? "quorate" : "inquorate",
			q->quorate ? "quorate" : "inquorate",
			q->quorate ? "fencing is allowed" : "without quorum this partition fences nobody", NULL);
	d->local.ring.quorate = q->quorate;
	d->local.ring.quorum = q->ring;
	d->changed = true;
	if (lost) {
		/* Where an orderly leave has ended the quorum, all members of the domain are still in the new ring. */
		const bool orderly = !q->lost && d->local.stateful && !fdom_victim_count(&d->domain);

		fdom_absent_lost(d, orderly ? q->ring.seq : former);
		fdom_arbiter_lost(d);
	}
	if (q->quorate && !grew && former != q->ring.seq)
		fdom_outage_ring(d);
	if (!gained)
		return;
	fdom_absent_gained(d);
	/* This side may only be the first to reach qnetd again. */
	if (d->local.lease.voters.arbiter && !grew && former == q->ring.seq)
		fdom_outage_ended(d);
	/*
	 * Quorum that a joining node brought: those still missing get the time to follow it. And one of them that is up
	 * again to say that it was started anew, also without a post_join_delay: its vote may be the one that was
	 * missing, and every time it came back it would be cut off, and quorum with it.
	 */
	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		struct fdom_node *n = &d->domain.nodes[i];

		if (n->v.state == FDOM_V_WAITING && (grew || n->v.reason == FDOM_R_STARTUP))
			fdom_delay_begin(d, n, true);
		if (n->v.state != FDOM_V_NONE && n->v.gone && grew && fdom_is_up(d, n->nodeid))
			n->local->v.history_ms = d->now_ms + FDOM_HISTORY_MS;
	}
}

/*
 * A victim may have rebooted when its whole node has left the cluster. After a merge the list of nodes can be older than the
 * view, and have the same ring id (doc/corosync.md 6). So a node whose daemon is present has not left.
 */
void fdom_gone_progress(struct fdom *d)
{
	if (!d->local.admitted || !d->local.ring.up_known || d->local.ring.view_due ||
		d->local.ring.quorum.seq < d->local.ring.view.seq)
		return;
	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		struct fdom_node *n = &d->domain.nodes[i];
		Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

		if (n->v.state == FDOM_V_NONE || n->v.gone || n->local->v.gone_sent || fdom_is_up(d, n->nodeid) ||
			n->present || !fdom_is_killer(d, n->nodeid))
			continue;
		m.kind = HAWSER__FDOM_KIND__FDOM_GONE;
		m.nodeid = n->nodeid;
		m.victim_seq = n->v.seq;
		fdom_send(d, &m);
		n->local->v.gone_sent = true;
	}
}
