/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An operator starts a resource by hand, and hawser-preflight reports it. The simulated kernel sends no event, so only a fresh
 * check can find it. The operator undoes the work before the members change, since only members can report it.
 */
#ifndef SIM_BY_HAND_H
#define SIM_BY_HAND_H

#include "sim_agents.h"

#define SIM_PREFLIGHT "/sim/hawser-preflight"

/* false: the resource is in use, or a service that has it is not disabled. */
bool sim_by_hand_begin(struct sim_world *w, unsigned node, const char *resource, uint64_t for_us);
void sim_by_hand_end(struct sim_world *w);
/* An agent starts or stops a resource. Fails the history if that harms the operator's work. */
void sim_by_hand_agent(struct sim_world *w, unsigned node, const char *resource, uint64_t child, bool starts);
void sim_preflight(struct sim_world *w, unsigned node, const struct clu_run *run, struct sim_ending *end);

#endif
