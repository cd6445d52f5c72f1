/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A worker at the disk keeps all descriptors of its process open, and with them the lock of serv_drain.h. */
#include "config.h"

#include "serv_pool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "clu_clock.h"
#include "clu_spin.h"
#include "gnbd_thread.h"
#include "serv_aio_priv.h"

#define IDLE_S 1 /* without work: a worker ends, unless it is the last */

struct serv_pool {
	struct serv_cache *cache;
	pthread_mutex_t lock; /* of the following */
	pthread_cond_t more, ended;
	struct serv_op *queue, **queue_end; /* all but flushes, the oldest first */
	struct serv_op *flushes; /* these wait for the next flush */
	unsigned n_ops; /* queued or at the disk, without flushes */
	unsigned n_threads;
	bool flushing, ending;
	bool fast; /* the last flush took less than SERV_POOL_FAST_NS */
};

static int64_t carry_out(struct serv_pool *p, const struct serv_op *op)
{
	const uint64_t left = op->length - op->done;
	const size_t len = left < SERV_AIO_PIECE ? left : SERV_AIO_PIECE;
	const off_t at = (off_t)(op->offset + op->done);
	int64_t r;

	switch (op->kind) {
	case SERV_READ:
		r = pread(op->fd, op->buf + op->done, len, at);
		break;
	case SERV_WRITE:
		r = pwrite(op->fd, op->buf + op->done, len, at);
		break;
	case SERV_SYNC:
		return serv_cache_flush(p->cache);
	case SERV_ALLOCATE:
		r = fallocate(op->fd, op->mode, (off_t)op->offset, (off_t)op->length);
		break;
	case SERV_ADVISE:
	default:
		return -posix_fadvise(op->fd, (off_t)op->offset, (off_t)op->length, POSIX_FADV_WILLNEED);
	}
	return r < 0 ? -errno : r;
}

/* ---- workers: these functions are called with the lock held ---- */

static void run_unlocked(struct serv_pool *p, struct serv_op *op)
{
	(void)pthread_mutex_unlock(&p->lock);
	while (!serv_op_went(op, carry_out(p, op)))
		;
	(void)pthread_mutex_lock(&p->lock);
}

static void complete(struct serv_op *op)
{
	op->next = op->completions->done;
	op->completions->done = op;
	if (!op->next)
		(void)eventfd_write(op->completions->event, 1);
}

static void flush_disk(struct serv_pool *p, struct serv_op *op)
{
	const uint64_t begun = clu_spin_now();

	p->flushing = true;
	run_unlocked(p, op);
	p->flushing = false;
	p->fast = clu_spin_now() - begun < SERV_POOL_FAST_NS;
}

static void run_flush(struct serv_pool *p)
{
	struct serv_op *const first = p->flushes;

	p->flushes = NULL;
	flush_disk(p, first);
	for (struct serv_op *op = first, *next; op; op = next) {
		next = op->next;
		op->error = first->error;
		complete(op);
	}
}

static void run_queued(struct serv_pool *p)
{
	struct serv_op *op = p->queue;

	p->queue = op->next;
	if (!p->queue)
		p->queue_end = &p->queue;
	run_unlocked(p, op);
	p->n_ops--;
	complete(op);
}

static unsigned threads_needed(const struct serv_pool *p)
{
	return p->n_ops + (p->flushes || p->flushing);
}

/* False: this worker is one too many. */
static bool await_work(struct serv_pool *p)
{
	const struct timespec until = clu_clock_after(CLOCK_MONOTONIC, IDLE_S * UINT64_C(1000));

	if (p->n_threads == 1) {
		(void)pthread_cond_wait(&p->more, &p->lock);
		return true;
	}
	return pthread_cond_clockwait(&p->more, &p->lock, CLOCK_MONOTONIC, &until) != ETIMEDOUT || p->n_threads == 1 ||
	       p->n_threads <= threads_needed(p);
}

/* ---- the pool ---- */

static void *work(void *pool)
{
	struct serv_pool *p = pool;

	(void)pthread_mutex_lock(&p->lock);
	while (!p->ending) {
		if (p->flushes && !p->flushing)
			run_flush(p);
		else if (p->queue)
			run_queued(p);
		else if (!await_work(p))
			break;
	}
	p->n_threads--;
	(void)pthread_cond_signal(&p->ended);
	(void)pthread_mutex_unlock(&p->lock);
	return NULL;
}

/* With the lock held. */
static bool add_worker(struct serv_pool *p)
{
	const bool started = !gnbd_thread_start(work, p, NULL);

	p->n_threads += started;
	return started;
}

struct serv_pool *serv_pool_new(struct serv_cache *cache)
{
	struct serv_pool *p = calloc(1, sizeof(*p));
	bool started;

	if (!p)
		return NULL;
	p->cache = cache;
	p->queue_end = &p->queue;
	(void)pthread_mutex_init(&p->lock, NULL);
	(void)pthread_cond_init(&p->more, NULL);
	(void)pthread_cond_init(&p->ended, NULL);
	(void)pthread_mutex_lock(&p->lock);
	started = add_worker(p);
	(void)pthread_mutex_unlock(&p->lock);
	if (started)
		return p;
	serv_pool_free(p);
	return NULL;
}

void serv_pool_free(struct serv_pool *p)
{
	if (!p)
		return;
	(void)pthread_mutex_lock(&p->lock);
	p->ending = true;
	(void)pthread_cond_broadcast(&p->more);
	while (p->n_threads)
		(void)pthread_cond_wait(&p->ended, &p->lock);
	(void)pthread_mutex_unlock(&p->lock);
	(void)pthread_cond_destroy(&p->more);
	(void)pthread_cond_destroy(&p->ended);
	(void)pthread_mutex_destroy(&p->lock);
	free(p);
}

void serv_pool_start(struct serv_pool *p, struct serv_op *op, struct serv_completions *to)
{
	op->completions = to;
	(void)pthread_mutex_lock(&p->lock);
	if (op->kind == SERV_SYNC) {
		op->next = p->flushes;
		p->flushes = op;
	} else {
		op->next = NULL;
		*p->queue_end = op;
		p->queue_end = &op->next;
		p->n_ops++;
	}
	/* Without a further thread, the operation waits for one of those that exist. */
	if (p->n_threads < threads_needed(p) && p->n_threads < SERV_POOL_THREADS)
		(void)add_worker(p);
	(void)pthread_mutex_unlock(&p->lock);
	(void)pthread_cond_signal(&p->more);
}

bool serv_pool_try_flush(struct serv_pool *p, struct serv_op *op)
{
	bool run;

	(void)pthread_mutex_lock(&p->lock);
	run = p->fast && !p->flushing && !p->flushes;
	if (run) {
		flush_disk(p, op);
		if (p->flushes)
			(void)pthread_cond_signal(&p->more);
	}
	(void)pthread_mutex_unlock(&p->lock);
	return run;
}

struct serv_op *serv_pool_take(struct serv_pool *p, struct serv_completions *from, struct serv_op *rest)
{
	eventfd_t n;

	(void)eventfd_read(from->event, &n);
	(void)pthread_mutex_lock(&p->lock);
	while (from->done) {
		struct serv_op *op = from->done;

		from->done = op->next;
		op->next = rest;
		rest = op;
	}
	(void)pthread_mutex_unlock(&p->lock);
	return rest;
}
