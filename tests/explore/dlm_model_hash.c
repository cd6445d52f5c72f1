/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The identity of a state: everything that later steps depend on. Addresses, times, statistics and the count of a
 * request's bounces are left out, so a request that goes in a circle returns to a known state.
 * A new field of the core that decides anything belongs here.
 */
#include <string.h>

#include "dlm_model.h"

#define FIELDS(h, p, first, end) model_hash_bytes(h, &(p)->first, (size_t)((const char *)(end) - (const char *)&(p)->first))

static uint64_t mix(uint64_t h, uint64_t v)
{
	h = (h ^ v) * 0xff51afd7ed558ccdull + 0x2545f4914f6cdd1dull;
	return h ^ h >> 32;
}

uint64_t model_hash_bytes(uint64_t h, const void *data, size_t len)
{
	const uint8_t *p = data;
	uint64_t v;

	for (h = mix(h, len); len >= sizeof(v); p += sizeof(v), len -= sizeof(v)) {
		memcpy(&v, p, sizeof(v));
		h = mix(h, v);
	}
	v = 0;
	memcpy(&v, p, len);
	return mix(h, v);
}

static uint64_t hash_ids(uint64_t h, const struct dlm_ids *s)
{
	return model_hash_bytes(h, s->id, s->n * sizeof(s->id[0]));
}

static uint64_t hash_lock(uint64_t h, const struct dlm *d, const struct dlm_lock *lk)
{
	h = FIELDS(h, lk, id, &lk->share); /* the tally follows from the queues */
	h = mix(h, lk->node == d->self && lk->u.client);
	return lk->x ? FIELDS(h, lk->x, lvb, &lk->x->bounces) : h;
}

static uint64_t hash_resource(const struct dlm *d, const struct dlm_res *r)
{
	uint64_t h = FIELDS(1, r, hash, r->name);

	if (r->lvb)
		h = model_hash_bytes(h, r->lvb, sizeof(*r->lvb));
	for (unsigned q = 0; q < DLM_NQUEUES && !r->tossed; q++)
		for (const struct dlm_lock *lk = r->u.queue[q]; lk; lk = dlm_next(r, lk))
			h = hash_lock(h, d, lk);
	return h;
}

static uint64_t hash_held(uint64_t h, const struct dlm_held *held)
{
	const struct dlm_msg *m = &held->m;

	h = FIELDS(mix(h, held->from), m, type, &m->len + 1);
	h = FIELDS(h, m, epoch, &m->lvbseq + 1);
	h = model_hash_bytes(h, m->name, m->len);
	return mix(h, m->bits & DLM_M_LVB ? m->lvb[0] : 0);
}

static uint64_t hash_space(uint64_t h, const struct dlm *d, const struct dlm_space *sp)
{
	h = mix(mix(h, sp->epoch), sp->phase);
	h = hash_ids(hash_ids(hash_ids(hash_ids(h, &sp->members), &sp->gone), &sp->said), &sp->ends);
	h = FIELDS(h, sp, local, &sp->mode);
	for (const struct dlm_held *held = sp->held; held; held = held->next)
		h = hash_held(h, held);
	for (const struct dlm_lock *lk = sp->pending; lk; lk = lk->pnext == sp->pending ? NULL : lk->pnext)
		h = mix(h, lk->id);
	/* Sums: the order within a table does not count. */
	for (uint32_t i = 0; i < sp->dir_size && sp->n_dir; i++)
		for (const struct dlm_dirent *e = sp->dir[i]; e; e = e->next)
			h += mix(e->hash, (uint64_t)e->master << 32);
	for (uint32_t i = 0; i < sp->res_size && sp->n_res; i++)
		for (const struct dlm_res *r = sp->res[i]; r; r = r->hnext)
			h += hash_resource(d, r);
	return h;
}

static uint64_t hash_core(const struct dlm *d)
{
	uint64_t h = mix(mix(d->epoch, (uint64_t)d->last_op << 32), d->quorate);

	for (size_t i = 0; d->fence && i < d->fence->n_done; i++)
		h = mix(h, d->fence->done[i]->nodeid);
	for (const struct dlm_node *n = d->nodes; n < d->nodes + d->n_nodes; n++)
		h = FIELDS(mix(mix(h, n->present * 2u + n->lost), n->fence_seq), n, link, &n->back + 1);
	for (const struct dlm_client *c = d->clients; c; c = c->next)
		h = mix(mix(h, c->id), c->wants * 2u + (c->sp != NULL));
	return (d->spaces ? hash_space(h, d, d->spaces) : h) | 1;
}

uint64_t model_hash(void)
{
	uint64_t h = model_hash_bytes(0, &model.is, sizeof(model.is));

	for (unsigned n = 1; n <= bounds.nodes; n++) {
		if (!model_is_up(n))
			continue;
		if (!model.core_hash[n])
			model.core_hash[n] = hash_core(model_core[n]);
		h = mix(h, model.core_hash[n]);
		for (unsigned from = 0; from <= bounds.nodes; from++)
			for (unsigned i = 0; i < model.queue[from][n].n; i++)
				h = mix(h, model_frame(&model.queue[from][n], i)->hash + from);
	}
	return h ? h : 1;
}
