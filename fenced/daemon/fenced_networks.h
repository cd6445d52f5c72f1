/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads this node's networks and their carriers from the kernel. That blocks while a network driver hangs. */
#ifndef FENCED_NETWORKS_H
#define FENCED_NETWORKS_H

#include "fenced_uplink.h"

/*
 * Brings the list up to date. An interface without a carrier keeps its entries, since a network manager removes its addresses
 * and routes. Returns 0, or a negative errno and leaves the list as it is.
 */
int fenced_networks_update(struct fdom_networks *all);
/* Sets has_clients where a neighbour has answered so recently. Returns 0 or a negative errno. */
int fenced_networks_find_clients(struct fdom_networks *all, uint64_t within_ms);

#endif
