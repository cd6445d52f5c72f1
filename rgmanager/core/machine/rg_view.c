/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Members: who is ready, who is lost, and who is known to be fenced. */
#include <stdio.h>

#include "rg_machine_priv.h"
#include "rg_v7.h"

/* Or may, by a migration whose end is not known. */
static bool owns_something(const struct rg *rg, uint32_t nodeid)
{
	for (struct rg_svc *const *s = rg->cluster.svcs; s < rg->cluster.svcs + rg->cluster.n_svcs; s++)
		if (((*s)->owner == nodeid && rg_state_active((*s)->state)) || (*s)->moving == nodeid)
			return true;
	return false;
}

static void set_lost(struct rg *rg, struct rg_node *n, enum clu_left how)
{
	n->lost = true;
	n->lost_how = how;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg_may_be_active_on(rg->cluster.svcs[i], n->nodeid))
			rg_ledger_apply(rg->cluster.svcs[i], n->nodeid, RG_L_NODE_LOST);
}

static void settled(struct rg *rg, struct rg_node *n, const char *to, const char *why)
{
	n->lost = false;
	if (!n->answers)
		rg_answers_void(rg, n, true);
	rg_peer(rg, n)->ask_ms = 0;
	rg_move_settled(rg, n->nodeid);
	if (!n->present)
		rg_event_node(rg, n->nodeid, false, true);
	rg_note_node(rg, CLU_NOTICE, "rg.fenced", n->nodeid, "lost", to, why);
	rg_stop_failures_end(rg, n->nodeid, true);
}

static void fenced(struct rg *rg, struct rg_node *n, const char *how)
{
	char why[RG_WHY_MAX];

	snprintf(why, sizeof(why), "confirmed by fenced (%s)", how);
	settled(rg, n, "fenced", why);
	n->left_behind = false;
	rg_left_over(rg, n, NULL);
}

void rg_came_back_stopped(struct rg *rg, struct rg_node *n, const Hawser__RgMessage *m)
{
	n->left_behind = false;
	rg_left_over(rg, n, m);
	if (n->lost)
		settled(rg, n, "ready", "its rgmanager came back and has stopped every service there");
	rg_stop_failures_end(rg, n->nodeid, false);
}

/* By itself it deals with the members of its domain only, with any other node when it is asked. */
bool rg_fenced_will_deal(const struct rg *rg, uint32_t nodeid)
{
	return !rg->fence || clu_lost_in_domain(rg->fence, nodeid) || clu_lost_victim(rg->fence, nodeid);
}

/*
 * What only this group knows is forgotten when its last member dies, so fenced hears of any other lost machine at once.
 * One that is back in corosync may have been released by fenced already, and rejoins this group a moment later.
 */
bool rg_fence_request_may_wait(const struct rg *rg, uint32_t nodeid)
{
	return rg_fenced_will_deal(rg, nodeid) || rg_ids_has(&rg->up, nodeid);
}

/*
 * A machine that is gone may have seen the last messages alone, so it counts as
 * lost whatever it owned, and also if it did not take part yet: where both halves of
 * a split are quorate (two_node), it may do so by now. Of a process that died on a machine that lives, the
 * others have seen everything: it is lost only if services were left behind.
 */
static void lost(struct rg *rg, struct rg_node *n, enum clu_left how, bool was_here)
{
	bool owner = owns_something(rg, n->nodeid);

	if (n->lost && n->fenced_here) {
		fenced(rg, n, "before it left again");
		return;
	}
	if (n->lost || (how == CLU_LEFT_PROCESS ? !owner : !was_here && !owner))
		return;
	set_lost(rg, n, how);
	rg_peer(rg, n)->ask_ms = rg->now_ms;
	if (how == CLU_LEFT_NODE && rg_fence_request_may_wait(rg, n->nodeid))
		rg_peer(rg, n)->ask_ms += RG_ASK_FENCE_MS;
	rg_note_node(rg, CLU_WARNING, "rg.lost", n->nodeid, "member", "lost",
		how == CLU_LEFT_NODE ? "its machine or corosync failed" : "its rgmanager died and left services behind");
	if (n->fenced_here)
		fenced(rg, n, "before its loss was noticed here");
}

static void member_left(struct rg *rg, const struct clu_member_left *l, const struct clu_ring *ring)
{
	struct rg_node *n = rg_node_get(rg, l->nodeid);
	bool was_here;

	if (!n)
		return;
	was_here = n->present;
	n->present = n->ready = n->leaving = n->confirmed = n->told = false;
	n->failing = n->wavering = 0;
	n->quorum = 0;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		rg_ids_del(&s->init_wait, l->nodeid);
		if (rg_has(&rg->cluster, RG_F_LEDGER) && s->home != l->nodeid) /* a failed start says nothing of its next boot */
			rg_route_allow(s, l->nodeid);
		if (s->moving == l->nodeid)
			rg_ledger_apply(s, l->nodeid, RG_L_NODE_LOST);
	}
	rg_event_node(rg, n->nodeid, false,
		l->how == CLU_LEFT_CLEAN || (l->how == CLU_LEFT_PROCESS && !owns_something(rg, n->nodeid)));
	if (l->how == CLU_LEFT_CLEAN) {
		n->left_behind = n->left_behind || owns_something(rg, n->nodeid);
		rg_note_node(rg, CLU_INFO, "rg.member", n->nodeid, "member", "left",
			n->left_behind ? "its rgmanager ended in order; frozen services of it run on there" : "its rgmanager ended in order");
		return;
	}
	lost(rg, n, l->how, was_here);
	n->fenced_here = false;
	if (l->how == CLU_LEFT_NODE) {
		rg_ids_add(&rg->quorum_waits, l->nodeid);
		rg->loss_ring = *ring;
	}
}

