/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node starts by itself at boot, for hawser-preflight. */
#ifndef PREFLIGHT_BOOT_H
#define PREFLIGHT_BOOT_H

#include <stdbool.h>

bool preflight_unit_is_enabled(const char *unit);
bool preflight_in_fstab(const char *device, bool only_auto, bool (*same)(const char *a, const char *b));
/* By /etc/fstab, or by an enabled mount unit. same: do two names mean one device? */
bool preflight_mounts_at_boot(const char *device, bool (*same)(const char *a, const char *b));

#endif
