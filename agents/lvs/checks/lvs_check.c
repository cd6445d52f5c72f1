/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_check_priv.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "lvs_clock.h"

#define EVENTS_AT_ONCE 256
#define POSTPONE_MS 200
#define GRID_MS 50 /* deadlines are looked at no more often */

uint64_t lvs_check_ms(const struct lvs_check *k)
{
	return lvs_now_ms() - k->start_ms;
}

static void close_socket(struct lvs_check *k)
{
	lvs_check_tls_end(k);
	if (k->fd < 0)
		return;
	/* A child between fork and exec shares the socket, so closing alone would not end the watch. */
	if (k->events)
		(void)epoll_ctl(k->owner->epoll, EPOLL_CTL_DEL, k->fd, NULL);
	close(k->fd);
	k->fd = -1;
	k->events = 0;
}

static void drop(struct lvs_check *k)
{
	*k->prev = k->next;
	if (k->next)
		k->next->prev = k->prev;
	k->owner->count -= !k->cancelled;
	close_socket(k);
	if (k->run_id)
		clu_children_kill(k->owner->children, k->run_id);
	clu_buf_free(&k->answer);
	free(k);
}

static void deliver(void *data)
{
	struct lvs_checks *c = data;
	char why[sizeof(c->ended->why)];

	while (c->ended) {
		struct lvs_check *k = c->ended;
		bool ok = k->ok, cancelled = k->cancelled;
		uint64_t id = k->id;

		c->ended = k->next_ended;
		if (!c->ended)
			c->ended_tail = &c->ended;
		memcpy(why, k->why, sizeof(why));
		drop(k);
		if (!cancelled)
			c->end(c->ctx, id, ok, why);
	}
	c->delivering = false;
}

bool lvs_checks_more(const struct lvs_checks *c)
{
	for (const struct lvs_check *k = c->ended; k; k = k->next_ended) {
		if (!k->cancelled)
			return true;
	}
	return false;
}

void lvs_check_result(struct lvs_check *k, bool ok, const char *fmt, ...)
{
	struct lvs_checks *c = k->owner;
	va_list ap;

	if (k->done)
		return;
	close_socket(k);
	if (ok && k->spec.via.family != AF_UNSPEC && !k->via) {
		k->via = true;
		lvs_check_vip_begin(k);
		return;
	}
	va_start(ap, fmt);
	vsnprintf(k->why, sizeof(k->why), fmt, ap);
	va_end(ap);
	k->ok = ok;
	k->done = true;
	*c->ended_tail = k;
	c->ended_tail = &k->next_ended;
	if (!c->delivering)
		c->delivering = !qb_loop_job_add(c->loop, QB_LOOP_MED, c, deliver);
}

/* Results that arise between both calls are delivered together, without a turn of the loop. */
static bool gather_begin(struct lvs_checks *c)
{
	bool queued = c->delivering;

	c->delivering = true;
	return queued;
}

static void gather_end(struct lvs_checks *c, bool queued)
{
	if (!queued)
		deliver(c);
}

static void read_events(struct lvs_checks *c)
{
	struct epoll_event events[EVENTS_AT_ONCE];
	int n;

	do {
		n = epoll_wait(c->epoll, events, EVENTS_AT_ONCE, 0);
		for (int i = 0; i < n; i++) {
			struct lvs_check *k = events[i].data.ptr;

			if (!k->done)
				k->ready(k, events[i].events);
		}
	} while (n == EVENTS_AT_ONCE);
}

static int32_t on_events(int32_t fd, int32_t revents, void *data)
{
	bool queued = gather_begin(data);

	read_events(data);
	gather_end(data, queued);
	return 0;
}

static void on_deadline(void *data);

static void wake_at(struct lvs_checks *c, uint64_t at)
{
	uint64_t now;

	if (at >= c->timer_ms)
		return;
	if (c->timer_ms != UINT64_MAX)
		(void)qb_loop_timer_del(c->loop, c->timer);
	now = lvs_now_ms();
	c->timer_ms = qb_loop_timer_add(c->loop, QB_LOOP_MED, (at > now + GRID_MS ? at - now : GRID_MS) * UINT64_C(1000000), c,
			      on_deadline, &c->timer) < 0
			      ? UINT64_MAX
			      : at;
}

static void expire(struct lvs_check *k)
{
	if (!k->phase)
		lvs_check_connect_begin(k);
	else if (k->repeats && !k->via)
		lvs_check_dialogue_repeat(k);
	else if (k->answer.len && !k->via)
		lvs_check_result(k, false, "answer does not match within %u s", k->spec.timeout_s);
	else
		lvs_check_result(k, false, "no %s within %u s", k->phase, k->spec.timeout_s);
}

static void on_deadline(void *data)
{
	struct lvs_checks *c = data;
	bool queued = gather_begin(c);
	uint64_t now = lvs_now_ms(), next = UINT64_MAX;

	c->timer_ms = UINT64_MAX;
	/* An answer that came while the router was busy is in time. */
	read_events(c);
	for (struct lvs_check *k = c->list; k; k = k->next) {
		if (!k->done && k->deadline_ms <= now)
			expire(k);
		if (!k->done && k->deadline_ms < next)
			next = k->deadline_ms;
	}
	wake_at(c, next);
	gather_end(c, queued);
}

