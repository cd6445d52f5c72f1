/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_sync.h"

#include <string.h>

int rg_sync_compare(const struct rg_sync_record *a, const struct rg_sync_record *b)
{
	if (a->lineage != b->lineage)
		return a->lineage > b->lineage ? 1 : -1;
	return (a->serial > b->serial) - (a->serial < b->serial);
}

const struct rg_copy *rg_copy_of(const struct rg_sync *y, uint32_t nodeid)
{
	static const struct rg_copy silent;

	for (unsigned i = 0; i < y->n_copies; i++)
		if (y->copies[i].nodeid == nodeid)
			return &y->copies[i];
	return &silent;
}

bool rg_copy_has_data(const struct rg_sync *y, uint32_t nodeid)
{
	const struct rg_position *at = &rg_copy_of(y, nodeid)->at;

	return at->data >= RG_DATA_PRESENT && !strcmp(at->identity, y->record.identity);
}

bool rg_copy_is_in_sync(const struct rg_sync *y, uint32_t nodeid)
{
	return rg_ids_has(&y->record.set, nodeid) && rg_copy_of(y, nodeid)->proven;
}

bool rg_copy_restarts(const struct rg_cluster *c, const struct rg_sync *y, uint32_t nodeid)
{
	return rg_has(c, RG_F_RESTARTS) && rg_copy_of(y, nodeid)->at.restarts;
}

uint32_t rg_sync_awaited(const struct rg_sync *y)
{
	struct rg_ids all = y->record.set;

	rg_ids_join(&all, &y->record.former);
	for (unsigned i = 0; i < all.n; i++)
		if (!rg_copy_of(y, all.id[i])->has_record)
			return all.id[i];
	return 0;
}

bool rg_sync_authorizes(const struct rg_sync *y, uint32_t nodeid)
{
	return y->record.primary == nodeid && y->in_force && rg_copy_of(y, nodeid)->stored;
}

const struct rg_position *rg_promoted(const struct rg_svc *s)
{
	const struct rg_sync_record *r = &s->sync->record;
	const struct rg_position *at = &rg_copy_of(s->sync, s->owner)->at;
	bool runs = rg_state_active(s->state) && (s->state != RG_STARTING || s->sync->elected_txn == s->txn);

	return runs && s->owner == r->primary && at->epoch == r->epoch ? at : NULL;
}

bool rg_streams(const struct rg_position *primary, uint32_t nodeid, uint64_t *ret_lag)
{
	for (unsigned i = 0; primary && i < primary->streaming.n; i++) {
		if (primary->streaming.id[i] != nodeid)
			continue;
		if (ret_lag)
			*ret_lag = primary->lag[i];
		return true;
	}
	return false;
}

bool rg_ids_equal(const struct rg_ids *a, const struct rg_ids *b)
{
	for (unsigned i = 0; i < a->n; i++)
		if (!rg_ids_has(b, a->id[i]))
			return false;
	return a->n == b->n;
}

void rg_ids_join(struct rg_ids *to, const struct rg_ids *from)
{
	for (unsigned i = 0; i < from->n; i++)
		rg_ids_add(to, from->id[i]);
}

void rg_ids_names(const struct rg_cluster *c, const struct rg_ids *ids, const char *between, struct clu_buf *ret)
{
	for (unsigned i = 0; i < ids->n; i++)
		clu_buf_printf(ret, "%s%s", i ? between : "", rg_cluster_node_name(c, ids->id[i]));
}
