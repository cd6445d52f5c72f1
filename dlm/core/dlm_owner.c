/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What this node's programs ask for, until the master has said how it ended. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_priv.h"

/* ---- operations that have not ended ---- */

void dlm_pending_add(struct dlm_space *sp, struct dlm_lock *lk)
{
	if (!sp->pending) {
		lk->pnext = lk->pprev = sp->pending = lk;
		return;
	}
	lk->pnext = sp->pending;
	lk->pprev = sp->pending->pprev;
	lk->pprev->pnext = lk->pnext->pprev = lk;
}

void dlm_pending_del(struct dlm_space *sp, struct dlm_lock *lk)
{
	if (lk->pnext == lk) {
		sp->pending = NULL;
	} else {
		lk->pnext->pprev = lk->pprev;
		lk->pprev->pnext = lk->pnext;
		if (sp->pending == lk)
			sp->pending = lk->pnext;
	}
	lk->pend = DLM_P_NONE;
	lk->cancel = 0;
	if (lk->x)
		lk->x->due_ms = CLU_NEVER;
}

static void begin(struct dlm_space *sp, struct dlm_lock *lk, enum dlm_pend what)
{
	if (lk->pend == DLM_P_NONE)
		dlm_pending_add(sp, lk);
	lk->pend = (uint8_t)what;
	lk->op++;
	lk->cancel = 0;
	lk->told = lk->read = false;
	lk->had = lk->gr;
}

struct dlm_lock *dlm_owner_find(struct dlm_space *sp, uint32_t id)
{
	unsigned slot = id / DLM_IDS_PER_CLIENT, at = id % DLM_IDS_PER_CLIENT;

	return slot < sp->n_slots && at < sp->slots[slot].size ? sp->slots[slot].lock[at] : NULL;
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
	if (lk->u.client && !CLU_PLANTED(DLM_CALLBACK_LOST))
		dlm_client_callback(d, lk->u.client, &cb);
	if (ended)
		dlm_lock_free(d, sp, lk);
}

/* ---- to the master ---- */

static void say(struct dlm *d, struct dlm_space *sp, const struct dlm_lock *lk, uint32_t to, bool asks)
{
	static const uint8_t types[] = {
		[DLM_P_REQUEST] = DLM_MSG_REQUEST, [DLM_P_CONVERT] = DLM_MSG_CONVERT, [DLM_P_UNLOCK] = DLM_MSG_UNLOCK
	};
	struct dlm_msg m = { .type = types[lk->pend],
		.id = lk->id,
		.op = lk->op,
		.flags = lk->flags,
		.gr = lk->gr,
		.mode = lk->rq,
		.pid = lk->pid };

	m.bits = (uint8_t)((lk->bast ? DLM_M_BAST : 0u) | (asks ? DLM_M_ASKS : 0u));
	if (lk->pend == DLM_P_REQUEST || asks) {
		m.len = lk->res->len;
		memcpy(m.name, lk->res->name, m.len);
	}
	if (lk->x) {
		m.xid = lk->x->xid;
		if (lk->flags & DLM_F_VALBLK) {
			m.bits |= DLM_M_LVB;
			memcpy(m.lvb, lk->x->lvb, DLM_LVB_LEN);
		}
	}
	dlm_peer_send(d, sp, to, &m);
}

static void say_cancel(struct dlm *d, struct dlm_space *sp, const struct dlm_lock *lk)
{
	struct dlm_msg m = {
		.type = DLM_MSG_CANCEL, .id = lk->id, .op = lk->op, .status = lk->cancel, .gr = DLM_IV, .mode = DLM_IV
	};

	if (lk->res->master && lk->res->master != d->self)
		dlm_peer_send(d, sp, lk->res->master, &m);
}

/* This node is the master as well. lk may be gone behind this. */
static void carry_out(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	uint32_t id = lk->id, op = lk->op;
	int cancel = lk->cancel;

	lk->sent = lk->told = true;
	switch ((enum dlm_pend)lk->pend) {
	case DLM_P_REQUEST:
		dlm_queue_del(lk);
		dlm_master_request(d, sp, lk);
		break;
	case DLM_P_CONVERT:
		dlm_master_convert(d, sp, lk);
		break;
	case DLM_P_UNLOCK:
		dlm_master_unlock(d, sp, lk);
		return;
	case DLM_P_NONE:
		return;
	}
	lk = cancel ? dlm_owner_find(sp, id) : NULL;
	if (lk && lk->op == op && lk->pend != DLM_P_NONE)
		dlm_master_cancel(d, sp, lk, cancel);
}

