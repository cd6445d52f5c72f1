/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A running service takes a new definition:
 *
 *     defer      while the service, or one that needs it, is frozen
 *     wait       until no other service has a claim on a resource that it gains
 *     refuse     a mount over data in use, until the next update: the end of that use may be a crash of the service
 *     validate   its new and changed resources may refuse; it then runs on as it is, and they are asked again later
 *     apply      what has changed restarts in place (rg_delta.h); or all of it does, after the services that need it
 */
#include <errno.h>
#include <string.h>

#include "rg_exec_priv.h"

#define COMPARE_AGAIN_MS 5000u

static void send_result(struct rg *rg, struct rg_svc *s, enum rg_outcome code, const char *why)
{
	Hawser__RgMessage m = rg_message(RG_M_RESULT, s);

	m.txn = s->txn;
	m.code = code;
	m.why = (char *)why;
	m.number = (code == RG_O_DEFERRED && !s->deferred) || (code == RG_O_RESTARTING && !s->restarting);
	rg_send(rg, &m);
}

static void restart(struct rg *rg, struct rg_svc *s)
{
	s->local->change = RG_CHANGE_NONE;
	s->local->failed_txn = s->txn;
	send_result(rg, s, RG_O_CONF_RESTART, "");
}

/* "": nothing refuses. */
static void set_refusal(struct rg *rg, struct rg_svc *s, const char *why)
{
	bool is_new = strcmp(why, clu_buf_text(&s->local->refusal)) != 0;

	if (is_new && *why)
		clu_out_note(rg->out, CLU_WARNING, "rg.refused", s->name, "", "runs on as it was", why, NULL);
	if (is_new || !*why != !rg_refusal(s))
		send_result(rg, s, RG_O_REFUSED, why);
	rg_text_set(rg, &s->local->refusal, why);
}

void rg_change_validated(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	if (l->op.abort)
		return;
	set_refusal(rg, s, l->op.why);
	l->change = l->op.failed ? RG_CHANGE_NONE : RG_CHANGE_VALID;
	if (l->op.failed)
		rg_look_later(rg);
	else if (rg_delta_take_settings(l->tree, l->next) < 0)
		rg->error = -ENOMEM;
}

static bool adds_mountpoint(struct rg_inst *old, struct rg_inst *now)
{
	for (struct rg_inst *i = now; i; i = rg_inst_walk(now, i)) {
		struct rg_inst *same = old;

		while (i->mountpoint && same && !rg_same_text(same->mountpoint, i->mountpoint))
			same = rg_inst_walk(old, same);
		if (i->mountpoint && !same)
			return true;
	}
	return false;
}

bool rg_gains_mountpoint(const struct rg_local *l)
{
	return adds_mountpoint(l->tree, l->next);
}

/* Storage may be in an fsck, and a replica in a promotion. Only starts can be made up for later. */
static bool start_hangs(const struct rg *rg, const struct rg_op *op)
{
	const struct rg_step *st = op->abort || op->kind == RG_OP_CONVALESCE ? NULL : rg_running_step(op);

	for (unsigned k = op->at; st && k < op->plan.n; k++)
		if (op->plan.steps[k].kind != RG_STEP_START)
			return false;
	return st && rg->now_ms >= op->ran_ms + RG_HUNG_START_MS && !st->inst->role &&
	       !clu_res_is_storage(&(struct clu_res){ .type = st->inst->type });
}

/* A running service then takes the update as usual. One that starts begins anew, unless a new mount could hide its data. */
void rg_change_end_hung_start(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct clu_buf findings = CLU_BUF_INIT;
	struct rg_gaps gaps = { .n_agents = 0 };
	struct rg_inst *now = NULL;

	if (!l->rebuild || !s->policy || rg->now_ms < l->op.compare_ms || !start_hangs(rg, &l->op) ||
		(rg_frozen_user(&rg->cluster, s) && rg->cluster.maintenance != RG_MAINT_SURVEY))
		return;
	l->op.compare_ms = rg->now_ms + COMPARE_AGAIN_MS;
	if (rg_tree_build(s->policy, &rg->opt.registry, &now, &findings, &gaps) == -ENOMEM)
		rg->error = -ENOMEM;
	if (now && !gaps.n_agents && rg_delta_replaces(now, l->op.plan.steps[l->op.at].inst)) {
		l->unfinished = s->state == RG_STARTED;
		if (l->unfinished)
			rg_op_abort(rg, s);
		else if (!adds_mountpoint(l->tree, now))
			send_result(rg, s, RG_O_CONF_RESTART, "");
	}
	rg_tree_free(now);
	clu_buf_free(&findings);
}

bool rg_change_finish_start(struct rg *rg, struct rg_svc *s)
{
	struct rg_plan *p = &s->local->op.plan;
	unsigned n = 0;

	if (!s->local->unfinished || !s->local->tree)
		return false;
	s->local->unfinished = false;
	rg_op_begin(rg, s, RG_OP_SUBTREE, s->txn);
	rg_plan_start(p, s->local->tree);
	for (unsigned k = 0; k < p->n; k++)
		if (p->steps[k].inst->state != RG_I_STARTED && !rg_below_disabled(p->steps[k].inst))
			p->steps[n++] = p->steps[k];
	p->n = n;
	return true;
}

