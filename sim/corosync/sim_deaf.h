/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Two nodes that do not hear each other while a third one hears both. As corosync 3 does it: one of the two is alone in a
 * ring that forms again each second or so, and so is told that it is alone. The others form rings without it, again and
 * again, and are told of none: their groups stand still, and they go on with the members and the quorum of before. It
 * ends with the network, or when the one that was left out leaves: cmand's part (cmand_deaf.h).
 */
#ifndef SIM_DEAF_H
#define SIM_DEAF_H

#include "sim_fault.h"
#include "sim_world.h"

/* node is left out; it and node2 do not hear each other for num[1]. */
bool sim_run_deaf_pair(struct sim_world *w, const struct sim_fault *f);

/* The nodes in `mask` hear somebody with whom they can form no ring: they finish none. */
bool sim_deaf_disturbs(const struct sim_world *w, sim_nodes mask);
/* What the program says that cmand runs to look at the links. */
bool sim_deaf_is_left_out(const struct sim_world *w, unsigned node);
/* It does not hear all, and has left for that: it is not started before it does. */
bool sim_deaf_is_out(const struct sim_world *w, unsigned node);

#endif
