/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An operator's command, as every member applies it at the same point of the order. */
#include <stdio.h>

#include "rg_machine_priv.h"

static void done(struct rg *rg, uint32_t from, const Hawser__RgMessage *m, int code, uint32_t owner, const char *why)
{
	if (from == rg->self)
		rg_ticket_end(rg, m->number, code, owner, why);
}

/* The request is remembered in the service; what ends it calls rg_svc_answer. One that was there is told. */
static void hold(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	rg_svc_answer(rg, s, RG_EAGAIN, "another request came in between");
	s->late.n = 0; /* an operator knows where it shall be */
	s->req_verb = m->code;
	s->req_node = from;
	s->req_asked = m->nodeid;
	s->req_force = m->force && rg_has(&rg->cluster, RG_F_ANSWERS);
	s->req_ticket = m->number;
}

static int start_refused(struct rg *rg, struct rg_svc *s, const char **why)
{
	if (!rg->cluster.quorate) {
		*why = "there is no quorum";
		return RG_EQUORUM;
	}
	if (rg->cluster.locked) {
		*why = "services are locked (clusvcadm -u unlocks them)";
		return RG_EAGAIN;
	}
	if (rg_switched_off(&rg->cluster)) {
		*why = "cluster.conf says <rm disabled=\"1\">, so no service runs; remove the attribute first";
		return RG_EAGAIN;
	}
	if (rg_any_lost(&rg->cluster)) {
		*why = "a lost node is not known to be fenced (clustat tells which)";
		return RG_EFENCE;
	}
	if (!rg_may_start(&rg->cluster) || s->init_wait.n) {
		*why = s->init_wait.n ? "the service is new in cluster.conf, and not every node has stopped it once yet" : "members are just changing";
		return RG_EAGAIN;
	}
	if (!rg_depend_met(&rg->cluster, s)) {
		*why = "the service that it depends on is not started";
		return RG_EDEPEND;
	}
	if (rg_lasting_claim(&rg->cluster, rg_claim_against(&rg->cluster, s, s->owner))) {
		*why = RG_WHY_CLAIMED;
		return RG_EAGAIN;
	}
	return RG_ESUCCESS;
}

/* "n1 is drained": why a node that was named does not do. */
static const char *node_fault(const struct rg *rg, const struct rg_svc *s, uint32_t nodeid, enum rg_why_not fit,
	char ret[RG_WHY_MAX])
{
	const char *exact = fit == RG_NO_AGENT ? rg_lack_at(s, nodeid) : NULL;

	if (fit == RG_NOT_IN_SYNC && s->sync && rg_copy_is_in_sync(s->sync, nodeid))
		exact = rg_copy_excludes(&rg->cluster, s, nodeid);
	snprintf(ret, RG_WHY_MAX, "%s %s", rg_node_name(rg, nodeid), exact ? exact : rg_why_not_text(fit));
	return ret;
}

static void op_enable(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	uint32_t target = m->by_domain ? 0 : m->nodeid ? m->nodeid
						       : from;
	struct clu_buf why_not = CLU_BUF_INIT;
	const char *why = "";
	enum rg_why_not fit = RG_FITS;
	char text[RG_WHY_MAX];
	int code = start_refused(rg, s, &why);

	if (s->state == RG_STARTED) {
		done(rg, from, m, RG_ERUN, s->owner, "");
		return;
	}
	if (s->state == RG_FAILED) {
		done(rg, from, m, RG_EABORT, 0, "its stop failed; disable it first, after looking at the node");
		return;
	}
	if (code != RG_ESUCCESS) {
		done(rg, from, m, code, 0, why);
		return;
	}
	if (rg_state_active(s->state)) {
		done(rg, from, m, s->home || s->lenient ? RG_EDEADLCK : RG_EAGAIN, s->owner, "it is just changing");
		return;
	}
	rg_name_only_copy(rg, s, m);
	rg_route_allow_all(s);
	rg_route_set_home(s, 0);
	rg_obstacles_drop(s, 0, RG_START_HAS_FAILED);
	if (target && rg_rate(&rg->cluster, s, target, &fit) == RG_ILLEGAL && (fit != RG_DRAINED || m->nodeid)) {
		done(rg, from, m, fit == RG_NOT_MEMBER || fit == RG_LEAVING || fit == RG_DRAINED ? RG_ENODE : RG_EFAIL, 0,
			node_fault(rg, s, target, fit, text));
		return;
	}
	if ((!target || fit != RG_FITS) && !rg_choose(&rg->cluster, s, NULL, &why_not) && !rg_outranked(&rg->cluster, s) &&
		!rg_waits_for_holder(&rg->cluster, s)) {
		done(rg, from, m, fit == RG_NOT_EMPTY || fit == RG_TAKEN ? RG_EEXCL : RG_EDOMAIN, 0, clu_buf_text(&why_not));
		clu_buf_free(&why_not);
		return;
	}
	clu_buf_free(&why_not);
	hold(rg, s, from, m);
	rg_decide(rg, s, &s->decision.disabled, false, m);
	rg_svc_want(s, RG_W_RECOVER);
	rg_route_aim(s, target);
	if (s->state == RG_DISABLED)
		rg_svc_apply(rg, s, RG_E_ENABLE, 0, "enabled by an operator");
	rg_set_hides_data(&rg->cluster, s, 0);
	rg_hand_back(rg, s);
	rg_svc_arm(s, true);
}

