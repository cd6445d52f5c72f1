/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For serv_aio.c, the io_uring and the worker threads. */
#ifndef SERV_AIO_PRIV_H
#define SERV_AIO_PRIV_H

#include "serv_aio.h"

#define SERV_AIO_PIECE (1u << 30) /* one call to the kernel moves less than 2 GiB */

/* What a wait has found readable. */
struct serv_ready {
	bool sock, event;
};

/* As in serv_aio.h, but without SERV_SYNC. A wait also ends when `event` is readable. */
struct serv_uring *serv_uring_open(int sock, int event, int drain);
void serv_uring_close(struct serv_uring *u);
uint8_t *serv_uring_arena(struct serv_uring *u, size_t *ret_size);
void serv_uring_start(struct serv_uring *u, struct serv_op *op);
struct serv_op *serv_uring_wait(struct serv_uring *u, bool want_input, uint64_t poll_until_ns, struct serv_ready *ret);

/* What the kernel said of a part of the operation: true when all of it is done, false when the rest is to be started. */
bool serv_op_went(struct serv_op *op, int64_t result);

#endif