void lvs_check_arm_part(struct lvs_check *k, const char *phase, unsigned parts)
{
	k->phase = phase;
	k->deadline_ms = lvs_now_ms() + (phase ? (uint64_t)k->spec.timeout_s * 1000 / parts : POSTPONE_MS);
	wake_at(k->owner, k->deadline_ms);
}

void lvs_check_arm(struct lvs_check *k, const char *phase)
{
	lvs_check_arm_part(k, phase, 1);
}

void lvs_check_postpone(struct lvs_check *k)
{
	close_socket(k);
	lvs_check_arm(k, NULL);
}

void lvs_check_watch(struct lvs_check *k, uint32_t events, void (*ready)(struct lvs_check *k, uint32_t events))
{
	struct epoll_event e = { .events = events, .data.ptr = k };

	k->ready = ready;
	if (k->fresh)
		return;
	if (events != k->events && epoll_ctl(k->owner->epoll, k->events ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, k->fd, &e) < 0)
		lvs_check_postpone(k);
	else
		k->events = events;
}

/* Polls up to EVENTS_AT_ONCE fresh checks from k on. Returns the one after them. */
static struct lvs_check *poll_some(struct lvs_check *k)
{
	struct pollfd fds[EVENTS_AT_ONCE];
	struct lvs_check *checks[EVENTS_AT_ONCE];
	unsigned n = 0;

	for (; k && k->fresh && n < EVENTS_AT_ONCE; k = k->next) {
		k->fresh = false;
		fds[n] = (struct pollfd){ .fd = k->fd, .events = POLLOUT };
		checks[n] = k;
		n += k->fd >= 0;
	}
	(void)poll(fds, n, 0); /* if it fails, epoll watches them all */
	while (n--) {
		if (fds[n].revents)
			checks[n]->ready(checks[n], (uint32_t)fds[n].revents);
		else
			lvs_check_watch(checks[n], EPOLLOUT, checks[n]->ready);
	}
	return k;
}

/* On a LAN most connections of a batch are established when its last one has begun. One poll() spares them epoll_ctl(). */
static void on_poll_timer(void *data)
{
	struct lvs_checks *c = data;
	bool queued = gather_begin(c);

	c->polling = false;
	for (struct lvs_check *k = c->list; k && k->fresh;)
		k = poll_some(k);
	gather_end(c, queued);
}

static void on_program_end(void *ctx, const struct clu_child_end *e)
{
	lvs_check_program_end(ctx, e);
}

struct lvs_checks *lvs_checks_new(qb_loop_t *loop, void (*end)(void *ctx, uint64_t id, bool ok, const char *why),
	void *ctx)
{
	struct lvs_checks *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	*c = (struct lvs_checks){ .loop = loop, .end = end, .ctx = ctx, .ended_tail = &c->ended, .timer_ms = UINT64_MAX };
	c->epoll = epoll_create1(EPOLL_CLOEXEC);
	c->children = clu_children_new(loop, on_program_end, c);
	if (c->epoll < 0 || !c->children || qb_loop_poll_add(loop, QB_LOOP_MED, c->epoll, POLLIN, c, on_events) < 0)
		return lvs_checks_free(c);
	return c;
}

int lvs_checks_start(struct lvs_checks *c, uint64_t id, const struct lvs_check_spec *spec,
	const struct lvs_addr *addr, uint16_t port)
{
	struct lvs_check *k = malloc(sizeof(*k));

	if (!k)
		return -ENOMEM;
	if (!c->polling)
		c->polling = !qb_loop_timer_add(c->loop, QB_LOOP_MED, 0, c, on_poll_timer, &c->poll_timer);
	*k = (struct lvs_check){
		.next = c->list,
		.prev = &c->list,
		.owner = c,
		.id = id,
		.addr = *addr,
		.port = port,
		.fd = -1,
		.start_ms = lvs_now_ms(),
		.deadline_ms = UINT64_MAX,
		.fresh = c->polling,
		.spec = *spec,
	};
	if (k->next)
		k->next->prev = &k->next;
	c->list = k;
	c->count++;
	if (k->spec.program[0])
		lvs_check_program_begin(k);
	else
		lvs_check_connect_begin(k);
	return 0;
}

void lvs_checks_cancel(struct lvs_checks *c, uint64_t id)
{
	struct lvs_check *k = c->list;

	while (k && (k->id != id || k->cancelled))
		k = k->next;
	if (k && k->done) {
		k->cancelled = true;
		c->count--;
	} else if (k) {
		drop(k);
	}
}

unsigned lvs_checks_count(const struct lvs_checks *c)
{
	return c->count;
}

struct lvs_checks *lvs_checks_free(struct lvs_checks *c)
{
	if (!c)
		return NULL;
	for (struct lvs_check *k = c->list, *next; k; k = next) {
		next = k->next;
		drop(k);
	}
	if (c->delivering)
		(void)qb_loop_job_del(c->loop, QB_LOOP_MED, c, deliver);
	if (c->timer_ms != UINT64_MAX)
		(void)qb_loop_timer_del(c->loop, c->timer);
	if (c->polling)
		(void)qb_loop_timer_del(c->loop, c->poll_timer);
	if (c->epoll >= 0) {
		(void)qb_loop_poll_del(c->loop, c->epoll);
		close(c->epoll);
	}
	lvs_check_tls_done(c);
	lvs_check_vip_done(c);
	clu_children_free(c->children);
	free(c);
	return NULL;
}
