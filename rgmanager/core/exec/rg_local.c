/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this node must do, told from the level of the state and not from edges:
 * called after every step, it compares what each service should do here with what
 * it does, so that nothing depends on which event came first.
 */
#include <stdio.h>

#include "rg_exec_priv.h"
#include "rg_v7.h"

#define INIT_AT_ONCE 16 /* services that are stopped side by side before this node takes part */
#define STOP_AGAIN_MS 10000u

/* Without quorum nothing may run here, whatever the replicated state says. Nor may it on a machine that goes down. */
static bool emergency(const struct rg *rg)
{
	return rg->corosync_gone || rg->stops_all || !rg->local_quorate;
}

static bool stop_is_asked(const struct rg *rg, const struct rg_svc *s)
{
	return s->owner == rg->self && (s->state == RG_STOPPING || s->state == RG_RECOVERABLE);
}

/* It may be active here, and the group does not have it here. */
static bool is_disowned(const struct rg *rg, const struct rg_svc *s)
{
	return s->local->active && !s->local->stop_failed && (s->owner != rg->self || !rg_state_active(s->state));
}

/* After a merge the group may have given up what a frozen service needs here. */
static bool needs_a_stray(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_svc *o;

	for (unsigned at = 0; (o = rg_next_needed_on(&rg->cluster, s, rg->self, &at));)
		if (is_disowned(rg, o) || (o->policy && needs_a_stray(rg, o)))
			return true;
	return false;
}

/* It may be active here and nobody says that it should be: the state was replaced, or the service handed on. */
static bool is_stray(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_local *l = s->local;

	if (!l->active || l->stop_failed)
		return false;
	if (emergency(rg))
		return !stop_is_asked(rg, s);
	if (s->flags & RG_FLAG_FROZEN && s->owner == rg->self)
		return rg_is_left_alone(s) && needs_a_stray(rg, s);
	if (l->found)
		return false; /* the others are just told */
	return is_disowned(rg, s);
}

/* A running operation: goes on, changes its meaning, or is ended early. */
static void steer(struct rg *rg, struct rg_svc *s)
{
	struct rg_op *op = &s->local->op;
	bool asked = stop_is_asked(rg, s);

	if (op->kind == RG_OP_STOP) {
		if (asked && !op->first_stop)
			op->txn = s->txn;
		return;
	}
	rg_change_end_hung_start(rg, s);
	if (op->kind == RG_OP_START && !asked && !emergency(rg) && s->state == RG_STARTING && s->owner == rg->self &&
		op->txn == s->txn)
		return;
	if (asked || is_stray(rg, s) || op->kind == RG_OP_START)
		rg_op_abort(rg, s);
}

/* A started service of ours: what an operator asked for, a new configuration, checks that are due. */
static void tend(struct rg *rg, struct rg_svc *s)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct rg_local *l = s->local;

	if (l->failed_txn == s->txn || (!l->active && l->done_txn == s->txn))
		return; /* all were told about it, and what follows is not delivered yet */
	/* Known from a disk only, or from before this daemon, which does not take it over: it is stopped once, as all is. */
	if (!l->active && !l->inherited && (s->noted || !me || !me->ready))
		return;
	if (!l->active) /* it migrated to us */
		rg_keep_tree(l);
	rg_change_report_deferral(rg, s);
	if (s->req_verb == RG_V_MIGRATE && l->done_txn != s->txn) {
		rg_op_begin(rg, s, RG_OP_MIGRATE, s->txn);
		snprintf(l->op.target, sizeof(l->op.target), "%s", rg_node_name(rg, s->target));
		rg_op_run(rg, s);
	} else if (s->req_verb == RG_V_CONVALESCE && l->done_txn != s->txn) {
		rg_op_begin(rg, s, RG_OP_CONVALESCE, s->txn);
		rg_op_run(rg, s);
	} else if (rg_handback_guard(rg, s)) {
		rg_op_run(rg, s);
	} else if (s->flags & RG_FLAG_FROZEN) {
		return; /* left alone; a new configuration is looked at when it is unfrozen */
	} else if (!rg_change_act(rg, s) && !rg_change_holds_checks(rg, s)) {
		l->next_check_ms = rg_check_deadline(s);
		if (rg_change_finish_start(rg, s) || (rg->now_ms >= l->next_check_ms && rg_check_plan(rg, s)))
			rg_op_run(rg, s);
	}
}

bool rg_first_stop_is_due(const struct rg_svc *s)
{
	return !s->local->inited && (!s->gone || (s->local->resumed && !rg_state_active(s->state)));
}

/* A removed service is stopped before the survey at the end of maintenance mode. */
static bool may_init(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_cluster *c = &rg->cluster;

	return rg_first_stop_is_due(s) && c->rm && rg->admitted && !emergency(rg) && !rg->shutdown &&
	       (!rg_hands_off(c) || (s->gone && c->maintenance == RG_MAINT_SURVEY)) && !rg_conf_may_be_old(rg) &&
	       rg->inits < INIT_AT_ONCE && !rg_first_stop_waits(rg, s);
}

/* Its first stop has failed, and no command would repeat that: the group does not have the service on this node. */
static bool must_stop_again(const struct rg *rg, const struct rg_svc *s)
{
	return ((s->local->resumed || rg_first_stop_missed_any(rg, s)) && !rg_may_be_active_on(s, rg->self)) ||
	       rg_handback_fears_second_copy(rg, s);
}

/* Heartbeats wake the core often enough. */
static void stop_again(struct rg *rg)
{
	if (rg->now_ms < rg->stop_again_ms)
		return;
	rg->stop_again_ms = rg->now_ms + STOP_AGAIN_MS;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->local->init_failed && must_stop_again(rg, rg->cluster.svcs[i]))
			rg->cluster.svcs[i]->local->inited = false;
}

