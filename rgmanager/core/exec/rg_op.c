/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs one operation of a service: its steps one after another, one program at a time. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "rg_agent_env.h"
#include "rg_exec_priv.h"
#include "rg_require.h"
#include "rg_v7.h"

#define AGAIN_MS 100 /* a step that has to wait is judged again after this time */

static void op_end(struct rg *rg, struct rg_svc *s);

uint64_t rg_agent_run(struct rg *rg, const struct rg_svc *s, const struct rg_step *st, const struct rg_call *call)
{
	const struct rg_inst *i = st->inst;
	struct rg_meta_action action = i->actions[st->action], *a = &action;
	const char *argv[2 + RG_AGENT_ARGV];
	struct clu_run run = { .name = i->key, .grace_ms = call->grace_ms };
	struct clu_buf cgroup = CLU_BUF_INIT, units = CLU_BUF_INIT;
	struct rg_agent_env env;

	/* An operator may have moved what was started here, so a look is a probe on the owner too. */
	if (s->local->op.kind != RG_OP_CHECK)
		action.interval_s = 0;
	if (rg_agent_env_fill(&env, rg->conf, i, a, rg_other_users(rg, i)) == 0 && i->role)
		rg_copy_env(rg, s, i, call->standbys, &env);
	else if (env.list)
		rg_lineage_env(s, &env);
	if (env.list && s->state == RG_STARTING && s->want == RG_W_RELOCATE && s->home)
		rg_agent_env_add(&env, "meta_relocated", "1");
	if (!env.list || env.nomem) {
		rg_agent_env_done(&env);
		rg->error = -ENOMEM;
		return 0;
	}
	rg_agent_argv(i, a, st->kind == RG_STEP_MIGRATE ? s->local->op.target : NULL, argv + 2);
	if (rg->opt.stop_server && (!strcmp(a->name, "stop") || !strcmp(a->name, "demote")))
		rg_package_units(i, rg->opt.libexec, &units);
	argv[0] = rg->opt.stop_server;
	argv[1] = units.data;
	run.argv = units.len ? argv : argv + 2;
	run.id = rg->next_child++;
	run.env = rg_agent_env_list(&env);
	run.deadline_ms = call->deadline_ms ? call->deadline_ms : rg_agent_deadline_ms(i, a, st->kind == RG_STEP_CHECK);
	rg_cgroup_path(rg, st, &cgroup);
	if (cgroup.error || units.error)
		rg->error = -ENOMEM;
	run.cgroup = cgroup.data;
	clu_out_run(rg->out, &run);
	clu_buf_free(&cgroup);
	clu_buf_free(&units);
	rg_agent_env_done(&env);
	return run.id;
}

void rg_op_turn(struct rg *rg, struct rg_svc *s)
{
	struct rg_op *op = &s->local->op;
	const struct rg_step *st = &op->plan.steps[op->at];

	op->waits = false;
	switch (rg_guard_step(rg, s, st)) {
	case RG_STEP_RUNS:
		op->child = rg_agent_run(rg, s, st, &(struct rg_call){ 0 });
		op->ran_ms = rg->now_ms;
		st->inst->suspected = false;
		return;
	case RG_STEP_WAITS:
		op->waits = rg->waits = true;
		op->again_ms = rg->now_ms + AGAIN_MS;
		return;
	case RG_STEP_IS_SKIPPED:
		op->at++;
		break;
	case RG_STEP_FAILS:
		op->failed = true;
		op->at = op->plan.n;
		break;
	}
	rg_op_run(rg, s);
}

static void plan_convalesce(struct rg_local *l)
{
	for (struct rg_inst *i = l->tree; i; i = rg_inst_walk(l->tree, i))
		if (i->state == RG_I_DISABLED && (!i->parent || i->parent->state != RG_I_DISABLED))
			rg_plan_start(&l->op.plan, i);
	for (struct rg_inst *i = l->tree; i; i = rg_inst_walk(l->tree, i)) {
		if (i->state == RG_I_DISABLED)
			i->state = RG_I_STOPPED;
		i->restarts.n = 0;
	}
}

