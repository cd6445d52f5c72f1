/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves the services off a node for a drill, by clusvcadm. */
#ifndef FENCE_TOOL_DRAIN_H
#define FENCE_TOOL_DRAIN_H

#include "fence_local.h"

#define FENCE_DRAIN_NOT_STORED 1 /* done, but this node could not write it to its disk */

/* 0 or the above: no service runs on the node; else a negative errno and l->reason. *ret_undo: it was not drained before. */
int fence_tool_drain(struct fence_local *l, const char *node, bool *ret_undo);
int fence_tool_undrain(struct fence_local *l, const char *node);

#endif
