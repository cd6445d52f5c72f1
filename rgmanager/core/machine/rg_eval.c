/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Placement over the replicated state: what every member computes after every change. */
#include <stdio.h>
#include <string.h>

#include "rg_machine_priv.h"

void rg_arm_all(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->state != RG_STOPPED || s->armed || s->gone)
			continue;
		rg_svc_arm(s, true);
		rg_route_clear(s);
	}
}

void rg_arm_dependents(struct rg *rg, const struct rg_svc *s)
{
	const bool has_relations = rg->cluster.rm && rg->cluster.rm->refs;

	for (unsigned i = 0; i < rg->cluster.n_svcs && has_relations; i++) {
		struct rg_svc *o = rg->cluster.svcs[i];
		enum rg_gain gain = rg_gain_from_start(&rg->cluster, o, s);

		if (gain != RG_GAINS_NOTHING && o->state == RG_STOPPED)
			rg_svc_arm(o, true);
		else if (gain == RG_GAINS_NODE && rg_state_active(o->state) && !o->req_verb && !(o->flags & RG_FLAG_FROZEN))
			rg_ids_add(&o->late, s->owner);
	}
}

/* Another service keeps one of its resources from that node. The failback follows when that has ended. */
static void defer_failback(const struct rg_cluster *c, struct rg_svc *s, uint32_t nodeid)
{
	if (rg_is_held_back(c, s, nodeid))
		rg_ids_add(&s->late, nodeid);
}

static void start_on(struct rg *rg, struct rg_svc *s, uint32_t node, const char *why)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes && s->policy->contested && !s->req_verb && s->want != RG_W_RESTART; i++)
		if (s->want != RG_W_RELOCATE || node != s->home) /* a move that has come back would be repeated without end */
			defer_failback(&rg->cluster, s, rg->cluster.nodes[i].nodeid);
	rg_svc_apply(rg, s, RG_E_START, node, "%s", why);
	clu_out_note(rg->out, node == rg->self ? CLU_INFO : CLU_DEBUG, "rg.decide", s->name, "", rg_node_name(rg, node), why,
		"owner=%s", rg_node_name(rg, node));
}

static void nowhere(struct rg *rg, struct rg_svc *s, const char *why_not)
{
	char why[RG_WHY_MAX];
	bool again = !s->tried.n;
	uint32_t last = again ? 0 : s->tried.id[s->tried.n - 1];
	const char *failure = rg_start_failure_at(s, last);

	snprintf(why, sizeof(why), "%s: %s", again ? "no node may run it" : "could be started nowhere", why_not);
	if (s->state != RG_STOPPED)
		rg_svc_apply(rg, s, RG_E_HOLD, 0, "%s", why);
	/* A start that fails everywhere says nothing about one node. */
	if (s->tried.n > 1)
		rg_obstacles_drop(s, 0, RG_START_HAS_FAILED);
	if (!again)
		rg_plan_answers(rg, s);
	/* A failed start is not repeated before something changes; a missing node is waited for. */
	rg_svc_arm(s, again);
	rg->retries_due = rg->retries_due || !again;
	rg_route_clear(s);
	if (failure)
		snprintf(why, sizeof(why), "could be started nowhere: on %s, %s; %s", rg_node_name(rg, last), failure, why_not);
	rg_svc_answer(rg, s, RG_EFAIL, why);
}

/* A wish (an operator's, a restart in place, a move to a better node) is followed where it can be. */
static uint32_t by_wish(struct rg *rg, const struct rg_svc *s, struct clu_buf *why)
{
	if (!rg_target_fits(&rg->cluster, s))
		return 0;
	if (s->req_verb)
		clu_buf_str(why, "asked for");
	else if (s->want == RG_W_RELOCATE && s->home)
		(void)rg_better_explain(rg->cluster.rm, s->policy, s->target, s->home, why);
	else if (s->target != s->last_owner)
		clu_buf_str(why, s->why); /* what it was stopped for: a drain, a new domain */
	else
		clu_buf_str(why, "restarted in place");
	return s->target;
}

/* Stops the service whose node `s` may take. true: a node will be empty for it. */
static bool make_room(struct rg *rg, const struct rg_svc *s)
{
	struct rg_svc *o = rg_outranked(&rg->cluster, s);
	char why[RG_WHY_MAX];

	if (o && o->state == RG_STARTED && !o->req_verb) {
		snprintf(why, sizeof(why), "%.100s needs its node, and has the better exclusive rank (%u before %u)", s->name,
			s->policy->exclusive, o->policy->exclusive);
		rg_svc_stop(rg, o, RG_W_LATER, why);
	}
	return o != NULL;
}

