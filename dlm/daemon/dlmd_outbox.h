/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Callbacks on their way to one program: its ring, and a backlog for what the ring has no room for. */
#ifndef DLMD_OUTBOX_H
#define DLMD_OUTBOX_H

#include "clu_buf.h"
#include "dlm_ring.h"

struct dlmd_unread;

/* Starts as zeros. */
struct dlmd_outbox {
	struct clu_buf backlog;
	size_t sent; /* bytes of the backlog that are in the ring by now */
	uint32_t tail; /* of the ring. The program can write to the one in shared memory */
	struct dlmd_unread *unread; /* by lock id: the last callback, if it is a blocking one */
	uint32_t n_unread;
};

/* Both return whether the program has to be woken. A blocking callback is dropped while an equal one is unread. */
bool dlmd_outbox_add(struct dlmd_outbox *o, struct dlm_shm *shm, const void *callbacks, size_t len);
bool dlmd_outbox_flush(struct dlmd_outbox *o, struct dlm_shm *shm);
/* The backlog is longer than libdlm can make it, since that reuses no lock id before it has read the lock's end. */
bool dlmd_outbox_overflows(const struct dlmd_outbox *o);
void dlmd_outbox_free(struct dlmd_outbox *o);

#endif
