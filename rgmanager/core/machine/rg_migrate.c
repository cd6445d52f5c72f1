/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Virtual machines move without a stop also where nobody has asked for it: back to a better node, and away from a drained
 * one. Whether an agent can do that only its node knows; when it cannot, the guest is stopped and started as any service.
 */
#include <stdio.h>

#include "rg_machine_priv.h"

/* `home` marks it: with a migration that an operator has asked for there is none. */
bool rg_migrates_unasked(const struct rg_svc *s)
{
	return s->req_verb == RG_V_MIGRATE && s->home;
}

bool rg_migrate(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why)
{
	if (s->state != RG_STARTED || !s->policy ||
		!clu_res_element_is(clu_node_name(s->policy->xml), CLU_RES_GUEST))
		return false;
	rg_svc_apply(rg, s, RG_E_TASK, s->owner, "%s", why);
	s->req_verb = RG_V_MIGRATE;
	rg_route_set_home(s, s->owner);
	rg_route_migrate(s, nodeid);
	return true;
}

bool rg_migrate_failed(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	uint32_t target = s->target;
	bool refused = m->code == RG_O_RUN_REFUSED, drained = rg_is_drained(&rg->cluster, s->owner);
	char why[RG_WHY_MAX];

	if (!rg_migrates_unasked(s))
		return false;
	rg_route_set_home(s, 0);
	rg_route_migrate(s, 0);
	rg_svc_answer(rg, s, RG_EFAIL, "");
	/* That a node is better is no reason to end a guest that runs. A drain goes on after maintenance mode. */
	if ((!refused && !drained) || rg->cluster.maintenance)
		return true;
	snprintf(why, sizeof(why), "%s%s", refused ? "it moves, and cannot migrate: " : "its node is drained, and it did not migrate: ",
		m->why);
	rg_svc_stop(rg, s, RG_W_RELOCATE, why);
	if (drained)
		rg_route_aim(s, target);
	else
		rg_route_leave(s, target);
	return true;
}
