/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The units by which systemd checks a disk before it mounts it. */
#ifndef BOOT_FSCK_H
#define BOOT_FSCK_H

/* source: that of a struct boot_disk. */
void boot_fsck_each_unit(const char *source, void (*take)(const char *unit));

#endif
