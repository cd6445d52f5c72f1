/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_tally.h"

#include "rg_member.h"

const char *const rg_cause_names[RG_NCAUSES] = { "lost", "failed", "migrated", "relocated" };

static const char *const stage_names[RG_NSTAGES] = { "fence", "decide", "start" };
static const uint32_t bounds_ms[RG_NBOUNDS] = { 10, 50, 250, 500, 1000, 2500, 5000, 10000, 30000, 60000, 300000 };

static void add_time(struct rg_stage_times *t, int64_t ms)
{
	ms = ms > 0 ? ms : 0;
	t->count++;
	t->sum_ms += (uint64_t)ms;
	for (unsigned i = 0; i < RG_NBOUNDS; i++)
		t->within[i] += ms <= bounds_ms[i];
}

void rg_stage_times_save(struct rg_stage_times *t, enum rg_stage stage, Hawser__RgStageTimes *ret)
{
	hawser__rg_stage_times__init(ret);
	ret->stage = (char *)stage_names[stage];
	ret->bounds_ms = (uint32_t *)bounds_ms;
	ret->within = t->within;
	ret->n_bounds_ms = ret->n_within = RG_NBOUNDS;
	ret->count = t->count;
	ret->sum_ms = t->sum_ms;
}

/* loss: a move of the trip that `started` ends. */
static void count_stages(struct rg *rg, const struct rg_move *loss, const struct rg_move *started)
{
	int64_t fenced_ms = loss->when_ms + (loss->marked_ms ? loss->marked_ms - 1 : 0);
	const struct rg_move *decided = loss;

	while (decided < started && decided->to != RG_STARTING)
		decided++;
	add_time(&rg->failover[RG_STAGE_FENCE], fenced_ms - loss->when_ms);
	add_time(&rg->failover[RG_STAGE_DECIDE], decided->when_ms - fenced_ms);
	add_time(&rg->failover[RG_STAGE_START], started->when_ms - decided->when_ms);
}

void rg_tally_move(struct rg *rg, struct rg_svc *s)
{
	const struct rg_move *last = &s->local->moves[s->local->n_moves - 1], *first = last, *loss = NULL;
	enum rg_cause cause = last->from == RG_STARTED ? RG_CAUSE_MIGRATED : RG_CAUSE_RELOCATED;

	if (last->to != RG_STARTED || rg_move_is_wish(last))
		return;
	while (first > s->local->moves && !rg_move_is_rest(first - 1))
		first--;
	for (const struct rg_move *m = first; m < last; m++) {
		if (!loss && rg_move_is_loss(m))
			loss = m;
		if (m->to == RG_RECOVERABLE && m->from != RG_STARTING)
			cause = RG_CAUSE_FAILED;
	}
	if (loss)
		count_stages(rg, loss, last);
	if (first->from_node && first->from_node != last->node)
		s->local->moved[loss ? RG_CAUSE_LOST : cause]++;
}
