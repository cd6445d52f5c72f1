/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The callback thread; libdlm_lt, the library for programs without threads, has none. */
#include "libdlm_thread.h"

#ifdef DLM_THREADS

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "libdlm_api.h"

static void *run(void *arg)
{
	struct dlm_handle *h = arg;
	struct pollfd p[2] = { { .fd = h->fd, .events = POLLIN }, { .fd = h->stop_thread, .events = POLLIN } };

	while (h->has_thread) {
		if (poll(p, 2, -1) < 0 && errno != EINTR)
			break;
		if (!h->has_thread || dlm_handle_dispatch(h) != 0)
			break;
	}
	return NULL;
}

void dlm_thread_stop(struct dlm_handle *h)
{
	if (!atomic_exchange(&h->has_thread, false))
		return;
	dlm_wake(h->stop_thread);
	/* A routine may close its own handle. */
	if (pthread_equal(h->thread, pthread_self()))
		(void)pthread_detach(h->thread);
	else
		(void)pthread_join(h->thread, NULL);
}

/* 0 or an errno. */
static int start(struct dlm_handle *h)
{
	int r;

	if (h->stop_thread < 0)
		h->stop_thread = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (h->stop_thread < 0)
		return errno;
	h->has_thread = true;
	r = pthread_create(&h->thread, NULL, run, h);
	if (r)
		h->has_thread = false;
	return r;
}

int dlm_ls_pthread_init(dlm_lshandle_t ls)
{
	struct dlm_handle *h = ls;
	int r;

	if (!h) {
		errno = ENOTCONN;
		return -1;
	}
	h->unshared = false; /* the thread starts while the table is locked */
	dlm_table_lock(h);
	r = h->has_thread ? -1 : start(h);
	dlm_table_unlock(h);
	if (r)
		errno = r < 0 ? EEXIST : r;
	return r;
}

int dlm_pthread_init(void)
{
	struct dlm_handle *h = dlm_default(true);

	return h ? dlm_ls_pthread_init(h) : -1;
}

int dlm_pthread_cleanup(void)
{
	dlm_default_close();
	return 0;
}

/* ---- the simplest way to one lock ---- */

int lock_resource(const char *resource, int mode, int flags, int *lockid)
{
	struct dlm_lksb lksb;

	if (!resource || !lockid) {
		errno = EINVAL;
		return -1;
	}
	if (!dlm_default(false) && dlm_pthread_init() != 0 && errno != EEXIST)
		return -1;
	memset(&lksb, 0, sizeof(lksb));
	if (flags & LKF_CONVERT)
		lksb.sb_lkid = (uint32_t)*lockid;
	if (dlm_lock_wait((uint32_t)mode, &lksb, (uint32_t)flags, resource, (unsigned)strlen(resource), 0, NULL, NULL, NULL) <
		0)
		return -1;
	*lockid = (int)lksb.sb_lkid;
	if (lksb.sb_status) {
		errno = lksb.sb_status;
		return -1;
	}
	return 0;
}

int unlock_resource(int lockid)
{
	struct dlm_lksb lksb;

	memset(&lksb, 0, sizeof(lksb));
	if (dlm_unlock_wait((uint32_t)lockid, 0, &lksb) < 0)
		return -1;
	if (lksb.sb_status != EUNLOCK) {
		errno = lksb.sb_status;
		return -1;
	}
	return 0;
}

#else

void dlm_thread_stop(struct dlm_handle *h)
{
	(void)h;
}

#endif
