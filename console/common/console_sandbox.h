/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drops root in a process that talks to the network: the front, or a job that calls another console. */
#ifndef CONSOLE_SANDBOX_H
#define CONSOLE_SANDBOX_H

#include <stdbool.h>

#include "clu_buf.h"

#define CONSOLE_FRONT_USER "hawser-console"

/* Becomes CONSOLE_FRONT_USER, without groups, and limits the system calls. 0, or a negative errno and why. */
int console_sandbox(bool opens_files, struct clu_buf *why);

#endif
