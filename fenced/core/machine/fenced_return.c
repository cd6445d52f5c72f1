/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the domain makes of a node that is back: its HISTORY after a split, and its REPORT as a victim (fenced_self_report.c). */
#include <stdio.h>

#include "fenced_machine_priv.h"

#define NOT_RESTARTED "it came back from another side of a split without having been restarted"

static void release_restarted(struct fdom *d, struct fdom_node *n)
{
	struct fdom_done done = { .how = FDOM_H_MEMBER, .master = n->nodeid, .done_us = d->wall_us };

	/* It may have to wait for the storage servers. Its release must not mark the restarted node as fenced then. */
	n->v.gone = true;
	fdom_storage_release(d, n, &done);
}

static void withdraw_proof(struct fdom_node *n)
{
	if (n->v.proof.how == FDOM_H_MEMBER)
		n->v.proof = (struct fdom_proof){ .how = FDOM_H_NONE };
}

static void fence_returned(struct fdom *d, struct fdom_node *n)
{
	n->local->v.history_ms = n->local->v.outage_ms = 0;
	if (n->v.state == FDOM_V_WAITING)
		fdom_delay_begin(d, n, false);
	fdom_expel_aim(d, n);
	fdom_expel(d, n, NOT_RESTARTED);
}

static void note_stays(struct fdom *d, const struct fdom_node *n, const char *why)
{
	char text[FDOM_TEXT];

	snprintf(text, sizeof(text), "it is back without having been restarted, and %s", why);
	clu_out_note(d->out, CLU_WARNING, "fdom.stays", fdom_name(d, n->nodeid), "", "victim", text, "nodeid=%u", n->nodeid);
}

/* COMPAT: release 1.0.0 sends no REPORT, and decides by HISTORY. */
static void decide_by_history(struct fdom *d, struct fdom_node *n, bool stateful)
{
	if (stateful) {
		note_stays(d, n, "a member of release 1.0.0 accepts no stop in place of a fencing");
		withdraw_proof(n);
		fence_returned(d, n);
	} else if (n->v.state != FDOM_V_NONE) {
		release_restarted(d, n);
	}
}

void fdom_return_downgrade(struct fdom *d)
{
	for (struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		n->v.report = FDOM_REPORT_NONE;
		n->done.stopped = n->arbitrated = false;
		n->manual_fencer = 0;
	}
}

void fdom_on_history(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, from);

	if (!n)
		return;
	fdom_expel_heard(d, n, m->boot);
	if (m->stateful) {
		d->changed = true;
		fdom_outage_ended(d);
	}
	if (m->stateful && n->v.state == FDOM_V_NONE) {
		fdom_victim_add(d, n, FDOM_R_MERGE, NULL);
		fdom_delay_begin(d, n, false);
		n->local->v.history_ms = d->now_ms + FDOM_HISTORY_MS;
	}
	if (d->domain.proto < FDOM_PROTO_REPORT) {
		decide_by_history(d, n, m->stateful);
		return;
	}
	if (m->stateful)
		fdom_expel_aim(d, n);
	/* The sender's clients live on, and would take a fencing with a lower number for an old one (clu_lost.h). */
	if (m->victim_seq > d->domain.seq)
		d->domain.seq = m->victim_seq;
}

/* fdom_master_update() releases a harmless victim when no agent runs for it. */
void fdom_on_report(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, from);

	if (from == d->self)
		d->local.report.under_way = false;
	if (d->domain.proto < FDOM_PROTO_REPORT || !n || n->v.state == FDOM_V_NONE || n->v.seq != m->victim_seq) {
		d->local.ignored++;
		return;
	}
	d->changed = true;
	n->v.report = m->report < FDOM_NREPORTS ? m->report : FDOM_REPORT_BUSY;
	n->v.gone = n->v.report == FDOM_REPORT_RESTARTED;
	n->local->v.history_ms = 0;
	n->local->v.stopping_ms = d->now_ms + FDOM_STOP_MS;
	fdom_expel_heard(d, n, m->boot);
	if (n->v.gone) {
		fdom_services_set(d, n, m->services, m->left);
		return;
	}
	n->boot = m->boot;
	fdom_expel_aim(d, n);
	if (n->v.report != FDOM_REPORT_STOPPED)
		withdraw_proof(n);
	if (n->v.report != FDOM_REPORT_BUSY || (n->v.reason == FDOM_R_REQUEST && !m->merged))
		return;
	note_stays(d, n, m->why);
	if (m->merged && m->stateful)
		fence_returned(d, n);
}
