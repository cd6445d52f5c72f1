/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an instance changes for the programs of this node. The instances of all nodes, and the single service, have one tree. */
#include <string.h>

#include "clu_instances.h"
#include "rg_exec_priv.h"

bool rg_is_foreign(const struct rg *rg, const struct rg_svc *s)
{
	uint32_t node = rg_instance_node(&rg->cluster, s);

	return node && node != rg->self && !s->local->active;
}

/* What a removed service depended on is not known any more. */
static bool may_depend_on(const struct rg_svc *o, const struct rg_svc *s)
{
	if (!o->policy)
		return s->gone && !clu_instance_node(o->name) && !clu_instances_akin(o->name, s->name);
	return !o->policy->depend_soft && (o->policy->depend_local || s->gone) && clu_instances_akin(o->policy->depend, s->name);
}

/* One that starts is stopped when its start has ended. */
static bool is_about_to_stop(const struct rg *rg, const struct rg_svc *o)
{
	const struct rg_local *l = o->local;

	return l->op.kind == RG_OP_STOP || (l->op.kind && l->op.abort) ||
	       (o->state == RG_STARTING && o->owner == rg->self && l->active && !l->stop_failed);
}

bool rg_waits_for_others(const struct rg *rg, const struct rg_svc *s)
{
	bool stops = s->local->op.kind == RG_OP_STOP, is_instance = rg_instance_node(&rg->cluster, s);

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *o = rg->cluster.svcs[i];
		bool is_replaced = s->gone && o->policy && o->policy->depend_local;

		if (o->gone && !s->gone && o->local->op.kind && clu_instances_akin(o->name, s->name))
			return true;
		if (stops && (is_instance || is_replaced) && o != s && is_about_to_stop(rg, o) && may_depend_on(o, s))
			return true;
	}
	return false;
}
