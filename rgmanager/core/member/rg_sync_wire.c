/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_sync_wire.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static struct rg_ids ids_of(const uint32_t *list, size_t n)
{
	struct rg_ids ids = { 0 };

	while (n--)
		rg_ids_add(&ids, *list++);
	return ids;
}

void rg_sync_record_save(const struct rg_sync_record *r, const char *svc, Hawser__RgSyncRecord *ret)
{
	hawser__rg_sync_record__init(ret);
	ret->svc = (char *)svc;
	ret->lineage = r->lineage;
	ret->serial = r->serial;
	ret->epoch = r->epoch;
	ret->primary = r->primary;
	ret->set = (uint32_t *)r->set.id;
	ret->n_set = r->set.n;
	ret->former = (uint32_t *)r->former.id;
	ret->n_former = r->former.n;
	ret->identity = (char *)r->identity;
	ret->floor = r->floor;
	ret->async = r->async;
	ret->accepted = r->accepted;
}

struct rg_sync_record rg_sync_record_load(const Hawser__RgSyncRecord *m)
{
	struct rg_sync_record r = { 0 };

	if (!m)
		return r;
	r = (struct rg_sync_record){
		.lineage = m->lineage,
		.serial = m->serial,
		.epoch = m->epoch,
		.primary = m->primary,
		.set = ids_of(m->set, m->n_set),
		.former = ids_of(m->former, m->n_former),
		.floor = m->floor,
		.async = m->async,
		.accepted = m->accepted,
	};
	snprintf(r.identity, sizeof(r.identity), "%s", m->identity);
	return r;
}

bool rg_sync_record_equal(const struct rg_sync_record *a, const struct rg_sync_record *b)
{
	return !rg_sync_compare(a, b) && a->epoch == b->epoch && a->primary == b->primary && a->async == b->async &&
	       rg_ids_equal(&a->set, &b->set) && rg_ids_equal(&a->former, &b->former);
}

void rg_position_save(const struct rg_position *at, Hawser__RgPosition *ret)
{
	hawser__rg_position__init(ret);
	ret->txn = at->txn;
	ret->data = at->data;
	ret->identity = (char *)at->identity;
	ret->offset = at->offset;
	ret->warning = (char *)at->warning;
	ret->error = (char *)at->error;
	ret->restarts = at->restarts;
	ret->epoch = at->epoch;
	ret->streaming = (uint32_t *)at->streaming.id;
	ret->lag = (uint64_t *)at->lag;
	ret->n_streaming = ret->n_lag = at->streaming.n;
	ret->complete = at->complete;
	ret->joining = (uint32_t *)at->joining.id;
	ret->n_joining = at->joining.n;
	ret->joining_serial = at->joining_serial;
}

struct rg_position rg_position_load(const Hawser__RgPosition *m)
{
	struct rg_position at = { 0 };

	if (!m || m->data >= RG_NDATA || m->n_lag != m->n_streaming)
		return at;
	at = (struct rg_position){
		.txn = m->txn,
		.data = m->data,
		.offset = m->offset,
		.epoch = m->epoch,
		.streaming = ids_of(m->streaming, m->n_streaming),
		.restarts = m->restarts,
		.complete = m->complete,
		.joining = ids_of(m->joining, m->n_joining),
		.joining_serial = m->joining_serial,
	};
	for (unsigned i = 0; i < at.streaming.n; i++)
		at.lag[i] = m->lag[i];
	snprintf(at.identity, sizeof(at.identity), "%s", m->identity);
	snprintf(at.warning, sizeof(at.warning), "%s", m->warning);
	snprintf(at.error, sizeof(at.error), "%s", m->error);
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
	Hawser__RgSyncs all = HAWSER__RG_SYNCS__INIT;
	void *room;

	all.n_list = 1;
	all.list = &one;
	room = clu_buf_grow(b, hawser__rg_syncs__get_packed_size(&all));
	if (room)
		hawser__rg_syncs__pack(&all, room);
}

void rg_sync_record_append(struct clu_buf *b, const struct rg_sync_record *r, const char *svc)
{
	Hawser__RgSync one = HAWSER__RG_SYNC__INIT;
	Hawser__RgSyncRecord record;

	rg_sync_record_save(r, svc, &record);
	one.record = &record;
	rg_syncs_append(b, &one);
}

static void sync_save(const struct rg_svc *s, struct clu_buf *ret)
{
	const struct rg_sync *y = s->sync;
	Hawser__RgSync m = HAWSER__RG_SYNC__INIT;
	Hawser__RgCopy copies[RG_MAX_NODES], *list[RG_MAX_NODES];
	Hawser__RgPosition positions[RG_MAX_NODES];
	Hawser__RgSyncRecord record;

	rg_sync_record_save(&y->record, s->name, &record);
	m.record = &record;
	m.confirmed = y->confirmed;
	m.witnessed = y->witnessed;
	m.in_force = y->in_force;
	m.lost_are_off = y->lost_are_off;
	m.rewrite = y->rewrite;
	m.drop = y->drop;
	m.elected_txn = y->elected_txn;
	m.floor = y->floor;
	m.floor_moves = y->floor_moves;
	m.copies = list;
	m.n_copies = y->n_copies;
	for (unsigned i = 0; i < y->n_copies; i++) {
		list[i] = &copies[i];
		hawser__rg_copy__init(list[i]);
		rg_position_save(&y->copies[i].at, &positions[i]);
		copies[i].at = &positions[i];
		copies[i].nodeid = y->copies[i].nodeid;
		copies[i].told = y->copies[i].told;
		copies[i].has_record = y->copies[i].has_record;
		copies[i].answered = y->copies[i].answered;
		copies[i].stored = y->copies[i].stored;
		copies[i].disk_fails = y->copies[i].disk_fails;
		copies[i].proven = y->copies[i].proven;
	}
	rg_syncs_append(ret, &m);
}

int rg_syncs_save(const struct rg_cluster *c, struct clu_buf *ret)
{
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i]->sync)
			sync_save(c->svcs[i], ret);
	return ret->error;
}

static int sync_load(struct rg_cluster *c, const Hawser__RgSync *m)
{
	struct rg_svc *s = m->record ? rg_svc_find(c, m->record->svc) : NULL;

	if (!s || !s->sync || m->n_copies > RG_MAX_NODES)
		return -EBADMSG;
	*s->sync = (struct rg_sync){
		.record = rg_sync_record_load(m->record),
		.confirmed = m->confirmed,
		.witnessed = m->witnessed,
		.in_force = m->in_force,
		.lost_are_off = m->lost_are_off,
		.rewrite = m->rewrite,
		.drop = m->drop,
		.elected_txn = m->elected_txn,
		.floor = m->floor,
		.floor_moves = m->floor_moves,
		.n_copies = (unsigned)m->n_copies,
	};
	for (size_t i = 0; i < m->n_copies; i++) {
		const Hawser__RgCopy *o = m->copies[i];

		s->sync->copies[i] = (struct rg_copy){
			.nodeid = o->nodeid,
			.told = o->told,
			.has_record = o->has_record,
			.answered = o->answered,
			.stored = o->stored,
			.disk_fails = o->disk_fails,
			.proven = o->proven,
			.at = rg_position_load(o->at),
		};
	}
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
