/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A plan: all that is decided of a history before it runs: the cluster, and what
 * happens to it from outside, at absolute virtual times. Made from a seed with dice
 * of its own, or read from a script. What the world decides while it runs (delays,
 * the luck of agents) comes from the world's dice: a fault taken out of a plan
 * leaves the other faults as they were.
 */
#ifndef SIM_PLAN_H
#define SIM_PLAN_H

#include "clu_buf.h"
#include "sim_expect.h"
#include "sim_faults.h"

struct sim_plan {
	uint64_t seed;		/* of the world's dice */
	unsigned n_nodes;
	struct clu_buf conf;	/* cluster.conf */
	sim_nodes off;		/* not switched on at the start */
	bool cmand;		/* it runs on every node (sim_cmand.h) */
	bool dlm;		/* so does dlmd, with programs that take locks (sim_dlm.h) */
	bool gnbd;		/* so does gnbd_serv, with imports that write (sim_gnbd.h) */
	bool preflight;		/* rgmanager makes preflight checks (sim_by_hand.h) */
	bool unseen_losses;	/* see struct sim_world */
	bool identities;	/* machines know a resource by what it is (sim_identity.h) */
	bool pair_promise;	/* sim_promise_pair.c applies */
	bool no_luck;		/* nothing fails by chance, and all takes the time it mostly takes */
	struct sim_fault *fault;	/* by time */
	unsigned n_faults, cap_faults;
	struct sim_expect *expect;	/* by time, those without one last */
	unsigned n_expect, cap_expect;
	uint64_t end_us;	/* not before the last fault and expectation */
	bool no_calm;		/* it ends there; else from there on there are no faults, and then all must be settled */
};

enum sim_with { SIM_WITH_QDISK = 1, SIM_WITH_CMAND = 2, SIM_WITH_DLM = 4, SIM_WITH_SIGNS = 8,
	SIM_WITH_WATCHDOG = 16, SIM_WITH_GNBD = 32, SIM_WITH_RULES = 64, SIM_WITH_ROOMS = 65536,
	SIM_WITH_EDITS = 128, SIM_WITH_PAIR = 256, SIM_WITH_COPIES = 2048,
	SIM_WITH_BY_HAND = 131072, SIM_WITH_EARLY = 1 << 24, SIM_WITH_UNSEEN = 1 << 25,
	SIM_WITH_QUIET_EDITS = 4096 };	/* bits: has it in any case, else by the seed */
/* By chance. n_nodes, n_faults: 0 = by the seed too. with: enum sim_with. */
void sim_plan_draw(struct sim_plan *ret, uint64_t seed, unsigned n_nodes, unsigned n_faults, unsigned with);
void sim_plan_copy(struct sim_plan *ret, const struct sim_plan *p);
/* Put in by its time, behind those of the same time. */
void sim_plan_add(struct sim_plan *p, const struct sim_fault *f);
void sim_plan_expect(struct sim_plan *p, const struct sim_expect *e);
void sim_plan_remove(struct sim_plan *p, unsigned from, unsigned count);
void sim_plan_free(struct sim_plan *p);

#endif
