/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the files of the executor. */
#ifndef RG_EXEC_PRIV_H
#define RG_EXEC_PRIV_H

#include "rg_agent_env.h"
#include "rg_delta.h"
#include "rg_exec.h"

/* Exit codes of agents. */
#define RG_BAD_ARGUMENTS 2
#define RG_NOT_INSTALLED 5
#define RG_NOT_CONFIGURED 6
#define RG_NOT_RUNNING 7

/* Switched off, or below what is. */
static inline bool rg_below_disabled(const struct rg_inst *i)
{
	for (; i; i = i->parent)
		if (i->state == RG_I_DISABLED)
			return true;
	return false;
}

/* rg_agent_text.c */
const char *rg_agent_reason(const char *tail);
void rg_agent_line(const struct rg_inst *i, const char *line, char ret[RG_WHY_MAX]); /* of its output, without secrets */
void rg_agent_failure(const struct rg_step *st, const struct clu_child_end *e, char ret[RG_WHY_MAX]);

/* rg_change.c */
bool rg_change_act(struct rg *rg, struct rg_svc *s); /* false: it has no new definition to take now */
void rg_change_end_hung_start(struct rg *rg, struct rg_svc *s); /* if an update has changed or removed that resource */
bool rg_change_finish_start(struct rg *rg, struct rg_svc *s); /* plans the starts left after that; false: none was ended */
void rg_change_report_deferral(struct rg *rg, struct rg_svc *s);
void rg_change_report_restart(struct rg *rg, struct rg_svc *s); /* tells all members when rg_svc.restarting must change */
bool rg_change_holds_checks(const struct rg *rg, const struct rg_svc *s);
void rg_change_validated(struct rg *rg, struct rg_svc *s);

/* rg_check.c */
uint64_t rg_check_deadline(const struct rg_svc *s);
bool rg_check_plan(struct rg *rg, struct rg_svc *s);
void rg_check_failed(struct rg *rg, struct rg_svc *s, struct rg_inst *i);

/* rg_crash_loop.c: counts the failed check of i, whose independent subtree is `part`. true: the service has failed, and moves. */
bool rg_crash_loop_ends(const struct rg *rg, struct rg_svc *s, struct rg_inst *i, const struct rg_inst *part);

/* rg_contain.c */
void rg_cgroup_path(const struct rg *rg, const struct rg_step *st, struct clu_buf *ret); /* nothing: the step runs in none */
void rg_cgroup_watch(struct rg *rg, uint64_t id, const struct rg_inst *i, const char *pid_file, bool expects_process);
/* An agent has ended. true: the step goes on until its cgroup is empty, and rg_cgroup_stopped() ends it. */
bool rg_cgroup_stop(struct rg *rg, struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e);
void rg_cgroup_stopped(struct rg *rg, const struct clu_device *d);

/* rg_guard.c, rg_disk.c */
enum rg_ruling {
	RG_STEP_RUNS,
	RG_STEP_WAITS,
	RG_STEP_IS_SKIPPED,
	RG_STEP_FAILS, /* and ends its operation; op.why has the reason */
};
typedef enum rg_ruling rg_guard_fn(struct rg *rg, struct rg_svc *s, const struct rg_step *st);
rg_guard_fn rg_guard_step;
rg_guard_fn rg_protect_disk; /* another node may have the step's device mounted */
/* Is it an <fs> that writes to a disk which no other service names? */
bool rg_is_sole_writer(const struct rg *rg, const struct rg_svc *s, const struct rg_inst *i);

/* rg_copy_agent.c */
uint64_t rg_last_offset_read(const char *output); /* of `demote`; 0: it has printed none */
struct rg_ids rg_standbys(const struct rg_sync *y); /* the set without the primary */
void rg_lineage_env(const struct rg_svc *s, struct rg_agent_env *env); /* for what is nested in a replicated resource */
/* For a resource that has a role. standbys: NULL for those of the record. */
void rg_copy_env(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i, const struct rg_ids *standbys,
	struct rg_agent_env *env);
bool rg_position_read(const struct clu_conf *conf, const struct rg_inst *i, const char *output, struct rg_position *ret);

/* rg_copy_run.c */
void rg_copy_step_done(const struct rg *rg, const struct rg_svc *s, const struct rg_step *st, const char *output);
bool rg_copy_child_ended(struct rg *rg, const struct rg_svc *replica, const struct clu_child_end *e); /* false: not its own */
/* The next step waits for the record, or for another program of the same copy. An outdated one is killed. */
bool rg_copy_holds_step(struct rg *rg, const struct rg_svc *s);
rg_guard_fn rg_protect_copy; /* the last guard */

/* rg_event_run.c */
bool rg_event_ended(struct rg *rg, const struct clu_child_end *e); /* false: it was none of these programs */

