/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sightings: the ledger's entries for what an operator may have started. Each is unchecked until its node has looked (rg_look.c).
 *
 *     all services, at the end of maintenance mode   rg_maintenance.c takes over what was seen
 *     a guest, before its start                      it is adopted where it is seen; the start waits while a node cannot tell
 *     a guest, after a stop that no start follows    it is stopped where it is seen
 *
 * Unchecked entries belong to one transition: rg_svc_apply() releases them.
 */
#include <stdio.h>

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
static bool suspect_members(struct rg *rg, struct rg_svc *s)
{
	rg_ledger_forget(s, 0, RG_SIGHTINGS);
	for (const struct rg_node *n = rg->cluster.nodes; n < rg->cluster.nodes + rg->cluster.n_nodes; n++)
		if (can_answer(n) && !(follows_stop(s) && (n->nodeid == s->owner || rg_ids_has(&s->tried, n->nodeid))))
			rg_ledger_sight(s, n->nodeid, RG_UNCHECKED);
	s->look = rg_ledger_first(s, RG_SIGHTINGS, 0) ? ++rg->cluster.looks : 0;
	clu_buf_free(&s->local->look_fault);
	return s->look != 0;
}

bool rg_unchecked_before_start(struct rg *rg, struct rg_svc *s, uint32_t nodeid)
{
	uint32_t exempt = applies(rg, s) ? 0 : nodeid;

	if (!applies(rg, s) && (rg->dry_run || !rg_v7_searches_disks(&rg->cluster, s)))
		return false;
	return (s->look || suspect_members(rg, s)) && rg_ledger_first(s, 1u << RG_UNCHECKED, exempt);
}

bool rg_unchecked_after_stop(struct rg *rg, struct rg_svc *s)
{
	return applies(rg, s) && (s->want == RG_W_STOPPED || s->want == RG_W_DISABLED) &&
	       rg_takes_part(rg_node_find(&rg->cluster, s->owner)) && suspect_members(rg, s);
}

void rg_sightings_advance(struct rg *rg, struct rg_svc *s)
{
	if (!s->look || s->look & RG_LOOK_AT_ALL)
		return;
	for (const struct rg_node *n = rg->cluster.nodes; n < rg->cluster.nodes + rg->cluster.n_nodes; n++)
		if (!can_answer(n))
			rg_ledger_sight(s, n->nodeid, RG_NO_ENTRY);
	if (!rg_guest_unchecked_on(s) && follows_stop(s))
		rg_svc_next(rg, s);
}

/* What the members have seen of a guest is good for one step only. */
void rg_sightings_renew(const struct rg_cluster *c, struct rg_svc *s)
{
	uint64_t look = c->maintenance == RG_MAINT_SURVEY && !s->gone ? RG_LOOK_AT_ALL | c->survey : 0;

	if (rg_guest_unchecked_on(s) || (look && s->look == look))
		return;
	s->look = look;
	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++)
		if (!look || !n->surveyed)
			rg_ledger_sight(s, n->nodeid, look && n->present ? RG_UNCHECKED : RG_NO_ENTRY);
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

/* false: the node's answer releases its entry. Else the start waits, and the node answers again. */
static bool holds_up(const struct rg *rg, struct rg_svc *s, uint32_t nodeid, const Hawser__RgMessage *m, char why[RG_WHY_MAX])
{
	/* A node that may not run the guest may well have no working hypervisor. Its disks are its own. */
	if (m->code == RG_SAW_NOTHING || rg_domain_forbids(rg->cluster.rm, s->policy, nodeid))
		return false;
	if (rg_v7_disk_is_held(&rg->cluster, s, nodeid, m->why, why))
		return true;
	snprintf(why, RG_WHY_MAX, "%s cannot tell whether the guest runs there: %s", rg_node_name(rg, nodeid), m->why);
	return !follows_stop(s) && !rg_is_drained(&rg->cluster, nodeid);
}

void rg_apply_looked(struct rg *rg, const struct rg_node *n, const Hawser__RgMessage *m)
{
	struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);
	bool is_guest = !(m->number & RG_LOOK_AT_ALL);
	char why[RG_WHY_MAX];

	if (!s || !s->policy || s->look != m->number || !rg_ledger_has(s, n->nodeid, 1u << RG_UNCHECKED)) {
		if (s && is_guest && m->code == RG_SAW_ALL && s->state == RG_STARTED && s->owner != n->nodeid)
			clu_out_note(rg->out, CLU_CRIT, "rg.found", s->name, "", "twice",
				"the guest was found running on two nodes; end one of them by hand", "owner=%s also=%s",
				rg_node_name(rg, s->owner), rg_node_name(rg, n->nodeid));
		rg->stats.stale_results++;
	} else if (!is_guest && m->code != RG_SAW_NOTHING) {
		rg_ledger_sight(s, n->nodeid, m->code == RG_SAW_ALL ? RG_SEEN : RG_SEEN_IN_PART);
	} else if (m->code == RG_SAW_ALL && !rg_v7_searches_disks(&rg->cluster, s)) {
		found(rg, s, n);
	} else if (!holds_up(rg, s, n->nodeid, m, why)) {
		rg_ledger_sight(s, n->nodeid, RG_NO_ENTRY);
	} else if (*why) {
		rg_text_set(rg, &s->local->look_fault, why);
		rg_svc_answer(rg, s, RG_EAGAIN, why);
	}
}
