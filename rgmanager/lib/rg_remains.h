/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What remains on a drained node, by rgmanager's status. "clusvcadm --drain" and the console wait for it. Pure. */
#ifndef RG_REMAINS_H
#define RG_REMAINS_H

#include <stddef.h>
#include <stdint.h>

#include "rgmanager.pb-c.h"

enum rg_remains {
	RG_REMAINS_MOVING, /* a service that will leave the node */
	RG_REMAINS_STAYING, /* a service that stays, or may still run there */
	RG_REMAINS_UNKNOWN, /* what runs there is not known, or the node is not drained: no wait helps */
	RG_REMAINS_OBSTACLE, /* something that delays all moves */
};

/* sentence has no full stop. */
typedef void rg_remains_fn(void *context, enum rg_remains kind, const char *sentence);

/* Calls tell for each finding. place names the node in the sentences: "there", "on n1". 0 or -ENOMEM. */
int rg_remains_on(const Hawser__RgStatus *st, const char *node, const char *place, rg_remains_fn *tell, void *context);
/* The nodes where a service without an owner may be active. The list points into s. */
const uint32_t *rg_left_at(const Hawser__RgServiceInfo *s, size_t *n);

#endif