static void give_way(struct rg *rg, struct rg_svc *o, const struct rg_svc *s, const char *rule)
{
	char why[RG_WHY_MAX];

	if ((o->state != RG_STARTED && o->state != RG_STARTING) || o->req_verb)
		return;
	snprintf(why, sizeof(why), "it gives way to %s, which %s and has the better priority", s->name, rule);
	rg_svc_stop(rg, o, RG_W_LATER, why);
}

static void clear_the_way(struct rg *rg, const struct rg_svc *s, uint32_t node)
{
	struct rg_svc *o;

	for (unsigned at = 0; (o = rg_next_in_the_way(&rg->cluster, s, node, &at));)
		give_way(rg, o, s, "must stay apart from it");
	for (unsigned at = 0; (o = rg_next_taking_room(&rg->cluster, s, node, &at));)
		give_way(rg, o, s, "needs its room");
}

static bool is_active_elsewhere(struct rg *rg, struct rg_svc *s, uint32_t node)
{
	const struct rg_obstacle *o = rg_active_elsewhere(s, node);
	char why[RG_WHY_MAX];

	if (!o)
		return false;
	snprintf(why, sizeof(why), "%.150s; %s", o->why,
		rg_is_member(&rg->cluster, o->nodeid) ? "it starts when that has ended"
						      : "that node has left, so its end is not seen; see clusvcadm --why");
	rg_svc_answer(rg, s, RG_EAGAIN, why);
	return true;
}

static void hold_back(struct rg *rg, struct rg_svc *s, bool ends_recovery, int code, const char *why)
{
	if (s->state == RG_RECOVERING && ends_recovery) {
		rg_svc_apply(rg, s, RG_E_HOLD, 0, "%s", why);
		rg_svc_arm(s, true);
	}
	rg_svc_answer(rg, s, code, why);
}

/* Neither a request nor a recovery waits for an entry that only an operator can release. */
static void answer_if_held(struct rg *rg, struct rg_svc *s, uint32_t node)
{
	struct rg_entry e;
	bool own;

	if (!rg_ledger_bars(&rg->cluster, s, node, &e))
		return;
	own = !strcmp(e.svc, s->name);
	/* Its own claims end with the stop that has just been reported. */
	if (e.certainty == RG_CLAIMED && !own && rg_lasting_claim(&rg->cluster, &e))
		hold_back(rg, s, rg_has(&rg->cluster, RG_F_LEDGER), RG_EAGAIN, RG_WHY_CLAIMED);
	else if (e.certainty != RG_CLAIMED && own)
		rg_svc_answer(rg, s, RG_EAGAIN, "it may still be active on another node; clusvcadm --why names it");
}

/* Only an operator can release a claim at its destination, and the node that it has left could run it. */
static bool move_is_held(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s->home && c->claims.n && rg_has(c, RG_F_ANSWERS) && !rg_start_failure_at(s, s->home) &&
	       !rg_claim_against(c, s, s->home) && rg_lasting_claim(c, rg_claim_against(c, s, rg_next_node(c, s)));
}

/* Where a service goes that may be started now: the wish, the best node, home as the last resort. */
static void place(struct rg *rg, struct rg_svc *s)
{
	struct clu_buf why = CLU_BUF_INIT, why_not = CLU_BUF_INIT;
	enum rg_why_not fit;
	uint32_t node;

	if (move_is_held(&rg->cluster, s))
		rg_route_allow(s, s->home);
	node = by_wish(rg, s, &why) ?: rg_choose(&rg->cluster, s, &why, &why_not);
	if (!node && s->home && s->target != s->home) {
		/* Also when it does not fit at this moment it was not tried in vain: all that is missing is room. */
		rg_route_allow(s, s->home);
		if (rg_rate(&rg->cluster, s, s->home, &fit) != RG_ILLEGAL && fit == RG_FITS) {
			node = s->home;
			rg_route_aim(s, node);
			clu_buf_str(&why, "no other place");
		} else {
			clu_buf_free(&why_not); /* it lacks what keeps the service from its home */
			(void)rg_choose(&rg->cluster, s, NULL, &why_not);
		}
	}
	if (node && why_not.len)
		clu_buf_printf(&why, "; %s", clu_buf_text(&why_not));
	if (node && (s->req_verb || (s->state == RG_RECOVERING && rg->cluster.claims.n)))
		answer_if_held(rg, s, node);
	if (node && !rg_active_elsewhere(s, node))
		clear_the_way(rg, s, node);
	if (node && !is_active_elsewhere(rg, s, node) && !rg_start_waits(&rg->cluster, s, node, NULL) &&
		!rg_unchecked_before_start(rg, s, node))
		start_on(rg, s, node, clu_buf_text(&why));
	else if (!node && !make_room(rg, s) && (s->state == RG_RECOVERING || s->tried.n || s->req_verb))
		nowhere(rg, s, clu_buf_text(&why_not));
	clu_buf_free(&why);
	clu_buf_free(&why_not);
}

