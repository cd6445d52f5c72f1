/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Unmounts in the mount namespace of another process, such as a container. */
#ifndef MOUNT_FOREIGN_H
#define MOUNT_FOREIGN_H

#include "mount_table.h"

/* Does the path of e, an entry of the caller's table, lead to e? Another mount may hide it. */
bool mount_is_reachable(const struct mount_entry *e);

/*
 * An unmount inside a shared copy of a tree, such as a chroot's /dev, also unmounts the original. This prevents that for all that
 * is mounted inside e, an entry of the caller's table t. 0; -EPERM: no path leads to e; another negative errno.
 */
int mount_stop_propagation(const struct mount_table *t, const struct mount_entry *e);

/*
 * Unmounts e, an entry of pid's mount table, and detaches what is mounted inside it. 0, also if it is gone;
 * -EBUSY: it is in use; -EPERM: the kernel has locked it to a user namespace, or no path leads to it; another negative errno.
 */
int mount_remove_foreign(pid_t pid, const struct mount_entry *e);

#endif
