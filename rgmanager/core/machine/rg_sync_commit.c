/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a record comes into force, and how a group learns that it has the newest one.
 *
 * A change takes two rounds of writes. The proposal names the former set too, because the other side of a split may never see it.
 * The final record follows when every node has seen the proposal or is fenced. So a node that was cut off is one round ahead
 * at most, and every record that has taken effect elsewhere is newer than its own.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "rg_machine_priv.h"

void rg_syncs_renew(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (!s->policy || s->policy->role != RG_ROLE_PRIMARY) {
			free(s->sync);
			s->sync = NULL;
		} else if (!s->sync && !(s->sync = calloc(1, sizeof(*s->sync)))) {
			rg->error = -ENOMEM;
		}
	}
}

static void forget_node(struct rg_sync *y, uint32_t nodeid)
{
	for (unsigned i = 0; i < y->n_copies; i++)
		if (y->copies[i].nodeid == nodeid) {
			y->copies[i] = y->copies[--y->n_copies];
			y->rewrite = true;
		}
}

void rg_syncs_view(struct rg *rg, const struct clu_view *v)
{
	if (v->first)
		rg->sync.under_way = 0;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_sync *y = rg->cluster.svcs[i]->sync;

		if (y)
			y->lost_are_off = false;
		for (unsigned k = 0; y && k < v->n_left; k++)
			forget_node(y, v->left[k].nodeid);
		for (unsigned k = 0; y && k < v->n_joined; k++)
			forget_node(y, v->joined[k].nodeid);
	}
}

static void begin_round(struct rg_sync *y)
{
	y->in_force = y->witnessed = false;
	for (unsigned i = 0; i < y->n_copies; i++)
		y->copies[i].answered = y->copies[i].stored = false;
}

void rg_sync_propose(struct rg *rg, struct rg_svc *s, struct rg_ids set, const char *why)
{
	struct rg_sync *y = s->sync;
	struct rg_sync_record *r = &y->record;
	struct clu_buf from = CLU_BUF_INIT, to = CLU_BUF_INIT;
	bool floor_is_due = y->floor_moves == RG_FLOOR_MOVES - 1;

	r->former = r->set;
	r->set = set;
	r->serial++;
	r->floor = y->floor;
	/* A copy that leaves the set has writes above this floor. The next floor covers them, so it is recorded at once. */
	y->floor_moves = r->set.n < r->former.n || floor_is_due ? RG_FLOOR_MOVES - 1 : 0;
	y->rewrite = false;
	begin_round(y);
	if (!why)
		return;
	if (!rg_ids_equal(&r->former, &r->set))
		rg_ids_names(&rg->cluster, &r->former, ",", &from);
	clu_buf_str(&to, r->set.n ? "in sync on " : "in sync nowhere");
	rg_ids_names(&rg->cluster, &r->set, ",", &to);
	clu_out_note(rg->out, CLU_NOTICE, "rg.in_sync", s->name, clu_buf_text(&from), clu_buf_text(&to), why,
		"primary=%s epoch=%" PRIu64, rg_node_name(rg, r->primary), r->epoch);
	clu_buf_free(&from);
	clu_buf_free(&to);
}

static void merge(struct rg_sync *y, const struct rg_sync_record *r)
{
	int order = rg_sync_compare(r, &y->record);

	if (order > 0) {
		y->record = *r;
		y->floor = r->floor;
		y->confirmed = false;
		y->elected_txn = 0;
		for (unsigned i = 0; i < y->n_copies; i++)
			y->copies[i].proven = false;
		begin_round(y);
	} else if (!order && !y->confirmed && !rg_sync_record_equal(r, &y->record)) {
		/* Both sides of a split have made a proposal. Either may have a successor. */
		rg_ids_join(&y->record.former, &r->set);
		rg_ids_join(&y->record.former, &r->former);
		begin_round(y);
	}
}

/* NULL: the table is full. */
static struct rg_copy *copy_get(struct rg_sync *y, uint32_t nodeid)
{
	const struct rg_copy *known = rg_copy_of(y, nodeid);

	if (known->nodeid)
		return &y->copies[known - y->copies];
	if (y->n_copies == RG_MAX_NODES)
		return NULL;
	y->copies[y->n_copies] = (struct rg_copy){ .nodeid = nodeid };
	return &y->copies[y->n_copies++];
}

void rg_apply_sync(struct rg *rg, uint32_t from, const Hawser__RgMessage *m)
{
	struct rg_svc *s = rg_svc_find(&rg->cluster, m->svc);
	struct rg_sync *y = s ? s->sync : NULL;
	struct rg_copy *copy = y ? copy_get(y, from) : NULL;
	struct rg_sync_record r = rg_sync_record_load(m->record);

	if (from == rg->self && rg->sync.under_way)
		rg->sync.under_way--;
	if (!copy) {
		rg->stats.ignored++;
	} else if (m->code == RG_S_POSITION) {
		rg_election_position(s, copy, rg_position_load(m->position));
	} else if (m->code == RG_S_LOST_ARE_OFF) {
		y->lost_are_off = m->standing && m->number == rg->cluster.view_no && rg_has(&rg->cluster, RG_F_LOST_ARE_OFF);
	} else if (m->code == RG_S_DISK) {
		copy->told = true;
		copy->has_record = r.lineage != 0;
		merge(y, &r);
	} else if (copy->told && rg_sync_record_equal(&r, &y->record)) {
		copy->answered = true;
		copy->stored = m->code == RG_S_STORED;
		copy->disk_fails = m->code == RG_S_FAILED;
		copy->has_record |= copy->stored;
		y->witnessed |= copy->stored && rg_ids_has(&r.former, from);
	}
}

bool rg_sync_all_told(const struct rg_cluster *c, const struct rg_sync *y)
{
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].present && !rg_copy_of(y, c->nodes[i].nodeid)->told)
			return false;
	return true;
}

static bool all_answered(const struct rg_sync *y)
{
	for (unsigned i = 0; i < y->n_copies; i++)
		if (!y->copies[i].answered)
			return false;
	return true;
}

/*
 * No node outside of this group can promote a copy. A node that is off cannot. The end of its fencing may wait for its last write
 * to an export of this very service, and that write for the next record.
 */
static bool is_only_group(const struct rg_cluster *c, const struct rg_sync *y)
{
	return rg_quorum_is_confirmed(c) && (!rg_any_lost(c) || y->lost_are_off);
}

bool rg_sync_advance(struct rg *rg, struct rg_sync *y)
{
	const struct rg_cluster *c = &rg->cluster;

	/* Others may go on meanwhile. */
	if (!c->quorate)
		y->confirmed = y->in_force = false;
	if (!y->record.lineage || !is_only_group(c, y) || !rg_sync_all_told(c, y))
		return false;
	y->confirmed = y->confirmed || (!rg_sync_awaited(y) && !rg_unheard_copy(c, y));
	if (!y->confirmed || !all_answered(y))
		return false;
	y->in_force = !y->record.former.n;
	if (y->witnessed) {
		y->record.former.n = 0;
		y->record.serial++;
		begin_round(y);
	}
	return y->in_force;
}