static void op_accept_loss(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	Hawser__RgMessage enable = *m;
	char text[RG_WHY_MAX] = "";
	const char *why = text;
	int code = start_refused(rg, s, &why);

	enable.code = RG_V_ENABLE;
	if (code == RG_ESUCCESS)
		code = rg_accept_loss(rg, s, m, text);
	if (code == RG_ESUCCESS)
		op_enable(rg, s, from, &enable);
	else
		done(rg, from, m, code, s->owner, why);
}

/* A member releases its own entries, after the stop. */
static void release_on_absent_nodes(struct rg_cluster *c, struct rg_svc *s)
{
	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++) {
		if (n->present)
			continue;
		rg_claims_release(&c->claims, s->name, n->nodeid);
		rg_ledger_apply(s, n->nodeid, RG_L_FORCE);
	}
}

static void op_stop(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	bool disable = m->code == RG_V_DISABLE;
	enum rg_want want = disable ? RG_W_DISABLED : RG_W_STOPPED;
	const char *why = disable ? "disabled by an operator" : "stopped by an operator";
	const struct rg_node *last = rg_node_find(&rg->cluster, rg_last_place(&rg->cluster, s));
	uint32_t where = last && last->present ? last->nodeid : from;

	if (disable)
		rg_decide(rg, s, &s->decision.disabled, true, m);
	if (disable && m->force)
		rg_answers_waive(&rg->cluster, s);
	if (s->state == RG_FAILED && !disable) {
		done(rg, from, m, RG_EABORT, 0, "its stop failed; only disable is accepted");
	} else if (rg_state_active(s->state)) {
		hold(rg, s, from, m);
		rg_svc_stop(rg, s, want, why);
	} else if (s->state == RG_RECOVERING && s->moving) {
		hold(rg, s, from, m);
		rg_svc_want(s, want);
	} else if (s->state == RG_RECOVERING || s->state == RG_STOPPED) {
		hold(rg, s, from, m);
		rg_svc_want(s, want);
		rg_svc_apply(rg, s, disable ? RG_E_DISABLE : RG_E_HOLD, 0, "%s", why);
		rg_svc_answer(rg, s, RG_ESUCCESS, "");
	} else if (!disable) {
		char doubt[RG_WHY_MAX];

		done(rg, from, m, rg_svc_outcome(rg, s, m->code, doubt), 0, doubt);
	} else {
		/* Disabled or failed: the stop is run again, where it may still be active. */
		bool forced = m->force || s->state == RG_DISABLED;

		hold(rg, s, from, m);
		rg_route_begin(s, want);
		rg_svc_apply(rg, s, RG_E_STOP_AGAIN, where, "%s", why);
		s->lenient = s->local->excused = forced;
		if (m->force)
			release_on_absent_nodes(&rg->cluster, s);
	}
}