static void begin_start(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct clu_buf why = CLU_BUF_INIT;
	bool unsafe = rg_start_is_unsafe(&rg->cluster, s, rg->self, &why);

	if (l->tree_has_gaps && l->next) {
		rg_tree_free(l->tree);
		rg_tree_use(l, l->next);
		l->next = NULL;
		l->next_may_run = false;
	}
	l->active = l->tree && !unsafe && (!*l->lack || rg_may_start_incomplete(rg, s));
	l->runs_without = l->n_lacking;
	l->tree_has_gaps = l->tree_has_gaps && !l->active;
	l->retry.start_ms = rg->now_ms;
	l->never_started = false;
	l->failures_here = s->failures ? l->failures_here : 0;
	clu_buf_free(&l->refusal);
	l->stop_failed = false; /* of its former life, which an operator has looked after */
	if (!l->active) {
		if (!unsafe)
			clu_buf_str(&why, *l->lack ? l->lack : clu_buf_text(&l->fault));
		l->op.failed = true;
		snprintf(l->op.why, sizeof(l->op.why), "%s", why.len ? why.data : "it is not in this node's configuration");
		clu_buf_free(&why);
		return;
	}
	for (struct rg_inst *i = l->tree; i; i = rg_inst_walk(l->tree, i)) {
		i->failures.n = i->restarts.n = 0;
		i->left_active = false;
		if (i->state == RG_I_DISABLED)
			i->state = RG_I_STOPPED;
	}
	rg_plan_start(&l->op.plan, l->tree);
	clu_out_note(rg->out, CLU_INFO, "rg.start", s->name, "", "", "start begins", "resources=%u", l->op.plan.n);
	if (*l->lack)
		clu_out_note(rg->out, CLU_WARNING, "rg.agents", s->name, "", "partial", l->lack, "left_out=%u", l->n_lacking);
}

void rg_op_begin(struct rg *rg, struct rg_svc *s, enum rg_op_kind kind, uint64_t txn)
{
	struct rg_local *l = s->local;
	struct rg_op *op = &l->op;
	const char *lack;

	/* The agent may have been installed a moment ago. */
	if (kind == RG_OP_STOP && (txn || l->missing_agent.len) && l->tree_has_gaps && !s->gone)
		rg_tree_renew(rg, s);
	rg_plan_free(&op->plan);
	l->next_check_ms = 0;
	*op = (struct rg_op){ .kind = kind, .txn = txn, .begun_ms = rg->now_ms };
	switch (kind) {
	case RG_OP_START:
		begin_start(rg, s);
		break;
	case RG_OP_STOP:
		if ((l->stop_failed || l->init_failed) && rg_delta_take_settings(l->tree, l->next) < 0)
			rg->error = -ENOMEM;
		l->stop_failed = false;
		op->same_resources = l->active && !l->next && !l->resumed && !*l->lack;
		lack = rg_resume_lack(rg, s);
		op->failed = op->stuck = lack != NULL;
		if (lack)
			snprintf(op->why, sizeof(op->why), "a resource cannot be stopped: its node %.150s", lack);
		if (s->gone && !l->tree && (s->lenient || rg_ledger_has(s, rg->self, RG_UNATTENDED))) {
			op->failed = true;
			snprintf(op->why, sizeof(op->why), "its node no longer knows its resources: stop them by hand");
		}
		/* Not in cluster.conf any more: a guest is then no business of ours. */
		if (l->tree && !(s->gone && rg_outlives_conf(l->tree)) && !rg_is_foreign(rg, s))
			rg_plan_stop(&op->plan, l->tree);
		else if (!l->tree && l->active)
			clu_out_note(rg->out, CLU_WARNING, "rg.forgotten", s->name, "", "",
				"it was removed from cluster.conf before this rgmanager started, and may run on here; stop it by hand", NULL);
		break;
	case RG_OP_VALIDATE:
		rg_plan_validation(&op->plan, l->tree, l->next);
		break;
	case RG_OP_CONVALESCE:
		plan_convalesce(l);
		break;
	case RG_OP_MIGRATE:
		if (!l->tree || l->tree->child || rg_inst_action(l->tree, "migrate") < 0)
			op->failed = true;
		else
			rg_plan_add(&op->plan, l->tree, RG_STEP_MIGRATE, "migrate");
		break;
	case RG_OP_NONE:
	case RG_OP_CHECK:
	case RG_OP_DELTA:
	case RG_OP_SUBTREE:
	case RG_OP_LOOK:
		break;
	}
}

