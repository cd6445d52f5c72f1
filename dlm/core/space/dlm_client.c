/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* This node's programs: their handles, their end, and what they leave behind. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_space.h"

static struct dlm_client *get(struct dlm *d, uint64_t id)
{
	struct dlm_client *c = dlm_client_find(d, id);

	if (c)
		return c;
	c = dlm_alloc(d, sizeof(*c));
	if (!c)
		return NULL;
	c->id = id;
	c->next = d->clients;
	d->clients = c;
	return c;
}

/* Also while this node joins the lock space anew, because it was away from the cluster: what is asked for then waits. */
bool dlm_client_is_open(const struct dlm_client *c)
{
	return c->sp && c->wants == DLM_WANTS_NOTHING;
}

void dlm_client_free(struct dlm *d, struct dlm_client *c)
{
	struct dlm_client **at = &d->clients;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	for (at = &d->outs; *at; at = &(*at)->out_next)
		if (*at == c) {
			*at = c->out_next;
			break;
		}
	if (d->last == c)
		d->last = NULL;
	clu_buf_free(&c->out);
	free(c);
}

/* ---- handles ---- */

/* As with a file that belongs to who made the lock space. */
static bool may_open(const struct dlm_space *sp, const struct dlm_call *q)
{
	unsigned shift = q->uid == sp->uid ? 6 : q->gid == sp->gid ? 3
								   : 0;

	return q->uid == 0 || (sp->mode >> shift & 6) == 6;
}

/* Once the leave is sent, a new lock would be dropped with the membership. A new handle waits for the next join. */
static bool takes_handles(const struct dlm_space *sp)
{
	return sp->local && sp->phase == DLM_RUNNING && !sp->leave_sent;
}

/* Force gives up orphans. It never takes a lock from a running program, which would go on relying on it. */
static bool is_busy(const struct dlm_space *sp, bool force)
{
	struct dlm_lock_count n = dlm_count_locks(sp);

	return n.owned || (n.orphans && !force);
}

static bool has_clients(const struct dlm *d, const struct dlm_space *sp)
{
	for (const struct dlm_client *c = d->clients; c; c = c->next)
		if (c->sp == sp && c->wants != DLM_WANTS_LEFT)
			return true;
	return false;
}

/* The client stops waiting for its lock space. One that nobody else uses is left again. */
static void withdraw(struct dlm *d, struct dlm_client *c)
{
	struct dlm_space *sp = c->sp;

	c->sp = NULL;
	c->wants = DLM_WANTS_NOTHING;
	/* The last count stays while handles or orphans are left: the leave would drop their locks. */
	if (sp->users == 1 && !sp->leave_sent && (has_clients(d, sp) || is_busy(sp, false)))
		return;
	if (sp->users && !--sp->users)
		dlm_space_leave(d, sp);
}

static void answer_open(struct dlm *d, struct dlm_space *sp, struct dlm_client *c)
{
	uint32_t base = 0;
	int error = dlm_slot_take(d, sp, c, &base);

	if (error && c->wants == DLM_WANTS_OPEN)
		withdraw(d, c);
	else if (error)
		c->sp = NULL;
	c->wants = DLM_WANTS_NOTHING;
	dlm_client_answer(d, c->id, error, base);
}

void dlm_clients_refuse(struct dlm *d, int error)
{
	for (struct dlm_client *c = d->clients; c; c = c->next)
		if (c->wants == DLM_WANTS_OPEN) {
			dlm_client_answer(d, c->id, error, 0);
			withdraw(d, c);
		}
}

struct dlm_lock_count dlm_count_locks(const struct dlm_space *sp)
{
	struct dlm_lock_count n = { 0, 0 };

	for (unsigned i = 0; i < sp->n_slots; i++)
		for (uint32_t k = 0; k < sp->slots[i].size; k++) {
			const struct dlm_lock *lk = sp->slots[i].lock[k];

			n.owned += lk && lk->u.client;
			n.orphans += lk && lk->orphan;
		}
	return n;
}

void dlm_clients_ready(struct dlm *d, struct dlm_space *sp)
{
	for (struct dlm_client *c = d->clients; c; c = c->next)
		if (c->sp == sp && c->wants == DLM_WANTS_OPEN && takes_handles(sp))
			answer_open(d, sp, c);
}

