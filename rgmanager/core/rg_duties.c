/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_duties.h"

#include "clu_advice.h"
#include "rg_preflight.h"
#include "rg_request.h"
#include "rg_track.h"
#include "rg_v7.h"

static void exit_without_corosync(struct rg *rg)
{
	if (!rg->corosync_gone || rg->exiting || !rg_nothing_here(rg))
		return;
	rg->exiting = true;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->local->active) {
			clu_out_fatal(rg->out, CLU_FATAL_RESET, "corosync is gone, and a service here could not be stopped: the "
								"machine is reset, or it would be active twice");
			return;
		}
	if (rg->shutdown)
		clu_out_exit(rg->out);
	else
		clu_out_fatal(rg->out, 1,
			"corosync is gone; every service here was stopped. Start it and rgmanager again with " CLU_ADVICE_JOIN);
}

static void reset_lacks(struct rg *rg)
{
	rg->lacks_due = true;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const char *lack = rg_lack_at(rg->cluster.svcs[i], rg->self);

		rg_text_set(rg, &rg->cluster.svcs[i]->local->lack_said, lack ? lack : "");
	}
}

static void reset_services(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_local *l = rg->cluster.svcs[i]->local;
		bool left = rg_is_left_alone(rg->cluster.svcs[i]) && rg->cluster.svcs[i]->owner == rg->self;

		/* The daemon takes over the frozen services of its predecessor. It stops all others once. */
		l->inited = l->inherited = left && rg->opt.no_init_stop && (l->active || rg_was_left_running(rg, l));
		l->look = left && !l->inited;
		/* The transitions of the old state mean nothing in the new one. */
		l->done_txn = l->failed_txn = l->deferral_txn = l->restarting_txn = l->looked = l->op.txn = 0;
	}
}

static void forget_reports(struct rg *rg)
{
	rg->conf_sent = rg->survey_sent = rg->said_quorum_view = 0;
	rg->ledger.said = rg->ready_sent = rg->leave_asked = rg->stop_asked = rg->heartbeat.under_way = false;
	rg->quorum_waits.n = rg->kept.n = 0;
	rg->tracker = (struct clu_lost){ 0 };
}

static void reset_preflight(struct rg *rg)
{
	rg_preflight_view(rg, true);
}

static void reset_fence_requests(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].lost)
			rg->peers[i].ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
}

/* The rows act in this order. A duty without a deadline is woken by events, at the latest by the next heartbeat. */
static const struct duty {
	void (*act)(struct rg *rg);
	uint64_t (*deadline)(const struct rg *rg);
	void (*reset)(struct rg *rg);
} duties[] = {
	{ rg_shutdown_begin, rg_shutdown_begin_deadline, NULL },
	/* Definitions. An operation needs its tree, and the group must learn of a missing agent before any result. */
	{ rg_handback_settle, NULL, NULL },
	{ rg_trees_renew, NULL, NULL },
	{ rg_look_again, rg_look_deadline, NULL },
	{ rg_say_lacks, NULL, reset_lacks },
	{ rg_resume_take_over, NULL, NULL },
	/* Programs and files. They precede the reports, so that a failover waits for none of those. */
	{ rg_follow_eviction, NULL, NULL },
	{ rg_handback_act, NULL, NULL },
	{ rg_local_act, rg_local_deadline, reset_services },
	{ rg_v7_say_survey, NULL, NULL },
	{ rg_copies_act, rg_copies_deadline, NULL },
	{ rg_sync_file_act, rg_sync_file_deadline, NULL },
	{ rg_events_act, NULL, NULL },
	{ rg_record_act, rg_record_deadline, NULL },
	/* Reports that the group needs before this node is ready. */
	{ rg_say_conf, rg_conf_deadline, NULL },
	{ rg_ledger_act, NULL, NULL },
	{ rg_files_act, rg_files_deadline, NULL },
	{ rg_say_quorum, NULL, NULL },
	{ rg_say_fenced, NULL, NULL },
	{ rg_tracks_act, rg_tracks_deadline, NULL },
	{ rg_probes_act, rg_probes_deadline, rg_probes_resend },
	{ rg_say_claims, NULL, NULL },
	{ rg_preflight_act, rg_preflight_deadline, reset_preflight },
	/* Readiness, and the other reports. */
	{ rg_say_ready, rg_ready_deadline, NULL },
	{ rg_say_go, rg_go_deadline, NULL },
	{ rg_say_leaving, rg_shutdown_deadline, NULL },
	{ rg_say_failback, NULL, NULL },
	{ rg_say_retry, NULL, NULL },
	{ rg_say_recoveries, rg_recovery_deadline, NULL },
	{ rg_say_alive, rg_alive_deadline, NULL },
	/* The daemon's end, fenced and clients. */
	{ exit_without_corosync, NULL, NULL },
	{ rg_ask_fence_due, rg_ask_fence_deadline, reset_fence_requests },
	{ rg_tickets_due, rg_tickets_deadline, NULL },
	{ NULL, NULL, NULL },
};

void rg_duties_act(struct rg *rg)
{
	for (const struct duty *d = duties; d->act; d++)
		d->act(rg);
}

uint64_t rg_duties_deadline(const void *rg)
{
	uint64_t earliest = CLU_NEVER;

	for (const struct duty *d = duties; d->act; d++) {
		uint64_t due = d->deadline ? d->deadline(rg) : CLU_NEVER;

		earliest = due < earliest ? due : earliest;
	}
	return earliest;
}

void rg_duties_reset(struct rg *rg)
{
	forget_reports(rg);
	for (const struct duty *d = duties; d->act; d++)
		if (d->reset)
			d->reset(rg);
}
