/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages, as every member applies them at the same point of the order. */
#include <stdio.h>

#include "rg_machine_priv.h"
#include "rg_v7.h"

/* The end of a start ends what asked for it. */
static void started(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	bool home = s->home && s->home == s->owner && s->req_verb == RG_V_RELOCATE;
	const struct rg_obstacle *covered;
	char why[RG_WHY_MAX];

	rg_svc_apply(rg, s, RG_E_START_DONE, s->owner, "%s", *m->why ? m->why : "all its resources are started");
	rg_route_clear(s);
	s->ran_complete = s->ran_complete || m->complete;
	s->local->retry = (struct rg_retry){ 0 };
	if (s->req_verb == RG_V_MIGRATE) {
		snprintf(why, sizeof(why), "it did not migrate: it was stopped, and started anew on %s", rg_node_name(rg, s->owner));
		rg_svc_answer(rg, s, RG_EFAIL, why);
	}
	covered = rg_obstacle_at(s, s->owner, RG_FILES_COVERED);
	if (home)
		rg_svc_answer(rg, s, RG_ERELO, "no other node could run it");
	else
		rg_svc_answer(rg, s, RG_ESUCCESS, covered ? covered->why : m->why);
	rg_arm_dependents(rg, s);
}

static void start_failed(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	bool is_failback = !s->req_verb && s->target == s->owner && s->home && s->home != s->owner;

	rg_route_start_failed(s);
	/* The node where the service has worked competes with the others. Without others, it is the last resort. */
	if (is_failback && rg_has(&rg->cluster, RG_F_ANSWERS) && rg_choose(&rg->cluster, s, NULL, NULL))
		rg_route_allow(s, s->home);
	rg_answer_by_failure(rg, s, m->why);
	rg_start_failure_set(rg, s, s->owner, m->why);
	rg_svc_apply(rg, s, RG_E_START_FAILED, s->owner, "start failed: %s", m->why);
}

static void stop_failed(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	uint32_t owner = s->owner;
	char why[RG_WHY_MAX];

	/* An operator who forces the disable of a failed service has looked at it: errors are only worth a warning then. */
	if (s->want == RG_W_DISABLED && s->req_verb == RG_V_DISABLE && s->lenient) {
		rg_ledger_apply(s, owner, RG_L_DOWN);
		if (s->req_node == rg->self)
			rg_ticket_warn(rg, s->req_ticket, *m->why ? m->why : "its stop failed");
		if (rg_svc_follow(rg, s))
			return;
		rg_svc_apply(rg, s, RG_E_DISABLE, 0, "disabled although the stop failed: %s", m->why);
		rg_svc_answer(rg, s, RG_ESUCCESS, "");
		return;
	}
	snprintf(why, sizeof(why), "stop failed: %s", m->why);
	rg_svc_apply(rg, s, RG_E_STOP_FAILED, 0, "%s", why);
	rg_svc_unstopped(s, owner);
	rg_stop_failure_begin(rg, s, owner, m->stuck);
	if (s->fence_at)
		snprintf(why, sizeof(why), "stop failed, so %.40s is fenced and the service is recovered: %.490s",
			rg_node_name(rg, owner), m->why);
	rg_svc_answer(rg, s, RG_EABORT, why);
}

static void stopped(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	bool keeps_node = rg_stop_keeps_node(&rg->cluster, s, m);

	rg_ledger_apply(s, s->owner, RG_L_DOWN);
	/* The stop may have missed what an operator had started there. */
	if (rg_obstacle_at(s, s->owner, RG_ACTIVE_THERE))
		rg_plan_answers(rg, s);
	if (rg_svc_follow(rg, s) || rg_unchecked_after_stop(rg, s))
		return;
	rg_svc_next(rg, s);
	s->keeps_node = keeps_node;
}

static void check_failed(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	const struct rg_policy *p = s->policy;
	enum rg_recovery policy = p ? p->recovery : RG_RESTART;
	uint32_t owner = s->owner;
	enum rg_want want = RG_W_RESTART;

	if (policy == RG_MANUAL || policy == RG_DISABLE || (policy == RG_RESTART_DISABLE && m->restarts_exceeded))
		want = RG_W_DISABLED;
	else if (policy == RG_RELOCATE || m->restarts_exceeded)
		want = RG_W_RELOCATE;
	rg_route_begin(s, want);
	rg_svc_apply(rg, s, RG_E_CHECK_FAILED, owner, "%s%s", m->why, m->restarts_exceeded ? "; restart threshold exceeded" : "");
	s->failures++;
	rg->recoveries_due = true;
	if (want == RG_W_RESTART)
		rg_route_aim(s, owner);
	if (want == RG_W_RELOCATE)
		rg_route_leave(s, 0);
	if (m->stuck && rg_has(&rg->cluster, RG_F_CHECK_FENCES))
		rg_check_failure_begin(rg, s);
}

