/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Recovery of a lock space after its members have changed.
 *
 *   stopped     each member says a word when it has quorum and nobody has to be fenced any more
 *   rebuilding  masters tell the directory nodes what they have; who has locks whose master is gone tells them to the
 *               new one, which is the directory node; each member says a word when it has heard that from all others
 *   running     values and modes are settled, what has no answer yet is said again, and what became free is granted
 *
 * A further change at any point begins anew with a new epoch. Nothing is lost by that: masters keep their queues, and
 * owners keep what they have asked for until it is answered.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dlm_space.h"

static void to_queue(struct dlm_lock *lk, enum dlm_queue q)
{
	if (lk->queue == q)
		return;
	dlm_queue_del(lk);
	dlm_queue_add(lk, q, false);
}

static void say_word(struct dlm *d, struct dlm_space *sp)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	m.kind = HAWSER__DLM_KIND__DLM_WORD;
	m.space = sp->name;
	m.epoch = sp->epoch;
	m.phase = (uint32_t)sp->phase;
	dlm_send(d, &m);
	sp->word_sent = true;
}

static bool heard_all(const struct dlm *d, const struct dlm_space *sp)
{
	for (unsigned i = 0; i < sp->members.n; i++)
		if (sp->members.id[i] != d->self && !dlm_ids_has(&sp->ends, sp->members.id[i]))
			return false;
	return true;
}

void dlm_recover_progress(struct dlm *d)
{
	char buf[256];
	bool opened = dlm_gate(d) && !d->open;

	d->open = dlm_gate(d);
	if (!d->admitted)
		return;
	for (struct dlm_space *sp = d->spaces; sp; sp = sp->next) {
		if (!sp->local) {
			dlm_space_join(d, sp);
			continue;
		}
		if (sp->phase == DLM_RUNNING && opened)
			dlm_recover_resume(d, sp);
		if (sp->word_sent)
			continue;
		if (sp->phase == DLM_STOPPED ? !dlm_recover_waits(d, sp, buf, sizeof(buf))
					     : sp->phase == DLM_REBUILD && heard_all(d, sp))
			say_word(d, sp);
	}
}

/* ---- rebuilding ---- */

static bool is_gone(const struct dlm_space *sp, uint32_t nodeid)
{
	return !dlm_ids_has(&sp->members, nodeid) || dlm_ids_has(&sp->gone, nodeid);
}

static void purge_gone(struct dlm *d, struct dlm_space *sp)
{
	for (uint32_t i = 0; i < sp->copies_size; i++) {
		struct dlm_lock *lk = sp->copies[i], *next;

		for (; lk; lk = next) {
			next = lk->u.hnext;
			/* What a recovery that was broken off has gathered is told once more. */
			if (!is_gone(sp, lk->node) && !lk->res->rebuilt)
				continue;
			lk->res->again = true;
			/* It may have been about to write. */
			if (lk->gr >= DLM_PW && (lk->flags & DLM_F_VALBLK || lk->res->lvb) && !lk->res->rebuilt)
				lk->res->invalidate = true;
			dlm_lock_free(d, sp, lk);
		}
	}
}

/* A conversion down that was sent may have been carried out, and others may hold what it has freed. */
static void settle_pending(struct dlm_lock *lk)
{
	lk->told = false;
	if (lk->pend == DLM_P_CONVERT && lk->sent && dlm_is_down(lk->gr, lk->rq)) {
		lk->gr = lk->rq;
		lk->fresh = lk->fresh || (lk->writes && !(lk->flags & DLM_F_IVVALBLK));
	}
}

static void tell_lock(struct dlm *d, struct dlm_space *sp, const struct dlm_lock *lk, uint32_t to)
{
	const struct dlm_res *r = lk->res;
	struct dlm_msg m = { .type = DLM_MSG_LOCK,
		.id = lk->id,
		.op = lk->pend ? lk->op - 1 : lk->op,
		.flags = lk->flags,
		.gr = lk->gr,
		.mode = DLM_IV,
		.pid = lk->pid,
		.len = r->len };

	memcpy(m.name, r->name, r->len);
	m.bits = (uint8_t)((lk->bast ? DLM_M_BAST : 0u) | (lk->fresh ? DLM_M_FRESH : 0u));
	if (lk->x) {
		m.xid = lk->x->xid;
		if (lk->flags & DLM_F_VALBLK) {
			m.bits |= DLM_M_LVB;
			m.lvbseq = lk->x->lvbseq;
			memcpy(m.lvb, lk->x->lvb, DLM_LVB_LEN);
		}
	}
	dlm_peer_send(d, sp, to, &m);
}

