/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs `position`, `follow` and `sync` for this node's copies. They run beside the operations of the services, because a nested
 * resource may hang until a `sync` lets commits go on. A freeze holds only `follow` back.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_exec_priv.h"

#define POLL_MS 2000u
#define EAGER_POLL_MS 250u /* while a new primary expects a standby */
#define CONNECT_MS 10000u /* after a promotion, standbys have this time to connect */
#define ACTION_MS 10000u /* for `position` and `sync` */
#define JOIN_AGAIN_MS 30000u /* a join that fails has held commits up */
#define CHECKPOINT_MS 60000u
#define KILL_GRACE_MS 200u

struct rg_copy_run {
	struct rg_position at;
	uint64_t owed[RG_MAX_NODES]; /* for each of at.streaming: its credit when it was first listed */
	uint64_t promoted_ms;
	struct {
		uint64_t child, due_ms;
		uint64_t credit; /* of this node, when the poll began */
		bool outdated, failed;
	} poll;
	struct {
		uint64_t child, txn;
	} checkpoint;
	struct { /* `follow` or `sync` */
		uint64_t child, due_ms;
		bool syncs, killed;
		uint64_t epoch, serial; /* of the record that it was begun under */
		struct rg_ids joining;
	} task;
	struct rg_ids awaited; /* the standbys that the agent was last given ... */
	enum rg_mode mode; /* ... and with which mode; RG_UNREPLICATED: what commits wait for is not known */
	uint64_t max_lag; /* ... and with which bound */
	uint64_t join_ms;
};

/* The step whose program runs, if it is one of a replicated resource. */
static const struct rg_step *running_step(const struct rg_svc *s)
{
	const struct rg_op *op = &s->local->op;

	return op->kind && op->child && op->plan.steps[op->at].inst->role ? &op->plan.steps[op->at] : NULL;
}

/* Such a step runs, or waits for its turn, and is no check. */
static bool changes_role(const struct rg_svc *s)
{
	const struct rg_op *op = &s->local->op;
	const struct rg_step *st = op->kind && (op->child || op->waits) ? &op->plan.steps[op->at] : NULL;

	return st && st->inst->role && (st->kind == RG_STEP_START || st->kind == RG_STEP_STOP);
}

static bool is_promoted_here(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_inst *outer = s->local->active && s->local->tree ? s->local->tree->child : NULL;

	return outer && outer->role && outer->state == RG_I_STARTED && !changes_role(s) && s->owner == rg->self &&
	       s->sync->record.primary == rg->self;
}

static struct rg_step step_of(const struct rg_svc *replica, const char *action)
{
	struct rg_inst *i = replica->local->tree;
	enum rg_step_kind kind = strcmp(action, "follow") ? RG_STEP_CHECK : RG_STEP_START;

	return (struct rg_step){ .inst = i, .action = rg_inst_action(i, action), .kind = kind };
}

static uint64_t run(struct rg *rg, const struct rg_svc *replica, const char *action, const struct rg_ids *standbys)
{
	struct rg_step st = step_of(replica, action);
	struct rg_call call = { .standbys = standbys, .grace_ms = KILL_GRACE_MS };

	call.deadline_ms = st.kind == RG_STEP_CHECK ? ACTION_MS : 0;
	if (!strcmp(action, "checkpoint"))
		call.deadline_ms = CHECKPOINT_MS;
	return rg_agent_run(rg, replica, &st, &call);
}

static void poll_again(struct rg_copy_run *r)
{
	r->poll.outdated = true;
	r->poll.due_ms = 0;
}

static void kill_task(struct rg *rg, struct rg_copy_run *r)
{
	if (r->task.child && !r->task.killed)
		clu_out_kill(rg->out, r->task.child);
	r->task.killed = true;
}

static void begin_task(struct rg *rg, const struct rg_svc *replica, const struct rg_sync *y, const struct rg_ids *standbys)
{
	struct rg_copy_run *r = replica->local->copy;

	r->task.syncs = standbys != NULL;
	r->task.killed = false;
	r->task.epoch = y->record.epoch;
	r->task.serial = y->record.serial;
	r->task.child = run(rg, replica, standbys ? "sync" : "follow", standbys);
}

