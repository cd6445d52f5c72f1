/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Failback in a time window. Clocks differ, so the owner of a service reads its own and sends the result: all members then
 * move the service at the same point of the order. The owner asks once per window, so a start that fails on the better node
 * is not repeated before the next day. Heartbeats wake the core often enough to see a window open.
 */
#include "rg_preflight.h"
#include "rg_report_priv.h"

#define DAY_S 86400u
#define ANSWERS_MS 10000u /* a check that hangs on one member does not hold the move up for longer */

/* The number of the window that is open now, from 1; 0: none is. */
static uint64_t open_window(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_domain *d = rg_rm_domain(rg->cluster.rm, s->policy->domain);
	uint64_t since_first = d ? rg->wall_us / 1000000 + DAY_S - d->window_from_s : 0;

	return d && since_first % DAY_S < d->window_s ? since_first / DAY_S + 1 : 0;
}

/* The service is not stopped before the members have checked again. */
static bool awaits_answers(struct rg *rg, struct rg_local *l)
{
	if (!rg_round_laggard(&rg->cluster, UINT64_MAX))
		return false;
	if (!l->failback_asked_ms || rg->now_ms > l->failback_asked_ms + 2 * ANSWERS_MS) {
		l->failback_asked_ms = rg->now_ms;
		rg_preflight_ask_all(rg);
	}
	return rg_preflight_pending(rg) && rg->now_ms < l->failback_asked_ms + ANSWERS_MS;
}

void rg_say_failback(struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;

	if (!c->rm || !c->rm->windows || !rg->admitted || rg->exiting)
		return;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		struct rg_svc *s = c->svcs[i];
		uint64_t window = rg_may_fail_back(c, s, rg->self) ? open_window(rg, s) : 0;
		Hawser__RgMessage m = rg_message(RG_M_FAILBACK, s);

		if (!window || window == s->local->failback_window || !rg_better_node(c, s, NULL) || awaits_answers(rg, s->local))
			continue;
		s->local->failback_window = window;
		rg_send(rg, &m);
	}
}
