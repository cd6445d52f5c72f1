/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fenced's device: reads corosync's counters, and tells the core which nodes are silent (FDOM_DEVICE_SILENT). */
#ifndef FENCED_WATCH_H
#define FENCED_WATCH_H

#include "clu_shell.h"

extern const struct clu_device_ops fenced_watch_ops;

#endif
