/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The services' disks that this machine's fstab or mount units have. A machine that leaves its cluster keeps its cable to those
 * disks, and a second mount destroys them. So the record outlasts hawser.target and /etc/cluster, and hawser-generator reads it.
 * It is in /etc because /var may not be mounted yet when generators run. Its lines have the format of fstab.
 */
#ifndef BOOT_RECORD_H
#define BOOT_RECORD_H

#include "boot_units.h"

#define BOOT_RECORD "/etc/hawser-disks"

/* Both return 0 or a negative errno. Without disks there is no file. */
int boot_record_write(const struct boot_units *units);
int boot_record_read(struct boot_units *ret); /* the mounts that still exist; the caller frees them anyway */

#endif
