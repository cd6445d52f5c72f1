/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When this node begins to take part, and when a new cluster begins to start services. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "clu_votes.h"
#include "rg_report_priv.h"

/* Quorum does not show there that the peer serves nothing. */
static bool is_alone_in_pair(const struct rg *rg)
{
	struct clu_votes votes;

	clu_votes_read(rg->cluster.rm->conf, &votes);
	return votes.two_node && rg->up.n < 2;
}

/* What this node waits for at fenced's before it takes part, NULL for nothing. */
static const char *fence_wait(const struct rg *rg)
{
	if (!rg_rm_has_fencing(rg->cluster.rm, rg->self) && !is_alone_in_pair(rg))
		return NULL;
	if (!rg->fence)
		return "fenced on this node has not answered yet; start fenced if it does not run";
	if (!rg->fence->joined)
		return "it waits for this node to join the fence domain: fence_tool join";
	if (rg->fence->counting && *rg->fence->watchdog)
		return rg->fence->watchdog;
	/* Also when it still speaks of an earlier ring: whoever was lost with that is no victim yet. */
	if (rg_fence_is_behind(rg))
		return "it waits until fenced knows who is missing since quorum came back";
	return rg->fence->n_victims ? "it waits until nobody has to be fenced any more: fence_tool ls tells who" : NULL;
}

/* Told once per reason: nothing starts here meanwhile, and whoever reads the log asks why. Returns whether there is one. */
static bool tell_wait(struct rg *rg, char told[RG_WHY_MAX], const char *wait)
{
	if (wait && strncmp(wait, told, RG_WHY_MAX - 1) != 0)
		rg_note_node(rg, CLU_NOTICE, "rg.wait", rg->self, "joining", "joining", wait);
	snprintf(told, RG_WHY_MAX, "%s", wait ? wait : "");
	return wait != NULL;
}

static bool is_outside_domain(const struct rg *rg, uint32_t nodeid)
{
	return nodeid != rg->self && rg_rm_has_fencing(rg->cluster.rm, nodeid) && !clu_lost_in_domain(rg->fence, nodeid);
}

/* A node with services of which only ccsd knows; 0: none. Nobody fences it when it leaves. */
static uint32_t unmanaged_outside_domain(const struct rg *rg)
{
	for (const uint32_t *id = rg->agreement.unmanaged; id < rg->agreement.unmanaged + rg->agreement.n_unmanaged; id++) {
		const Hawser__FencedNode *n = clu_lost_find_node(rg->fence, rg_node_name(rg, *id));

		if (is_outside_domain(rg, *id) && !rg_is_member(&rg->cluster, *id) && !(n && n->has_services) &&
			!clu_lost_is_off(rg->fence, *id))
			return *id;
	}
	return 0;
}

uint32_t rg_unseen_services(const struct rg *rg)
{
	if (rg->saw_work || !rg->fence || !rg->cluster.rm)
		return 0;
	for (size_t i = 0; i < rg->fence->n_nodes; i++) {
		uint32_t id = rg->fence->nodes[i]->nodeid;
		const struct rg_node *n = rg_node_find(&rg->cluster, id);
		uint64_t left = rg->fence->nodes[i]->left;
		/* A state file may be old, or name only the failed one of a node's services. */
		bool known = (n && (n->ready || n->lost)) || (left && left == rg_left_digest(rg, id));

		/* The end of maintenance mode surveys every member, but passes over a drained node that seems to own nothing. */
		if (rg->cluster.maintenance && n && n->present)
			continue;
		/* Without a fence method nothing could end the wait for a node that is gone for good. */
		if (rg->fence->nodes[i]->has_services && id != rg->self && !known && rg_rm_has_fencing(rg->cluster.rm, id))
			return id;
	}
	return unmanaged_outside_domain(rg);
}

static bool waits_for_unseen(struct rg *rg)
{
	uint32_t id = rg_unseen_services(rg);

	if (id && id != rg->told_unseen)
		rg_note_node(rg, CLU_WARNING, "rg.unseen", id, "", "",
			"services run there that no rgmanager looks after, so none is started; start rgmanager there, or fence that node");
	rg->told_unseen = id;
	/* ccsd withdraws its word when rgmanager starts there, which is before the records come. */
	rg->decisions_ms = id ? 0 : rg->decisions_ms;
	return id != 0;
}

