/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The record of the services: their last moves (rg_history.c) and their times (rg_uptime.c). Each member keeps its own in
 * RG_HISTORY_FILE: a header line, then a packed RgRecord. A member that joins gets another one's with the snapshot, and
 * keeps for each service the record that has seen more time with quorum.
 */
#include <errno.h>

#include "clu_state_file.h"
#include "rg_report_priv.h"

#define HEAD "hawser history 1\n"
#define COUNT_MS 5000u /* what changes without a transition is noticed so soon */
#define QUIET_MS 10000u /* no write competes with a failover for the disk */
#define PERIOD_MS 600000u
#define FLUSH_MS 2000u

/* ---- as bytes ---- */

/* Appends an RgRecord. */
static void pack(const struct rg *rg, struct clu_buf *ret)
{
	struct rg_told_moves moves = rg_moves_to_tell(rg);
	Hawser__RgRecord all = HAWSER__RG_RECORD__INIT;

	all.saved_us = rg->wall_us;
	clu_pb_pack(ret, &all.base);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		Hawser__RgServiceState one = HAWSER__RG_SERVICE_STATE__INIT;
		struct clu_buf lists = CLU_BUF_INIT;

		if (rg->cluster.svcs[i]->gone)
			continue;
		one.name = rg->cluster.svcs[i]->name;
		rg_record_pack(rg, rg->cluster.svcs[i], &moves, &lists);
		clu_pb_add(ret, CLU_PB_FIELD(rg_record, services), &one.base, &lists);
	}
}

Hawser__RgRecord *rg_record_unpack(const void *data, size_t len)
{
	return clu_state_file_unpack(HEAD, &hawser__rg_record__descriptor, data, len);
}

int rg_record_check(const void *data, size_t len)
{
	return rg_file_check(HEAD, &hawser__rg_record__descriptor, data, len);
}

void rg_record_set_aside(struct rg *rg)
{
	if (rg->record.former.len || !rg->cluster.rm)
		return;
	clu_buf_str(&rg->record.former, HEAD);
	pack(rg, &rg->record.former);
	rg->error = rg->record.former.error ? -ENOMEM : rg->error;
}

static void merge_former(struct rg *rg)
{
	Hawser__RgRecord *all = rg_record_unpack(rg->record.former.data, rg->record.former.len);
	uint64_t age_ms = all && rg->wall_us > all->saved_us ? (rg->wall_us - all->saved_us) / 1000 : 0;

	for (size_t i = 0; all && i < all->n_services; i++) {
		const Hawser__RgServiceState *o = all->services[i];
		struct rg_svc *s = rg_svc_find(&rg->cluster, o->name);

		if (!s || !o->uptime || o->uptime->quorate_ms <= s->local->uptime.quorate_ms)
			continue;
		rg_uptime_load(&s->local->uptime, o->uptime, rg->now_ms);
		/* How long that repair took, nobody has seen. */
		if (s->state == RG_STARTED) {
			s->local->uptime.failed = false;
			s->local->uptime.outage_ms = 0;
		}
		rg_moves_restore(rg, s, o, age_ms);
	}
	hawser__rg_record__free_unpacked(all, NULL);
	clu_buf_free(&rg->record.former);
	rg->record.count_ms = 0;
}

/* ---- the file ---- */

static void store(struct rg *rg)
{
	struct clu_buf file = CLU_BUF_INIT;

	pack(rg, &file);
	rg_file_set(rg, RG_FILE_HISTORY, HEAD, &file);
	clu_buf_free(&file);
	rg->record.stored_ms = rg->now_ms;
	rg->record.changed_ms = 0;
}

static bool may_store(const struct rg *rg)
{
	return rg->opt.history_path && rg->cluster.rm && !rg->record.former.len;
}

/* Heartbeats wake the core often enough for all of this. */
void rg_record_act(struct rg *rg)
{
	struct rg_record *r = &rg->record;

	if (!rg->cluster.rm || rg->exiting)
		return;
	if (r->former.len)
		merge_former(rg);
	if (rg->now_ms < r->count_ms)
		return;
	r->count_ms = rg->now_ms + COUNT_MS;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		rg_uptime_count(&rg->cluster.svcs[i]->local->uptime, rg, rg->cluster.svcs[i]);
	if (!r->stored_ms)
		r->stored_ms = rg->now_ms;
	if (may_store(rg) && !r->flush_by_ms &&
		((r->changed_ms && rg->now_ms >= r->changed_ms + QUIET_MS) || rg->now_ms >= r->stored_ms + PERIOD_MS))
		store(rg);
}

bool rg_record_flushed(struct rg *rg)
{
	struct rg_record *r = &rg->record;

	if (!may_store(rg))
		return true;
	if (!r->flush_by_ms) {
		r->flush_by_ms = rg->now_ms + FLUSH_MS;
		rg->files[RG_FILE_HISTORY].retry_ms = 0;
		store(rg);
		rg_files_act(rg);
	}
	return rg_file_durable(rg, RG_FILE_HISTORY) != -EINPROGRESS || rg->now_ms >= r->flush_by_ms;
}

uint64_t rg_record_deadline(const struct rg *rg)
{
	return !rg->exiting && rg->record.flush_by_ms > rg->now_ms ? rg->record.flush_by_ms : CLU_NEVER;
}
