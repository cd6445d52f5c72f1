/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each connection has two threads: `up` takes requests from the kernel's socket, `down` brings replies to it. The threads take
 * turns at that socket, and encrypt and decrypt side by side. Among small requests `up` waits on both sockets and carries the
 * replies too, while `down` stands by: a switch between threads costs more than such a request.
 *
 * `up` never waits for the kernel to take a reply. The kernel may read none until it has sent a request: its timeout handler
 * holds the lock of a slow request, which the reply needs, while it waits for the sender.
 * Nor may `down` wait for long: the server reads no request while it waits to send. So all replies fit in the kernel's socket.
 */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_spin.h"
#include "nbd_tls.h"
#include "recv.h"

#define SIZE ((RECV_REQUEST_KIB + 64u) * 1024)
#define SHARE (64u * 1024) /* less data is not worth waking the next connection's thread */
#define REQUESTS_ROOM (2 * 1024 * 1024) /* in the kernel's socket */
#define REPLIES_ROOM (INT_MAX / 2) /* the most there is; only the kernel's unanswered reads can fill it */
#define POLL_NS 100000u /* a server on a fast link answers a small request in this time */
#define STAND_BY_MS 10 /* after this time `down` receives again: `up` may be stuck in a send */
#define IDLE_MS 1000 /* so often an idle pump looks whether a flush is due */
#define NS_PER_MS UINT64_C(1000000)
#define FLUSH_MS 5000u /* for so long an acknowledged write is at risk in the server's cache */

/* Where a stream of messages stands in a buffer. */
struct cursor {
	size_t end; /* bytes in the buffer */
	size_t next; /* start of the next header; beyond `end` while a message's data is still coming */
};

struct recv_pump {
	struct recv_pumps *all;
	struct nbd_link server; /* fd -1: none */
	pthread_t up, down;
	bool has_up, has_down;
	bool replied; /* the last wait of `up` ended with a reply, not with a request */
	bool prompt[2]; /* by `replied`: the wait that followed was shorter than POLL_NS */
	atomic_bool up_carries; /* `up` waits for replies too */
	int call; /* eventfd: `down` is to carry replies now */
	pthread_mutex_t receiving; /* from the server, into `replies`; and of the following */
	struct cursor at; /* in `replies` */
	size_t ready, passed; /* bytes of `replies` that are for the kernel now, and those of them that it has got */
	bool part; /* `ready` ends inside a reply that is larger than the buffer */
	bool turn; /* at the kernel's socket; kept while the kernel has a part of a reply */
	uint8_t requests[SIZE + NBD_REQUEST_BYTES], replies[SIZE];
};

static void end_all(struct recv_pumps *p)
{
	atomic_store(&p->over, true);
	for (unsigned i = 0; i < p->n; i++)
		(void)shutdown(p->all[i]->server.fd, SHUT_RDWR);
	if (p->n)
		(void)shutdown(p->kernel, SHUT_RDWR);
}

static void *thread_ends(struct recv_pumps *p)
{
	end_all(p);
	if (p->ended)
		p->ended(p->ctx);
	return NULL;
}

static bool send_all(struct nbd_link *link, void *data, size_t len)
{
	return !len || nbd_link_send(link, &(struct iovec){ data, len }, 1) == 0;
}

/* ---- requests under way ---- */

/* Writes the request as the server is to see it. With the lock held. False: more requests than the kernel can have. */
static bool enter(struct recv_pump *c, struct nbd_request q, bool own, uint8_t *ret)
{
	struct recv_pumps *p = c->all;

	if (p->n_busy == RECV_SLOTS)
		return false;
	while (p->slots[p->next_slot].pump)
		p->next_slot = (p->next_slot + 1) % RECV_SLOTS;
	if (p->write_through && nbd_changes_data(&q))
		q.flags |= NBD_FUA;
	p->slots[p->next_slot] = (struct recv_slot){ c, q, p->n_written, own };
	p->n_busy++;
	q.cookie = p->next_slot;
	nbd_request_write(ret, &q);
	return true;
}

