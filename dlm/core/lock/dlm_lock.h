/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Operations on locks, at their owner and at their master. */
#ifndef DLM_LOCK_H
#define DLM_LOCK_H

#include "dlm_state.h"

/* ---- dlm_grant.c: at the master ---- */
bool dlm_can_grant(struct dlm *d, const struct dlm_lock *lk, bool now, bool recover);
/* Whether the mode that ALTPR or ALTCW names can be granted. If so, it is the requested mode from now on. */
bool dlm_take_alternative(struct dlm *d, struct dlm_lock *lk, bool now);
void dlm_grant(struct dlm *d, struct dlm_lock *lk); /* it has what it asked for; the caller tells the owner */
/* After a change: grants what has become possible, and tells those who are still in the way. */
void dlm_grant_pass(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, bool recover);
void dlm_grant_converts(struct dlm *d, struct dlm_space *sp, struct dlm_res *r); /* of it only what converts */
void dlm_tell_blockers(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, struct dlm_lock *lk, bool converting_too);
/* The value block when lk goes from one mode to another. */
void dlm_move_lvb(struct dlm *d, struct dlm_res *r, struct dlm_lock *lk, int from, int to);
bool dlm_convert_deadlock(struct dlm *d, const struct dlm_lock *lk);

/* ---- dlm_master.c ---- */
/* lk->rq and lk->flags say what is wanted. */
void dlm_master_request(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk);
void dlm_master_convert(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk);
void dlm_master_unlock(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk);
void dlm_master_cancel(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status);
void dlm_master_message(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m);
/* lk's operation has ended in this way: its owner hears of it. */
void dlm_master_done(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status);
void dlm_master_bast(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int mode);

/* ---- dlm_owner.c ---- */
void dlm_owner_requests(struct dlm *d, uint64_t client, const void *data, size_t len);
void dlm_owner_unlock(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t flags);
void dlm_owner_cancel(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status);
/* As the master says; the lock may be gone behind this. */
void dlm_owner_done(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, int status);
void dlm_owner_bast(struct dlm *d, struct dlm_lock *lk, int mode);
void dlm_owner_timers(struct dlm *d, struct dlm_space *sp);

/* ---- dlm_route.c ---- */
/* Hands lk's operation to the master. It waits while the lock space does not run, or the resource drains. */
void dlm_route_send(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk);
void dlm_route_cancel(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk);
void dlm_route_message(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m);

#endif