/* Only another start can show that the cause of a failed one is gone, so that needs no force. A follower could not return. */
static int obstacle_fault(struct rg *rg, const struct rg_svc *s, uint32_t target, bool force, char text[RG_WHY_MAX],
	const char **why)
{
	const struct rg_obstacle *o = target ? rg_move_obstacle(&rg->cluster, s, target) : NULL;

	if (!o || o == rg_obstacle_at(s, target, RG_START_HAS_FAILED) ||
		(force && o->kind != RG_ACTIVE_THERE && o->kind != RG_SHARED_ADDRESS))
		return RG_ESUCCESS;
	snprintf(text, RG_WHY_MAX, "it %s on %.30s: %.530s%s", o->kind == RG_TIED ? "stays" : "would fail",
		rg_node_name(rg, o->kind == RG_TIED ? s->owner : target), o->why,
		o->kind == RG_ACTIVE_THERE || o->kind == RG_SHARED_ADDRESS ? "" : "; --force tries it");
	*why = text;
	return RG_EDOMAIN;
}

static int target_fault(struct rg *rg, struct rg_svc *s, uint32_t target, bool force, char text[RG_WHY_MAX], const char **why)
{
	const struct rg_node *n = rg_node_find(&rg->cluster, target);
	enum rg_why_not fit;
	enum rg_rating rating;

	if (!rg_takes_part(n)) {
		*why = "the target is no member with a ready rgmanager";
		return RG_ENODE;
	}
	rg_route_allow_all(s);
	rating = rg_rate(&rg->cluster, s, target, &fit);
	if (rg_moves_alone_in_vain(&rg->cluster, s, target))
		fit = RG_HELD;
	*why = node_fault(rg, s, target, fit, text);
	if (fit == RG_WOULD_FAIL)
		return obstacle_fault(rg, s, target, force, text, why);
	if (rg_why_not_bar(fit) == RG_BAR_SERVICES)
		return RG_EDEPEND;
	return rating == RG_ILLEGAL || rg_why_not_bar(fit) == RG_BAR_NODE ? RG_EDOMAIN : RG_ESUCCESS;
}

/* On a drained node it runs on only as long as nobody stops it. */
static int stays_or_ends(struct rg *rg, const struct rg_svc *s, const char **why)
{
	struct clu_buf why_not = CLU_BUF_INIT;
	bool holds = rg_drain_holds(&rg->cluster, s, &why_not);

	clu_buf_free(&why_not);
	if (holds)
		*why = "its node is drained, and no other one can run it: it would not start again (clusvcadm --undrain ends that)";
	return holds ? RG_EDOMAIN : RG_ESUCCESS;
}

static void op_relocate(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	char text[RG_WHY_MAX];
	const char *why = "";
	uint32_t target = m->nodeid;
	int code = start_refused(rg, s, &why);

	if (s->state == RG_DISABLED || s->state == RG_FAILED) {
		done(rg, from, m, s->state == RG_FAILED ? RG_EABORT : RG_EINVAL, 0, "it is disabled or failed");
		return;
	}
	if (code == RG_ESUCCESS && target && target != s->owner)
		code = target_fault(rg, s, target, m->force, text, &why);
	else if (code == RG_ESUCCESS && (target || !rg_only_failing_node(&rg->cluster, s)))
		code = stays_or_ends(rg, s, &why);
	/* Offline: as if no target had been given. Illegal: the service stays where it is, without being restarted. */
	if (code == RG_ENODE) {
		target = 0;
		code = RG_ESUCCESS;
	}
	if (code == RG_ESUCCESS && !target)
		code = obstacle_fault(rg, s, rg_only_failing_node(&rg->cluster, s), m->force, text, &why);
	if (code == RG_EDOMAIN)
		code = s->state == RG_STARTED ? RG_ERELO : RG_EFAIL;
	if (code != RG_ESUCCESS) {
		done(rg, from, m, code, s->owner, why);
		return;
	}
	if (s->state == RG_STOPPED || s->state == RG_RECOVERING) {
		hold(rg, s, from, m);
		rg_route_clear(s);
		rg_route_aim(s, target);
		rg_hand_back(rg, s);
		rg_svc_arm(s, true);
		return;
	}
	if (s->state != RG_STARTED) {
		done(rg, from, m, s->home || s->lenient ? RG_EDEADLCK : RG_EAGAIN, s->owner, "it is just changing");
		return;
	}
	hold(rg, s, from, m);
	rg_svc_stop(rg, s, RG_W_RELOCATE, "relocated by an operator");
	if (target == s->owner)
		rg_route_aim(s, target);
	else
		rg_route_leave(s, target);
}

/* A restart may be what frees a full disk. */
static const struct rg_obstacle *restart_obstacle(const struct rg_svc *s)
{
	const struct rg_obstacle *tie = rg_obstacle_at(s, s->owner, RG_TIED);

	return tie && tie->outlasts_stop ? tie : rg_active_elsewhere(s, s->owner);
}

