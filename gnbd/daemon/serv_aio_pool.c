/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine for systems without io_uring: threads that all connections share carry out one operation each. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

#include "serv_aio_priv.h"

#define THREADS 16

struct user {
	int sock, event;
	struct serv_op *done; /* under the lock */
};

struct job {
	struct job *next;
	struct serv_op *op;
	struct user *user;
};

static struct {
	pthread_mutex_t lock;
	pthread_cond_t more;
	struct job *first, **end;
	unsigned n_threads;
} pool = { .lock = PTHREAD_MUTEX_INITIALIZER, .more = PTHREAD_COND_INITIALIZER };

static int64_t carry_out(const struct serv_op *op)
{
	uint64_t left = op->length - op->done;
	struct iovec v = { op->buf ? op->buf + op->done : NULL, left < SERV_AIO_PIECE ? left : SERV_AIO_PIECE };
	off_t at = (off_t)(op->offset + op->done);
	int64_t r;

	switch (op->kind) {
	case SERV_READ:
		r = preadv(op->fd, &v, 1, at);
		break;
	case SERV_WRITE:
		r = pwritev2(op->fd, &v, 1, at, op->durable ? RWF_DSYNC : 0);
		break;
	case SERV_SYNC:
		r = fdatasync(op->fd);
		break;
	case SERV_ALLOCATE:
		r = fallocate(op->fd, op->mode, (off_t)op->offset, (off_t)op->length);
		break;
	case SERV_ADVISE:
	default:
		return -posix_fadvise(op->fd, (off_t)op->offset, (off_t)op->length, POSIX_FADV_WILLNEED);
	}
	return r < 0 ? -errno : r;
}

static void *work(void *data)
{
	(void)pthread_mutex_lock(&pool.lock);
	for (;;) {
		struct job *j = pool.first;

		if (!j) {
			(void)pthread_cond_wait(&pool.more, &pool.lock);
			continue;
		}
		pool.first = j->next;
		if (!pool.first)
			pool.end = &pool.first;
		(void)pthread_mutex_unlock(&pool.lock);
		while (!serv_op_went(j->op, carry_out(j->op)))
			;
		(void)pthread_mutex_lock(&pool.lock);
		j->op->next = j->user->done;
		j->user->done = j->op;
		(void)eventfd_write(j->user->event, 1);
		free(j);
	}
	return NULL;
}

/* The first connection starts them; they stay. */
static bool threads_there(void)
{
	sigset_t all, old;

	(void)pthread_mutex_lock(&pool.lock);
	if (!pool.end)
		pool.end = &pool.first;
	sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	while (pool.n_threads < THREADS) {
		pthread_t t;

		if (pthread_create(&t, NULL, work, NULL))
			break;
		(void)pthread_detach(t);
		pool.n_threads++;
	}
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
	(void)pthread_mutex_unlock(&pool.lock);
	return pool.n_threads > 0;
}

/* A thread at the disk keeps all descriptors of its process open, so `drain` needs no care. */
static void *pool_open(int sock, int drain)
{
	struct user *u = calloc(1, sizeof(*u));

	if (!u)
		return NULL;
	u->sock = sock;
	u->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (u->event < 0 || !threads_there()) {
		if (u->event >= 0)
			close(u->event);
		free(u);
		return NULL;
	}
	return u;
}

static void pool_close(void *e)
{
	struct user *u = e;

	close(u->event);
	free(u);
}

static uint8_t *pool_arena(void *e, size_t *ret_size)
{
	*ret_size = 0;
	return NULL;
}

static void pool_start(void *e, struct serv_op *op)
{
	struct user *u = e;
	struct job *j = calloc(1, sizeof(*j));

	(void)pthread_mutex_lock(&pool.lock);
	if (!j) {
		op->error = -ENOMEM;
		op->next = u->done;
		u->done = op;
		(void)eventfd_write(u->event, 1);
	} else {
		j->op = op;
		j->user = u;
		*pool.end = j;
		pool.end = &j->next;
		(void)pthread_cond_signal(&pool.more);
	}
	(void)pthread_mutex_unlock(&pool.lock);
}

static struct serv_op *pool_wait(void *e, bool want_input, uint64_t poll_until_ns, bool *ret_input)
{
	struct user *u = e;
	struct serv_op *done;

	*ret_input = false;
	for (;;) {
		struct pollfd fds[2] = { { u->event, POLLIN, 0 }, { want_input ? u->sock : -1, POLLIN | POLLRDHUP, 0 } };
		eventfd_t n;

		(void)poll(fds, 2, -1);
		(void)eventfd_read(u->event, &n);
		(void)pthread_mutex_lock(&pool.lock);
		done = u->done;
		u->done = NULL;
		(void)pthread_mutex_unlock(&pool.lock);
		*ret_input = fds[1].revents != 0;
		if (done || *ret_input)
			return done;
	}
}

const struct serv_aio_engine serv_aio_pool = { pool_open, pool_close, pool_arena, pool_start, pool_wait };
