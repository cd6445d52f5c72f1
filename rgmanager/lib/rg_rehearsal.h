/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a new cluster.conf would do to each service: the update is carried out on a copy of the cluster (rg_replica.h). Pure. */
#ifndef RG_REHEARSAL_H
#define RG_REHEARSAL_H

#include "rg_replica.h"

#define RG_REHEARSAL_ORDERS 12u /* in which rg_rehearse() lets the agents end */

enum rg_effect_kind {
	RG_EFFECT_NONE,
	RG_EFFECT_STARTS,
	RG_EFFECT_STOPS,
	RG_EFFECT_RESTARTS,
	RG_EFFECT_MOVES,
	RG_EFFECT_MIGRATES,
	RG_EFFECT_CHANGES, /* it runs on, and some of its resources stop, start or are reconfigured */
	RG_EFFECT_TRIES, /* it starts, and does not stay */
	RG_EFFECT_WAITS, /* it runs on by its former definition */
	RG_EFFECT_STAYS_DOWN, /* it is new, and does not start */
	RG_EFFECT_UNMANAGED, /* it is a guest that was removed, and runs on */
	RG_NEFFECTS
};

struct rg_effect {
	char name[RG_NAME_MAX]; /* first: the key of the index */
	char former[RG_NAME_MAX]; /* its name before; "": the same */
	char pool[RG_NAME_MAX]; /* rg_pool_name(), or its name */
	enum rg_effect_kind kind;
	uint32_t from, to; /* where it runs before and after; 0: nowhere */
	enum rg_state state; /* after */
	struct clu_buf why;
	struct clu_buf stops, starts, reconfigures; /* resources of a running service, with ", " between */
	struct clu_buf validates; /* likewise: its owner asks these first, now or after a wait */
	struct clu_buf adds_later; /* likewise: these start after the wait, and nothing stops */
	bool ends_deferral; /* it also takes an earlier update, which a freeze has deferred; `kind` does not cover that */
	bool needs_primary; /* it waits for an operator to name one */
	bool varies; /* the effect depends on which agent ends first */
	struct rg_ids stranded_by; /* it could survive the loss of any node before, and would not survive that of these */
	/* private */
	bool is_new, is_guest, has_stopped, has_started, was_stranded, was_deferred;
};

struct rg_rehearsal {
	struct rg_effect **list; /* of all services: those that were there before, then the new ones */
	unsigned n;
	char failed[RG_NAME_MAX]; /* a failed service that needs others. Only its node knows whether it really is active */
	uint32_t unfenced; /* a lost node that is taken to be fenced before the update; 0: none */
	bool has_old_member; /* COMPAT: a member has release 1.0.0 */
	bool was_moving; /* services were starting or stopping, and are taken to have finished */
	bool timing_unknown; /* several services change, and the cluster is too large to try other orders */
	char outdated[RG_NAME_MAX]; /* a service that runs by an earlier cluster.conf or without some resources; "": none */
	/* private */
	void *index;
	int error;
};

struct rg_rehearsal_in {
	struct rg_replicas_in cluster;
	struct clu_conf *next;
	bool ends_quorum;
};

/* Both return as rg_replicas_load(). Call rg_rehearsal_free() in any case. */
int rg_rehearse(const struct rg_rehearsal_in *in, struct rg_rehearsal *ret);
/* One order of rg_replicas_update(), without `varies` and `stranded_by`. */
int rg_rehearse_order(const struct rg_rehearsal_in *in, unsigned order, struct rg_rehearsal *ret);
void rg_rehearsal_free(struct rg_rehearsal *r);

struct rg_effect *rg_rehearsal_find(const struct rg_rehearsal *r, const char *name); /* NULL: no such service */
bool rg_effect_touches(const struct rg_effect *e); /* an agent starts, stops or changes something of it */

#endif
