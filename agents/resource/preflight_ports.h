/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Does another program listen on a TCP port that a server needs? */
#ifndef PREFLIGHT_PORTS_H
#define PREFLIGHT_PORTS_H

#include "clu_preflight.h"

/* arguments: those of CLU_Q_PORTS, ended by NULL. With CLU_A_PORT_TAKEN, detail names the other program. */
enum clu_answer preflight_ports(const char *const *arguments, uint32_t *taken, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
enum clu_answer preflight_reachable(const char *cgroup);
/* Is the text in the site's own file for that service unit, or in one of its drop-ins? */
bool preflight_site_unit_has(const char *unit, const char *text);

#endif
