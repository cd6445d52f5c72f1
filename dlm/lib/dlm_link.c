/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The way to dlmd: a socket for calls, rings for the rest. */
#define _GNU_SOURCE
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_spin.h"
#include "dlm_handle.h"

#define CLOSE_MS 5000
#define CONNECT_SECONDS 10

int dlm_link_connect(void)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	struct ucred cred = { 0 };
	socklen_t len = sizeof(cred);
	int s;

	if (snprintf(a.sun_path, sizeof(a.sun_path), "%s/" DLM_SOCKET, clu_path(CLU_PATH_RUN)) >= (int)sizeof(a.sun_path)) {
		errno = ENAMETOOLONG;
		return -1;
	}
	s = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (s < 0)
		return -1;
	/* The backlog of a dlmd that hangs fills up. */
	(void)setsockopt(s, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){ .tv_sec = CONNECT_SECONDS }, sizeof(struct timeval));
	if (connect(s, (struct sockaddr *)&a, sizeof(a)) < 0) {
		int e = errno;

		close(s);
		errno = e == EAGAIN ? ETIMEDOUT : e;
		if (e == ENOENT || e == ECONNREFUSED)
			errno = EUNATCH;
		return -1;
	}
	/* Locks of somebody else's program would protect nothing. */
	if (getsockopt(s, SOL_SOCKET, SO_PEERCRED, &cred, &len) < 0 || (cred.uid != 0 && cred.uid != geteuid())) {
		close(s);
		errno = EPERM;
		return -1;
	}
	return s;
}

static int receive(int s, struct dlm_answer *ret, int *fds)
{
	struct iovec iov = { ret, sizeof(*ret) };
	union {
		struct cmsghdr align;
		char bytes[CMSG_SPACE(DLM_NFDS * sizeof(int))];
	} control;
	struct msghdr m = {
		.msg_iov = &iov, .msg_iovlen = 1, .msg_control = control.bytes, .msg_controllen = sizeof(control.bytes)
	};
	ssize_t n = recvmsg(s, &m, MSG_CMSG_CLOEXEC);
	struct cmsghdr *c;

	/* A dlmd that refuses the connection answers without reading the call. */
	if (n < 0 && errno == ECONNRESET)
		n = recvmsg(s, &m, MSG_CMSG_CLOEXEC);
	c = n > 0 ? CMSG_FIRSTHDR(&m) : NULL;
	if (n != (ssize_t)sizeof(*ret)) {
		if (n >= 0)
			errno = EUNATCH;
		return -1;
	}
	if (c && fds && c->cmsg_len == CMSG_LEN(DLM_NFDS * sizeof(int)))
		memcpy(fds, CMSG_DATA(c), DLM_NFDS * sizeof(int));
	return 0;
}

int dlm_link_send(int s, const struct dlm_call *q)
{
	if (send(s, q, sizeof(*q), MSG_NOSIGNAL) >= 0 || errno == EPIPE || errno == ECONNRESET)
		return 0;
	errno = EUNATCH;
	return -1;
}

int dlm_link_await(int s, int wait_ms, struct dlm_answer *ret, int *fds)
{
	struct pollfd p = { .fd = s, .events = POLLIN };
	uint64_t began = clu_spin_now();
	int r, left = wait_ms;

	while ((r = poll(&p, 1, left)) < 0 && errno == EINTR) {
		uint64_t passed = (clu_spin_now() - began) / 1000000;

		if (wait_ms >= 0)
			left = passed < (uint64_t)wait_ms ? wait_ms - (int)passed : 0;
	}
	if (r <= 0) {
		if (r == 0)
			errno = ETIMEDOUT;
		return -1;
	}
	if (receive(s, ret, fds) < 0)
		return -1;
	if (ret->error) {
		errno = ret->error;
		return -1;
	}
	return 0;
}

int dlm_link_call(int s, const struct dlm_call *q, int wait_ms, struct dlm_answer *ret, int *fds)
{
	return dlm_link_send(s, q) < 0 ? -1 : dlm_link_await(s, wait_ms, ret, fds);
}

int dlm_link_once(const struct dlm_call *q, int wait_ms, struct dlm_answer *ret)
{
	int s = dlm_link_connect(), r, e;

	if (s < 0)
		return -1;
	r = dlm_link_call(s, q, wait_ms, ret, NULL);
	e = errno;
	close(s);
	errno = e;
	return r;
}

