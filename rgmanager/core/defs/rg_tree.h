/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The resource tree of one service: references resolved, defaults and inherited
 * parameters filled in, children in the order that doc/original/rgmanager.md 6 demands. Pure;
 * a tree owns all its text and borrows only the agents' metadata.
 */
#ifndef RG_TREE_H
#define RG_TREE_H

#include "clu_resource_order.h"
#include "rg_meta.h"
#include "rg_rm.h"

#define RG_MAX_DEPTH 24 /* levels of nesting */
#define RG_MAX_CHECKS 8 /* status actions (depths) of one resource */

enum rg_inst_state { RG_I_STOPPED,
	RG_I_STARTED,
	RG_I_FAILED,
	RG_I_DISABLED };
enum rg_checked {
	RG_NOT_CHECKED,
	RG_HAS_PASSED,
	RG_HAS_FAILED,
};
enum rg_independent { RG_DEPENDENT,
	RG_INDEPENDENT,
	RG_NON_CRITICAL };

#define RG_WINDOW_GROUPS 16

/* Counts events inside a time window: tested first, then counted. Many expire in groups, each with its first. */
struct rg_window {
	uint32_t max, expire_s; /* max 0 = no window; expire_s 0 = nothing is forgotten */
	uint64_t stamp_ms[RG_WINDOW_GROUPS];
	uint16_t events[RG_WINDOW_GROUPS];
	unsigned n;
};

struct rg_value {
	const char *name; /* in the metadata */
	char *value; /* after inheritance; NULL = none */
	bool own; /* given on the element or by default, not inherited */
};

struct rg_inst {
	const struct rg_meta *meta;
	struct rg_inst *parent, *child, *next; /* children in tree order */
	char *key; /* TYPE:FIRST-PARAMETER: identity, and what agents and people see */
	const char *identity; /* in the ledger: res_id, or else v7_identity; NULL: it has no entry */
	char *v7_identity; /* rg_v7_identity(); NULL: it has none */
	const struct clu_res_type *type;
	char *res_id; /* clu_res_identity(); NULL: it has none */
	char *ocf_name; /* CLU_RES_OCF_NAME; NULL: not given */
	const char *mountpoint, *device, *address; /* each NULL where it has none */
	bool exclusive, read_only;
	unsigned rank; /* its place in the start order, from 1; 0 in a tree that start levels alone order */
	struct clu_res_place *place; /* only while the tree is built */
	uint32_t key_hash; /* most keys differ in it: they are compared for all resources with each program that runs */
	struct rg_value *values; /* one per parameter of meta, in its order */
	struct rg_meta_action *actions; /* metadata with the overrides of <action> */
	unsigned n_actions;
	unsigned checks[RG_MAX_CHECKS], n_checks; /* status actions: their places in `actions` */
	enum rg_role role; /* of the outer resource of a replicated service */
	enum rg_mode mode; /* of that one, and of the root */
	bool is_inline;
	bool shares_device; /* an <fs> whose device another <fs> names too (rg_disk.c) */
	enum rg_independent independent;
	bool enforce_timeouts;
	bool failure_fences; /* __on_failure="fence", its own or the service's */
	unsigned instances; /* of its service; 0: that has no instances= */
	bool kill_leftovers; /* its stop has ended only when its cgroup is empty */
	struct rg_window failures, restarts;

	/* Of a root: where it was read from (rg_tree_set_origin). */
	struct clu_conf *conf; /* held */
	char service[RG_NAME_MAX];
	bool has_old_name; /* a resource still runs with the service's former name (rg_delta_keep_names) */

	/* Run state on this node. */
	enum rg_inst_state state;
	bool left_active; /* an earlier rgmanager may have started it, whatever `state` says */
	bool interrupted; /* it was stopped, and its last action was a start that rgmanager ended early */
	bool suspected; /* a process or address of it was lost since its last agent began */
	bool process_ended; /* a process of it has ended, and no agent of it has succeeded since */
	bool has_died; /* a check has failed after that, now or in an earlier run: it needs a process */
	enum rg_checked checked; /* since started_ms */
	uint64_t started_ms; /* end of its last start or recover */
	uint64_t check_ms[RG_MAX_CHECKS]; /* last end of each check, in the order of `actions`; 0 = never */
	uint32_t restarts_in_a_row; /* of an independent subtree ... */
	uint64_t restarted_ms; /* ... and the time of the last one */

	/* Marks of a comparison (rg_delta.h). */
	struct rg_inst *twin; /* in the other tree; NULL: none there */
	bool need_stop, need_start, reconfig;
};

