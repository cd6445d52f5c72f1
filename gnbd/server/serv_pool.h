/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The worker threads of one export. They carry out most of its flushes, and all other operations where there is no io_uring.
 *
 * A disk that has lost its cache may fail only one flush. So one flush runs at a time, and its failure is counted (serv_cache.h)
 * before the next begins (S8). All flush requests that wait meanwhile share the next one. No worker ever waits for a client.
 * The error may still go to another user of the disk, or stay in a device-mapper or MD device whose members lack FUA.
 */
#ifndef SERV_POOL_H
#define SERV_POOL_H

#include "serv_aio.h"
#include "serv_cache.h"

#define SERV_POOL_FAST_NS 1000000u /* a shorter flush may block its caller */
#define SERV_POOL_THREADS 16u /* at most; an idle export has one */

/* The completion queue of one connection. */
struct serv_completions {
	int event; /* a non-blocking eventfd: readable while `done` has operations */
	struct serv_op *done; /* under the pool's lock */
};

/* NULL: out of memory, or no thread can be made. */
struct serv_pool *serv_pool_new(struct serv_cache *cache);
/* Nothing may be under way. NULL is accepted. */
void serv_pool_free(struct serv_pool *p);

void serv_pool_start(struct serv_pool *p, struct serv_op *op, struct serv_completions *to);
/* The operations that are done, in front of the list `rest`. */
struct serv_op *serv_pool_take(struct serv_pool *p, struct serv_completions *from, struct serv_op *rest);
/* Runs the flush in this thread, which saves two wake-ups. False: another flush runs or waits, or the last one was slow. */
bool serv_pool_try_flush(struct serv_pool *p, struct serv_op *op);

#endif
