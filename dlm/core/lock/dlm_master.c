/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Operations at a resource's master, whoever owns the lock. */
#include <errno.h>
#include <string.h>

#include "dlm_lock.h"

/* ---- to the owner ---- */

/*
 * The owner learns the mode that its lock holds now, and acknowledges it. Until then the former mode blocks others, and the
 * conversion does not end. So the modes that owners have recorded are compatible at all times, and a recovery copies them.
 */
static void send_mode(struct dlm *d, struct dlm_space *sp, const struct dlm_lock *lk)
{
	struct dlm_msg m = { .type = DLM_MSG_MODE, .id = lk->id, .op = lk->op, .gr = lk->gr, .mode = DLM_IV };

	m.sbflags = (lk->sbflags | lk->said) & (DLM_S_DEMOTED | DLM_S_ALTMODE);
	if (m.sbflags & DLM_S_DEMOTED) {
		m.gr = DLM_NL;
		m.sbflags = DLM_S_DEMOTED;
	}
	dlm_peer_send(d, sp, lk->node, &m);
}

static void say_done(struct dlm *d, struct dlm_space *sp, const struct dlm_lock *lk, int status)
{
	struct dlm_msg m = { .type = DLM_MSG_DONE,
		.id = lk->id,
		.op = lk->op,
		.status = status,
		.gr = lk->gr,
		.mode = DLM_IV,
		.sbflags = lk->said };

	if (lk->old != DLM_IV) {
		send_mode(d, sp, lk);
		return;
	}
	if (lk->x)
		m.lvbseq = lk->x->lvbseq;
	if (!status && lk->read && lk->x) {
		m.bits = DLM_M_LVB;
		memcpy(m.lvb, lk->x->lvb, DLM_LVB_LEN);
	}
	dlm_peer_send(d, sp, lk->node, &m);
}

void dlm_master_done(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status)
{
	if (lk->node == d->self) {
		/* Its program has given it up already, and the unlock is on its way. */
		if (lk->pend != DLM_P_UNLOCK || status == DLM_EUNLOCK)
			dlm_owner_done(d, sp, lk, status);
		return;
	}
	lk->status = status;
	lk->said = lk->sbflags;
	lk->sbflags = 0;
	say_done(d, sp, lk, status);
	if (status == DLM_EUNLOCK || lk->gr == DLM_IV)
		dlm_lock_free(d, sp, lk);
}

void dlm_master_bast(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int mode)
{
	struct dlm_msg m = { .type = DLM_MSG_BLOCKS, .id = lk->id, .gr = lk->gr, .mode = (int8_t)mode };

	if (lk->node == d->self)
		dlm_owner_bast(d, lk, mode);
	else
		dlm_peer_send(d, sp, lk->node, &m);
}

/* ---- operations ---- */

void dlm_master_request(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;

	if (dlm_can_grant(d, lk, true, false) || dlm_take_alternative(d, lk, true)) {
		dlm_grant(d, lk);
		dlm_master_done(d, sp, lk, 0);
		/* It may block those that it has overtaken. */
		if (lk->flags & DLM_F_NOORDER)
			dlm_grant_pass(d, sp, r, false);
	} else if (lk->flags & DLM_F_NOQUEUE) {
		if (lk->flags & DLM_F_NOQUEUEBAST)
			dlm_tell_blockers(d, sp, r, lk, true);
		dlm_master_done(d, sp, lk, EAGAIN);
	} else {
		d->stats.queued++;
		dlm_queue_add(lk, DLM_WAITING, lk->flags & DLM_F_HEADQUE);
		dlm_tell_blockers(d, sp, r, lk, false);
	}
}

/* Back to what it had. */
static void revert(struct dlm_lock *lk)
{
	lk->rq = DLM_IV;
	if (lk->queue != DLM_GRANTED) {
		dlm_queue_del(lk);
		dlm_queue_add(lk, DLM_GRANTED, false);
	}
}

static void converted(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;

	dlm_grant(d, lk);
	dlm_master_done(d, sp, lk, 0);
	dlm_grant_pass(d, sp, r, false);
}

