/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Lock spaces: join, open, leave; and the one that calls without a lock space use. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "dlm_handle.h"
#include "libdlm_api.h"
#include "libdlm_thread.h"

#define CALL_MS 10000
#define DEFAULT_SPACE "default"

/* What the kernel's lock manager says of itself since its value blocks are right. */
#define VERSION_MAJOR 6
#define VERSION_MINOR 0
#define VERSION_PATCH 2

void dlm_library_version(uint32_t *maj, uint32_t *min, uint32_t *patch)
{
	*maj = VERSION_MAJOR;
	*min = VERSION_MINOR;
	*patch = VERSION_PATCH;
}

int dlm_kernel_version(uint32_t *maj, uint32_t *min, uint32_t *patch)
{
	struct dlm_call q = { .op = DLM_CALL_VERSION };
	struct dlm_answer a;

	if (dlm_link_once(&q, CALL_MS, &a) < 0)
		return -1;
	dlm_library_version(maj, min, patch);
	return 0;
}

static int name_call(struct dlm_call *q, enum dlm_call_op op, const char *name)
{
	size_t len = name ? strlen(name) : 0;

	*q = (struct dlm_call){ .op = op, .len = (uint32_t)len };
	if (!len || len > DLM_LOCKSPACE_LEN) {
		errno = EINVAL;
		return -1;
	}
	memcpy(q->name, name, len);
	return 0;
}

static dlm_lshandle_t opened(const struct dlm_call *q, int wait_ms)
{
	struct dlm_handle *h = dlm_handle_open(q, wait_ms);

	if (h)
		dlm_handle_known(h, true);
	return h;
}

/* It waits until the node is a member and the lock space runs: that may take a fencing. */
dlm_lshandle_t dlm_new_lockspace(const char *name, mode_t mode, uint32_t flags)
{
	struct dlm_call q;

	if (name_call(&q, DLM_CALL_NEW, name) < 0)
		return NULL;
	q.flags = flags;
	q.mode = (int32_t)mode;
	return opened(&q, -1);
}

dlm_lshandle_t dlm_create_lockspace(const char *name, mode_t mode)
{
	return dlm_new_lockspace(name, mode, 0);
}

dlm_lshandle_t dlm_open_lockspace(const char *name)
{
	struct dlm_call q;

	return name_call(&q, DLM_CALL_OPEN, name) < 0 ? NULL : opened(&q, CALL_MS);
}

int dlm_close_lockspace(dlm_lshandle_t ls)
{
	struct dlm_handle *h = ls;

	if (!h) {
		errno = ENOTCONN;
		return -1;
	}
	dlm_thread_stop(h);
	dlm_handle_known(h, false);
	dlm_handle_hang_up(h);
	if (__atomic_load_n(&h->depth, __ATOMIC_ACQUIRE))
		h->closing = true;
	else
		dlm_handle_free(h);
	return 0;
}

int dlm_release_lockspace(const char *name, dlm_lshandle_t ls, int force)
{
	struct dlm_call q;
	struct dlm_answer a;

	if (name_call(&q, DLM_CALL_RELEASE, name) < 0)
		return -1;
	q.flags = force ? DLM_RELEASE_FORCE : 0;
	if (ls)
		(void)dlm_close_lockspace(ls);
	/* Others may still have locks: then this node stays in the lock space. That is an error only for who insists. */
	return dlm_link_once(&q, -1, &a) < 0 && (errno != EBUSY || force) ? -1 : 0;
}

/* ---- the lock space "default" ---- */

static struct dlm_handle *default_space;
static pthread_mutex_t default_lock = PTHREAD_MUTEX_INITIALIZER;

struct dlm_handle *dlm_default(bool make)
{
	pthread_mutex_lock(&default_lock);
	if (!default_space && make)
		default_space = dlm_open_lockspace(DEFAULT_SPACE);
	if (!default_space && make)
		default_space = dlm_create_lockspace(DEFAULT_SPACE, 0600);
	pthread_mutex_unlock(&default_lock);
	return default_space;
}

void dlm_default_close(void)
{
	pthread_mutex_lock(&default_lock);
	if (default_space)
		(void)dlm_close_lockspace(default_space);
	default_space = NULL;
	pthread_mutex_unlock(&default_lock);
}

int dlm_lock(uint32_t mode, struct dlm_lksb *lksb, uint32_t flags, const void *name, unsigned int namelen, uint32_t parent,
	void (*ast)(void *), void *astarg, void (*bast)(void *), void *range)
{
	struct dlm_handle *h = dlm_default(true);

	return h ? dlm_ls_lock(h, mode, lksb, flags, name, namelen, parent, ast, astarg, bast, range) : -1;
}

int dlm_lock_wait(uint32_t mode, struct dlm_lksb *lksb, uint32_t flags, const void *name, unsigned int namelen,
	uint32_t parent, void *bastarg, void (*bast)(void *), void *range)
{
	struct dlm_handle *h = dlm_default(true);

	return h ? dlm_ls_lock_wait(h, mode, lksb, flags, name, namelen, parent, bastarg, bast, range) : -1;
}

int dlm_unlock(uint32_t lkid, uint32_t flags, struct dlm_lksb *lksb, void *astarg)
{
	return dlm_ls_unlock(dlm_default(false), lkid, flags, lksb, astarg);
}

int dlm_unlock_wait(uint32_t lkid, uint32_t flags, struct dlm_lksb *lksb)
{
	return dlm_ls_unlock_wait(dlm_default(false), lkid, flags, lksb);
}

int dlm_get_fd(void)
{
	struct dlm_handle *h = dlm_default(true);

	return h ? h->fd : -1;
}
