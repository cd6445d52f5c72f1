/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The executor: the programs that this node runs to fence, to check devices and to probe a peer. */
#ifndef FENCED_EXEC_H
#define FENCED_EXEC_H

#include "fenced_early.h"
#include "fenced_evidence.h"
#include "fenced_status.h"

#define FDOM_STORE_EVIDENCE 1 /* id of the STORE action */

/* An outlet that is switched on again. */
struct fdom_outlet {
	const struct fence_step *step; /* NULL: nothing, or it is over */
	uint64_t child; /* id of the running program, 0 = none */
};

/* One victim's agents, on the master only. Local: dies with us, and the next master starts anew. */
/* A victim stays off this long. The agents that take its services over get the processors first. */
#define FDOM_OFF_MS 50u

struct fdom_run {
	bool used;
	uint32_t nodeid;
	uint64_t victim_seq;
	struct fence_plan *plan;
	unsigned method, step;
	uint64_t child; /* id of the running program */
	bool killed; /* we asked for its end */
	bool held; /* no program runs: the next one waits for our own word, heard in a ring with quorum */
	uint64_t word; /* token of the START that was said for it and was not heard yet; 0 = none */
	uint64_t said_ms;
	uint64_t leave_ms; /* since when the leave of this node waits for the agent; 0 = it does not */
	bool heard; /* ... in the present step */
	bool early; /* ... where it does not count: it is said again with the next view, or after a while */
	bool by_lease; /* the victim has a watchdog method: if nothing else has failed, the run waits for its end */
	bool restoring; /* the victim is off and reported; outlets are switched on again */
	uint64_t restore_ms; /* ... not before this */
	struct fdom_targets found_off; /* not by us, so they are not switched on */
	struct fdom_outlet outlets[FENCE_MAX_DEVICES];
	uint64_t begun_ms, begun_us;
	char log[FDOM_TEXT]; /* what failed so far */
};

/* The first agent of a silent node, started before the decision. */
struct fdom_prepared {
	uint32_t nodeid;
	uint64_t child;
	uint64_t until_ms; /* the agent is dismissed then; CLU_NEVER: it was, and has not ended yet */
};

/* The agent of unknown kind that prints its metadata. */
struct fdom_describe {
	const struct clu_node *next; /* <fencedevice> in conf; NULL: all were asked */
	uint64_t child;
	char agent[FENCE_AGENT_NAME_SIZE];
};

struct fdom_check {
	uint32_t interval_s;
	uint64_t due_ms; /* 0 = never */
	struct fdom_check_run *run; /* NULL: none is under way */
	struct fdom_member_report {
		uint32_t nodeid;
		Hawser__FencedCheck *report; /* NULL: free */
	} of_member[CLU_MAX_NODES];
};

/* The rounds in which methods are asked for their proof. */
struct fdom_proof_rounds {
	bool due; /* as soon as nothing is in the way */
	unsigned unheard; /* our proofs that have not come back from the group */
	uint64_t again_ms; /* 0: no further round is planned */
	uint32_t pause_ms; /* before that round; 0 in the first one */
};

/* The questions about the peer of a pair. */
struct fdom_probe {
	/* A round asks the methods in their order, until one gives a clear answer. */
	struct fence_plan *fence, *status;
	unsigned method, step;
	uint64_t child, round_ms, next_round_ms;
	bool method_on; /* a device of the present method is on */
	bool answered, failed; /* a method of this round has */
	bool dismissed; /* the child was told to end, and its answer does not count */
	uint64_t ping, next_ping_ms;
	bool ping_dismissed;
};

struct fdom_evidence_file {
	bool unsaved, storing;
};

struct fdom_exec {
	uint64_t next_child;
	struct fdom_run runs[FDOM_MAX_NODES];
	struct fdom_prepared prepared[CLU_MAX_NODES];
	unsigned n_prepared;
	struct fence_catalog catalog;
	struct fdom_describe describe;
	struct fdom_check check;
	struct fdom_proof_rounds proof;
	struct fdom_probe probe;
	struct fdom_early early;
	struct fdom_inquiry inquiry;
	struct fdom_consent consent;
	struct fdom_evidence evidence;
	struct fdom_evidence_file evidence_file;
};

/* fenced_agent.c */
struct fdom_run *fdom_run_of(const struct fdom *d, uint32_t nodeid);
bool fdom_runs_any(const struct fdom *d);
void fdom_runs_free(struct fdom *d);

/* fenced_run.c */
void fdom_on_child(struct fdom *d, const struct clu_child_end *c);
void fdom_runs_check(struct fdom *d); /* ends what may not go on */
void fdom_runs_start(struct fdom *d); /* begins what is due */
/* Our own START came back in the order; merging: see clu_message. */
void fdom_run_heard(struct fdom *d, uint64_t word, bool merging);
void fdom_runs_again(struct fdom *d); /* a view or a timer: what came back too early is said again */
void fdom_runs_disown(struct fdom *d); /* a snapshot was taken: the numbers of their victims mean others now */

/* fenced_prepare.c */
void fdom_on_silent(struct fdom *d, const struct clu_device *sign);
void fdom_prepared_dismiss(struct fdom *d, const char *why); /* all; without a reason, those whose time is over */
uint64_t fdom_restore_deadline(const struct fdom *d);
uint64_t fdom_prepared_deadline(const struct fdom *d);

/* fenced_probe.c */
void fdom_probe_progress(struct fdom *d);
void fdom_probe_free(struct fdom_probe *p);

/* fenced_check.c */
void fdom_check_config(struct fdom *d, struct clu_conf *old, uint32_t interval_s);
void fdom_check_request(struct fdom *d, uint64_t client, bool force);
void fdom_check_client_gone(struct fdom *d, uint64_t client);
void fdom_check_view(struct fdom *d, const struct clu_view *v);
void fdom_on_check(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m);
void fdom_check_free(struct fdom *d);

/* fenced_proof.c */
void fdom_proof_restart(struct fdom *d); /* a node has joined, or cluster.conf is new */

/* fenced_describe.c */
void fdom_describe_begin(struct fdom *d); /* d->conf is new */

/* fenced_learn.c */
void fdom_evidence_stored(struct fdom *d, int result);

#endif
