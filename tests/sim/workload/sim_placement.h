/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hasim --rules: every cluster has instances=, with= and apart=, health checks, and an operator who uses the rules. */
#ifndef SIM_PLACEMENT_H
#define SIM_PLACEMENT_H

#include "sim_plan.h"

/* Adds to the plan's cluster.conf and faults. */
void sim_placement_draw(struct sim_plan *p, uint64_t seed);

#endif
