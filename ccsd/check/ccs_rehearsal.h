/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a new version would do to the votes and the quorum of a running cluster. Pure. ccsd refuses by it, and ccs_tool and the
 * console print it.
 *
 * A quorum device that both versions have votes, unless the members are known to lack it. A new one votes only later.
 */
#ifndef CCS_REHEARSAL_H
#define CCS_REHEARSAL_H

#include "ccsd_core.h"

/* Of one version, for the members. */
struct ccs_votes {
	unsigned expected, quorum;
	unsigned present, of_device; /* of_device is a part of present */
	bool quorate;
	unsigned n_members;
	const char *vital[CLU_MAX_NODES]; /* members whose loss would end quorum; the names point into the document */
	unsigned n_vital;
};

struct ccs_rehearsal {
	/* Votes are set anew. Otherwise corosync keeps its own, also those that cman_tool has set (cman_runtime.h). */
	bool changes_votes;
	struct ccs_votes before, after;
};

extern const struct ccsd_members ccs_no_members;

/* Without members (ccs_no_members), all nodes of each version count as members. */
void ccs_rehearse(const struct clu_conf *old, const struct clu_conf *new, struct ccsd_members members, struct ccs_rehearsal *ret);

bool ccs_rehearsal_ends_quorum(const struct ccs_rehearsal *r);
/* Quorum stays, but depends on a member on which it did not before. */
bool ccs_rehearsal_weakens(const struct ccs_rehearsal *r);
/* Appends whole lines; none if the votes stay. */
void ccs_rehearsal_text(const struct ccs_rehearsal *r, struct clu_buf *ret);

/* Both have a <qdevice>, and nodes with the one and with the other could get a vote on both sides of a split. */
bool ccs_changes_arbiter(const struct clu_conf *old, const struct clu_conf *new);

bool ccs_changes_key(const struct clu_conf *old, const struct clu_conf *new);
/* For a version that changes the key: appends a sentence on the nodes that are no members, if there are any. */
void ccs_lockout_text(const struct clu_conf *new, struct ccsd_members members, struct clu_buf *ret);

bool ccs_maintenance(const struct clu_conf *conf); /* it switches maintenance mode on */

#endif
