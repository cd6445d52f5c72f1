/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_core.h"

#include <stdlib.h>

#include "fenced_config.h"
#include "fenced_request.h"

#define POST_JOIN_DELAY_S 6
/*
 * While agents run, or a word is waited for, or where quorum may come without another node, we wake at least this often,
 * only to notice that we hung.
 */
#define PULSE_MS 500
#define DISTRUST_MS 5000 /* until then what has happened meanwhile has been heard, also of quorum */
#define OVERTAKEN_MS 1000 /* no token timeout is shorter: others may fence by now what our agents work at */

struct fdom *fdom_new(const struct fdom_options *opt)
{
	struct fdom *d = calloc(1, sizeof(*d));

	if (d)
		d->exec = calloc(1, sizeof(*d->exec));
	if (!d || !d->exec) {
		free(d);
		return NULL;
	}
	d->opt = *opt;
	d->local.report.abandoned = opt->abandoned;
	d->settings.timing.post_join_s = opt->post_join_delay_s == FDOM_UNSET ? POST_JOIN_DELAY_S : opt->post_join_delay_s;
	d->settings.timing.post_fail_s = opt->post_fail_delay_s == FDOM_UNSET ? 0 : opt->post_fail_delay_s;
	d->settings.timing.agent_timeout_s = FENCE_AGENT_TIMEOUT_S;
	d->settings.clean_start = opt->clean_start;
	d->settings.skip_undefined = opt->skip_undefined;
	d->exec->next_child = 1;
	d->local.next_token = 1;
	return d;
}

bool fdom_remember(struct fdom *d, const char *text)
{
	return fdom_evidence_load(&d->exec->evidence, text);
}

bool fdom_remember_loans(struct fdom *d, const char *text)
{
	return fdom_loan_load(&d->local.lease.loans, text);
}

struct fdom *fdom_free(struct fdom *d)
{
	if (!d)
		return NULL;
	fdom_runs_free(d);
	fdom_check_free(d);
	fdom_probe_free(&d->exec->probe);
	fdom_inquiry_free(&d->exec->inquiry);
	clu_conf_unref(d->conf);
	free(d->exec);
	free(d);
	return NULL;
}

static void end_in_order(struct fdom *d)
{
	d->local.end_waits = false;
	d->local.shutdown = true;
	d->local.join.wanted = false;
	fdom_join_drop(d);
	/* After a merge HISTORY has to go out first, or this node stays a victim. */
	if (fdom_is_member(d) || d->local.ring.view_due || fdom_loan_is_pending(d))
		d->local.leave.wanted = true;
	else
		clu_out_leave(d->out);
}

static void on_shutdown(struct fdom *d)
{
	const char *holder = fdom_holder(d);

	if (d->local.shutdown || d->local.end_waits || !d->local.admitted) {
		clu_out_exit(d->out);
	} else if (holder) {
		d->local.end_waits = true;
		clu_out_note(d->out, CLU_WARNING, "fdom.end_waits", "fenced", "running", "running",
			"it was told to end, and does when nothing on this node relies on the fence domain any more", "holder=%s", holder);
	} else {
		end_in_order(d);
	}
}

static void on_message(struct fdom *d, const struct clu_message *msg)
{
	Hawser__FdomMessage *m = hawser__fdom_message__unpack(NULL, msg->len, msg->data);

	if (!m) {
		d->local.ignored++;
		return;
	}
	if (m->kind == HAWSER__FDOM_KIND__FDOM_CHECK)
		fdom_on_check(d, msg->from, m);
	if (m->kind == HAWSER__FDOM_KIND__FDOM_JOIN)
		fdom_proof_restart(d);
	if (fdom_apply(d, msg, m))
		fdom_run_heard(d, m->token, msg->merging);
	hawser__fdom_message__free_unpacked(m, NULL);
}

/*
 * After a split, dlm_controld ends the corosync of nodes that come back, and with it the quorum that their fencing needs.
 * Only a boot frees the kernel's locks, and gives the others this vote again.
 */
static bool is_stranded(const struct fdom *d)
{
	return d->local.stateful && fdom_victim_count(&d->domain) && d->opt.holdings &&
	       d->opt.holdings(d->opt.holdings_ctx) & FDOM_HOLDS_KERNEL_LOCKS;
}