/* Cluster start: nothing is placed while a member is about to get ready; RG_M_GO ends this. */
static bool settled(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes && !rg->cluster.go; i++)
		if (rg->cluster.nodes[i].present && !rg->cluster.nodes[i].ready && !rg->cluster.nodes[i].leaving)
			return false;
	rg->cluster.go = true;
	return true;
}

static void owner_gone(struct rg *rg, struct rg_svc *s)
{
	char why[RG_WHY_MAX];
	bool on = s->state != RG_STOPPING || s->want == RG_W_RESTART || s->want == RG_W_RELOCATE;

	/* The disable of a failed service goes on with the next node. */
	if (rg_is_failed(s) && !s->moving && rg_svc_follow(rg, s))
		return;
	snprintf(why, sizeof(why), "%s is gone", rg_node_name(rg, s->owner));
	if (on)
		rg_route_begin(s, RG_W_RECOVER);
	if (on && s->policy && s->policy->recovery == RG_MANUAL)
		rg_svc_want(s, RG_W_DISABLED);
	if ((s->req_verb == RG_V_DISABLE || s->req_verb == RG_V_STOP) && rg_ledger_first(s, RG_UNPROVEN, 0)) {
		char doubt[RG_WHY_MAX];

		snprintf(doubt, sizeof(doubt), "%.100s: the service may still be active there until that node is fenced", why);
		rg_svc_answer(rg, s, RG_EWARNING, doubt);
	}
	rg_svc_answer(rg, s, RG_ENODE, why);
	rg_svc_apply(rg, s, RG_E_OWNER_LOST, 0, "%s", why);
}

/* No stop could run on a node without rgmanager. true: the service may be active on one, and has failed again. */
static bool stays_failed(struct rg *rg, struct rg_svc *s)
{
	uint32_t node = s->lenient ? 0 : rg_ledger_first(s, 1u << RG_UNSTOPPED, 0);

	if (!node)
		return false;
	rg_svc_apply(rg, s, RG_E_STOP_FAILED, 0,
		"it may still be active on %s, where no rgmanager runs; start that, or fence the node", rg_node_name(rg, node));
	rg_svc_answer(rg, s, RG_EABORT, s->why);
	return true;
}

bool rg_svc_follow(struct rg *rg, struct rg_svc *s)
{
	bool lenient = s->lenient;
	bool migrated = rg_is_member(&rg->cluster, s->moving);
	uint32_t next = migrated ? s->moving : 0;
	struct rg_ids left;

	rg_route_forget_migration(s);
	rg_svc_attend(s, s->owner);
	left = rg_ledger_nodes(s, RG_UNATTENDED);
	for (unsigned i = 0; i < left.n && !next; i++)
		next = rg_is_member(&rg->cluster, left.id[i]) ? left.id[i] : 0;
	if (!next)
		return stays_failed(rg, s);
	rg_svc_apply(rg, s, RG_E_STOP_ELSEWHERE, next, "%s %s",
		migrated ? "the migration that was under way may have taken it to" : "it may also be active on", rg_node_name(rg, next));
	s->lenient = lenient;
	return true;
}

void rg_svc_next(struct rg *rg, struct rg_svc *s)
{
	char text[RG_WHY_MAX];

	snprintf(text, sizeof(text), "%s", s->why);
	if (s->want == RG_W_STOPPED) {
		rg_svc_apply(rg, s, RG_E_STOP_DONE, 0, "%s", text);
		rg_svc_answer(rg, s, RG_ESUCCESS, "");
	} else if (s->want == RG_W_DISABLED) {
		rg_svc_apply(rg, s, RG_E_DISABLE, 0, "%s", text);
		rg_svc_answer(rg, s, RG_ESUCCESS, "");
	} else if (s->want == RG_W_FRESH || s->want == RG_W_REMOVE) {
		rg_svc_fresh(rg, s, text);
	} else if (s->state == RG_RECOVERABLE && s->want != RG_W_LATER) {
		rg_svc_apply(rg, s, RG_E_CLEANED_UP, 0, "%s", text);
		rg_pause_begin(s);
	} else {
		rg_svc_apply(rg, s, RG_E_STOP_DONE, 0, "%s", text);
		rg_svc_arm(s, true);
	}
}

