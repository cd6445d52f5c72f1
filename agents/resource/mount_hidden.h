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
/*
 * The same, without the processes in or below these cgroups. Each is the last part of a path; the list ends with NULL.
 * also: names further processes that count; may be NULL.
 */
pid_t mount_hidden_writer_outside(const char *dir, const char *const *cgroups, bool (*also)(pid_t pid, const char *dir));

#endif
