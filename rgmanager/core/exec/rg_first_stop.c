/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node stops each service once before that may start anywhere. This stop spares what is not the cluster's. */
#include "rg_exec_priv.h"
#include "rg_require.h"

/* A guest is the same guest on every node. */
static bool is_outside(const struct rg *rg, const struct rg_svc *s)
{
	return s->policy && !s->policy->has_guest && rg_domain_forbids(rg->cluster.rm, s->policy, rg->self) &&
	       !rg_ledger_has(s, rg->self, RG_UNATTENDED) && !(s->owner == rg->self && s->state == RG_STARTED);
}

/* The preflight check reports its disks and addresses instead. COMPAT: without answers or records, those alone are stopped. */
bool rg_is_outsider(const struct rg *rg, const struct rg_svc *s)
{
	return is_outside(rg, s) && rg->opt.preflight && rg_has(&rg->cluster, RG_F_ANSWERS) && !rg->opt.after_earlier_release;
}

/*
 * The stop would end that server, and the mount would then hide what it has written since its data were copied.
 * Over a disk that is mounted in another place, the stop would fail. A router would lose its address.
 */
bool rg_first_stop_waits(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	if (!me || !me->answers || !me->ready || rg->opt.assumes_answers || !s->policy || !rg_ids_has(&s->init_wait, rg->self))
		return false;
	return !me->checked || rg_first_stop_obstacle(s, rg->self);
}

/* OCF demands that "not running" means cleanly stopped. Init scripts make no such promise, and LVM's stop also removes tags. */
static bool has_trusted_probe(const struct rg_inst *i)
{
	bool promises = rg_is_ocf_element(i) ? !i->kill_leftovers : i->type->traits & CLU_RES_PROBES && !i->meta->of_site;

	return promises && i->meta->ocf && !i->role && i->state == RG_I_STOPPED && rg_inst_action(i, rg_check_action(i)) >= 0;
}

void rg_first_stop_add_probes(struct rg *rg, struct rg_svc *s)
{
	struct rg_op *op = &s->local->op;
	struct rg_plan stops = op->plan;

	if (op->kind != RG_OP_STOP || !rg->opt.preflight || rg_may_hold_tree(s->local))
		return;
	op->plan = (struct rg_plan){ .error = stops.error };
	for (unsigned k = 0; k < stops.n; k++) {
		struct rg_inst *i = stops.steps[k].inst;

		if (is_outside(rg, s) && i->type->kind != CLU_RES_VOLUME && !(i->exclusive && (i->device || i->address)))
			continue;
		if (has_trusted_probe(i))
			rg_plan_add(&op->plan, i, RG_STEP_CHECK, rg_check_action(i));
		rg_plan_add(&op->plan, i, RG_STEP_STOP, "stop");
	}
	rg_plan_free(&stops);
}
