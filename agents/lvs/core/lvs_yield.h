/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Under rgmanager: when the router gives way to another node, and to which. Nodes are compared by pulse_fitness.h. Pure. */
#ifndef LVS_YIELD_H
#define LVS_YIELD_H

#include "pulse_fitness.h"

#define LVS_YIELD_NODES 32
#define LVS_YIELD_LINK_MS 200 /* a switch that fails takes the links of all nodes, but not at the same moment */

struct lvs_yield_node {
	uint32_t id;
	struct pulse_fitness fitness;
	uint64_t heard_ms;
	uint64_t due_ms; /* 0: it is no fitter; else from when on it has been fitter for long enough */
	uint64_t barred_until_ms;
};

struct lvs_yield {
	struct lvs_yield_node nodes[LVS_YIELD_NODES]; /* the others */
	unsigned n;
	bool was_unable; /* this router, at the last choice */
};

/* serves: the router runs there, so the node is no longer barred. */
void lvs_yield_heard(struct lvs_yield *y, uint32_t id, const struct pulse_fitness *f, bool serves, uint64_t now_ms);
void lvs_yield_left(struct lvs_yield *y, uint32_t id);
/* The node is not chosen before this time, unless the router loses a link meanwhile. */
void lvs_yield_bar(struct lvs_yield *y, uint32_t id, uint64_t until_ms);
/*
 * The fittest node that has been fitter than this one for steady_ms, and has said so afterwards; 0: none. A router without a link
 * waits for LVS_YIELD_LINK_MS only. own: NULL while the router does not run here.
 */
uint32_t lvs_yield_choose(struct lvs_yield *y, const struct pulse_fitness *own, uint64_t steady_ms, uint64_t now_ms);
/* From when on the choice waits for a fresh message of another node; UINT64_MAX: it does not. */
uint64_t lvs_yield_deadline(const struct lvs_yield *y);

#endif
