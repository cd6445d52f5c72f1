/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node knows and does by itself about one service. No other member sees it. */
#ifndef RG_LOCAL_H
#define RG_LOCAL_H

#include "clu_core.h"
#include "rg_history.h"
#include "rg_message.h"
#include "rg_tally.h"
#include "rg_tree.h"

enum rg_op_kind { RG_OP_NONE,
	RG_OP_START,
	RG_OP_STOP,
	RG_OP_CHECK,
	RG_OP_DELTA,
	RG_OP_SUBTREE,
	RG_OP_MIGRATE,
	RG_OP_CONVALESCE,
	RG_OP_LOOK, /* is it active here? (rg_look.c) */
	RG_OP_VALIDATE, /* do the resources of `next` accept their definitions? */
};

/* Who asks whether a service is active here. */
enum rg_look {
	RG_LOOK_FROZEN, /* a new daemon, in place of the first stop of a service that was left running */
	RG_LOOK_NEW_GUEST, /* in place of the first stop of a guest that cluster.conf has gained */
	RG_LOOK_GUEST, /* for an unchecked entry in the ledger; txn is rg_svc.look */
	RG_LOOK_ALL, /* the same, at the end of maintenance mode */
};

/* One operation on this node's agents: a list of steps, one program at a time. */
struct rg_op {
	enum rg_op_kind kind;
	bool waits; /* its next program waits for its turn (rg_slots.c) ... */
	uint64_t again_ms; /* ... and not before this time */
	uint64_t child; /* id of the program that runs, 0 = none */
	uint64_t ran_ms; /* since then */
	uint64_t compare_ms; /* a start that hangs is not compared with cluster.conf again before this time */
	uint64_t txn; /* of the transition that asked for it; 0 = nobody waits for the result */
	struct rg_plan plan;
	unsigned at;
	bool abort; /* ended at the next end of a program */
	bool first_stop; /* the stop before taking part */
	bool same_resources; /* STOP: it began with the tree of the cluster.conf in force */
	bool swapped; /* DELTA: the stops are done, and the new tree is the one that runs */
	bool failed;
	enum rg_look look;
	bool found; /* LOOK: a check has passed, or has timed out in RG_LOOK_ALL */
	bool stuck; /* STOP: a resource that had been started did not stop. CHECK: the failed one asks for fencing */
	bool crash_loop; /* CHECK: it has failed, and restarts on this node have not helped */
	bool recovering; /* CHECK: the program that runs is `recover` */
	unsigned n_down; /* DELTA, SUBTREE: so many steps are stops */
	char why[RG_WHY_MAX];
	struct clu_child_end agent_end; /* of a stop whose cgroup is being emptied; `child` is the id of that request */
	char target[64]; /* MIGRATE */
	uint64_t begun_ms;
};

#define RG_HUNG_START_MS 30000u
#define RG_MAX_TOLD_TREES 64 /* in one heartbeat */
#define RG_MAX_TOLD_RESOURCES 64 /* of one service */

/* What the node that runs a service last said of its resources (rg_resources.c). */
struct rg_heard_resources {
	uint64_t txn, at_ms;
	uint32_t tree;
	uint8_t states[RG_MAX_TOLD_RESOURCES];
};

#define RG_RETRY_PAUSE_MS 5000u /* the first one */

struct rg_retry {
	uint64_t start_ms; /* when the start here began, or failed; 0: none was tried since the service last ran */
	unsigned attempts; /* that this node is still to ask for */
	uint32_t pause_ms;
	uint64_t not_before_ms;
};

/* What the end of maintenance mode has decided for this node; rg_handback_settle() carries it out. */
enum rg_settle {
	RG_SETTLE_NONE,
	RG_SETTLE_KEEP,
	RG_SETTLE_STOP
};

/* How far `next` has come on its way to be the running tree (rg_change.c). */
enum rg_change {
	RG_CHANGE_NONE, /* there is none, or it was refused */
	RG_CHANGE_NEW,
	RG_CHANGE_VALID
};

