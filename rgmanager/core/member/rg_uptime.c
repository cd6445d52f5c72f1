/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_uptime.h"

#include <sys/param.h>

#include "rg_member.h"
#include "rg_place.h"

/* What a recovery policy has disabled is down until an operator disables it too. */
static bool is_wanted_off(const struct rg_uptime *u, const struct rg_svc *s)
{
	if (s->state == RG_DISABLED)
		return !u->failed || *s->decision.disabled.who;
	return s->state == RG_STOPPED && s->want == RG_W_STOPPED && !s->armed;
}

static enum rg_time kind_of(const struct rg_uptime *u, const struct rg_cluster *c, const struct rg_svc *s)
{
	if (c->maintenance || rg_switched_off(c))
		return RG_T_PLANNED;
	if (s->state == RG_STARTED)
		return RG_T_UP;
	if (rg_is_spare(c, s))
		return RG_T_PLANNED;
	return is_wanted_off(u, s) || (!u->ms[RG_T_UP] && !u->failures) ? RG_T_PLANNED : RG_T_DOWN;
}

void rg_uptime_count(struct rg_uptime *u, const struct rg *rg, const struct rg_svc *s)
{
	uint64_t ms = u->since_us ? rg->now_ms - u->at_ms : 0;
	uint64_t repaid = u->now == RG_T_UP && !u->failed ? MIN(ms, u->owed_ms) : 0;

	if (!u->since_us)
		u->since_us = rg->wall_us;
	u->at_ms = rg->now_ms;
	u->ms[u->now] += ms - repaid;
	u->owed_ms -= repaid;
	u->quorate_ms += rg->local_quorate ? ms : 0;
	u->outage_ms += u->failed && u->now == RG_T_DOWN ? ms : 0;
	u->now = kind_of(u, &rg->cluster, s);
	if (u->now == RG_T_UP && s->owner)
		rg_ids_add(&u->ran_on, s->owner);
	if (u->failed && (s->state == RG_STARTED || rg_is_spare(&rg->cluster, s))) {
		u->repairs++;
		u->repair_ms += u->outage_ms;
		u->outage_ms = 0;
		u->failed = false;
	}
}

void rg_uptime_event(struct rg_uptime *u, const struct rg_cluster *c, const struct rg_svc *s, enum rg_life_event event)
{
	const struct rg_node *owner;

	if (s->state != RG_STARTED || c->maintenance || s->noted)
		return;
	owner = rg_node_find(c, s->owner);
	if (event == RG_E_CHECK_FAILED || event == RG_E_OWNER_LOST ||
		(event == RG_E_STOP && (!c->quorate || (owner && owner->quorum == 1)))) {
		u->failures++;
		u->failed = true;
	}
}

void rg_uptime_backdate(struct rg_uptime *u, uint32_t ms)
{
	u->ms[RG_T_DOWN] += ms;
	u->outage_ms += ms;
	u->owed_ms += ms;
}

#define UPTIME_FIELDS(F) F(since_us), F(quorate_ms), F(failures), F(repairs), F(repair_ms), F(failed), F(outage_ms)

void rg_uptime_save(const struct rg *rg, const struct rg_svc *s, Hawser__RgUptime *dst)
{
	struct rg_uptime until_now = s->local->uptime, *src = &until_now;

	rg_uptime_count(src, rg, s);
	hawser__rg_uptime__init(dst);
	UPTIME_FIELDS(RG_COPY_FIELD);
	dst->up_ms = src->ms[RG_T_UP];
	dst->down_ms = src->ms[RG_T_DOWN];
	dst->planned_ms = src->ms[RG_T_PLANNED];
	dst->ran_on = s->local->uptime.ran_on.id;
	dst->n_ran_on = s->local->uptime.ran_on.n;
}

void rg_uptime_load(struct rg_uptime *dst, const Hawser__RgUptime *src, uint64_t now_ms)
{
	*dst = (struct rg_uptime){ .at_ms = now_ms };
	UPTIME_FIELDS(RG_COPY_FIELD);
	dst->ms[RG_T_UP] = src->up_ms;
	dst->ms[RG_T_DOWN] = src->down_ms;
	dst->ms[RG_T_PLANNED] = src->planned_ms;
	RG_LOAD_SET(ran_on);
}
