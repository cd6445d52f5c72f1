/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a mount with the source that a resource names. */
#ifndef MOUNT_SOURCE_H
#define MOUNT_SOURCE_H

#include "mount_table.h"

#define MOUNT_UUID_MAX 37

/* The block device that the mount shows, or 0. */
dev_t mount_disk(const struct mount_entry *e);

/* false: the mount is not of Btrfs, or the device that it shows is gone. */
bool mount_btrfs_uuid(const struct mount_entry *e, char ret[MOUNT_UUID_MAX]);

/* Is the mounted file system on this block device? One of Btrfs may be on several. */
bool mount_shows_device(const struct mount_entry *e, dev_t device);

/*
 * Does the mount certainly show something else than source? A stop passes over such a mount, so any doubt gives false.
 * device is the number of source. It is 0 if source is no file: a share, or a disk or folder that is absent.
 */
bool mount_is_other_disk(const struct mount_entry *e, const char *source, dev_t device);

#endif
