/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One service: its place in the list, and the only writer of its state. */
#include <errno.h>
#include <inttypes.h>
#include <search.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_machine_priv.h"

/* ---- what is active where ---- */

static void count(struct rg *rg, const struct rg_svc *s, int by)
{
	struct rg_node *n = s->owner && rg_state_active(s->state) ? rg_node_find(&rg->cluster, s->owner) : NULL;

	if (!n)
		return;
	n->active += (unsigned)by;
	if (s->policy && s->policy->exclusive)
		n->exclusive += (unsigned)by;
}

void rg_recount(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_nodes; i++)
		rg->cluster.nodes[i].active = rg->cluster.nodes[i].exclusive = 0;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		count(rg, rg->cluster.svcs[i], 1);
}

struct rg_node *rg_node_get(struct rg *rg, uint32_t nodeid)
{
	struct rg_node *n = rg_node_find(&rg->cluster, nodeid);
	unsigned at;

	if (n || rg->cluster.n_nodes == RG_MAX_NODES)
		return n;
	for (at = rg->cluster.n_nodes; at && rg->cluster.nodes[at - 1].nodeid > nodeid; at--) {
		rg->cluster.nodes[at] = rg->cluster.nodes[at - 1];
		rg->peers[at] = rg->peers[at - 1];
	}
	rg->cluster.n_nodes++;
	rg->cluster.nodes[at] = (struct rg_node){ .nodeid = nodeid };
	rg->peers[at] = (struct rg_peer){ 0 };
	rg_recount(rg);
	return &rg->cluster.nodes[at];
}

void rg_policies_renew(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		rg->cluster.svcs[i]->policy = rg_rm_policy(rg->cluster.rm, rg->cluster.svcs[i]->name);
	rg_recount(rg);
}

void rg_svc_reset(struct rg_svc *s)
{
	struct rg_svc blank = { .state = RG_STOPPED, .policy = s->policy, .local = s->local };

	memcpy(blank.name, s->name, sizeof(s->name));
	memcpy(blank.needed, s->needed, sizeof(s->needed)); /* it orders the stop of what is still active here */
	free(s->start_failures);
	free(s->obstacles);
	free(s->lacks);
	free(s->sync);
	*s = blank;
	s->local->timed_txn = 0;
}

struct rg_svc *rg_svc_add(struct rg *rg, const char *name)
{
	struct {
		struct rg_svc replicated;
		struct rg_local local;
	} *both = calloc(1, sizeof(*both));
	struct rg_svc *s = both ? &both->replicated : NULL;
	struct rg_svc **list = rg->cluster.svcs;

	if (rg->cluster.n_svcs == rg->cluster.room_svcs) {
		list = realloc(rg->cluster.svcs, (rg->cluster.n_svcs * 2 + 16) * sizeof(*list));
		if (list) {
			rg->cluster.svcs = list;
			rg->cluster.room_svcs = rg->cluster.n_svcs * 2 + 16;
		}
	}
	if (s)
		memcpy(s->name, name, strnlen(name, sizeof(s->name) - 1));
	if (!s || !list || !tsearch(s->name, &rg->cluster.by_name, rg_name_compare)) {
		free(both);
		rg->error = -ENOMEM;
		return NULL;
	}
	s->local = &both->local;
	s->state = RG_STOPPED;
	s->policy = rg_rm_policy(rg->cluster.rm, name);
	rg->cluster.svcs[rg->cluster.n_svcs++] = s;
	return s;
}

static void set_name(struct rg *rg, struct rg_svc *s, const char *name)
{
	snprintf(s->name, sizeof(s->name), "%s", name);
	if (!tsearch(s->name, &rg->cluster.by_name, rg_name_compare))
		rg->error = -ENOMEM;
}

void rg_svc_rename(struct rg *rg, struct rg_svc *s, const char *name)
{
	struct rg_svc *namesake = rg_svc_find(&rg->cluster, name);

	(void)tdelete(s->name, &rg->cluster.by_name, rg_name_compare);
	if (namesake) {
		(void)tdelete(name, &rg->cluster.by_name, rg_name_compare);
		set_name(rg, namesake, s->name);
	}
	set_name(rg, s, name);
}

bool rg_svc_reorder(struct rg *rg, const char *name, unsigned to)
{
	for (unsigned i = to; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (strcmp(s->name, name) != 0)
			continue;
		memmove(&rg->cluster.svcs[to + 1], &rg->cluster.svcs[to], (i - to) * sizeof(rg->cluster.svcs[0]));
		rg->cluster.svcs[to] = s;
		return true;
	}
	return false;
}

