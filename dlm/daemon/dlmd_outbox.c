/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "dlmd_outbox.h"

#include <stdlib.h>
#include <string.h>

#define SIZE sizeof(struct dlm_callback)
#define MAX_BACKLOG (4u * DLM_IDS_PER_CLIENT)

struct dlmd_unread {
	uint32_t id; /* 0: none */
	uint32_t position; /* as the ring counts */
	int8_t mode;
};

static size_t backlog(const struct dlmd_outbox *o)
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

/* NULL: no memory, so nothing is folded. */
static struct dlmd_unread *unread_of(struct dlmd_outbox *o, uint32_t at)
{
	uint32_t n = o->n_unread ? o->n_unread : 16;
	struct dlmd_unread *more;

	if (at < o->n_unread)
		return &o->unread[at];
	while (n <= at)
		n *= 2;
	more = realloc(o->unread, n * sizeof(*more));
	if (!more)
		return NULL;
	memset(more + o->n_unread, 0, (n - o->n_unread) * sizeof(*more));
	o->unread = more;
	o->n_unread = n;
	return &more[at];
}

/* As in the kernel: an unread blocking callback stands for one of the same mode, and from PW on for lower ones too. */
static bool folds(struct dlmd_outbox *o, const struct dlm_shm *shm, const struct dlm_callback *cb)
{
	uint32_t at = cb->id % DLM_IDS_PER_CLIENT, position = o->tail + (uint32_t)backlog(o), head;
	struct dlmd_unread *u;

	if (cb->kind != DLM_CB_BLOCKS) {
		if (at < o->n_unread)
			o->unread[at].id = 0;
		return false;
	}
	u = unread_of(o, at);
	if (!u)
		return false;
	head = atomic_load(&shm->cb.head);
	if (u->id == cb->id && u->position - head < position - head &&
		(u->mode == cb->mode || (u->mode > cb->mode && u->mode > DLM_PR)))
		return true;
	*u = (struct dlmd_unread){ cb->id, position, cb->mode };
	return false;
}

bool dlmd_outbox_flush(struct dlmd_outbox *o, struct dlm_shm *shm)
{
	uint32_t before = o->tail;

	if (!backlog(o))
		return false;
	/* Set first: the program may make room just now, and asks for more only if it sees this. */
	atomic_store(&shm->more, 1);
	for (uint32_t n = room(o, shm); n && backlog(o); n--, o->sent += SIZE)
		put(o, shm, o->backlog.data + o->sent);
	if (!backlog(o)) {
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
	uint32_t before = o->tail, free_places = backlog(o) ? 0 : room(o, shm);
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

bool dlmd_outbox_overflows(const struct dlmd_outbox *o)
{
	return backlog(o) > MAX_BACKLOG;
}

void dlmd_outbox_free(struct dlmd_outbox *o)
{
	clu_buf_free(&o->backlog);
	free(o->unread);
}
