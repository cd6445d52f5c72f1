/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The locks of a handle, in a memory file that a child shares after fork(). Each process maps a chunk when it needs it. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/single_threaded.h>
#include <unistd.h>

#include "dlm_handle.h"

#define CHUNKS (DLM_IDS_PER_CLIENT / DLM_CHUNK)
#define STRIDE ((off_t)64 * 1024) /* in the file: a multiple of every page size. The head has the first */

_Static_assert(DLM_CHUNK * sizeof(struct dlm_entry) <= STRIDE, "a chunk must fit its place in the file");

static void *map(const struct dlm_handle *h, off_t offset, size_t len)
{
	void *p = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED, h->table_fd, offset);

	return p == MAP_FAILED ? NULL : p;
}

int dlm_table_open(struct dlm_handle *h)
{
	pthread_mutexattr_t attr;

	h->chunk = calloc(CHUNKS, sizeof(struct dlm_entry *));
	h->table_fd = h->chunk ? memfd_create("libdlm", MFD_CLOEXEC) : -1;
	if (h->table_fd < 0 || ftruncate(h->table_fd, STRIDE) < 0)
		return -1;
	h->table = map(h, 0, sizeof(*h->table));
	if (!h->table)
		return -1;
	pthread_mutexattr_init(&attr);
	pthread_mutexattr_setpshared(&attr, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&attr, PTHREAD_MUTEX_ROBUST);
	errno = pthread_mutex_init(&h->table->lock, &attr);
	pthread_mutexattr_destroy(&attr);
	return errno ? -1 : 0;
}

void dlm_table_close(struct dlm_handle *h)
{
	for (uint32_t i = 0; h->chunk && i < CHUNKS; i++)
		if (h->chunk[i])
			munmap(h->chunk[i], DLM_CHUNK * sizeof(struct dlm_entry));
	free(h->chunk);
	if (h->table)
		munmap(h->table, sizeof(*h->table));
	if (h->table_fd >= 0)
		close(h->table_fd);
}

/* A process that is killed in a call does not stop the others. */
void dlm_table_lock(struct dlm_handle *h)
{
	if (h->unshared) {
		if (__libc_single_threaded)
			return;
		h->unshared = false;
	}
	if (pthread_mutex_lock(&h->table->lock) == EOWNERDEAD)
		pthread_mutex_consistent(&h->table->lock);
}

void dlm_table_unlock(struct dlm_handle *h)
{
	if (!h->unshared)
		pthread_mutex_unlock(&h->table->lock);
}

static struct dlm_entry *at(struct dlm_handle *h, uint32_t i)
{
	struct dlm_entry **chunk = &h->chunk[i / DLM_CHUNK];

	if (!*chunk)
		*chunk = map(h, STRIDE * (1 + i / DLM_CHUNK), DLM_CHUNK * sizeof(struct dlm_entry));
	return *chunk ? &(*chunk)[i % DLM_CHUNK] : NULL;
}

/* Entry 0 would be lock 0, which means none. */
static struct dlm_entry *append(struct dlm_handle *h)
{
	uint32_t i = h->table->n_entries ? h->table->n_entries : 1;
	struct dlm_entry *e;

	if (i == DLM_IDS_PER_CLIENT) {
		errno = ENOMEM; /* ids are used up: open the lock space once more */
		return NULL;
	}
	if ((i == 1 || i % DLM_CHUNK == 0) && ftruncate(h->table_fd, STRIDE * (2 + i / DLM_CHUNK)) < 0)
		return NULL;
	e = at(h, i);
	if (!e)
		return NULL;
	e->index = i;
	e->id = h->base + i;
	h->table->n_entries = i + 1;
	return e;
}

struct dlm_entry *dlm_entry_new(struct dlm_handle *h)
{
	struct dlm_entry *e = h->table->first_free ? at(h, h->table->first_free) : append(h);

	if (e)
		h->table->first_free = e->next;
	return e;
}

struct dlm_entry *dlm_entry_find(struct dlm_handle *h, uint32_t id)
{
	bool own = id > h->base && id - h->base < h->table->n_entries;
	uint32_t i = own ? id - h->base : h->table->first_adopted;

	for (struct dlm_entry *e; i && (e = at(h, i)) != NULL; i = own ? 0 : e->next)
		if (e->id == id && e->state != DLM_E_FREE)
			return e;
	return NULL;
}

void dlm_entry_adopt(struct dlm_handle *h, struct dlm_entry *e, uint32_t id)
{
	e->id = id;
	e->next = h->table->first_adopted;
	h->table->first_adopted = e->index;
}

void dlm_entry_free(struct dlm_handle *h, struct dlm_entry *e)
{
	uint32_t *link = &h->table->first_adopted, index = e->index;

	if (e->id != h->base + index) {
		while (*link != index) {
			struct dlm_entry *before = at(h, *link);

			if (!before)
				return;
			link = &before->next;
		}
		*link = e->next;
	}
	*e = (struct dlm_entry){ .id = h->base + index, .index = index, .next = h->table->first_free };
	h->table->first_free = index;
}

void dlm_entries_purge(struct dlm_handle *h)
{
	for (uint32_t i = 1; i < h->table->n_entries; i++) {
		struct dlm_entry *e = at(h, i);

		if (e && e->state != DLM_E_FREE)
			e->purged = true;
	}
}
