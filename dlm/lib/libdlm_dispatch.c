/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Callbacks: from the ring to the program's routines. */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/single_threaded.h>
#include <unistd.h>

#include "clu_spin.h"
#include "dlm_handle.h"
#include "libdlm_api.h"
#include "libdlm_thread.h"

static struct dlm_handle *handles;
static pthread_mutex_t handles_lock = PTHREAD_MUTEX_INITIALIZER;

struct dlm_handle *dlm_handle_of(int fd)
{
	struct dlm_handle *h;

	pthread_mutex_lock(&handles_lock);
	for (h = handles; h && h->fd != fd; h = h->next)
		;
	pthread_mutex_unlock(&handles_lock);
	return h;
}

static void before_fork(void)
{
	pthread_mutex_lock(&handles_lock);
	for (struct dlm_handle *h = handles; h; h = h->next)
		h->unshared = false;
}

static void in_parent(void)
{
	pthread_mutex_unlock(&handles_lock);
}

static void drop_fd(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

/* The child has none of its parent's other threads. */
static void in_child(void)
{
	for (struct dlm_handle *h = handles; h; h = h->next) {
		h->waiters = NULL;
		h->has_thread = false;
		drop_fd(&h->spare_nudge);
		drop_fd(&h->stop_thread);
	}
	pthread_mutex_unlock(&handles_lock);
}

static void watch_forks(void)
{
	(void)pthread_atfork(before_fork, in_parent, in_child);
}

void dlm_handle_known(struct dlm_handle *h, bool known)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct dlm_handle **at = &handles;

	pthread_once(&once, watch_forks);
	pthread_mutex_lock(&handles_lock);
	if (known) {
		h->unshared = __libc_single_threaded;
		h->next = handles;
		handles = h;
	} else {
		while (*at && *at != h)
			at = &(*at)->next;
		if (*at)
			*at = h->next;
	}
	pthread_mutex_unlock(&handles_lock);
}

/* ---- one callback ---- */

static void store(struct dlm_lksb *k, const struct dlm_entry *e, const struct dlm_callback *cb)
{
	if (!cb->status && cb->has_lvb && k->sb_lvbptr && dlm_lvb_move(e->mode, cb->mode) != DLM_LVB_WRITE)
		memcpy(k->sb_lvbptr, cb->lvb, DLM_LVB_LEN);
	k->sb_flags = (char)cb->sbflags;
	k->sb_lkid = e->id;
	/* Last: a program may poll it. */
	__atomic_store_n(&k->sb_status, cb->status, __ATOMIC_RELEASE);
}

/* The waiter is off the list. Its caller may return as soon as it sees `done`, unless it sleeps or polls. */
static void release(struct dlm_waiter *w)
{
	bool sleeps = w->sleeps;

	if (w->nudge >= 0 && !pthread_equal(w->thread, pthread_self()))
		dlm_wake(w->nudge);
	atomic_store_explicit(&w->done, true, memory_order_release);
	if (sleeps)
		sem_post(&w->woken);
}

/* A request and its cancel may both wait, each with its own status block. */
static void release_waiters(struct dlm_handle *h, const struct dlm_entry *e, const struct dlm_callback *cb)
{
	for (struct dlm_waiter **at = &h->waiters, *w; (w = *at) != NULL;) {
		if (w->id != e->id || (w->until_end && cb->mode != DLM_IV)) {
			at = &w->next;
			continue;
		}
		*at = w->next;
		store(w->lksb, e, cb);
		release(w);
	}
}

struct routine {
	void (*fn)(void *);
	void *arg;
};

/* The status block of a call that waited belongs to its waiter, and may be gone once that has returned. */
static struct routine complete(struct dlm_handle *h, struct dlm_entry *e, const struct dlm_callback *cb)
{
	struct routine r = { NULL, e->arg };

