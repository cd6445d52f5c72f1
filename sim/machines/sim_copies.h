/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The replicated database <store name="main"> of the service "db", and a client that writes to it all the time.
 * A write is one byte. `promote` and `demote` are the start and the stop of SIM_STORE, so S1 and S2 hold for the primary role.
 */
#ifndef SIM_COPIES_H
#define SIM_COPIES_H

#include "rg_core.h"
#include "sim_agents.h"
#include "sim_fault.h"

#define SIM_STORE "store:main@db"
#define SIM_SYNC_PATH "/var/lib/hawser/rgmanager.replication"
#define SIM_MAX_WRITES 30000u

struct sim_copy {
	unsigned head; /* its last write; 0: it is empty */
	bool foreign, restored;
	uint64_t boot; /* in which its server was started; 0: it is stopped */
	unsigned source; /* the node that it follows */
	sim_nodes standbys; /* that its commits wait for */
	bool strict;
	unsigned max_lag; /* that commits allow them */
	bool replaced; /* its agent sees that the files are not the server's own */
	uint64_t cut_until_us, lags_until_us;
	uint64_t dropped; /* the last ticket of --drop-standbys that it has acted on */
};

struct sim_copies {
	struct sim_copy copy[SIM_MAX_NODES + 1];
	struct {
		unsigned parent, offset;
	} write[SIM_MAX_WRITES]; /* a tree: histories diverge */
	unsigned n_writes;
	unsigned acked; /* the last acknowledged write */
	uint64_t acked_us;
	sim_nodes named; /* by an operator who accepts a loss */
	bool damaged; /* a copy was destroyed at some time */
};

void sim_copies_setup(struct sim_world *w); /* if cluster.conf has a <store> */
bool sim_copy_runs(const struct sim_world *w, unsigned node);
bool sim_copy_holds(const struct sim_copies *d, unsigned head, unsigned write);
const struct rg_svc *sim_copies_service(const struct sim_world *w, unsigned node); /* as that node has it; NULL: not at all */
/* Returns the action as one on SIM_STORE. NULL: it is one of the copy, and sim_copy_agent() runs it. */
const char *sim_copy_action(struct sim_world *w, unsigned node, const struct clu_run *run);
void sim_copy_agent(struct sim_world *w, unsigned node, const struct clu_run *run, struct sim_ending *end, uint64_t *took_us);

enum sim_copy_fault {
	SIM_COPY_LAGS,
	SIM_COPY_CUT,
	SIM_COPY_DIES,
	/* The node crashes first. */
	SIM_COPY_EMPTY,
	SIM_COPY_FOREIGN,
	SIM_COPY_OLD,
	SIM_COPY_NEW_DISK, /* the record is lost too */
	SIM_COPY_RESTORED, /* from a backup that lacks one write */
	SIM_COPY_LOSES_LAST /* neither record nor agent can tell that, so only scripts have it */
};

extern const char *const sim_copy_faults[];
bool sim_run_copy_fault(struct sim_world *w, const struct sim_fault *f);

/* sim_promise_copies.c */
void sim_promise_s9_promoted(struct sim_world *w, unsigned node, bool accepts_loss);
void sim_promise_s9_source(struct sim_world *w, unsigned node, unsigned source);
bool sim_copies_are_missing(const struct sim_world *w, const struct rg_svc *s); /* at rest: that excuses a stopped service */
void sim_promise_copies_at_rest(struct sim_world *w);

#endif
