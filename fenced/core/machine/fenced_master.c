/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What follows from each replicated change: the master, victims without a fencer, and victims that have returned. */
#include "fenced_machine_priv.h"

/* A fencing member that is no member any more: its victims wait for the next one. */
static void orphans(struct fdom *d)
{
	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		struct fdom_node *n = &d->domain.nodes[i];
		struct fdom_node *f = n->v.state == FDOM_V_FENCING ? fdom_edit(d, n->v.fencer) : NULL;

		if (n->v.state != FDOM_V_FENCING || (f && f->member))
			continue;
		fdom_victim_apply(d, n, FDOM_E_FENCER_LOST, "the member that ran its fence agent is none any more");
		n->local->v.delay.kind = FDOM_DELAY_NONE;
		n->local->v.begun = false;
		n->local->v.success.how = FDOM_H_NONE;
	}
}

/*
 * A victim that is back and harmless need not be fenced; but an agent that runs already may cut it off whatever
 * we do now. So its end is waited for: else the node would be lost a second time, and be a victim again.
 */
static void returned(struct fdom *d)
{
	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		struct fdom_node *n = &d->domain.nodes[i];
		struct fdom_done done = { .how = FDOM_H_MEMBER, .master = n->nodeid, .done_us = d->wall_us };

		if (fdom_is_harmless(&d->domain, n) && n->v.state != FDOM_V_FENCING)
			fdom_storage_release(d, n, &done);
	}
}

static void complete_update(struct fdom *d, bool has_members)
{
	bool complete = has_members;

	for (unsigned i = 0; i < d->domain.n_nodes && complete && !d->domain.complete; i++)
		complete = d->domain.nodes[i].v.state == FDOM_V_NONE || d->domain.nodes[i].v.reason != FDOM_R_STARTUP;
	if (complete != d->domain.complete)
		d->changed = true;
	d->domain.complete = complete;
}

/* The master may be the one member that cannot reach a device. It hands over when it has failed at each victim that it tried. */
static void pass_on(struct fdom *d)
{
	uint32_t next = 0;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		if (fdom_passes_on(&d->domain, n))
			next = fdom_next_member(&d->domain, d->domain.master);
		else if (n->v.state == FDOM_V_FENCING || n->v.state == FDOM_V_FAILED)
			return;
	}
	if (!next)
		return;
	clu_out_note(d->out, CLU_DEBUG, "fdom.master", "domain", fdom_name(d, d->domain.master), fdom_name(d, next),
		"the attempts have failed; the next member tries", "nodeid=%u", next);
	d->domain.master = next;
	d->changed = true;
}

/*
 * Pure function of the replicated state, evaluated after each replicated
 * change. While there are victims a master that is still a member stays: a
 * newcomer with a lower id could otherwise start an agent beside the one that
 * the old master has just started.
 */
void fdom_master_update(struct fdom *d)
{
	struct fdom_node *old = fdom_edit(d, d->domain.master);
	uint32_t lowest = 0;

	orphans(d);
	returned(d);
	for (unsigned i = 0; i < d->domain.n_nodes && !lowest; i++)
		if (d->domain.nodes[i].member)
			lowest = d->domain.nodes[i].nodeid;
	complete_update(d, lowest != 0);
	fdom_pair_members(d, lowest);
	if (old && old->member && fdom_victim_count(&d->domain)) {
		pass_on(d);
		return;
	}
	if (lowest == d->domain.master)
		return;
	clu_out_note(d->out, CLU_INFO, "fdom.master", "domain", d->domain.master ? fdom_name(d, d->domain.master) : "none",
		lowest ? fdom_name(d, lowest) : "none", "lowest node id of the fence domain",
		"nodeid=%u", lowest);
	if (old && old->present && old->v.state != FDOM_V_NONE)
		fdom_yield_begin(d, old);
	if (!d->domain.master)
		d->local.created_ms = d->now_ms;
	d->domain.master = lowest;
	d->changed = true;
	/* The next one starts anew, without what is left of the old one's pauses. */
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].v.state == FDOM_V_FAILED)
			d->domain.nodes[i].local->v.delay.kind = FDOM_DELAY_NONE;
}
