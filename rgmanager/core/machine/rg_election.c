/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the next record of a replicated service says: who is the primary, and who is in sync. */
#include <stdio.h>
#include <string.h>

#include "rg_machine_priv.h"

static struct rg_ids only(uint32_t nodeid)
{
	return (struct rg_ids){ .n = 1, .id = { nodeid } };
}

static void prove(struct rg_sync *y, const struct rg_ids *nodes)
{
	for (unsigned i = 0; i < y->n_copies; i++)
		y->copies[i].proven |= rg_ids_has(nodes, y->copies[i].nodeid);
}

static void move_floor(struct rg_sync *y, const struct rg_position *primary)
{
	uint64_t most = 0, lag = 0, floor;

	for (unsigned i = 0; i < y->record.set.n; i++) {
		if (y->record.set.id[i] != y->record.primary && !rg_streams(primary, y->record.set.id[i], &lag))
			return;
		most = lag > most ? lag : most;
	}
	floor = primary->offset > most ? primary->offset - most : 0;
	y->floor_moves += floor != y->floor;
	y->floor = floor;
}

void rg_election_position(struct rg_svc *s, struct rg_copy *copy, struct rg_position at)
{
	struct rg_sync *y = s->sync;
	bool had_data = rg_copy_has_data(y, copy->nodeid);

	if ((at.offset < copy->at.offset && at.offset < y->floor) || (at.data == RG_DATA_RESTORED && copy->at.data != at.data))
		copy->proven = false;
	copy->at = at;
	if (!rg_copy_has_data(y, copy->nodeid)) {
		copy->proven = false;
		y->rewrite |= had_data;
	} else if (rg_promoted(s) == &copy->at) {
		copy->proven = true;
		move_floor(y, &at);
	}
}

static void elect(struct rg *rg, struct rg_svc *s)
{
	struct rg_sync *y = s->sync;
	struct rg_ids set = { 0 };

	for (unsigned i = 0; i < y->n_copies; i++)
		if (!rg_promotion_fault(&rg->cluster, s, y->copies[i].nodeid))
			rg_ids_add(&set, y->copies[i].nodeid);
	prove(y, &set);
	y->elected_txn = s->txn;
	y->record.primary = s->owner;
	y->record.epoch++;
	rg_sync_propose(rg, s, set, "a primary is elected");
}

/*
 * A primary that stops may have lost its own link. It gives up no running standby, since that one has to take over.
 * A former primary that restarts is the way back until the service has started. After that it would only hold commits up.
 */
static struct rg_ids still_in_sync(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_position *primary)
{
	const struct rg_sync *y = s->sync;
	struct rg_ids kept = only(s->owner);
	bool stops = s->state == RG_STOPPING || s->state == RG_RECOVERABLE;

	for (unsigned i = 0; i < y->record.set.n; i++) {
		uint32_t nodeid = y->record.set.id[i];
		uint64_t lag, max_lag = y->record.async ? s->policy->max_lag : UINT64_MAX;
		bool delays = s->state == RG_STARTED && s->policy->mode != RG_STRICT && rg_copy_restarts(c, y, nodeid);
		bool keeps_up = rg_streams(primary, nodeid, &lag) ? lag <= max_lag : !primary->complete && !delays;

		if (rg_copy_of(y, nodeid)->proven && (keeps_up || stops))
			rg_ids_add(&kept, nodeid);
	}
	return kept;
}

/* A service avoids the nodes where its follower has no copy in sync. So it considers a failback again. */
static void recall_leaders(const struct rg_cluster *c, const struct rg_svc *follower, uint32_t nodeid)
{
	for (enum rg_need need = RG_NEED_WITH; need < RG_NNEEDS && *rg_need(follower, need); need++) {
		struct rg_svc *s = rg_svc_find(c, rg_need(follower, need));

		if (!s || !rg_state_active(s->state) || s->req_verb || s->flags & RG_FLAG_FROZEN || rg_ids_has(&s->late, nodeid))
			continue;
		rg_ids_add(&s->late, nodeid);
		recall_leaders(c, s, nodeid);
	}
}