/* Nobody waits for a start that has met a claim, since it may never end. It may have begun before the update all the same. */
static bool start_meets_claim(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s->state == RG_STARTING && !(s->flags & RG_FLAG_FROZEN) && !c->maintenance && rg_claim_against(c, s, s->owner);
}

/* A started service that a rule stops starts again as soon as the rules allow it. */
static inline bool stopped_by_rule(struct rg *rg, struct rg_svc *s)
{
	struct clu_buf why = CLU_BUF_INIT;

	if ((s->state != RG_STARTED && !start_meets_claim(&rg->cluster, s)) || !rg_must_stop(&rg->cluster, s, &why))
		return false;
	rg_svc_stop(rg, s, RG_W_LATER, clu_buf_text(&why));
	clu_buf_free(&why);
	return true;
}

static bool switched_off(struct rg *rg, struct rg_svc *s)
{
	if (s->state != RG_STARTED || !rg_switched_off(&rg->cluster))
		return false;
	rg_svc_stop(rg, s, RG_W_LATER, "cluster.conf says <rm disabled=\"1\">");
	return true;
}

/* A new configuration may forbid the node where it runs. It moves as soon as one that is allowed can take it. */
static bool forbidden(struct rg *rg, struct rg_svc *s)
{
	struct clu_buf why = CLU_BUF_INIT;
	uint32_t node;

	if (s->state != RG_STARTED || s->req_verb || !rg_should_move(&rg->cluster, s, &why))
		return false;
	node = rg_is_pinned(&rg->cluster, s) ? 0 : rg_choose(&rg->cluster, s, NULL, NULL);
	/* A service that leaves for what it tracks does not work, so this is a failover. */
	if (node && (rg_obstacle_at(s, s->owner, RG_TRACKED) || rg_answers_are_fresh(rg, s))) {
		rg_svc_stop(rg, s, RG_W_RELOCATE, clu_buf_text(&why));
		rg_route_aim(s, node);
	}
	clu_buf_free(&why);
	return node != 0;
}

/* Says why a service does not move to a node that would be the better place. */
static void stays(struct rg *rg, const struct rg_svc *s, uint32_t better)
{
	struct clu_buf why = CLU_BUF_INIT;

	if (rg_stays_back(&rg->cluster, s, better, &why)) {
		clu_buf_printf(&why, "; \"clusvcadm -r %s -m %s\" would move it", s->name, rg_node_name(rg, better));
		clu_out_note(rg->out, s->owner == rg->self ? CLU_INFO : CLU_DEBUG, "rg.stays", s->name, "",
			rg_node_name(rg, s->owner), clu_buf_text(&why), NULL);
	}
	clu_buf_free(&why);
}

void rg_move_back(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why)
{
	if (rg_is_pinned(&rg->cluster, s) || rg_migrate(rg, s, nodeid, why))
		return;
	rg_svc_stop(rg, s, RG_W_RELOCATE, why);
	rg_route_leave(s, nodeid);
}

static void move_back_when_answered(struct rg *rg, struct rg_svc *s, uint32_t nodeid, const char *why)
{
	if (rg_answers_are_fresh(rg, s))
		rg_move_back(rg, s, nodeid, why);
	else
		rg_ids_add(&s->late, nodeid);
}

/* Ratings tell only the best node from the rest. After a failed start, the service may be behind the second best too. */
static bool is_next_best(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_domain *d = s->policy ? rg_rm_domain(c->rm, s->policy->domain) : NULL;

	return d && !d->nofailback && rg_has(c, RG_F_ANSWERS) && rg_start_failure_at(s, rg_better_node(c, s, NULL)) &&
	       rg_domain_prefers(d, nodeid, s->owner);
}