/* rg_first_stop.c */
bool rg_is_outsider(const struct rg *rg, const struct rg_svc *s); /* this node may not run it, and has none of it */
bool rg_first_stop_waits(const struct rg *rg, const struct rg_svc *s); /* a server may have its data below a mount point of it */
void rg_first_stop_add_probes(struct rg *rg, struct rg_svc *s); /* a check that says "not running" skips the stop behind it */

/* rg_local.c */
void rg_local_ended(struct rg *rg, struct rg_svc *s);

/* rg_op.c */
struct rg_call {
	const struct rg_ids *standbys; /* see rg_copy_env() */
	uint32_t deadline_ms, grace_ms; /* 0: the usual ones */
};
uint64_t rg_agent_run(struct rg *rg, const struct rg_svc *s, const struct rg_step *st, const struct rg_call *call); /* its id */
void rg_mark_stopped(struct rg_inst *i);
void rg_op_abort(struct rg *rg, struct rg_svc *s);
void rg_step_ended(struct rg *rg, struct rg_svc *s, const struct clu_child_end *e);
void rg_op_turn(struct rg *rg, struct rg_svc *s); /* runs the program that it waited for */

/* rg_order.c */
/* It does not belong on this node, and is not active here: no agent of it may run. */
bool rg_is_foreign(const struct rg *rg, const struct rg_svc *s);
/* A service that had to stop before it, and could not; NULL: none, or an operator has taken the risk. */
const struct rg_svc *rg_stop_held_by(const struct rg *rg, const struct rg_svc *s);
/* Its next program waits: for the stop of its dependents, or for the service as it was defined before. */
bool rg_waits_for_others(const struct rg *rg, const struct rg_svc *s, bool any_gone); /* some service is removed */

/* rg_definition.c */
void rg_definition_prepare(struct rg *rg); /* a new cluster.conf is in force */
void rg_definition_remove(struct rg *rg, const char *service);
size_t rg_definition_header(const struct rg_definition_record *r, struct clu_buf *ret); /* returns its length */
unsigned rg_definition_left_out(const struct clu_buf *header); /* resources that had no agent at the start */

/* rg_handback.c */
bool rg_handback_guard(struct rg *rg, struct rg_svc *s); /* true: it has planned an operation */
void rg_keep_tree(struct rg_local *l); /* it runs here, although this daemon has not started it */
bool rg_handback_fears_second_copy(const struct rg *rg, const struct rg_svc *s); /* its first stop here has failed */

/* rg_prefetch.c */
bool rg_prefetch_ended(struct rg *rg, const struct clu_child_end *e); /* false: it was another program */

/* rg_renew.c */
void rg_look_later(struct rg *rg); /* for missing agents, and whether refused definitions are accepted */
void rg_tree_advance(struct rg *rg, struct rg_svc *s); /* what runs is `next` from now on; the two trees change places */
void rg_tree_renew(struct rg *rg, struct rg_svc *s); /* reads the service's tree from the document in force */

/* rg_resume.c */
void rg_resume_hand_over(struct rg *rg, struct rg_svc *removed);

/* rg_look.c */
uint64_t rg_unchecked_deadline(const struct rg *rg, const struct rg_svc *s); /* when this node has to look */
void rg_look_plan(struct rg *rg, struct rg_svc *s, enum rg_look look); /* of an RG_OP_LOOK that has just begun */
void rg_look_step_failed(struct rg_svc *s, const struct rg_step *st, const struct clu_child_end *e);
void rg_look_end(struct rg *rg, struct rg_svc *s);

/* rg_share.c */
bool rg_other_needs(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i); /* it has started it here too */
/* Another service runs the same program here, under another name. */
bool rg_runs_for_other(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i);
bool rg_trees_overlap(struct rg_inst *a, struct rg_inst *b); /* below their roots; each may be NULL */
bool rg_is_held_by_former(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i); /* service, on this node */
/* The other service that has something else mounted on the instance's mount point here; NULL: none. */
const struct rg_svc *rg_mountpoint_taken(const struct rg *rg, const struct rg_svc *own, const struct rg_inst *i);

/* rg_slots.c */
uint64_t rg_slots_deadline(const struct rg *rg);
/* This machine was short of something, and the program was not run. */
void rg_slots_no_room(struct rg *rg, struct rg_svc *s, const struct rg_inst *i, const struct clu_child_end *e);

/* rg_watch.c */
/* The resource runs. output: that of its agent. */
void rg_watch(struct rg *rg, const struct rg_svc *s, const struct rg_inst *i, const char *output, bool just_started);
void rg_check_at(struct rg_local *l, struct rg_inst *i, uint64_t due_ms); /* sets the time of its shallowest check */
void rg_tree_use(struct rg_local *l, struct rg_inst *tree); /* the caller keeps or frees the former tree */
uint64_t rg_share_bits(struct rg_inst *tree); /* trees without a bit in common share no resource */
uint64_t rg_watch_id(const struct rg_svc *s, const struct rg_inst *i);

#endif
