/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The services' disks that this machine's fstab or mount units have. A machine that leaves its cluster keeps its cable to those
 * disks, and a second mount destroys them. So the record outlasts hawser.target and /etc/cluster, and hawser-generator reads it.
 * It is in /etc because /var may not be mounted yet when generators run.
 *
 * A line has the format of fstab: SOURCE FOLDER none cluster=NAME. While ccsd runs, and after a crash, cluster.conf and fstab may
 * be newer than the record. The source "*" then stands for the disks of cluster.conf.
 */
#ifndef BOOT_RECORD_H
#define BOOT_RECORD_H

#include "boot_units.h"

#define BOOT_RECORD "/etc/hawser-disks"

/* Both return 0 or a negative errno. A record without a line is removed. */
int boot_record_write(const struct boot_units *units, bool ccsd_runs);
/* Adds the recorded disks. If the units come from cluster.conf, that file decides, and only those of other clusters are added. */
int boot_record_add(struct boot_units *units);

#endif