/* Whoever still had it open has nothing any more; who asked for the end hears that it has come. */
void dlm_clients_left(struct dlm *d, struct dlm_space *sp)
{
	for (struct dlm_client *c = d->clients; c; c = c->next)
		if (c->sp == sp && c->wants != DLM_WANTS_OPEN) {
			if (c->wants == DLM_WANTS_LEFT)
				dlm_client_answer(d, c->id, 0, 0);
			c->wants = DLM_WANTS_NOTHING;
			c->sp = NULL;
		}
}

static void call_new(struct dlm *d, struct dlm_client *c, const struct dlm_call *q, const char *name)
{
	struct dlm_space *sp = dlm_space_find(d, name);

	if (q->uid != 0) {
		dlm_client_answer(d, c->id, EPERM, 0);
		return;
	}
	if (sp && sp->users && q->flags & DLM_NEW_EXCL) {
		dlm_client_answer(d, c->id, EEXIST, 0);
		return;
	}
	if (!sp)
		sp = dlm_space_get(d, name);
	if (!sp) {
		dlm_client_answer(d, c->id, ENOSPC, 0);
		return;
	}
	if (!sp->users) {
		sp->uid = q->uid;
		sp->gid = q->gid;
		sp->mode = 0600;
	}
	if (q->mode)
		sp->mode = (uint32_t)q->mode & 0777;
	sp->users++;
	c->sp = sp;
	c->wants = DLM_WANTS_OPEN;
	if (takes_handles(sp))
		answer_open(d, sp, c);
	else
		dlm_space_join(d, sp);
}

static void call_open(struct dlm *d, struct dlm_client *c, const struct dlm_call *q, const char *name)
{
	struct dlm_space *sp = dlm_space_find(d, name);

	if (!sp || !sp->local || sp->leave_sent) {
		dlm_client_answer(d, c->id, ENOENT, 0);
	} else if (!may_open(sp, q)) {
		dlm_client_answer(d, c->id, EACCES, 0);
	} else {
		c->sp = sp;
		answer_open(d, sp, c);
	}
}

/* Users that have got their handle. Only those can be released. */
static unsigned settled_users(const struct dlm *d, const struct dlm_space *sp)
{
	unsigned n = sp->users;

	for (const struct dlm_client *c = d->clients; c && n; c = c->next)
		n -= c->sp == sp && c->wants == DLM_WANTS_OPEN;
	return n;
}

static void call_release(struct dlm *d, struct dlm_client *c, const struct dlm_call *q, const char *name)
{
	struct dlm_space *sp = dlm_space_find(d, name);
	/* Programs that died are still counted. While dlmd ends, one forced release stands for them all. */
	bool shared = sp && sp->users > 1 && !(d->shutdown && q->flags && !is_busy(sp, true));

	if (!sp || !settled_users(d, sp)) {
		dlm_client_answer(d, c->id, ENOENT, 0);
	} else if (q->uid != 0) {
		dlm_client_answer(d, c->id, EPERM, 0);
	} else if (shared && !(q->flags & DLM_RELEASE_ALL)) {
		sp->users--;
		dlm_client_answer(d, c->id, 0, 0);
	} else if ((shared && has_clients(d, sp)) || is_busy(sp, q->flags != 0)) {
		dlm_client_answer(d, c->id, EBUSY, 0);
	} else {
		/* Handles that are still open have no locks, and get none from now on. */
		for (unsigned i = 0; i < sp->n_slots; i++) {
			if (sp->slots[i].client)
				sp->slots[i].client->sp = NULL;
			sp->slots[i].client = NULL;
		}
		sp->users = 0;
		c->sp = sp;
		c->wants = DLM_WANTS_LEFT;
		dlm_space_leave(d, sp);
	}
}

/* ---- orphans ---- */

typedef void lock_fn(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t arg);

static void for_locks(struct dlm *d, struct dlm_space *sp, unsigned slot, lock_fn *fn, uint32_t arg)
{
	for (uint32_t i = 1; i < sp->slots[slot].size; i++)
		if (sp->slots[slot].lock[i])
			fn(d, sp, sp->slots[slot].lock[i], arg);
}

static void drop(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	lk->u.client = NULL;
	lk->orphan = false;
	dlm_owner_unlock(d, sp, lk, DLM_F_IVVALBLK);
}

static void purge_one(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t pid)
{
	if (lk->orphan && (!pid || lk->pid == pid))
		drop(d, sp, lk);
}

void dlm_purge_orphans(struct dlm *d, struct dlm_space *sp, uint32_t pid)
{
	for (unsigned i = 0; i < sp->n_slots; i++)
		for_locks(d, sp, i, purge_one, pid);
}

