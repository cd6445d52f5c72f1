/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which disks, volumes and mount points are in use on this node. */
#ifndef PREFLIGHT_DEVICES_H
#define PREFLIGHT_DEVICES_H

#include <limits.h>

#include "clu_preflight.h"

/* For UUID=VALUE and the like: returns the value, and puts udev's link into path. NULL: the name has no such tag. */
const char *preflight_tag_value(const char *name, char path[PATH_MAX]);

/* Calls fn for each line of /etc/fstab and each mount unit with the device, until that returns true. Returns whether it did. */
typedef bool preflight_mount_fn(void *ctx, const char *folder, bool automatic);
bool preflight_each_configured_mount(const char *device, preflight_mount_fn *fn, void *ctx);

/* arguments: those of the question, with NULL in place of a missing one. */
enum clu_answer preflight_idle_device(const char *const *arguments, uint32_t *misplaced, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
enum clu_answer preflight_idle_volume(const char *const *arguments, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
enum clu_answer preflight_vacant_folder(const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX]);
enum clu_answer preflight_unoccupied_folder(const char *name, const char *source, char detail[CLU_PREFLIGHT_DETAIL_MAX]);

#endif
