/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Callbacks on their way to one program: its ring, and a backlog for what the ring has no room for. */
#ifndef DLMD_OUTBOX_H
#define DLMD_OUTBOX_H

#include "clu_buf.h"
#include "dlm_ring.h"

#define DLMD_BACKLOG_PER_USER (2u * DLM_LOCKS_PER_USER) /* callbacks, in all handles of a user other than root */
#define DLMD_MAX_BACKLOG (4u * DLM_IDS_PER_CLIENT) /* more than libdlm causes: it reuses no id before it has read its end */

/* Starts as zeros. */
struct dlmd_outbox {
	struct clu_buf backlog;
	size_t sent; /* bytes of the backlog that are in the ring by now */
	uint32_t tail; /* of the ring. The program can write to the one in shared memory */
	void *blocking; /* a tsearch() tree of the locks whose last callback is a blocking one */
};

enum dlmd_load {
	DLMD_LOAD_FINE,
	DLMD_LOAD_THROTTLED, /* libdlm refuses new locks on this handle; it keeps those that it has */
	DLMD_LOAD_OVERFLOWS /* the user's handle with the longest backlog is closed; for root, this handle */
};

/* Both return whether the program has to be woken. A blocking callback is dropped while an equal one is unread. */
bool dlmd_outbox_add(struct dlmd_outbox *o, struct dlm_shm *shm, const void *callbacks, size_t len);
bool dlmd_outbox_flush(struct dlmd_outbox *o, struct dlm_shm *shm);
size_t dlmd_outbox_backlog(const struct dlmd_outbox *o); /* callbacks */
/* own: the backlog of one handle; of_user: of all handles of its user. */
enum dlmd_load dlmd_outbox_load(bool root, size_t own, size_t of_user);
void dlmd_outbox_free(struct dlmd_outbox *o);

#endif
