/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Callbacks: from the ring to the program's routines. */
#include <errno.h>
#include <poll.h>
#include <string.h>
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

void dlm_handle_known(struct dlm_handle *h, bool known)
{
	struct dlm_handle **at = &handles;

	pthread_mutex_lock(&handles_lock);
	if (known) {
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

static bool take(struct dlm_handle *h, struct dlm_callback *ret)
{
	struct dlm_ring_side *s = &h->shm->cb;
	uint32_t head;
	bool got;

	pthread_mutex_lock(&h->reading);
	got = dlm_ring_filled(s) != 0;
	if (got) {
		head = atomic_load_explicit(&s->head, memory_order_relaxed);
		*ret = h->shm->callback[head % DLM_RING_CALLBACKS];
		atomic_store(&s->head, head + 1);
	}
	pthread_mutex_unlock(&h->reading);
	return got;
}

static void completed(struct dlm_handle *h, struct dlm_entry *e, const struct dlm_callback *cb)
{
	struct dlm_lksb *k = e->lksb;

	if (!cb->status && cb->has_lvb && k->sb_lvbptr && dlm_lvb_move(e->mode, cb->mode) != DLM_LVB_WRITE)
		memcpy(k->sb_lvbptr, cb->lvb, DLM_LVB_LEN);
	k->sb_flags = (char)cb->sbflags;
	k->sb_lkid = e->id;
	/* Last: whoever waits looks at it. */
	__atomic_store_n(&k->sb_status, cb->status, __ATOMIC_RELEASE);
	e->mode = cb->mode;
	e->state = DLM_E_IDLE;
	if (e->sync)
		pthread_cond_broadcast(&h->completed);
}

static void deliver(struct dlm_handle *h, const struct dlm_callback *cb)
{
	struct dlm_entry *e;
	void (*routine)(void *) = NULL;
	void *arg = NULL;

	pthread_mutex_lock(&h->lock);
	e = dlm_entry_find(h, cb->id);
	if (e && cb->kind == DLM_CB_DONE) {
		arg = e->arg;
		routine = e->sync ? NULL : e->ast;
		completed(h, e, cb);
		if (cb->mode == DLM_IV)
			dlm_entry_free(h, e);
	} else if (e && !dlm_compatible(e->mode, cb->mode)) {
		/* Else it has been given up already. */
		arg = e->arg;
		routine = e->bast;
	}
	pthread_mutex_unlock(&h->lock);
	if (routine)
		routine(arg);
}

/* ---- all that wait ---- */

static bool daemon_gone(struct dlm_handle *h)
{
	struct pollfd p = { .fd = h->socket, .events = 0 };

	/* An answer to a call may stand there; only its end is meant. */
	if (!h->dead && poll(&p, 1, 0) > 0 && p.revents & (POLLHUP | POLLERR)) {
		pthread_mutex_lock(&h->lock);
		h->dead = true;
		pthread_cond_broadcast(&h->completed);
		pthread_mutex_unlock(&h->lock);
	}
	return h->dead;
}

static void ask_for_more(struct dlm_handle *h)
{
	uint64_t one = 1;

	if (atomic_load(&h->shm->more))
		(void)!write(h->wake_daemon, &one, sizeof(one));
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
	struct dlm_callback cb;
	uint64_t count;
	bool any = false, gone;

	enter(h);
	do {
		while (!h->closing && take(h, &cb)) {
			any = true;
			deliver(h, &cb);
		}
		(void)!read(h->wake_us, &count, sizeof(count));
		ask_for_more(h);
	} while (!h->closing && dlm_ring_sleep(&h->shm->cb));
	gone = !any && daemon_gone(h);
	if (!leave(h))
		return 1;
	if (gone)
		errno = EUNATCH;
	return gone ? -1 : 0;
}

static bool in_progress(struct dlm_lksb *k)
{
	return __atomic_load_n(&k->sb_status, __ATOMIC_ACQUIRE) == EINPROG;
}

/* Callbacks of other locks that come meanwhile are delivered from here. */
int dlm_handle_wait(struct dlm_handle *h, struct dlm_lksb *k)
{
	struct pollfd p = { .fd = h->fd, .events = POLLIN };
	struct dlm_callback cb;
	uint64_t until = clu_spin_now() + DLM_POLL_NS, one = 1;

	enter(h);
	/* We look ourselves: dlmd need not wake us. */
	atomic_store(&h->shm->cb.awake, 1);
	while (in_progress(k) && !h->closing) {
		if (take(h, &cb))
			deliver(h, &cb);
		else if (atomic_load(&h->shm->deferred) || (!dlm_ring_soon(&h->shm->cb) && !clu_spin(until)))
			break;
	}
	if (dlm_ring_sleep(&h->shm->cb))
		(void)!write(h->wake_us, &one, sizeof(one));
	while (in_progress(k) && !h->closing) {
		if (poll(&p, 1, -1) < 0 && errno != EINTR)
			break;
		if (dlm_handle_dispatch(h) < 0)
			break;
	}
	if (leave(h) && !in_progress(k))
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