void rg_mark_started(const struct rg *rg, struct rg_inst *i)
{
	i->state = RG_I_STARTED;
	for (unsigned k = 0; k < RG_MAX_CHECKS; k++)
		i->check_ms[k] = rg->now_ms;
}

/* What was switched off stays so until the service starts anew. */
void rg_mark_stopped(struct rg_inst *i)
{
	i->left_active = false;
	if (i->state != RG_I_DISABLED)
		i->state = RG_I_STOPPED;
}

static void send_result(struct rg *rg, struct rg_svc *s, enum rg_outcome code, const char *why)
{
	Hawser__RgMessage m = rg_message(RG_M_RESULT, s);

	if (!s->local->op.txn)
		return;
	m.txn = s->local->op.txn;
	m.code = code;
	m.why = (char *)why;
	m.complete = code == RG_O_STARTED && !s->local->runs_without;
	m.stuck = s->local->op.stuck &&
		  (s->local->op.kind == RG_OP_CHECK || (code == RG_O_STOP_FAILED && !s->local->never_started));
	if (code == RG_O_STOPPED && s->local->op.same_resources && !s->local->rebuild && rg_any_lost(&rg->cluster)) {
		m.same_resources = true;
		m.version = rg->cluster.version;
		m.number = rg->cluster.view_no;
	}
	m.took_ms = (uint32_t)(rg->now_ms - s->local->op.begun_ms);
	if (code == RG_O_CHECK_FAILED) {
		s->local->failed_txn = s->local->op.txn;
		s->local->restarts.max = s->policy ? s->policy->max_restarts : 0;
		s->local->restarts.expire_s = s->policy ? s->policy->restart_expire_s : 0;
		m.restarts_exceeded = s->local->op.crash_loop || rg_window_exceeded(&s->local->restarts, rg->now_ms);
		if (m.restarts_exceeded)
			s->local->restarts.n = 0;
		else
			rg_window_add(&s->local->restarts, rg->now_ms);
	}
	/* That a part was switched off, or is none any more, is no end of what the transition asked for. */
	if (s->local->op.kind != RG_OP_SUBTREE && s->local->op.kind != RG_OP_DELTA)
		s->local->done_txn = s->local->op.txn;
	rg_send(rg, &m);
}

/* Any value but "0" counts as set: the agent decides what it means. */
static bool agent_is_idle(const struct rg *rg, const struct rg_step *st)
{
	const struct rg_meta *m = st->inst->meta;

	if (!rg->opt.skip_idle_agents || !m->only_with ||
		(st->kind != RG_STEP_START && st->kind != RG_STEP_STOP && st->kind != RG_STEP_RECOVER))
		return false;
	for (unsigned k = 0; k < m->n_params; k++) {
		const char *value = m->params[k].enables ? rg_inst_value(st->inst, m->params[k].name) : NULL;

		if (value && strcmp(value, "0") != 0)
			return false;
	}
	return true;
}

/*
 * The service was stopped as it had been started. In maintenance mode, or while no rgmanager ran, an operator may have started
 * what only the new tree has. So the stop goes on with that tree. A renamed service may have run under both names.
 */
static void stop_next_tree(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct rg_plan down = { 0 }, up = { 0 };
	bool differs = rg_delta(l->tree, l->next, &down, &up) != RG_SAME || strcmp(l->tree->key, l->next->key) != 0;

	rg_plan_free(&down);
	rg_plan_free(&up);
	rg_plan_free(&l->op.plan);
	l->op.at = 0;
	rg_tree_advance(rg, s);
	l->resumed = false;
	l->next = rg_tree_free(l->next);
	l->change = RG_CHANGE_NONE;
	if (differs)
		rg_plan_stop(&l->op.plan, l->tree);
}

/* Takes steps that need no program at once; the next that does waits for its turn (rg_slots.c). Or ends the operation. */
void rg_op_run(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct rg_op *op = &l->op;

	while (!op->abort && !op->child && !rg->error) {
		const struct rg_step *st;

		if (op->kind == RG_OP_DELTA && op->at == op->n_down && !op->failed && !op->swapped) {
			rg_tree_advance(rg, s);
			op->swapped = true;
		}
		if (op->kind == RG_OP_STOP && op->at >= op->plan.n && !op->failed && l->tree && l->next &&
			(rg->cluster.maintenance || l->next_may_run || l->resumed))
			stop_next_tree(rg, s);
		rg->error = op->plan.error ? op->plan.error : rg->error;
		if (rg->error || op->at >= op->plan.n || (op->failed && op->kind != RG_OP_STOP))
			break;
		st = &op->plan.steps[op->at];
		if (st->action >= 0 && !agent_is_idle(rg, st)) {
			op->waits = rg->waits = true;
			return;
		}
		if (st->kind == RG_STEP_START)
			rg_mark_started(rg, st->inst);
		else if (st->kind == RG_STEP_STOP)
			rg_mark_stopped(st->inst);
		op->at++;
	}
	op_end(rg, s);
}