/*
 * The node that had this resource's operations has them no more. Unlocks have ended, new requests wait in the lookup queue,
 * and every other lock is granted in the mode that its owner has recorded. The resource may be unused afterwards.
 */
static void recall(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	for (unsigned q = DLM_GRANTED; q < DLM_LOOKUP; q++)
		for (struct dlm_lock *lk = r->tossed ? NULL : r->u.queue[q], *next; lk; lk = next) {
			next = dlm_next(r, lk);
			if (lk->node != d->self) {
				dlm_lock_free(d, sp, lk);
			} else if (lk->pend == DLM_P_UNLOCK) {
				dlm_owner_done(d, sp, lk, DLM_EUNLOCK);
			} else {
				settle_pending(lk);
				lk->sent = lk->sent && lk->gr != DLM_IV;
				to_queue(lk, lk->gr == DLM_IV ? DLM_LOOKUP : DLM_GRANTED);
			}
		}
	r->master = 0;
	r->asked = r->draining = r->rebuilt = r->moved = false;
}

/* The directory node becomes master of what is granted. Without a granted lock the resource has no master. */
static void remaster(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	recall(d, sp, r);
	if (r->tossed || !r->u.queue[DLM_GRANTED])
		return;
	r->master = dlm_dir_node(sp, r->hash);
	r->rebuilt = r->master == d->self;
	r->moved = !r->rebuilt;
	for (struct dlm_lock *lk = r->u.queue[DLM_GRANTED]; lk && r->moved; lk = dlm_next(r, lk))
		tell_lock(d, sp, lk, r->master);
}

static void tell_name(struct dlm *d, struct dlm_space *sp, const struct dlm_res *r)
{
	struct dlm_msg m = { .type = DLM_MSG_NAME, .gr = DLM_IV, .mode = DLM_IV, .len = r->len };
	uint32_t dir = dlm_dir_node(sp, r->hash);

	memcpy(m.name, r->name, r->len);
	if (dir != d->self)
		dlm_peer_send(d, sp, dir, &m);
}

static void rebuild_res(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	r->draining = false; /* the successor was named by the former directory */
	dlm_tally_drop(r);
	if (dlm_res_unused(r) && (r->master != d->self || r->rebuilt)) {
		dlm_res_free(sp, r);
		return;
	}
	if (r->rebuilt || r->moved || (r->master && r->master != d->self && is_gone(sp, r->master)))
		remaster(d, sp, r);
	else if (r->master == d->self)
		tell_name(d, sp, r);
	if (dlm_res_unused(r) && r->master != d->self)
		dlm_res_free(sp, r);
}

void dlm_recover_rebuild(struct dlm *d, struct dlm_space *sp)
{
	struct dlm_msg end = { .type = DLM_MSG_END, .gr = DLM_IV, .mode = DLM_IV };

	d->stats.recoveries++;
	dlm_dir_clear(sp);
	purge_gone(d, sp);
	for (uint32_t i = 0; i < sp->res_size; i++) {
		struct dlm_res *r = sp->res[i], *next;

		for (; r; r = next) {
			next = r->hnext;
			rebuild_res(d, sp, r);
		}
	}
	for (unsigned i = 0; i < sp->members.n; i++)
		dlm_peer_send(d, sp, sp->members.id[i], &end);
	dlm_peer_release(d, sp);
}

static void on_lock(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	struct dlm_res *r = dlm_res_get(d, sp, m->name, m->len);
	struct dlm_lock *lk;
	struct dlm_extra *x;

	if (!r || dlm_copy_find(sp, from, m->id))
		return;
	/* Our own requests may have gone to a node that was master before the lost one. */
	if (r->master != d->self)
		recall(d, sp, r);
	lk = dlm_lock_new(d, sp, r, from, m->id);
	if (!lk)
		return;
	r->master = d->self;
	r->rebuilt = true;
	lk->op = m->op;
	lk->gr = m->gr;
	lk->flags = m->flags;
	lk->pid = m->pid;
	lk->bast = m->bits & DLM_M_BAST;
	lk->fresh = m->bits & DLM_M_FRESH;
	dlm_queue_add(lk, DLM_GRANTED, false);
	x = m->bits & DLM_M_LVB || m->xid ? dlm_lock_extra(d, lk) : NULL;
	if (!x)
		return;
	x->xid = m->xid;
	x->lvbseq = m->lvbseq;
	if (m->bits & DLM_M_LVB)
		memcpy(x->lvb, m->lvb, DLM_LVB_LEN);
}

