/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages of the group, in the one total order: the same on every member. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "fenced_machine_priv.h"

/* The victim a message is about, if it still is the failure that was meant. */
static struct fdom_node *victim_of(struct fdom *d, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, m->nodeid);

	if (n && n->v.state != FDOM_V_NONE && n->v.seq == m->victim_seq)
		return n;
	d->local.ignored++;
	return NULL;
}

static void startup_victims(struct fdom *d, const Hawser__FdomMessage *m)
{
	for (size_t i = 0; i < m->n_absent; i++) {
		struct fdom_node *n = fdom_get(d, m->absent[i]);

		if (!n || n->present || n->standing || n->v.state != FDOM_V_NONE)
			continue;
		fdom_victim_add(d, n, FDOM_R_STARTUP, NULL);
		fdom_delay_begin(d, n, true);
	}
}

static int on_join(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m, const char **why)
{
	struct fdom_node *n = fdom_edit(d, from);

	if (!n || !n->present)
		return -ENOENT;
	fdom_expel_heard(d, n, m->boot);
	if (n->v.proof.how != FDOM_H_NONE) {
		*why = "a storage server may still have earlier writes of this node; fence_tool ls names the server";
		return m->token ? -EINPROGRESS : -ESTALE;
	}
	if (n->v.report == FDOM_REPORT_RESTARTED) {
		*why = "a fence agent for this node has not ended yet, and may still switch it off; see fence_tool ls";
		return m->token ? -EINPROGRESS : -ESTALE;
	}
	if (n->v.state != FDOM_V_NONE) {
		*why = "this node is waiting to be fenced; restart it, or confirm with fence_ack_manual that it was off";
		return -EBUSY;
	}
	if (n->member)
		return 0;
	if (n->manual_fencer) {
		*why = "fence_node runs against this node on another one, and may still switch it off";
		fdom_join_again(d, from);
		return -EINPROGRESS;
	}
	/* Whom the creator saw when it said this may be gone by now, and would be no victim. */
	if (!d->domain.master && m->view_no != d->domain.view_no)
		return -ESTALE;
	if (!d->domain.master)
		startup_victims(d, m);
	n = fdom_edit(d, from);		/* the table may have moved */
	n->member = true;
	d->local.absent.newcomer = true;
	if (from == d->self)
		d->local.report.requested = d->local.report.merged = false;
	if (from == d->self && d->opt.marks_membership)
		clu_out_device(d->out, FDOM_DEVICE_MARK, 1, NULL, 0);
	/* Its fenced may have started before the fencing ended, after a reboot that nobody saw. */
	n->standing = false;
	n->boot = m->boot;
	n->wait_ms = m->wait_ms;
	n->arbitrated = m->arbitrated && d->domain.proto >= FDOM_PROTO_REPORT;
	fdom_services_set(d, n, m->services, m->left);
	d->changed = true;
	clu_out_note(d->out, CLU_INFO, "fdom.member", fdom_name(d, from), "", "member",
		d->domain.master ? "joined the fence domain" : "created the fence domain", "nodeid=%u", from);
	fdom_delay_restart(d);
	return 0;
}

/* In a pair, the node that was missing when the domain was created may be serving. */
static void wait_for_unmet(struct fdom *d)
{
	for (struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->v.state != FDOM_V_NONE && n->v.reason == FDOM_R_STARTUP && n->local->v.race.kind == FDOM_RACE_NONE)
			fdom_pair_race(d, n, fdom_pair_unmet(d, n));
}

/* Has the domain a member besides n? */
static bool others(const struct fdom *d, const struct fdom_node *n)
{
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].member && &d->domain.nodes[i] != n)
			return true;
	return false;
}

/* A node may come back without its fenced, and fail again: only the sender's corosync has seen that. */
static bool is_dealt_with(const struct fdom *d, const struct fdom_node *n, const Hawser__FdomMessage *m)
{
	return n->standing && !n->present && !m->returned;
}