/* Moves it to the node if that is a better place than its owner. */
static void failback_one(struct rg *rg, struct rg_svc *s, uint32_t nodeid)
{
	enum rg_why_not why, why_owner;
	struct clu_buf text = CLU_BUF_INIT;
	bool better;

	rg_route_allow_all(s);
	/* It leaves in any case, for the best of all nodes. */
	if (rg_is_drained(&rg->cluster, s->owner))
		return;
	if (rg_helps_follower(&rg->cluster, s, nodeid, &text)) {
		move_back_when_answered(rg, s, nodeid, clu_buf_text(&text));
		clu_buf_free(&text);
		return;
	}
	better = rg_rate(&rg->cluster, s, nodeid, &why) > rg_rate(&rg->cluster, s, s->owner, &why_owner);
	if (why != RG_FITS || !(better || (s->n_start_failures && is_next_best(&rg->cluster, s, nodeid)))) {
		defer_failback(&rg->cluster, s, nodeid);
		if (why == RG_FITS)
			stays(rg, s, nodeid);
		return;
	}
	clu_buf_printf(&text, "relocating to better node %s: ", rg_node_name(rg, nodeid));
	(void)rg_better_explain(rg->cluster.rm, s->policy, nodeid, s->owner, &text);
	move_back_when_answered(rg, s, nodeid, clu_buf_text(&text));
	clu_buf_free(&text);
}

/*
 * A node got ready: services of which it is a better place than their owner move to
 * it; one that is just on its way, or that may not be moved now, is looked at when it
 * has arrived (evaluate_one).
 */
void rg_failback(struct rg *rg, uint32_t nodeid)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs && !rg_is_drained(&rg->cluster, nodeid); i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (rg_migrates_unasked(s))
			rg_ids_add(&s->late, nodeid);
		/* One that is between two nodes, and goes to a certain one, is on its way as well. */
		if (s->flags & RG_FLAG_FROZEN || s->owner == nodeid || s->req_verb ||
			(!rg_state_active(s->state) && !s->target))
			continue;
		if (s->state == RG_STARTED && rg_may_start(&rg->cluster))
			failback_one(rg, s, nodeid);
		else
			rg_ids_add(&s->late, nodeid);
	}
}

/* Of all that got ready meanwhile it is the best that counts, not the first. */
static void failback_late(struct rg *rg, struct rg_svc *s)
{
	enum rg_rating most = RG_ILLEGAL;
	enum rg_why_not why;
	const struct rg_ids late = s->late;
	uint32_t best = 0;

	if (s->state != RG_STARTED || s->req_verb || rg_round_laggard(&rg->cluster, s->round))
		return;
	for (unsigned i = 0; i < s->late.n; i++) {
		enum rg_rating rating = rg_rate(&rg->cluster, s, s->late.id[i], &why);

		if (s->late.id[i] != s->owner && why == RG_FITS && rating > most) {
			most = rating;
			best = s->late.id[i];
		}
	}
	s->late.n = 0;
	for (unsigned i = 0; i < late.n; i++)
		defer_failback(&rg->cluster, s, late.id[i]);
	if (best)
		failback_one(rg, s, best);
}

/* A frozen service that was removed from cluster.conf, on a node whose rgmanager has ended. Nobody can stop it. */
static bool runs_on_unmanaged(struct rg *rg, struct rg_svc *s, const struct rg_node *owner)
{
	if (!s->gone || !owner || !owner->left_behind)
		return false;
	rg_svc_apply(rg, s, RG_E_STOP_FAILED, 0, "it was removed from cluster.conf while it ran frozen on %s without rgmanager; "
						 "stop it there by hand, then disable it with --force",
		rg_node_name(rg, owner->nodeid));
	rg_ledger_apply(s, owner->nodeid, RG_L_STOP_FAILED);
	rg_svc_set_frozen(s, false);
	return true;
}

static void evaluate_frozen(struct rg *rg, struct rg_svc *s, const struct rg_node *owner)
{
	if (rg_state_active(s->state) && owner && owner->present)
		return;
	/* Frozen it was being stopped (no quorum, nobody who would know where it runs) when its node was lost. */
	if (s->state == RG_STOPPING && !rg_any_lost(&rg->cluster) && !runs_on_unmanaged(rg, s, owner))
		rg_svc_next(rg, s);
	/* No node works on a request that came before the freeze. */
	if (!s->req_verb)
		return;
	rg_svc_answer_frozen(rg, s);
}