/* A reply has come; a write counts before the kernel hears of it. False: it is no reply to a request of this connection. */
static bool leave(struct recv_pump *c, const uint8_t *reply, struct recv_slot *ret)
{
	struct recv_pumps *p = c->all;
	const bool success = !nbd_get32(reply + 4);
	uint64_t number;
	bool known;

	memcpy(&number, reply + 8, sizeof(number));
	(void)pthread_mutex_lock(&p->lock);
	known = nbd_get32(reply) == NBD_SIMPLE_MAGIC && number < RECV_SLOTS && p->slots[number].pump == c;
	if (nbd_get32(reply) == NBD_SIMPLE_MAGIC && number == NBD_COOKIE_REMOVAL) {
		*ret = (struct recv_slot){ .own = true };
		known = p->write_through = true;
		atomic_store(&p->leaving, true);
	} else if (known) {
		*ret = p->slots[number];
		p->slots[number].pump = NULL;
		p->n_busy--;
		p->flushing &= !ret->own;
		p->n_written += p->track && success && nbd_changes_data(&ret->q) && !(ret->q.flags & NBD_FUA);
		if (success && ret->q.type == NBD_FLUSH && ret->covers > p->n_flushed) {
			p->n_flushed = ret->covers;
			p->flush_ms = 0;
		}
	}
	(void)pthread_mutex_unlock(&p->lock);
	return known;
}

/* A FLUSH of our own when writes have waited long enough for one of the kernel's. Its length, or 0. */
static size_t flush_if_due(struct recv_pump *c, uint8_t *ret)
{
	struct recv_pumps *p = c->all;
	size_t len = 0;

	(void)pthread_mutex_lock(&p->lock);
	if (p->n_written > p->n_flushed && !p->flushing) {
		if (!p->flush_ms)
			p->flush_ms = nbd_now_ms() + FLUSH_MS;
		if ((atomic_load(&p->leaving) || nbd_now_ms() >= p->flush_ms) &&
			enter(c, (struct nbd_request){ .type = NBD_FLUSH }, true, ret)) {
			p->flushing = true;
			p->flush_ms = 0;
			len = NBD_REQUEST_BYTES;
		}
	}
	(void)pthread_mutex_unlock(&p->lock);
	return len;
}

/* The export is being removed, and no write is at risk in its cache, or can become so. */
static bool may_leave(struct recv_pumps *p)
{
	bool safe;

	if (!atomic_load(&p->leaving))
		return false;
	(void)pthread_mutex_lock(&p->lock);
	safe = p->n_written == p->n_flushed;
	for (unsigned i = 0; safe && i < RECV_SLOTS; i++)
		safe = !p->slots[i].pump || !nbd_changes_data(&p->slots[i].q) || (p->slots[i].q.flags & NBD_FUA);
	(void)pthread_mutex_unlock(&p->lock);
	return safe;
}

/* ---- to the kernel ---- */

/* Gives the replies the kernel's cookies. *ret_whole: the end of the last one that has all its data. False: a bad reply. */
static bool take_replies(struct recv_pump *c, struct cursor *at, size_t *ret_whole)
{
	struct recv_slot slot;

	while (at->next + NBD_SIMPLE_BYTES <= at->end) {
		uint8_t *reply = c->replies + at->next;

		*ret_whole = at->next;
		if (!leave(c, reply, &slot))
			return false;
		if (slot.own) {
			at->end -= NBD_SIMPLE_BYTES;
			memmove(reply, reply + NBD_SIMPLE_BYTES, at->end - at->next);
			continue;
		}
		memcpy(reply + 8, &slot.q.cookie, sizeof(slot.q.cookie));
		at->next += NBD_SIMPLE_BYTES + (slot.q.type == NBD_READ && !nbd_get32(reply + 4) ? (size_t)slot.q.length : 0);
	}
	if (at->next <= at->end)
		*ret_whole = at->next;
	return true;
}

enum carried { CARRIED,
	CARRY_WOULD_WAIT, /* the next call goes on from there */
	CARRY_ENDED };

