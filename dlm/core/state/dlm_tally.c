/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The locks of a resource, counted by mode. Each lock remembers its share, so an update subtracts what was added. */
#include <stdlib.h>

#include "dlm_state.h"

#define FEW_HOLDERS 4u /* walking so many is cheaper than keeping a tally */

static uint8_t bit(int mode)
{
	return mode == DLM_IV ? 0 : (uint8_t)(1u << mode);
}

static uint8_t holds(const struct dlm_lock *lk)
{
	if (lk->queue == DLM_GRANTED || lk->queue == DLM_CONVERT)
		return bit(lk->gr) | bit(lk->old);
	return 0;
}

static struct dlm_share share_of(const struct dlm_lock *lk)
{
	struct dlm_share s = { .holds = holds(lk) };

	if (lk->queue == DLM_CONVERT) {
		s.converts = bit(lk->rq);
		s.irregular = lk->flags & (DLM_F_NOORDER | DLM_F_NODLCKWT);
	} else if (lk->queue == DLM_WAITING) {
		s.waits = bit(lk->rq);
		if (lk->flags & DLM_F_NOORDER)
			s.overtakes = s.waits | bit(dlm_alternative(lk->flags, lk->rq));
	}
	return s;
}

static void count(uint32_t counts[DLM_NMODES], unsigned before, unsigned after)
{
	for (int m = 0; m < DLM_NMODES && before != after; m++)
		counts[m] += (after >> m & 1) - (before >> m & 1);
}

void dlm_tally_update(struct dlm_lock *lk)
{
	struct dlm_tally *t = lk->res->tally;
	struct dlm_share s = share_of(lk);

	if (!t)
		return;
	count(t->holds, lk->share.holds, s.holds);
	count(t->converts, lk->share.converts, s.converts);
	count(t->waits, lk->share.waits, s.waits);
	count(t->overtakes, lk->share.overtakes, s.overtakes);
	t->irregular += (uint32_t)(s.irregular - lk->share.irregular);
	lk->share = s;
	if (lk->queue == DLM_GRANTED)
		t->notified = 0;
}

static void each_lock(struct dlm_res *r, void (*fn)(struct dlm_lock *))
{
	for (unsigned q = 0; q < DLM_LOOKUP && !r->tossed; q++)
		for (struct dlm_lock *lk = r->u.queue[q]; lk; lk = dlm_next(r, lk))
			fn(lk);
}

struct dlm_tally *dlm_tally_get(struct dlm *d, struct dlm_res *r)
{
	if (!r->tally) {
		r->tally = dlm_alloc(d, sizeof(*r->tally));
		each_lock(r, dlm_tally_update);
	}
	return r->tally;
}

static void clear_share(struct dlm_lock *lk)
{
	lk->share = (struct dlm_share){ 0 };
}

void dlm_tally_drop(struct dlm_res *r)
{
	if (!r->tally)
		return;
	each_lock(r, clear_share);
	free(r->tally);
	r->tally = NULL;
}

unsigned dlm_tally_mask(const uint32_t counts[DLM_NMODES], unsigned own)
{
	unsigned mask = 0;

	for (int m = 0; m < DLM_NMODES; m++)
		mask |= (unsigned)(counts[m] > (own >> m & 1)) << m;
	return mask;
}

unsigned dlm_tally_held_by_others(struct dlm *d, const struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;
	const struct dlm_lock *o = r->u.queue[DLM_GRANTED];
	const struct dlm_tally *t;
	unsigned mask = 0;

	if (!r->tally && !r->u.queue[DLM_CONVERT]) {
		for (unsigned n = 0; o && n < FEW_HOLDERS; n++, o = dlm_next(r, o))
			mask |= o == lk ? 0 : holds(o);
		if (!o)
			return mask;
	}
	t = dlm_tally_get(d, r);
	return t ? dlm_tally_mask(t->holds, lk->share.holds) : ~0u;
}
