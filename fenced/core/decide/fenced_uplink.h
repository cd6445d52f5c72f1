/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Has this node lost its way to the clients? Only the networks of the floating addresses and the default route count.
 * Any other link may be a direct cable, which also loses its carrier when the peer crashes.
 */
#ifndef FENCED_UPLINK_H
#define FENCED_UPLINK_H

#include "clu_conf.h"

#define FDOM_MAX_NETWORKS 256

struct fdom_networks {
	unsigned n;
	struct fdom_network {
		uint32_t ifindex;
		uint8_t bytes; /* of the address: 4 or 16; 0: the default route */
		bool carrier;
		bool has_clients; /* a neighbour on this interface has answered since the token became overdue */
		uint8_t prefix;
		uint8_t address[16];
	} of[FDOM_MAX_NETWORKS];
};

/* Ignores a network that the list has for the same interface, and any network when the list is full. */
void fdom_networks_add(struct fdom_networks *all, const struct fdom_network *net);
bool fdom_uplink_is_lost(const struct fdom_networks *all, const struct clu_conf *conf);
bool fdom_uplink_has_clients(const struct fdom_networks *all, const struct clu_conf *conf); /* in each network of an <ip> */
const struct fdom_network *fdom_networks_find(const struct fdom_networks *all, const struct fdom_network *host); /* or NULL */
bool fdom_address_read(const char *address, struct fdom_network *ret); /* false: NULL, or a name. Ignores /PREFIX */

#endif