/* One look at the server. It waits only inside a reply that is larger than the buffer. False: the end of the connection. */
static bool fetch_replies(struct recv_pump *c)
{
	struct cursor *at = &c->at;
	/* A reply that has begun is completed first, so that little has to be moved in the buffer. */
	const size_t room = SIZE - at->end, want = at->next > at->end ? at->next - at->end + NBD_SIMPLE_BYTES : 2 * SHARE;
	const int64_t n = nbd_link_recv(&c->server, c->replies + at->end, want < room ? want : room, c->turn);

	if (n <= 0)
		return n == -EAGAIN && !c->turn;
	atomic_fetch_add_explicit(&c->all->n_received, (uint64_t)n, memory_order_relaxed);
	at->end += (size_t)n;
	if (!take_replies(c, at, &c->ready))
		return false;
	c->part = !c->ready && at->end == SIZE;
	if (c->part)
		c->ready = SIZE;
	return true;
}

static void end_turn(struct recv_pump *c)
{
	if (c->turn)
		(void)sem_post(&c->all->writing);
	c->turn = false;
}

static enum carried pass_replies(struct recv_pump *c, bool wait)
{
	const int flags = MSG_NOSIGNAL | (wait ? 0 : MSG_DONTWAIT);
	struct recv_pumps *p = c->all;

	while (!c->turn) {
		c->turn = (wait ? sem_wait(&p->writing) : sem_trywait(&p->writing)) == 0;
		if (!c->turn && !wait)
			return CARRY_WOULD_WAIT;
	}
	while (c->passed < c->ready) {
		ssize_t n = send(p->kernel, c->replies + c->passed, c->ready - c->passed, flags);

		if (n < 0 && errno != EINTR)
			return errno == EAGAIN && !wait ? CARRY_WOULD_WAIT : CARRY_ENDED;
		c->passed += n > 0 ? (size_t)n : 0;
	}
	if (!c->part)
		end_turn(c);
	memmove(c->replies, c->replies + c->ready, c->at.end - c->ready);
	c->at = (struct cursor){ c->at.end - c->ready, c->at.next - c->ready };
	c->ready = c->passed = 0;
	return CARRIED;
}

/* Passes the whole replies on that have arrived. */
static enum carried carry_replies(struct recv_pump *c, bool wait)
{
	struct recv_pumps *p = c->all;
	enum carried r;

	if (wait ? pthread_mutex_lock(&c->receiving) : pthread_mutex_trylock(&c->receiving))
		return CARRY_WOULD_WAIT;
	r = atomic_load(&p->over) ? CARRY_ENDED : CARRIED;
	while (r == CARRIED) {
		if (c->turn && !wait)
			r = CARRY_WOULD_WAIT;
		else if (!c->ready && !fetch_replies(c))
			r = CARRY_ENDED;
		else if (c->ready)
			r = pass_replies(c, wait);
		/* No poll(2) tells of what TLS has taken from the socket already. */
		if (!c->turn && !nbd_link_pending(&c->server))
			break;
	}
	if (r == CARRIED && may_leave(p))
		r = CARRY_ENDED;
	if (r == CARRY_ENDED) {
		end_all(p); /* before another thread can add to a part of a reply */
		end_turn(c);
	}
	(void)pthread_mutex_unlock(&c->receiving);
	return r;
}

static void *down(void *data)
{
	struct recv_pump *c = data;

	while (carry_replies(c, true) != CARRY_ENDED) {
		struct pollfd fds[] = { { .fd = c->call, .events = POLLIN }, { .fd = c->server.fd, .events = POLLIN } };
		eventfd_t calls;

		/* `up` claims the replies again with its next wait. While it is stuck, they go on without further pauses. */
		if (atomic_load(&c->up_carries) && poll(fds, 1, STAND_BY_MS) == 0)
			atomic_store(&c->up_carries, false);
		if (poll(fds, 2, -1) > 0 && fds[0].revents)
			(void)eventfd_read(c->call, &calls);
	}
	return thread_ends(c->all);
}

/* ---- from the kernel ---- */

static void leave_replies_to_down(struct recv_pump *c)
{
	if (atomic_exchange(&c->up_carries, false))
		(void)eventfd_write(c->call, 1);
}

/*
 * Waits for the kernel's socket, for IDLE_MS at most, and carries replies meanwhile. It polls first if the last wait was short,
 * so an idle or slow peer costs one round of polling.
 */
