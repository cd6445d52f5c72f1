/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What this node's programs ask for, until the master has said how it ended. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_lock.h"

/* Programs reuse lock ids at once, so only the number tells an answer to this operation from one to an earlier lock. */
static void begin(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, enum dlm_pend what)
{
	if (lk->pend == DLM_P_NONE)
		dlm_pending_add(sp, lk);
	lk->pend = (uint8_t)what;
	if (++d->last_op == lk->op) /* the counter has wrapped */
		d->last_op++;
	lk->op = d->last_op;
	lk->cancel = 0;
	lk->told = lk->read = false;
	lk->had = lk->gr;
}

/* ---- to the program ---- */

static void fail(struct dlm *d, struct dlm_client *c, uint32_t id, int status, int mode)
{
	struct dlm_callback cb = { .id = id, .kind = DLM_CB_DONE, .status = status, .mode = (int8_t)mode };

	dlm_client_callback(d, c, &cb);
}

void dlm_owner_bast(struct dlm *d, struct dlm_lock *lk, int mode)
{
	struct dlm_callback cb = { .id = lk->id, .kind = DLM_CB_BLOCKS, .mode = (int8_t)mode };

	if (lk->u.client && lk->bast)
		dlm_client_callback(d, lk->u.client, &cb);
}

void dlm_owner_done(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status)
{
	struct dlm_callback cb = {
		.id = lk->id, .kind = DLM_CB_DONE, .status = status, .mode = lk->gr, .sbflags = lk->sbflags
	};
	bool ended = status == DLM_EUNLOCK || lk->gr == DLM_IV;

	if (ended)
		cb.mode = DLM_IV;
	/* A new lock gets zeros where nothing was written yet; a conversion leaves the program's own bytes alone. */
	if (!status && lk->flags & DLM_F_VALBLK && lk->x && (lk->read || lk->pend == DLM_P_REQUEST)) {
		cb.has_lvb = 1;
		memcpy(cb.lvb, lk->x->lvb, DLM_LVB_LEN);
	}
	if (lk->sbflags & DLM_S_DEMOTED)
		lk->fresh = false; /* others could write while the lock was lowered to NL */
	if (!status && lk->read)
		lk->fresh = !(lk->sbflags & DLM_S_VALNOTVALID);
	else if (!status && lk->flags & DLM_F_IVVALBLK && lk->had >= DLM_PW)
		lk->fresh = false;
	else if (!status)
		lk->fresh = lk->writes || (lk->fresh && lk->had > DLM_CR && lk->gr > DLM_CR);
	lk->sbflags = 0;
	dlm_pending_del(sp, lk);
	if (lk->u.client)
		dlm_client_callback(d, lk->u.client, &cb);
	if (ended)
		dlm_lock_free(d, sp, lk);
}

/* ---- requests ---- */

static void take(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_request *q)
{
	bool timed = q->flags & DLM_F_TIMEOUT && q->timeout_cs;
	struct dlm_extra *x = NULL;

	lk->flags = q->flags;
	lk->rq = q->mode;
	lk->writes = false;
	lk->bast = q->bast != 0;
	/* The value block is about to change. Whether it has is known only when the conversion ends. */
	if (q->flags & (DLM_F_VALBLK | DLM_F_IVVALBLK) && dlm_lvb_move(lk->gr, q->mode) == DLM_LVB_WRITE)
		lk->fresh = false;
	if (q->flags & DLM_F_VALBLK || timed || q->xid)
		x = dlm_lock_extra(d, lk);
	if (!x)
		return;
	x->xid = q->xid;
	lk->writes = q->flags & DLM_F_VALBLK && q->op == DLM_REQ_CONVERT && dlm_lvb_move(lk->gr, q->mode) == DLM_LVB_WRITE;
	if (lk->writes)
		memcpy(x->lvb, q->lvb, DLM_LVB_LEN);
	if (timed) {
		x->due_ms = d->now_ms + q->timeout_cs * 10ull;
		if (x->due_ms < sp->due_ms)
			sp->due_ms = x->due_ms;
	}
}

static void request(struct dlm *d, struct dlm_client *c, const struct dlm_request *q)
{
	struct dlm_space *sp = c->sp;
	struct dlm_res *r;
	struct dlm_lock *lk;

	if (q->id / DLM_IDS_PER_CLIENT != c->slot || !(q->id % DLM_IDS_PER_CLIENT) || q->len > DLM_NAME_MAX ||
		dlm_owner_find(sp, q->id) || dlm_check_lock_flags(q->flags, q->mode, DLM_IV) < 0) {
		fail(d, c, q->id, EINVAL, DLM_IV);
		return;
	}
	if (!dlm_slot_admits(d, c, q->id)) {
		fail(d, c, q->id, ENOLCK, DLM_IV);
		return;
	}
	r = dlm_res_get(d, sp, q->name, q->len);
	lk = r ? dlm_lock_new(d, sp, r, d->self, q->id) : NULL;
	if (!lk || !dlm_slot_add(d, sp, lk))
		return;
	lk->u.client = c;
	lk->pid = c->pid;
	take(d, sp, lk, q);
	dlm_queue_add(lk, DLM_LOOKUP, false);
	begin(d, sp, lk, DLM_P_REQUEST);
	dlm_route_send(d, sp, lk);
}

