/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thread that makes fenced's blocking calls. It shares nothing with the loop but a socket, and nobody waits for its end. */
#ifndef FENCED_FOLLOW_H
#define FENCED_FOLLOW_H

#include "fenced_port.h"
#include "fenced_totem.h"

/* From the thread: an event for the core, cut off behind its data. To the thread goes a struct fdom_totem_order. */
struct fenced_finding {
	uint32_t what; /* enum fdom_device */
	int32_t result;
	uint64_t id;
	union {
		struct fenced_contacts contacts; /* FDOM_DEVICE_CHANNEL */
		struct fdom_networks networks;
		struct fdom_totem totem;
	} data;
};

/* fd: the socket, as an intptr_t. The thread ends and closes it when the other end is closed. */
void *fenced_follow(void *fd);

#endif
