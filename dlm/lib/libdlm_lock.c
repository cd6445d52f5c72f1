/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Lock and unlock calls. What can be refused is refused by the call itself; the rest comes in a callback. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "dlm_handle.h"
#include "libdlm_api.h"

#define TIMEOUT_MAX_CS 0xffffffffu

static int fail(int error)
{
	errno = error;
	return -1;
}

/*
 * With threads a call that has waited returns 0 whatever the status: programs look at sb_status.
 * Without threads the status is the call's own result.
 */
static int result_of(const struct dlm_lksb *lksb)
{
#ifdef DLM_THREADS
	(void)lksb;
	return 0;
#else
	return lksb->sb_status == 0 || lksb->sb_status == EUNLOCK ? 0 : fail(lksb->sb_status);
#endif
}

static int wait_for(struct dlm_handle *h, struct dlm_waiter *waiter)
{
	return dlm_handle_wait(h, waiter) < 0 ? -1 : result_of(waiter->lksb);
}

static int call(struct dlm_handle *h, const struct dlm_call *q)
{
	struct dlm_answer a;
	int r;

	dlm_table_lock(h);
	r = dlm_handle_call(h, q, &a);
	dlm_table_unlock(h);
	return r;
}

/* What a lock call says, beside the mode. */
struct wish {
	struct dlm_lksb *lksb;
	uint32_t flags;
	const void *name;
	unsigned len;
	void (*ast)(void *);
	void (*bast)(void *);
	void *arg;
	uint64_t xid, timeout;
};

static void remember(struct dlm_entry *e, const struct wish *w)
{
	e->lksb = w->lksb;
	e->ast = w->ast;
	e->bast = w->bast;
	e->arg = w->arg;
	e->flags = w->flags;
	e->sync = w->flags & LKF_WAIT;
}

/* An orphan of this node becomes ours; no callback comes. */
static int adopt(struct dlm_handle *h, uint32_t mode, const struct wish *w)
{
	struct dlm_call q = { .op = DLM_CALL_ADOPT,
		.flags = w->flags & DLM_F_ALL & ~DLM_F_ORPHAN,
		.mode = (int32_t)mode,
		.len = w->len,
		.value = w->bast != NULL };
	struct dlm_answer a;
	struct dlm_entry *e;

	if (w->len)
		memcpy(q.name, w->name, w->len);
	dlm_table_lock(h);
	e = dlm_entry_new(h);
	if (e && dlm_handle_call(h, &q, &a) < 0) {
		dlm_entry_free(h, e);
		e = NULL;
	}
	if (e) {
		dlm_entry_adopt(h, e, a.value);
		remember(e, w);
		e->state = DLM_E_IDLE;
		e->mode = (int8_t)mode;
		w->lksb->sb_lkid = a.value;
		w->lksb->sb_status = 0;
	}
	dlm_table_unlock(h);
	return e ? 0 : -1;
}

static int post_lock(struct dlm_handle *h, struct dlm_entry *e, uint32_t mode, const struct wish *w)
{
	struct dlm_request q = { .id = e->id,
		.op = w->flags & DLM_F_CONVERT ? DLM_REQ_CONVERT : DLM_REQ_LOCK,
		.flags = w->flags & DLM_F_ALL,
		.mode = (int8_t)mode,
		.len = (uint8_t)w->len,
		.bast = w->bast != NULL,
		.xid = w->xid,
		.timeout_cs = w->timeout > TIMEOUT_MAX_CS ? TIMEOUT_MAX_CS : (uint32_t)w->timeout };

	if (w->len)
		memcpy(q.name, w->name, w->len);
	if (w->flags & DLM_F_VALBLK && w->lksb->sb_lvbptr)
		memcpy(q.lvb, w->lksb->sb_lvbptr, DLM_LVB_LEN);
	return dlm_handle_post(h, &q);
}

