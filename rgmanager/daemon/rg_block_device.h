/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which block device a name in cluster.conf means on this node. */
#ifndef RG_BLOCK_DEVICE_H
#define RG_BLOCK_DEVICE_H

#include <stdint.h>

/* name: a path, or a tag such as UUID=..., which udev's links resolve. No device is read. 0: there is no such block device. */
uint64_t rg_block_device_number(const char *name);

#endif
