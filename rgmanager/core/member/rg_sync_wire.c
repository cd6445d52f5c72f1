/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_sync_wire.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clu_pb.h"

/* What has the same name and meaning in the state and in a message. */
#define RECORD_FIELDS(F) F(lineage), F(serial), F(epoch), F(primary), F(floor), F(async), F(accepted)
#define RECORD_SETS(F) F(set), F(former)
#define POSITION_FIELDS(F) F(txn), F(data), F(offset), F(restarts), F(epoch), F(complete), F(joining_serial)
#define POSITION_SETS(F) F(streaming), F(joining)
#define COPY_FIELDS(F) F(nodeid), F(told), F(has_record), F(answered), F(stored), F(disk_fails), F(proven)
#define SYNC_FIELDS(F)                                                                                           \
	F(confirmed), F(witnessed), F(in_force), F(lost_are_off), F(rewrite), F(drop), F(elected_txn), F(floor), \
		F(floor_moves), F(n_copies)

void rg_sync_record_save(const struct rg_sync_record *src, const char *svc, Hawser__RgSyncRecord *dst)
{
	hawser__rg_sync_record__init(dst);
	RECORD_FIELDS(RG_COPY_FIELD);
	RECORD_SETS(RG_SAVE_SET);
	dst->svc = (char *)svc;
	dst->identity = (char *)src->identity;
}

struct rg_sync_record rg_sync_record_load(const Hawser__RgSyncRecord *src)
{
	struct rg_sync_record r = { 0 }, *dst = &r;

	if (!src)
		return r;
	RECORD_FIELDS(RG_COPY_FIELD);
	RECORD_SETS(RG_LOAD_SET);
	snprintf(r.identity, sizeof(r.identity), "%s", src->identity);
	return r;
}

bool rg_sync_record_equal(const struct rg_sync_record *a, const struct rg_sync_record *b)
{
	return !rg_sync_compare(a, b) && a->epoch == b->epoch && a->primary == b->primary && a->async == b->async &&
	       rg_ids_equal(&a->set, &b->set) && rg_ids_equal(&a->former, &b->former);
}

void rg_position_save(const struct rg_position *src, Hawser__RgPosition *dst)
{
	hawser__rg_position__init(dst);
	POSITION_FIELDS(RG_COPY_FIELD);
	POSITION_SETS(RG_SAVE_SET);
	dst->identity = (char *)src->identity;
	dst->warning = (char *)src->warning;
	dst->error = (char *)src->error;
	dst->lag = (uint64_t *)src->lag;
	dst->n_lag = src->streaming.n;
}

struct rg_position rg_position_load(const Hawser__RgPosition *src)
{
	struct rg_position at = { 0 }, *dst = &at;

	if (!src || src->data >= RG_NDATA || src->n_lag != src->n_streaming)
		return at;
	POSITION_FIELDS(RG_COPY_FIELD);
	POSITION_SETS(RG_LOAD_SET);
	for (unsigned i = 0; i < at.streaming.n; i++)
		at.lag[i] = src->lag[i];
	snprintf(at.identity, sizeof(at.identity), "%s", src->identity);
	snprintf(at.warning, sizeof(at.warning), "%s", src->warning);
	snprintf(at.error, sizeof(at.error), "%s", src->error);
	return at;
}

bool rg_position_equal(const struct rg_position *a, const struct rg_position *b)
{
	return a->txn == b->txn && a->data == b->data && a->offset == b->offset && a->epoch == b->epoch &&
	       a->complete == b->complete && a->joining_serial == b->joining_serial && rg_ids_equal(&a->joining, &b->joining) &&
	       a->streaming.n == b->streaming.n && !memcmp(a->streaming.id, b->streaming.id, a->streaming.n * sizeof(uint32_t)) &&
	       !memcmp(a->lag, b->lag, a->streaming.n * sizeof(uint64_t)) && !strcmp(a->identity, b->identity) &&
	       !strcmp(a->warning, b->warning) && !strcmp(a->error, b->error) && a->restarts == b->restarts;
}

void rg_syncs_append(struct clu_buf *b, Hawser__RgSync *one)
{
	clu_pb_add(b, CLU_PB_FIELD(rg_syncs, list), &one->base, NULL);
}

void rg_sync_record_append(struct clu_buf *b, const struct rg_sync_record *r, const char *svc)
{
	Hawser__RgSync one = HAWSER__RG_SYNC__INIT;
	Hawser__RgSyncRecord record;

	rg_sync_record_save(r, svc, &record);
	one.record = &record;
	rg_syncs_append(b, &one);
}

static void copy_save(const struct rg_copy *src, Hawser__RgPosition *at, Hawser__RgCopy *dst)
{
	hawser__rg_copy__init(dst);
	COPY_FIELDS(RG_COPY_FIELD);
	rg_position_save(&src->at, at);
	dst->at = at;
}

static void sync_save(const struct rg_sync *src, const char *svc, struct clu_buf *ret)
{
	Hawser__RgSync m = HAWSER__RG_SYNC__INIT, *dst = &m;
	Hawser__RgCopy copies[RG_MAX_NODES], *list[RG_MAX_NODES];
	Hawser__RgPosition positions[RG_MAX_NODES];
	Hawser__RgSyncRecord record;

	SYNC_FIELDS(RG_COPY_FIELD);
	rg_sync_record_save(&src->record, svc, &record);
	m.record = &record;
	m.copies = list;
	for (unsigned i = 0; i < src->n_copies; i++) {
		list[i] = &copies[i];
		copy_save(&src->copies[i], &positions[i], list[i]);
	}
	rg_syncs_append(ret, &m);
}

int rg_syncs_save(const struct rg_cluster *c, struct clu_buf *ret)
{
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i]->sync)
			sync_save(c->svcs[i]->sync, c->svcs[i]->name, ret);
	return ret->error;
}

static void copy_load(struct rg_copy *dst, const Hawser__RgCopy *src)
{
	COPY_FIELDS(RG_COPY_FIELD);
	dst->at = rg_position_load(src->at);
}

static int sync_load(struct rg_cluster *c, const Hawser__RgSync *src)
{
	struct rg_svc *s = src->record ? rg_svc_find(c, src->record->svc) : NULL;
	struct rg_sync *dst = s ? s->sync : NULL;

	if (!dst || src->n_copies > RG_MAX_NODES)
		return -EBADMSG;
	*dst = (struct rg_sync){ .record = rg_sync_record_load(src->record) };
	SYNC_FIELDS(RG_COPY_FIELD);
	for (size_t i = 0; i < src->n_copies; i++)
		copy_load(&dst->copies[i], src->copies[i]);
	return 0;
}

int rg_syncs_load(struct rg_cluster *c, const ProtobufCBinaryData *bytes)
{
	Hawser__RgSyncs *all = hawser__rg_syncs__unpack(NULL, bytes->len, bytes->data);
	int r = 0;

	if (!all)
		return -EBADMSG;
	for (size_t i = 0; i < all->n_list && r == 0; i++)
		r = sync_load(c, all->list[i]);
	hawser__rg_syncs__free_unpacked(all, NULL);
	return r;
}
