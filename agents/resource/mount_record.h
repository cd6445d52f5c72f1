/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A file for each mounted resource, which identifies its mount when the source no longer can: the device has gone, its name has
 * passed to another, or cluster.conf has changed. The records of all resources are in one folder.
 */
#ifndef MOUNT_RECORD_H
#define MOUNT_RECORD_H

#include <stdbool.h>

#include "mount_table.h"

/* Patterns for the names of records. */
#define MOUNT_RECORDS_OF_FS "*.mount"
#define MOUNT_RECORDS_ALL "*.{mount,ocf-mount}"

bool mount_is_recorded(const char *record, const struct mount_entry *e);
int mount_write_record(const char *record, const struct mount_entry *e); /* 0 or a negative errno */
bool mount_has_record(const char *folder, const char *names, const struct mount_entry *e);

#endif
