/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Status checks: each resource at its own intervals, the deepest check that is
 * due; and what follows a failure: `recover` of the agent, a restart of an
 * independent part in place, or word to all that the service failed.
 */
#include "rg_exec_priv.h"

static uint64_t check_due(const struct rg_inst *i, unsigned k)
{
	uint32_t interval = i->actions[i->checks[k]].interval_s;

	return interval ? i->check_ms[k] + (uint64_t)interval * 1000 : CLU_NEVER;
}

uint64_t rg_first_check_due(struct rg_inst *tree)
{
	uint64_t t = CLU_NEVER;

	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i)) {
		if (rg_below_disabled(i))
			continue;
		for (unsigned k = 0; k < i->n_checks; k++)
			if (check_due(i, k) < t)
				t = check_due(i, k);
	}
	return t;
}

uint64_t rg_check_deadline(const struct rg_svc *s)
{
	return s->local->next_check_ms ? s->local->next_check_ms : rg_first_check_due(s->local->tree);
}

/* Of the checks that are due the deepest one; -1 when none is. */
static int deepest_due(const struct rg_inst *i, uint64_t now_ms)
{
	int best = -1;

	for (unsigned k = 0; k < i->n_checks; k++)
		if (check_due(i, k) <= now_ms &&
			(best < 0 || i->actions[i->checks[k]].depth > i->actions[i->checks[best]].depth))
			best = (int)k;
	return best;
}

bool rg_check_plan(struct rg *rg, struct rg_svc *s)
{
	struct rg_op *op = &s->local->op;
	unsigned n = 0;

	rg_op_begin(rg, s, RG_OP_CHECK, s->txn);
	rg_plan_start(&op->plan, s->local->tree);
	for (unsigned k = 0; k < op->plan.n; k++) {
		struct rg_inst *i = op->plan.steps[k].inst;
		int check = deepest_due(i, rg->now_ms);

		if (check >= 0 && !rg_below_disabled(i))
			op->plan.steps[n++] = (struct rg_step){ i, RG_STEP_CHECK, (int)i->checks[check], (unsigned)check };
	}
	op->plan.n = n;
	if (!n && !op->plan.error)
		op->kind = RG_OP_NONE;
	return op->kind != RG_OP_NONE;
}

/* Restarts the part in place, or stops and switches it off. */
static void recover_part(struct rg *rg, struct rg_svc *s, struct rg_inst *part, bool restart)
{
	struct rg_op *op = &s->local->op;

	clu_out_note(rg->out, CLU_WARNING, "rg.part", part->key, "", restart ? "restarted" : "switched off", op->why,
		"service=%s", s->name);
	rg_op_begin(rg, s, RG_OP_SUBTREE, s->txn);
	rg_plan_stop(&op->plan, part);
	op->n_down = op->plan.n;
	if (restart)
		rg_plan_start(&op->plan, part);
}

/* Nothing else bounds the restarts of a subtree without __max_restarts. true: i is checked again after a pause. */
static bool pause_part(struct rg *rg, struct rg_svc *s, struct rg_inst *part, struct rg_inst *i)
{
	uint64_t end_ms = part->restarted_ms + rg_pause_after_ms(part->restarts_in_a_row + 1);

	if (rg->now_ms < end_ms && !part->restarts.max) {
		rg_check_at(s->local, i, end_ms);
		return true;
	}
	part->restarts_in_a_row = rg->now_ms < part->restarted_ms + RG_STABLE_MS ? part->restarts_in_a_row + 1 : 1;
	part->restarted_ms = rg->now_ms;
	return false;
}

static void ignore_failure(struct rg_op *op)
{
	op->recovering = false;
	op->why[0] = '\0';
	op->at++;
}

/* The check of i failed (or its `recover` did). What remains of this round of checks is left to the next one. */
void rg_check_failed(struct rg *rg, struct rg_svc *s, struct rg_inst *i)
{
	struct rg_op *op = &s->local->op;
	struct rg_inst *part = rg_independent_part(i);
	bool exceeded;

	/* It was frozen after this check had begun: nothing follows from it. */
	if (rg_counts_as_frozen(&rg->cluster, s)) {
		ignore_failure(op);
		return;
	}
	if (i->failures.max && !op->recovering && !rg_window_exceeded(&i->failures, rg->now_ms)) {
		rg_window_add(&i->failures, rg->now_ms);
		ignore_failure(op);
		return;
	}
	if (rg_crash_loop_ends(rg, s, i, part))
		return;
	if (!op->recovering && rg_inst_action(i, "recover") >= 0) {
		op->recovering = true;
		op->plan.steps[op->at].kind = RG_STEP_RECOVER;
		op->plan.steps[op->at].action = rg_inst_action(i, "recover");
		return;
	}
	if (!part) {
		op->failed = true;
		op->stuck = i->failure_fences;
		return;
	}
	exceeded = part->restarts.max && rg_window_exceeded(&part->restarts, rg->now_ms);
	if (part->independent == RG_INDEPENDENT && exceeded) {
		part->restarts.n = 0;
		op->failed = true;
		return;
	}
	if (part->restarts.max && !exceeded)
		rg_window_add(&part->restarts, rg->now_ms);
	if (part->independent == RG_NON_CRITICAL && (exceeded || !part->restarts.max)) {
		recover_part(rg, s, part, false);
		rg_tree_set_state(part, RG_I_DISABLED);
		return;
	}
	if (pause_part(rg, s, part, i))
		ignore_failure(op);
	else
		recover_part(rg, s, part, true);
}