static void op_restart(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	const char *why = "";
	int code = start_refused(rg, s, &why);

	if (code == RG_ESUCCESS)
		code = stays_or_ends(rg, s, &why);
	if (s->state == RG_STOPPED) {
		op_enable(rg, s, from, m);
	} else if (s->state != RG_STARTED) {
		done(rg, from, m, s->state == RG_FAILED ? RG_EABORT : s->state == RG_DISABLED ? RG_EINVAL
											      : RG_EAGAIN,
			s->owner,
			"it is not started");
	} else if (code != RG_ESUCCESS) {
		done(rg, from, m, code, s->owner, why);
	} else if (restart_obstacle(s)) {
		done(rg, from, m, RG_EAGAIN, s->owner, restart_obstacle(s)->why);
	} else {
		hold(rg, s, from, m);
		rg_svc_stop(rg, s, RG_W_RESTART, "restarted by an operator");
		rg_route_aim(s, s->owner);
	}
}

/* A frozen service that does not run any more, or could not be stopped when its node joined. */
static bool awaits_unfreeze(const struct rg_svc *s)
{
	return s->state == RG_FAILED || s->state == RG_RECOVERING;
}

static void op_freeze(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	bool freeze = m->code == RG_V_FREEZE;
	const struct rg_node *owner = rg_node_find(&rg->cluster, s->owner);

	if (!freeze && rg_is_left_alone(s) && owner && (owner->leaving || owner->left_behind)) {
		done(rg, from, m, RG_EAGAIN, s->owner, "the rgmanager of its node has ended, or is about to, and leaves it running: "
						       "start that one first; if that fails, cut the node off (fence_node)");
		return;
	}
	/* The target's rgmanager would end without it, and nobody would know that it runs there. */
	if (freeze && s->moving) {
		done(rg, from, m, RG_EAGAIN, s->owner, "it is migrating; freeze it when it has arrived");
		return;
	}
	if (s->state != RG_STOPPED && s->state != RG_STARTED && s->state != RG_DISABLED && (freeze || !awaits_unfreeze(s))) {
		done(rg, from, m, RG_EAGAIN, s->owner, "it is just changing");
		return;
	}
	if (freeze)
		rg_svc_set_frozen(s, true);
	else
		rg_svc_unfreeze(s);
	rg_hand_back(rg, s);
	rg_decide(rg, s, &s->decision.frozen, freeze, m);
	clu_out_note(rg->out, CLU_NOTICE, "rg.frozen", s->name, freeze ? "" : "frozen", freeze ? "frozen" : "",
		"asked for by an operator", NULL);
	done(rg, from, m, RG_ESUCCESS, s->owner, "");
}

static void op_migrate(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	char text[RG_WHY_MAX];
	const char *why = "it is not started, or just changing";
	int code = s->state == RG_STARTED && !s->req_verb ? target_fault(rg, s, m->nodeid, m->force, text, &why) : RG_EAGAIN;

	if (code == RG_EDOMAIN)
		code = RG_EDEPEND;
	if (s->state == RG_STARTED && s->owner == m->nodeid)
		code = RG_ESUCCESS;
	if (code != RG_ESUCCESS || s->owner == m->nodeid) {
		done(rg, from, m, code, s->owner, why);
		return;
	}
	hold(rg, s, from, m);
	rg_svc_apply(rg, s, RG_E_TASK, s->owner, "migration asked for by an operator");
	rg_route_migrate(s, m->nodeid);
}

/* A relocation, or the migration of a guest, to the node that the failover domain prefers. */
static void op_failback(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	Hawser__RgMessage move = *m;
	const char *why = "";
	int code = start_refused(rg, s, &why);

	if (s->state != RG_STARTED || s->req_verb) {
		done(rg, from, m, rg_state_active(s->state) ? RG_EAGAIN : RG_EINVAL, s->owner,
			"it is not started, or just changing");
		return;
	}
	move.nodeid = rg_better_node(&rg->cluster, s, NULL);
	if (code != RG_ESUCCESS || !move.nodeid) {
		done(rg, from, m, code, s->owner, code ? why : "no better node can run it; clusvcadm --why gives the reason for each");
	} else if (clu_res_element_is(clu_node_name(s->policy->xml), CLU_RES_GUEST)) {
		move.code = RG_V_MIGRATE;
		op_migrate(rg, s, from, &move);
	} else {
		move.code = RG_V_RELOCATE;
		op_relocate(rg, s, from, &move);
	}
}

