/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An idle web server has none of its pages open. Only its configuration tells that it needs a disk. */
#ifndef MOUNT_READERS_H
#define MOUNT_READERS_H

#include <stdbool.h>
#include <sys/types.h>

/* The process is nginx or Apache, and its configuration needs something in dir, a path without links. */
bool mount_is_served_by(pid_t pid, const char *dir);

#endif
