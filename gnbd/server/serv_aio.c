/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>

#include "serv_aio_priv.h"
#include "serv_pool.h"

struct serv_aio {
	int sock;
	struct serv_uring *uring; /* NULL: the pool does everything */
	struct serv_pool *pool;
	struct serv_completions completions;
};

struct serv_aio *serv_aio_new(int sock, int event, bool uring, int drain, struct serv_pool *pool)
{
	struct serv_aio *a = calloc(1, sizeof(*a));

	if (!a)
		return NULL;
	a->sock = sock;
	a->pool = pool;
	a->completions.event = event;
	if (uring) /* may be allowed, but not to one more: locked memory, descriptors */
		a->uring = serv_uring_open(sock, a->completions.event, drain);
	return a;
}

void serv_aio_free(struct serv_aio *a)
{
	if (!a)
		return;
	if (a->uring)
		serv_uring_close(a->uring);
	free(a);
}

uint8_t *serv_aio_arena(struct serv_aio *a, size_t *ret_size)
{
	*ret_size = 0;
	return a->uring ? serv_uring_arena(a->uring, ret_size) : NULL;
}

void serv_aio_start(struct serv_aio *a, struct serv_op *op)
{
	op->done = 0;
	op->error = 0;
	if (a->uring && op->kind != SERV_SYNC) {
		serv_uring_start(a->uring, op);
	} else {
		op->durable = false; /* a blocking write with RWF_DSYNC flushes the disk by itself, out of turn */
		serv_pool_start(a->pool, op, &a->completions);
	}
}

static struct serv_ready wait_without_uring(const struct serv_aio *a, bool want_input)
{
	struct pollfd fds[2] = { { want_input ? a->sock : -1, POLLIN | POLLRDHUP, 0 }, { a->completions.event, POLLIN, 0 } };

	(void)poll(fds, 2, -1);
	return (struct serv_ready){ .sock = fds[0].revents, .event = fds[1].revents };
}

struct serv_op *serv_aio_wait(struct serv_aio *a, bool want_input, uint64_t poll_until_ns, bool *ret_input)
{
	struct serv_op *done = NULL;
	struct serv_ready ready;

	do {
		if (a->uring)
			done = serv_uring_wait(a->uring, want_input, poll_until_ns, &ready);
		else
			ready = wait_without_uring(a, want_input);
		if (ready.event)
			done = serv_pool_take(a->pool, &a->completions, done);
	} while (!done && !ready.sock);
	*ret_input = ready.sock;
	return done;
}

bool serv_op_went(struct serv_op *op, int64_t result)
{
	if (result == -EINTR || result == -EAGAIN)
		return false;
	if (result < 0) {
		op->error = (int)result;
		return true;
	}
	if (op->kind != SERV_READ && op->kind != SERV_WRITE)
		return true;
	if (!result) { /* the disk has shrunk */
		op->error = -EIO;
		return true;
	}
	op->done += (uint64_t)result;
	return op->done >= op->length;
}
