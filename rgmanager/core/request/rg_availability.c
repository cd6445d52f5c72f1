/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clustat --availability, and the state of each resource. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "rg_request_priv.h"

#define MAX_IN_ANSWER 8192u

struct answer {
	Hawser__RgAvailability items[RG_MAX_SERVICES], *list[RG_MAX_SERVICES];
	Hawser__RgUptime uptimes[RG_MAX_SERVICES];
	Hawser__RgStageTimes stages[RG_NSTAGES], *stage_list[RG_NSTAGES];
	Hawser__RgResource resources[MAX_IN_ANSWER], *resource_list[MAX_IN_ANSWER];
};

void rg_availability(struct rg *rg, uint64_t client, const char *svc, bool with_resources)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	struct answer *room = malloc(sizeof(*room));
	unsigned used = 0;

	if (!room) {
		rg->error = -ENOMEM;
		return;
	}
	for (unsigned k = 0; k < rg->cluster.n_svcs && a.n_availability < RG_MAX_SERVICES; k++) {
		struct rg_svc *s = rg->cluster.svcs[k];
		Hawser__RgAvailability *o = &room->items[a.n_availability];

		if (s->gone || (*svc && !rg_answers_to(s, svc)))
			continue;
		hawser__rg_availability__init(o);
		o->svc = s->name;
		o->owner = (char *)(s->owner ? rg_node_name(rg, s->owner) : "");
		o->uptime = &room->uptimes[a.n_availability];
		rg_record_uptime(rg, s, o->uptime);
		o->moves = s->local->moved;
		o->n_moves = RG_NCAUSES;
		o->resources = room->resource_list + used;
		if (with_resources)
			rg_resources_list(rg, s, o, room->resources + used, MAX_IN_ANSWER - used);
		used += (unsigned)o->n_resources;
		room->list[a.n_availability++] = o;
	}
	for (enum rg_stage stage = 0; stage < RG_NSTAGES; stage++) {
		room->stage_list[stage] = &room->stages[stage];
		rg_stage_times_save(&rg->failover[stage], stage, room->stage_list[stage]);
	}
	a.failover_stages = room->stage_list;
	a.n_failover_stages = RG_NSTAGES;
	a.done = true;
	a.availability = room->list;
	a.wall_us = rg->wall_us;
	if (*svc && !a.n_availability) {
		a.code = RG_ENOSERVICE;
		a.why = (char *)"the cluster has no service of this name; clustat lists them";
	}
	clu_out_reply_pb(rg->out, client, 0, &a.base);
	free(room);
}