static void demote(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	if (lk->acks)
		lk->old = lk->gr;
	lk->gr = DLM_NL;
	lk->sbflags |= DLM_S_DEMOTED;
	dlm_tally_update(lk);
	if (lk->acks)
		send_mode(d, sp, lk);
}

void dlm_master_convert(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;
	bool deadlock;

	if (dlm_can_grant(d, lk, true, false)) {
		converted(d, sp, lk);
		return;
	}
	deadlock = !(lk->flags & DLM_F_NOQUEUE) && dlm_convert_deadlock(d, lk);
	if (deadlock && lk->flags & DLM_F_CONVDEADLK) {
		demote(d, sp, lk);
		dlm_grant_converts(d, sp, r);
		if (dlm_can_grant(d, lk, true, false)) {
			converted(d, sp, lk);
			return;
		}
	} else if (deadlock && !(lk->flags & DLM_F_NODLCKWT)) {
		revert(lk);
		dlm_master_done(d, sp, lk, EDEADLK);
		return;
	} else if (!deadlock && dlm_take_alternative(d, lk, true)) {
		converted(d, sp, lk);
		return;
	}
	if (lk->flags & DLM_F_NOQUEUE) {
		if (lk->flags & DLM_F_NOQUEUEBAST)
			dlm_tell_blockers(d, sp, r, lk, true);
		revert(lk);
		dlm_master_done(d, sp, lk, EAGAIN);
		return;
	}
	d->stats.queued++;
	dlm_queue_del(lk);
	dlm_queue_add(lk, DLM_CONVERT, lk->flags & DLM_F_HEADQUE);
	dlm_tell_blockers(d, sp, r, lk, false);
	if (deadlock && lk->flags & DLM_F_NODLCKWT && lk->bast) {
		lk->high = lk->rq;
		dlm_master_bast(d, sp, lk, lk->rq);
	}
}

void dlm_master_unlock(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;

	if (lk->gr >= DLM_PW)
		dlm_move_lvb(d, r, lk, lk->gr, DLM_NL);
	dlm_queue_del(lk);
	lk->gr = lk->rq = lk->old = DLM_IV;
	dlm_master_done(d, sp, lk, DLM_EUNLOCK);
	dlm_grant_pass(d, sp, r, false);
}

void dlm_master_cancel(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status)
{
	struct dlm_res *r = lk->res;

	if (lk->queue != DLM_WAITING && lk->queue != DLM_CONVERT)
		return; /* too late: it was granted */
	if (lk->queue == DLM_CONVERT)
		revert(lk);
	else
		dlm_queue_del(lk);
	dlm_master_done(d, sp, lk, status);
	dlm_grant_pass(d, sp, r, false);
}

/* ---- what owners on other nodes ask for ---- */

static void take(struct dlm *d, struct dlm_lock *lk, const struct dlm_msg *m)
{
	struct dlm_extra *x = NULL;

	lk->op = m->op;
	lk->status = 0;
	lk->said = 0;
	lk->acks = m->bits & DLM_M_ACKS;
	lk->read = false;
	lk->rq = m->mode;
	lk->bast = m->bits & DLM_M_BAST;
	lk->pid = m->pid;
	if (m->bits & DLM_M_LVB || m->xid)
		x = dlm_lock_extra(d, lk);
	if (!x)
		return;
	x->xid = m->xid;
	if (m->bits & DLM_M_LVB)
		memcpy(x->lvb, m->lvb, DLM_LVB_LEN);
}

static void redirect(struct dlm *d, struct dlm_space *sp, uint32_t to, const struct dlm_msg *m, uint32_t master)
{
	struct dlm_msg a = { .type = DLM_MSG_REDIRECT,
		.id = m->id,
		.op = m->op,
		.node = master,
		.gr = DLM_IV,
		.mode = DLM_IV,
		.len = m->len };

	memcpy(a.name, m->name, m->len);
	dlm_peer_send(d, sp, to, &a);
}

