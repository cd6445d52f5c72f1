/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When this node sends JOIN and LEAVE, and what a LEAVE does. */
#include <errno.h>

#include "fenced_machine_priv.h"

static void send_join(struct fdom *d, uint64_t token)
{
	uint32_t absent[FDOM_MAX_NODES];
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = HAWSER__FDOM_KIND__FDOM_JOIN;
	m.token = token;
	m.boot = d->opt.boot;
	fdom_services_at_join(d, &m);
	fdom_lease_promise(d, &m);
	m.view_no = d->domain.view_no;
	m.absent = absent;
	m.n_absent = fdom_absent_nodes(d, absent);
	fdom_send(d, &m);
}

void fdom_send_join(struct fdom *d, uint64_t token)
{
	/* Two that were on their way when a node was lost: the domain is joined once, for the later one. */
	if (d->local.join.due && d->local.join.token != token)
		fdom_answer(d, d->local.join.token, -EAGAIN, "this node was told to join once more meanwhile; see fence_tool ls");
	d->local.join.due = true;
	d->local.join.token = token;
	fdom_join_progress(d);
}

void fdom_join_progress(struct fdom *d)
{
	const struct fdom_node *self = fdom_find(d, d->self);

	if (!d->local.join.due || !d->local.admitted || !d->local.ring.up_known ||
		d->local.ring.quorum.seq < d->local.ring.view.seq)
		return;
	/* A tool asks again by itself. */
	if (!d->local.join.token && self &&
		(self->v.proof.how != FDOM_H_NONE || self->v.report == FDOM_REPORT_RESTARTED || self->manual_fencer))
		return;
	d->local.join.due = false;
	send_join(d, d->local.join.token);
}

void fdom_join_drop(struct fdom *d)
{
	if (d->local.join.due)
		fdom_answer(d, d->local.join.token, -ECANCELED, "this node was told to leave before it had joined");
	d->local.join.due = false;
}

/*
 * LEAVE goes out when no agent of ours runs any more, so that the next master never starts one beside it. After a merge it
 * waits for the view, with which HISTORY goes out: without that the others would take this node for a victim.
 */
void fdom_leave_progress(struct fdom *d, bool agents_run)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	if (!d->local.leave.wanted || d->local.leave.sent || d->local.ring.view_due || agents_run || fdom_loan_is_pending(d))
		return;
	if (!fdom_is_member(d)) {
		d->local.leave.wanted = false;
		fdom_answer(d, d->local.leave.token, 0, NULL);
		if (d->local.shutdown)
			clu_out_leave(d->out);
		return;
	}
	m.kind = HAWSER__FDOM_KIND__FDOM_LEAVE;
	m.token = d->local.leave.token;
	fdom_send(d, &m);
	d->local.leave.sent = true;
}

void fdom_on_leave(struct fdom *d, uint32_t from)
{
	struct fdom_node *n = fdom_edit(d, from);

	/* fdom_leave_progress() answers the request. */
	if (from == d->self)
		d->local.leave.sent = d->local.stateful = false;
	if (!n || !n->member)
		return;
	n->member = false;
	d->changed = true;
	if (from == d->self) {
		d->local.report.abandoned = false;
		fdom_lease_left(d);
	}
	if (from == d->self && d->opt.marks_membership)
		clu_out_device(d->out, FDOM_DEVICE_MARK, 0, NULL, 0);
	clu_out_note(d->out, CLU_INFO, "fdom.member", fdom_name(d, from), "member", "left",
		"left the fence domain", "nodeid=%u", from);
}
