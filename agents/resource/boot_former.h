/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The units that have belonged to this node's services. Hawser has held them back or stopped them. When the service goes,
 * such a unit may be the node's own server, which is down, or a leftover. Only the operator knows which, so Hawser starts none.
 * While a service of other nodes has the unit, a boot does not start it either: it would run twice.
 * The list is a folder with an empty file for each unit. It is in /etc for the reason in boot_record.h.
 */
#ifndef BOOT_FORMER_H
#define BOOT_FORMER_H

#include "boot_units.h"

#define BOOT_FORMER "/etc/hawser-units"

int boot_former_add(const struct boot_units *units); /* but not their mounts. 0 or a negative errno */
int boot_former_hold(struct boot_units *units); /* adds the listed units of other nodes' services. 0 or a negative errno */

enum boot_state {
	BOOT_UNKNOWN,
	BOOT_DOWN,
	BOOT_SETTLED, /* it is active, masked or not installed */
};

/* Counts the listed units that `units` lack, and that are enabled but down. Disabled and settled ones leave the list. */
size_t boot_former_find(const struct boot_units *units, enum boot_state (*state_of)(const char *unit), char first[BOOT_NAME_MAX]);

#endif