/* With an error in m the guest has only left its source. The target owns it then, and checks it. */
static void migrated(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	uint32_t to = s->moving;
	const struct rg_node *n = rg_node_find(&rg->cluster, to);
	char why[RG_WHY_MAX];

	rg_ledger_apply(s, s->owner, RG_L_ELSEWHERE);
	rg_svc_apply(rg, s, RG_E_MIGRATED, to, "migrated from %s", rg_node_name(rg, s->owner));
	rg_route_migrate(s, 0);
	rg_route_set_home(s, 0);
	if (*m->why)
		snprintf(why, sizeof(why), "it has left its node, and may not have arrived: %.540s", m->why);
	else
		snprintf(why, sizeof(why), "%s", n && n->present ? "" : "it has left its node, and its target is gone");
	rg_svc_answer(rg, s, *why ? RG_EFAIL : RG_ESUCCESS, why);
	if (n && n->leaving && !rg->cluster.maintenance)
		rg_svc_stop(rg, s, RG_W_RELOCATE, "its node shuts rgmanager down");
}

static void result_while_started(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	/* Said before its owner heard that it is frozen: unfrozen, it is checked and compared again. */
	if (s->flags & RG_FLAG_FROZEN && (m->code == RG_O_CHECK_FAILED || m->code == RG_O_CONF_RESTART)) {
		rg->stats.ignored++;
		return;
	}
	switch ((enum rg_outcome)m->code) {
	case RG_O_CHECK_FAILED:
		check_failed(rg, s, m);
		break;
	case RG_O_PARTIAL:
		s->flags |= RG_FLAG_PARTIAL;
		break;
	case RG_O_WHOLE:
		s->flags &= ~RG_FLAG_PARTIAL;
		if (s->req_verb == RG_V_CONVALESCE)
			rg_svc_answer(rg, s, RG_ESUCCESS, "");
		break;
	case RG_O_REFUSED:
		rg_start_failure_set(rg, s, s->owner, m->why);
		rg_set_hides_data(&rg->cluster, s, *m->why && rg_obstacle_at(s, s->owner, RG_DATA_IN_USE) ? s->owner : 0);
		break;
	case RG_O_DEFERRED:
		s->deferred = m->number;
		s->local->deferral_txn = 0;
		break;
	case RG_O_RESTARTING:
		s->restarting = m->number;
		s->local->restarting_txn = 0;
		break;
	case RG_O_CONF_RESTART:
		rg_svc_stop(rg, s, RG_W_RESTART, "its configuration changed");
		rg_route_aim(s, s->owner);
		break;
	case RG_O_MIGRATED:
		if (s->moving)
			migrated(rg, s, m);
		break;
	case RG_O_MIGRATE_FAILED:
	case RG_O_RUN_REFUSED:
		rg_ledger_apply(s, s->moving, RG_L_ELSEWHERE);
		if (rg_migrate_failed(rg, s, m))
			break;
		rg_route_migrate(s, 0);
		rg_svc_answer(rg, s, m->code == RG_O_RUN_REFUSED ? RG_EINVAL : RG_EFAIL, m->why);
		break;
	case RG_O_STARTED:
	case RG_O_START_FAILED:
	case RG_O_STOPPED:
	case RG_O_STOP_FAILED:
	case RG_NOUTCOMES:
		rg->stats.ignored++;
		break;
	}
}

static void apply_result(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);

	if (!s || s->owner != from || s->txn != m->txn || m->code >= RG_NOUTCOMES || s->fence_due) {
		rg->stats.stale_results++;
		return;
	}
	if (s->state == RG_STARTED ||
		(s->state == RG_STARTING && m->code == RG_O_CONF_RESTART && rg_has(&rg->cluster, RG_F_ANSWERS)))
		result_while_started(rg, s, m);
	else if (s->state == RG_STARTING && m->code == RG_O_STARTED)
		started(rg, s, m);
	else if (s->state == RG_STARTING && m->code == RG_O_START_FAILED)
		start_failed(rg, s, m);
	else if (m->code == RG_O_STOPPED && (s->state == RG_STOPPING || s->state == RG_RECOVERABLE))
		stopped(rg, s, m);
	else if (m->code == RG_O_STOP_FAILED && (s->state == RG_STOPPING || s->state == RG_RECOVERABLE))
		stop_failed(rg, s, m);
	else
		rg->stats.ignored++;
}

