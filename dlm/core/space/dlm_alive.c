/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Heartbeats. A dlmd that hangs stays a member of the group, and every resource that it masters waits for it. So while any
 * lock space exists, each dlmd sends a heartbeat, and the node of a member that sends nothing is fenced.
 */
#include "dlm_space.h"

#define PATIENCE_MS 15000u

static bool any_space(const struct dlm *d)
{
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (sp->members.n)
			return true;
	return false;
}

uint64_t dlm_alive_due(const struct dlm *d)
{
	if (!d->admitted || d->leaving || d->opt.no_heartbeats || !any_space(d))
		return CLU_NEVER;
	return clu_heartbeat_due(&d->heartbeat, PATIENCE_MS);
}

void dlm_alive_timer(struct dlm *d)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	if (d->now_ms < dlm_alive_due(d))
		return;
	m.kind = HAWSER__DLM_KIND__DLM_ALIVE;
	dlm_send(d, &m);
	clu_heartbeat_sent(&d->heartbeat, d->now_ms);
}

/* Any dlmd may ask: the lowest one can be the one that hangs. fenced fences a victim once, and only with quorum. */
static void ask_fencing(struct dlm *d, const struct dlm_node *n)
{
	if (!d->quorate || clu_lost_victim(d->fence, n->nodeid))
		return;
	clu_out_note(d->out, CLU_ERR, "dlm.hangs", dlm_node_name(d, n->nodeid), "member", "hangs",
		"its dlmd sends no heartbeat, and lock spaces wait for it: the node is fenced", "seconds=%u",
		dlm_silent_seconds(n));
	clu_out_fence(d->out, n->nodeid, "its dlmd hangs, and lock spaces wait for it");
}

static void count_silence(struct dlm *d)
{
	for (struct dlm_node *n = d->nodes; n < d->nodes + d->n_nodes; n++) {
		if (n->nodeid == d->self || !dlm_in_some_space(d, n->nodeid))
			n->silent = 0;
		else if (++n->silent >= CLU_HEARTBEAT_HANGS)
			ask_fencing(d, n);
	}
}

void dlm_alive_message(struct dlm *d, uint32_t from, bool heartbeat)
{
	struct dlm_node *n = dlm_node_find(d, from);

	if (!n)
		return;
	n->silent = 0;
	if (!heartbeat || from != d->self)
		return;
	d->heartbeat.under_way = false;
	count_silence(d);
	dlm_admin_view(d);
}
