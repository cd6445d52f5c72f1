/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * When a method is asked for its proof (fenced_evidence.h): as soon as its node has joined, or cluster.conf has changed.
 * fenced_check.c runs the agents. In the first round one member asks for each node, since some devices have a single session.
 * In later rounds each member asks for what it has not heard yet.
 */
#include <sys/param.h>

#include "fenced_exec_priv.h"

#define FIRST_PAUSE_MS 10000u
#define PAUSE_FACTOR 4 /* frequent logins with a wrong password lock some devices */

void fdom_proof_restart(struct fdom *d)
{
	d->exec->proof = (struct fdom_proof_rounds){ .due = true, .unheard = d->exec->proof.unheard };
}

bool fdom_proof_is_missing(const struct fdom *d, uint32_t nodeid, const struct fence_method *m)
{
	const struct fdom_node *n = fdom_find(d, nodeid);

	return n && n->member && nodeid != d->self && fdom_evidence_is_possible(m) &&
	       fdom_evidence_heard_ms(&d->exec->evidence, nodeid, m) < n->local->here_ms;
}

bool fdom_proof_is_our_turn(const struct fdom *d, uint32_t nodeid)
{
	uint32_t lowest = fdom_next_member(&d->domain, 0);

	return d->exec->proof.pause_ms || d->self == (lowest == nodeid ? fdom_next_member(&d->domain, lowest) : lowest);
}

void fdom_proof_again_later(struct fdom *d)
{
	struct fdom_proof_rounds *p = &d->exec->proof;

	if (p->due)
		return;
	p->pause_ms = p->pause_ms ? MIN(p->pause_ms * PAUSE_FACTOR, FDOM_CHECK_SOON_MS) : FIRST_PAUSE_MS;
	p->again_ms = d->now_ms + p->pause_ms;
}

bool fdom_proof_is_due(struct fdom *d)
{
	struct fdom_proof_rounds *p = &d->exec->proof;

	if (p->again_ms && p->again_ms <= d->now_ms) {
		p->again_ms = 0;
		p->due = true;
	}
	return p->due && !p->unheard && d->exec->check.interval_s && fdom_is_member(d) && !d->exec->describe.child;
}

const char *fdom_proof_doubt(const struct fdom *d, const struct fdom_run *r)
{
	const struct fence_method *m = &r->plan->methods[r->method];
	const struct fdom_node *n = fdom_find(d, r->nodeid);
	bool met = n && n->incarnation && n->v.reason != FDOM_R_STARTUP && n->v.reason != FDOM_R_ABSENT;

	return fdom_evidence_doubt(fdom_evidence_of(d, r->nodeid, m), m, met && d->exec->check.interval_s);
}
