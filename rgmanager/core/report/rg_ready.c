/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When this node begins to take part, and when a new cluster begins to start services. */
#include <errno.h>
#include <stdlib.h>

#include "rg_report_priv.h"

/* What this node waits for at fenced's before it takes part, NULL for nothing. */
static const char *fence_wait(const struct rg *rg)
{
	if (!rg_rm_has_fencing(rg->cluster.rm, rg->self))
		return NULL;
	if (!rg->fence)
		return "fenced on this node has not answered yet; start fenced if it does not run";
	if (!rg->fence->joined)
		return "it waits for this node to join the fence domain: fence_tool join";
	if (rg->fence->counting && *rg->fence->watchdog)
		return rg->fence->watchdog;
	/* Also when it still speaks of an earlier ring: whoever was lost with that is no victim yet. */
	if (rg->fence->counting || (rg->fence->quorum_seq &&
					   (rg->fence->quorum_seq < rg->quorum_ring.seq ||
						   rg->fence->quorum_seq < rg->view_ring.seq)))
		return "it waits until fenced knows who is missing since quorum came back";
	return rg->fence->n_victims ? "it waits until nobody has to be fenced any more: fence_tool ls tells who" : NULL;
}

static bool fence_settled(struct rg *rg)
{
	const char *wait = fence_wait(rg);

	/* Told once per reason: nothing starts here meanwhile, and whoever reads the log asks why. */
	if (wait && wait != rg->told_wait)
		rg_note_node(rg, CLU_NOTICE, "rg.wait", rg->self, "joining", "joining", wait);
	rg->told_wait = wait;
	return !wait;
}

/*
 * This node takes part when it knows its configuration, belongs to a quorate
 * cluster and to the fence domain, nobody waits to be fenced (a daemon that is
 * new here would not know whose services that concerns), and everything was
 * stopped here once.
 */
void rg_say_ready(struct rg *rg)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);

	if (!rg->admitted || !rg->cluster.rm || rg->ready_sent || rg->shutdown || !rg->local_quorate || !fence_settled(rg))
		return;
	/* The others must have heard of our quorum, and not count us in already. */
	if (!me || me->quorum != 2 || me->ready || rg_health_pending(rg) || rg_hands_off(&rg->cluster) ||
		rg_survey_holds_ready(rg))
		return;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (!rg->cluster.svcs[i]->local->inited && !rg->cluster.svcs[i]->gone)
			return;
	m.kind = RG_M_READY;
	m.version = rg->cluster.version;
	m.number = rg->cluster.survey;
	m.failed = calloc(2 * rg->cluster.n_svcs + 1, sizeof(*m.failed));
	if (!m.failed) {
		rg->error = -ENOMEM;
		return;
	}
	m.inherits = m.failed + rg->cluster.n_svcs;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->init_failed && !s->gone)
			m.failed[m.n_failed++] = s->name;
		if (s->local->inherited || (s->local->active && rg_is_left_alone(s) && s->owner == rg->self))
			m.inherits[m.n_inherits++] = s->name;
	}
	rg->ready_sent = true;
	rg_send(rg, &m);
	free(m.failed);
}

/* At the start of a cluster, members that are just getting ready are waited for: services then begin where they belong. */
void rg_say_go(struct rg *rg)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

	if (rg->cluster.go || !rg->admitted || !rg_may_start(&rg->cluster) || !rg_all_told(rg)) {
		rg->go_since_ms = 0;
		return;
	}
	if (!rg->go_since_ms)
		rg->go_since_ms = rg->now_ms;
	if (rg->now_ms < rg->go_since_ms + RG_SETTLE_MS)
		return;
	rg->go_since_ms = rg->now_ms;
	m.kind = RG_M_GO;
	rg_send(rg, &m);
}

uint64_t rg_go_deadline(const struct rg *rg)
{
	return rg->go_since_ms ? rg->go_since_ms + RG_SETTLE_MS : CLU_NEVER;
}
