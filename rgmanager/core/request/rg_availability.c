/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clustat --availability, and the state of each resource. */
#include "rg_request_priv.h"

#define MAX_IN_ANSWER 8192u /* resources */

void rg_availability(struct rg *rg, uint64_t client, const char *svc, bool with_resources)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	struct clu_buf lists = CLU_BUF_INIT;
	unsigned room = MAX_IN_ANSWER;

	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		struct rg_svc *s = rg->cluster.svcs[k];
		Hawser__RgAvailability o = HAWSER__RG_AVAILABILITY__INIT;
		struct clu_buf resources = CLU_BUF_INIT;
		Hawser__RgUptime uptime;

		if (s->gone || (*svc && !rg_answers_to(s, svc)))
			continue;
		o.svc = s->name;
		o.owner = (char *)(s->owner ? rg_node_name(rg, s->owner) : "");
		o.uptime = &uptime;
		rg_uptime_save(rg, s, &uptime);
		o.moves = s->local->moved;
		o.n_moves = RG_NCAUSES;
		o.cut = with_resources && !rg_resources_list(rg, s, &room, &resources);
		clu_pb_add(&lists, CLU_PB_FIELD(rg_answer, availability), &o.base, &resources);
	}
	if (*svc && !lists.len) {
		a.code = RG_ENOSERVICE;
		a.why = (char *)RG_WHY_UNKNOWN_NAME;
	}
	for (enum rg_stage stage = 0; stage < RG_NSTAGES; stage++) {
		Hawser__RgStageTimes times;

		rg_stage_times_save(&rg->failover[stage], stage, &times);
		clu_pb_add(&lists, CLU_PB_FIELD(rg_answer, failover_stages), &times.base, NULL);
	}
	a.wall_us = rg->wall_us;
	rg_reply_with(rg, client, &a, &lists);
}
