/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Heartbeats (clu_heartbeat.h). The node of an rgmanager that hangs is fenced, as when the daemon dies. */
#include "rg_report_priv.h"

#define PATIENCE_MS 20000u

static bool is_stopping(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (!rg->cluster.svcs[i]->local->inited && !rg->cluster.svcs[i]->gone)
			return true;
	return false;
}

uint64_t rg_alive_deadline(const struct rg *rg)
{
	return !rg->admitted || rg->exiting ? CLU_NEVER : clu_heartbeat_due(&rg->heartbeat, PATIENCE_MS);
}

void rg_say_alive(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_ALIVE, NULL);
	struct clu_buf lists = CLU_BUF_INIT;

	if (rg->now_ms < rg_alive_deadline(rg))
		return;
	rg_slow_here(rg, &lists);
	rg_answered_here(rg, &lists);
	rg_resources_here(rg, &lists);
	clu_heartbeat_sent(&rg->heartbeat, rg->now_ms);
	m.still_stopping = is_stopping(rg);
	rg_send_with(rg, &m, &lists);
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
