/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Many clients at once. */
#ifndef SIM_CLIENTS_H
#define SIM_CLIENTS_H

#include "sim_faults.h"

/* num[0]: how many clients, on all nodes, want something of one service (text) at once; num[1]: seed of what. */
void sim_draw_crowd(struct sim_draw *d, struct sim_fault *f);
bool sim_run_crowd(struct sim_world *w, const struct sim_fault *f);

#endif