void rg_op_abort(struct rg *rg, struct rg_svc *s)
{
	struct rg_op *op = &s->local->op;

	if (op->abort)
		return;
	op->abort = true;
	if (op->child) {
		clu_out_kill(rg->out, op->child);
		return;
	}
	op->waits = false;
	rg_op_run(rg, s);
}

/* Said at once: others may get ready before us, and would start it. */
static void say_leftover(struct rg *rg, struct rg_svc *s)
{
	Hawser__RgMessage m = rg_message(RG_M_INITED, s);
	char *failed[] = { s->name };

	m.failed = failed;
	m.n_failed = 1;
	rg_send(rg, &m);
}

static void end_stop(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	l->resumed = l->resumed && l->op.failed;
	if (l->op.first_stop) {
		rg->inits--;
		if (l->op.failed)
			say_leftover(rg, s);
		l->inited = true;
		l->init_failed = l->op.failed;
		l->active = l->active && l->op.failed;
		l->rebuild = l->rebuild || (l->next && !l->op.failed); /* the former tree was kept only for this stop */
		return;
	}
	l->stop_failed = l->op.failed;
	rg->claims_checked = l->stop_failed ? 0 : rg->claims_checked; /* its tree may be a former one */
	l->excused = s->lenient;
	if (!l->op.failed)
		l->active = l->inherited = l->init_failed = l->never_started = false;
	l->rebuild = l->rebuild || ((!l->active || l->excused) &&
					   (l->next || l->tree_has_gaps || (l->tree && l->tree->has_old_name)));
	send_result(rg, s, l->op.failed ? RG_O_STOP_FAILED : RG_O_STOPPED, l->op.why);
}

/* Non-critical resources that were switched off make the service partial. */
static bool is_partial(struct rg_local *l)
{
	for (struct rg_inst *i = l->tree; i; i = rg_inst_walk(l->tree, i))
		if (i->state == RG_I_DISABLED)
			return true;
	return false;
}

static void end_delta(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	if (l->op.swapped)
		l->next = rg_tree_free(l->next);
	if (l->op.failed && !l->op.abort)
		send_result(rg, s, RG_O_CHECK_FAILED, l->op.why);
	else if (!l->op.abort)
		clu_out_note(rg->out, CLU_NOTICE, "rg.reconfigured", s->name, "", "", "changed resources were restarted",
			"steps=%u", l->op.plan.n);
	if (!l->op.failed && !l->op.abort && s->flags & RG_FLAG_PARTIAL && !is_partial(l))
		send_result(rg, s, RG_O_WHOLE, "what was switched off is no part of it any more");
}

static void end_subtree(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	if (l->op.failed)
		send_result(rg, s, RG_O_CHECK_FAILED, l->op.why);
	else if (is_partial(l) && !(s->flags & RG_FLAG_PARTIAL))
		send_result(rg, s, RG_O_PARTIAL, "a non-critical resource was switched off; clusvcadm -c tries it again");
}

