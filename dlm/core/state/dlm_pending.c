/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The list of this node's locks whose operation has not ended. */
#include <stdlib.h>

#include "dlm_state.h"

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

void dlm_pending_each(struct dlm *d, struct dlm_space *sp, void (*fn)(struct dlm *, struct dlm_space *, struct dlm_lock *))
{
	uint32_t *ids, n = 0;

	for (struct dlm_lock *lk = sp->pending; lk && (!n || lk != sp->pending); lk = lk->pnext)
		n++;
	ids = n ? dlm_alloc(d, n * sizeof(*ids)) : NULL;
	if (!ids)
		return;
	n = 0;
	for (struct dlm_lock *lk = sp->pending; lk && (!n || lk != sp->pending); lk = lk->pnext)
		ids[n++] = lk->id;
	for (uint32_t i = 0; i < n; i++) {
		struct dlm_lock *lk = dlm_owner_find(sp, ids[i]);

		if (lk && lk->pend != DLM_P_NONE)
			fn(d, sp, lk);
	}
	free(ids);
}