/* A node of the cluster whose cluster.conf the group has not seen through its rgmanager; 0: there is none. */
static uint32_t node_without_member(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->up.n; i++)
		if (!rg_is_member(&rg->cluster, rg->up.id[i]))
			return rg->up.id[i];
	return 0;
}

static bool agreement_overdue(const struct rg *rg)
{
	return rg->agreement_ms && rg->now_ms >= rg->agreement_ms;
}

static void explain_old_conf(const struct rg *rg, char ret[RG_WHY_MAX])
{
	if (rg->conf)
		snprintf(ret, RG_WHY_MAX, "version %" PRIu64 " of cluster.conf; if that lasts, ccsd is missing or hangs on a node",
			rg_missed_version(rg));
	else
		snprintf(ret, RG_WHY_MAX, "ccsd on this node to answer; start ccsd if it does not run");
}

/*
 * This node may have been off during a change of cluster.conf, such as the start of maintenance mode. The nodes cannot agree
 * while one has no working ccsd. That wait ends only if every node has an rgmanager, which brings its own file to the group.
 */
bool rg_conf_wait(const struct rg *rg, char ret[RG_WHY_MAX])
{
	uint32_t id = node_without_member(rg);
	bool pending = !rg->saw_work && rg->agreement.pending;

	if (rg_conf_may_be_old(rg))
		explain_old_conf(rg, ret);
	else if (pending && id)
		snprintf(ret, RG_WHY_MAX,
			"the nodes to agree on cluster.conf; if that lasts, ccsd is missing or hangs on a node: "
			"restart it, or start rgmanager on %s",
			rg_node_name(rg, id));
	else if (pending && !agreement_overdue(rg))
		snprintf(ret, RG_WHY_MAX, "the nodes to agree on cluster.conf, for 10 s at most");
	else
		return false;
	return true;
}

static void time_agreement(struct rg *rg)
{
	if (rg->saw_work || !rg->local_quorate || !rg->agreement.pending || node_without_member(rg)) {
		rg->agreement_ms = 0;
		rg->told_overdue = false;
	} else if (!rg->agreement_ms) {
		rg->agreement_ms = rg->now_ms + RG_AGREEMENT_MS;
	} else if (agreement_overdue(rg) && !rg->told_overdue) {
		rg->told_overdue = true;
		rg_note_node(rg, CLU_WARNING, "rg.wait", rg->self, "joining", "joining",
			"the nodes have not agreed on cluster.conf within 10 s, so the newest version of an rgmanager counts; "
			"ccsd is missing or hangs on a node");
	}
}

static bool waits_for_conf(struct rg *rg)
{
	char what[RG_WHY_MAX] = "", why[RG_WHY_MAX + 16];
	bool waits = rg_conf_wait(rg, what);

	snprintf(why, sizeof(why), "it waits for %s", what);
	return tell_wait(rg, rg->told_conf_wait, waits ? why : NULL);
}

/* On a single node, a disk would cover the files that another service reads. */
static bool needs_two_nodes(const struct rg_cluster *c)
{
	for (struct rg_svc *const *s = c->svcs; s < c->svcs + c->n_svcs; s++)
		for (unsigned i = 0; i < (*s)->n_obstacles; i++)
			if ((*s)->obstacles[i].kind == RG_FILES_COVERED)
				return true;
	return false;
}

const char *rg_why_awaited(const struct rg *rg)
{
	return needs_two_nodes(&rg->cluster) ? "may have to run a service whose files a disk here would cover"
					     : "may know of a disabled or frozen service";
}

/* Another node that has not sent its records; 0: none. Outside of the fence domain, ccsd tells of its services only later. */
static uint32_t node_without_records(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->up.n; i++) {
		const struct rg_node *n = rg_node_find(&rg->cluster, rg->up.id[i]);
		bool unseen = is_outside_domain(rg, rg->up.id[i]);

		if (rg->up.id[i] != rg->self && (!n || !n->present || !n->told) &&
			(rg->cluster.rm->persistent_states || unseen || needs_two_nodes(&rg->cluster)))
			return rg->up.id[i];
	}
	return 0;
}

uint32_t rg_awaited_decisions(const struct rg *rg)
{
	return !rg->saw_work && rg->cluster.rm && rg->now_ms < rg->decisions_ms ? node_without_records(rg) : 0;
}