/* Where this node is master of the name; else the asker is told whom to ask. */
static struct dlm_res *mastered(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	uint32_t hash = dlm_hash(m->name, m->len), master = 0;
	struct dlm_res *r = dlm_res_find(sp, hash, m->name, m->len);

	if (r && r->master == d->self)
		return r;
	if (dlm_dir_node(sp, hash) == d->self)
		master = dlm_dir_lookup(d, sp, hash, m->name, m->len, from);
	redirect(d, sp, from, m, master);
	return NULL;
}

/* Its owner did not hear how that ended. Nor has it understood before that it is in somebody's way. */
static void say_again(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status)
{
	say_done(d, sp, lk, status);
	lk->high = DLM_IV;
	dlm_tally_update(lk);
	dlm_grant_pass(d, sp, lk->res, false);
}

static void on_request(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	struct dlm_lock *lk = dlm_copy_find(sp, from, m->id);
	struct dlm_res *r;

	if (lk && lk->op == m->op) {
		if (lk->queue == DLM_GRANTED)
			say_again(d, sp, lk, 0);
		else if (m->bits & DLM_M_ASKS)
			redirect(d, sp, from, m, d->self);
		return;
	}
	if (lk) {
		/* Its owner has ended it, and did not wait for our word: it has used the id again. */
		d->stats.ignored++;
		return;
	}
	r = m->mode == DLM_IV ? NULL : mastered(d, sp, from, m);
	if (!r)
		return;
	lk = dlm_lock_new(d, sp, r, from, m->id);
	if (!lk)
		return;
	lk->flags = m->flags;
	take(d, lk, m);
	dlm_master_request(d, sp, lk);
	lk = dlm_copy_find(sp, from, m->id);
	if (lk && lk->queue == DLM_WAITING && m->bits & DLM_M_ASKS)
		redirect(d, sp, from, m, d->self);
}

static void on_convert(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_msg *m)
{
	if (lk->op == m->op) {
		if (lk->queue == DLM_GRANTED)
			say_again(d, sp, lk, lk->status);
		else if (lk->old != DLM_IV)
			send_mode(d, sp, lk);
		return;
	}
	if (lk->queue != DLM_GRANTED || m->mode == DLM_IV) {
		d->stats.ignored++;
		return;
	}
	lk->flags = m->flags;
	take(d, lk, m);
	dlm_master_convert(d, sp, lk);
}

static void on_ack(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	if (lk->old == DLM_IV)
		return;
	lk->old = DLM_IV;
	dlm_tally_update(lk);
	if (lk->queue == DLM_GRANTED)
		say_again(d, sp, lk, lk->status);
	else
		dlm_grant_pass(d, sp, lk->res, false);
}

static void on_unlock(struct dlm *d, struct dlm_space *sp, uint32_t from, struct dlm_lock *lk, const struct dlm_msg *m)
{
	struct dlm_msg a = {
		.type = DLM_MSG_DONE, .id = m->id, .op = m->op, .status = DLM_EUNLOCK, .gr = DLM_IV, .mode = DLM_IV
	};

	if (!lk) {
		/* Done before, and our word was lost; or somebody else is master. */
		if (!(m->bits & DLM_M_ASKS) || mastered(d, sp, from, m))
			dlm_peer_send(d, sp, from, &a);
		return;
	}
	lk->flags = m->flags;
	take(d, lk, m);
	dlm_master_unlock(d, sp, lk);
}

void dlm_master_message(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	struct dlm_lock *lk = dlm_copy_find(sp, from, m->id);

	d->stats.remote++;
	if (m->type == DLM_MSG_REQUEST)
		on_request(d, sp, from, m);
	else if (m->type == DLM_MSG_UNLOCK)
		on_unlock(d, sp, from, lk, m);
	else if (!lk)
		d->stats.ignored++;
	else if (m->type == DLM_MSG_CONVERT)
		on_convert(d, sp, lk, m);
	else if (lk->op == m->op && m->type == DLM_MSG_ACK)
		on_ack(d, sp, lk);
	else if (lk->op == m->op)
		dlm_master_cancel(d, sp, lk, m->status);
}
