/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Is the service active on this node? The checks of its agents answer that, for each of the askers in enum rg_look. */
#include "rg_exec_priv.h"
#include "rg_v7.h"

#define AGAIN_MS 5000u /* after a look for a guest that this node could not answer */

uint64_t rg_unchecked_deadline(const struct rg *rg, const struct rg_svc *s)
{
	if (!s->look || !rg_ledger_has(s, rg->self, 1u << RG_UNCHECKED) || (s->look & RG_LOOK_AT_ALL && !rg->may_look_at_all))
		return CLU_NEVER;
	return s->local->looked == s->look ? s->local->look_again_ms : 0;
}

static bool asks_for_guest(const struct rg_op *op)
{
	return op->look == RG_LOOK_NEW_GUEST || op->look == RG_LOOK_GUEST;
}

/* Its action is negative if the resource is not asked. */
static struct rg_step step_for(const struct rg *rg, const struct rg_svc *s, struct rg_inst *i)
{
	const struct rg_local *l = s->local;
	bool asked = !(l->active && rg_below_disabled(i));

	if (l->op.look == RG_LOOK_GUEST && rg_v7_searches_disks(&rg->cluster, s) && rg_is_sole_writer(rg, s, i))
		return (struct rg_step){ .inst = i, .kind = RG_STEP_VALIDATE, .action = rg_inst_action(i, RG_V7_DISK_CHECK) };
	if (l->op.look == RG_LOOK_GUEST)
		asked = clu_res_element_is(i->meta->type, CLU_RES_GUEST);
	return (struct rg_step){ .inst = i, .kind = RG_STEP_CHECK, .action = asked && i->n_checks ? (int)i->checks[0] : -1 };
}

void rg_look_plan(struct rg *rg, struct rg_svc *s, enum rg_look look)
{
	struct rg_local *l = s->local;
	struct rg_op *op = &l->op;
	unsigned n = 0;

	op->look = look;
	rg->inits += look == RG_LOOK_NEW_GUEST;
	if (l->tree && (asks_for_guest(op) || !rg_is_foreign(rg, s)))
		rg_plan_start(&op->plan, l->tree);
	for (unsigned k = 0; k < op->plan.n; k++) {
		op->plan.steps[n] = step_for(rg, s, op->plan.steps[k].inst);
		n += op->plan.steps[n].action >= 0;
	}
	op->plan.n = n;
	/* Without a check, or without an agent, only the node that has started it can know that it runs. */
	if (look == RG_LOOK_ALL && !(l->active && (!l->tree || l->tree->state == RG_I_STARTED)))
		op->failed = !n || *l->lack;
}

/* A guest's "not running" is an answer. Any other failure ends the look, but in RG_LOOK_ALL the owner checks all resources. */
void rg_look_step_failed(struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e)
{
	struct rg_op *op = &s->local->op;

	op->at++;
	if ((asks_for_guest(op) && e->exit_code == RG_NOT_RUNNING) ||
		(op->look == RG_LOOK_GUEST && e->exit_code == RG_NOT_INSTALLED))
		return;
	if (!*op->why)
		rg_agent_failure(st, e, op->why);
	op->failed = op->look != RG_LOOK_ALL || !s->local->active;
	op->found = op->found || (op->look == RG_LOOK_ALL && e->timed_out);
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

static enum rg_saw saw(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_op *op = &s->local->op;

	if (op->look == RG_LOOK_GUEST ? op->found : !op->failed && !*op->why)
		return RG_SAW_ALL;
	return (op->look == RG_LOOK_GUEST ? op->failed : op->found && s->owner == rg->self) ? RG_SAW_UNCLEAR : RG_SAW_NOTHING;
}

static void answer(struct rg *rg, struct rg_svc *s)
{
	Hawser__RgMessage m = rg_message(RG_M_LOOKED, s);
	struct rg_local *l = s->local;
	bool of_guest = l->op.look == RG_LOOK_GUEST;

	m.number = l->looked = l->op.txn;
	m.code = l->saw = saw(rg, s);
	m.why = l->op.why;
	l->look_again_ms = of_guest && l->saw == RG_SAW_UNCLEAR ? rg->now_ms + AGAIN_MS : CLU_NEVER;
	if (!of_guest && s->owner == rg->self && *m.why)
		clu_out_note(rg->out, CLU_WARNING, "rg.maintenance", s->name, "", "does not run whole", m.why, NULL);
	if (of_guest || rg_has(&rg->cluster, RG_F_LEDGER))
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
	} else if (op->look == RG_LOOK_NEW_GUEST) {
		adopt_guest(rg, s);
	} else if (!op->abort && op->txn) {
		answer(rg, s);
	}
}