/* 0 with *ret, or an errno. EINPROGRESS: an orphan has an open operation, so only its master knows its mode. */
static int find_orphan(const struct dlm *d, struct dlm_space *sp, const struct dlm_call *q, struct dlm_lock **ret)
{
	struct dlm_res *r = dlm_res_find(sp, dlm_hash(q->name, q->len), q->name, q->len);
	int error = ENOENT;

	for (unsigned queue = DLM_GRANTED; r && !r->tossed && queue <= DLM_CONVERT; queue++)
		for (struct dlm_lock *lk = r->u.queue[queue]; lk; lk = dlm_next(r, lk)) {
			if (lk->node != d->self || !lk->orphan)
				continue;
			if (lk->pend != DLM_P_NONE) {
				error = EINPROGRESS;
			} else if (lk->gr == q->mode) {
				*ret = lk;
				return 0;
			} else if (error == ENOENT) {
				error = EAGAIN;
			}
		}
	return error;
}

static void adopt(struct dlm *d, struct dlm_client *c)
{
	struct dlm_call *q = &c->adoption;
	struct dlm_lock *lk = NULL;
	int error = c->sp ? find_orphan(d, c->sp, q, &lk) : ENOENT;

	if (error == EINPROGRESS) {
		d->adoptions = true;
		return;
	}
	if (lk) {
		lk->orphan = false;
		lk->u.client = c;
		lk->pid = c->pid;
		lk->flags = q->flags;
		lk->bast = q->value != 0;
		c->adopted = true;
	}
	q->op = 0;
	dlm_client_answer(d, c->id, error, lk ? lk->id : 0);
}

static void call_adopt(struct dlm *d, struct dlm_client *c, const struct dlm_call *q)
{
	c->adoption = *q;
	adopt(d, c);
}

void dlm_clients_adopt(struct dlm *d)
{
	if (!d->adoptions)
		return;
	d->adoptions = false;
	for (struct dlm_client *c = d->clients; c; c = c->next)
		if (c->adoption.op)
			adopt(d, c);
}

static void drop_of(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t slot)
{
	if (lk->u.client && lk->u.client->slot == slot)
		drop(d, sp, lk);
}

static void unlock_of(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t slot)
{
	if (lk->u.client && lk->u.client->slot == slot)
		dlm_owner_unlock(d, sp, lk, DLM_F_IVVALBLK);
}

/* The group delivers it exactly once, whatever happens to epochs and links. A repetition could hit younger orphans. */
static void send_purge(struct dlm *d, struct dlm_client *c, const struct dlm_call *q)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	if (!++d->next_query)
		d->next_query++;
	m.kind = HAWSER__DLM_KIND__DLM_PURGE;
	m.space = c->sp->name;
	m.nodeid = q->value;
	m.pid = q->pid;
	m.token = c->purge = d->next_query;
	dlm_send(d, &m);
}

void dlm_purge_message(struct dlm *d, uint32_t from, const Hawser__DlmMessage *m)
{
	struct dlm_space *sp = dlm_space_find(d, m->space);

	if (sp && m->nodeid == d->self)
		dlm_purge_orphans(d, sp, m->pid);
	for (struct dlm_client *c = d->clients; c && from == d->self; c = c->next)
		if (c->purge && c->purge == m->token) {
			c->purge = 0;
			dlm_client_answer(d, c->id, 0, 0);
		}
}

void dlm_purges_reset(struct dlm *d)
{
	for (struct dlm_client *c = d->clients; c; c = c->next)
		if (c->purge) {
			c->purge = 0;
			dlm_client_answer(d, c->id, EAGAIN, 0);
		}
}

/* A purge of the caller's own locks takes those of this handle, as in the kernel. Another handle would not learn of it. */
static void call_purge(struct dlm *d, struct dlm_client *c, const struct dlm_call *q)
{
	bool here = !q->value || q->value == d->self, own = here && (q->flags & DLM_PURGE_OWN || (q->pid && q->pid == c->pid));

	if (!here && dlm_ids_has(&c->sp->members, q->value)) {
		send_purge(d, c, q);
		return;
	}
	if (own)
		for (unsigned i = 0; i < c->sp->n_slots; i++)
			for_locks(d, c->sp, i, q->flags & DLM_PURGE_OWN ? unlock_of : drop_of, c->slot);
	else if (here)
		dlm_purge_orphans(d, c->sp, q->pid);
	dlm_client_answer(d, c->id, 0, own);
}

