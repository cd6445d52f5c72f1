/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A server that works in a folder must not be covered by a mount. It would keep its open files on the hidden disk, and write
 * what it opens by its full path onto the new one. Shells, editors and readers are no such obstacle.
 */
#ifndef MOUNT_HIDDEN_H
#define MOUNT_HIDDEN_H

#include <stdbool.h>
#include <sys/types.h>

/* A process that keeps data in dir, a path without links; 0 if there is none; or a negative errno. */
pid_t mount_hidden_writer(const char *dir);
/* The same, but the caller decides which process counts. It is asked about none if the folder is empty. */
pid_t mount_hidden_user(const char *dir, bool (*counts)(void *ctx, pid_t pid, bool writes), void *ctx);
/* The folder itself has files. A mount on it is not touched. */
bool mount_hidden_files(const char *dir, bool mounted);

#endif
