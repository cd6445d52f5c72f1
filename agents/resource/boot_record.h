/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The services' disks that this machine's fstab or mount units have. A machine keeps its cable to those disks when it leaves its
 * cluster or a failover domain, or when the service is removed, and a second mount destroys them. So a disk stays in the record
 * until the machine no longer has a line or unit for it, or the operator removes it. hawser-generator reads the record.
 * It is in /etc because /var may not be mounted yet when generators run.
 *
 * A line has the format of fstab: SOURCE FOLDER none [former,]cluster=NAME. While ccsd runs, and after a crash, cluster.conf and
 * fstab may be newer than the record. The source "*" then stands for the disks of cluster.conf.
 */
#ifndef BOOT_RECORD_H
#define BOOT_RECORD_H

#include "boot_units.h"

#define BOOT_RECORD "/etc/hawser-disks"

/* 1 if the record has changed, 0 or a negative errno. A record without a line is removed. */
int boot_record_write(const struct boot_units *units, bool ccsd_runs);
/* Adds the recorded disks that the units lack. 0 or a negative errno. */
int boot_record_add(struct boot_units *units);

#endif
