/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Heartbeats (clu_heartbeat.h). The node of an rgmanager that hangs is fenced, as when the daemon dies. */
#include "rg_report_priv.h"

#define PATIENCE_MS 20000u
#define MAX_SLOW 32u /* agents that one word names */

static bool is_stopping(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (!rg->cluster.svcs[i]->local->inited && !rg->cluster.svcs[i]->gone)
			return true;
	return false;
}

static uint64_t due_ms(const struct rg *rg)
{
	return !rg->admitted || rg->exiting ? CLU_NEVER : clu_heartbeat_due(&rg->heartbeat, PATIENCE_MS);
}

void rg_say_alive(struct rg *rg)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	struct rg_slow_word slow[MAX_SLOW];
	Hawser__RgSlow *list[MAX_SLOW];
	struct rg_answered_word answered[RG_MAX_ANSWERED];
	Hawser__RgAnswered *answered_list[RG_MAX_ANSWERED];
	struct rg_resources_word resources;

	if (rg->now_ms < due_ms(rg))
		return;
	m.n_slow = rg_slow_here(rg, slow, MAX_SLOW);
	m.slow = list;
	for (size_t i = 0; i < m.n_slow; i++)
		list[i] = slow[i].p;
	m.n_answered = rg_answered_here(rg, answered, RG_MAX_ANSWERED);
	m.answered = answered_list;
	for (size_t i = 0; i < m.n_answered; i++)
		answered_list[i] = answered[i].p;
	rg_resources_here(rg, &resources, &m);
	clu_heartbeat_sent(&rg->heartbeat, rg->now_ms);
	m.kind = RG_M_ALIVE;
	m.still_stopping = is_stopping(rg);
	rg_send(rg, &m);
}

uint64_t rg_alive_deadline(const struct rg *rg)
{
	return due_ms(rg);
}

void rg_apply_alive(struct rg *rg, struct rg_node *from, const Hawser__RgMessage *m)
{
	rg_apply_slow(rg, from->nodeid, m);
	rg_apply_answered(rg, from->nodeid, m);
	rg_apply_resources(rg, m);
	/* It came back from somewhere, and still stops what it had: that may take long, and is no fault of its own. */
	if (m->still_stopping && from->lost &&
		rg_peer(rg, from)->ask_ms < rg->now_ms + RG_ASK_FENCE_MS)
		rg_peer(rg, from)->ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
	if (from->nodeid != rg->self)
		return;
	rg->heartbeat.under_way = false;
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		if (rg->cluster.nodes[i].present && &rg->cluster.nodes[i] != from)
			rg->peers[i].silent++;
}
