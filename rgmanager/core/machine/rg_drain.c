/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drained nodes: an operator wants no service there. None is started on such a node, and what runs there moves to another
 * one that its failover domain allows; where there is none, it runs on. The set is replicated, and stands on the disk of
 * every member (rg_ledger_file.c) with the number of its last change, so that the newest one counts after all have been down.
 */
#include <stdio.h>

#include "rg_machine_priv.h"

bool rg_apply_drain(struct rg *rg, uint32_t nodeid, bool drain)
{
	struct rg_node *n = rg->cluster.rm && clu_conf_node_name(rg->cluster.rm->conf, nodeid) ? rg_node_get(rg, nodeid) : NULL;

	if (!n)
		return false;
	if (n->drained == drain)
		return true;
	n->drained = drain;
	rg->cluster.drains++;
	rg_note_node(rg, CLU_NOTICE, "rg.drained", nodeid, drain ? "" : "drained", drain ? "drained" : "",
		"asked for by an operator");
	/* As when it joins. */
	if (!drain && rg_takes_part(n)) {
		for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
			rg_obstacles_drop(rg->cluster.svcs[i], nodeid, RG_START_HAS_FAILED);
		rg_arm_all(rg);
		rg_failback(rg, nodeid);
	}
	return true;
}

void rg_drain_told(struct rg *rg, const Hawser__RgMessage *m)
{
	if (m->drains <= rg->cluster.drains)
		return;
	rg->cluster.drains = m->drains;
	for (struct rg_svc **s = rg->cluster.svcs; s < rg->cluster.svcs + rg->cluster.n_svcs; s++)
		(*s)->hides_data = (*s)->owner || (*s)->last_owner ? (*s)->hides_data : 0; /* else an older file has said so */
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		rg->cluster.nodes[i].drained = false;
	for (size_t i = 0; i < m->n_drained; i++) {
		struct rg_node *n = rg_node_get(rg, m->drained[i]);

		if (n)
			n->drained = true;
	}
}

bool rg_drain_moves(struct rg *rg, struct rg_svc *s)
{
	char why[RG_WHY_MAX];
	uint32_t node;

	if (s->state != RG_STARTED || s->req_verb || !rg_is_drained(&rg->cluster, s->owner))
		return false;
	node = rg_choose(&rg->cluster, s, NULL, NULL);
	if (!node || rg_is_pinned(&rg->cluster, s))
		return false;
	if (!rg_answers_are_fresh(rg, s))
		return true;
	snprintf(why, sizeof(why), "%s is drained", rg_node_name(rg, s->owner));
	if (rg_migrate(rg, s, node, why))
		return true;
	rg_svc_stop(rg, s, RG_W_RELOCATE, why);
	rg_route_aim(s, node);
	return true;
}
