/* SPDX-License-Identifier: GPL-2.0-or-later */
/* After an update: is the version in force in corosync and in each daemon of each member? For ccs_tool and the console. */
#ifndef CCS_CONFIRM_H
#define CCS_CONFIRM_H

#include <stdbool.h>
#include <stddef.h>

#include "cman_plan.h"

#define CCS_CONFIRM_MS 45000 /* the longest that it takes without `wait` */
#define CCS_CONFIRM_VOTES_MS 45000u /* for an arbiter's first vote, with `wait` */

enum ccs_confirm_line {
	CCS_CONFIRM_FINDING, /* where the version is not in force, and why */
	CCS_CONFIRM_DETAIL, /* belongs to the finding before it */
	CCS_CONFIRM_WAITING, /* what takes long; it may still end well */
};

struct ccs_confirm {
	bool wait; /* until all services have stopped and started; a member that cannot confirm is a finding too */
	void (*say)(void *ctx, enum ccs_confirm_line kind, const char *line);
	void *ctx;
	char arbiter[CMAN_ARBITER_LEN]; /* with which corosync ran before the update */
	bool knows_arbiter;
};

/* Call it before the update is sent. The confirmation then waits for the vote of a new arbiter. */
void ccs_confirm_prepare(struct ccs_confirm *how, const void *data, size_t len);

/* data: the document that ccsd has agreed on. true: it is in force everywhere. */
bool ccs_confirm(const struct ccs_confirm *how, const void *data, size_t len);

/* true: the arbiter votes for every member within that time. */
bool ccs_confirm_votes(const struct ccs_confirm *how, unsigned ms);

#endif