static void await_request(struct recv_pump *c)
{
	struct pollfd fds[] = { { .fd = c->all->kernel, .events = POLLIN }, { .fd = c->server.fd, .events = POLLIN } };
	const uint64_t end = clu_spin_now() + IDLE_MS * NS_PER_MS;

	atomic_store(&c->up_carries, true);
	for (uint64_t now; !fds[0].revents && (now = clu_spin_now()) < end;) {
		const uint64_t until = now + POLL_NS;
		bool *prompt = &c->prompt[c->replied];
		enum carried carried;
		int n;

		while ((n = poll(fds, 2, 0)) == 0 && *prompt && clu_spin(until))
			;
		if (!n)
			n = poll(fds, 2, (int)((end - now) / NS_PER_MS));
		*prompt = clu_spin_now() < until;
		c->replied = n > 0 && fds[1].revents;
		if (!c->replied || (carried = carry_replies(c, false)) == CARRY_ENDED)
			return;
		if (carried == CARRY_WOULD_WAIT) {
			fds[1].fd = -1;
			atomic_store(&c->up_carries, false);
			(void)eventfd_write(c->call, 1);
		}
	}
}

/* -EAGAIN: the kernel has sent nothing for IDLE_MS. */
static int64_t receive(struct recv_pump *c, void *buf, size_t size)
{
	struct nbd_link kernel = { .fd = c->all->kernel };
	int64_t n;

	if (atomic_load_explicit(&c->all->small, memory_order_relaxed)) {
		await_request(c);
	} else {
		leave_replies_to_down(c);
		n = nbd_link_recv(&kernel, buf, size, false);
		if (n != -EAGAIN)
			return n;
		/* A blocking recv(2) on a Unix socket also wakes up whenever the peer reads. */
		(void)poll(&(struct pollfd){ .fd = kernel.fd, .events = POLLIN }, 1, IDLE_MS);
	}
	return nbd_link_recv(&kernel, buf, size, false);
}

static bool take_request(struct recv_pump *c, uint8_t *bytes, struct nbd_request *ret)
{
	struct recv_pumps *p = c->all;
	uint8_t reply[NBD_SIMPLE_BYTES];
	bool ok;

	if (!nbd_request_read(bytes, ret))
		return false;
	if (ret->type == NBD_DISC) {
		atomic_store(&p->disconnected, true);
		return false;
	}
	atomic_store_explicit(&p->small, ret->length < SHARE, memory_order_relaxed);
	if (c->server.fd < 0)
		return send_all(&(struct nbd_link){ .fd = p->kernel }, reply, nbd_simple_write(reply, ret->cookie, NBD_EIO));
	(void)pthread_mutex_lock(&p->lock);
	ok = enter(c, *ret, false, bytes);
	(void)pthread_mutex_unlock(&p->lock);
	return ok;
}

/*
 * Reads up to the end of a request, with the turn at the socket. *ret_len: bytes to send; *ret_data: how much data these
 * requests move. False: the end of the connection.
 */
static bool read_requests(struct recv_pump *c, size_t *ret_len, uint64_t *ret_data)
{
	struct cursor at = { 0, 0 };
	struct nbd_request q;

	do {
		/* After the first look only what completes the last request: what follows it is another thread's. */
		size_t want = !at.end && !at.next ? SHARE : at.next > at.end ? at.next - at.end
									     : at.next + NBD_REQUEST_BYTES - at.end;
		int64_t n = receive(c, c->requests + at.end, want < SIZE - at.end ? want : SIZE - at.end);

		if (n <= 0 && n != -EAGAIN)
			return false;
		at.end += n > 0 ? (size_t)n : 0;
		while (at.next + NBD_REQUEST_BYTES <= at.end) {
			if (!take_request(c, c->requests + at.next, &q))
				return false;
			at.next += NBD_REQUEST_BYTES + (q.type == NBD_WRITE ? (size_t)q.length : 0);
			*ret_data += q.length;
		}
		if (at.end == SIZE && at.next > SIZE) { /* a request that is larger than the buffer */
			if (c->server.fd >= 0 && !send_all(&c->server, c->requests, SIZE))
				return false;
			at = (struct cursor){ 0, at.next - SIZE };
		}
	} while (at.next != at.end);
	*ret_len = c->server.fd < 0 ? 0 : at.end + flush_if_due(c, c->requests + at.end);
	return true;
}

