/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pair: a node that serves and is sound is never switched off by an unfit peer, and never are both switched off.
 * It holds for devices that act within their turn, and for one fault at a time: sim_pair_faults.h draws such histories.
 */
#include "sim_rules.h"

#define BOOT_WAIT_US (600u * UINT64_C(1000000))
#define MOST_OFFS 2 /* the loser of the split; then, after the boot wait, the winner */

static bool serves(const struct sim_world *w, unsigned node)
{
	const struct rules *r = w->rules;

	for (unsigned i = 0; i < r->n_res; i++)
		if (r->res[i].active & SIM_BIT(node))
			return true;
	return false;
}

/* NULL: the node is fit. */
static const char *unfitness(const struct sim_world *w, unsigned node)
{
	const struct sim_node *n = &w->node[node];

	/* A stall or a drain belongs to the boot before the split. */
	if (w->split_us && n->booted_us >= w->split_us)
		return w->now_us < n->booted_us + BOOT_WAIT_US ? "has just booted" : NULL;
	if (w->drained & SIM_BIT(node))
		return "is drained";
	if (n->unplugged_us > n->booted_us)
		return "has lost its link";
	return n->hung_until > n->booted_us ? "has stalled" : NULL;
}

/* The victim has had no worse chance to fence than its peer. */
static bool could_fence(const struct sim_world *w, unsigned victim, unsigned by)
{
	return w->node[by].pw.bmc != SIM_SWITCH_DEAD && w->node[by].pw.bmc_since_us <= w->node[victim].pw.bmc_since_us;
}

void sim_promise_pair(struct sim_world *w, unsigned by, uint64_t by_boot, unsigned victim)
{
	if (!w->pair_promise || !w->node[victim].power)
		return;
	if (w->node[by].boot != by_boot)
		sim_fail(w, "pair: nodes %u and %u have switched each other off", by, victim);
	else if (serves(w, victim) && !unfitness(w, victim) && unfitness(w, by) && could_fence(w, victim, by))
		sim_fail(w, "pair: node %u serves, and is switched off by node %u, which %s", victim, by, unfitness(w, by));
	else if (++((struct rules *)w->rules)->pair_offs > MOST_OFFS)
		sim_fail(w, "pair: the nodes fence each other in a loop");
}