static void op_end(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct rg_op *op = &l->op;
	enum rg_op_kind kind = op->kind;
	bool result = !op->abort;

	rg->starts += kind == RG_OP_START || kind == RG_OP_DELTA;
	rg->stops += (kind == RG_OP_STOP || kind == RG_OP_DELTA) && op->plan.n;
	switch (kind) {
	case RG_OP_START:
		l->retry.start_ms = l->retry.start_ms ? rg->now_ms : 0;
		if (!op->failed && (*l->lack || l->fault.len))
			snprintf(op->why, sizeof(op->why), "it runs without a resource: %s%.150s", *l->lack ? "its node " : "",
				*l->lack ? l->lack : l->fault.data);
		if (result)
			send_result(rg, s, op->failed ? RG_O_START_FAILED : RG_O_STARTED, op->why);
		break;
	case RG_OP_STOP:
		end_stop(rg, s);
		break;
	case RG_OP_DELTA:
		end_delta(rg, s);
		break;
	case RG_OP_CHECK:
		if (result && op->failed)
			send_result(rg, s, RG_O_CHECK_FAILED, op->why);
		else if (result)
			rg_answered(rg, s);
		break;
	case RG_OP_SUBTREE:
		if (result)
			end_subtree(rg, s);
		break;
	case RG_OP_LOOK:
		rg_look_end(rg, s);
		break;
	case RG_OP_MIGRATE:
		if (result)
			send_result(rg, s, !op->failed ? RG_O_MIGRATED : !op->plan.n ? RG_O_RUN_REFUSED
										     : RG_O_MIGRATE_FAILED,
				op->plan.n ? op->why : "only services of one resource with a migrate action can migrate");
		if (result && !op->failed)
			l->active = l->inherited = false;
		break;
	case RG_OP_VALIDATE:
		rg_change_validated(rg, s);
		break;
	case RG_OP_CONVALESCE:
		if (result)
			send_result(rg, s, op->failed ? RG_O_MIGRATE_FAILED : RG_O_WHOLE, op->why);
		break;
	case RG_OP_NONE:
		break;
	}
	op->kind = RG_OP_NONE;
	op->txn = 0;
	rg_plan_free(&op->plan);
	rg_local_ended(rg, s);
}

static void describe(struct rg_op *op, const struct rg_step *st, const struct clu_child_end *e)
{
	if (!*op->why)
		rg_agent_failure(st, e, op->why);
}

/* An agent can fail after the handover, so a check says whether the guest has left. false: none follows. */
static bool check_source(struct rg_op *op, struct rg_inst *i)
{
	const char *action = rg_check_action(i);

	if (rg_inst_action(i, action) < 0)
		return false;
	rg_plan_add(&op->plan, i, RG_STEP_CHECK, action);
	return true;
}

static void step_failed(struct rg *rg, struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e)
{
	struct rg_op *op = &s->local->op;
	struct rg_inst *i = st->inst;
	bool not_installed = st->kind == RG_STEP_STOP && e->exit_code == RG_NOT_INSTALLED && i->state == RG_I_STOPPED;

	s->local->never_started |= st->kind == RG_STEP_START;
	if (op->abort && st->kind != RG_STEP_STOP) {
		i->state = RG_I_FAILED;
		return;
	}
	/* Stopping what is not installed here is no failure, unless it was started. */
	if (not_installed && !i->left_active) {
		op->at++;
		return;
	}
	s->local->never_started |= st->kind == RG_STEP_STOP && i->state == RG_I_STOPPED;
	op->stuck |= st->kind == RG_STEP_STOP;
	/* An operator who forces the disable of a failed service has looked after the resource. */
	if (st->kind == RG_STEP_STOP && s->lenient && op->txn)
		i->left_active = false;
	describe(op, st, e);
	if (not_installed)
		clu_out_note(rg->out, CLU_WARNING, "rg.active", i->key, "", "not installed",
			"an earlier rgmanager has left it active; install it again, or stop it by hand and use clusvcadm -d --force",
			"service=%s", s->name);
	clu_out_note(rg->out, op->first_stop && !rg->cluster.maintenance ? CLU_INFO : CLU_WARNING, "rg.agent", i->key, "",
		"failed", op->why, "service=%s op=%s code=%d ms=%u", s->name, rg_step_name(st->kind), e->exit_code, e->ran_ms);
	if (st->kind == RG_STEP_CHECK || st->kind == RG_STEP_RECOVER) {
		rg_check_failed(rg, s, i);
		return;
	}
	op->at++;
	if (st->kind == RG_STEP_MIGRATE && check_source(op, i))
		return;
	/* A non-critical part that does not stop does not fail the service. */
	if (op->kind == RG_OP_SUBTREE && i->state == RG_I_DISABLED)
		return;
	op->failed = true;
	if (st->kind != RG_STEP_MIGRATE && !not_installed)
		i->state = st->kind == RG_STEP_START && e->exit_code == 5 ? RG_I_STOPPED : RG_I_FAILED;
}