static void on_peer(struct fdom *d, const struct clu_peer *p)
{
	if (p->kind != CLU_PEER_COROSYNC || p->up)
		return;
	d->local.ring.quorate = false;
	fdom_announce(d, FDOM_CAUSE_COROSYNC);
	if (d->local.shutdown || d->local.end_waits)
		clu_out_exit(d->out);
	else if (is_stranded(d))
		clu_out_fatal(d->out, CLU_FATAL_RESET,
			"corosync has gone while a fencing is pending, and this node uses the kernel's lock manager: the machine "
			"is reset, since the others may lack the quorum to fence it");
	else if (fdom_is_member(d))
		clu_out_fatal(d->out, 1,
			"cluster is down (corosync has gone), exiting; fence domain abandoned: the other nodes will fence this one");
	else
		clu_out_fatal(d->out, 1, "cluster is down (corosync has gone), exiting");
}

static void on_device(struct fdom *d, const struct clu_device *said)
{
	if (said->what == FDOM_DEVICE_ARM)
		fdom_on_armed(d, said);
	else if (said->what == FDOM_DEVICE_FEED)
		fdom_on_fed(d, said);
	else if (said->what == FDOM_DEVICE_STALL)
		fdom_pair_hung(d, *(const uint32_t *)said->data);
	else if (said->what == FDOM_DEVICE_NETWORKS)
		fdom_pair_networks(d, said->data);
	else if (said->what == FDOM_DEVICE_ARBITER)
		d->local.lease.arbiter.votes = said->id != 0;
	else if (said->what == FDOM_DEVICE_OVERDUE)
		fdom_on_overdue(d, said);
	else if (said->what == FDOM_DEVICE_TOTEM)
		fdom_on_totem(d, said->data);
	else if (said->what == FDOM_DEVICE_CHANNEL)
		fdom_on_channel(d, said);
	else if (said->what == FDOM_DEVICE_DATAGRAM)
		fdom_on_datagram(d, said);
	else
		fdom_on_silent(d, said);
}

static uint64_t fdom_deadline(const void *core)
{
	const struct fdom *d = core;
	uint64_t first = fdom_prepared_deadline(d);
	bool pulse = fdom_runs_any(d) || (d->settings.alone && d->local.admitted);
	bool master = fdom_is_master(d) && !d->local.leave.wanted && d->conf;

	if (fdom_restore_deadline(d) < first)
		first = fdom_restore_deadline(d);
	if (fdom_lease_deadline(d) < first)
		first = fdom_lease_deadline(d);
	if (fdom_early_deadline(d) < first)
		first = fdom_early_deadline(d);
	if (d->local.channel.greet_ms && d->local.channel.greet_ms < first)
		first = d->local.channel.greet_ms;
	if (fdom_expel_deadline(d) < first)
		first = fdom_expel_deadline(d);
	for (unsigned i = 0; i < d->domain.n_nodes && master && fdom_gate(d); i++) {
		const struct fdom_node *n = &d->domain.nodes[i];
		uint64_t due, yield = fdom_yield_due(d, n);

		pulse |= yield != CLU_NEVER;
		if (yield < first)
			first = yield;
		if (n->v.state != FDOM_V_WAITING && n->v.state != FDOM_V_FAILED)
			continue;
		due = fdom_verdict(d, n, FDOM_STAGE_ATTEMPT).at_ms;
		/* A victim that is due and not begun waits for an event (a device in use), not for time. */
		if (due > d->now_ms && due < first && !n->local->v.begun && !fdom_run_of(d, n->nodeid))
			first = due;
	}
	if (d->local.storage.look_ms && d->local.storage.look_ms < first)
		first = d->local.storage.look_ms;
	if (d->local.report.look_ms && d->local.report.look_ms < first)
		first = d->local.report.look_ms;
	if (d->exec->check.due_ms && d->exec->check.due_ms < first)
		first = d->exec->check.due_ms;
	if (d->exec->proof.again_ms && d->exec->proof.again_ms < first)
		first = d->exec->proof.again_ms;
	if (pulse && first > d->now_ms + PULSE_MS)
		first = d->now_ms + PULSE_MS;
	if (pulse && d->local.distrust_until_ms > d->now_ms && first > d->local.distrust_until_ms)
		first = d->local.distrust_until_ms;
	return first;
}