/* A request waits for quorum and for a fencing, but not for another operator. */
static bool may_start(struct rg *rg, struct rg_svc *s)
{
	if (rg_may_start(&rg->cluster) || rg_restarts_in_place(&rg->cluster, s))
		return true;
	if (!s->req_verb || rg_state_active(s->state) || s->moving)
		return false;
	if (rg->cluster.locked)
		rg_svc_answer_held_up(rg, s, RG_EAGAIN, "the services were locked", "clusvcadm -u");
	else if (rg_switched_off(&rg->cluster))
		rg_svc_answer_held_up(rg, s, RG_EAGAIN, "cluster.conf got <rm disabled=\"1\">", "the removal of that attribute");
	return false;
}

static void evaluate_one(struct rg *rg, struct rg_svc *s)
{
	const struct rg_policy *p = s->policy;
	const struct rg_node *owner = rg_node_find(&rg->cluster, s->owner);

	rg_sightings_advance(rg, s);
	if (s->planned && (s->state == RG_STARTED || s->state == RG_STARTING))
		(void)rg_answers_are_fresh(rg, s);
	s->gains = s->gains && (s->planned || s->flags & RG_FLAG_FROZEN || rg_is_pinned(&rg->cluster, s) ||
				       rg_active_elsewhere(s, s->owner));
	if (s->fence_due)
		rg_stop_failure_review(rg, s);
	if (s->flags & RG_FLAG_FROZEN) {
		evaluate_frozen(rg, s, owner);
		return;
	}
	if (rg_state_active(s->state) && !(owner && owner->present))
		owner_gone(rg, s);
	/* Not before the node that it came from is known to be off: until then it may still arrive. */
	if (s->state == RG_RECOVERING && s->moving && !rg_any_lost(&rg->cluster) && rg_svc_follow(rg, s))
		return;
	if (s->state == RG_RECOVERING && s->want != RG_W_RECOVER && s->want != RG_W_RELOCATE && s->want != RG_W_RESTART &&
		!rg_any_lost(&rg->cluster))
		rg_svc_next(rg, s);
	if (!p || s->gone || rg_decision_holds(rg, s) || stopped_by_rule(rg, s) || switched_off(rg, s) || !may_start(rg, s) ||
		forbidden(rg, s) || rg_drain_moves(rg, s))
		return;
	if (s->late.n)
		failback_late(rg, s);
	if (s->state == RG_STOPPED && s->armed && !s->transition_us && !p->autostart && !s->req_verb) {
		rg_svc_apply(rg, s, RG_E_DISABLE, 0, RG_WHY_NO_AUTOSTART);
		return;
	}
	if (s->state != RG_RECOVERING && !(s->state == RG_STOPPED && s->armed && settled(rg)))
		return;
	if (s->init_wait.n)
		return;
	if (s->hides_data) {
		hold_back(rg, s, true, RG_EAGAIN, RG_WHY_HIDES_DATA);
		return;
	}
	if (!rg_depend_met(&rg->cluster, s)) {
		hold_back(rg, s, true, RG_EDEPEND, "dependency missing");
		return;
	}
	if (!rg_is_paused(&rg->cluster, s) && (!s->planned || rg_answers_are_fresh(rg, s)))
		place(rg, s);
}

void rg_evaluate(struct rg *rg)
{
	bool readers;

	if (!rg->cluster.rm)
		return;
	rg_definitions_advance(rg);
	rg_maintenance_advance(rg);
	rg_elections_review(rg);
	readers = rg_readers_review(rg);
	/* An empty node goes to the best rank, or a displaced service would take its node back. */
	for (unsigned rank = rg_next_rank(&rg->cluster, 0); rank; rank = rg_next_rank(&rg->cluster, rank))
		for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
			if (rg->cluster.svcs[i]->policy && rg->cluster.svcs[i]->policy->exclusive == rank)
				evaluate_one(rg, rg->cluster.svcs[i]);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		uint32_t owner = rg->cluster.svcs[i]->owner;

		evaluate_one(rg, rg->cluster.svcs[i]);
		if (readers && rg->cluster.svcs[i]->owner != owner)
			readers = rg_readers_review(rg);
	}
	/* One that stands before the service it depends on was looked at too early. Each stops once, so this ends. */
	for (bool any = true; any;) {
		any = false;
		for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
			any = stopped_by_rule(rg, rg->cluster.svcs[i]) || any;
	}
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		/* A finished round is good for this moment only. */
		if (s->round && !rg_round_laggard(&rg->cluster, s->round))
			s->round = 0;
		if (s->look || rg->cluster.maintenance)
			rg_sightings_renew(&rg->cluster, s);
		rg_decision_derive(rg, s);
	}
	rg_elections_advance(rg);
}
