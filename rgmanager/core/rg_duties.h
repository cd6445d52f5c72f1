/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's own work. Each duty compares the state with what the node has done or reported, and does what is missing. */
#ifndef RG_DUTIES_H
#define RG_DUTIES_H

#include <stdint.h>

struct rg;

void rg_duties_act(struct rg *rg); /* at the end of every step */
uint64_t rg_duties_deadline(const void *rg); /* the earliest of all duties, or CLU_NEVER */
void rg_duties_reset(struct rg *rg); /* a snapshot has replaced the state, so the group has none of this node's reports */

#endif
