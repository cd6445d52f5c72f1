/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The attributes of block devices. */
#ifndef SERV_SYSFS_H
#define SERV_SYSFS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* The first line of a block device's file in sysfs; a partition has those of its disk too. False: there is none. */
bool serv_sysfs_read(dev_t dev, const char *name, char *ret, size_t size);
/* The same as a number. 0: there is none. */
uint64_t serv_sysfs_number(dev_t dev, const char *name);
/* The first byte of a partition on its disk; 0 for any other device. */
uint64_t serv_sysfs_start(dev_t dev);
/* Opens a block device for reading, by its name in sysfs. A descriptor or negative errno; -ENXIO: the device is gone. */
int serv_sysfs_open(dev_t dev);

#endif
