/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gnbd_serv in a history, where the plan has it. Every node serves, and imports from every other one. An import logs in to the
 * real core, decides with recv_resume() whether it may go on, and keeps one write at the server's disk, which is slow now and
 * then.
 *
 * S8 as checked here: a fencing is not confirmed while a write of the victim can still land at a server beside the master; an
 * import that a fence has ended never goes on; at rest no server refuses a node.
 */
#ifndef SIM_GNBD_H
#define SIM_GNBD_H

#include "sim_world.h"

void sim_gnbd_setup(struct sim_world *w);
void sim_gnbd_act(struct sim_world *w, unsigned node, const struct clu_action *a);

/* The following do nothing in a world without gnbd_serv. */
void sim_gnbd_daemon_started(struct sim_world *w, unsigned node, enum sim_daemon_kind k);
void sim_gnbd_daemon_ended(struct sim_world *w, unsigned node, enum sim_daemon_kind k);
void sim_gnbd_fencing_confirmed(struct sim_world *w, unsigned master, unsigned victim);
void sim_gnbd_at_rest(struct sim_world *w);

#endif
