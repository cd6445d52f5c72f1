/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Additions to a plan, for some seeds or always. Each has its own dice, so it leaves the other faults as they are. */
#ifndef SIM_EXTRAS_H
#define SIM_EXTRAS_H

#include "sim_plan.h"

void sim_cmand_draw(struct sim_plan *p, uint64_t seed, bool always);
void sim_deaf_draw(struct sim_plan *p, uint64_t seed);
void sim_dlm_draw(struct sim_plan *p, uint64_t seed, bool always);
void sim_early_draw(struct sim_plan *p, uint64_t seed);
void sim_gnbd_draw(struct sim_plan *p, uint64_t seed);
void sim_qdisk_draw(struct sim_plan *p, uint64_t seed, bool always);
void sim_signs_draw(struct sim_plan *p, uint64_t seed, bool always);
void sim_watchdog_draw(struct sim_plan *p, uint64_t seed, bool always);

/* sim_copy_faults.c: a whole plan. n_nodes: 0 for 2, 3 or 5. */
void sim_copy_faults_draw(struct sim_plan *p, uint64_t seed, unsigned n_nodes);

/* A whole plan: two rooms with qnetd and watchdogs. */
void sim_room_faults_draw(struct sim_plan *p, uint64_t seed);

#endif
