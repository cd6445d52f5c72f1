/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The mounted disk of a service that runs on this node: could the service leave, and start again? */
#ifndef PREFLIGHT_MOUNTED_H
#define PREFLIGHT_MOUNTED_H

#include "clu_preflight.h"

bool preflight_is_mounted(const char *mountpoint);
enum clu_answer preflight_room(const char *mountpoint);
enum clu_answer preflight_sole_mount(const char *mountpoint, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