static void admit(struct rg *rg, struct rg_svc *s, const struct rg_ids *joining)
{
	struct rg_ids set = s->sync->record.set;

	rg_ids_join(&set, joining);
	prove(s->sync, joining);
	/* A failback to the former primary would undo the switchover. */
	for (unsigned i = 0; i < joining->n && !s->req_verb && !(s->flags & RG_FLAG_FROZEN); i++) {
		if (rg_copy_restarts(&rg->cluster, s->sync, joining->id[i]))
			continue;
		rg_ids_add(&s->late, joining->id[i]);
		if (rg_has(&rg->cluster, RG_F_LEADERS_RETURN))
			recall_leaders(&rg->cluster, s, joining->id[i]);
	}
	rg_sync_propose(rg, s, set, "a standby has caught up");
}

bool rg_assume_caught_up(struct rg *rg, const struct rg_svc *replica)
{
	struct rg_svc *s = rg_primary_service(&rg->cluster, replica);
	const struct rg_ids joining = only(replica->owner);

	for (unsigned i = 0; s && rg_promoted(s) && i < s->sync->n_copies; i++) {
		struct rg_copy *copy = &s->sync->copies[i];

		if (copy->nodeid != replica->owner || copy->at.data)
			continue;
		copy->at = (struct rg_position){ .txn = replica->txn, .data = RG_DATA_PRESENT, .offset = s->sync->floor };
		memcpy(copy->at.identity, s->sync->record.identity, sizeof(copy->at.identity));
		admit(rg, s, &joining);
		return true;
	}
	return false;
}

static bool was_promoted_by_hand(const struct rg *rg, const struct rg_svc *s)
{
	return s->state == RG_STARTED && !s->noted && s->owner != s->sync->record.primary &&
	       rg_takes_part(rg_node_find(&rg->cluster, s->owner));
}

static bool awaits_election(const struct rg_svc *s)
{
	return s->state == RG_STARTING && s->sync->elected_txn != s->txn;
}

static void next_record(struct rg *rg, struct rg_svc *s)
{
	struct rg_sync *y = s->sync;
	struct rg_sync_record *r = &y->record;
	const struct rg_position *primary = rg_promoted(s), *said = &rg_copy_of(y, r->primary)->at;
	struct rg_ids kept = primary ? still_in_sync(&rg->cluster, s, primary) : r->set;
	bool joins = said->joining_serial == r->serial;

	if (was_promoted_by_hand(rg, s)) {
		r->primary = 0;
		rg_sync_propose(rg, s, (struct rg_ids){ 0 }, "a copy was promoted by hand");
	} else if (r->async != (s->policy->mode == RG_ASYNC)) {
		r->async = !r->async;
		rg_sync_propose(rg, s, r->async ? r->set : only(r->primary), "replication= has changed");
	} else if (awaits_election(s)) {
		elect(rg, s);
	} else if (y->drop) {
		y->drop = false;
		rg_sync_propose(rg, s, only(r->primary), "the primary has asked to go on alone");
	} else if (!rg_ids_equal(&kept, &r->set)) {
		rg_sync_propose(rg, s, kept, "a standby has stopped, does not replicate, or lags");
	} else if (joins && primary && !y->rewrite && !r->accepted) {
		admit(rg, s, &said->joining);
	} else if (joins || y->rewrite || (primary ? r->accepted || y->floor_moves >= RG_FLOOR_MOVES : y->floor != r->floor)) {
		r->accepted = r->accepted && !primary;
		rg_sync_propose(rg, s, r->set, NULL);
	}
}

static bool is_primary(const struct rg_svc *s, uint32_t nodeid)
{
	return s && s->sync && rg_state_active(s->state) && s->owner == nodeid && s->sync->record.primary == nodeid;
}

