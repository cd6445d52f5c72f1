/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rgmanager as a pure replicated state machine: where each service runs, and why
 * (doc/architecture.md S1, S6, S7, section 4).
 *
 * All daemons are one group and hold the same state. Every member computes every
 * decision itself, at the same point of the order, so a decision needs no message
 * of its own: the moment "n1 is fenced" is delivered, all members set the
 * service to `starting` on the same node, and that node runs the start in the
 * same step.
 *
 *     request, result of an operation, fencing, quorum  --SEND-->  delivered to all
 *     delivered  ->  rg_apply_*()  ->  rg_evaluate()  ->  rg_local_act()
 *                    state changes     placement          this node's agents
 *
 * Why a service is active on one node only (S1):
 * - A start acquires its resources in the ledger (rg_ledger.h), and waits while another node holds one.
 * - A service has one owner in the replicated state. Only the owner starts it.
 * - Nothing starts until every lost node is fenced. A lost node may have received a
 *   message that no survivor has.
 * - Nothing starts until a member has confirmed quorum for the present view.
 * - A node stops its services when it loses quorum, or when a snapshot replaces its state.
 * - A node takes part only after it has stopped every configured service once.
 * - If a service may still run on a node without rgmanager, the other nodes record
 *   that on disk. They report those records before anything starts.
 * - A new group without such records waits for each node on which fenced reports services.
 *
 * doc/rgmanager.md describes the layers and files.
 */
#ifndef RG_CORE_H
#define RG_CORE_H

#include "clu_core.h"
#include "rg_cluster.h"
#include "rg_code.h"
#include "rg_device.h"
#include "rg_files.h"
#include "rg_options.h"

/* Sent to subscribers when the status may have changed; the next one comes only after a "status" request. */
#define RG_NOTICE_CHANGED "changed"

struct rg;

struct rg *rg_new(const struct rg_options *opt); /* copies the options; NULL when out of memory */
struct rg *rg_free(struct rg *rg); /* accepts NULL, returns NULL */

/* Appends a line with the name of each service whose stop has failed on this node, and that may still be active here. */
void rg_unstopped_services(const struct rg *rg, struct clu_buf *ret);

extern const struct clu_core_ops rg_ops;

#endif