int dlm_handle_call(struct dlm_handle *h, const struct dlm_call *q, struct dlm_answer *ret)
{
	int r;

	if (h->dead) {
		errno = EUNATCH;
		return -1;
	}
	/* The last caller was cancelled or killed while it waited. Its answer is not ours. */
	if (h->table->calling)
		(void)dlm_link_await(h->socket, -1, ret, NULL);
	h->table->calling = false;
	if (dlm_link_send(h->socket, q) < 0)
		return -1;
	h->table->calling = true;
	/*
	 * No time limit, as for a lock: dlmd would still carry the call out, and the program would be wrong about which locks
	 * it has. The other nodes have a dlmd that hangs fenced.
	 */
	r = dlm_link_await(h->socket, -1, ret, NULL);
	h->table->calling = false;
	return r;
}

/* ---- handles ---- */

static int watch(int epoll, int fd)
{
	struct epoll_event e = { .events = EPOLLIN, .data.fd = fd };

	return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &e);
}

static int attach(struct dlm_handle *h, const struct dlm_call *q, int wait_ms)
{
	int fds[DLM_NFDS] = { -1, -1, -1 };
	struct dlm_answer a = { 0 };
	void *m;

	h->socket = dlm_link_connect();
	if (h->socket < 0 || dlm_link_call(h->socket, q, wait_ms, &a, fds) < 0)
		return -1;
	if (fds[DLM_FD_MEMORY] < 0) {
		errno = EMFILE; /* the kernel had no room for the descriptors */
		return -1;
	}
	h->base = a.value;
	h->wake_daemon = fds[DLM_FD_REQUESTS];
	h->wake_us = fds[DLM_FD_CALLBACKS];
	m = mmap(NULL, sizeof(*h->shm), PROT_READ | PROT_WRITE, MAP_SHARED, fds[DLM_FD_MEMORY], 0);
	h->shm = m == MAP_FAILED ? NULL : m;
	close(fds[DLM_FD_MEMORY]);
	return h->shm && watch(h->fd, h->wake_us) == 0 && watch(h->fd, h->socket) == 0 ? 0 : -1;
}

struct dlm_handle *dlm_handle_open(const struct dlm_call *q, int wait_ms)
{
	struct dlm_handle *h = calloc(1, sizeof(*h));
	int e;

	if (!h)
		return NULL;
	h->socket = h->wake_daemon = h->wake_us = h->table_fd = h->spare_nudge = h->stop_thread = -1;
	h->fd = epoll_create1(EPOLL_CLOEXEC);
	h->wake_self = h->fd < 0 ? -1 : eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (h->wake_self >= 0 && watch(h->fd, h->wake_self) == 0 && dlm_table_open(h) == 0 && attach(h, q, wait_ms) == 0)
		return h;
	e = errno;
	dlm_handle_free(h);
	errno = e;
	return NULL;
}

/*
 * The locks stay while another process has the socket, as with the kernel's device. If this was the last one, dlmd sees the
 * end before a connection that is made after it. So the answer to any call shows that it has given up the locks.
 */
void dlm_handle_hang_up(struct dlm_handle *h)
{
	struct dlm_call q = { .op = DLM_CALL_VERSION };
	struct dlm_answer a;
	int e = errno;

	close(h->socket);
	h->socket = -1;
	h->dead = true;
	(void)dlm_link_once(&q, CLOSE_MS, &a);
	errno = e;
}

void dlm_handle_free(struct dlm_handle *h)
{
	const int fds[] = { h->socket, h->fd, h->wake_daemon, h->wake_us, h->wake_self, h->spare_nudge, h->stop_thread };

	for (unsigned i = 0; i < sizeof(fds) / sizeof(fds[0]); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	if (h->shm)
		munmap(h->shm, sizeof(*h->shm));
	dlm_table_close(h);
	free(h);
}

/* Not by write(), which is a cancellation point: callers may hold the table's lock. */
void dlm_wake(int fd)
{
	uint64_t one = 1;

	(void)syscall(SYS_write, fd, &one, sizeof(one));
}

int dlm_handle_post(struct dlm_handle *h, const struct dlm_request *q)
{
	struct dlm_ring_side *s = &h->shm->req;
	struct pollfd p = { .fd = h->socket, .events = 0 };

	/* dlmd empties it within microseconds, if it lives. */
	for (unsigned i = 0; dlm_ring_filled(s) >= DLM_RING_REQUESTS; i++) {
		if (i < 100) {
			sched_yield();
			continue;
		}
		if (poll(&p, 1, 1) > 0)
			h->dead = true;
		if (h->dead)
			break;
	}
	if (h->dead) {
		errno = EUNATCH;
		return -1;
	}
	h->shm->request[atomic_load_explicit(&s->tail, memory_order_relaxed) % DLM_RING_REQUESTS] = *q;
	if (dlm_ring_publish(s, 1))
		dlm_wake(h->wake_daemon);
	return 0;
}
