/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans in a tool: made from the cluster.conf in force, and run by this process, whatever the domain does. */
#ifndef FENCE_LOCAL_H
#define FENCE_LOCAL_H

#include "clu_child.h"
#include "clu_fence_plan.h"

struct fence_local {
	const char *tool;
	struct clu_conf *conf;
	uint32_t timeout_s, check_interval_s;
	bool two_node;
	const char *agent_path;
	const char *self; /* NULL until a plan has needed it */
	struct fence_catalog catalog;
	qb_loop_t *loop;
	struct clu_children *children;
	/* Of the last agent. */
	const struct fence_step *step; /* NULL: it was none */
	const char *described; /* it printed the metadata of this agent; NULL: it did not */
	struct clu_child_end end; /* without its tail */
	bool found_off; /* it had nothing to switch off */
	char reason[512];
};

/* These print what fails on stderr, behind the tool's name. */
int fence_local_open(struct fence_local *l, const char *tool); /* close it in any case */
int fence_local_open_masked(struct fence_local *l, const char *tool); /* the same with a reader's copy of the file */
int fence_local_open_draft(struct fence_local *l, const char *tool, struct clu_conf *conf); /* it takes the reference */
void fence_local_close(struct fence_local *l);
/* By the full name, else by the short one. The result points into the document; NULL: no such node. */
const char *fence_local_node(const struct fence_local *l, const char *given);
int fence_local_plan(struct fence_local *l, const char *node, enum fence_plan_kind kind, struct fence_plan **ret);

/* The program of a step; false and the reason in l->reason when it cannot run here. */
bool fence_local_find(struct fence_local *l, const struct fence_step *s, char *path, unsigned size);
/* Runs one step to its end: FE_AGENT_SUCCESS, or the error with l->reason. l->end tells the exit code. */
enum fence_error fence_local_run(struct fence_local *l, const struct fence_step *s);

/* Runs another tool. 0, or -EIO and its last line in l->reason. */
int fence_local_command(struct fence_local *l, const char *const *argv, uint32_t deadline_ms);

#endif