static void answer_drops(struct rg *rg, const struct rg_svc *s)
{
	const struct rg_sync *y = s->sync;

	for (const struct rg_ticket *t = rg->tickets; t < rg->tickets + rg->n_tickets; t++) {
		if (!t->drops || t->done || strcmp(t->svc, s->name) != 0)
			continue;
		if (!is_primary(s, rg->self))
			rg_ticket_end(rg, t->ticket, RG_EFAIL, s->owner, "this node is no longer the primary");
		else if (!y->drop && y->record.set.n == 1 && rg_sync_authorizes(y, rg->self))
			rg_ticket_end(rg, t->ticket, RG_ESUCCESS, s->owner, "");
	}
}

/* true: the next record may be proposed. */
static bool review(struct rg *rg, struct rg_svc *s)
{
	struct rg_sync *y = s->sync;
	bool may_change = rg_sync_advance(rg, y);

	for (struct rg_copy *copy = y->copies; copy < y->copies + y->n_copies; copy++)
		if (copy->at.txn && copy->at.txn != rg_replica_txn(&rg->cluster, s, copy->nodeid))
			rg_election_position(s, copy, (struct rg_position){ 0 });
	return may_change;
}

void rg_elections_review(struct rg *rg)
{
	for (unsigned i = 0; rg->cluster.rm->replicated && i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->sync)
			(void)review(rg, rg->cluster.svcs[i]);
}

static void advance(struct rg *rg, struct rg_svc *s)
{
	struct rg_sync *y = s->sync;
	bool may_change = review(rg, s);

	if (s->state == RG_STARTING && (awaits_election(s) || !rg_sync_authorizes(y, s->owner)) && !rg_promoted(s) &&
		rg_candidate_fault(&rg->cluster, s, s->owner))
		rg_svc_stop(rg, s, RG_W_RELOCATE, "its copy can no longer be promoted");
	y->drop = y->drop && is_primary(s, s->owner);
	answer_drops(rg, s);
	if (may_change && y->record.set.n)
		next_record(rg, s);
}

void rg_elections_advance(struct rg *rg)
{
	for (unsigned i = 0; rg->cluster.rm->replicated && i < rg->cluster.n_svcs; i++)
		if (rg->cluster.svcs[i]->sync)
			advance(rg, rg->cluster.svcs[i]);
}

void rg_apply_drop(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);
	struct rg_ticket *t = from == rg->self ? rg_ticket_find(rg, m->number) : NULL;

	if (t)
		t->drops = true;
	if (is_primary(s, from))
		s->sync->drop = true;
	else if (t)
		rg_ticket_end(rg, t->ticket, RG_EINVAL, 0, "this node is not the primary of a replicated service of that name");
}

/* Why the other node is the better primary; NULL: it is not. */
static const char *advantage(const struct rg *rg, const struct rg_svc *s, const struct rg_copy *other, uint32_t named)
{
	const struct rg_position *at = &rg_copy_of(s->sync, named)->at;
	const struct rg_ids *set = &s->sync->record.set;

	if (other->nodeid == named)
		return NULL;
	if (!s->sync->confirmed && rg_ids_has(set, other->nodeid) && !rg_ids_has(set, named) &&
		other->at.data == RG_DATA_PRESENT && rg_copy_has_data(s->sync, other->nodeid) &&
		other->at.offset >= s->sync->floor)
		return "was in sync more recently";
	if (s->sync->record.lineage)
		return rg_promotion_fault(&rg->cluster, s, other->nodeid) ? NULL : "has all acknowledged writes";
	return !strcmp(other->at.identity, at->identity) && other->at.offset > at->offset ? "has a newer copy" : NULL;
}

