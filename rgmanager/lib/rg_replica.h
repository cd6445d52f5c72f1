/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A copy of a running cluster in memory: one real core for each member, all loaded from one snapshot, on one order of messages.
 * No program runs. Every agent succeeds, a check finds a service where its core has started it, and a probe repeats its verdict.
 *
 * A snapshot has only the replicated state. So each service is taken to run by the cluster.conf in force, with all its resources.
 */
#ifndef RG_REPLICA_H
#define RG_REPLICA_H

#include "rg_core.h"
#include "rg_request.h"

struct rg_replicas_in {
	const void *snapshot; /* a packed RgSnapshot */
	size_t snapshot_len;
	struct clu_conf *conf; /* saves a parse if the snapshot has this document */
	struct rg_registry registry; /* of all members */
	uint64_t wall_us;
};

/* Each may be NULL. */
struct rg_observer {
	void (*note)(void *ctx, const struct clu_action *note); /* of the first member */
	void (*agent)(void *ctx, const struct rg_svc *s, const struct rg_step *step); /* before it ends */
	void *ctx;
};

struct rg_replicas {
	struct rg *core[RG_MAX_NODES];
	unsigned n;
	struct rg_observer observer;
	uint32_t unfenced; /* a lost node that the copy has taken for fenced; 0: none */
	/* private */
	struct clu_out *out;
	struct clu_buf queue; /* messages that were sent and not delivered */
	bool failing[RG_MAX_NODES]; /* the member failed its health check in the snapshot */
	uint64_t now_ms, wall_us, dice;
	unsigned order;
	bool updated;
	int error;
};

/* These return 0, -EBADMSG (the snapshot), -ENODATA (it has no member or no cluster.conf), -ELOOP (no end) or -ENOMEM. */

/* Finishes what is under way in the snapshot. Call rg_replicas_free() in any case. */
int rg_replicas_load(struct rg_replicas *r, const struct rg_replicas_in *in, struct rg_observer observer);
/*
 * Puts conf in force, whatever its version, and runs until nothing happens any more. With order 0 all agents take the same time.
 * Any other number is the seed of an order in which they end.
 */
int rg_replicas_update(struct rg_replicas *r, struct clu_conf *conf, bool ends_quorum, unsigned order);
void rg_replicas_free(struct rg_replicas *r);

struct rg *rg_replica_of(const struct rg_replicas *r, uint32_t nodeid); /* NULL: no member */

#endif
