/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What services track. While faults last, each node goes through five phases of 12 s, one phase apart from the next node.
 * Its tracked programs fail in two of them, and eth0 has no link in another.
 */
#ifndef SIM_TRACKS_H
#define SIM_TRACKS_H

#include "sim_world.h"

void sim_tracks_begin(struct sim_world *w, unsigned node); /* rgmanager has asked for the links */
bool sim_track_fails(const struct sim_world *w, unsigned node);

#endif
