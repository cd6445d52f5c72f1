/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Histories of a two_node cluster whose BMCs take up to 5 s, under the promise "pair" (sim_promise_pair.c). Each has one of: a
 * split, perhaps with a drained node; a stall; a cold start without a network. The BMCs may be out of reach at first, and the
 * split may last beyond the wait of a node that has booted.
 */
#ifndef SIM_PAIR_FAULTS_H
#define SIM_PAIR_FAULTS_H

#include "sim_plan.h"

/* p: an empty plan. */
void sim_pair_faults_draw(struct sim_plan *p, uint64_t seed);

#endif
