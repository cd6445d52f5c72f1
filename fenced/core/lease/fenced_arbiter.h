/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * With qnetd, half of the nodes count as a majority while their side has won: it has quorum, by qnetd's vote or by a majority
 * in its ring. A quorum that was lowered by hand wins nothing. fence_watchdog(8) has the timing argument.
 */
#ifndef FENCED_ARBITER_H
#define FENCED_ARBITER_H

#include "fenced_member.h"

void fdom_arbiter_lost(struct fdom *d); /* quorum was lost, if only for a moment */
void fdom_arbiter_progress(struct fdom *d);
bool fdom_arbiter_renews(const struct fdom *d); /* half of the nodes may renew this node's lease */
uint64_t fdom_arbiter_since(const struct fdom *d); /* this side has won in the present ring; CLU_NEVER: it has not */

#endif
