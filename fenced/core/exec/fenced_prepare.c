/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The fencing of a silent node is prepared while corosync still decides. The node that would be the master starts the first
 * agent gated: the agent logs in to the power device, and waits. Only fenced_run.c opens the gate, in the step in which it
 * would otherwise start that agent. A sign sends no message and changes no replicated state.
 */
#include <limits.h>
#include <string.h>

#include "clu_fence_reason.h"
#include "fenced_exec_priv.h"

#define LONGEST_MS 30000u /* half the time after which a BMC ends an idle session */
#define LINGER_MS 3000u /* a sign ends with the new ring, a moment before the decision */

static bool is_silent(const struct fdom *d, uint32_t nodeid)
{
	for (unsigned i = 0; i < d->local.n_silent; i++)
		if (d->local.silent[i] == nodeid)
			return true;
	return false;
}

static struct fdom_prepared *prepared_for(struct fdom *d, uint32_t nodeid)
{
	for (unsigned i = 0; i < d->exec->n_prepared; i++)
		if (d->exec->prepared[i].nodeid == nodeid)
			return &d->exec->prepared[i];
	return NULL;
}

static bool would_be_master(const struct fdom *d)
{
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].member && !is_silent(d, d->domain.nodes[i].nodeid))
			return d->domain.nodes[i].nodeid == d->self;
	return false;
}

static void start_gated(struct fdom *d, uint32_t nodeid, const struct fence_step *s)
{
	char path[PATH_MAX];
	const char *argv[] = { path, "--gated", NULL };
	struct clu_run run = { .argv = argv, .env = s->env, .deadline_ms = s->deadline_ms, .gated = true };
	uint32_t wait_ms = s->deadline_ms / 2 < LONGEST_MS ? s->deadline_ms / 2 : LONGEST_MS;

	if (s->error || s->delayed || !s->cuts || d->opt.find_agent(s->agent, d->settings.agent_path, path, sizeof(path)) < 0 ||
		!d->opt.can_prepare(path))
		return;
	run.id = d->exec->next_child++;
	run.input = s->input;
	run.input_len = s->input_len + 1; /* the zero byte ends the parameters */
	clu_out_run(d->out, &run);
	d->exec->prepared[d->exec->n_prepared++] = (struct fdom_prepared){ nodeid, run.id, d->now_ms + wait_ms };
	clu_out_note(d->out, CLU_INFO, "fdom.prepare", fdom_name(d, nodeid), "", "prepared",
		"the node is silent: its fence agent logs in, and switches nothing yet", "device=%s", s->device);
}

void fdom_prepare(struct fdom *d, uint32_t nodeid)
{
	struct fence_plan *plan = NULL;

	if (!d->opt.can_prepare || !d->conf || !d->local.ring.quorate || d->local.leave.wanted || d->settings.timing.post_fail_s)
		return;
	/* A plan that cannot be built is reported by the fencing itself. */
	if (prepared_for(d, nodeid) || d->exec->n_prepared == CLU_MAX_NODES ||
		fdom_plan(d, nodeid, FENCE_PLAN_RECOVER, &plan) < 0)
		return;
	if (plan->n_methods && !plan->methods[0].error)
		start_gated(d, nodeid, &plan->methods[0].steps[0]);
	fence_plan_free(plan);
}

/* Only members count. A node that misses most members is the one that is cut off, and has nothing to prepare. */
static void take_sign(struct fdom *d, const struct clu_device *sign)
{
	unsigned members = 0;

	d->changed |= d->local.n_silent != 0;
	d->local.n_silent = 0;
	for (size_t i = 0; i < sign->len / sizeof(uint32_t) && i < CLU_MAX_NODES; i++) {
		const struct fdom_node *n;
		uint32_t nodeid;

		memcpy(&nodeid, (const char *)sign->data + i * sizeof(nodeid), sizeof(nodeid));
		n = fdom_find(d, nodeid);
		if (n && n->member && nodeid != d->self)
			d->local.silent[d->local.n_silent++] = nodeid;
	}
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		members += d->domain.nodes[i].member;
	fdom_outage_silence(d, 2 * d->local.n_silent > members);
	if (2 * d->local.n_silent > members)
		d->local.n_silent = 0;
	d->changed |= d->local.n_silent != 0;
}

void fdom_on_silent(struct fdom *d, const struct clu_device *sign)
{
	d->local.last_token_ms = sign->id;
	take_sign(d, sign);
	/* Without a silent member, it may be the token of a new ring that lacks the peer. */
	if (d->local.n_silent)
		fdom_pair_token_seen(d, sign->id);
	for (struct fdom_prepared *p = d->exec->prepared; p < d->exec->prepared + d->exec->n_prepared; p++)
		if (!is_silent(d, p->nodeid) && p->until_ms != CLU_NEVER && p->until_ms > d->now_ms + LINGER_MS)
			p->until_ms = d->now_ms + LINGER_MS;
	if (!would_be_master(d))
		return;
	for (unsigned i = 0; i < d->local.n_silent; i++)
		fdom_prepare(d, d->local.silent[i]);
}

uint64_t fdom_prepared_open(struct fdom *d, const struct fdom_run *r)
{
	struct fdom_prepared *p = prepared_for(d, r->nodeid);
	uint64_t child;

	if (!p || p->until_ms == CLU_NEVER || r->method || r->step || r->plan->conf != d->conf)
		return 0;
	child = p->child;
	*p = d->exec->prepared[--d->exec->n_prepared];
	clu_out_gate(d->out, child, true);
	clu_out_note(d->out, CLU_INFO, "fdom.prepare", fdom_name(d, r->nodeid), "prepared", "used",
		"the fencing is decided: the waiting fence agent acts", NULL);
	return child;
}

bool fdom_prepared_ended(struct fdom *d, const struct clu_child_end *c)
{
	for (struct fdom_prepared *p = d->exec->prepared; p < d->exec->prepared + d->exec->n_prepared; p++) {
		char text[FDOM_TEXT];

		if (p->child != c->id)
			continue;
		fence_reason(NULL, c, text, sizeof(text));
		if (p->until_ms != CLU_NEVER)
			clu_out_note(d->out, CLU_WARNING, "fdom.prepare", fdom_name(d, p->nodeid), "prepared", "failed",
				text, NULL);
		*p = d->exec->prepared[--d->exec->n_prepared];
		return true;
	}
	return false;
}

void fdom_prepared_dismiss(struct fdom *d, const char *why)
{
	for (struct fdom_prepared *p = d->exec->prepared; p < d->exec->prepared + d->exec->n_prepared; p++) {
		if (p->until_ms == CLU_NEVER || (!why && p->until_ms > d->now_ms))
			continue;
		p->until_ms = CLU_NEVER;
		clu_out_gate(d->out, p->child, false);
		clu_out_note(d->out, CLU_INFO, "fdom.prepare", fdom_name(d, p->nodeid), "prepared", "dismissed",
			why ? why : "no fencing was decided", NULL);
	}
}

uint64_t fdom_prepared_deadline(const struct fdom *d)
{
	uint64_t first = CLU_NEVER;

	for (unsigned i = 0; i < d->exec->n_prepared; i++)
		if (d->exec->prepared[i].until_ms < first)
			first = d->exec->prepared[i].until_ms;
	return first;
}