/* Until the group has decided on a join, commits must go on waiting for those nodes. */
static bool may_change_standbys(const struct rg *rg, const struct rg_sync *y, const struct rg_copy_run *r)
{
	return rg_sync_authorizes(y, rg->self) && r->at.joining_serial != y->record.serial;
}

static void note_given(struct rg_copy_run *r, const struct rg_svc *s, struct rg_ids standbys)
{
	r->awaited = standbys;
	r->mode = s->policy->mode;
	r->max_lag = s->policy->max_lag;
}

/*
 * The offset that the primary believes a standby to have; 0: none. Another server may confirm writes in that standby's name. So
 * its own agent must show this offset before it joins the set, and in each poll afterwards.
 */
static uint64_t credit_of(const struct rg_position *primary, uint32_t nodeid)
{
	uint64_t lag;

	return rg_streams(primary, nodeid, &lag) && primary->offset > lag ? primary->offset - lag : 0;
}

/* After an outage each node of the set must show a record. So one that cannot store it does not join. */
static struct rg_ids candidates(const struct rg_svc *s, const struct rg_position *at, const uint64_t *owed)
{
	struct rg_ids ids = { 0 };

	for (unsigned i = 0; i < at->streaming.n; i++)
		if (at->lag[i] <= s->policy->max_lag && rg_copy_has_data(s->sync, at->streaming.id[i]) &&
			rg_copy_of(s->sync, at->streaming.id[i])->stored &&
			rg_copy_of(s->sync, at->streaming.id[i])->at.offset >= owed[i] &&
			!rg_ids_has(&s->sync->record.set, at->streaming.id[i]))
			rg_ids_add(&ids, at->streaming.id[i]);
	return ids;
}

static void lead(struct rg *rg, const struct rg_svc *replica, const struct rg_svc *s)
{
	struct rg_copy_run *r = replica->local->copy;
	struct rg_ids wanted = rg_standbys(s->sync), joining = { 0 };

	if (!may_change_standbys(rg, s->sync, r))
		return;
	if (r->mode == s->policy->mode && r->max_lag == s->policy->max_lag && rg_ids_equal(&wanted, &r->awaited)) {
		joining = candidates(s, &r->at, r->owed);
		if (!joining.n || rg->now_ms < r->join_ms)
			return;
	} else if (rg->now_ms < r->task.due_ms && r->task.serial == s->sync->record.serial) {
		return;
	}
	rg_ids_join(&wanted, &joining);
	note_given(r, s, wanted);
	r->task.joining = joining;
	begin_task(rg, replica, s->sync, &wanted);
}

/* `follow` may overwrite the copy. So the group must know its state, and must not count on one that it cannot vouch for. */
static bool may_follow(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_sync *y = s->sync;
	const struct rg_copy *own = rg_copy_of(y, rg->self);

	return y->in_force && rg_promoted(s) && rg_copy_has_data(y, s->owner) && s->owner != rg->self && !s->local->active &&
	       (own->at.data == RG_DATA_EMPTY || rg_copy_has_data(y, rg->self)) &&
	       (own->proven || !rg_ids_has(&y->record.set, rg->self));
}

/* DRBD connects by itself, so the primary may list a restored copy that has never followed. */
static void follow(struct rg *rg, const struct rg_svc *replica, const struct rg_svc *s)
{
	struct rg_copy_run *r = replica->local->copy;

	if (rg_streams(rg_promoted(s), rg->self, NULL) && r->at.data != RG_DATA_RESTORED) {
		if (!r->poll.failed)
			*r->at.error = '\0';
	} else if (may_follow(rg, s) && !rg_counts_as_frozen(&rg->cluster, replica) && !running_step(replica) &&
		   !running_step(s) && (rg->now_ms >= r->task.due_ms || r->task.epoch != s->sync->record.epoch)) {
		begin_task(rg, replica, s->sync, NULL);
	}
}