static int lock(struct dlm_handle *h, uint32_t mode, struct wish *w)
{
	bool convert = w->flags & DLM_F_CONVERT, sync = w->flags & LKF_WAIT;
	struct dlm_waiter waiter;
	struct dlm_entry *e, before;
	int r;

	if (!h)
		return fail(ENOTCONN);
	if (!w->lksb || w->len > DLM_RESNAME_MAXLEN || mode > LKM_EXMODE || (w->flags & LKF_VALBLK && !w->lksb->sb_lvbptr) ||
		(!w->ast && !sync) || (convert && !w->lksb->sb_lkid) || (w->len && !w->name && !convert))
		return fail(EINVAL);
	if (convert)
		w->len = 0;
	if (w->flags & DLM_F_ORPHAN && !convert)
		return adopt(h, mode, w);
	if (!convert && atomic_load(&h->shm->throttled) && atomic_load(&h->shm->more))
		return fail(ENOLCK);
	dlm_table_lock(h);
	e = convert ? dlm_entry_find(h, w->lksb->sb_lkid) : dlm_entry_new(h);
	if (!e || e->purged) {
		r = convert ? fail(ENOENT) : -1;
	} else if (e->state == DLM_E_PENDING) {
		r = fail(EBUSY);
	} else if (dlm_check_lock_flags(w->flags & ~LKF_WAIT, (int)mode, convert ? e->mode : DLM_IV) < 0) {
		r = fail(EINVAL);
		if (!convert)
			dlm_entry_free(h, e);
	} else {
		before = *e;
		remember(e, w);
		if (!convert)
			e->mode = DLM_IV;
		e->state = DLM_E_PENDING;
		w->lksb->sb_status = EINPROG;
		w->lksb->sb_flags = 0;
		w->lksb->sb_lkid = e->id;
		r = post_lock(h, e, mode, w);
		if (r < 0) {
			*e = before;
			if (!convert)
				dlm_entry_free(h, e);
		} else if (sync) {
			dlm_waiter_add(h, &waiter, e);
		}
	}
	dlm_table_unlock(h);
	return r == 0 && sync ? wait_for(h, &waiter) : r;
}

int dlm_ls_lock(dlm_lshandle_t ls, uint32_t mode, struct dlm_lksb *lksb, uint32_t flags, const void *name,
	unsigned int namelen, uint32_t parent, void (*ast)(void *), void *astarg, void (*bast)(void *), void *range)
{
	struct wish w = {
		.lksb = lksb, .flags = flags, .name = name, .len = namelen, .ast = ast, .bast = bast, .arg = astarg
	};

	(void)parent;
	return range ? fail(ENOSYS) : lock(ls, mode, &w);
}

int dlm_ls_lockx(dlm_lshandle_t ls, uint32_t mode, struct dlm_lksb *lksb, uint32_t flags, const void *name,
	unsigned int namelen, uint32_t parent, void (*ast)(void *), void *astarg, void (*bast)(void *), uint64_t *xid,
	uint64_t *timeout)
{
	struct wish w = { .lksb = lksb,
		.flags = flags,
		.name = name,
		.len = namelen,
		.ast = ast,
		.bast = bast,
		.arg = astarg,
		.xid = xid ? *xid : 0,
		.timeout = timeout ? *timeout : 0 };

	(void)parent;
	return lock(ls, mode, &w);
}

/* ---- unlock ---- */

/* Another handle's lock, known by its id alone. */
static int unlock_foreign(struct dlm_handle *h, uint32_t lkid, uint32_t flags, struct dlm_lksb *lksb)
{
	struct dlm_call q = { .op = DLM_CALL_UNLOCK, .flags = flags & DLM_F_ALL, .value = lkid };

	if (call(h, &q) < 0)
		return -1;
	lksb->sb_status = flags & LKF_CANCEL ? ECANCEL : EUNLOCK;
	return 0;
}

