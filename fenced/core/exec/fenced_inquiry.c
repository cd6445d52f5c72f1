/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the first proven power method of a silent node for its status. "Off" from each of its devices is evidence. */
#include <errno.h>
#include <limits.h>
#include <sys/param.h>

#include "clu_fence_reason.h"
#include "fenced_exec_priv.h"

#define PAUSE_MS 700u /* a BMC may report the old state for a moment */
#define INTERVAL_MS 15000u /* for each node, in the long run */
#define BURST 4u

void fdom_inquiry_free(struct fdom_inquiry *q)
{
	fence_plan_free(q->fence);
	fence_plan_free(q->status);
	*q = (struct fdom_inquiry){ 0 };
}

static bool find_method(const struct fdom *d, struct fdom_inquiry *q)
{
	for (q->method = 0; q->method < q->fence->n_methods; q->method++) {
		const struct fence_method *m = &q->fence->methods[q->method];

		if (m->cuts & FENCE_CUTS_POWER && fdom_evidence_is_possible(m) &&
			fdom_evidence_of(d, q->nodeid, m) == FDOM_SAID_ON)
			return true;
	}
	return false;
}

/* NULL: all power devices have answered. */
static const struct fence_step *next_device(struct fdom_inquiry *q)
{
	const struct fence_method *m = &q->status->methods[q->method];

	for (; q->step < m->n_steps; q->step++)
		if (fdom_cuts_with(&q->fence->methods[q->method], &m->steps[q->step]) &&
			m->steps[q->step].traits.kind != FENCE_AGENT_FABRIC)
			return &m->steps[q->step];
	return NULL;
}

static void ask(struct fdom *d, struct fdom_inquiry *q, const struct fence_step *s)
{
	char path[PATH_MAX];

	if (s && !s->error && !(s->traits.flags & FENCE_NO_STATUS) && !fdom_device_in_use(d, s) &&
		d->opt.find_agent(s->agent, d->settings.agent_path, path, sizeof(path)) >= 0)
		q->child = fdom_status_agent(d, s, path);
	else
		fdom_inquiry_free(q);
}

void fdom_inquire(struct fdom *d, const struct fdom_node *n)
{
	struct fdom_inquiry *q = &d->exec->inquiry;
	struct fdom_contact *c = fdom_contact(n);
	int e;

	if (q->child || d->now_ms < c->ask_ms || c->paid_ms > d->now_ms + (BURST - 1) * INTERVAL_MS)
		return;
	c->ask_ms = d->now_ms + PAUSE_MS;
	c->paid_ms = MAX(c->paid_ms, d->now_ms) + INTERVAL_MS;
	*q = (struct fdom_inquiry){ .nodeid = n->nodeid, .begun_ms = d->now_ms };
	e = fdom_plan(d, n->nodeid, FENCE_PLAN_RECOVER, &q->fence);
	e = e ? e : fdom_plan(d, n->nodeid, FENCE_PLAN_STATUS, &q->status);
	if (e == -ENOMEM)
		d->error = e;
	ask(d, q, !e && find_method(d, q) ? next_device(q) : NULL);
}

void fdom_inquiry_stop(struct fdom *d)
{
	struct fdom_inquiry *q = &d->exec->inquiry;

	if (q->child && !q->dismissed)
		clu_out_kill(d->out, q->child);
	q->dismissed = true;
}

/* A device that fails gives no evidence. The fencing reports its error. */
bool fdom_inquiry_ended(struct fdom *d, const struct clu_child_end *c)
{
	struct fdom_inquiry *q = &d->exec->inquiry;
	const struct fdom_node *n = fdom_find(d, q->nodeid);
	const struct fence_step *next = NULL;

	if (!q->child || q->child != c->id)
		return false;
	q->child = 0;
	q->step++;
	if (n && !q->dismissed && fence_exited_with(c, 0) && fdom_contact(n)->on_ms <= d->local.channel.overdue.token_at_ms)
		fdom_contact(n)->on_ms = d->now_ms;
	if (n && !q->dismissed && fence_exited_with(c, FDOM_STATUS_OFF) && !(next = next_device(q)))
		fdom_contact(n)->off_ms = q->begun_ms;
	ask(d, q, next);
	return true;
}