	if (!e->sync && !e->purged) {
		store(e->lksb, e, cb);
		r.fn = e->ast;
	}
	release_waiters(h, e, cb);
	e->mode = cb->mode;
	if (cb->mode == DLM_IV)
		dlm_entry_free(h, e);
	else if (!e->ending)
		e->state = DLM_E_IDLE;
	return r;
}

/* A callback is taken and recorded in one go, so that two threads cannot swap a lock's callbacks. false: none waits. */
static bool deliver_one(struct dlm_handle *h)
{
	struct dlm_ring_side *s = &h->shm->cb;
	struct routine r = { NULL, NULL };
	struct dlm_callback cb;
	struct dlm_entry *e;
	uint32_t head;

	if (!dlm_ring_filled(s))
		return false;
	dlm_table_lock(h);
	if (dlm_ring_filled(s)) {
		head = atomic_load_explicit(&s->head, memory_order_relaxed);
		cb = h->shm->callback[head % DLM_RING_CALLBACKS];
		atomic_store(&s->head, head + 1);
		e = dlm_entry_find(h, cb.id);
		if (e && cb.kind == DLM_CB_DONE)
			r = complete(h, e, &cb);
		else if (e && !e->purged && !dlm_compatible(e->mode, cb.mode)) /* else it has been given up already */
			r = (struct routine){ e->bast, e->arg };
	}
	dlm_table_unlock(h);
	if (r.fn)
		r.fn(r.arg);
	return true;
}

/* ---- all that wait ---- */

static bool daemon_gone(struct dlm_handle *h)
{
	struct pollfd p = { .fd = h->socket, .events = 0 };

	/* An answer to a call may stand there; only its end is meant. */
	if (!h->dead && (poll(&p, 1, 0) <= 0 || !(p.revents & (POLLHUP | POLLERR))))
		return false;
	dlm_table_lock(h);
	h->dead = true;
	for (struct dlm_waiter *w = h->waiters; w; w = w->next)
		if (w->sleeps)
			sem_post(&w->woken);
	dlm_table_unlock(h);
	return true;
}

static void ask_for_more(struct dlm_handle *h)
{
	if (atomic_load(&h->shm->more))
		dlm_wake(h->wake_daemon);
}

/* Makes the handle's descriptor readable for callbacks that dlmd has sent without a wake-up. */
static void wake_self(struct dlm_handle *h)
{
	atomic_fetch_add(&h->table->self_wakes, 1);
	dlm_wake(h->wake_self);
}

static void take_wake_ups(struct dlm_handle *h)
{
	uint64_t count;

	(void)!read(h->wake_us, &count, sizeof(count));
	if (atomic_load(&h->table->self_wakes) && read(h->wake_self, &count, sizeof(count)) > 0)
		atomic_fetch_sub(&h->table->self_wakes, (uint32_t)count);
}

static void enter(struct dlm_handle *h)
{
	__atomic_add_fetch(&h->depth, 1, __ATOMIC_ACQ_REL);
}

/* A routine may have closed the handle: false, and nothing of it is left. */
static bool leave(struct dlm_handle *h)
{
	bool last = __atomic_sub_fetch(&h->depth, 1, __ATOMIC_ACQ_REL) == 0, closing = h->closing;

	if (last && closing)
		dlm_handle_free(h);
	return !closing;
}

int dlm_handle_dispatch(struct dlm_handle *h)
{
	bool any = false, gone;

	enter(h);
	do {
		while (!h->closing && deliver_one(h))
			any = true;
		if (h->closing)
			break;
		take_wake_ups(h);
		ask_for_more(h);
	} while (dlm_ring_sleep(&h->shm->cb));
	gone = !any && daemon_gone(h);
	if (!leave(h))
		return 1;
	if (gone)
		errno = EUNATCH;
	return gone ? -1 : 0;
}

/* ---- calls that wait ---- */

