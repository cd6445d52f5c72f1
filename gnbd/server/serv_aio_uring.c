/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine on io_uring: one ring for each connection, used by its thread alone. */
#include "config.h"

#include <errno.h>
#include <liburing.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "clu_spin.h"
#include "serv_aio_priv.h"

#define ENTRIES 128
#define ARENA (2u * 1024 * 1024)

struct watch {
	int fd;
	bool polling; /* a POLL is under way */
	bool ready; /* ... has ended, and nobody was told yet */
};

struct serv_uring {
	struct io_uring ring;
	struct watch sock, event;
	uint8_t *arena; /* NULL: not registered */
};

static int ring_init(struct io_uring *ring, unsigned entries)
{
	/* The newer flags save wake-ups; a kernel that lacks them says EINVAL. */
	static const unsigned flags[] = { IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_TASKRUN_FLAG,
		IORING_SETUP_COOP_TASKRUN | IORING_SETUP_TASKRUN_FLAG, 0 };
	int r = -EINVAL;

	for (unsigned i = 0; i < sizeof(flags) / sizeof(*flags) && r == -EINVAL; i++)
		r = io_uring_queue_init(entries, ring, flags[i]);
	return r;
}

bool serv_aio_uring_works(void)
{
	struct io_uring ring;

	if (ring_init(&ring, 2) < 0)
		return false;
	io_uring_queue_exit(&ring);
	return true;
}

struct serv_uring *serv_uring_open(int sock, int event, int drain)
{
	struct serv_uring *u = calloc(1, sizeof(*u));
	struct iovec v = { .iov_len = ARENA };
	void *arena;

	if (!u)
		return NULL;
	u->sock.fd = sock;
	u->event.fd = event;
	if (ring_init(&u->ring, ENTRIES) < 0) {
		free(u);
		return NULL;
	}
	if (io_uring_register_files(&u->ring, &drain, 1) < 0) {
		io_uring_queue_exit(&u->ring);
		free(u);
		return NULL;
	}
	(void)io_uring_register_ring_fd(&u->ring);
	arena = mmap(NULL, ARENA, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	v.iov_base = arena;
	if (arena != MAP_FAILED && io_uring_register_buffers(&u->ring, &v, 1) == 0)
		u->arena = arena;
	else if (arena != MAP_FAILED)
		(void)munmap(arena, ARENA); /* more locked memory than we may have: requests pin their pages themselves */
	return u;
}

void serv_uring_close(struct serv_uring *u)
{
	/* Nothing is under way. The kernel ends a ring later, and would hold these until then. */
	(void)io_uring_unregister_files(&u->ring);
	if (u->arena)
		(void)io_uring_unregister_buffers(&u->ring);
	io_uring_queue_exit(&u->ring);
	if (u->arena)
		(void)munmap(u->arena, ARENA);
	free(u);
}

uint8_t *serv_uring_arena(struct serv_uring *u, size_t *ret_size)
{
	*ret_size = u->arena ? ARENA : 0;
	return u->arena;
}

static struct io_uring_sqe *sqe(struct serv_uring *u)
{
	struct io_uring_sqe *s = io_uring_get_sqe(&u->ring);

	while (!s) {
		(void)io_uring_submit(&u->ring);
		s = io_uring_get_sqe(&u->ring);
	}
	return s;
}

void serv_uring_start(struct serv_uring *u, struct serv_op *op)
{
	struct io_uring_sqe *s = sqe(u);
	uint64_t left = op->length - op->done;
	unsigned len = left < SERV_AIO_PIECE ? (unsigned)left : SERV_AIO_PIECE;

	switch (op->kind) {
	case SERV_READ:
		if (op->registered)
			io_uring_prep_read_fixed(s, op->fd, op->buf + op->done, len, op->offset + op->done, 0);
		else
			io_uring_prep_read(s, op->fd, op->buf + op->done, len, op->offset + op->done);
		break;
	case SERV_WRITE:
		if (op->registered)
			io_uring_prep_write_fixed(s, op->fd, op->buf + op->done, len, op->offset + op->done, 0);
		else
			io_uring_prep_write(s, op->fd, op->buf + op->done, len, op->offset + op->done);
		s->rw_flags = op->durable ? RWF_DSYNC : 0;
		break;
	case SERV_SYNC:
		abort(); /* flushes take turns in serv_pool.c */
	case SERV_ALLOCATE:
		io_uring_prep_fallocate(s, op->fd, op->mode, (off_t)op->offset, (off_t)op->length);
		break;
	case SERV_ADVISE:
	default:
		io_uring_prep_fadvise(s, op->fd, op->offset, (off_t)op->length, POSIX_FADV_WILLNEED);
		break;
	}
	io_uring_sqe_set_data(s, op);
}

static void submit_and_wait(struct serv_uring *u, uint64_t poll_until_ns)
{
	struct io_uring_cqe *c;

	if (poll_until_ns && io_uring_submit(&u->ring) >= 0) {
		/* A peek sees a deferred completion only with IORING_SETUP_TASKRUN_FLAG. */
		do {
			if (io_uring_peek_cqe(&u->ring, &c) == 0)
				return;
		} while (clu_spin(poll_until_ns));
	}
	(void)io_uring_submit_and_wait(&u->ring, 1);
}

static void arm(struct serv_uring *u, struct watch *w)
{
	struct io_uring_sqe *s;

	if (w->polling || w->ready)
		return;
	s = sqe(u);
	io_uring_prep_poll_add(s, w->fd, POLLIN | POLLRDHUP);
	io_uring_sqe_set_data(s, w);
	w->polling = true;
}

static bool take_ready(struct watch *w)
{
	const bool ready = w->ready;

	w->ready = false;
	return ready;
}

static struct serv_op *reap(struct serv_uring *u)
{
	struct serv_op *done = NULL;
	struct io_uring_cqe *c;
	unsigned head, n = 0;

	io_uring_for_each_cqe(&u->ring, head, c)
	{
		struct serv_op *op = io_uring_cqe_get_data(c);
		struct watch *w = io_uring_cqe_get_data(c);

		n++;
		if (w == &u->sock || w == &u->event) {
			w->polling = false;
			w->ready = true;
		} else if (serv_op_went(op, c->res)) {
			op->next = done;
			done = op;
		} else {
			serv_uring_start(u, op);
		}
	}
	io_uring_cq_advance(&u->ring, n);
	return done;
}

struct serv_op *serv_uring_wait(struct serv_uring *u, bool want_input, uint64_t poll_until_ns, struct serv_ready *ret)
{
	struct serv_op *done;

	arm(u, &u->event);
	if (want_input)
		arm(u, &u->sock);
	if (!want_input || !u->sock.ready)
		submit_and_wait(u, poll_until_ns);
	done = reap(u);
	ret->sock = want_input && take_ready(&u->sock);
	ret->event = take_ready(&u->event);
	return done;
}
