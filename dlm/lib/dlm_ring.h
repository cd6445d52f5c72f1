/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * How a program and its node's dlmd talk: two rings in shared memory, one for requests, one for callbacks, each with one
 * writer and one reader. A descriptor is written to only when the reader may be asleep. The other way, a socket, is for
 * calls that need an answer (dlm_core.h: struct dlm_call); its end tells each side of the other's death.
 */
#ifndef DLM_RING_H
#define DLM_RING_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dlm_core.h"

#define DLM_SOCKET "dlmd.sock" /* below the run directory; SOCK_SEQPACKET */

#define DLM_RING_REQUESTS 512u /* powers of two */
#define DLM_RING_CALLBACKS 1024u
#define DLM_POLL_NS 150000u /* a reader polls so long before it sleeps: a round trip in a local network */
#define DLM_QUICK_LOOKS 2000u /* a microsecond or two */

/* One direction. Counters run on and wrap. */
struct dlm_ring_side {
	_Alignas(64) _Atomic uint32_t tail; /* the writer's: entries written so far */
	_Alignas(64) _Atomic uint32_t head; /* the reader's: entries read so far */
	/* Not 0: the reader is awake, or has been woken, and will look once more before it sleeps. */
	_Alignas(64) _Atomic uint32_t awake;
};

struct dlm_shm {
	struct dlm_ring_side req, cb;
	_Atomic uint32_t more; /* dlmd has callbacks that the ring had no room for: wake it when there is */
	_Atomic uint32_t deferred; /* a hint: the last requests got no callback at once, so the program should sleep */
	_Atomic uint32_t throttled; /* the user has too many unread callbacks: no new lock while `more` is set */
	_Alignas(64) struct dlm_request request[DLM_RING_REQUESTS];
	struct dlm_callback callback[DLM_RING_CALLBACKS];
};

/* Behind the answer to NEW and OPEN come these descriptors. */
enum {
	DLM_FD_MEMORY,
	DLM_FD_REQUESTS,
	DLM_FD_CALLBACKS,
	DLM_NFDS
};

static inline uint32_t dlm_ring_filled(const struct dlm_ring_side *s)
{
	return atomic_load_explicit(&s->tail, memory_order_acquire) - atomic_load_explicit(&s->head, memory_order_acquire);
}

/* Does an entry come at once? A writer on another processor is faster than a system call. */
static inline bool dlm_ring_soon(const struct dlm_ring_side *s)
{
	for (unsigned i = 0; i < DLM_QUICK_LOOKS; i++)
		if (dlm_ring_filled(s))
			return true;
	return false;
}

/* What was written can be seen. true: the reader has to be woken. */
static inline bool dlm_ring_publish(struct dlm_ring_side *s, uint32_t n)
{
	atomic_fetch_add(&s->tail, n);
	return !atomic_load(&s->awake) && !atomic_exchange(&s->awake, 1);
}

/* The reader is about to sleep; true: not yet, something has come. */
static inline bool dlm_ring_sleep(struct dlm_ring_side *s)
{
	atomic_store(&s->awake, 0);
	if (atomic_load(&s->tail) == atomic_load(&s->head))
		return false;
	atomic_store(&s->awake, 1);
	return true;
}

#endif
