/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_barrier.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_clock.h"
#include "gnbd_thread.h"

#define TICK_MS 250
#define RECHECK_MS 100 /* a waiting writer notices its own end this soon */
#define MAX_ENDED 2048 /* the server's limit of connections */

struct serv_barrier {
	struct serv_barrier *next;
	struct serv_range range;
	unsigned n_exports;
	int epoll; /* of the sockets that have written; ready while one of them has ended */
};

/* The lock is never held during a wait for a disk or a client. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t member_left = PTHREAD_COND_INITIALIZER;
static struct serv_barrier *barriers;
static struct serv_member *members;
static uint64_t last_rank;
static bool ticking;
static _Atomic uint64_t running_ms; /* when the process was last seen to run */

static bool has_stalled(void)
{
	return clu_clock_ms(CLOCK_BOOTTIME) >= atomic_load(&running_ms) + SERV_CONTACT_MS;
}

static void cut_off(struct serv_member *m)
{
	atomic_store(m->cut, true);
	(void)shutdown(m->fd, SHUT_RDWR);
}

/* With the lock held. The time advances last, so no writer passes before the connections have ended. */
static void tick(void)
{
	const uint64_t now = clu_clock_ms(CLOCK_BOOTTIME);

	for (struct serv_member *m = now >= running_ms + SERV_CONTACT_MS ? members : NULL; m; m = m->next) {
		m->stalled |= m->import || poll(&(struct pollfd){ .fd = m->fd, .events = POLLRDHUP }, 1, 0) > 0;
		if (m->stalled)
			cut_off(m);
	}
	atomic_store(&running_ms, now);
}

/* Not a timer of the daemon's loop: that may wait for the state directory while the server works. */
static void *tick_forever(void *unused)
{
	for (;;) {
		(void)pthread_mutex_lock(&lock);
		tick();
		(void)pthread_mutex_unlock(&lock);
		(void)poll(NULL, 0, TICK_MS);
	}
	return NULL;
}

static struct serv_barrier *find_or_add(const struct serv_range *range)
{
	struct serv_barrier *b;

	for (b = barriers; b; b = b->next)
		if (b->range.dev == range->dev && b->range.ino == range->ino)
			return b;
	b = malloc(sizeof(*b));
	if (!b)
		return NULL;
	*b = (struct serv_barrier){ .next = barriers, .range = *range, .epoll = epoll_create1(EPOLL_CLOEXEC) };
	if (b->epoll >= 0)
		return barriers = b;
	free(b);
	return NULL;
}

struct serv_barrier *serv_barrier_get(const struct serv_range *range)
{
	struct serv_barrier *b;

	(void)pthread_mutex_lock(&lock);
	tick();
	ticking = ticking || !gnbd_thread_start(tick_forever, NULL, NULL);
	b = ticking ? find_or_add(range) : NULL;
	if (b)
		b->n_exports++;
	(void)pthread_mutex_unlock(&lock);
	return b;
}

void serv_barrier_put(struct serv_barrier *b)
{
	struct serv_barrier **at = &barriers;

	(void)pthread_mutex_lock(&lock);
	if (b && !--b->n_exports) {
		while (*at != b)
			at = &(*at)->next;
		*at = b->next;
		close(b->epoll);
		free(b);
	}
	(void)pthread_mutex_unlock(&lock);
}

void serv_barrier_join(struct serv_member *m)
{
	(void)pthread_mutex_lock(&lock);
	m->next = members;
	members = m;
	(void)pthread_mutex_unlock(&lock);
}

/* With the lock held. A cut also wakes a thread that waits for its client, or for memory that the waiting writers hold. */
static bool must_wait(struct serv_member *m)
{
	static struct epoll_event ended[MAX_ENDED];
	const int n = epoll_wait(m->barrier->epoll, ended, MAX_ENDED, 0);
	const uint64_t now = clu_clock_ms(CLOCK_BOOTTIME);
	bool wait = n < 0;

	for (int i = 0; i < n; i++) {
		struct serv_member *other = ended[i].data.ptr;
		bool ahead;

		if (!other->rank) {
			other->rank = ++last_rank;
			other->ended_ms = now;
		}
		ahead = !m->rank || other->rank < m->rank;
		if (other->import || (ended[i].events & (EPOLLHUP | EPOLLERR)) ||
			(ahead && now >= other->ended_ms + SERV_HALF_CLOSED_MS))
			cut_off(other);
		wait |= ahead;
	}
	return wait;
}

bool serv_barrier_pass(struct serv_member *m)
{
	struct epoll_event event = { .events = EPOLLRDHUP, .data.ptr = m };

	if (!m->writes && epoll_ctl(m->barrier->epoll, EPOLL_CTL_ADD, m->fd, &event) < 0)
		return false;
	m->writes = true;
	if (!has_stalled() && epoll_wait(m->barrier->epoll, &event, 1, 0) == 0)
		return true;
	(void)pthread_mutex_lock(&lock);
	for (tick(); must_wait(m) && !atomic_load(m->cut); tick()) {
		const struct timespec until = clu_clock_after(CLOCK_MONOTONIC, RECHECK_MS);

		(void)pthread_cond_clockwait(&member_left, &lock, CLOCK_MONOTONIC, &until);
	}
	(void)pthread_mutex_unlock(&lock);
	return !atomic_load(m->cut);
}

void serv_barrier_leave(struct serv_member *m)
{
	struct serv_member **at = &members;

	(void)pthread_mutex_lock(&lock);
	while (*at != m)
		at = &(*at)->next;
	*at = m->next;
	if (m->writes)
		(void)epoll_ctl(m->barrier->epoll, EPOLL_CTL_DEL, m->fd, NULL);
	(void)pthread_cond_broadcast(&member_left);
	(void)pthread_mutex_unlock(&lock);
}