void dlm_recover_message(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	if (m->type == DLM_MSG_NAME)
		(void)dlm_dir_lookup(d, sp, dlm_hash(m->name, m->len), m->name, m->len, from);
	else if (m->type == DLM_MSG_LOCK)
		on_lock(d, sp, from, m);
	else
		(void)dlm_ids_add(&sp->ends, from);
}

/* ---- running again ---- */

static bool knows(const struct dlm_lock *lk)
{
	return lk->fresh && lk->gr > DLM_CR;
}

/*
 * The value block as its readers and writers have seen it last. Only who holds more than CR knows that nobody has
 * written since.
 */
static void settle_lvb(struct dlm *d, struct dlm_res *r)
{
	const struct dlm_lock *best = NULL;

	for (const struct dlm_lock *lk = r->u.queue[DLM_GRANTED]; lk; lk = dlm_next(r, lk)) {
		if (!lk->x || !(lk->flags & DLM_F_VALBLK))
			continue;
		if (!best || knows(lk) > knows(best) || (knows(lk) == knows(best) && lk->x->lvbseq > best->x->lvbseq))
			best = lk;
	}
	if (!r->lvb)
		r->lvb = dlm_alloc(d, sizeof(*r->lvb));
	if (!r->lvb)
		return;
	r->lvb->invalid = !best || !knows(best);
	if (best) {
		memcpy(r->lvb->bytes, best->x->lvb, DLM_LVB_LEN);
		r->lvb->seq = best->x->lvbseq;
	}
	r->invalidate = false;
}

static void finish_res(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	if (r->tossed || r->master != d->self) {
		/* A resource without locks keeps its value block for a while, and the next lock would read it. */
		if (r->invalidate && r->lvb)
			r->lvb->invalid = true;
		r->rebuilt = r->moved = r->again = r->invalidate = false;
		return;
	}
	if (r->rebuilt)
		settle_lvb(d, r);
	if (r->invalidate && !r->lvb)
		r->lvb = dlm_alloc(d, sizeof(*r->lvb));
	if (r->invalidate && r->lvb)
		r->lvb->invalid = true;
	r->rebuilt = r->moved = r->again = r->invalidate = false;
	/* A blocking callback may have been lost, also one for a lock that converts or blocks nobody just now. */
	for (unsigned q = DLM_GRANTED; q <= DLM_CONVERT; q++)
		for (struct dlm_lock *lk = r->u.queue[q]; lk; lk = dlm_next(r, lk))
			lk->high = DLM_IV;
}

/* Not part of finish_res(): a recovery that began with quorum may end without. */
static void grant_what_is_free(struct dlm *d, struct dlm_space *sp)
{
	for (uint32_t i = 0; i < sp->res_size; i++)
		for (struct dlm_res *r = sp->res[i]; r; r = r->hnext)
			if (!r->tossed && r->master == d->self && (r->u.queue[DLM_CONVERT] || r->u.queue[DLM_WAITING]))
				dlm_grant_pass(d, sp, r, true);
}

static void resend(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	if (!lk->told)
		dlm_route_send(d, sp, lk);
	else if (lk->cancel)
		dlm_route_cancel(d, sp, lk);
}

void dlm_recover_resume(struct dlm *d, struct dlm_space *sp)
{
	grant_what_is_free(d, sp);
	dlm_peer_release(d, sp);
	dlm_pending_each(d, sp, resend);
}

void dlm_recover_run(struct dlm *d, struct dlm_space *sp)
{
	for (uint32_t i = 0; i < sp->res_size; i++)
		for (struct dlm_res *r = sp->res[i]; r; r = r->hnext)
			finish_res(d, sp, r);
	/* What other masters were told before may be lost: they know it by its number if it is not. */
	for (struct dlm_lock *lk = sp->pending; lk; lk = lk->pnext == sp->pending ? NULL : lk->pnext)
		if (lk->res->master != d->self || lk->queue == DLM_LOOKUP)
			lk->told = false;
	if (dlm_space_runs(d, sp))
		dlm_recover_resume(d, sp);
	dlm_clients_ready(d, sp);
}

void dlm_recover_forget(struct dlm *d, struct dlm_space *sp)
{
	dlm_dir_clear(sp);
	for (uint32_t i = 0; i < sp->res_size; i++) {
		struct dlm_res *r = sp->res[i], *next;

		for (; r; r = next) {
			next = r->hnext;
			dlm_tally_drop(r);
			recall(d, sp, r);
			free(r->lvb);
			r->lvb = NULL;
			if (dlm_res_unused(r))
				dlm_res_free(sp, r);
		}
	}
}
