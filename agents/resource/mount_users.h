/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which processes of this node use a mount or a device, from /proc. Nothing here asks the file system, which may hang. */
#ifndef MOUNT_USERS_H
#define MOUNT_USERS_H

#include "mount_table.h"

/* Calls fn for each mount of every other mount namespace, with one process that lives there. 0 or a negative errno. */
int mount_each_foreign(void (*fn)(void *ctx, const struct mount_entry *e, pid_t pid), void *ctx);

/*
 * Sends sig (0: none) to each process that has a file, folder or mapping on the mount, or on a copy of it in another
 * namespace. pid 1 is never signalled. Returns one such process, 0 if there is none, or a negative errno.
 */
pid_t mount_signal_users(const struct mount_entry *e, int sig);

/* The same for this mount alone, which may be one of another namespace. */
pid_t mount_signal_users_of(const struct mount_entry *e, int sig);

/* Sends sig to each process that shares the mount namespace of pid, unless that is pid 1's. 0 or a negative errno. */
int mount_signal_namespace(pid_t pid, int sig);

/* A process that has a file of this device's file system open, even after a lazy unmount; 0; or a negative errno. */
pid_t mount_device_user(dev_t dev);

/* "1234 (name)", valid until the next call. */
const char *mount_process_text(pid_t pid);

#endif
