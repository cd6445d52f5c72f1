/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The watchdog device of this node. Only FDOM_DEVICE_DISARM stops it: any other end of fenced resets the machine. */
#ifndef FENCED_WATCHDOG_H
#define FENCED_WATCHDOG_H

#include "clu_shell.h"

/* Carries out a DEVICE action of the core (fenced_core.h). */
void fenced_watchdog_act(struct clu_shell *s, uint32_t what, uint64_t id, const void *data);

/* The state file with the reason of a coming reset. */
const char *fenced_watchdog_reset_file(void);

/* Logs the reason that the boot before has left there. */
void fenced_watchdog_report_reset(void);

#endif