/* A lock that another node masters stands here where it stands there. */
static void mirror(struct dlm_lock *lk)
{
	enum dlm_queue q = lk->pend == DLM_P_REQUEST   ? DLM_WAITING
			   : lk->pend == DLM_P_CONVERT ? DLM_CONVERT
						       : (enum dlm_queue)lk->queue;

	if (lk->queue == q)
		return;
	dlm_queue_del(lk);
	dlm_queue_add(lk, q, false);
}

/*
 * A node can become master while its requests are still on their way back from the former master. Those requests
 * stand in the waiting queue (see mirror()) although no lock blocks them, so no unlock would move that queue.
 */
static void grant_if_master(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	if (r->master == d->self)
		dlm_grant_pass(d, sp, r, false);
}

void dlm_owner_send(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;
	uint32_t dir;

	if (!dlm_space_runs(d, sp))
		return;
	if (!r->master) {
		if (r->asked || r->removing)
			return;
		dir = dlm_dir_node(sp, r->hash);
		if (dir != d->self) {
			r->asked = lk->sent = lk->told = true;
			say(d, sp, lk, dir, true);
			return;
		}
		r->master = dlm_dir_lookup(d, sp, r->hash, r->name, r->len, d->self);
		if (!r->master)
			return;
		grant_if_master(d, sp, r);
	}
	if (r->master == d->self) {
		if (!r->removing)
			carry_out(d, sp, lk);
		return;
	}
	lk->sent = lk->told = true;
	mirror(lk);
	say(d, sp, lk, r->master, false);
	if (lk->cancel)
		say_cancel(d, sp, lk);
}

void dlm_owner_push(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	struct dlm_lock *lk = r->tossed ? NULL : r->u.queue[DLM_LOOKUP], *next;

	for (; lk; lk = next) {
		next = dlm_next(r, lk);
		dlm_owner_send(d, sp, lk);
	}
}

/* ---- requests ---- */

static bool set_id(struct dlm *d, struct dlm_space *sp, struct dlm_client *c, struct dlm_lock *lk)
{
	struct dlm_slot *s = &sp->slots[c->slot];
	uint32_t at = lk->id % DLM_IDS_PER_CLIENT, size = s->size ? s->size : 16;
	struct dlm_lock **table;

	while (size <= at)
		size *= 2;
	if (size > s->size) {
		table = dlm_alloc(d, size * sizeof(struct dlm_lock *));
		if (!table)
			return false;
		if (s->size)
			memcpy(table, s->lock, s->size * sizeof(struct dlm_lock *));
		free(s->lock);
		s->lock = table;
		s->size = size;
	}
	s->lock[at] = lk;
	s->used++;
	sp->n_locks++;
	return true;
}

static void take(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_request *q)
{
	bool timed = q->flags & DLM_F_TIMEOUT && q->timeout_cs;
	struct dlm_extra *x = NULL;

	lk->flags = q->flags;
	lk->rq = q->mode;
	lk->writes = false;
	lk->bast = q->bast != 0;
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
	r = dlm_res_get(d, sp, q->name, q->len);
	lk = r ? dlm_lock_new(d, sp, r, d->self, q->id) : NULL;
	if (!lk || !set_id(d, sp, c, lk))
		return;
	lk->u.client = c;
	lk->pid = c->pid;
	take(d, sp, lk, q);
	dlm_queue_add(lk, DLM_LOOKUP, false);
	begin(sp, lk, DLM_P_REQUEST);
	dlm_owner_send(d, sp, lk);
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
		begin(c->sp, lk, DLM_P_CONVERT);
		lk->sent = false;
		dlm_owner_send(d, c->sp, lk);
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
	begin(sp, lk, DLM_P_UNLOCK);
	dlm_owner_send(d, sp, lk);
}

void dlm_owner_cancel_again(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	if (lk->res->master == d->self)
		dlm_master_cancel(d, sp, lk, lk->cancel);
	else
		say_cancel(d, sp, lk);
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
		dlm_owner_cancel_again(d, sp, lk);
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

	if (!c || !dlm_client_is_open(c)) {
		d->stats.ignored++;
		return;
	}
	for (; len >= sizeof(struct dlm_request) && !d->error; len -= sizeof(struct dlm_request)) {
		struct dlm_request q;

		memcpy(&q, p, sizeof(q));
		p += sizeof(q);
		d->stats.requests++;
		if (q.op == DLM_REQ_LOCK)
			request(d, c, &q);
		else if (q.op == DLM_REQ_CONVERT)
			convert(d, c, &q);
		else if (q.op == DLM_REQ_UNLOCK)
			unlock(d, c, &q);
		else
			fail(d, c, q.id, EINVAL, DLM_IV);
	}
}

