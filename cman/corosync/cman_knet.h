/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads corosync's list of nodes and knet's counters from cmap. Every call blocks while corosync is stopped. */
#ifndef CMAN_KNET_H
#define CMAN_KNET_H

#include <stdint.h>

#include <corosync/cmap.h>

#include "clu_core.h"
#include "cman_plan.h"

/* An unsigned number of any width, because the widths differ between releases. 0 if the key is absent. */
uint64_t cman_knet_number(cmap_handle_t map, const char *key);
/* Fills in the ids of the configured nodes, this node included, and returns their count. */
unsigned cman_knet_nodes(cmap_handle_t map, uint32_t ret[CLU_MAX_NODES]);
/* Fills in the numbers of the links to a node, and returns their count. Other transports than knet have no links. */
unsigned cman_knet_links(cmap_handle_t stats, uint32_t nodeid, unsigned ret[CMAN_MAX_LINKS]);
uint64_t cman_knet_counter(cmap_handle_t stats, uint32_t nodeid, unsigned link, const char *name);

#endif