static void track_role(struct rg *rg, struct rg_copy_run *r, const struct rg_svc *s)
{
	uint64_t epoch = is_promoted_here(rg, s) ? s->sync->record.epoch : 0;

	if (r->at.joining_serial != s->sync->record.serial)
		r->at.joining_serial = r->at.joining.n = 0;
	if (epoch || !rg_has(&rg->cluster, RG_F_RESTARTS) ||
		(rg_streams(rg_promoted(s), rg->self, NULL) && rg_copy_is_in_sync(s->sync, rg->self)))
		r->at.restarts = false;
	if (epoch == r->at.epoch)
		return;
	r->at.epoch = epoch;
	r->at.streaming.n = 0;
	r->at.complete = false;
	*r->at.error = '\0';
	r->promoted_ms = rg->now_ms;
	r->join_ms = 0;
	poll_again(r);
}

/* A standby that has just been listed gives its proof at once. */
static void poll_if_due(struct rg *rg, const struct rg_svc *replica, const struct rg_svc *s)
{
	struct rg_copy_run *r = replica->local->copy;
	uint64_t credit = credit_of(rg_promoted(s), rg->self);

	if (r->poll.child || (rg->now_ms < r->poll.due_ms && (r->poll.credit || credit <= r->at.offset)))
		return;
	r->poll.outdated = false;
	r->poll.credit = credit;
	r->poll.child = run(rg, replica, "position", NULL);
}

static void tend(struct rg *rg, const struct rg_svc *replica, const struct rg_svc *s)
{
	struct rg_copy_run *r = replica->local->copy;
	const struct rg_sync_record *record = &s->sync->record;

	if (r->at.txn != replica->txn) {
		r->at = (struct rg_position){ .txn = replica->txn };
		r->mode = RG_UNREPLICATED;
		r->task.due_ms = 0;
		kill_task(rg, r);
		poll_again(r);
	}
	track_role(rg, r, s);
	if (rg->opt.assumes_copies) {
		r->at.data = RG_DATA_PRESENT;
		r->at.offset = s->sync->floor;
		memcpy(r->at.identity, record->identity, sizeof(r->at.identity));
		return;
	}
	if (r->task.syncs ? r->task.serial != record->serial : r->task.epoch != record->epoch)
		kill_task(rg, r);
	if (changes_role(s) || changes_role(replica))
		return;
	if (!r->task.child && r->at.epoch)
		lead(rg, replica, s);
	else if (!r->task.child)
		follow(rg, replica, s);
	poll_if_due(rg, replica, s);
}

static struct rg_svc *running_replica(const struct rg *rg, const struct rg_svc *s)
{
	struct rg_svc *replica = s->sync ? rg_replica_service(&rg->cluster, s, rg->self) : NULL;
	const struct rg_local *l = replica ? replica->local : NULL;

	return l && replica->state == RG_STARTED && l->active && l->tree && l->tree->role ? replica : NULL;
}

void rg_copies_act(struct rg *rg)
{
	for (unsigned i = 0; rg->admitted && rg->cluster.rm && rg->cluster.rm->replicated && i < rg->cluster.n_svcs; i++) {
		struct rg_svc *replica = running_replica(rg, rg->cluster.svcs[i]);

		if (!replica)
			continue;
		if (!replica->local->copy)
			replica->local->copy = calloc(1, sizeof(struct rg_copy_run));
		if (replica->local->copy)
			tend(rg, replica, rg->cluster.svcs[i]);
		else
			rg->error = -ENOMEM;
	}
}

const struct rg_position *rg_copy_position(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_svc *replica = running_replica(rg, s);
	const struct rg_copy_run *r = replica ? replica->local->copy : NULL;

	return r && r->at.data && r->at.txn == replica->txn ? &r->at : NULL;
}

