/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "dlmd_outbox.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#define SIZE sizeof(struct dlm_callback)

/* The blocking callbacks of one lock since its last completion. Positions count as the ring does. */
struct blocking {
	uint32_t id;
	uint32_t first, last; /* positions */
	int8_t mode; /* of the last one */
	uint8_t modes; /* a bit for each mode from the first one on */
};

size_t dlmd_outbox_backlog(const struct dlmd_outbox *o)
{
	return (o->backlog.len - o->sent) / SIZE;
}

static uint32_t room(const struct dlmd_outbox *o, const struct dlm_shm *shm)
{
	uint32_t filled = o->tail - atomic_load(&shm->cb.head);

	return filled < DLM_RING_CALLBACKS ? DLM_RING_CALLBACKS - filled : 0;
}

static void put(struct dlmd_outbox *o, struct dlm_shm *shm, const void *callback)
{
	memcpy(&shm->callback[o->tail++ % DLM_RING_CALLBACKS], callback, SIZE);
}

static int by_id(const void *a, const void *b)
{
	const struct blocking *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

static struct blocking *find(const struct dlmd_outbox *o, uint32_t id)
{
	struct blocking **at = o->blocking ? tfind(&(struct blocking){ .id = id }, &o->blocking, by_id) : NULL;

	return at ? *at : NULL;
}

/* Without memory, the lock's next callback is not folded. */
static void remember(struct dlmd_outbox *o, const struct dlm_callback *cb, uint32_t position)
{
	struct blocking *b = malloc(sizeof(*b));

	if (!b)
		return;
	*b = (struct blocking){ cb->id, position, position, cb->mode, (uint8_t)(1u << cb->mode) };
	if (!tsearch(b, &o->blocking, by_id))
		free(b);
}

static void forget(struct dlmd_outbox *o, uint32_t id)
{
	struct blocking *b = find(o, id);

	if (b)
		(void)tdelete(b, &o->blocking, by_id);
	free(b);
}

/*
 * As in the kernel: an unread blocking callback stands for a next one of the same mode, and from PW on for lower ones too.
 * Behind a full ring it stands for any later one of its mode, so that alternating requests do not grow the backlog.
 */
static bool folds(struct dlmd_outbox *o, const struct dlm_shm *shm, const struct dlm_callback *cb)
{
	uint32_t next = o->tail + (uint32_t)dlmd_outbox_backlog(o), head;
	struct blocking *b;

	if (cb->kind != DLM_CB_BLOCKS || cb->mode < 0) {
		forget(o, cb->id);
		return false;
	}
	b = find(o, cb->id);
	if (!b) {
		remember(o, cb, next);
		return false;
	}
	head = atomic_load(&shm->cb.head);
	if (b->last - head < next - head && (b->mode == cb->mode || (b->mode > cb->mode && b->mode > DLM_PR)))
		return true;
	if (b->first - o->tail >= dlmd_outbox_backlog(o)) {
		b->first = next;
		b->modes = 0;
	}
	if (b->modes & 1u << cb->mode)
		return true;
	b->modes |= (uint8_t)(1u << cb->mode);
	b->mode = cb->mode;
	b->last = next;
	return false;
}

bool dlmd_outbox_flush(struct dlmd_outbox *o, struct dlm_shm *shm)
{
	uint32_t before = o->tail;

	if (!dlmd_outbox_backlog(o))
		return false;
	/* Set first: the program may make room just now, and asks for more only if it sees this. */
	atomic_store(&shm->more, 1);
	for (uint32_t n = room(o, shm); n && dlmd_outbox_backlog(o); n--, o->sent += SIZE)
		put(o, shm, o->backlog.data + o->sent);
	if (!dlmd_outbox_backlog(o)) {
		clu_buf_free(&o->backlog);
		o->sent = 0;
		atomic_store(&shm->more, 0);
	} else if (o->sent > o->backlog.len / 2) {
		o->backlog.len -= o->sent;
		memmove(o->backlog.data, o->backlog.data + o->sent, o->backlog.len);
		o->sent = 0;
	}
	return o->tail != before && dlm_ring_publish(&shm->cb, o->tail - before);
}

bool dlmd_outbox_add(struct dlmd_outbox *o, struct dlm_shm *shm, const void *callbacks, size_t len)
{
	uint32_t before = o->tail, free_places = dlmd_outbox_backlog(o) ? 0 : room(o, shm);
	struct dlm_callback cb;
	bool wake;

	for (size_t at = 0; at + SIZE <= len; at += SIZE) {
		memcpy(&cb, (const char *)callbacks + at, SIZE);
		if (folds(o, shm, &cb))
			continue;
		if (o->tail - before < free_places)
			put(o, shm, &cb);
		else
			clu_buf_append(&o->backlog, &cb, SIZE);
	}
	wake = o->tail != before && dlm_ring_publish(&shm->cb, o->tail - before);
	return dlmd_outbox_flush(o, shm) || wake;
}

enum dlmd_load dlmd_outbox_load(bool root, size_t own, size_t of_user)
{
	if ((root ? own : of_user) > DLMD_MAX_BACKLOG)
		return DLMD_LOAD_OVERFLOWS;
	return !root && own && of_user >= DLMD_BACKLOG_PER_USER ? DLMD_LOAD_THROTTLED : DLMD_LOAD_FINE;
}

void dlmd_outbox_free(struct dlmd_outbox *o)
{
	clu_buf_free(&o->backlog);
	tdestroy(o->blocking, free);
}
