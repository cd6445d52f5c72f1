/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The rules of a master: who is granted what, when, and who is told to be in the way. */
#include <string.h>

#include "dlm_lock.h"

#define MANY_HOLDERS 64u /* from so many on, a blocking callback that all have had is not repeated */

/* Does every mode in the mask allow this one beside it? */
static bool allow(unsigned mask, int mode)
{
	for (int m = 0; m < DLM_NMODES && mask >> m; m++)
		if (mask >> m & 1 && !dlm_compatible(m, mode))
			return false;
	return true;
}

/* now: the first look at it, before it is queued. recover: the first pass after a recovery, when the order is lost. */
bool dlm_can_grant(struct dlm *d, const struct dlm_lock *lk, bool now, bool recover)
{
	bool convert = lk->gr != DLM_IV;
	const struct dlm_lock *converting = lk->res->u.queue[DLM_CONVERT], *waiting = lk->res->u.queue[DLM_WAITING];

	if (lk->flags & DLM_F_EXPEDITE && !convert)
		return true;
	if (!allow(dlm_tally_held_by_others(d, lk), lk->rq))
		return false;
	if (convert && recover)
		return true;
	if (now && convert)
		return !(lk->flags & DLM_F_QUECVT) || !converting;
	if (lk->flags & DLM_F_NOORDER)
		return true;
	if (convert)
		return converting == lk;
	return !converting && (now ? !waiting : waiting == lk);
}

bool dlm_take_alternative(struct dlm *d, struct dlm_lock *lk, bool now)
{
	int8_t asked = lk->rq;

	lk->rq = (int8_t)dlm_alternative(lk->flags, asked);
	if (lk->rq != DLM_IV && dlm_can_grant(d, lk, now, false)) {
		lk->sbflags |= DLM_S_ALTMODE;
		return true;
	}
	lk->rq = asked;
	return false;
}

/* A conversion ahead of lk waits for the mode that lk holds. */
bool dlm_convert_deadlock(struct dlm *d, const struct dlm_lock *lk)
{
	const struct dlm_res *r = lk->res;
	const struct dlm_tally *t;

	if (lk->queue != DLM_CONVERT) {
		t = dlm_tally_get(d, lk->res);
		return t && !allow(dlm_tally_mask(t->converts, 0), lk->gr);
	}
	for (const struct dlm_lock *o = r->u.queue[DLM_CONVERT]; o != lk; o = dlm_next(r, o))
		if (!dlm_compatible(lk->gr, o->rq))
			return true;
	return false;
}

/* ---- the value block ---- */

static struct dlm_lvb *block(struct dlm *d, struct dlm_res *r)
{
	if (!r->lvb)
		r->lvb = dlm_alloc(d, sizeof(*r->lvb));
	return r->lvb;
}

static void write_lvb(struct dlm *d, struct dlm_res *r, struct dlm_lock *lk)
{
	struct dlm_lvb *b;

	if (!(lk->flags & (DLM_F_VALBLK | DLM_F_IVVALBLK)))
		return;
	b = block(d, r);
	if (!b)
		return;
	if (lk->flags & DLM_F_IVVALBLK) {
		b->invalid = true;
	} else if (lk->x) {
		memcpy(b->bytes, lk->x->lvb, DLM_LVB_LEN);
		lk->x->lvbseq = ++b->seq;
		b->invalid = false;
	}
}

void dlm_move_lvb(struct dlm *d, struct dlm_res *r, struct dlm_lock *lk, int from, int to)
{
	struct dlm_extra *x;

	switch (dlm_lvb_move(from, to)) {
	case DLM_LVB_WRITE:
		write_lvb(d, r, lk);
		return;
	case DLM_LVB_READ:
		if (!(lk->flags & DLM_F_VALBLK) || !r->lvb)
			return;
		x = dlm_lock_extra(d, lk);
		if (!x)
			return;
		memcpy(x->lvb, r->lvb->bytes, DLM_LVB_LEN);
		x->lvbseq = r->lvb->seq;
		lk->read = true;
		break;
	case DLM_LVB_NONE:
		break;
	}
	if (r->lvb && r->lvb->invalid)
		lk->sbflags |= DLM_S_VALNOTVALID;
}

/* ---- granting ---- */

void dlm_grant(struct dlm *d, struct dlm_lock *lk)
{
	/* An alternative mode can be lower than the granted one. The program has then supplied no value to write. */
	bool lowered = lk->sbflags & DLM_S_ALTMODE && lk->rq < lk->gr;

	if (!lowered)
		dlm_move_lvb(d, lk->res, lk, lk->gr, lk->rq);
	if (lk->acks && (lowered || dlm_is_middle(lk->gr, lk->rq)))
		lk->old = lk->gr;
	lk->gr = lk->rq;
	lk->rq = DLM_IV;
	lk->high = DLM_IV;
	if (lk->queue != DLM_GRANTED) {
		dlm_queue_del(lk);
		dlm_queue_add(lk, DLM_GRANTED, false);
	}
	if (lk->res->tally)
		dlm_tally_update(lk);
	d->stats.granted++;
}