/* The polls wake the core often enough for the tasks. */
uint64_t rg_copies_deadline(const struct rg *rg)
{
	uint64_t t = CLU_NEVER;

	for (unsigned i = 0; rg->cluster.rm && rg->cluster.rm->replicated && i < rg->cluster.n_svcs; i++) {
		const struct rg_copy_run *r = rg->cluster.svcs[i]->local->copy;

		if (r && r->poll.due_ms > rg->now_ms && r->poll.due_ms < t)
			t = r->poll.due_ms;
	}
	return t;
}

/* ---- results ---- */

static void note_failure(struct rg *rg, const struct rg_svc *replica, const char *action, const struct clu_child_end *e)
{
	struct rg_position *at = &replica->local->copy->at;
	struct rg_step st = step_of(replica, action);
	char why[RG_WHY_MAX] = "position printed no \"copy:\" line, or a malformed line; correct the agent";

	if (e->exit_code)
		rg_agent_failure(&st, e, why);
	if (strcmp(why, at->error) != 0)
		clu_out_note(rg->out, CLU_WARNING, "rg.agent", st.inst->key, "", "failed", why, "service=%s op=%s",
			replica->name, action);
	memcpy(at->error, why, sizeof(why));
}

static bool expects_standby(const struct rg *rg, const struct rg_svc *replica)
{
	const struct rg_svc *s = rg_primary_service(&rg->cluster, replica);
	const struct rg_copy_run *r = replica->local->copy;

	for (unsigned i = 0; s && r->at.epoch && rg->now_ms < r->promoted_ms + CONNECT_MS && i < s->sync->n_copies; i++) {
		uint32_t nodeid = s->sync->copies[i].nodeid;

		if (s->sync->copies[i].at.restarts ||
			(rg_copy_has_data(s->sync, nodeid) && !rg_ids_has(&s->sync->record.set, nodeid)))
			return true;
	}
	return false;
}

/* Its `status` tells whether a silent primary hangs, or is only busy. */
static void check_primary(struct rg *rg, const struct rg_svc *replica)
{
	const struct rg_svc *s = rg_primary_service(&rg->cluster, replica);

	if (s && is_promoted_here(rg, s))
		rg_check_at(s->local, s->local->tree->child, rg->now_ms);
}

static void note_owed(struct rg_copy_run *r, const struct rg_position *at)
{
	uint64_t owed[RG_MAX_NODES] = { 0 };

	for (unsigned i = 0; i < at->streaming.n; i++) {
		owed[i] = credit_of(at, at->streaming.id[i]);
		for (unsigned k = 0; k < r->at.streaming.n; k++)
			if (r->at.streaming.id[k] == at->streaming.id[i] && r->owed[k] < owed[i])
				owed[i] = r->owed[k];
	}
	memcpy(r->owed, owed, sizeof(owed));
}

static void check_credit(const struct rg_copy_run *r, struct rg_position *at)
{
	if (at->data < RG_DATA_PRESENT || at->offset >= r->poll.credit)
		return;
	at->data = RG_DATA_UNKNOWN;
	snprintf(at->warning, sizeof(at->warning), "this copy lacks writes that were confirmed in its name: stop the other server that uses that name, such as a restored backup");
}

static void poll_ended(struct rg *rg, const struct rg_svc *replica, const struct clu_child_end *e)
{
	struct rg_copy_run *r = replica->local->copy;
	struct rg_position at;

	r->poll.due_ms = rg->now_ms + (expects_standby(rg, replica) ? EAGER_POLL_MS : POLL_MS);
	if (e->exit_code || !rg_position_read(rg->cluster.rm->conf, replica->local->tree, e->tail ? e->tail : "", &at)) {
		note_failure(rg, replica, "position", e);
		r->poll.failed = true;
		check_primary(rg, replica);
		if (r->at.epoch && !r->task.child && !r->awaited.n)
			r->mode = RG_UNREPLICATED;
		r->at.data = r->at.data ? r->at.data : RG_DATA_UNKNOWN;
		return;
	}
	check_credit(r, &at);
	note_owed(r, &at);
	at.txn = r->at.txn;
	at.restarts = r->at.restarts;
	at.epoch = r->at.epoch;
	at.joining = r->at.joining;
	at.joining_serial = r->at.joining_serial;
	at.complete = at.complete && rg->now_ms >= r->promoted_ms + CONNECT_MS;
	if (!r->poll.failed)
		memcpy(at.error, r->at.error, sizeof(at.error));
	r->poll.failed = false;
	r->at = at;
}

