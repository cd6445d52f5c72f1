/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processes of services that rgmanager watches (rg_watch.c says which): rgmanager's device. */
#ifndef RG_PIDS_H
#define RG_PIDS_H

#include <sys/types.h>

#include "clu_shell.h"

extern const struct clu_device_ops rg_pids_ops;

pid_t rg_pids_read(const char *path); /* 0 when the file names no process */

#endif
