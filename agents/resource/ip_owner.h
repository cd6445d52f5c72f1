/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells a floating address from an address of the node itself, which a service must never take away. */
#ifndef IP_OWNER_H
#define IP_OWNER_H

#include "ip_netlink.h"

/* Is the address on this node, the first of its network on its device, and not recorded as floating? 1, 0 or a negative errno. */
int ip_belongs_to_node(struct hwip *h, const struct hwip_addr *a, char *why, size_t size);

/* A floating address becomes the first one when the node's own is renewed, so it is recorded. 0 or a negative errno. */
int ip_record_floating(const struct hwip_addr *a);
int ip_forget_floating(const struct hwip_addr *a);

#endif
