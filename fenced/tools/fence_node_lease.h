/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef FENCE_NODE_LEASE_H
#define FENCE_NODE_LEASE_H

#include <stdbool.h>

/*
 * A watchdog method in fence_node. Only the fence domain can end a lease: the node is made a victim, and the domain's result
 * is waited for. false: the node is not fenced, and the reason is on stderr.
 */
bool fence_node_by_lease(const char *node);

#endif