const struct rg_obstacle *rg_change_obstacle(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_obstacle *active = rg_active_elsewhere(s, rg->self);
	const struct rg_local *l = s->local;

	for (struct rg_inst *i = active ? l->next : NULL; i; i = rg_inst_walk(l->next, i))
		if (i->exclusive && i->res_id && !rg_tree_find_resource(l->tree, i->res_id))
			return active;
	return NULL;
}

bool rg_change_awaits_answers(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	return s->planned || (me && me->answers && !me->checked && !rg->opt.assumes_answers && rg_gains_mountpoint(s->local));
}

/* An operator may have made the change by hand, during a freeze. A check of the former resources would then fail. */
bool rg_change_holds_checks(const struct rg *rg, const struct rg_svc *s)
{
	return s->local->change && s->local->next && s->local->next_differs && rg_change_awaits_answers(rg, s);
}

/* A lost node may have seen a start that no survivor saw. */
static bool must_wait(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_cluster *c = &rg->cluster;

	return (rg_any_lost(c) || rg_claim_against(c, s, rg->self)) && !rg_tree_includes(s->local->tree, s->local->next);
}

/* Clients and other services may depend on anything but an independent subtree. */
static bool interrupts(const struct rg_plan *down)
{
	for (unsigned k = 0; k < down->n; k++)
		if (!rg_independent_part(down->steps[k].inst))
			return true;
	return false;
}

static bool stops_under_others(const struct rg *rg, const struct rg_svc *s, const struct rg_plan *down)
{
	unsigned at = 0;

	return interrupts(down) && rg_next_to_stop_first(&rg->cluster, s, &at);
}

static void apply(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct rg_plan down = { 0 }, up = { 0 };
	enum rg_delta_kind kind = rg_delta(l->tree, l->next, &down, &up);

	l->change = RG_CHANGE_NONE;
	if (kind == RG_SAME) {
		rg_tree_advance(rg, s);
		l->next = rg_tree_free(l->next);
	} else if (kind == RG_WHOLE || stops_under_others(rg, s, &down)) {
		restart(rg, s);
	} else {
		rg_op_begin(rg, s, RG_OP_DELTA, s->txn);
		l->op.plan = down;
		l->op.plan.error = down.error ?: up.error;
		l->op.n_down = down.n;
		l->restarting |= up.n && interrupts(&down);
		down = (struct rg_plan){ 0 };
		for (unsigned i = 0; i < up.n; i++)
			rg_plan_add(&l->op.plan, up.steps[i].inst, up.steps[i].kind, rg_step_name(up.steps[i].kind));
		rg_op_run(rg, s);
	}
	rg_plan_free(&down);
	rg_plan_free(&up);
}

void rg_change_report_deferral(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	bool deferred = l->change && l->next && l->next_differs && rg_frozen_user(&rg->cluster, s);

	if (deferred == s->deferred || l->deferral_txn == s->txn)
		return;
	l->deferral_txn = s->txn;
	send_result(rg, s, RG_O_DEFERRED, "");
}

void rg_change_report_restart(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	bool runs_here = s->state == RG_STARTED && s->owner == rg->self;

	l->restarting &= runs_here && (l->unfinished || (l->op.kind && l->op.kind != RG_OP_CHECK));
	if (!runs_here || l->restarting == s->restarting || l->restarting_txn == s->txn)
		return;
	l->restarting_txn = s->txn;
	send_result(rg, s, RG_O_RESTARTING, "");
}

bool rg_change_act(struct rg *rg, struct rg_svc *s)
{
	const struct rg_obstacle *in_use = rg_obstacle_at(s, rg->self, RG_DATA_IN_USE);
	struct rg_local *l = s->local;

	if (!l->change || !l->next || !l->tree)
		return false;
	if (rg_frozen_dependent(&rg->cluster, s) || rg_change_awaits_answers(rg, s))
		return false;
	if (in_use && rg_gains_mountpoint(l)) {
		set_refusal(rg, s, in_use->why);
		l->change = RG_CHANGE_NONE;
		return false;
	}
	if (rg_change_obstacle(rg, s))
		return false;
	if (must_wait(rg, s)) {
		if (l->refusal.len)
			set_refusal(rg, s, "");
		/* Services exchange resources. A stopped one has no claims; those of a shared disk end with the node's report. */
		if (!rg_claims_deadlock(&rg->cluster, s) ||
			(s->policy->contested && (rg->claims_checked != rg->cluster.version || rg->claims_under_way)))
			return false;
		restart(rg, s);
	} else if (l->change == RG_CHANGE_NEW) {
		rg_op_begin(rg, s, RG_OP_VALIDATE, s->txn);
		rg_op_run(rg, s);
	} else {
		apply(rg, s);
	}
	return true;
}
