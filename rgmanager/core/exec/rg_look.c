/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Is the service active on this node? The checks of its agents answer that, for each of the askers in enum rg_look. */
#include "rg_exec_priv.h"
#include "rg_v7.h"

#define AGAIN_MS 5000u /* after a search that this node could not answer */

uint64_t rg_search_deadline(const struct rg *rg, const struct rg_svc *s)
{
	if (!s->search || !rg_ids_has(&s->search_wait, rg->self))
		return CLU_NEVER;
	return s->local->search_done == s->search ? s->local->search_again_ms : 0;
}

static bool asks_for_guest(const struct rg_op *op)
{
	return op->look == RG_LOOK_NEW_GUEST || op->look == RG_LOOK_SEARCH;
}

/* Its action is negative if the resource is not asked. */
static struct rg_step step_for(const struct rg *rg, const struct rg_svc *s, struct rg_inst *i)
{
	const struct rg_local *l = s->local;
	bool asked = !(l->active && rg_below_disabled(i));

	if (l->op.look == RG_LOOK_SEARCH && rg_v7_searches_disks(&rg->cluster, s) && rg_is_sole_writer(rg, s, i))
		return (struct rg_step){ .inst = i, .kind = RG_STEP_VALIDATE, .action = rg_inst_action(i, RG_V7_DISK_CHECK) };
	if (l->op.look == RG_LOOK_SEARCH)
		asked = clu_res_element_is(i->meta->type, CLU_RES_GUEST);
	return (struct rg_step){ .inst = i, .kind = RG_STEP_CHECK, .action = asked && i->n_checks ? (int)i->checks[0] : -1 };
}

void rg_look_plan(struct rg *rg, struct rg_svc *s, enum rg_look look)
{
	struct rg_op *op = &s->local->op;
	unsigned n = 0;

	op->look = look;
	rg->inits += look == RG_LOOK_NEW_GUEST;
	if (s->local->tree && (asks_for_guest(op) || !rg_is_foreign(rg, s)))
		rg_plan_order(&op->plan, s->local->tree);
	for (unsigned k = 0; k < op->plan.n; k++) {
		op->plan.steps[n] = step_for(rg, s, op->plan.steps[k].inst);
		n += op->plan.steps[n].action >= 0;
	}
	op->plan.n = n;
}

/* A guest's "not running" is an answer. Any other failure ends the look, but in a survey the owner checks all resources. */
void rg_look_step_failed(struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e)
{
	struct rg_op *op = &s->local->op;

	op->at++;
	if ((asks_for_guest(op) && e->exit_code == RG_NOT_RUNNING) ||
		(op->look == RG_LOOK_SEARCH && e->exit_code == RG_NOT_INSTALLED))
		return;
	if (!*op->why)
		rg_agent_failure(st, e, op->why);
	op->failed = op->look != RG_LOOK_SURVEY || !s->local->active;
	op->found = op->found || (op->look == RG_LOOK_SURVEY && e->timed_out);
}

/* If nobody can tell whether the guest runs, it is stopped as everything is. */
static void adopt_guest(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	rg->inits--;
	if (l->op.found)
		l->found = l->active = true;
	l->looked_in_vain = l->op.failed || l->op.abort;
	l->inited = !l->looked_in_vain;
	if (l->found && l->inited)
		clu_out_note(rg->out, CLU_NOTICE, "rg.found", s->name, "", "running",
			"it runs here already, and is looked after from now on", NULL);
}

static void answer_search(struct rg *rg, struct rg_svc *s)
{
	Hawser__RgMessage m = rg_message(RG_M_SEARCH, s);
	struct rg_local *l = s->local;

	m.number = l->search_done = l->op.txn;
	m.code = l->op.found ? RG_SEARCH_FOUND : RG_SEARCH_ABSENT;
	if (l->op.failed && !l->op.found)
		m.code = RG_SEARCH_UNKNOWN;
	m.why = l->op.why;
	l->search_again_ms = m.code == RG_SEARCH_UNKNOWN ? rg->now_ms + AGAIN_MS : CLU_NEVER;
	rg_send(rg, &m);
}

void rg_look_end(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	const struct rg_op *op = &l->op;
	bool runs = !op->abort && !op->failed && !*op->why;

	if (op->look == RG_LOOK_FROZEN) {
		l->look = false;
		l->inited = l->inherited = runs;
		clu_out_note(rg->out, CLU_NOTICE, "rg.frozen", s->name, "", runs ? "runs on" : "does not run",
			runs ? "it is frozen, and was left running" : op->why, NULL);
	} else if (op->look == RG_LOOK_SURVEY) {
		l->surveyed = op->abort ? 0 : op->txn;
		l->runs_whole = runs;
		l->in_doubt = !runs && op->found && s->owner == rg->self;
		if (s->owner == rg->self && *op->why)
			clu_out_note(rg->out, CLU_WARNING, "rg.maintenance", s->name, "", "does not run whole", op->why, NULL);
	} else if (op->look == RG_LOOK_NEW_GUEST) {
		adopt_guest(rg, s);
	} else if (!op->abort && op->txn) {
		answer_search(rg, s);
	}
}