static int on_victim(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m, const char **why)
{
	struct fdom_node *n = fdom_get(d, m->nodeid), *asker = fdom_edit(d, from);

	if (!n || !asker || asker->v.state != FDOM_V_NONE) {
		*why = "this node waits to be fenced itself; run the command on another node";
		return -EPERM;
	}
	/* Dealt with already: fencing it again would only hit its next start. */
	if (n->v.state != FDOM_V_NONE || is_dealt_with(d, n, m) || fdom_yield_overtaken(d, n, m))
		return 0;
	if (n->member && !others(d, n)) {
		*why = "it is the last member of the fence domain: nobody would be left to fence it, nor anybody else";
		return -EBUSY;
	}
	fdom_victim_add(d, n, FDOM_R_REQUEST, m->why);
	fdom_delay_begin(d, n, false);
	return 0;
}

static bool on_start(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = victim_of(d, m);
	char why[FDOM_TEXT];

	if (!n || from != d->domain.master || n->v.proof.how != FDOM_H_NONE)
		return false;
	if (n->present)
		fdom_expel_aim(d, n);
	n->v.fencer = from;
	n->v.started_us = m->started_us;
	snprintf(why, sizeof(why), "%s runs its fence agent", fdom_name(d, from));
	/* Said again before each further agent of the same run. */
	if (n->v.state != FDOM_V_FENCING)
		fdom_victim_apply(d, n, FDOM_E_START, why);
	return true;
}

static void on_fail(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = victim_of(d, m);

	if (!n)
		return;
	if (from == d->self)
		n->local->v.begun = false;
	for (size_t i = 0; i < m->n_switched; i++)
		fdom_targets_add(&n->local->v.switched, m->switched[i]);
	if (n->local->v.race.kind != FDOM_RACE_NONE)
		fdom_peer_forget(d, n->nodeid);
	if (n->v.state != FDOM_V_FENCING || n->v.fencer != from) {
		d->local.ignored++;
		return;
	}
	if (m->aborted) {
		fdom_victim_apply(d, n, FDOM_E_ABORT, m->why);
		n->local->v.delay.kind = FDOM_DELAY_NONE;
		return;
	}
	n->v.attempts++;
	n->local->attempts_failed++;
	snprintf(n->v.text, sizeof(n->v.text), "%s", m->why);
	fdom_victim_apply(d, n, FDOM_E_FAIL, n->v.text);
	n->local->v.delay = (struct fdom_delay){ FDOM_DELAY_RETRY, d->now_ms };
}

static void on_done(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = victim_of(d, m);
	struct fdom_done done = { .how = FDOM_H_AGENT, .master = from, .started_us = m->started_us,
		.done_us = m->done_us, .took_ms = m->took_ms };

	if (!n)
		return;
	snprintf(done.agent, sizeof(done.agent), "%s", m->agent);
	snprintf(done.power, sizeof(done.power), "%s", m->power);
	fdom_victim_release(d, n, &done);
}

static int on_ack(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m, const char **why)
{
	struct fdom_node *n = fdom_edit(d, m->nodeid);
	struct fdom_done done = { .how = FDOM_H_OVERRIDE, .master = from, .started_us = n ? n->v.started_us : 0,
		.done_us = m->done_us };

	if (n && n->v.state == FDOM_V_NONE && fdom_lease_confirm_off(d, n))
		return 0;
	if (!n || n->v.state == FDOM_V_NONE) {
		*why = "that node is not waiting to be fenced; see fence_tool ls";
		return -ENOENT;
	}
	fdom_victim_release(d, n, &done);
	return 0;
}

static int on_external(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_get(d, m->nodeid);
	struct fdom_done done = { .how = FDOM_H_EXTERNAL, .master = from, .started_us = m->started_us,
		.done_us = m->done_us, .took_ms = m->took_ms };

	if (!n)
		return -ENOSPC;
	/* The sender hung, and the node was started again meanwhile. */
	if (m->incarnation && m->incarnation != n->incarnation)
		return 0;
	n->local->heard_ms = d->now_ms;
	if (is_dealt_with(d, n, m))
		return 0;
	/* Not lost yet: its coming loss is the one that this fencing answers. */
	n->external = n->v.state == FDOM_V_NONE && n->present;
	if (n->present)
		fdom_expel_aim(d, n);
	snprintf(done.power, sizeof(done.power), "%s", m->power);
	fdom_storage_release(d, n, &done);
	return 0;
}

