/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync-qnetd with ffsplit, and each node's corosync-qdevice (doc/corosync.md 14). Heuristics are left out.
 * The two ends of a connection notice its loss at different times, so both halves may count the vote for a while.
 */
#ifndef SIM_QNETD_H
#define SIM_QNETD_H

#include "sim_fault.h"

void sim_qnetd_setup(struct sim_world *w); /* if cluster.conf has such a <qdevice> */
void sim_qnetd_node_up(struct sim_world *w, unsigned node);
bool sim_qnetd_ring(struct sim_world *w, sim_nodes members); /* true: the ring waits for the vote */
/* The node does not reach qnetd for num[0] microseconds. */
bool sim_run_qnetd_cut(struct sim_world *w, const struct sim_fault *f);

#endif
