/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FENCE_NODE_TELL_H
#define FENCE_NODE_TELL_H

#include <stdbool.h>

#include "clu_buf.h"
#include "clu_client.h"

/* Keeps the node from joining the fence domain until the result is closed. NULL: fenced is not there, or hangs. */
struct clu_client *fence_node_announce(const char *node);

/*
 * Tells the fence domain that the node was fenced by hand. 0, or negative errno with a line for people in said. A domain
 * that has lost a member confirms nothing before the cluster has noticed the loss: it is waited for.
 * hit_ms: a node that has come up since then is not meant. power: the method's power devices.
 */
int fence_node_tell(const char *node, uint64_t hit_ms, const char *power, struct clu_buf *said);

/* The node's earlier writes may still wait in a gnbd_serv. False, and the reason in errs: fenced has not ruled that out. */
bool fence_node_await_storage(const char *node, struct clu_buf *errs);

#endif
