/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The order that placement asks for among the programs of this node. */
#include "rg_exec_priv.h"

/* The agent of a shared address would find, and remove, that of the other service. */
bool rg_is_foreign(const struct rg *rg, const struct rg_svc *s)
{
	return !s->local->active && !s->local->resumed &&
	       (!rg_belongs_on(&rg->cluster, s, rg->self) || rg_is_outsider(rg, s) ||
		       rg_obstacle_at(s, rg->self, RG_SHARED_ADDRESS));
}

/* Without quorum nobody learns how a migration ends. */
static bool may_arrive(const struct rg *rg, const struct rg_svc *o)
{
	return o->moving == rg->self && rg->local_quorate && o->state != RG_FAILED &&
	       (o->state == RG_STARTED || !(o->flags & RG_FLAG_FROZEN));
}

/* One that starts here, or migrates to this node, is stopped when that has ended. */
static bool is_about_to_stop(const struct rg *rg, const struct rg_svc *o)
{
	const struct rg_local *l = o->local;

	return l->op.kind == RG_OP_STOP || (l->op.kind && l->op.abort) || may_arrive(rg, o) ||
	       (o->state == RG_STARTING && o->owner == rg->self && l->active && !l->stop_failed);
}

/* At a shutdown there may be no next primary. A soft dependent may need one for its own stop, to unmount an import. */
static const struct rg_svc *stopping_client(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_cluster *c = &rg->cluster;

	for (unsigned i = 0; rg->shutdown && s->sync && s->state == RG_STOPPING && i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (o->local->op.kind == RG_OP_STOP && rg_relies_on(c, o, s) && !rg_relies_on(c, s, o))
			return o;
	}
	return NULL;
}

/* Without quorum nothing waits for another node. Nor does a stop that the group has not asked for. */
const struct rg_svc *rg_stop_waits_for(const struct rg *rg, const struct rg_svc *s)
{
	bool in_group = s->local->op.txn && rg->local_quorate;
	const struct rg_svc *o;

	for (unsigned at = 0; s->local->op.kind == RG_OP_STOP && (o = rg_next_to_stop_first(&rg->cluster, s, &at));)
		if (is_about_to_stop(rg, o) || (in_group && rg_stops_first_elsewhere(&rg->cluster, o, s)))
			return o;
	return in_group && s->local->op.kind == RG_OP_STOP ? stopping_client(rg, s) : NULL;
}

bool rg_waits_for_others(const struct rg *rg, const struct rg_svc *s, bool any_gone)
{
	const struct rg_svc *o;

	for (unsigned i = 0; any_gone && i < rg->cluster.n_svcs; i++) {
		o = rg->cluster.svcs[i];
		if (o->gone && o->local->op.kind && rg_replaces(s, o))
			return true;
	}
	return rg_stop_waits_for(rg, s);
}

/* Before its first stops a new daemon does not know what is active here, but the group knows what has failed to stop. */
static bool may_run_on(const struct rg *rg, const struct rg_svc *o, const struct rg_svc *needed)
{
	const struct rg_local *l = o->local;

	if (needed->local->active && l->active)
		return l->stop_failed;
	return needed->local->op.first_stop && needed->state == RG_FAILED && o->state == RG_FAILED &&
	       rg_ledger_has(o, rg->self, RG_UNATTENDED) && (!l->inited || l->init_failed);
}

const struct rg_svc *rg_stop_held_by(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_svc *o;

	for (unsigned at = 0; !s->lenient && (o = rg_next_to_stop_first(&rg->cluster, s, &at));)
		if (may_run_on(rg, o, s) && !o->local->excused)
			return o;
	return NULL;
}