void rg_svc_drop(struct rg *rg, struct rg_svc *s)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i] == s) {
			memmove(&rg->cluster.svcs[i], &rg->cluster.svcs[i + 1],
				(rg->cluster.n_svcs - i - 1) * sizeof(rg->cluster.svcs[0]));
			rg->cluster.n_svcs--;
			break;
		}
	(void)tdelete(s->name, &rg->cluster.by_name, rg_name_compare);
	count(rg, s, -1);
	rg_plan_free(&s->local->op.plan);
	rg_tree_free(s->local->tree);
	rg_tree_free(s->local->next);
	clu_conf_unref(s->local->recorded_conf);
	clu_buf_free(&s->local->look_fault);
	clu_buf_free(&s->local->refusal);
	clu_buf_free(&s->local->agent_words);
	clu_buf_free(&s->local->fault);
	clu_buf_free(&s->local->lack_said);
	clu_buf_free(&s->local->missing_agent);
	clu_buf_free(&s->local->recorded_header);
	free(s->local->moves);
	free(s->local->tracked);
	free(s->local->copy);
	rg_svc_reset(s);
	free(s);
}

void rg_svcs_free(struct rg *rg)
{
	while (rg->cluster.n_svcs)
		rg_svc_drop(rg, rg->cluster.svcs[rg->cluster.n_svcs - 1]);
	free(rg->cluster.svcs);
	rg_claims_release(&rg->cluster.claims, NULL, 0);
}

/* The owner speaks; where there is none, the lowest member. The others only for the debug log. */
static enum clu_level note_level(struct rg *rg, const struct rg_svc *s, uint32_t old_owner)
{
	uint32_t who = s->owner ? s->owner : old_owner;
	bool mine = rg_is_member(&rg->cluster, who) ? who == rg->self : rg_is_lowest(rg);

	if (!mine)
		return CLU_DEBUG;
	return s->state == RG_FAILED ? CLU_ERR : s->state == RG_RECOVERABLE ? CLU_WARNING
									    : CLU_NOTICE;
}

void rg_svc_attend(struct rg_svc *s, uint32_t nodeid)
{
	rg_ledger_apply(s, nodeid, RG_L_ATTENDED);
	if (s->lenient)
		rg_ledger_apply(s, nodeid, RG_L_FORCE);
}

/* Before a transition. It releases nothing by itself: whoever has the proof does that. */
static void update_ledger(const struct rg_cluster *c, struct rg_svc *s, enum rg_life_event event, enum rg_state next,
	uint32_t owner)
{
	bool stops_on = next == RG_STOPPING && (s->state == RG_FAILED || s->state == RG_STOPPING);

	if (next != RG_FAILED && !(next == RG_STARTED && s->noted)) {
		for (uint32_t id; !stops_on && (id = rg_ledger_first(s, RG_UNATTENDED, 0));)
			rg_svc_attend(s, id);
		s->noted = false;
	}
	/* rg_ledger_bars() has allowed the start, so the other holdings are released ones. */
	if (event == RG_E_START)
		s->holdings.n = 0;
	/* The disable of a disabled service repeats a stop that was proven. */
	if (rg_is_member(c, owner) && event != RG_E_STOP_AGAIN)
		rg_ledger_apply(s, owner, RG_L_ACQUIRE);
}

void rg_svc_apply(struct rg *rg, struct rg_svc *s, enum rg_life_event event, uint32_t owner, const char *fmt, ...)
{
	enum rg_state old = s->state, state;
	uint32_t old_owner = s->owner;
	bool has_had_all = old == RG_STARTED && !s->gains && !rg_refusal(s);
	struct clu_buf stages = CLU_BUF_INIT;
	va_list ap;

	if (!rg_life_next(old, event, &state)) {
		rg->stats.ignored++;
		clu_out_note(rg->out, CLU_ERR, "rg.illegal", s->name, rg_state_name(old), rg_state_name(state),
			"this move is not allowed and was not made", NULL);
		return;
	}
	rg_uptime_event(&s->local->uptime, &rg->cluster, s, event);
	if (old_owner && owner != old_owner)
		s->last_owner = old_owner;
	if (state == RG_STARTING) {
		s->restarts = old == RG_RECOVERING ? s->restarts + 1 : 0;
		s->flags &= ~RG_FLAG_PARTIAL;
		memset(s->needed, 0, sizeof(s->needed));
	}
	update_ledger(&rg->cluster, s, event, state, owner);
	/* The text of an earlier failure there would pass for a refusal. */
	if (state == RG_STARTED && (owner != old_owner || old != RG_STARTED))
		rg_start_failure_set(rg, s, owner, "");
	if (state == RG_STARTED || state == RG_DISABLED)
		rg_obstacles_drop(s, owner, RG_START_HAS_FAILED);
	if (has_had_all && state != old)
		rg_answers_waive(&rg->cluster, s);
	s->gains = s->gains && state != RG_STARTING;
	rg_set_hides_data(&rg->cluster, s, state != RG_STARTED || old == RG_STARTED ? s->hides_data : 0);
	s->deferred = s->deferred && state == old && owner == old_owner;
	s->restarting = s->restarting && state == old && owner == old_owner;
	s->round = 0;
	s->keeps_node = false;
	count(rg, s, -1);
	s->state = state;
	s->owner = owner;
	rg_svc_arm(s, false);
	s->lenient = false;
	s->paused = s->fence_due = false;
	s->fence_at = 0;
	if (s->req_verb || state == RG_DISABLED)
		s->failures = 0;
	s->look = 0;
	rg_ledger_forget(s, 0, 1u << RG_UNCHECKED);
	if (event == RG_E_START || event == RG_E_OWNER_LOST)
		s->was_unmanaged = false;
	count(rg, s, 1);
	s->txn++;
	s->transition_us = rg->wall_us;
	va_start(ap, fmt);
	vsnprintf(s->why, sizeof(s->why), fmt, ap);
	va_end(ap);
	rg_survey_invalidate(&rg->cluster);
	rg_move_note(rg, s, old, old_owner);
	rg_uptime_count(&s->local->uptime, rg, s);
	rg->record.changed_ms = rg->now_ms;
	rg_event_service(rg, s);
	if (state == RG_STARTED)
		rg_move_stages(s, &stages);
	clu_out_note(rg->out, note_level(rg, s, old_owner), "rg.state", s->name, rg_state_name(old), rg_state_name(state),
		s->why, "owner=%s txn=%" PRIu64 "%s", rg_node_name(rg, owner), s->txn, clu_buf_text(&stages));
	clu_buf_free(&stages);
}

