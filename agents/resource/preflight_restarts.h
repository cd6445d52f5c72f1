/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A server that has ended without "systemctl stop" comes back if its unit has Restart=. No process shows that meanwhile, and
 * a unit's settings do not tell where it writes. So rgmanager hands the unit of each writer on to the next check.
 */
#ifndef PREFLIGHT_RESTARTS_H
#define PREFLIGHT_RESTARTS_H

#include <sys/types.h>

#include "clu_preflight.h"

int preflight_add_writer(const char *arguments); /* of CLU_Q_EARLIER_WRITER. 0 or -ENOMEM */

/* Both make the detail of CLU_A_IN_USE. false: systemd restarts no earlier writer of that mount point. */
void preflight_name_writer(pid_t pid, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
bool preflight_writer_restarts(const char *mountpoint, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