static int loss_refused(const struct rg *rg, const struct rg_svc *s, uint32_t nodeid, char why[RG_WHY_MAX])
{
	const struct rg_sync *y = s->sync;

	if (s->state == RG_FAILED || (rg_state_active(s->state) && (s->state != RG_STARTED || s->owner != nodeid))) {
		snprintf(why, RG_WHY_MAX, "it is %s; disable it first", rg_state_name(s->state));
		return RG_EINVAL;
	}
	if (rg_data_fault(y, nodeid) || !rg_sync_all_told(&rg->cluster, y)) {
		snprintf(why, RG_WHY_MAX, "%.64s %s; clustat shows the copies", rg_node_name(rg, nodeid),
			rg_data_fault(y, nodeid) ? rg_data_fault(y, nodeid) : "waits for the record of a joining member");
		return rg_copy_of(y, nodeid)->at.data == RG_DATA_EMPTY ? RG_EINVAL : RG_EAGAIN;
	}
	for (const struct rg_copy *other = y->copies; other < y->copies + y->n_copies; other++) {
		const char *better = advantage(rg, s, other, nodeid);

		if (!better)
			continue;
		snprintf(why, RG_WHY_MAX, "%.64s %s; name that node, or disable its replica first", rg_node_name(rg, other->nodeid), better);
		return RG_EINVAL;
	}
	return RG_ESUCCESS;
}

static void begin_lineage(struct rg_svc *s, uint32_t nodeid, uint64_t wall_us)
{
	struct rg_sync *y = s->sync;
	/* The clock orders only the decisions of operators who could not know of each other. */
	struct rg_sync_record r = {
		.lineage = wall_us > y->record.lineage ? wall_us : y->record.lineage + 1,
		.serial = y->record.serial,
		.epoch = y->record.epoch + 1,
		.primary = nodeid,
		.set = only(nodeid),
		.async = s->policy->mode == RG_ASYNC,
	};

	memcpy(r.identity, rg_copy_of(y, nodeid)->at.identity, sizeof(r.identity));
	y->record = r;
	y->floor = rg_copy_of(y, nodeid)->at.offset;
	y->confirmed = true;
	prove(y, &r.set);
}

/* The node with data, if each other copy has reported that it is empty; else 0. */
static uint32_t only_copy(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_sync *y = s->sync;
	uint32_t found = 0;

	if (!rg_sync_all_told(c, y) || rg_unheard_copy(c, y))
		return 0;
	for (const struct rg_copy *copy = y->copies; copy < y->copies + y->n_copies; copy++) {
		if (copy->at.data == RG_DATA_EMPTY || !rg_replica_service(c, s, copy->nodeid))
			continue;
		if (found || rg_data_fault(y, copy->nodeid))
			return 0;
		found = copy->nodeid;
	}
	return found;
}

void rg_name_only_copy(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m)
{
	bool is_new = s->sync && !s->sync->record.lineage && rg_has(&rg->cluster, RG_F_ONLY_COPY);
	uint32_t nodeid = is_new ? only_copy(&rg->cluster, s) : 0;

	if (!nodeid || (m->nodeid && m->nodeid != nodeid))
		return;
	begin_lineage(s, nodeid, m->wall_us);
	rg_sync_propose(rg, s, s->sync->record.set, "the other copies are empty");
}

int rg_accept_loss(struct rg *rg, struct rg_svc *s, const Hawser__RgMessage *m, char why[RG_WHY_MAX])
{
	struct rg_sync *y = s->sync;
	int code;

	if (!y || !m->nodeid) {
		snprintf(why, RG_WHY_MAX, "--accept-loss needs a service with replication=, and a node");
		return RG_EINVAL;
	}
	/* The agent may refuse the last copy that the record counts on, until it is told of this command. */
	if (!rg_promotion_fault(&rg->cluster, s, m->nodeid) && (y->record.set.n > 1 || rg_state_active(s->state)))
		return RG_ESUCCESS;
	code = loss_refused(rg, s, m->nodeid, why);
	if (code != RG_ESUCCESS)
		return code;
	begin_lineage(s, m->nodeid, m->wall_us);
	y->record.accepted = true;
	snprintf(why, RG_WHY_MAX, "%.96s has named the primary, and accepts the loss of what its copy lacks", m->who);
	rg_sync_propose(rg, s, y->record.set, why);
	return RG_ESUCCESS;
}