/* Requests whose asked node has gone are nobody's any more: their tool has seen its connection break. */
static void drop_requests_of(struct rg *rg, uint32_t nodeid)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->req_verb && rg->cluster.svcs[i]->req_node == nodeid) {
			rg->cluster.svcs[i]->req_node = 0;
			rg->cluster.svcs[i]->req_ticket = 0;
		}
}

void rg_proto_view(struct rg *rg, uint32_t version)
{
	rg_proto_set(&rg->cluster, version);
	rg_probes_resend(rg);
	rg->answers_under_way = 0;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		rg->cluster.svcs[i]->keeps_node = false;
}

void rg_on_view(struct rg *rg, const struct clu_view *v)
{
	bool machine = false;

	if (v->self_left) {
		rg->admitted = false;
		rg->exiting = true;
		clu_out_exit(rg->out);
		return;
	}
	rg->view_ring = v->ring;
	rg_syncs_view(rg, v);
	for (unsigned i = 0; i < v->n_left; i++) {
		member_left(rg, &v->left[i], &v->ring);
		if (rg_node_find(&rg->cluster, v->left[i].nodeid))
			rg_answers_void(rg, rg_node_find(&rg->cluster, v->left[i].nodeid), false);
		drop_requests_of(rg, v->left[i].nodeid);
		machine = machine || v->left[i].how == CLU_LEFT_NODE;
	}
	if (machine) {
		/* Quorum is not known for what is left of the cluster before a member says so. */
		rg->cluster.view_no++;
		for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
			rg->cluster.nodes[i].quorum = 0;
	}
	for (unsigned i = 0; i < v->n_joined; i++) {
		struct rg_node *n = rg_node_get(rg, v->joined[i].nodeid);

		if (!n)
			continue;
		n->present = true;
		n->ready = n->leaving = n->fenced_here = n->confirmed = n->told = n->known_off = false;
		rg_peer(rg, n)->kept_said = rg_peer(rg, n)->off_said = false;
		n->quorum = 0;
		rg_peer(rg, n)->silent = 0;
		/* It may run services that this side knows nothing of, until it says that it has stopped them. */
		if (!v->joined[i].fresh) {
			rg_note_node(rg, CLU_WARNING, "rg.returned", n->nodeid, n->lost ? "lost" : "member", "lost",
				"it came back from the other side of a split; nothing starts before it has stopped everything, or "
				"is fenced");
			if (!n->lost)
				set_lost(rg, n, CLU_LEFT_NODE);
		}
		/* It is back: it gets the time to say that it has stopped everything. */
		if (n->lost)
			rg_peer(rg, n)->ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
	}
	for (unsigned i = 0; i < v->n_members; i++) {
		struct rg_node *n = rg_node_get(rg, v->members[i].nodeid);

		if (n)
			n->present = true;
	}
	rg_survey_again(rg);
	if (v->n_left)
		rg_arm_all(rg);
	/* The one without quorum may have been the one that left. */
	rg_count_quorum(rg);
	if (v->first) {
		rg->said_quorum_view = 0;
		rg->conf_sent = 0;
		rg->heartbeat.under_way = rg->claims_under_way = false;
		rg->claims_checked = 0;
		rg->ready_sent = rg->ledger.said = false;
	}
	rg->admitted = true;
}

bool rg_may_run_services(const struct rg *rg, const struct rg_node *n)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg_bar_left_by(rg->cluster.svcs[i], n))
			return true;
	return n->unlisted.n || rg_noted_at(rg, n->nodeid) || rg_maintenance_misses(&rg->cluster, n);
}

static void absent_node_is_off(struct rg *rg, struct rg_node *n)
{
	rg_answers_void(rg, n, true);
	n->left_behind = false;
	rg_left_over(rg, n, NULL);
}

void rg_apply_fenced(struct rg *rg, const Hawser__RgMessage *m)
{
	struct rg_node *n = rg_node_get(rg, m->nodeid);
	struct clu_lost_report report = { .nodeid = m->nodeid, .seq = m->number, .how = m->how, .past = m->old_fencing };

	if (n && m->standing && !n->present && !n->lost && rg_may_run_services(rg, n))
		absent_node_is_off(rg, n);
	if (!n || m->standing)
		return;
	switch (clu_lost_judge(&report, (struct clu_lost_node){ .present = n->present, .lost = n->lost }, &n->fence_seq)) {
	case CLU_LOST_IGNORED:
		rg->stats.ignored++;
		break;
	case CLU_LOST_PAST:
	case CLU_LOST_RETURNED:
		break;
	case CLU_LOST_FENCED:
		/* The device may have switched another machine. A member is expelled, and counts as fenced when it has left. */
		if (n->present) {
			n->fenced_here = true;
			rg_peer(rg, n)->ask_ms = rg->now_ms + RG_ASK_FENCE_MS;
		} else {
			fenced(rg, n, m->how);
		}
		break;
	case CLU_LOST_EXPELLED:
		n->fenced_here = true;
		break;
	case CLU_LOST_ABSENT:
		rg_stop_failures_end(rg, n->nodeid, true);
		absent_node_is_off(rg, n);
		break;
	}
}
