/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Early signs of a silent node, true or false, and the fence agents that wait at their gates (fenced_prepare.c). */
#ifndef SIM_SIGNS_H
#define SIM_SIGNS_H

#include "sim_fault.h"

/* "sign n2 SECONDS": so long every other fenced takes n2 for silent, whatever n2 does. */
bool sim_run_sign(struct sim_world *w, const struct sim_fault *f);
/* "unplug n2 SECONDS": so long the fenced of n2 sees no carrier on its default route. "partition" splits the cluster. */
bool sim_run_unplug(struct sim_world *w, const struct sim_fault *f);

void sim_gated_run(struct sim_world *w, struct sim_node *n, const struct clu_run *run);
void sim_gate(struct sim_world *w, struct sim_node *n, uint64_t id, bool open);

#endif
