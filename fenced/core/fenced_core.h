/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The fence domain as a pure replicated state machine (doc/architecture.md S2, S3).
 *
 * The daemons of all nodes are one group; membership of the domain is
 * replicated state on top of it, changed by JOIN and LEAVE messages. A domain
 * member that is lost becomes a victim on every member. One member, the master,
 * runs its fence agents; what came of it is sent, and only the delivery of that
 * message (or of an operator's word, or the victim's own report of a
 * new boot or a stop) releases the victim.
 *
 * Master: the lowest node id of the domain. While there are victims it stays
 * who it is as long as it is a member, so that a joining node never starts an
 * agent beside one that already runs. A master whose attempts have failed hands over to the next member.
 *
 * Each folder is a layer, and calls only those below it (doc/fencing.md). What to run for a node: clu_fence_plan.h.
 */
#ifndef FENCED_CORE_H
#define FENCED_CORE_H

#include "clu_core.h"
#include "fenced_options.h"

struct fdom;

/* Copies the options. NULL when out of memory. */
struct fdom *fdom_new(const struct fdom_options *opt);
/* text: the content of evidence_file. false: it is damaged, and was left out. */
bool fdom_remember(struct fdom *d, const char *text);
/* text: the content of loan_file. false: it is damaged, and the core must not run. */
bool fdom_remember_loans(struct fdom *d, const char *text);
struct fdom *fdom_free(struct fdom *d);		/* accepts NULL, returns NULL */

extern const struct clu_core_ops fdom_ops;

#endif