/* Services that the sender could not stop when it came, or when they were new. */
static void leftovers(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m)
{
	for (size_t i = 0; i < m->n_failed; i++) {
		struct rg_svc *s = rg_svc_find(&rg->cluster, m->failed[i]);

		if (s && rg->cluster.maintenance && s->owner != n->nodeid)
			s->local->unstopped_at = n->nodeid;
		if (!s || s->gone || rg_state_active(s->state))
			continue;
		rg_svc_apply(rg, s, RG_E_MAY_BE_ACTIVE, 0, "its first stop on %s failed, as the log there explains: it may be active there",
			rg_node_name(rg, n->nodeid));
		rg_svc_unstopped(s, n->nodeid);
		rg_svc_answer(rg, s, RG_EABORT, s->why);
	}
}

/* A new service was stopped there once; or it is a guest that runs there already, and stays. */
static void inited(struct rg *rg, struct rg_svc *s, const struct rg_node *n, const Hawser__RgMessage *m)
{
	rg_ids_del(&s->init_wait, n->nodeid);
	if (n->nodeid == rg->self)
		s->local->found = false;
	if (!m->found_running || s->gone || s->state != RG_STOPPED)
		return;
	rg_svc_apply(rg, s, RG_E_FOUND, n->nodeid, "it was running on %s already", rg_node_name(rg, n->nodeid));
}

static void apply_ready(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m)
{
	if (m->version != rg->cluster.version || n->quorum != 2 || n->leaving || rg_hands_off(&rg->cluster) ||
		(rg->cluster.maintenance && m->number != rg->cluster.survey)) {
		/* It gets the newer configuration at this moment, and says it again. */
		rg->stats.ignored++;
		if (n->nodeid == rg->self)
			rg->ready_sent = false;
		return;
	}
	if (n->ready)
		return;
	n->ready = n->told = true;
	/* A fencing that was heard of before ended its former life, and says nothing of its next failure. */
	n->fenced_here = false;
	rg_came_back_stopped(rg, n, m);
	leftovers(rg, n, m);
	rg_note_node(rg, n->nodeid == rg->self ? CLU_NOTICE : CLU_INFO, "rg.member", n->nodeid, "joining", "ready",
		"every service was stopped there once");
	rg_event_node(rg, n->nodeid, true, true);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->state == RG_STOPPED)
			rg_plan_answers(rg, rg->cluster.svcs[i]);
	rg_arm_all(rg);
	rg_failback(rg, n->nodeid);
}

bool rg_apply(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_node *n = rg_node_get(rg, from);
	struct rg_svc *s;

	if (!n || !n->present) {
		rg->stats.ignored++;
		return false;
	}
	rg_peer(rg, n)->silent = 0;
	rg_heard_from(rg, n);
	switch ((enum rg_msg_kind)m->kind) {
	case RG_M_CONF:
		rg_apply_conf(rg, m->version, m->document.data, m->document.len);
		break;
	case RG_M_READY:
		apply_ready(rg, n, m);
		break;
	case RG_M_QUORUM:
		rg_apply_quorum(rg, n, m);
		break;
	case RG_M_FENCED:
		rg_apply_fenced(rg, m);
		break;
	case RG_M_OP:
		rg_apply_op(rg, from, m);
		break;
	case RG_M_RESULT:
		apply_result(rg, from, m);
		break;
	case RG_M_LEAVING:
		rg_apply_leaving(rg, n, m);
		break;
	case RG_M_GO:
		rg->cluster.go = true;
		break;
	case RG_M_INITED:
		leftovers(rg, n, m);
		s = rg_svc_find(&rg->cluster, m->svc);
		if (s)
			inited(rg, s, n, m);
		break;
	case RG_M_LEFT:
		rg_apply_left(rg, n, m);
		break;
	case RG_M_KEPT:
		if (m->nodeid == rg->self)
			rg_ids_add(&rg->kept, from);
		break;
	case RG_M_LACKS:
		rg_apply_lacks(rg, n, m);
		break;
	case RG_M_LOOKED:
		rg_apply_looked(rg, n, m);
		break;
	case RG_M_FAILBACK:
		rg_apply_failback(rg, from, m);
		break;
	case RG_M_PROBE:
		rg_apply_probe(rg, n, m);
		break;
	case RG_M_RETRY:
		rg_retry(rg, rg_svc_find(&rg->cluster, m->svc), from,
			*m->why ? m->why : "a link is back that was down when its start failed");
		break;
	case RG_M_V7_SURVEY:
		rg_v7_apply_survey(rg, n, m);
		break;
	case RG_M_ELAPSED:
		rg_apply_elapsed(rg, m);
		break;
	case RG_M_CLAIMS:
		rg_apply_claims(rg, n, m);
		break;
	case RG_M_ANSWERS:
		rg_apply_answers(rg, n, m);
		break;
	case RG_M_SYNC:
		rg_apply_sync(rg, from, m);
		break;
	case RG_M_APPLIED:
	case RG_M_PREFLIGHT:
	case RG_M_ALIVE: /* changes no replicated state */
	case RG_NMSGS:
		break;
	}
	return true;
}