static void on_gone(struct fdom *d, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = victim_of(d, m);

	if (!n || n->v.gone || (n->present && d->domain.proto >= FDOM_PROTO_REPORT))
		return;
	n->v.gone = true;
	d->changed = true;
}

static void on_yield(struct fdom *d, uint32_t from)
{
	struct fdom_node *n = fdom_edit(d, from);

	if (!n || !n->yields) {
		d->local.ignored++;
		return;
	}
	fdom_yield_end(d, n);
}

static void on_renew(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, from);

	/* A lease that was shortened may still run at its old length. */
	if (n && n->v.state == FDOM_V_NONE && (!m->wait_ms || m->wait_ms > n->wait_ms)) {
		d->changed |= n->wait_ms != m->wait_ms;
		n->wait_ms = m->wait_ms;
	}
	if (n)
		n->arbitrated = m->arbitrated && d->domain.proto >= FDOM_PROTO_REPORT;
	fdom_on_renew(d, from, m);
}

bool fdom_apply(struct fdom *d, const struct clu_message *msg, const Hawser__FdomMessage *m)
{
	const char *why = NULL;
	bool started = false;
	int r = 0;

	for (unsigned i = 0; msg->merging && i < d->domain.n_nodes; i++)
		fdom_expel_doubt(d, &d->domain.nodes[i]);
	switch (m->kind) {
	case HAWSER__FDOM_KIND__FDOM_JOIN:
		r = on_join(d, msg->from, m, &why);
		break;
	case HAWSER__FDOM_KIND__FDOM_LEAVE:
		fdom_on_leave(d, msg->from);
		break;
	case HAWSER__FDOM_KIND__FDOM_VICTIM:
		r = on_victim(d, msg->from, m, &why);
		break;
	case HAWSER__FDOM_KIND__FDOM_START:
		started = on_start(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_FAIL:
		on_fail(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_DONE:
		on_done(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_EXTERNAL:
		r = on_external(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_ACK:
		r = on_ack(d, msg->from, m, &why);
		break;
	case HAWSER__FDOM_KIND__FDOM_GONE:
		on_gone(d, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_HISTORY:
		fdom_on_history(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_REPORT:
		fdom_on_report(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_MANUAL:
		fdom_on_manual(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_CHECK: /* changes no replicated state */
		break;
	case HAWSER__FDOM_KIND__FDOM_YIELD:
		on_yield(d, msg->from);
		break;
	case HAWSER__FDOM_KIND__FDOM_ABSENT:
		fdom_on_absent(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_STORAGE:
		fdom_on_storage(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_OFF:
		fdom_on_off(d, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_CUT_OFF:
		fdom_on_cut_off(d, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_EXPEL:
		fdom_on_expel(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_ALIVE:
		fdom_on_alive(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_RENEW:
		on_renew(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_SERVICES:
	case HAWSER__FDOM_KIND__FDOM_GIVE:
	case HAWSER__FDOM_KIND__FDOM_TAKEN:
		fdom_on_pair(d, msg->from, m);
		break;
	case HAWSER__FDOM_KIND__FDOM_NOTHING:
		d->local.ignored++;
		break;
	case _HAWSER__FDOM_KIND_IS_INT_SIZE:
	default:
		/* A later release's message changes nothing, so the master is not handed over either. */
		d->local.ignored++;
		return false;
	}
	fdom_master_update(d);
	if (m->kind == HAWSER__FDOM_KIND__FDOM_JOIN)
		wait_for_unmet(d);
	if (msg->from == d->self && r == -ESTALE)
		fdom_send_join(d, m->token);
	else if (msg->from == d->self && m->kind != HAWSER__FDOM_KIND__FDOM_LEAVE)
		fdom_answer(d, m->token, r, why);
	return started && msg->from == d->self;
}