static void op_convalesce(struct rg *rg, struct rg_svc *s, uint32_t from, const Hawser__RgMessage *m)
{
	if (s->state != RG_STARTED || s->req_verb) {
		done(rg, from, m, rg_state_active(s->state) ? RG_EAGAIN : RG_EINVAL, s->owner,
			"it is not started, or just changing");
	} else if (!(s->flags & RG_FLAG_PARTIAL)) {
		done(rg, from, m, RG_ERUN, s->owner, "nothing of it is switched off");
	} else {
		hold(rg, s, from, m);
		rg_svc_apply(rg, s, RG_E_TASK, s->owner, "convalescence asked for by an operator");
	}
}

static void op_service(struct rg *rg, struct rg_svc *s, enum rg_verb verb, uint32_t from, const Hawser__RgMessage *m)
{
	static void (*const ops[RG_NVERBS])(struct rg *, struct rg_svc *, uint32_t, const Hawser__RgMessage *) = {
		[RG_V_ENABLE] = op_enable,
		[RG_V_DISABLE] = op_stop,
		[RG_V_STOP] = op_stop,
		[RG_V_RELOCATE] = op_relocate,
		[RG_V_RESTART] = op_restart,
		[RG_V_MIGRATE] = op_migrate,
		[RG_V_FREEZE] = op_freeze,
		[RG_V_UNFREEZE] = op_freeze,
		[RG_V_FAILBACK] = op_failback,
		[RG_V_CONVALESCE] = op_convalesce,
		[RG_V_ACCEPT_LOSS] = op_accept_loss,
	};

	if (ops[verb]) {
		ops[verb](rg, s, from, m);
	} else {
		rg->stats.ignored++;
		done(rg, from, m, RG_EINVAL, 0, "no such operation");
	}
}

/* ---- the services that a name stands for ---- */

/* Each is enabled also if it cannot start now: its node may be off, or enough others may run. */
static void enable_pool(struct rg *rg, const struct rg_targets *t, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_svc *const *list = t->svc;
	bool starts[RG_MAX_NODES], any = false;

	for (unsigned i = 0; i < t->n; i++) {
		if (!rg_is_at_rest(list[i]))
			continue;
		rg_decide(rg, list[i], &list[i]->decision.disabled, false, m);
		rg_set_hides_data(&rg->cluster, list[i], 0);
		rg_route_begin(list[i], RG_W_RECOVER);
		rg_route_aim(list[i], t->preferred);
		if (list[i]->state == RG_DISABLED)
			rg_svc_apply(rg, list[i], RG_E_ENABLE, 0, "enabled by an operator");
		rg_plan_answers(rg, list[i]);
		rg_svc_arm(list[i], true);
	}
	for (unsigned i = 0; i < t->n; i++) {
		starts[i] = rg_is_at_rest(list[i]) && rg_choose(&rg->cluster, list[i], NULL, NULL);
		any = any || starts[i] || !rg_is_at_rest(list[i]);
	}
	for (unsigned i = 0; i < t->n; i++) {
		struct clu_buf why_not = CLU_BUF_INIT;
		char why[RG_WHY_MAX];

		if (starts[i]) {
			hold(rg, list[i], from, m);
		} else if (!rg_is_at_rest(list[i])) {
			op_enable(rg, list[i], from, m);
		} else {
			rg_route_clear(list[i]);
			(void)rg_choose(&rg->cluster, list[i], NULL, &why_not);
			snprintf(why, sizeof(why), "it is enabled, but does not start now: %s", clu_buf_text(&why_not));
			done(rg, from, m, any ? RG_ERUN : RG_EWARNING, 0, any ? "" : why);
			clu_buf_free(&why_not);
		}
	}
}

