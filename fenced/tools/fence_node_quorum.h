/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What fence_node waits for. A node that is cut off must not open its own way to the disks, nor cross the fencing of its peer. */
#ifndef FENCE_NODE_QUORUM_H
#define FENCE_NODE_QUORUM_H

#include <stdbool.h>

#include "clu_buf.h"

/*
 * Waits up to wait_s (-1: for ever) until this node is quorate, and the node is no victim. nodeid: 0 for this node. Returns 0,
 * or -ETIMEDOUT or another negative errno with the reason in why.
 */
int fence_node_await_quorum(uint32_t nodeid, long wait_s, struct clu_buf *why);

/* The node id that fenced runs with; waits for fenced like the above. 0, -ECONNREFUSED, ... */
int fence_node_own_id(long wait_s, uint32_t *ret, struct clu_buf *why);

/* fenced says so within a moment. */
bool fence_node_lacks_quorum(void);

/* fenced says within a moment that the node is a member, or was lost as one. */
bool fence_node_was_met(uint32_t nodeid);

/* For a pair: waits for this node's turn to fence. false: this node may have lost a split, and must not fence its peer. */
bool fence_node_await_turn(uint32_t nodeid, const char *name);

#endif
