/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives ccsd's core the content of cluster.conf, as a DEVICE event, after someone has written the file. */
#ifndef CCSD_WATCH_H
#define CCSD_WATCH_H

#include "clu_shell.h"

extern const struct clu_device_ops ccsd_watch_ops;

#endif
