/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <stdlib.h>

#include "serv_aio_priv.h"

struct serv_aio {
	const struct serv_aio_engine *engine;
	void *e;
};

struct serv_aio *serv_aio_new(int sock, bool uring, int drain)
{
	struct serv_aio *a = calloc(1, sizeof(*a));

	if (!a)
		return NULL;
	a->engine = uring ? &serv_aio_uring : &serv_aio_pool;
	a->e = a->engine->open(sock, drain);
	if (!a->e && uring) { /* allowed, but not to one more: locked memory, descriptors */
		a->engine = &serv_aio_pool;
		a->e = a->engine->open(sock, drain);
	}
	if (!a->e) {
		free(a);
		return NULL;
	}
	return a;
}

void serv_aio_free(struct serv_aio *a)
{
	if (!a)
		return;
	a->engine->close(a->e);
	free(a);
}

uint8_t *serv_aio_arena(struct serv_aio *a, size_t *ret_size)
{
	return a->engine->arena(a->e, ret_size);
}

void serv_aio_start(struct serv_aio *a, struct serv_op *op)
{
	op->done = 0;
	op->error = 0;
	a->engine->start(a->e, op);
}

struct serv_op *serv_aio_wait(struct serv_aio *a, bool want_input, uint64_t poll_until_ns, bool *ret_input)
{
	return a->engine->wait(a->e, want_input, poll_until_ns, ret_input);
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
