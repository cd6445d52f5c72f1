/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Group membership: who is lost, who comes back and how. */
#include <string.h>

#include "fenced_machine_priv.h"

static void member_left(struct fdom *d, struct fdom_node *n, enum clu_left how, bool joiners)
{
	struct fdom_race race = { .kind = FDOM_RACE_NONE };

	fdom_storage_left(n, how);
	if (how == CLU_LEFT_NODE && n->member && !n->external)
		race = fdom_pair_lost(d, n);
	n->present = n->yields = n->serves = n->local->confirmed_off = false;
	n->v.report = FDOM_REPORT_NONE;
	n->local->renewal = (struct fdom_renewal){ 0 };
	fdom_expel_left(d, n, how);
	fdom_manual_left(d, n->nodeid);
	d->changed = true;
	if (how == CLU_LEFT_CLEAN) {
		if (n->member)
			clu_out_note(d->out, CLU_INFO, "fdom.member", fdom_name(d, n->nodeid), "member", "left",
				"its fenced ended in order", "nodeid=%u", n->nodeid);
		n->member = false;
		return;
	}
	if (n->v.state != FDOM_V_NONE) {
		n->v.gone = n->v.gone || how == CLU_LEFT_NODE;
		n->local->v.history_ms = 0;
		return;
	}
	if (!n->member)
		return;
	fdom_victim_add(d, n, how == CLU_LEFT_NODE ? FDOM_R_NODE : FDOM_R_PROCESS, NULL);
	fdom_delay_begin(d, n, joiners);
	fdom_pair_race(d, n, race);
	if (how == CLU_LEFT_PROCESS) {
		n->local->expel.aimed = true;
		fdom_expel(d, n, "its fenced died; the node has to be restarted");
	}
	if (how == CLU_LEFT_NODE && n->external) {
		struct fdom_done done = { .how = FDOM_H_EXTERNAL, .master = n->done.master, .done_us = n->done.done_us };

		memcpy(done.power, n->done.power, sizeof(done.power));
		fdom_storage_release(d, n, &done);
	}
	n->external = false;
}

static void member_joined(struct fdom *d, const struct clu_member *m)
{
	struct fdom_node *n = fdom_get(d, m->nodeid);

	if (!n || (n->present && n->incarnation == m->incarnation))
		return;
	fdom_expel_doubt(d, n);
	n->present = true;
	n->local->here_ms = d->now_ms;
	n->incarnation = m->incarnation;
	n->local->fitness = CLU_FIT;
	n->standing = false;
	n->v.report = FDOM_REPORT_NONE;
	n->external = false;
	d->changed = true;
	if (!m->fresh)
		fdom_yield_begin(d, n);
	if (n->v.state == FDOM_V_NONE)
		return;
	if (!m->fresh) {
		/* What it did on its side is not known before its HISTORY message, which comes at once if ever. */
		n->v.gone = false;
		n->local->v.gone_sent = false;
		/* It has lost the merge. After the reboot of a switch, a longer wait would only keep the services down. */
		n->local->v.race.unplugged = false;
		n->local->v.history_ms = d->now_ms + FDOM_HISTORY_MS;
		if (n->v.state == FDOM_V_WAITING)
			fdom_delay_begin(d, n, true);
		return;
	}
	if (n->v.state != FDOM_V_FENCING && d->domain.proto >= FDOM_PROTO_REPORT)
		n->local->v.history_ms = d->now_ms + FDOM_HISTORY_MS;
}

static bool in_view(const struct clu_view *v, uint32_t nodeid)
{
	for (unsigned i = 0; i < v->n_members; i++)
		if (v->members[i].nodeid == nodeid)
			return true;
	return false;
}

/*
 * Whoever waits to be fenced may not join, and without a member nobody fences: when all that are there are victims they
 * would wait for each other for ever. So the lowest has corosync ended on the others: those that come back newly started
 * are no victims any more, and found the domain anew.
 */
void fdom_victims_only(struct fdom *d)
{
	if (d->domain.master || !fdom_gate(d))
		return;
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].present &&
			(d->domain.nodes[i].v.state == FDOM_V_NONE || d->domain.nodes[i].v.proof.how == FDOM_H_MEMBER))
			return;
	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		struct fdom_node *n = &d->domain.nodes[i];

		/* One that is back may still say that it had done nothing. */
		if (!n->present || n->nodeid == d->self || n->local->v.history_ms > d->now_ms ||
			n->v.report == FDOM_REPORT_STOPPING || !fdom_is_killer(d, n->nodeid))
			continue;
		fdom_expel_aim(d, n);
		fdom_expel(d, n, "it has to be fenced, and nobody is left in the fence domain to do it");
	}
}

/* A view without changes tells of nodes that were lost outside of the group. */
static bool lost_nodes(const struct clu_view *v)
{
	for (unsigned i = 0; i < v->n_left; i++)
		if (v->left[i].how == CLU_LEFT_NODE)
			return true;
	return !v->n_left && !v->n_joined;
}

void fdom_on_view(struct fdom *d, const struct clu_view *v)
{
	bool merged = false;

	if (v->self_left) {
		d->local.admitted = false;
		d->changed = true;
		if (d->local.shutdown)
			clu_out_exit(d->out);
		return;
	}
	d->local.ring.view = v->ring;
	d->local.ring.view_due = false;
	d->domain.proto = v->proto;
	if (lost_nodes(v)) {
		d->domain.view_no++;
		fdom_yield_after_loss(d);
	}
	for (unsigned i = 0; i < v->n_left; i++) {
		struct fdom_node *n = fdom_get(d, v->left[i].nodeid);

		if (n)
			member_left(d, n, v->left[i].how, v->n_joined > 0);
	}
	for (unsigned i = 0; i < v->n_joined; i++) {
		if (v->joined[i].nodeid == d->self && !v->joined[i].fresh)
			merged = true;
		member_joined(d, &v->joined[i]);
	}
	for (unsigned i = 0; i < v->n_members; i++) {
		struct fdom_node *n = fdom_get(d, v->members[i].nodeid);

		if (n && !n->present) {
			n->present = true;
			n->local->here_ms = d->now_ms;
			n->incarnation = v->members[i].incarnation;
		}
	}
	for (struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		if (in_view(v, n->nodeid))
			continue;
		n->present = n->yields = false;
		fdom_manual_left(d, n->nodeid);
	}
	if (v->first && d->local.admitted)
		merged = true; /* a member a second time, without having left: the state was replaced */
	d->local.admitted = true;
	if (v->proto < FDOM_PROTO_REPORT)
		fdom_return_downgrade(d);
	fdom_master_update(d);
	fdom_services_view(d, v);
	if (merged)
		fdom_report_merged(d);
}
