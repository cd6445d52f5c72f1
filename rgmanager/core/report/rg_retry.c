/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service that no node could start is tried again when a link comes back that was down during a failed start. Only the
 * node of that link knows, so it sends RG_M_RETRY. A start may itself take a link down and up: the pause between two such
 * retries doubles.
 */
#include "rg_report_priv.h"

#define ATTEMPTS 5u /* an address or a switch's spanning tree may come a minute after the carrier */

void rg_retry_link_back(struct rg *rg, uint64_t down_ms)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_retry *r = &rg->cluster.svcs[i]->local->retry;

		if (!r->start_ms || r->start_ms + down_ms < rg->now_ms)
			continue;
		r->attempts = ATTEMPTS;
		rg->retries_due = true;
	}
}

static void send_retry(struct rg *rg, struct rg_svc *s)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

	s->local->retry.not_before_ms = rg->now_ms + RG_RETRY_PAUSE_MS;
	m.kind = RG_M_RETRY;
	m.svc = s->name;
	rg_send(rg, &m);
}

/* Other nodes may still be trying. Heartbeats wake the core often enough to see a pause end. */
void rg_say_retry(struct rg *rg)
{
	if (!rg->retries_due || !rg->admitted || rg->exiting)
		return;
	rg->retries_due = false;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		struct rg_retry *r = &s->local->retry;

		if (s->want == RG_W_STOPPED || s->state == RG_DISABLED || s->state == RG_FAILED)
			r->attempts = 0;
		if (r->attempts && rg_failed_everywhere(s) && rg->now_ms >= r->not_before_ms)
			send_retry(rg, s);
		rg->retries_due = rg->retries_due || r->attempts;
	}
}
