/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node whose orderly leave takes half of the votes from the members lends them its vote. They count it for every stamp, so
 * their leases go on. Until the lender has its vote back it acknowledges nobody's stamps. So it is in no majority that waits for
 * a borrower's reset. With qnetd, a leave that leaves exactly half lends too. The record outlasts a boot:
 *
 *   hawser loans 1
 *   NODEID             one line for each borrower
 */
#ifndef FENCED_LOAN_H
#define FENCED_LOAN_H

#include "fenced_member.h"

#define FDOM_STORE_LOANS 2 /* id of the STORE action */
#define FDOM_STAMP_LOAN UINT64_MAX /* FdomAck.stamp_ms: every stamp, until a RENEW without it */

bool fdom_loan_load(struct fdom_loans *loans, const char *text); /* false: it is damaged */
void fdom_loan_offer(struct fdom *d); /* this node has left the domain */
void fdom_loan_stored(struct fdom *d, int result);
void fdom_loan_progress(struct fdom *d);
bool fdom_loan_is_pending(const struct fdom *d); /* the leave is not complete yet */
bool fdom_loan_is_out(const struct fdom *d); /* this node acknowledges no stamp */
bool fdom_loan_is_held_by(const struct fdom *d, uint32_t nodeid);
void fdom_loan_renewal_sent(struct fdom *d);

#endif
