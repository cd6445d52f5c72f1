/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An idle server that only reads may have no file open. Its configuration tells that it needs a folder. */
#ifndef MOUNT_READERS_H
#define MOUNT_READERS_H

#include <stdbool.h>
#include <sys/types.h>

#include "clu_buf.h"

/* Replaces ret by /proc/PID/NAME, with the separator for each NUL. Returns its text; NULL: it cannot be read, or is empty. */
char *mount_process_file(pid_t pid, const char *name, char separator, struct clu_buf *ret);

/* The process is nginx or Apache, and its configuration needs something in dir, a path without links. */
bool mount_is_served_by(pid_t pid, const char *dir);
/*
 * The process has something in dir open or mapped, or names it in its arguments or its environment. by_settings: or in a file
 * of its settings. That is also true of a backup or a shell, so ask this only about the programs of a service.
 */
bool mount_is_read_by(pid_t pid, const char *dir, bool by_settings);

#endif
