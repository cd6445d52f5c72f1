/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Before an upgrade: servers that run on a standby, on the files in a service's mount point. */
#ifndef CMAN_CHECK_SERVERS_H
#define CMAN_CHECK_SERVERS_H

#include "boot_units.h"
#include "cman_check.h"

void cman_check_servers(const struct cman_plan *plan, const struct boot_units *units, struct cman_findings *ret);

#endif
