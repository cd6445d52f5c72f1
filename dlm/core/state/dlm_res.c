/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Resources and locks: where they are found, and their memory. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_hash.h"
#include "dlm_state.h"

#define FIRST_SIZE 64u

/* All nodes must agree on it: the directory node of a name depends on it. */
uint32_t dlm_hash(const void *name, unsigned len)
{
	uint64_t h = clu_fnv64(0x9e3779b97f4a7c15ull ^ len, name, len);

	h ^= h >> 32;
	h *= 0xd6e8feb86659fd93ull;
	return (uint32_t)(h >> 32);
}

/* ---- resources ---- */

struct dlm_res *dlm_res_find(struct dlm_space *sp, uint32_t hash, const char *name, unsigned len)
{
	struct dlm_res *r = sp->res_size ? sp->res[hash & (sp->res_size - 1)] : NULL;

	while (r && (r->hash != hash || r->len != len || memcmp(r->name, name, len) != 0))
		r = r->hnext;
	return r;
}

static void grow_res(struct dlm *d, struct dlm_space *sp)
{
	uint32_t size = sp->res_size ? sp->res_size * 2 : FIRST_SIZE;
	struct dlm_res **table = dlm_alloc(d, size * sizeof(struct dlm_res *));

	if (!table)
		return;
	for (uint32_t i = 0; i < sp->res_size; i++)
		while (sp->res[i]) {
			struct dlm_res *r = sp->res[i];

			sp->res[i] = r->hnext;
			r->hnext = table[r->hash & (size - 1)];
			table[r->hash & (size - 1)] = r;
		}
	free(sp->res);
	sp->res = table;
	sp->res_size = size;
}

struct dlm_res *dlm_res_get(struct dlm *d, struct dlm_space *sp, const char *name, unsigned len)
{
	uint32_t hash = dlm_hash(name, len);
	struct dlm_res *r = dlm_res_find(sp, hash, name, len), **at;

	if (r)
		return r;
	if (sp->n_res >= sp->res_size)
		grow_res(d, sp);
	r = dlm_alloc(d, sizeof(*r) + len);
	if (!r || !sp->res_size) {
		free(r);
		return NULL;
	}
	r->hash = hash;
	r->len = (uint8_t)len;
	memcpy(r->name, name, len);
	at = &sp->res[hash & (sp->res_size - 1)];
	r->hnext = *at;
	*at = r;
	sp->n_res++;
	return r;
}

bool dlm_res_unused(const struct dlm_res *r)
{
	return r->tossed ||
	       (!r->u.queue[DLM_GRANTED] && !r->u.queue[DLM_CONVERT] && !r->u.queue[DLM_WAITING] && !r->u.queue[DLM_LOOKUP]);
}

void dlm_res_used(struct dlm_space *sp, struct dlm_res *r)
{
	if (!r->tossed)
		return;
	if (r->u.toss.next == r) {
		sp->tossed = NULL;
	} else {
		r->u.toss.next->u.toss.prev = r->u.toss.prev;
		r->u.toss.prev->u.toss.next = r->u.toss.next;
		if (sp->tossed == r)
			sp->tossed = r->u.toss.next;
	}
	r->tossed = false;
	sp->n_tossed--;
	memset(&r->u, 0, sizeof(r->u));
}

void dlm_res_rest(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	if (r->tossed || !dlm_res_unused(r))
		return;
	r->tossed = true;
	sp->n_tossed++;
	r->u.toss.until_ms = d->now_ms + d->opt.toss_ms;
	if (sp->tossed) {
		r->u.toss.next = sp->tossed;
		r->u.toss.prev = sp->tossed->u.toss.prev;
		r->u.toss.prev->u.toss.next = r;
		sp->tossed->u.toss.prev = r;
	} else {
		r->u.toss.next = r->u.toss.prev = sp->tossed = r;
	}
}

void dlm_res_free(struct dlm_space *sp, struct dlm_res *r)
{
	struct dlm_res **at = &sp->res[r->hash & (sp->res_size - 1)];

	dlm_res_used(sp, r);
	while (*at != r)
		at = &(*at)->hnext;
	*at = r->hnext;
	sp->n_res--;
	free(r->lvb);
	free(r->tally);
	free(r);
}

/* ---- queues ---- */

void dlm_queue_add(struct dlm_lock *lk, enum dlm_queue q, bool head)
{
	struct dlm_lock **first = &lk->res->u.queue[q];

	lk->queue = (uint8_t)q;
	if (lk->res->tally)
		dlm_tally_update(lk);
	if (!*first) {
		lk->next = lk->prev = *first = lk;
		return;
	}
	lk->next = *first;
	lk->prev = (*first)->prev;
	lk->prev->next = lk->next->prev = lk;
	if (head)
		*first = lk;
}

