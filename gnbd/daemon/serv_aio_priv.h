/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For the two engines. */
#ifndef SERV_AIO_PRIV_H
#define SERV_AIO_PRIV_H

#include "serv_aio.h"

#define SERV_AIO_PIECE (1u << 30) /* one call to the kernel moves less than 2 GiB */

struct serv_aio_engine {
	void *(*open)(int sock, int drain);
	void (*close)(void *e);
	uint8_t *(*arena)(void *e, size_t *ret_size);
	void (*start)(void *e, struct serv_op *op);
	struct serv_op *(*wait)(void *e, bool want_input, uint64_t poll_until_ns, bool *ret_input);
};

extern const struct serv_aio_engine serv_aio_uring, serv_aio_pool;

/* What the kernel said of a part of the operation: true when all of it is done, false when the rest is to be started. */
bool serv_op_went(struct serv_op *op, int64_t result);

#endif
