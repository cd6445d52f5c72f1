/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync's gathering as fenced sees and forces it (doc/corosync.md 16), and fenced's datagrams.
 *
 * The promise "early": a forced ring excludes only nodes that are dead, or that are silent and falsely reported as dead. It is
 * forced once, and no survivor has less time than without it.
 */
#ifndef SIM_TOTEM_H
#define SIM_TOTEM_H

#include "sim_fault.h"

/* Node N has .N in both. The devices' network works in a split, unless a BMC is dead. */
#define SIM_CLIENT_NETWORK "192.0.2."
#define SIM_DEVICE_NETWORK "198.51.100."

/* "totem": the model runs from now on. */
bool sim_run_totem(struct sim_world *w, const struct sim_fault *f);
/* "announce n2 dump|boot|old": in the name of n2's last fenced, whatever n2 does; "old" in that of another one. */
extern const char *const sim_announcements[];
bool sim_run_announce(struct sim_world *w, const struct sim_fault *f);
/* "false-off n2 SECONDS": so long its BMC answers "status" with "off". */
bool sim_run_false_off(struct sim_world *w, const struct sim_fault *f);

void sim_totem_act(struct sim_world *w, struct sim_node *n, const struct clu_action *a);

#endif
