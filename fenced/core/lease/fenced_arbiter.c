/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_arbiter.h"

#include <sys/param.h>

void fdom_arbiter_lost(struct fdom *d)
{
	d->local.lease.arbiter.since_ms = 0;
}

void fdom_arbiter_progress(struct fdom *d)
{
	const struct fdom_ring *ring = &d->local.ring;
	struct fdom_arbiter *a = &d->local.lease.arbiter;

	if (!ring->quorate || (!a->votes && 2 * ring->n_up <= d->local.lease.grantors.n))
		a->since_ms = 0;
	else if (!a->since_ms)
		a->since_ms = d->now_ms;
	if (a->ring_seq != ring->quorum.seq)
		a->ring_ms = d->now_ms;
	a->ring_seq = ring->quorum.seq;
}

/* A corosync-qdevice that has hung casts its old vote again. A vote that has lasted is none of those. */
bool fdom_arbiter_renews(const struct fdom *d)
{
	const struct fdom_lease *l = &d->local.lease;

	/* The other half may not know yet that it has lost the vote, and count on this node's reset. */
	if (l->state == FDOM_DOG_ARMED && d->now_ms >= l->until_ms)
		return false;
	return fdom_gate(d) && l->arbiter.since_ms && d->now_ms >= l->arbiter.since_ms + FENCE_STALE_VOTE_MS;
}

/* While a ring forms, the vote can go to the other half and come back unnoticed. */
uint64_t fdom_arbiter_since(const struct fdom *d)
{
	const struct fdom_arbiter *a = &d->local.lease.arbiter;

	return d->local.lease.voters.arbiter && fdom_gate(d) && a->since_ms ? MAX(a->since_ms, a->ring_ms) : CLU_NEVER;
}
