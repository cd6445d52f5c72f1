/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The record of the services: their last moves (rg_history.c) and their times (rg_uptime.c). Each member keeps its own in
 * RG_HISTORY_FILE: a header line, then a packed RgRecord. A member that joins gets another one's with the snapshot, and
 * keeps for each service the record that has seen more time with quorum.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_state_file.h"
#include "rg_report_priv.h"

#define HEAD "hawser history 1\n"
#define STORE_ID (1ull << 62) /* rg_state_file.c counts its own from 1 */
#define COUNT_MS 5000u /* what changes without a transition is noticed so soon */
#define QUIET_MS 10000u /* no write competes with a failover for the disk */
#define PERIOD_MS 600000u
#define FLUSH_MS 2000u

/* ---- as bytes ---- */

static int pack(const struct rg *rg, struct clu_buf *ret)
{
	struct rg_told_moves moves;
	bool good = rg_moves_save(rg, &moves);

	clu_buf_str(ret, HEAD);
	for (unsigned i = 0; i < rg->cluster.n_svcs && good; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];
		Hawser__RgServiceState one = HAWSER__RG_SERVICE_STATE__INIT, *list = &one;
		Hawser__RgRecord all = HAWSER__RG_RECORD__INIT;
		Hawser__RgUptime uptime;

		if (s->gone)
			continue;
		one.name = (char *)s->name;
		one.uptime = &uptime;
		rg_record_uptime(rg, s, &uptime);
		rg_moves_put(rg, s, &moves, &one);
		all.saved_us = rg->wall_us;
		all.services = &list;
		all.n_services = 1;
		rg_pack(&all.base, ret);
	}
	free(moves.items);
	free(moves.list);
	return good ? ret->error : -ENOMEM;
}

Hawser__RgRecord *rg_record_unpack(const void *data, size_t len)
{
	return clu_state_file_unpack(HEAD, &hawser__rg_record__descriptor, data, len);
}

int rg_record_check(const void *data, size_t len)
{
	Hawser__RgRecord *all = rg_record_unpack(data, len);

	if (!all)
		return -EBADMSG;
	hawser__rg_record__free_unpacked(all, NULL);
	return 0;
}

void rg_record_set_aside(struct rg *rg)
{
	if (!rg->record.former.len && rg->cluster.rm && pack(rg, &rg->record.former) < 0)
		rg->error = -ENOMEM;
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
	if (all)
		hawser__rg_record__free_unpacked(all, NULL);
	clu_buf_free(&rg->record.former);
	rg->record.count_ms = 0;
}

/* ---- the file ---- */

static void store(struct rg *rg)
{
	struct rg_record *r = &rg->record;
	struct clu_buf file = CLU_BUF_INIT;

	if (pack(rg, &file) < 0)
		file.error = -ENOMEM;
	clu_state_file_store(rg->out, STORE_ID, rg->opt.history_path, &file, 0600, &rg->error);
	r->storing = true;
	r->stored_ms = rg->now_ms;
	r->changed_ms = 0;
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
		rg_record_count(rg, rg->cluster.svcs[i]);
	if (!r->stored_ms)
		r->stored_ms = rg->now_ms;
	if (may_store(rg) && !r->storing && !r->flush_by_ms &&
		((r->changed_ms && rg->now_ms >= r->changed_ms + QUIET_MS) || rg->now_ms >= r->stored_ms + PERIOD_MS))
		store(rg);
}

bool rg_record_flushed(struct rg *rg)
{
	struct rg_record *r = &rg->record;

	if (!may_store(rg))
		return true;
	if (!r->flush_by_ms)
		r->flush_by_ms = rg->now_ms + FLUSH_MS;
	if (!r->storing && !r->flushing) {
		store(rg);
		r->flushing = true;
	}
	return !r->storing || rg->now_ms >= r->flush_by_ms;
}

uint64_t rg_record_deadline(const struct rg *rg)
{
	return rg->record.storing && rg->record.flush_by_ms > rg->now_ms ? rg->record.flush_by_ms : CLU_NEVER;
}

bool rg_record_stored(struct rg *rg, const struct clu_stored *st)
{
	char why[RG_WHY_MAX];

	if (st->id != STORE_ID)
		return false;
	rg->record.storing = false;
	if (st->result == 0)
		return true;
	snprintf(why, sizeof(why), "the history of the services cannot be saved: %s; repair the file system, it is tried again",
		strerror(-st->result));
	clu_out_note(rg->out, CLU_WARNING, "rg.history", rg->opt.history_path, "", "failed", why, NULL);
	return true;
}