static bool grant_queued(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, bool recover)
{
	if (!dlm_can_grant(d, lk, false, recover) && !dlm_take_alternative(d, lk, false))
		return false;
	dlm_grant(d, lk);
	dlm_master_done(d, sp, lk, 0);
	return true;
}

static void converts(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, const struct dlm_tally *t, bool recover)
{
	struct dlm_lock *lk = r->u.queue[DLM_CONVERT];

	while (lk) {
		if (grant_queued(d, sp, lk, recover)) {
			/* What it has given up may let an earlier one through. */
			lk = r->u.queue[DLM_CONVERT];
			continue;
		}
		if (lk->flags & DLM_F_NODLCKWT && lk->high < lk->rq && dlm_convert_deadlock(d, lk)) {
			lk->high = lk->rq;
			dlm_master_bast(d, sp, lk, lk->rq);
		}
		lk = recover || t->irregular ? dlm_next(r, lk) : NULL;
	}
}

static bool somebody_overtakes(const struct dlm_tally *t)
{
	for (int m = 0; m < DLM_NMODES; m++)
		if (t->overtakes[m] && allow(dlm_tally_mask(t->holds, 0), m))
			return true;
	return false;
}

static void waiters(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, const struct dlm_tally *t)
{
	for (struct dlm_lock *lk = r->u.queue[DLM_WAITING], *next; lk; lk = next) {
		next = dlm_next(r, lk);
		if (!grant_queued(d, sp, lk, false) && !somebody_overtakes(t))
			return;
	}
}

void dlm_grant_converts(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	const struct dlm_tally *t = dlm_tally_get(d, r);

	if (t)
		converts(d, sp, r, t, false);
}

/* Whether the holders have to be walked for these requested modes. Notes that they are. */
static bool is_news(struct dlm_tally *t, unsigned asked)
{
	bool known = !(asked & ~t->notified);
	uint32_t holders = 0;

	for (int m = 0; m < DLM_NMODES; m++)
		holders += t->holds[m];
	if (holders < MANY_HOLDERS)
		return true;
	t->notified |= (uint8_t)asked;
	return !known;
}

void dlm_grant_pass(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, bool recover)
{
	struct dlm_tally *t;
	unsigned asked;
	int high = DLM_EX;

	if (r->tossed || (!r->u.queue[DLM_CONVERT] && !r->u.queue[DLM_WAITING]))
		return;
	t = dlm_tally_get(d, r);
	if (!t)
		return;
	converts(d, sp, r, t, recover);
	waiters(d, sp, r, t);
	asked = dlm_tally_mask(t->converts, 0) | dlm_tally_mask(t->waits, 0);
	if (!asked || !is_news(t, asked))
		return;
	while (!(asked >> high & 1))
		high--;
	for (struct dlm_lock *lk = r->u.queue[DLM_GRANTED]; lk; lk = dlm_next(r, lk)) {
		if (!lk->bast)
			continue;
		if (lk->gr == DLM_PR && asked >> DLM_CW & 1 && lk->high < DLM_EX)
			dlm_master_bast(d, sp, lk, high == DLM_PR ? DLM_CW : high);
		else if (lk->high < high && !dlm_compatible(lk->gr, high))
			dlm_master_bast(d, sp, lk, high);
		else
			continue;
		lk->high = (int8_t)high;
	}
}

/* PR and CW exclude each other, though one number is higher: what was told before says nothing. */
static bool must_hear(const struct dlm_lock *holder, int asked)
{
	if (dlm_is_middle(holder->gr, asked))
		return holder->high < DLM_EX;
	return !dlm_compatible(holder->gr, asked) && holder->high < asked;
}

void dlm_tell_blockers(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, struct dlm_lock *lk, bool converting_too)
{
	static const enum dlm_queue queues[] = { DLM_GRANTED, DLM_CONVERT };

	if (!converting_too && r->tally && !is_news(r->tally, 1u << lk->rq))
		return;
	for (unsigned q = 0; q < (converting_too ? 2u : 1u); q++)
		for (struct dlm_lock *o = r->u.queue[queues[q]]; o; o = dlm_next(r, o)) {
			if (o == lk || !o->bast || !must_hear(o, lk->rq))
				continue;
			o->high = lk->rq;
			dlm_master_bast(d, sp, o, lk->rq);
		}
}
