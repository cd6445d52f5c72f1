/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_presence.h"

#include <string.h>

#include "rg_report_priv.h"

bool rg_shows_presence(const struct rg *rg)
{
	return rg->cluster.maintenance == RG_MAINT_ON && rg_has(&rg->cluster, RG_F_ANSWERS);
}

/* What other nodes or other services may have active at the same time tells nothing about this service. */
void rg_presence_probe(const struct rg *rg, const struct rg_svc *s, struct rg_requirements *all)
{
	struct rg_inst *tree = s->local->op.kind || rg_obstacle_at(s, rg->self, RG_SHARED_ADDRESS) ? NULL : s->local->tree;

	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
		if (i->n_checks && i->res_id && !i->role && i->state != RG_I_DISABLED && !rg_other_users(rg, i) &&
			(i->exclusive || (i->type->kind != CLU_RES_MOUNT && i->type->kind != CLU_RES_VOLUME)))
			rg_require_probe(all, rg->conf, s->policy, i);
}

/* Another service, which this node owns, has the same resource. */
static bool is_for_other(const struct rg *rg, const struct rg_requirements *all, const struct rg_requirement *q)
{
	for (const struct rg_requirement *o = all->list; o < all->list + all->n; o++) {
		const struct rg_svc *s = strcmp(o->subject, q->subject) ? NULL : rg_svc_find(&rg->cluster, o->svc);

		if (s && s->owner == rg->self && strcmp(o->svc, q->svc) != 0)
			return true;
	}
	return false;
}

static bool tells_presence(const struct rg_requirement *q)
{
	return q->res_id || q->question == CLU_Q_IDLE_UNIT || q->question == CLU_Q_IDLE_BY_AGENT;
}

const char *rg_presence(const struct rg *rg, const struct rg_requirements *all, unsigned first, struct clu_buf *why,
	struct clu_buf *remedy)
{
	const struct rg_svc *s = rg_svc_find(&rg->cluster, all->list[first].svc);
	const struct rg_requirement *active = NULL, *idle = NULL;

	for (const struct rg_requirement *q = all->list + first; s && q < all->list + all->n && !strcmp(q->svc, s->name); q++) {
		if (!tells_presence(q))
			continue;
		if (q->answer == CLU_A_ACTIVE && (!active || (q->res_id && !active->res_id)) &&
			(s->owner == rg->self || !is_for_other(rg, all, q)))
			active = q;
		else if (q->answer == CLU_A_PRESENT)
			idle = q;
	}
	if (!s || s->local->op.kind || (s->owner == rg->self ? !idle : !active))
		return NULL;
	if (active)
		clu_buf_printf(why, "%s is active%s", active->subject, idle ? ", but " : "");
	if (idle)
		clu_buf_printf(why, "%s is not active", idle->subject);
	/* The name of an <ocf> or a <script> does not tell which program an operator has to look for. */
	if (active && idle && *active->program)
		clu_buf_printf(why, "; %s %s", active->subject, active->program);
	if (active && active->res_id)
		clu_buf_str(remedy, *active->detail ? active->detail : "stop it by hand");
	if (!active)
		return CLU_FOUND_NOTHING;
	return idle ? CLU_FOUND_PART : CLU_FOUND_ALL;
}
