/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The units that have belonged to this node's services since the boot. Hawser has held them back or stopped them. When the
 * service goes, such a unit may be the node's own server, which is down, or a leftover, which the next boot starts.
 * Only the operator knows which, so Hawser starts none. The list is a folder in /run, with an empty file for each unit.
 */
#ifndef BOOT_FORMER_H
#define BOOT_FORMER_H

#include "boot_units.h"

int boot_former_add(const struct boot_units *units); /* 0 or a negative errno */

/*
 * Finds a listed unit that `units` lack, and that is enabled but not active. `enabled` is the unit to disable.
 * A unit that the operator has started or disabled leaves the list.
 */
bool boot_former_find(const struct boot_units *units, char ret[BOOT_NAME_MAX], char enabled[BOOT_NAME_MAX]);

#endif
