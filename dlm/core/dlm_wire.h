/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * What two nodes' lock managers say to each other about single locks. These messages are the hot path, so they have a
 * form of their own: little endian, a head of fixed length, then the name, the value block and what a later version may
 * add. A message says how long it is, and what follows the known part is passed over.
 */
#ifndef DLM_WIRE_H
#define DLM_WIRE_H

#include <stddef.h>

#include "clu_buf.h"
#include "dlm_modes.h"

enum dlm_msg_type {
	/* From a lock's owner to the master. `op` numbers them: what is said twice is done once. */
	DLM_MSG_REQUEST = 1,
	DLM_MSG_CONVERT,
	DLM_MSG_UNLOCK,
	DLM_MSG_CANCEL, /* of `op`, which ends with `status` if it has not ended before */
	/* To the owner. */
	DLM_MSG_DONE, /* `op` has ended with `status` */
	DLM_MSG_BLOCKS, /* the lock is in the way of `mode` */
	DLM_MSG_REDIRECT, /* `node` is the master of this name; 0 = ask the directory node. The sender itself: it has the
			     request */
	/* Between a master and the directory node. */
	DLM_MSG_REMOVE, /* the name is not used any more */
	/* Recovery. */
	DLM_MSG_NAME = 10, /* I am the master of this name, and you are its directory node */
	DLM_MSG_LOCK, /* its master has gone, and you are the new one: what I have */
	DLM_MSG_END, /* you have all from me */
	/* A conversion takes a mode away that its owner has not given up. */
	DLM_MSG_MODE = 14, /* to the owner: the lock holds `gr` now; `op` stays open */
	DLM_MSG_ACK, /* to the master: the owner has recorded that, and the former mode is free */
	DLM_NMSGS
};

#define DLM_M_BAST 0x1u /* the owner wants to be told when it is in the way */
#define DLM_M_LVB 0x2u /* a value block follows the name */
#define DLM_M_ASKS 0x4u /* REQUEST: confirm it even if it has to wait; UNLOCK: the owner does not know who is master */
#define DLM_M_FRESH 0x20u /* LOCK: the value block that follows is the present one */
#define DLM_M_ACKS 0x40u /* CONVERT: the owner answers DLM_MSG_MODE */

struct dlm_msg {
	uint8_t type;
	uint8_t bits; /* DLM_M_* */
	int8_t gr, mode; /* granted; asked for, or as the type says */
	uint8_t sbflags;
	uint8_t len;
	uint32_t space;
	uint64_t epoch;
	uint32_t id, op, flags;
	int32_t status;
	uint32_t node, pid;
	uint32_t lvbseq;
	uint64_t xid;
	char name[DLM_NAME_MAX];
	uint8_t lvb[DLM_LVB_LEN];
};

void dlm_wire_put(struct clu_buf *b, const struct dlm_msg *m);
/* The next message; returns its length, 0 at the end, -EBADMSG when the bytes are none. */
int dlm_wire_get(const void *data, size_t len, struct dlm_msg *ret);
const char *dlm_msg_name(unsigned type);

#endif
