/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A partial partition (cmand_deaf.h) in a cluster that fences by watchdog. No lease is renewed while the others cannot finish
 * their ring, so they all reset unless the node that is left out goes early. That node therefore looks at its links as soon as a
 * ring without quorum has formed twice with the same members. The default lease counts on it (clu_fence_lease.c).
 */
#ifndef CMAND_LEASE_H
#define CMAND_LEASE_H

#include "clu_conf.h"
#include "clu_core.h"

/* The last ring, if it had no quorum; else all zero. */
struct cmand_lease {
	uint64_t ring_seq;
	uint32_t nodes[CLU_MAX_NODES];
	unsigned n_nodes;
};

/* corosync has reported this quorum. true: it is time to look at the links. conf may be NULL. */
bool cmand_lease_is_at_risk(struct cmand_lease *last, const struct clu_conf *conf, const struct clu_quorum *q);

#endif