static void task_ended(struct rg *rg, const struct rg_svc *replica, const struct clu_child_end *e)
{
	struct rg_copy_run *r = replica->local->copy;
	bool joins = r->task.syncs && r->task.joining.n;

	/* Commits are released from a failed join at once. */
	r->task.due_ms = joins ? 0 : rg->now_ms + POLL_MS;
	if (!r->task.syncs)
		r->poll.due_ms = 0;
	if (e->exit_code) {
		note_failure(rg, replica, r->task.syncs ? "sync" : "follow", e);
		r->join_ms = joins ? rg->now_ms + JOIN_AGAIN_MS : r->join_ms;
		return;
	}
	*r->at.error = '\0';
	if (joins) {
		r->at.joining = r->task.joining;
		r->at.joining_serial = r->task.serial;
	} else if (!r->task.syncs) {
		rg_watch(rg, replica, replica->local->tree, e->tail, false);
	}
}

bool rg_copy_child_ended(struct rg *rg, const struct rg_svc *replica, const struct clu_child_end *e)
{
	struct rg_copy_run *r = replica->local->copy;
	bool counts = rg->cluster.rm && replica->local->active && replica->local->tree;

	if (e->id == r->poll.child) {
		r->poll.child = 0;
		if (counts && !r->poll.outdated)
			poll_ended(rg, replica, e);
		return true;
	}
	if (e->id == r->checkpoint.child) {
		r->checkpoint.child = 0;
		if (counts && e->exit_code)
			note_failure(rg, replica, "checkpoint", e);
		return true;
	}
	if (e->id != r->task.child)
		return false;
	r->task.child = 0;
	if (e->exit_code || r->task.killed)
		r->mode = RG_UNREPLICATED;
	if (counts && !r->task.killed)
		task_ended(rg, replica, e);
	return true;
}

/* ---- the steps of operations ---- */

static struct rg_copy_run *run_of(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_svc *replica = running_replica(rg, s);

	return replica ? replica->local->copy : NULL;
}

static bool promotes(const struct rg_step *st)
{
	return st->inst->role == RG_ROLE_PRIMARY && st->kind == RG_STEP_START;
}

static bool may_promote(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_copy_run *r = run_of(rg, s);

	return r && (s->state == RG_STARTED || s->sync->elected_txn == s->txn) && may_change_standbys(rg, s->sync, r);
}

/* The same resource as i in another service, where one of the two is replicated; NULL: it has none. */
static const struct rg_inst *counterpart(const struct rg_svc *o, const struct rg_inst *i)
{
	struct rg_inst *tree = o->local->tree;

	for (struct rg_inst *k = tree && (i->role || tree->role) ? tree : NULL; k; k = rg_inst_walk(tree, k))
		if (k != i && k->key_hash == i->key_hash && !strcmp(k->key, i->key))
			return k;
	return NULL;
}

/* An update has added or removed replication=, or renamed the service. The resource still runs as it was defined before. */
static bool runs_as_before(const struct rg_svc *s, const struct rg_inst *i, const struct rg_svc *o, const struct rg_inst *same)
{
	return same && !s->gone && rg_may_hold_tree(o->local) && (o->gone ? i->role != RG_ROLE_PRIMARY : !same->role);
}

static bool task_is_in_the_way(struct rg *rg, struct rg_copy_run *r, const struct rg_step *st)
{
	if (!r || !r->task.child)
		return false;
	if (st->kind == RG_STEP_START || st->kind == RG_STEP_STOP)
		kill_task(rg, r);
	return st->kind != RG_STEP_CHECK || !r->task.syncs;
}