static int fdom_step(void *core, const struct clu_event *ev, struct clu_out *out)
{
	struct fdom *d = core;
	uint64_t due_ms = fdom_deadline(d);
	bool agents_run;

	d->out = out;
	if (due_ms != CLU_NEVER && ev->now_ms > due_ms + FDOM_HUNG_MS) {
		d->local.distrust_until_ms = ev->now_ms + DISTRUST_MS;
		clu_out_note(out, CLU_WARNING, "fdom.hung", "fenced", "", "",
			"this node hung; the others may have gone on without it",
			"late_ms=%llu", (unsigned long long)(ev->now_ms - due_ms));
		d->local.overtaken = ev->now_ms > due_ms + OVERTAKEN_MS;
	}
	d->now_ms = ev->now_ms;
	if (due_ms != CLU_NEVER && ev->now_ms > due_ms + FDOM_HUNG_MS)
		fdom_pair_hung(d, ev->now_ms - due_ms + PULSE_MS);
	d->wall_us = ev->wall_us;
	d->changed = false;
	d->error = 0;
	if (d->local.overtaken)
		fdom_runs_check(d); /* before anything that has waited for us */
	fdom_prepared_dismiss(d, NULL);
	switch (ev->type) {
	case CLU_EV_START:
		d->self = ev->u.start.nodeid;
		d->local.origin = d->local.channel.incarnation = ev->u.start.incarnation;
		fdom_storage_look(d);
		if (d->conf)
			fdom_lease_config(d);
		break;
	case CLU_EV_VIEW:
		fdom_on_view(d, &ev->u.view);
		fdom_storage_view(d);
		fdom_check_view(d, &ev->u.view);
		fdom_runs_again(d);
		break;
	case CLU_EV_QUORUM:
		fdom_on_quorum(d, &ev->u.quorum);
		break;
	case CLU_EV_MESSAGE:
		on_message(d, &ev->u.message);
		break;
	case CLU_EV_STATE:
		fdom_on_state(d, &ev->u.state);
		fdom_runs_disown(d);
		break;
	case CLU_EV_REQUEST:
		fdom_on_request(d, &ev->u.request);
		break;
	case CLU_EV_CLIENT_GONE:
		fdom_client_gone(d, ev->u.client);
		break;
	case CLU_EV_CHILD:
		fdom_on_child(d, &ev->u.child);
		break;
	case CLU_EV_CONFIG:
		fdom_on_config(d, &ev->u.config);
		break;
	case CLU_EV_PEER:
		on_peer(d, &ev->u.peer);
		break;
	case CLU_EV_SHUTDOWN:
		on_shutdown(d);
		break;
	case CLU_EV_TIMER:
		fdom_runs_again(d);
		break;
	case CLU_EV_DEVICE:
		on_device(d, &ev->u.device);
		break;
	case CLU_EV_STORED:
		if (ev->u.stored.id == FDOM_STORE_EVIDENCE)
			fdom_evidence_stored(d, ev->u.stored.result);
		else if (ev->u.stored.id == FDOM_STORE_LOANS)
			fdom_loan_stored(d, ev->u.stored.result);
		else if (ev->u.stored.id == FDOM_STORE_RECORD)
			fdom_record_stored(d, ev->u.stored.result);
		break;
	case CLU_NEVENTS:
		d->local.ignored++;
		break;
	}
	if (fdom_is_member(d) && fdom_gate(d) && d->domain.complete)
		d->local.stateful = true;
	if (d->local.end_waits && !fdom_holder(d))
		end_in_order(d);
	fdom_manual_progress(d);
	fdom_report_progress(d);
	fdom_gone_progress(d);
	fdom_victims_only(d);
	fdom_expel_progress(d);
	fdom_services_progress(d);
	fdom_pair_progress(d);
	fdom_lease_progress(d);
	fdom_channel_progress(d);
	fdom_paths_progress(d);
	fdom_early_progress(d);
	fdom_runs_check(d);
	d->local.overtaken = false;
	fdom_runs_start(d);
	fdom_probe_progress(d);
	fdom_storage_progress(d);
	fdom_join_progress(d);
	fdom_absent_progress(d);
	agents_run = fdom_runs_any(d);
	fdom_leave_progress(d, agents_run);
	fdom_yield_progress(d, agents_run);
	if (d->changed)
		fdom_news_notify(d);
	d->out = NULL;
	return d->error;
}

/* Members of a domain that is being founded have done nothing yet. */
static uint32_t fdom_weight(const void *core)
{
	const struct fdom *d = core;

	return d->local.stateful ? fdom_pair_weight(d) : 0;
}

const struct clu_core_ops fdom_ops = {
	.name = "fenced",
	.proto_min = FDOM_PROTO_MIN,
	.proto_max = FDOM_PROTO_REPORT,
	.step = fdom_step,
	.deadline = fdom_deadline,
	.snapshot = fdom_snapshot,
	.weight = fdom_weight,
	.dump = fdom_dump,
};