void dlm_queue_del(struct dlm_lock *lk)
{
	struct dlm_lock **first;

	if (lk->queue == DLM_NO_QUEUE)
		return;
	first = &lk->res->u.queue[lk->queue];
	if (lk->next == lk) {
		*first = NULL;
	} else {
		lk->next->prev = lk->prev;
		lk->prev->next = lk->next;
		if (*first == lk)
			*first = lk->next;
	}
	lk->queue = DLM_NO_QUEUE;
	if (lk->res->tally)
		dlm_tally_update(lk);
}

/* ---- locks ---- */

static uint32_t copy_hash(uint32_t node, uint32_t id)
{
	return (id * 0x9e3779b1u) ^ (node * 0x85ebca6bu);
}

struct dlm_lock *dlm_copy_find(struct dlm_space *sp, uint32_t node, uint32_t id)
{
	struct dlm_lock *lk = sp->copies_size ? sp->copies[copy_hash(node, id) & (sp->copies_size - 1)] : NULL;

	while (lk && (lk->node != node || lk->id != id))
		lk = lk->u.hnext;
	return lk;
}

static void grow_copies(struct dlm *d, struct dlm_space *sp)
{
	uint32_t size = sp->copies_size ? sp->copies_size * 2 : FIRST_SIZE;
	struct dlm_lock **table = dlm_alloc(d, size * sizeof(struct dlm_lock *));

	if (!table)
		return;
	for (uint32_t i = 0; i < sp->copies_size; i++)
		while (sp->copies[i]) {
			struct dlm_lock *lk = sp->copies[i], **at = &table[copy_hash(lk->node, lk->id) & (size - 1)];

			sp->copies[i] = lk->u.hnext;
			lk->u.hnext = *at;
			*at = lk;
		}
	free(sp->copies);
	sp->copies = table;
	sp->copies_size = size;
}

struct dlm_lock *dlm_lock_new(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, uint32_t node, uint32_t id)
{
	struct dlm_lock *lk = malloc(sizeof(*lk)); /* calloc() bypasses glibc's fastest cache */

	if (!lk) {
		d->error = -ENOMEM;
		return NULL;
	}
	*lk = (struct dlm_lock){ .res = r, .node = node, .id = id, .queue = DLM_NO_QUEUE };
	lk->gr = lk->rq = lk->old = lk->high = DLM_IV;
	dlm_res_used(sp, r);
	if (node == d->self)
		return lk;
	if (sp->n_copies >= sp->copies_size)
		grow_copies(d, sp);
	if (!sp->copies_size) {
		free(lk);
		return NULL;
	}
	lk->u.hnext = sp->copies[copy_hash(node, id) & (sp->copies_size - 1)];
	sp->copies[copy_hash(node, id) & (sp->copies_size - 1)] = lk;
	sp->n_copies++;
	return lk;
}

struct dlm_extra *dlm_lock_extra(struct dlm *d, struct dlm_lock *lk)
{
	if (!lk->x) {
		lk->x = dlm_alloc(d, sizeof(*lk->x));
		if (lk->x)
			lk->x->due_ms = CLU_NEVER;
	}
	return lk->x;
}

void dlm_lock_free(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;

	dlm_queue_del(lk);
	if (lk->node == d->self) {
		if (lk->pend != DLM_P_NONE)
			dlm_pending_del(sp, lk);
		dlm_slot_remove(sp, lk);
	} else {
		struct dlm_lock **at = &sp->copies[copy_hash(lk->node, lk->id) & (sp->copies_size - 1)];

		while (*at != lk)
			at = &(*at)->u.hnext;
		*at = lk->u.hnext;
		sp->n_copies--;
	}
	free(lk->x);
	free(lk);
	dlm_res_rest(d, sp, r);
}

/* All at once: this node leaves the lock space. */
void dlm_space_free_locks(struct dlm *d, struct dlm_space *sp)
{
	for (uint32_t i = 0; i < sp->res_size; i++)
		while (sp->res[i]) {
			struct dlm_res *r = sp->res[i];

			sp->res[i] = r->hnext;
			for (unsigned q = 0; q < DLM_NQUEUES && !r->tossed; q++)
				while (r->u.queue[q]) {
					struct dlm_lock *lk = r->u.queue[q];

					dlm_queue_del(lk);
					free(lk->x);
					free(lk);
				}
			free(r->lvb);
			free(r->tally);
			free(r);
		}
	for (unsigned i = 0; i < sp->n_slots; i++)
		dlm_slot_clear(&sp->slots[i]);
	free(sp->slots);
	free(sp->res);
	free(sp->copies);
	sp->slots = NULL;
	sp->res = NULL;
	sp->copies = NULL;
	sp->pending = NULL;
	sp->tossed = NULL;
	sp->n_slots = sp->res_size = sp->n_res = sp->copies_size = sp->n_copies = sp->n_locks = sp->n_tossed = 0;
	sp->due_ms = CLU_NEVER;
	dlm_dir_clear(sp);
	free(sp->dir);
	sp->dir = NULL;
	sp->dir_size = 0;
}