/* What every step looks at comes first, as in struct rg_svc. */
struct rg_local {
	enum rg_change change;
	bool active; /* may be running here: from a start's begin to a stop that went well */
	bool resumed; /* not active, but `tree` may have resources here until a stop proves otherwise (rg_resume.c) */
	bool init_failed; /* its first stop failed: it may be active here */
	bool stop_failed;
	bool excused; /* ... and an operator has disabled it with that in mind */
	bool inherited; /* frozen, runs on from this daemon's former life */
	bool look; /* ... perhaps: it is checked before anything is stopped */
	bool tree_has_gaps; /* `tree` lacks resources without agents, and was not started here: a stop by it proves nothing */
	unsigned runs_without; /* n_lacking at its start here */
	struct rg_inst *tree; /* by which it was started; rg_tree_use() sets it */
	struct clu_conf *recorded_conf; /* by which it is recorded, under the name recorded_as; held. NULL: it has no record */
	struct clu_buf recorded_header; /* of that record (rg_definition.c) */
	bool inited; /* was stopped here once */
	bool answered_due; /* the others have not been told of answered_txn */
	uint64_t failed_txn; /* all were told that it failed: nothing more is done about it here */
	uint64_t tree_bits; /* rg_share_bits() of `tree` */
	uint64_t next_check_ms; /* the last result of rg_check_deadline(); whatever may make a check due earlier sets 0 */
	struct rg_copy_run *copy; /* of a replica that has run here (rg_copy_run.c); one allocation */
	struct rg_op op;
	bool rebuild; /* a configuration came while an operation used the trees */
	bool unfinished; /* it runs, and an update has ended the start of a part of it */
	bool looked_in_vain; /* whether it runs could not be told: it is stopped */
	bool found; /* ... or it was seen to run: a guest, which goes on; until the group knows */
	enum rg_settle settle;
	bool guard_due; /* it was taken over after maintenance, and the service's own agent has yet to take the guard lock */
	bool guard_tried; /* ... while it is frozen. A failure is ignored then, so the unfreeze repeats that */
	bool next_may_run; /* it was taken over after maintenance, and `next` has not been applied since */
	uint32_t unstopped_at; /* a member that holds the end of maintenance mode up, since its stop fails; for people */
	bool last_try; /* this node shuts down, and has begun to stop it once more */
	uint64_t done_txn; /* the result of this transition's operation has been sent */
	struct rg_inst *next; /* of the configuration in force, when that is another */
	bool next_differs; /* rg_delta_exists() between `tree` and `next` */
	uint64_t deferral_txn; /* of its report of rg_svc.deferred that is under way; 0: none is */
	bool restarting; /* an update has interrupted it, and not all of it has started again */
	uint64_t restarting_txn; /* of its report of that which is under way; 0: none is */
	uint64_t answered_txn, answered_ms; /* a check of this transition went well, the first at this time */
	struct rg_move *moves; /* the newest last, RG_MAX_MOVES of them; NULL: none yet */
	unsigned n_moves;
	struct rg_uptime uptime;
	uint32_t moved[RG_NCAUSES];
	struct rg_heard_resources heard;
	struct rg_window restarts;
	uint32_t failures_here; /* failed checks on this node, with no stable run in between (rg_crash_loop.c) */
	struct rg_retry retry;
	bool never_started; /* since its last start began here, a resource has failed to start, or to stop without a start */
	uint64_t timed_txn, timer_ms; /* the transition that rg_recovery_report.c times, and when that time is over */
	uint64_t failback_window; /* number of the window in which this node last asked for a failback */
	uint64_t failback_asked_ms; /* when it last asked for the checks before that */
	uint64_t looked, look_again_ms; /* the last rg_svc.look that this node has answered; when it answers again */
	enum rg_saw saw; /* that answer */
	/* Texts that few services have are allocated: a node that joins makes all these records in one step. */
	struct clu_buf look_fault; /* why a member cannot answer for its unchecked entry */
	struct rg_obstacle *tracked; /* rg_set_tracked(); NULL: none */
	struct clu_buf refusal; /* why a resource does not accept `next` */
	struct clu_buf agent_words; /* the last line of op.agent_end */
	struct rg_slow {
		uint32_t nodeid, ran_ms, limit_ms;
		uint64_t heard_ms, txn;
		bool is_start;
		char what[112];
	} slow; /* as its node said; rg_slow.c */
	struct clu_buf fault; /* of cluster.conf, for which a part of the tree (or all of it) is left out */
	char lack[RG_WHY_MAX]; /* an agent that is missing here, "" when none is ... */
	struct clu_buf lack_said; /* ... as the group knows it */
	unsigned n_lacking; /* resources whose agents are missing here */
	bool lack_optional; /* the rest can run without them */
	char recorded_as[RG_NAME_MAX];
	struct clu_buf missing_agent; /* COMPAT: the type that `tree` lacked when it was taken over from an earlier release */
};

/* The step whose program runs; NULL: none does. */
static inline const struct rg_step *rg_running_step(const struct rg_op *op)
{
	return op->kind && op->child && op->at < op->plan.n ? &op->plan.steps[op->at] : NULL;
}

/* Resources of `tree` may be active on this node. A forced disable ends that, also if the stop has failed. */
static inline bool rg_may_hold_tree(const struct rg_local *l)
{
	return (l->active || l->resumed) && !(l->stop_failed && l->excused);
}

/* `tree` may have resources that the service's definition in force has not. */
static inline bool rg_tree_may_be_former(const struct rg_svc *s)
{
	const struct rg_local *l = s->local;

	return s->gone || l->next || l->rebuild || *l->lack || l->fault.len;
}

/* This node has nothing to do about a removed service any more. */
static inline bool rg_local_is_idle(const struct rg_local *l)
{
	return !l->op.kind && !l->active && !l->resumed;
}

#endif
