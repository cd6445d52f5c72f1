/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * File operations that may wait for a disk, many at a time, for one thread that also waits for its client's socket.
 * Flushes go to the export's worker threads (serv_pool.h). The rest goes to an io_uring where the system allows that.
 */
#ifndef SERV_AIO_H
#define SERV_AIO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum serv_op_kind { SERV_READ,
	SERV_WRITE,
	SERV_SYNC,
	SERV_ALLOCATE,
	SERV_ADVISE };

struct serv_op {
	enum serv_op_kind kind;
	int fd;
	bool durable; /* WRITE: with FUA. serv_aio_start() clears it where it cannot do that */
	bool registered; /* buf lies in the engine's own memory (serv_aio_arena) */
	int mode; /* ALLOCATE: of fallocate(2) */
	uint8_t *buf;
	uint64_t offset;
	uint64_t length;
	int error; /* at the end: 0 or negative errno; a READ beyond the end of the disk fails */

	/* The engine's. */
	uint64_t done;
	struct serv_op *next;
	struct serv_completions *completions;
};

struct serv_aio;
struct serv_pool;

/*
 * sock: of the client. uring false: with threads. drain: a file that stays open until every operation has ended, also when this
 * process is killed (serv_drain.h). event: a non-blocking eventfd, borrowed. NULL: out of memory.
 */
struct serv_aio *serv_aio_new(int sock, int event, bool uring, int drain, struct serv_pool *pool);
/* Nothing may be under way. */
void serv_aio_free(struct serv_aio *a);

/* Memory that the engine has registered with the kernel, where that is possible; page-aligned; NULL: there is none. */
uint8_t *serv_aio_arena(struct serv_aio *a, size_t *ret_size);

void serv_aio_start(struct serv_aio *a, struct serv_op *op);

/*
 * Waits until an operation is done or, with want_input, the socket is readable (or has ended). The operations that are done
 * as a list. With io_uring the thread polls until poll_until_ns (clu_spin.h) before it sleeps; 0: it sleeps at once.
 */
struct serv_op *serv_aio_wait(struct serv_aio *a, bool want_input, uint64_t poll_until_ns, bool *ret_input);

/* Whether this system allows io_uring to us. */
bool serv_aio_uring_works(void);

#endif
