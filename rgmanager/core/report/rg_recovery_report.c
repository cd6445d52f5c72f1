/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a recovery waits for outside of the state: the end of a pause or of a stable run, and the fencing after a failed stop. */
#include <stdio.h>

#include "rg_report_priv.h"

#define REPEAT_MS 5000u /* a change of members may drop a message */

/* fenced takes no such request from the victim. It deals with a lost node anyway. */
static bool is_our_turn(const struct rg *rg, uint32_t victim)
{
	const struct rg_node *v = rg_node_find(&rg->cluster, victim);

	if (!rg->local_quorate || !v || v->lost || (v->present && v->fenced_here) || clu_lost_victim(rg->fence, victim))
		return false;
	for (const struct rg_node *n = rg->cluster.nodes; n < rg->cluster.nodes + rg->cluster.n_nodes; n++)
		if (rg_takes_part(n) && !rg_is_to_be_fenced(&rg->cluster, n->nodeid))
			return n->nodeid == rg->self;
	return false;
}

static void ask_fenced(struct rg *rg, const struct rg_svc *s)
{
	char why[RG_WHY_MAX];

	snprintf(why, sizeof(why), "%s has failed %s there", s->name, s->state == RG_FAILED ? "to stop" : "its check");
	if (is_our_turn(rg, s->fence_at))
		clu_out_fence(rg->out, s->fence_at, why);
}

static void send_elapsed(struct rg *rg, struct rg_svc *s)
{
	Hawser__RgMessage m = rg_message(RG_M_ELAPSED, s);

	m.txn = s->txn;
	rg_send(rg, &m);
}

/* Returns when the service has to be looked at again. */
static uint64_t time_service(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	if (l->timed_txn != s->txn) {
		l->timed_txn = s->txn;
		l->timer_ms = rg->now_ms;
		if (!s->fence_due)
			l->timer_ms += s->paused ? rg_pause_ms(s) : RG_STABLE_MS;
	}
	if (rg->now_ms < l->timer_ms)
		return l->timer_ms;
	if (s->fence_due)
		ask_fenced(rg, s);
	else
		send_elapsed(rg, s);
	l->timer_ms = rg->now_ms + (s->fence_due ? RG_ASK_FENCE_MS : REPEAT_MS);
	return l->timer_ms;
}

void rg_say_recoveries(struct rg *rg)
{
	rg->recovery_ms = 0;
	if (!rg->recoveries_due || !rg->admitted || rg->exiting)
		return;
	rg->recoveries_due = false;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		uint64_t due;

		rg->recoveries_due = rg->recoveries_due || s->failures || s->fence_due;
		if (!s->fence_due && !s->paused && !(s->failures && s->state == RG_STARTED))
			continue;
		due = time_service(rg, s);
		if (!rg->recovery_ms || due < rg->recovery_ms)
			rg->recovery_ms = due;
	}
}

uint64_t rg_recovery_deadline(const struct rg *rg)
{
	return rg->recovery_ms ? rg->recovery_ms : CLU_NEVER;
}
