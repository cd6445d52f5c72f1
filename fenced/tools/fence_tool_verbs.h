/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence_tool plan, history and drill. Each returns the exit code. */
#ifndef FENCE_TOOL_VERBS_H
#define FENCE_TOOL_VERBS_H

#include <stdbool.h>

int fence_tool_plan(const char *node, bool json, bool masked);

/* node: NULL for all. */
int fence_tool_history(const char *node, bool json);

struct fence_drill_options {
	unsigned method; /* from 1; 0: the first that switches something */
	long wait_s; /* for the node to go down; 0: by the token */
	bool force, json;
};
int fence_tool_drill(const char *node, const struct fence_drill_options *o);

#endif
