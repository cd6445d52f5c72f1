/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A guest can move without rgmanager: an operator migrates it with virsh, or starts it by hand. So all members check for it
 * before each start, and after a stop that no start follows.
 *
 *     found before a start, or after a failure   it is adopted there
 *     found after an operator's stop             it is stopped there too
 *     a member cannot tell                       a start waits, and the member checks again
 *
 * A search belongs to one transition: rg_svc_apply() cancels it.
 */
#include <stdio.h>
#include <string.h>

#include "rg_machine_priv.h"
#include "rg_v7.h"

static bool applies(const struct rg *rg, const struct rg_svc *s)
{
	return s->policy && s->policy->has_guest && !rg->dry_run;
}

static bool can_answer(const struct rg_node *n)
{
	return n && n->present && n->ready;
}

static bool follows_stop(const struct rg_svc *s)
{
	return s->state == RG_STOPPING || s->state == RG_RECOVERABLE;
}

/* false: there is nobody to ask. */
static bool begin(struct rg *rg, struct rg_svc *s)
{
	s->search_wait.n = 0;
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++) {
		uint32_t id = rg->cluster.nodes[i].nodeid;

		if (can_answer(&rg->cluster.nodes[i]) && !(follows_stop(s) && (id == s->owner || rg_ids_has(&s->tried, id))))
			rg_ids_add(&s->search_wait, id);
	}
	s->search = s->search_wait.n ? ++rg->cluster.searches : 0;
	clu_buf_free(&s->local->search_fault);
	return s->search != 0;
}

bool rg_search_before_start(struct rg *rg, struct rg_svc *s, uint32_t nodeid)
{
	if (applies(rg, s))
		return s->search ? s->search_wait.n != 0 : begin(rg, s);
	return rg_v7_searches_disks(&rg->cluster, s) && !rg->dry_run && (s->search || begin(rg, s)) &&
	       rg_v7_awaits_disks(s, nodeid);
}

bool rg_search_after_stop(struct rg *rg, struct rg_svc *s)
{
	return applies(rg, s) && (s->want == RG_W_STOPPED || s->want == RG_W_DISABLED) &&
	       rg_takes_part(rg_node_find(&rg->cluster, s->owner)) && begin(rg, s);
}

void rg_search_advance(struct rg *rg, struct rg_svc *s)
{
	if (!s->search)
		return;
	for (unsigned i = s->search_wait.n; i--;)
		if (!can_answer(rg_node_find(&rg->cluster, s->search_wait.id[i])))
			rg_ids_del(&s->search_wait, s->search_wait.id[i]);
	if (!s->search_wait.n && follows_stop(s))
		rg_svc_next(rg, s);
}

static void adopt(struct rg *rg, struct rg_svc *s, const struct rg_node *n)
{
	bool as_asked = !s->req_asked || s->req_asked == n->nodeid;

	rg_route_clear(s);
	rg_svc_apply(rg, s, RG_E_FOUND, n->nodeid, "it was found running on %s", rg_node_name(rg, n->nodeid));
	rg_svc_answer(rg, s, as_asked ? RG_ESUCCESS : RG_ERELO, s->why);
	rg_arm_dependents(rg, s);
	if (n->leaving)
		rg_svc_stop(rg, s, RG_W_RELOCATE, "its node shuts rgmanager down");
}

static void found(struct rg *rg, struct rg_svc *s, const struct rg_node *n)
{
	const char *node = rg_node_name(rg, n->nodeid);
	bool is_guest = clu_res_element_is(clu_node_name(s->policy->xml), CLU_RES_GUEST);

	if (s->state == RG_STOPPING) {
		rg_route_pass_over(s, s->owner);
		rg_svc_apply(rg, s, RG_E_STOP_ELSEWHERE, n->nodeid, "it was found running on %s", node);
	} else if (is_guest) {
		adopt(rg, s, n);
	} else {
		/* The other resources of the service are not there, and the guest must not be ended for that. */
		rg_svc_apply(rg, s, RG_E_MAY_BE_ACTIVE, 0, "its guest runs on %s, without the rest of the service", node);
		s->last_owner = n->nodeid;
		rg_ledger_apply(s, n->nodeid, RG_L_STOP_FAILED);
		rg_svc_answer(rg, s, RG_EABORT, s->why);
	}
}

/* A node that may not run the guest may well have no working hypervisor. */
static bool must_know(const struct rg *rg, const struct rg_svc *s, uint32_t nodeid)
{
	return !follows_stop(s) && !rg_is_drained(&rg->cluster, nodeid) && !rg_domain_forbids(rg->cluster.rm, s->policy, nodeid);
}

/* The start waits, and the node answers again. */
static void held_up(struct rg *rg, struct rg_svc *s, const char *why)
{
	rg_text_set(rg, &s->local->search_fault, why);
	rg_svc_answer(rg, s, RG_EAGAIN, why);
}

void rg_apply_search(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m)
{
	struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);
	char why[RG_WHY_MAX];

	if (!s || !s->policy || !s->search || s->search != m->number || !rg_ids_has(&s->search_wait, n->nodeid)) {
		if (s && m->code == RG_SEARCH_FOUND && s->state == RG_STARTED && s->owner != n->nodeid)
			clu_out_note(rg->out, CLU_CRIT, "rg.found", s->name, "", "twice",
				"the guest was found running on two nodes; end one of them by hand", "owner=%s also=%s",
				rg_node_name(rg, s->owner), rg_node_name(rg, n->nodeid));
		rg->stats.stale_results++;
	} else if (rg_v7_searches_disks(&rg->cluster, s)) {
		if (rg_v7_disk_answer(&rg->cluster, s, n->nodeid, m->code == RG_SEARCH_ABSENT, m->why, why))
			held_up(rg, s, why);
	} else if (m->code == RG_SEARCH_FOUND) {
		found(rg, s, n);
	} else if (m->code == RG_SEARCH_UNKNOWN && must_know(rg, s, n->nodeid)) {
		snprintf(why, sizeof(why), "%s cannot tell whether the guest runs there: %s", rg_node_name(rg, n->nodeid), m->why);
		held_up(rg, s, why);
	} else {
		rg_ids_del(&s->search_wait, n->nodeid);
	}
}