/* Of one service that the command is for. */
static int target_refused(struct rg *rg, struct rg_svc *s, bool in_pool, enum rg_verb verb, struct clu_buf *why)
{
	bool stops = verb == RG_V_DISABLE || verb == RG_V_STOP || verb == RG_V_RESTART;
	bool moves = verb == RG_V_RELOCATE || verb == RG_V_FAILBACK;
	const struct rg_svc *user = stops || moves ? rg_frozen_dependent(&rg->cluster, s) : NULL;
	const struct rg_svc *stuck = stops ? rg_failed_dependent(&rg->cluster, s) : NULL;
	const char *text = "";
	int code = RG_ESUCCESS;

	if (user) {
		clu_buf_printf(why, "%s is frozen and needs %s; unfreeze it first", user->name, s->name);
		return RG_EFROZEN;
	}
	if (s->flags & RG_FLAG_FROZEN && verb != RG_V_FREEZE && verb != RG_V_UNFREEZE) {
		if (in_pool)
			clu_buf_printf(why, "%s is frozen, so nothing was done", s->name);
		return RG_EFROZEN;
	}
	if ((moves || verb == RG_V_RESTART) && s->hides_data && s->state != RG_DISABLED) {
		clu_buf_str(why, RG_WHY_HIDES_DATA "; clusvcadm --why has the remedy");
		return RG_EINVAL;
	}
	if ((moves || verb == RG_V_RESTART) && rg_refusal(s)) {
		clu_buf_str(why, "it would start by a definition that a resource has refused (clusvcadm --why); correct cluster.conf. "
				 "A disable and an enable would try that definition, and may leave the service down");
		return RG_EINVAL;
	}
	if (stuck) {
		clu_buf_printf(why, "%s has failed to stop and needs %s; look at its node, then disable it first", stuck->name, s->name);
		return RG_EDEPEND;
	}
	if (in_pool && verb == RG_V_ENABLE)
		code = start_refused(rg, s, &text);
	clu_buf_str(why, text);
	return code;
}

/* A command is refused as a whole. */
static int refused(struct rg *rg, const struct rg_targets *t, enum rg_verb verb, struct clu_buf *why)
{
	int code = RG_ESUCCESS;

	if (t->invalid || rg->cluster.maintenance) {
		clu_buf_str(why, t->invalid ? t->invalid : RG_WHY_MAINTENANCE);
		return t->invalid ? RG_EINVAL : RG_EFROZEN;
	}
	for (unsigned i = 0; i < t->n && code == RG_ESUCCESS; i++)
		code = target_refused(rg, t->svc[i], t->is_pool, verb, why);
	return code;
}

static void op_targets(struct rg *rg, const struct rg_targets *t, enum rg_verb verb, uint32_t from, const Hawser__RgMessage *m)
{
	struct clu_buf why = CLU_BUF_INIT;
	int code = refused(rg, t, verb, &why);

	if (code == RG_ESUCCESS && t->is_pool && from == rg->self)
		rg_ticket_split(rg, m->number, t->n);
	if (code != RG_ESUCCESS)
		done(rg, from, m, code, t->is_pool ? 0 : t->svc[0]->owner, clu_buf_text(&why));
	else if (t->is_pool && verb == RG_V_ENABLE)
		enable_pool(rg, t, from, m);
	else
		for (unsigned i = 0; i < t->n; i++)
			op_service(rg, t->svc[i], verb, from, m);
	clu_buf_free(&why);
}

void rg_apply_op(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	enum rg_verb verb = m->code < RG_NVERBS ? (enum rg_verb)m->code : RG_V_NONE;
	struct rg_targets targets;

	if (verb == RG_V_LOCK || verb == RG_V_UNLOCK) {
		rg->cluster.locked = verb == RG_V_LOCK;
		clu_out_note(rg->out, CLU_NOTICE, "rg.locked", "services", "", rg->cluster.locked ? "locked" : "unlocked",
			"asked for by an operator", NULL);
		done(rg, from, m, RG_ESUCCESS, 0, "");
	} else if (verb == RG_V_DRAIN || verb == RG_V_UNDRAIN) {
		if (rg_apply_drain(rg, m->nodeid, verb == RG_V_DRAIN))
			done(rg, from, m, RG_ESUCCESS, 0, "");
		else
			done(rg, from, m, RG_ENODE, 0, "cluster.conf has no such node");
	} else if (verb == RG_V_DROP_STANDBYS) {
		rg_apply_drop(rg, from, m);
	} else if (rg_resolve(&rg->cluster, m->svc, verb, m->nodeid, &targets)) {
		op_targets(rg, &targets, verb, from, m);
	} else {
		done(rg, from, m, RG_ENOSERVICE, 0, "cluster.conf names no such service");
	}
}
