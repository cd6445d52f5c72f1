/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads corosync's list of nodes and knet's counters from cmap. Every call blocks while corosync is stopped. */
#ifndef CMAN_KNET_H
#define CMAN_KNET_H

#include <stdint.h>

#include <corosync/cmap.h>

#include "clu_core.h"
#include "cman_plan.h"

/* The configured consensus time, while fenced has lengthened it for an early ring. */
#define CMAN_SAVED_CONSENSUS_KEY "totem.hawser_consensus"

struct cman_knet {
	struct qb_ipcc_connection *flow;
	cmap_handle_t map, stats;
};

struct cman_knet_link {
	unsigned number;
	bool connected;
};

/* False: corosync does not run, and nothing needs closing. */
bool cman_knet_open(struct cman_knet *k);
void cman_knet_close(struct cman_knet *k);
/* The handle of the map that holds this key, for one call. Waits until corosync reads requests (clu_flow.h). */
cmap_handle_t cman_knet_map(const struct cman_knet *k, const char *key);
/* An unsigned number of any width, because the widths differ between releases. 0 if the key is absent. */
uint64_t cman_knet_number(const struct cman_knet *k, const char *key);
/* Fills in the ids of the configured nodes, this node included, and returns their count. */
unsigned cman_knet_nodes(const struct cman_knet *k, uint32_t ret[CLU_MAX_NODES]);
/* Fills in the links to a node, and returns their count. Other transports than knet have no links. */
unsigned cman_knet_links(const struct cman_knet *k, uint32_t nodeid, struct cman_knet_link ret[CMAN_MAX_LINKS]);
uint64_t cman_knet_counter(const struct cman_knet *k, uint32_t nodeid, unsigned link, const char *name);

#endif
