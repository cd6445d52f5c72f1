/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a victim reports of itself. Beside a fencing and an operator, only this report releases it (S2, fenced_return.c).
 *
 * No other node can know it: a node may leave the ring, or get a new corosync and a new fenced, while its programs write on.
 * The report names the number of the failure, so the node has looked after it learned of that failure. It stays true, since
 * rgmanager and dlmd start nothing on a node that is back before it has joined the domain.
 */
#include "fenced_machine_priv.h"

#define LOOK_MS 500
#define RELEASE_MS 2000 /* for the last service's lock space and import to follow it */

/* The node has done nothing since its boot, or since its orderly leave if it was only missing. */
static bool is_restarted(const struct fdom *d, const struct fdom_node *self)
{
	if (d->local.stateful || d->local.report.abandoned)
		return false;
	return self->boot != d->opt.boot || self->v.reason == FDOM_R_STARTUP || self->v.reason == FDOM_R_ABSENT;
}

static bool has_fabric_method(const struct fdom *d)
{
	struct fence_plan *plan = NULL;
	unsigned cuts = 0;

	if (!d->conf || fence_plan_build(d->conf, fdom_name(d, d->self), FENCE_PLAN_FENCE, FENCE_AGENT_TIMEOUT_S, &plan) < 0)
		return true;
	for (unsigned i = 0; i < plan->n_methods; i++)
		cuts |= plan->methods[i].cuts;
	fence_plan_free(plan);
	return cuts & FENCE_CUTS_FABRIC;
}

/* Why no stop would release this node; NULL: one would. Only the start of fenced unfences a node. */
static const char *why_stop_is_no_use(const struct fdom *d, const struct fdom_node *self)
{
	if (!d->opt.holdings)
		return "it cannot verify a stop";
	if (!d->local.stateful)
		return NULL;
	if (self->v.reason == FDOM_R_REQUEST)
		return "its fencing was asked for";
	if (self->v.reason == FDOM_R_MERGE && self->done.how != FDOM_H_NONE && self->done.how != FDOM_H_MEMBER)
		return "it was declared fenced";
	return self->v.fencer && has_fabric_method(d) ? "it may have been cut off from its storage" : NULL;
}

static const char *holding_text(unsigned holdings)
{
	if (holdings & FDOM_HOLDS_KERNEL_LOCKS)
		return "it uses the kernel's lock manager";
	if (holdings & FDOM_HOLDS_SERVICE)
		return "a service may be active there";
	return holdings & FDOM_HOLDS_LOCKSPACE ? "it is in a lock space" : "it has a GNBD import";
}

/* rgmanager stops all but frozen and failed services after a split. A pair's node keeps its quorum, and may serve on. */
static bool is_stopping(const struct fdom *d, unsigned holdings)
{
	const struct fdom_self_report *r = &d->local.report;

	if (!d->local.stateful || !fdom_is_held(d) || d->local.pair.on || d->local.services.left ||
		holdings & FDOM_HOLDS_KERNEL_LOCKS)
		return false;
	return r->serving_ms && d->now_ms < r->serving_ms + RELEASE_MS && d->now_ms < r->merged_ms + FDOM_STOP_MS;
}

static enum fdom_report look(struct fdom *d, const struct fdom_node *self, const char **why)
{
	unsigned holdings;

	*why = d->local.report.requested ? "its fencing was asked for" : NULL;
	if (!*why && is_restarted(d, self))
		return FDOM_REPORT_RESTARTED;
	*why = *why ? *why : why_stop_is_no_use(d, self);
	if (*why)
		return FDOM_REPORT_BUSY;
	d->local.report.look_ms = d->now_ms + LOOK_MS;
	holdings = d->opt.holdings(d->opt.holdings_ctx);
	if (d->local.stateful && d->local.services.count)
		holdings |= FDOM_HOLDS_SERVICE;
	if (!holdings)
		return FDOM_REPORT_STOPPED;
	if (holdings & FDOM_HOLDS_SERVICE)
		d->local.report.serving_ms = d->now_ms;
	*why = holding_text(holdings);
	return self->v.report != FDOM_REPORT_BUSY && is_stopping(d, holdings) ? FDOM_REPORT_STOPPING : FDOM_REPORT_BUSY;
}

void fdom_report_progress(struct fdom *d)
{
	const struct fdom_node *self = fdom_find(d, d->self);
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;
	const char *why;

	d->local.report.look_ms = 0;
	if (!d->local.admitted || d->local.ring.view_due || d->domain.proto < FDOM_PROTO_REPORT || d->local.report.under_way ||
		!self || self->v.state == FDOM_V_NONE)
		return;
	m.report = look(d, self, &why);
	if (m.report == self->v.report)
		return;
	/* The count that the domain has kept from the daemon before this one is outdated. */
	d->local.services.known |= m.report == FDOM_REPORT_STOPPED;
	/* Frozen services outlive an orderly leave. The others must know of them before they stop waiting for this node. */
	if (m.report == FDOM_REPORT_RESTARTED)
		fdom_services_at_join(d, &m);
	m.kind = HAWSER__FDOM_KIND__FDOM_REPORT;
	m.victim_seq = self->v.seq;
	m.boot = d->opt.boot;
	m.merged = d->local.report.merged;
	m.stateful = d->local.stateful;
	m.why = (char *)(why ? why : "");
	fdom_send(d, &m);
	d->local.report.under_way = true;
}

void fdom_report_merged(struct fdom *d)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	if (d->local.stateful)
		clu_out_note(d->out, CLU_WARNING, "fdom.merged", fdom_name(d, d->self), "", "",
			"this node was cut off from the others; they will fence it unless it has stopped everything", NULL);
	else
		clu_out_note(d->out, CLU_NOTICE, "fdom.merged", fdom_name(d, d->self), "", "",
			"this node joined the others' fence domain; it had done nothing yet", NULL);
	d->local.report.merged = true;
	d->local.report.merged_ms = d->now_ms;
	m.kind = HAWSER__FDOM_KIND__FDOM_HISTORY;
	m.nodeid = d->self;
	m.stateful = d->local.stateful;
	m.boot = d->opt.boot;
	m.victim_seq = d->local.report.highest_seq;
	m.done_us = d->wall_us;
	fdom_send(d, &m);
	fdom_manual_progress(d); /* before the report, which may complete the domain */
	fdom_report_progress(d);
	if (d->local.join.wanted && !d->local.stateful)
		fdom_send_join(d, 0);
}