void dlm_waiter_add(struct dlm_handle *h, struct dlm_waiter *w, const struct dlm_entry *e)
{
	w->next = h->waiters;
	w->lksb = e->lksb;
	w->id = e->id;
	w->until_end = e->ending;
	w->nudge = -1;
	w->thread = pthread_self();
	w->sleeps = h->has_thread && !pthread_equal(h->thread, w->thread);
	atomic_init(&w->done, false);
	if (w->sleeps)
		sem_init(&w->woken, 0, 0);
	h->waiters = w;
}

static bool waits(const struct dlm_handle *h, const struct dlm_waiter *w)
{
	return !atomic_load_explicit(&w->done, memory_order_acquire) && !h->closing;
}

/* A lock that this node masters is answered within microseconds. */
static void spin(struct dlm_handle *h, struct dlm_waiter *w)
{
	uint64_t until = clu_spin_now() + DLM_POLL_NS;

	/* We look ourselves: dlmd need not wake us. */
	atomic_store(&h->shm->cb.awake, 1);
	while (waits(h, w))
		if (!deliver_one(h) && (atomic_load(&h->shm->deferred) || (!dlm_ring_soon(&h->shm->cb) && !clu_spin(until))))
			break;
	if (dlm_ring_sleep(&h->shm->cb))
		wake_self(h);
	ask_for_more(h);
}

/* Another thread may deliver our completion. It then writes to `nudge`; without one we look ten times a second. */
static void poll_and_deliver(struct dlm_handle *h, struct dlm_waiter *w)
{
	struct pollfd p[2] = { { .fd = h->fd, .events = POLLIN }, { .events = POLLIN } };
	uint64_t count;

	dlm_table_lock(h);
	p[1].fd = w->nudge = h->spare_nudge >= 0 ? h->spare_nudge : eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	h->spare_nudge = -1;
	dlm_table_unlock(h);
	while (waits(h, w) && (poll(p, 2, w->nudge < 0 ? 100 : -1) >= 0 || errno == EINTR)) {
		if (p[1].revents) {
			/* It is written just before `done` is set, under the table's lock. */
			(void)!read(w->nudge, &count, sizeof(count));
			dlm_table_lock(h);
			dlm_table_unlock(h);
		}
		if (dlm_handle_dispatch(h) < 0)
			break;
	}
}

static void remove_waiter(struct dlm_handle *h, struct dlm_waiter *w)
{
	struct dlm_waiter **at = &h->waiters;

	dlm_table_lock(h);
	while (*at && *at != w)
		at = &(*at)->next;
	if (*at)
		*at = w->next;
	if (h->spare_nudge < 0)
		h->spare_nudge = w->nudge;
	else
		drop_fd(&w->nudge);
	dlm_table_unlock(h);
	if (w->sleeps)
		sem_destroy(&w->woken);
}

struct wait {
	struct dlm_handle *h;
	struct dlm_waiter *w;
};

/* Also when the thread is cancelled: the waiter lies on its stack. */
static void end_wait(void *arg)
{
	const struct wait *c = arg;

	if (!c->w->done || c->w->sleeps || c->w->nudge >= 0)
		remove_waiter(c->h, c->w);
	(void)leave(c->h);
}

/* Without a callback thread, callbacks of other locks that come meanwhile are delivered from here. */
int dlm_handle_wait(struct dlm_handle *h, struct dlm_waiter *w)
{
	struct wait c = { h, w };

	enter(h);
	pthread_cleanup_push(end_wait, &c);
	if (w->sleeps) {
		while (sem_wait(&w->woken) < 0 && errno == EINTR)
			;
	} else {
		spin(h, w);
		if (waits(h, w))
			poll_and_deliver(h, w);
	}
	pthread_cleanup_pop(1);
	if (w->done)
		return 0;
	errno = EUNATCH;
	return -1;
}

int dlm_dispatch(int fd)
{
	struct dlm_handle *h = dlm_handle_of(fd);

	if (!h) {
		errno = EBADF;
		return -1;
	}
	return dlm_handle_dispatch(h) < 0 ? -1 : 0;
}

int dlm_ls_get_fd(dlm_lshandle_t ls)
{
	struct dlm_handle *h = ls;

	return h->fd;
}