static void *up(void *data)
{
	struct recv_pump *c = data;
	struct recv_pumps *p = c->all;
	bool ok = true;

	while (ok) {
		uint64_t moved;
		size_t len = 0;

		(void)pthread_mutex_lock(&p->reading);
		do {
			moved = 0;
			ok = read_requests(c, &len, &moved) && !atomic_load(&p->over);
		} while (ok && moved < SHARE && (ok = send_all(&c->server, c->requests, len)));
		leave_replies_to_down(c);
		if (!ok) /* the next thread must not read from the middle of a request */
			end_all(p);
		(void)pthread_mutex_unlock(&p->reading);
		ok = ok && send_all(&c->server, c->requests, len);
	}
	return thread_ends(p);
}

/* ---- start and end ---- */

static int open_pair(struct recv_pumps *p)
{
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
		return -errno;
	p->kernel = fds[0];
	p->given = fds[1];
	(void)setsockopt(p->kernel, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ REPLIES_ROOM }, sizeof(int));
	(void)setsockopt(p->given, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ REQUESTS_ROOM }, sizeof(int));
	(void)pthread_mutex_init(&p->reading, NULL);
	(void)sem_init(&p->writing, 0, 1);
	(void)pthread_mutex_init(&p->lock, NULL);
	return 0;
}

int recv_pump_add(struct recv_pumps *p, struct gnbd_remote *r)
{
	struct recv_pump *c = p->n < NBD_KERNEL_SOCKETS ? calloc(1, sizeof(*c)) : NULL;
	int e = 0;

	if (!c)
		return -ENOMEM;
	c->call = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (c->call < 0)
		e = -errno;
	else if (!p->n)
		e = open_pair(p);
	if (e < 0) {
		if (c->call >= 0)
			close(c->call);
		free(c);
		return e;
	}
	c->all = p;
	(void)pthread_mutex_init(&c->receiving, NULL);
	c->server.fd = -1;
	if (r) {
		/* After a plain close TCP goes on sending: a write that has failed here would land when the link is back. */
		(void)setsockopt(r->link.fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 }, sizeof(struct linger));
		c->server = r->link;
		r->link = (struct nbd_link){ .fd = -1 };
	}
	p->all[p->n++] = c;
	return p->given;
}

int recv_pumps_start(struct recv_pumps *p)
{
	int r = 0;

	for (unsigned i = 0; i < p->n && !r; i++) {
		struct recv_pump *c = p->all[i];

		r = gnbd_thread_start(up, c, &c->up);
		c->has_up = !r;
		if (r || c->server.fd < 0)
			continue;
		r = gnbd_thread_start(down, c, &c->down);
		c->has_down = !r;
	}
	return r;
}

bool recv_pumps_end(struct recv_pumps *p)
{
	bool unanswered = false;

	if (!p->n)
		return false;
	end_all(p);
	for (unsigned i = 0; i < p->n; i++) {
		struct recv_pump *c = p->all[i];

		if (c->has_up)
			(void)pthread_join(c->up, NULL);
		if (c->has_down)
			(void)pthread_join(c->down, NULL);
	}
	for (unsigned i = 0; i < p->n; i++) {
		struct recv_pump *c = p->all[i];

		nbd_tls_free(c->server.tls);
		if (c->server.fd >= 0)
			close(c->server.fd);
		(void)pthread_mutex_destroy(&c->receiving);
		close(c->call);
		free(c);
	}
	close(p->kernel);
	for (unsigned i = 0; i < RECV_SLOTS; i++)
		unanswered |= p->slots[i].pump && nbd_changes_data(&p->slots[i].q);
	memset(p->slots, 0, sizeof(p->slots));
	p->n = p->n_busy = 0;
	p->flushing = false;
	atomic_store(&p->leaving, false);
	atomic_store(&p->over, false);
	return unanswered;
}

bool recv_pumps_dirty(struct recv_pumps *p)
{
	bool dirty;

	if (p->n)
		(void)pthread_mutex_lock(&p->lock);
	dirty = p->n_written > p->n_flushed;
	if (p->n)
		(void)pthread_mutex_unlock(&p->lock);
	return dirty;
}

bool recv_pumps_busy(struct recv_pumps *p)
{
	bool busy;

	if (!p->n)
		return false;
	(void)pthread_mutex_lock(&p->lock);
	busy = p->n_busy;
	(void)pthread_mutex_unlock(&p->lock);
	return busy;
}