static int post_unlock(struct dlm_handle *h, struct dlm_entry *e, uint32_t flags, struct dlm_lksb *lksb, void *arg)
{
	struct dlm_request q = { .id = e->id, .op = DLM_REQ_UNLOCK, .flags = flags & DLM_F_ALL, .mode = DLM_IV };
	bool idle = e->state == DLM_E_IDLE;

	/* Whoever was last given a value block to write writes it now, unless he says otherwise. */
	if ((flags | e->flags) & LKF_VALBLK && lksb->sb_lvbptr) {
		q.flags |= LKF_VALBLK;
		memcpy(q.lvb, lksb->sb_lvbptr, DLM_LVB_LEN);
	}
	if (flags & LKF_CANCEL)
		q.flags = LKF_CANCEL;
	else if (idle)
		q.flags &= ~(uint32_t)LKF_FORCEUNLOCK; /* nothing can cross it on the way: if the lock is gone that is an error */
	else
		q.flags |= LKF_FORCEUNLOCK; /* as in the kernel, a plain unlock removes a lock that waits */
	if (dlm_handle_post(h, &q) < 0)
		return -1;
	if (flags & LKF_CANCEL && idle)
		return 0; /* there is nothing to cancel, and nobody will say so */
	e->lksb = lksb;
	/* A request that waits has no routine, also when another thread cancels it without waiting. */
	e->sync = flags & LKF_WAIT || (!idle && e->sync && flags & LKF_CANCEL);
	e->ending = e->ending || !(flags & LKF_CANCEL);
	if (arg)
		e->arg = arg;
	e->state = DLM_E_PENDING;
	if (flags & LKF_WAIT || !e->sync)
		lksb->sb_status = EINPROG;
	return 0;
}

int dlm_ls_unlock(dlm_lshandle_t ls, uint32_t lkid, uint32_t flags, struct dlm_lksb *lksb, void *astarg)
{
	struct dlm_handle *h = ls;
	struct dlm_waiter waiter;
	struct dlm_entry *e;
	bool waits;
	int r = 0;

	if (!h)
		return fail(ENOTCONN);
	if (!lksb || !lkid || dlm_check_unlock_flags(flags & ~LKF_WAIT) < 0 || (flags & LKF_VALBLK && !lksb->sb_lvbptr))
		return fail(EINVAL);
	dlm_table_lock(h);
	e = dlm_entry_find(h, lkid);
	if (e && e->purged)
		r = fail(ENOENT);
	else if (e && e->ending && !(flags & (LKF_CANCEL | LKF_FORCEUNLOCK)))
		r = fail(EBUSY);
	else if (e)
		r = post_unlock(h, e, flags, lksb, astarg);
	waits = e && r == 0 && flags & LKF_WAIT && e->state == DLM_E_PENDING;
	if (waits)
		dlm_waiter_add(h, &waiter, e);
	dlm_table_unlock(h);
	if (!e)
		r = unlock_foreign(h, lkid, flags, lksb);
	if (waits)
		return wait_for(h, &waiter);
	return r == 0 && flags & LKF_WAIT ? result_of(lksb) : r;
}

int dlm_ls_deadlock_cancel(dlm_lshandle_t ls, uint32_t lkid, uint32_t flags)
{
	struct dlm_call q = { .op = DLM_CALL_DEADLOCK, .flags = flags, .value = lkid };

	return ls ? call(ls, &q) : fail(ENOTCONN);
}

int dlm_ls_purge(dlm_lshandle_t ls, int nodeid, int pid)
{
	struct dlm_call q = { .op = DLM_CALL_PURGE, .value = (uint32_t)nodeid, .pid = (uint32_t)pid };
	struct dlm_answer a;
	int r;

	if (!ls)
		return fail(ENOTCONN);
	q.flags = pid == getpid() ? DLM_PURGE_OWN : 0;
	dlm_table_lock(ls);
	r = dlm_handle_call(ls, &q, &a);
	if (r == 0 && a.value)
		dlm_entries_purge(ls);
	dlm_table_unlock(ls);
	return r;
}

/* ---- calls that wait ---- */

int dlm_ls_lock_wait(dlm_lshandle_t ls, uint32_t mode, struct dlm_lksb *lksb, uint32_t flags, const void *name,
	unsigned int namelen, uint32_t parent, void *bastarg, void (*bast)(void *), void *range)
{
	return dlm_ls_lock(ls, mode, lksb, flags | LKF_WAIT, name, namelen, parent, NULL, bastarg, bast, range);
}

int dlm_ls_unlock_wait(dlm_lshandle_t ls, uint32_t lkid, uint32_t flags, struct dlm_lksb *lksb)
{
	return dlm_ls_unlock(ls, lkid, flags | LKF_WAIT, lksb, NULL);
}
