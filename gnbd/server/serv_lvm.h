/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads LVM's metadata from the disk itself. LVM's tools would wait for lvmlockd, and for every other disk. */
#ifndef SERV_LVM_H
#define SERV_LVM_H

#include <stdbool.h>

/* The disk is a physical volume of a shared volume group. False also if it has no metadata, or cannot be read. */
bool serv_lvm_shared(int fd);

#endif
