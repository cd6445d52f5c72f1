/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ports of a switch that has rebooted come up one after the other, and the first majority would fence the rest. So lost nodes
 * get time to return where the network is known to have failed. A crash gives no such evidence, and is fenced at once.
 */
#include "fenced_member.h"

#define RETURN_MS 30000 /* the spanning tree protocol keeps a port blocked for that long */
#define SILENCE_MS 2000 /* a living node may seem silent for a moment */

void fdom_outage_ended(struct fdom *d)
{
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->v.state == FDOM_V_WAITING && n->v.reason == FDOM_R_NODE && !n->v.fencer && !n->present)
			n->local->v.outage_ms = d->now_ms + RETURN_MS;
}

/* corosync's news of a loss may come after the evidence. */
static void expect_losses(struct fdom *d)
{
	d->local.outage.until_ms = d->now_ms + 3 * (uint64_t)d->local.pair.token_ms;
}

static bool needs_arbiter(const struct fdom *d)
{
	const struct fdom_voters *all = &d->local.lease.voters;
	uint32_t votes = 0;

	for (unsigned i = 0; i < all->n; i++)
		votes += fdom_is_up(d, all->of[i].nodeid) ? all->of[i].votes : 0;
	return all->arbiter && 2 * votes <= all->votes;
}

/* An uplink that had failed long before has not broken the ring. */
static bool was_cut_off(const struct fdom *d)
{
	uint64_t loss_ms = d->now_ms;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->v.state == FDOM_V_WAITING && n->v.reason == FDOM_R_NODE && n->local->v.seen_ms < loss_ms)
			loss_ms = n->local->v.seen_ms;
	return d->now_ms < d->local.pair.unplugged_until_ms && loss_ms < d->local.pair.cut_until_ms;
}

/* corosync keeps the former quorum while a new ring waits for qnetd. So a half that was cut off itself may never lose it. */
void fdom_outage_ring(struct fdom *d)
{
	if (!needs_arbiter(d) || !was_cut_off(d))
		return;
	fdom_outage_ended(d);
	expect_losses(d);
}

static bool has_lasted(const struct fdom *d)
{
	return d->local.outage.since_ms && d->now_ms >= d->local.outage.since_ms + SILENCE_MS;
}

/* An outage that ends while corosync forms its ring costs the first majority no quorum. Only the silence shows it. */
void fdom_outage_silence(struct fdom *d, bool most)
{
	struct fdom_outage *o = &d->local.outage;

	if (most && !d->settings.alone && d->local.ring.quorate) {
		o->since_ms = o->since_ms ? o->since_ms : d->now_ms;
		return;
	}
	if (has_lasted(d))
		expect_losses(d);
	o->since_ms = 0;
}

void fdom_outage_lost(struct fdom *d, const struct fdom_node *n)
{
	if (n->v.reason == FDOM_R_NODE && (has_lasted(d) || d->now_ms < d->local.outage.until_ms))
		n->local->v.outage_ms = d->now_ms + RETURN_MS;
}