/* What a tree lacks, the first of each kind; "" = nothing. */
struct rg_gaps {
	char agent[200]; /* an agent that this node does not have */
	unsigned n_agents; /* resources that are left out for want of their agents */
	bool essential; /* one of them is the root, storage or an address: the rest must not run without it */
	char part[200]; /* left out for a fault of the document, on all nodes alike */
	struct clu_buf *plain; /* NULL, or where the same is said in one line each, without its place, for rg_test */
	struct clu_buf *type; /* NULL, or where the type of `agent` is put */
};

/*
 * The tree of the service whose policy is p. Faults of single elements are
 * appended to findings and the element left out with what is below it; siblings
 * stay. gaps may be NULL. 0; -ENOENT when the root itself cannot be built (its agent
 * is not installed, for instance): the reason is in findings; -ENOMEM.
 */
int rg_tree_build(const struct rg_policy *p, const struct rg_registry *reg,
	struct rg_inst **ret, struct clu_buf *findings, struct rg_gaps *gaps);
void rg_tree_set_origin(struct rg_inst *root, struct clu_conf *conf, const char *service);
struct rg_inst *rg_tree_free(struct rg_inst *root); /* accepts NULL, returns NULL */

/*
 * One disk or one address is not given to two resources: the later one is left out. A name alone is no such thing, unless the
 * agent goes by it: resources that are called alike run side by side. Mount points and cluster file systems may be shared
 * (rg_share.c), and so may the device of an <fs> on one node (rg_disk.c).
 * Returns the parameter that def shares with an earlier definition, *ret, or -1.
 */
int rg_collision(const struct rg_defs *defs, const struct rg_meta *m, const struct clu_node *def, const struct clu_node **ret);

/* Next in document order (parent first), NULL at the end; root bounds the walk. */
struct rg_inst *rg_inst_walk(struct rg_inst *root, struct rg_inst *i);

static inline const char *rg_check_action(const struct rg_inst *i)
{
	return i->meta->ocf ? "monitor" : "status";
}

struct rg_inst *rg_independent_part(struct rg_inst *i); /* the nearest independent subtree around it; NULL: none */
struct rg_inst *rg_tree_find_identity(struct rg_inst *root, const char *identity); /* NULL: none; root may be NULL */
struct rg_inst *rg_tree_find_resource(struct rg_inst *root, const char *res_id); /* the same, by res_id */
bool rg_tree_includes(struct rg_inst *root, struct rg_inst *other); /* each identity of the other tree; each may be NULL */
void rg_tree_set_state(struct rg_inst *root, enum rg_inst_state state); /* of root and all below it */
const char *rg_inst_value(const struct rg_inst *i, const char *param);

/* Index of the action, -1 when the agent does not have it (it then counts as done). */
int rg_inst_action(const struct rg_inst *i, const char *name);

bool rg_window_exceeded(struct rg_window *w, uint64_t now_ms);
void rg_window_add(struct rg_window *w, uint64_t now_ms);

/* The tree as text, in rg_test's shape. */
void rg_tree_print(const struct rg_inst *root, struct clu_buf *ret);

/* ---- rg_plan.c: order of operations (doc/original/rgmanager.md 9) ---- */

enum rg_step_kind { RG_STEP_START,
	RG_STEP_STOP,
	RG_STEP_CHECK,
	RG_STEP_RECONFIG,
	RG_STEP_RECOVER,
	RG_STEP_MIGRATE,
	RG_STEP_VALIDATE };

struct rg_step {
	struct rg_inst *inst;
	enum rg_step_kind kind;
	int action; /* index into inst->actions */
	unsigned check; /* CHECK: which of the instance's checks */
};

struct rg_plan {
	struct rg_step *steps;
	unsigned n, cap;
	int error; /* 0 or -ENOMEM */
};

/* Appends what starts / stops the instance with all that is below it. */
void rg_plan_start(struct rg_plan *p, struct rg_inst *i);
void rg_plan_stop(struct rg_plan *p, struct rg_inst *i);
/* Sorts the steps from `first` on by their ranks. They are all starts, or all stops, which go backwards. */
void rg_plan_sort(struct rg_plan *p, unsigned first);
/* Sets the ranks of a tree whose resources have their places. 0 or -ENOMEM. */
int rg_plan_rank(struct rg_inst *root);
void rg_plan_add(struct rg_plan *p, struct rg_inst *i, enum rg_step_kind kind, const char *action);
void rg_plan_free(struct rg_plan *p);
const char *rg_step_name(enum rg_step_kind kind);

#endif
