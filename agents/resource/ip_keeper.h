/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a floating address on its device, for the agent "ip", lvsd, pulse and fos. The caller decides whether this machine may
 * have the address. Errors are as in ip_netlink.h.
 */
#ifndef IP_KEEPER_H
#define IP_KEEPER_H

#include "ip_netlink.h"

struct hwip_kept {
	struct hwip_addr addr; /* with its prefix */
	struct hwip_link link; /* as last seen; only the name is fixed */
	char label[IF_NAMESIZE]; /* "" or the device's name: none */
	bool deprecated; /* see hwip_replace() */
	bool secondary; /* the device had another address of its network; set by hwip_kept_put() */
};

/* Adds the address unless its device has it. -EADDRINUSE: another device answers for it. */
int hwip_kept_put(struct hwip *h, struct hwip_kept *k, char *why, size_t size);

/*
 * Compares with the kernel, and updates k->link.
 *
 *   0               the address is on its device, which has a link
 *   1               the same, but the device or its hardware address is new: announce the address
 *   -EADDRNOTAVAIL  it is missing, and can be put back now
 *   other errors    it cannot serve; see hwip_is_transient()
 */
int hwip_kept_check(struct hwip *h, struct hwip_kept *k, char *why, size_t size);

/* Does this error end when a device, its link or its own address arrives? */
bool hwip_is_transient(int error);

/* A descriptor that becomes readable when a device or an address changes, or negative errno. */
int hwip_changes_open(void);
/* Waits for a change, and discards all notifications. timeout_ms may be 0. */
void hwip_changes_wait(int fd, int timeout_ms);

#endif