/* By its id alone: a lock of another handle. Its owner hears of it, the caller does not. */
static void call_by_id(struct dlm *d, struct dlm_client *c, const struct dlm_call *q)
{
	struct dlm_lock *lk = dlm_owner_find(c->sp, q->value);
	int error = !lk ? ENOENT : 0;

	if (lk && q->op == DLM_CALL_DEADLOCK)
		dlm_owner_cancel(d, c->sp, lk, EDEADLK);
	else if (lk && dlm_check_unlock_flags(q->flags) < 0)
		error = EINVAL;
	else if (lk && q->flags & DLM_F_CANCEL)
		dlm_owner_cancel(d, c->sp, lk, DLM_ECANCEL);
	else if (lk && lk->pend != DLM_P_NONE && !(q->flags & DLM_F_FORCEUNLOCK))
		error = EBUSY;
	else if (lk)
		dlm_owner_unlock(d, c->sp, lk, q->flags);
	dlm_client_answer(d, c->id, error, 0);
}

void dlm_client_call(struct dlm *d, uint64_t id, const void *data, size_t len)
{
	struct dlm_client *c = get(d, id);
	struct dlm_call q;
	char name[DLM_NAME_MAX + 1] = "";

	if (!c)
		return;
	if (len != sizeof(q)) {
		dlm_client_answer(d, id, EINVAL, 0);
		return;
	}
	memcpy(&q, data, sizeof(q));
	c->pid = q.caller_pid;
	c->uid = q.uid;
	if (q.len > DLM_NAME_MAX) {
		dlm_client_answer(d, id, EINVAL, 0);
		return;
	}
	memcpy(name, q.name, q.len);
	switch ((enum dlm_call_op)q.op) {
	case DLM_CALL_VERSION:
		dlm_client_answer(d, id, 0, 0);
		return;
	case DLM_CALL_NEW:
	case DLM_CALL_OPEN:
	case DLM_CALL_RELEASE:
		if (c->sp || !q.len || strlen(name) != q.len || strchr(name, '/'))
			dlm_client_answer(d, id, EINVAL, 0);
		else if (d->shutdown && q.op == DLM_CALL_NEW)
			dlm_client_answer(d, id, ESHUTDOWN, 0);
		else if (q.op == DLM_CALL_NEW)
			call_new(d, c, &q, name);
		else if (q.op == DLM_CALL_OPEN)
			call_open(d, c, &q, name);
		else
			call_release(d, c, &q, name);
		return;
	case DLM_CALL_ADOPT:
	case DLM_CALL_PURGE:
	case DLM_CALL_UNLOCK:
	case DLM_CALL_DEADLOCK:
		if (!dlm_client_is_open(c))
			dlm_client_answer(d, id, ENOENT, 0);
		else if (q.op == DLM_CALL_ADOPT)
			call_adopt(d, c, &q);
		else if (q.op == DLM_CALL_PURGE)
			call_purge(d, c, &q);
		else
			call_by_id(d, c, &q);
		return;
	}
	dlm_client_answer(d, id, EINVAL, 0);
}

/* ---- their end ---- */

static void leave_behind(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t arg)
{
	if (lk->flags & DLM_F_PERSISTENT && lk->gr != DLM_IV && lk->pend != DLM_P_UNLOCK) {
		lk->u.client = NULL;
		lk->orphan = true;
		dlm_owner_cancel(d, sp, lk, DLM_ECANCEL);
	} else {
		drop(d, sp, lk);
	}
}

static void leave_if_of(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t slot)
{
	/* It may have been adopted by another handle, or be an orphan already. */
	if (lk->u.client && lk->u.client->slot == slot)
		leave_behind(d, sp, lk, 0);
}

void dlm_client_gone(struct dlm *d, uint64_t id)
{
	struct dlm_client *c = dlm_client_find(d, id);
	struct dlm_space *sp = c ? c->sp : NULL;

	if (!c)
		return;
	if (c->wants == DLM_WANTS_OPEN) {
		withdraw(d, c);
	} else if (dlm_client_is_open(c)) {
		for_locks(d, sp, c->slot, leave_if_of, c->slot);
		for (unsigned i = 0; i < sp->n_slots && c->adopted; i++)
			for_locks(d, sp, i, leave_if_of, c->slot);
		sp->slots[c->slot].client = NULL;
		if (!sp->slots[c->slot].used)
			dlm_slot_clear(&sp->slots[c->slot]);
	}
	dlm_client_free(d, c);
}