/*
 * A guest that is new in cluster.conf may run already, and must neither be ended nor be started a second time: it stays where
 * it is found. A node that comes does not ask: what runs there has been looked after by nobody.
 */
static bool looks_first(struct rg *rg, const struct rg_svc *s)
{
	const struct rg_inst *t = s->local->tree;

	return t && rg_takes_part(rg_node_find(&rg->cluster, rg->self)) &&
	       !s->local->looked_in_vain && rg_outlives_conf(t) && rg_inst_action(t, rg_check_action(t)) >= 0;
}

static void act(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	if (l->op.kind) {
		steer(rg, s);
		return;
	}
	if (stop_is_asked(rg, s)) {
		if (l->done_txn == s->txn)
			return;
		rg_op_begin(rg, s, RG_OP_STOP, s->txn);
	} else if (is_stray(rg, s)) {
		rg_op_begin(rg, s, RG_OP_STOP, 0);
	} else if (may_init(rg, s) && (l->look || looks_first(rg, s))) {
		rg_op_begin(rg, s, RG_OP_LOOK, 0);
		rg_look_plan(rg, s, l->look ? RG_LOOK_FROZEN : RG_LOOK_NEW_GUEST);
	} else if (may_init(rg, s)) {
		rg_op_begin(rg, s, RG_OP_STOP, 0);
		l->op.first_stop = true;
		rg_first_stop_add_probes(rg, s);
		rg->inits++;
	} else if (!emergency(rg) && rg->now_ms >= rg_unchecked_deadline(rg, s)) {
		rg_op_begin(rg, s, RG_OP_LOOK, s->look);
		rg_look_plan(rg, s, s->look & RG_LOOK_AT_ALL ? RG_LOOK_ALL : RG_LOOK_GUEST);
	} else if (emergency(rg) || s->owner != rg->self) {
		return;
	} else if (s->state == RG_STARTING) {
		/* cluster.conf may have changed since the start was decided. */
		if (l->done_txn == s->txn || rg_claim_against(&rg->cluster, s, rg->self) || s->planned ||
			rg_active_elsewhere(s, rg->self))
			return;
		rg_op_begin(rg, s, RG_OP_START, s->txn);
	} else {
		if (s->state == RG_STARTED)
			tend(rg, s);
		return;
	}
	rg_op_run(rg, s);
}

/* Most services run elsewhere, and ask nothing of this node. */
static bool concerns_us(const struct rg *rg, const struct rg_svc *s)
{
	return s->owner == rg->self || s->look || s->local->active || s->local->op.kind || !s->local->inited;
}

/*
 * A shutdown would unmount the disks under frozen services. They are stopped once the group has ordered the stops of the others.
 * The group goes on to count them as active here.
 */
static void follow_shutdown(struct rg *rg)
{
	const struct rg_node *me = rg->machine_down && !rg->stops_all ? rg_node_find(&rg->cluster, rg->self) : NULL;

	if (!me || !me->leaving)
		return;
	rg->stops_all = true;
	rg_stop_all_unmanaged(rg);
}

void rg_local_act(struct rg *rg)
{
	bool any_gone = false;

	follow_shutdown(rg);
	stop_again(rg);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		if (concerns_us(rg, rg->cluster.svcs[i])) {
			act(rg, rg->cluster.svcs[i]);
			rg_change_report_restart(rg, rg->cluster.svcs[i]);
		}
		if (rg->cluster.svcs[i]->local->active || rg->cluster.svcs[i]->local->recorded_conf)
			rg_definition_record(rg, rg->cluster.svcs[i]);
		any_gone |= rg->cluster.svcs[i]->gone;
	}
	rg_slots_fill(rg);
	for (unsigned i = rg->cluster.n_svcs; any_gone && i--;) {
		struct rg_svc *s = rg->cluster.svcs[i];
		struct rg_local *l = s->local;

		/* After a merge the group may know nothing of the failed stop. It is repeated as that of a resumed service is. */
		if (rg_svc_is_over(s) && !l->op.kind && l->active && l->stop_failed && !l->excused && l->tree) {
			l->resumed = l->init_failed = l->inited = true;
			l->active = l->stop_failed = false;
		}
		if (rg_svc_is_over(s) && !l->op.kind && (!rg_may_hold_tree(l) || (l->active && l->stop_failed)))
			rg_svc_drop(rg, s);
	}
}

/* An operation has ended: a configuration that came meanwhile, and a stop that others wait for. */
void rg_local_ended(struct rg *rg, struct rg_svc *s)
{
	Hawser__RgMessage m = rg_message(RG_M_INITED, s);

	if (s->local->rebuild)
		rg_tree_renew(rg, s);
	rg_say_lacks(rg);
	if (s->local->inited && rg_ids_has(&s->init_wait, rg->self)) {
		m.found_running = s->local->found;
		rg_send(rg, &m);
	}
	act(rg, s);
	rg_definition_record(rg, s);
}

uint64_t rg_local_deadline(const struct rg *rg)
{
	uint64_t t = rg_slots_deadline(rg), due;

	for (unsigned i = 0, n = emergency(rg) ? 0 : rg->cluster.n_svcs; i < n; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (!s->look && s->owner != rg->self)
			continue;
		due = !s->look || s->local->op.kind ? CLU_NEVER : rg_unchecked_deadline(rg, s);
		t = due && due < t ? due : t;
		if (s->state != RG_STARTED || s->owner != rg->self || s->local->op.kind || s->flags & RG_FLAG_FROZEN ||
			!s->local->active || s->local->failed_txn == s->txn || rg_change_holds_checks(rg, s))
			continue;
		due = rg_check_deadline(s);
		t = due < t ? due : t;
	}
	return t;
}