/* A planned stop begins with the agent's `checkpoint`, while the clients are still served. */
static bool awaits_checkpoint(struct rg *rg, const struct rg_svc *s)
{
	const struct rg_op *op = &s->local->op;
	const struct rg_inst *outer = s->local->tree ? s->local->tree->child : NULL;
	const struct rg_svc *replica = running_replica(rg, s);
	struct rg_copy_run *r = replica ? replica->local->copy : NULL;

	if (!r || !outer || outer->state != RG_I_STARTED || op->kind != RG_OP_STOP || s->state != RG_STOPPING ||
		!rg->cluster.quorate || rg->opt.assumes_copies || rg_inst_action(replica->local->tree, "checkpoint") < 0)
		return false;
	if (r->checkpoint.txn != op->txn && !r->checkpoint.child && !r->poll.failed)
		r->checkpoint.child = run(rg, replica, "checkpoint", NULL);
	r->checkpoint.txn = op->txn;
	return r->checkpoint.child != 0;
}

/* The group gets this offset before this node stores the next record, and so before the successor is promoted. */
void rg_copy_step_done(const struct rg *rg, const struct rg_svc *s, const struct rg_step *st, const char *output)
{
	struct rg_copy_run *r = st->inst->role == RG_ROLE_PRIMARY && st->kind == RG_STEP_STOP ? run_of(rg, s) : NULL;
	uint64_t offset = r && output ? rg_last_offset_read(output) : 0;

	if (r && offset > r->at.offset)
		r->at.offset = offset;
	if (r && output && strstr(output, "restarts: yes"))
		r->at.restarts = true;
}

bool rg_copy_holds_step(struct rg *rg, const struct rg_svc *s)
{
	const struct rg_step *st = &s->local->op.plan.steps[s->local->op.at];

	if (awaits_checkpoint(rg, s))
		return true;
	if (!st->inst->role && (!rg->cluster.required_version || st->kind != RG_STEP_START))
		return false;
	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		const struct rg_svc *o = rg->cluster.svcs[k];
		const struct rg_inst *same = o == s ? NULL : counterpart(o, st->inst);
		const struct rg_step *other = same ? running_step(o) : NULL;

		if ((same || o == s) && task_is_in_the_way(rg, o->local->copy, st))
			return true;
		if (other && (other->kind != RG_STEP_CHECK || st->kind != RG_STEP_CHECK))
			return true;
		if (st->kind == RG_STEP_START && runs_as_before(s, st->inst, o, same))
			return true;
		if (s->gone && st->inst->role == RG_ROLE_COPY && same && same->role == RG_ROLE_PRIMARY && o->local->active &&
			!o->local->stop_failed)
			return true;
	}
	return promotes(st) && s->sync && !may_promote(rg, s) && !(rg->sync.error && s->state == RG_STARTED);
}

enum rg_ruling rg_protect_copy(struct rg *rg, struct rg_svc *s, const struct rg_step *st)
{
	bool stops_unstarted = st->inst->role && st->kind == RG_STEP_STOP && !rg_may_hold_tree(s->local);
	struct rg_copy_run *r;

	for (unsigned k = 0; stops_unstarted && k < rg->cluster.n_svcs; k++)
		if (runs_as_before(s, st->inst, rg->cluster.svcs[k], counterpart(rg->cluster.svcs[k], st->inst)))
			return RG_STEP_IS_SKIPPED;
	if (!promotes(st))
		return RG_STEP_RUNS;
	if (!may_promote(rg, s)) {
		snprintf(s->local->op.why, RG_WHY_MAX, "its node cannot record the promotion: %s",
			s->sync ? strerror(-rg->sync.error) : "replication= was removed");
		return RG_STEP_FAILS;
	}
	r = run_of(rg, s);
	note_given(r, s, rg_standbys(s->sync));
	poll_again(r);
	return RG_STEP_RUNS;
}
