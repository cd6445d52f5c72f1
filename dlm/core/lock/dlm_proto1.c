/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Recovery of conversions that were sent in protocol 1, which a group speaks while one member knows no other.
 *
 * A master of protocol 1 frees the former mode of a conversion between PR and CW, or of a demoted lock, before the owner
 * knows. If that master is lost, the new one has to infer the mode from the other locks.
 */
#include "dlm_lock.h"

void dlm_proto1_doubt(struct dlm *d, struct dlm_lock *lk)
{
	struct dlm_extra *x;

	lk->demoted = false;
	if (lk->x)
		lk->x->mid = DLM_IV; /* of an earlier recovery */
	if (lk->pend != DLM_P_CONVERT || !lk->unacked || lk->gr == lk->rq)
		return;
	lk->demoted = lk->flags & DLM_F_CONVDEADLK;
	lk->fresh = lk->fresh && !lk->demoted; /* others may have written then */
	x = dlm_is_middle(lk->gr, lk->rq) ? dlm_lock_extra(d, lk) : NULL;
	if (x)
		x->mid = lk->rq;
}

static bool converts_in_the_middle(const struct dlm_lock *lk)
{
	return lk->x && lk->x->mid != DLM_IV;
}

/*
 * Nobody knows whether the old master has carried out a conversion between PR and CW. The two modes exclude each other, so
 * one mode holds for the whole resource, and another holder of either mode tells which. A holder that may have been demoted
 * is weaker evidence. Without evidence the first conversion counts as done.
 */
static int middle_mode(const struct dlm_res *r)
{
	int mode = DLM_IV;

	for (const struct dlm_lock *lk = r->u.queue[DLM_GRANTED]; lk; lk = dlm_next(r, lk)) {
		if (converts_in_the_middle(lk)) {
			if (mode == DLM_IV)
				mode = lk->x->mid;
		} else if (lk->gr == DLM_PR || lk->gr == DLM_CW) {
			mode = lk->gr;
			if (!lk->demoted)
				break;
		}
	}
	return mode;
}

static void settle_middle(struct dlm_res *r)
{
	int mode = middle_mode(r);

	for (struct dlm_lock *lk = r->u.queue[DLM_GRANTED]; lk; lk = dlm_next(r, lk))
		if (converts_in_the_middle(lk)) {
			lk->gr = (int8_t)mode;
			lk->x->mid = DLM_IV;
		}
}

/* The old master may have lowered it, and may have given to others what that made free. */
static void settle_demoted(struct dlm_res *r)
{
	for (struct dlm_lock *lk = r->u.queue[DLM_GRANTED]; lk; lk = dlm_next(r, lk)) {
		for (const struct dlm_lock *o = r->u.queue[DLM_GRANTED]; o && lk->demoted; o = dlm_next(r, o))
			if (o != lk && !dlm_compatible(o->gr, lk->gr)) {
				lk->gr = DLM_NL;
				lk->sbflags |= DLM_S_DEMOTED;
				lk->demoted = false;
			}
		lk->demoted = false;
	}
}

void dlm_proto1_settle(struct dlm_res *r)
{
	settle_middle(r);
	settle_demoted(r);
}
