/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a web server could bind its TCP ports, for hawser-preflight. */
#ifndef PREFLIGHT_PORTS_H
#define PREFLIGHT_PORTS_H

#include <stdint.h>

/* A port that this configuration of nginx or Apache names, and that a process holds on all IPv4 addresses. 0: none. */
uint32_t preflight_taken_port(const char *config);

#endif