void rg_svc_stop(struct rg *rg, struct rg_svc *s, enum rg_want want, const char *why)
{
	rg_route_begin(s, want);
	rg_svc_apply(rg, s, RG_E_STOP, s->owner, "%s", why);
}

void rg_svc_fresh(struct rg *rg, struct rg_svc *s, const char *why)
{
	rg_svc_apply(rg, s, RG_E_RESET, 0, "%s", why);
	s->transition_us = 0;
	rg_plan_answers(rg, s);
	rg_svc_arm(s, true);
	rg_route_clear(s);
}

void rg_svc_unstopped(struct rg_svc *s, uint32_t nodeid)
{
	rg_ledger_apply(s, nodeid, RG_L_STOP_FAILED);
	rg_ledger_apply(s, s->moving, RG_L_STOP_FAILED);
}

void rg_svc_unfreeze(struct rg_svc *s)
{
	rg_svc_set_frozen(s, false);
	/* What its owner said of it meanwhile counted for nothing. */
	s->local->failed_txn = 0;
	if (s->local->next)
		s->local->change = RG_CHANGE_NEW;
}

int rg_svc_outcome(const struct rg *rg, const struct rg_svc *s, enum rg_verb verb, char why[RG_WHY_MAX])
{
	bool stops = verb == RG_V_DISABLE || verb == RG_V_STOP;
	uint32_t unproven = rg_ledger_first(s, RG_UNPROVEN, 0);

	why[0] = '\0';
	if (stops && unproven) {
		const struct rg_node *n = rg_node_find(&rg->cluster, unproven);

		snprintf(why, RG_WHY_MAX, "it is %s, but may still be active on %.64s, %s", rg_state_name(s->state),
			rg_node_name(rg, unproven),
			n && n->lost ? "which is lost and not fenced yet" : "where no stop has run");
		return RG_EWARNING;
	}
	if (!stops && s->state != RG_STARTED) {
		snprintf(why, RG_WHY_MAX, "it is %s: %.570s", rg_state_name(s->state), s->why);
		return RG_EFAIL;
	}
	return RG_ESUCCESS;
}

void rg_svc_answer_held_up(struct rg *rg, struct rg_svc *s, int code, const char *cause, const char *remedy)
{
	bool recovers = s->state == RG_RECOVERING && !s->decision.disabled.on && s->want != RG_W_STOPPED;
	bool starts = recovers || (s->state == RG_STOPPED && s->armed);
	char why[RG_WHY_MAX];

	if (!s->req_verb)
		return;
	snprintf(why, sizeof(why), "%s before the request was done: it is %s, and %s after %s", cause,
		rg_state_active(s->state) ? "on a node that is gone" : rg_state_name(s->state),
		starts ? "starts" : "is managed again", remedy);
	rg_svc_answer(rg, s, code, why);
}

void rg_svc_answer_frozen(struct rg *rg, struct rg_svc *s)
{
	if (rg->cluster.maintenance)
		rg_svc_answer_held_up(rg, s, RG_EFROZEN, "maintenance mode began", "ccs_tool maintenance off");
	else
		rg_svc_answer_held_up(rg, s, RG_EFROZEN, "it was frozen", "clusvcadm -U");
}

void rg_svc_answer(struct rg *rg, struct rg_svc *s, int code, const char *why)
{
	uint64_t ticket = s->req_ticket;
	uint32_t node = s->req_node;
	char doubt[RG_WHY_MAX];

	if (!s->req_verb)
		return;
	if (code == RG_ESUCCESS && (code = rg_svc_outcome(rg, s, s->req_verb, doubt)) != RG_ESUCCESS)
		why = doubt;
	s->req_verb = RG_V_NONE;
	s->req_node = s->req_asked = 0;
	s->req_ticket = 0;
	if (node == rg->self)
		rg_ticket_end(rg, ticket, code, s->owner, why);
}
