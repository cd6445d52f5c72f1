/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service that no node could start is tried again when a node gets a new chance: a link that was down during its start is
 * back, its disk is free, or it has room at last. Only that node knows, so it sends RG_M_RETRY. A start may itself take a link
 * down and up: the pause between two retries doubles.
 */
#include "rg_report_priv.h"

#define ATTEMPTS 5u /* an address or a switch's spanning tree may come a minute after the carrier */
#define COPY_RETRY_MS 60000u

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

/* NULL: this node has none. */
static const char *new_chance(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_retry *r = &s->local->retry;
	enum rg_why_not fit;

	if (r->attempts)
		return "a link is back that was down when its start failed";
	if (r->start_ms && !(s->sync && s->sync->record.set.n < s->sync->n_copies && rg->now_ms >= r->start_ms + COPY_RETRY_MS))
		return NULL;
	if (rg_rate(&rg->cluster, s, rg->self, &fit) == RG_ILLEGAL || fit != RG_FITS || !rg_disks_are_free(rg, s))
		return NULL;
	return r->start_ms ? "the other copies cannot catch up without a primary" : "a node that has not tried it has room";
}

static void send_retry(struct rg *rg, struct rg_svc *s, const char *why)
{
	Hawser__RgMessage m = rg_message(RG_M_RETRY, s);

	s->local->retry.not_before_ms = rg->now_ms + RG_RETRY_PAUSE_MS;
	m.why = (char *)why;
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
		const char *why;

		if (s->want == RG_W_STOPPED || s->state == RG_DISABLED || s->state == RG_FAILED)
			r->attempts = 0;
		why = rg_failed_everywhere(s) && rg->now_ms >= r->not_before_ms ? new_chance(rg, s) : NULL;
		if (why)
			send_retry(rg, s, why);
		rg->retries_due = rg->retries_due || r->attempts || rg_failed_everywhere(s);
	}
}