/* A peer gives quorum before its rgmanager starts. Some nodes run no rgmanager, so the wait is bounded. */
static bool waits_for_decisions(struct rg *rg)
{
	char why[RG_WHY_MAX];

	if (!rg->decisions_ms && !rg->saw_work && node_without_records(rg)) {
		rg->decisions_ms = rg->now_ms + RG_DECISIONS_MS;
		snprintf(why, sizeof(why), "it waits up to 20 s for rgmanager on the other nodes, which %s", rg_why_awaited(rg));
		rg_note_node(rg, CLU_NOTICE, "rg.wait", rg->self, "joining", "joining", why);
	}
	return rg_awaited_decisions(rg) != 0;
}

uint64_t rg_ready_deadline(const struct rg *rg)
{
	uint64_t at = rg->agreement_ms > rg->now_ms ? rg->agreement_ms : CLU_NEVER;

	return rg_awaited_decisions(rg) && rg->decisions_ms < at ? rg->decisions_ms : at;
}

static bool all_inited(const struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg_first_stop_is_due(rg->cluster.svcs[i]))
			return false;
	return true;
}

static void note_progress(struct rg *rg)
{
	rg->init_done = rg->init_done || all_inited(rg);
	for (unsigned i = 0; i < rg->cluster.n_nodes && rg->cluster.go && !rg->saw_work; i++)
		rg->saw_work = rg->cluster.nodes[i].ready;
}

/* A node that regains quorum gets ready without first stops. What has failed to stop before may still be active then. */
static bool keeps(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_local *l = s->local;

	if (s->state == RG_FAILED && !s->noted && rg_may_hold_tree(l))
		return true;
	return l->inherited || (l->active && rg_is_left_alone(s) && s->owner == rg->self);
}

/*
 * This node takes part when it has the cluster's configuration, belongs to a quorate
 * cluster and to the fence domain, nobody waits to be fenced (a daemon that is
 * new here would not know whose services that concerns), everything was
 * stopped here once, and no services run where the group does not know of them.
 */
void rg_say_ready(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_READY, NULL);
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct clu_buf lists = CLU_BUF_INIT;

	if (!rg->admitted || !rg->cluster.rm)
		return;
	note_progress(rg);
	time_agreement(rg);
	if (!rg->local_quorate)
		rg->decisions_ms = 0;
	if (rg->ready_sent || rg->shutdown || !rg->local_quorate || tell_wait(rg, rg->told_wait, fence_wait(rg)))
		return;
	/* The others must have heard of our quorum, and not count us in already. */
	if (!me || me->quorum != 2 || me->ready || rg_probes_pending(rg) || rg->answers_under_way || rg_hands_off(&rg->cluster) ||
		rg_handback_holds_ready(rg) || waits_for_conf(rg) || !all_inited(rg) || waits_for_unseen(rg) ||
		waits_for_decisions(rg))
		return;
	m.version = rg->cluster.version;
	m.number = rg->cluster.survey;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (s->local->init_failed && !s->gone)
			clu_pb_add_text(&lists, CLU_PB_FIELD(rg_message, failed), s->name);
		if (keeps(rg, s))
			clu_pb_add_text(&lists, CLU_PB_FIELD(rg_message, inherits), s->name);
	}
	rg->ready_sent = true;
	rg_send_with(rg, &m, &lists);
}

/* At the start of a cluster, members that are just getting ready are waited for: services then begin where they belong. */
void rg_say_go(struct rg *rg)
{
	Hawser__RgMessage m = rg_message(RG_M_GO, NULL);

	if (rg->cluster.go || !rg->admitted || !rg_may_start(&rg->cluster) || !rg_all_told(rg)) {
		rg->go_since_ms = 0;
		return;
	}
	if (!rg->go_since_ms)
		rg->go_since_ms = rg->now_ms;
	if (rg->now_ms < rg->go_since_ms + RG_SETTLE_MS)
		return;
	rg->go_since_ms = rg->now_ms;
	rg_send(rg, &m);
}

uint64_t rg_go_deadline(const struct rg *rg)
{
	return rg->go_since_ms ? rg->go_since_ms + RG_SETTLE_MS : CLU_NEVER;
}
