/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The watchdog of each machine, and clocks that drift. A watchdog runs on while its node hangs, and fires up to 0.4 s late.
 * With device="/dev/itco" it fires after twice its time-out.
 * Outside of every promise: a monotonic clock that jumps, and a watchdog that stands still with a paused virtual machine.
 */
#ifndef SIM_WATCHDOG_H
#define SIM_WATCHDOG_H

#include "sim_fault.h"

#define SIM_MAX_DRIFT 20
#define SIM_SLOW_DEVICE "/dev/itco"

bool sim_watchdog_is_used(const struct sim_world *w);
/* A DEVICE action of fenced. */
void sim_watchdog_act(struct sim_world *w, unsigned node, const struct clu_action *a);
/* fenced has died: the kernel feeds a running watchdog once more. */
void sim_watchdog_closed(struct sim_world *w, unsigned node);
/* Until its next boot, the node's clock gains num[0] ms in each second. */
bool sim_run_drift(struct sim_world *w, const struct sim_fault *f);

#endif