static void step_done(struct rg *rg, struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e)
{
	struct rg_op *op = &s->local->op;
	bool has_started = st->kind == RG_STEP_START || st->kind == RG_STEP_RECOVER;

	rg_copy_step_done(rg, s, st, e->tail);
	st->inst->process_ended = false;
	op->found = op->found || st->kind == RG_STEP_CHECK;
	if (st->kind == RG_STEP_START || op->look == RG_LOOK_NEW_GUEST)
		rg_mark_started(rg, st->inst);
	else if (st->kind == RG_STEP_STOP)
		rg_mark_stopped(st->inst);
	st->inst->checked = has_started ? RG_NOT_CHECKED : RG_HAS_PASSED;
	if (has_started)
		st->inst->started_ms = rg->now_ms;
	if (st->kind != RG_STEP_STOP)
		rg_watch(rg, s, st->inst, e->tail, has_started);
	if (st->kind == RG_STEP_RECOVER) {
		op->recovering = false;
		op->why[0] = '\0';
	}
	op->at++;
}

/* Any other failure says nothing about the definition: many agents do not know the action. */
static void validation_ended(struct rg_op *op, const struct rg_step *st, const struct clu_child_end *e)
{
	bool bad_arguments = e->exit_code == RG_BAD_ARGUMENTS && !(st->inst->type->traits & CLU_RES_REFUSES_DEFAULTS);

	if (bad_arguments || e->exit_code == RG_NOT_INSTALLED || e->exit_code == RG_NOT_CONFIGURED) {
		describe(op, st, e);
		op->failed = true;
	}
	op->at++;
}

/* An interrupted start cannot say that its program is not installed. If the stop that follows says so, nothing was started. */
static void follow_interrupted_start(const struct rg_op *op, const struct rg_step *st, const struct clu_child_end *e)
{
	struct rg_inst *i = st->inst;

	if (i->interrupted && st->kind == RG_STEP_STOP && e->exit_code == RG_NOT_INSTALLED)
		i->state = RG_I_STOPPED;
	i->interrupted = op->abort && st->kind == RG_STEP_START && e->exit_code != 0 && i->state == RG_I_STOPPED;
}

void rg_step_ended(struct rg *rg, struct rg_svc *s, const struct clu_child_end *e)
{
	struct rg_op *op = &s->local->op;
	struct rg_step st = op->plan.steps[op->at];

	op->child = 0;
	if (st.kind == RG_STEP_CHECK && op->kind == RG_OP_STOP) {
		op->at += e->exit_code == RG_NOT_RUNNING ? 2 : 1;
		rg_op_run(rg, s);
		return;
	}
	follow_interrupted_start(op, &st, e);
	if (st.kind == RG_STEP_CHECK && op->kind == RG_OP_MIGRATE) {
		op->failed = e->exit_code != RG_NOT_RUNNING;
		op->at++;
		rg_op_run(rg, s);
		return;
	}
	if (st.kind == RG_STEP_CHECK && !op->abort && op->look != RG_LOOK_GUEST) {
		st.inst->check_ms[st.check] = rg->now_ms;
		/* The check may have looked before the loss. */
		if (st.inst->suspected)
			rg_check_at(s->local, st.inst, rg->now_ms);
	}
	if (op->kind == RG_OP_VALIDATE)
		validation_ended(op, &st, e);
	else if (e->exit_code == 0)
		step_done(rg, s, &st, e);
	else if (op->kind == RG_OP_LOOK)
		rg_look_step_failed(s, &st, e);
	else
		step_failed(rg, s, &st, e);
	rg_op_run(rg, s);
}

void rg_on_child(struct rg *rg, const struct clu_child_end *e)
{
	if (rg_event_ended(rg, e) || rg_prefetch_ended(rg, e))
		return;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		struct rg_op *op = &s->local->op;

		if (s->local->copy && rg_copy_child_ended(rg, s, e))
			return;
		if (!op->kind || op->child != e->id)
			continue;
		if (clu_wants_room(e->start_error) && !op->abort) {
			op->child = 0;
			rg_slots_no_room(rg, s, op->plan.steps[op->at].inst, e);
		} else if (rg_cgroup_stop(rg, s, &op->plan.steps[op->at], e)) {
			char words[RG_WHY_MAX];

			rg_agent_line(op->plan.steps[op->at].inst, rg_agent_reason(e->tail ? e->tail : ""), words);
			rg_text_set(rg, &s->local->agent_words, words);
		} else {
			rg_step_ended(rg, s, e);
		}
		return;
	}
	rg->stats.ignored++;
}
