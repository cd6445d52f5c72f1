/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which fence devices have a session with one of this node's agents. */
#include "fenced_exec_priv.h"

static bool restore_uses(const struct fdom_run *r, const struct fence_step *s)
{
	for (const struct fdom_outlet *o = r->outlets; o < r->outlets + FENCE_MAX_DEVICES; o++)
		if (o->child && o->step->channel == s->channel)
			return true;
	return false;
}

static bool inquiry_uses(const struct fdom_inquiry *q, const struct fence_step *s)
{
	return q->child && s->channel && q->status->methods[q->method].steps[q->step].channel == s->channel;
}

/* Most power switches take a single session. */
bool fdom_device_in_use(const struct fdom *d, const struct fence_step *s)
{
	for (const struct fdom_run *r = d->exec->runs; s->channel && r < d->exec->runs + FDOM_MAX_NODES; r++)
		if (r->used && (r->restoring ? restore_uses(r, s) : r->child && fdom_run_step(r)->channel == s->channel))
			return true;
	return fdom_check_uses(d, s) || fdom_probe_uses(d, s) || inquiry_uses(&d->exec->inquiry, s);
}

bool fdom_device_awaited(struct fdom *d, const struct fence_step *s)
{
	for (const struct fdom_run *r = d->exec->runs; s->channel && r < d->exec->runs + FDOM_MAX_NODES; r++)
		if (r->used && r->held && r->method < r->plan->n_methods && fdom_run_step(r)->channel == s->channel &&
			fdom_run_victim(d, r) && !fdom_run_victim(d, r)->v.attempts)
			return true;
	return false;
}