/* Requests with a time limit: what is late ends as if it were cancelled. */
void dlm_owner_timers(struct dlm *d, struct dlm_space *sp)
{
	struct dlm_lock *lk, *next;
	uint64_t due = CLU_NEVER;
	bool again = true;

	if (d->now_ms < sp->due_ms)
		return;
	while (again) {
		again = false;
		due = CLU_NEVER;
		for (lk = sp->pending; lk && !again; lk = next) {
			next = lk->pnext == sp->pending ? NULL : lk->pnext;
			if (!lk->x || lk->x->due_ms == CLU_NEVER)
				continue;
			if (lk->x->due_ms > d->now_ms) {
				due = lk->x->due_ms < due ? lk->x->due_ms : due;
				continue;
			}
			lk->x->due_ms = CLU_NEVER;
			/* Its end may end others: the list is another one then. */
			dlm_owner_cancel(d, sp, lk, ETIMEDOUT);
			again = true;
		}
	}
	sp->due_ms = due;
}

/* ---- what the master says ---- */

#define MAX_BOUNCES 256

/* The directory and a master disagree while a name changes hands. If that lasts, a recovery rebuilds the directory. */
static void bounced(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t from)
{
	struct dlm_extra *x = dlm_lock_extra(d, lk);

	if (!x || ++x->bounces != MAX_BOUNCES)
		return;
	clu_out_note(d->out, CLU_WARNING, "dlm.directory", sp->name, "", "",
		"the directory names a master that does not have the resource: the directory is rebuilt", "nodeid=%u", from);
	dlm_peer_again(d, from);
}

static void on_redirect(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	struct dlm_res *r = dlm_res_find(sp, dlm_hash(m->name, m->len), m->name, m->len);
	struct dlm_lock *lk = dlm_owner_find(sp, m->id);

	if (!r)
		return;
	if (r->asked || r->master == from) {
		r->asked = false;
		r->master = m->node;
	}
	if (lk && lk->res == r && lk->op == m->op && lk->pend != DLM_P_NONE) {
		if (!m->node)
			bounced(d, sp, lk, from);
		if (m->node == from) {
			mirror(lk);
			if (lk->cancel)
				say_cancel(d, sp, lk);
		} else if (lk->queue != DLM_LOOKUP) {
			dlm_queue_del(lk);
			dlm_queue_add(lk, DLM_LOOKUP, true);
		}
	}
	grant_if_master(d, sp, r);
	dlm_owner_push(d, sp, r);
}

static void ended(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_msg *m)
{
	lk->gr = m->gr;
	lk->rq = DLM_IV;
	lk->sbflags = m->sbflags;
	lk->read = m->bits & DLM_M_LVB;
	if (lk->read && lk->x)
		memcpy(lk->x->lvb, m->lvb, DLM_LVB_LEN);
	if (m->lvbseq && lk->x)
		lk->x->lvbseq = m->lvbseq;
	if (lk->gr != DLM_IV && lk->queue != DLM_GRANTED) {
		dlm_queue_del(lk);
		dlm_queue_add(lk, DLM_GRANTED, false);
	}
	dlm_owner_done(d, sp, lk, m->status);
}

static void on_done(struct dlm *d, struct dlm_space *sp, uint32_t from, struct dlm_lock *lk, const struct dlm_msg *m)
{
	struct dlm_res *r = lk->res;
	bool learnt = r->asked && lk->queue == DLM_LOOKUP; /* the directory node is master itself */

	if (learnt) {
		r->asked = false;
		r->master = from;
	}
	if (lk->op == m->op && lk->pend != DLM_P_NONE)
		ended(d, sp, lk, m);
	else
		d->stats.ignored++;
	if (learnt)
		dlm_owner_push(d, sp, r);
	grant_if_master(d, sp, r);
}

void dlm_owner_message(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	struct dlm_lock *lk = dlm_owner_find(sp, m->id);

	if (m->type == DLM_MSG_REDIRECT)
		on_redirect(d, sp, from, m);
	else if (!lk)
		d->stats.ignored++;
	else if (m->type == DLM_MSG_DONE)
		on_done(d, sp, from, lk, m);
	else
		dlm_owner_bast(d, lk, m->mode);
}
