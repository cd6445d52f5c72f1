/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The inside of libdlm: one open lock space. Several threads may use a handle, and so may a child that has inherited it.
 * What all of them must agree on lies in shared memory (struct dlm_table). No routine of the program runs with a mutex held.
 */
#ifndef DLM_HANDLE_H
#define DLM_HANDLE_H

#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>

#include "dlm_ring.h"

struct dlm_lksb;

enum dlm_entry_state {
	DLM_E_FREE,
	DLM_E_PENDING,
	DLM_E_IDLE
};

/* What only the program knows of a lock. */
struct dlm_entry {
	struct dlm_lksb *lksb;
	void (*ast)(void *);
	void (*bast)(void *);
	void *arg;
	uint32_t id; /* base + index; an adopted lock keeps the id that another handle gave it */
	uint32_t flags;
	uint32_t index;
	uint32_t next; /* index of the next free entry, or of the next adopted one; 0: none */
	uint8_t state; /* enum dlm_entry_state */
	int8_t mode; /* as of the last completion that was delivered */
	bool sync; /* the last call waited for its completion: no routine runs */
	bool ending; /* its unlock is under way. An operation that was open may still complete before that */
	bool purged; /* gone for the program. The id is reserved until dlmd reports the lock's end */
};

#define DLM_CHUNK 1024u

/* The head of a memory file; chunks of entries follow it. */
struct dlm_table {
	pthread_mutex_t lock; /* the entries, the ring of requests, the socket, the waiters */
	uint32_t n_entries, first_free, first_adopted;
	_Atomic uint32_t self_wakes; /* written to wake_self, and not read yet */
	bool calling; /* a call was sent on the socket, and its answer is not read yet */
};

/* A call that waits for a completion. It lives on its caller's stack. */
struct dlm_waiter {
	struct dlm_waiter *next;
	struct dlm_lksb *lksb;
	uint32_t id;
	bool until_end; /* of the lock: an earlier completion does not count */
	atomic_bool done;
	bool sleeps; /* on `woken`, while the callback thread delivers */
	sem_t woken;
	int nudge; /* an event descriptor, while it polls; else -1 */
	pthread_t thread;
};

struct dlm_handle {
	struct dlm_handle *next; /* all of the process, for dlm_dispatch() */
	int socket, fd; /* fd: for poll; covers the callbacks and the daemon's end */
	int wake_daemon, wake_us, wake_self;
	struct dlm_shm *shm;
	uint32_t base; /* ids of our locks are above it */
	struct dlm_table *table;
	int table_fd;
	atomic_bool unshared; /* no other thread or process can reach the table: its mutex is not needed */
	struct dlm_entry **chunk; /* as this process has mapped them; NULL: not yet */
	struct dlm_waiter *waiters;
	int spare_nudge; /* for the next waiter that polls; -1: none */
	atomic_bool dead; /* dlmd has gone: nothing will be answered any more */
	atomic_bool has_thread;
	bool closing; /* by one of its own routines: whoever delivers frees it */
	unsigned depth; /* calls that deliver */
	pthread_t thread;
	int stop_thread; /* an event descriptor; -1: no thread was started */
};

/* ---- dlm_link.c ---- */

/* One call on a socket. wait_ms < 0: as long as it takes. 0, or -1 with errno (EUNATCH: no dlmd). fds may be NULL. */
int dlm_link_connect(void);
int dlm_link_call(int socket, const struct dlm_call *q, int wait_ms, struct dlm_answer *ret, int *fds);
/* The two halves of a call. After ETIMEDOUT the answer can be awaited again. */
int dlm_link_send(int socket, const struct dlm_call *q);
int dlm_link_await(int socket, int wait_ms, struct dlm_answer *ret, int *fds);
/* Connect, call, close. */
int dlm_link_once(const struct dlm_call *q, int wait_ms, struct dlm_answer *ret);
struct dlm_handle *dlm_handle_open(const struct dlm_call *q, int wait_ms);
/* If no other process has the handle, dlmd has given up its locks when this returns. */
void dlm_handle_hang_up(struct dlm_handle *h);
void dlm_handle_free(struct dlm_handle *h);
/* As dlm_link_call, until dlmd answers or ends. With the table locked. */
int dlm_handle_call(struct dlm_handle *h, const struct dlm_call *q, struct dlm_answer *ret);
/* Waits for room, and wakes dlmd if needed. With the table locked. */
int dlm_handle_post(struct dlm_handle *h, const struct dlm_request *q);
void dlm_wake(int fd);

/* ---- dlm_table.c ---- */

int dlm_table_open(struct dlm_handle *h); /* 0, or -1 with errno */
void dlm_table_close(struct dlm_handle *h);
void dlm_table_lock(struct dlm_handle *h);
void dlm_table_unlock(struct dlm_handle *h);
/* The rest with the table locked. */
struct dlm_entry *dlm_entry_new(struct dlm_handle *h); /* NULL + errno */
struct dlm_entry *dlm_entry_find(struct dlm_handle *h, uint32_t id); /* NULL: none of ours */
void dlm_entry_adopt(struct dlm_handle *h, struct dlm_entry *e, uint32_t id); /* a new entry takes this id */
void dlm_entry_free(struct dlm_handle *h, struct dlm_entry *e);
void dlm_entries_purge(struct dlm_handle *h);

/* ---- libdlm_dispatch.c ---- */

/* Delivers what waits, without blocking. 0; 1: a routine has closed the handle, which is no more; -1: dlmd has gone. */
int dlm_handle_dispatch(struct dlm_handle *h);
/* With the table locked, in the call that posts the operation. dlm_handle_wait() must follow. */
void dlm_waiter_add(struct dlm_handle *h, struct dlm_waiter *w, const struct dlm_entry *e);
/* Until the operation is completed, or dlmd has gone (-1, errno). */
int dlm_handle_wait(struct dlm_handle *h, struct dlm_waiter *w);
struct dlm_handle *dlm_handle_of(int fd);

#endif