static void convert(struct dlm *d, struct dlm_client *c, const struct dlm_request *q)
{
	struct dlm_lock *lk = dlm_owner_find(c->sp, q->id);

	if (!lk || lk->u.client != c) {
		fail(d, c, q->id, ENOENT, DLM_IV);
	} else if (lk->pend != DLM_P_NONE) {
		fail(d, c, q->id, EBUSY, lk->gr);
	} else if (dlm_check_lock_flags(q->flags, q->mode, lk->gr) < 0) {
		fail(d, c, q->id, EINVAL, lk->gr);
	} else {
		take(d, c->sp, lk, q);
		begin(d, c->sp, lk, DLM_P_CONVERT);
		lk->sent = false;
		dlm_route_send(d, c->sp, lk);
	}
}

void dlm_owner_unlock(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t flags)
{
	lk->flags &= ~(DLM_F_VALBLK | DLM_F_IVVALBLK);
	/* What is granted only now, behind its program's back, has written nothing. */
	if (lk->gr >= DLM_PW)
		lk->flags |= flags & (DLM_F_VALBLK | DLM_F_IVVALBLK);
	if (lk->pend == DLM_P_UNLOCK)
		return;
	if (lk->pend == DLM_P_REQUEST && !lk->sent) {
		dlm_owner_done(d, sp, lk, DLM_EUNLOCK); /* no master has heard of it */
		return;
	}
	begin(d, sp, lk, DLM_P_UNLOCK);
	dlm_route_send(d, sp, lk);
}

void dlm_owner_cancel(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status)
{
	if ((lk->pend != DLM_P_REQUEST && lk->pend != DLM_P_CONVERT) || lk->cancel)
		return;
	if (!lk->sent) {
		lk->rq = DLM_IV;
		dlm_owner_done(d, sp, lk, status);
		return;
	}
	lk->cancel = status;
	/* Else it goes behind the operation when that is said again. */
	if (dlm_space_runs(d, sp))
		dlm_route_cancel(d, sp, lk);
}

static void unlock(struct dlm *d, struct dlm_client *c, const struct dlm_request *q)
{
	struct dlm_lock *lk = dlm_owner_find(c->sp, q->id);
	struct dlm_extra *x;

	/* Its end has crossed this on the way, and is all that the program will hear: the id may be in use again. */
	if (!lk && q->flags & (DLM_F_CANCEL | DLM_F_FORCEUNLOCK))
		return;
	if (!lk || lk->u.client != c) {
		fail(d, c, q->id, ENOENT, DLM_IV);
	} else if (dlm_check_unlock_flags(q->flags) < 0) {
		fail(d, c, q->id, EINVAL, lk->gr);
	} else if (q->flags & DLM_F_CANCEL) {
		dlm_owner_cancel(d, c->sp, lk, DLM_ECANCEL);
	} else {
		x = q->flags & DLM_F_VALBLK && lk->gr >= DLM_PW ? dlm_lock_extra(d, lk) : NULL;
		if (x)
			memcpy(x->lvb, q->lvb, DLM_LVB_LEN);
		dlm_owner_unlock(d, c->sp, lk, q->flags);
	}
}

void dlm_owner_requests(struct dlm *d, uint64_t client, const void *data, size_t len)
{
	struct dlm_client *c = dlm_client_find(d, client);
	const char *p = data;

	if (!c || c->wants != DLM_WANTS_NOTHING) {
		d->stats.ignored++;
		return;
	}
	for (; len >= sizeof(struct dlm_request) && !d->error; len -= sizeof(struct dlm_request)) {
		struct dlm_request q;

		memcpy(&q, p, sizeof(q));
		p += sizeof(q);
		d->stats.requests++;
		if (!c->sp) /* this node has left the lock space */
			fail(d, c, q.id, ENOENT, DLM_IV);
		else if (q.op == DLM_REQ_LOCK)
			request(d, c, &q);
		else if (q.op == DLM_REQ_CONVERT)
			convert(d, c, &q);
		else if (q.op == DLM_REQ_UNLOCK)
			unlock(d, c, &q);
		else
			fail(d, c, q.id, EINVAL, DLM_IV);
	}
}

static void check_deadline(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	if (!lk->x)
		return;
	if (lk->x->due_ms <= d->now_ms) {
		lk->x->due_ms = CLU_NEVER;
		dlm_owner_cancel(d, sp, lk, ETIMEDOUT);
	} else if (lk->x->due_ms < sp->due_ms) {
		sp->due_ms = lk->x->due_ms;
	}
}

/* Requests with a time limit: what is late ends as if it were cancelled. */
void dlm_owner_timers(struct dlm *d, struct dlm_space *sp)
{
	if (d->now_ms < sp->due_ms)
		return;
	sp->due_ms = CLU_NEVER;
	dlm_pending_each(d, sp, check_deadline);
}
