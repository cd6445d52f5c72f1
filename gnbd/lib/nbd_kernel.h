/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The kernel's nbd driver, by netlink: sockets in, a block device out. */
#ifndef NBD_KERNEL_H
#define NBD_KERNEL_H

#include <stdbool.h>
#include <stdint.h>

#include "clu_buf.h"
#include "nbd_wire.h"

#define NBD_KERNEL_ANY UINT32_MAX /* the first free device */
#define NBD_KERNEL_SOCKETS 16u

struct nbd_kernel;

struct nbd_kernel_device {
	uint32_t index;
	uint64_t size;
	uint32_t block; /* 512 to 4096 */
	uint16_t flags; /* transmission flags */
	uint32_t dead_s; /* how long requests wait for new sockets; then they fail */
	bool end_on_close; /* the device ends when its last user closes it */
	const char *backend; /* name of what is behind it; the same at each change */
	const int *socket; /* NULL: no new one */
};

/* Loads the module when it is missing. 0, or negative errno and the reason in why. */
int nbd_kernel_open(struct nbd_kernel **ret, struct clu_buf *why);
void nbd_kernel_close(struct nbd_kernel *k);

/* A new device; its number in d->index. -EBUSY: it is in use. */
int nbd_kernel_connect(struct nbd_kernel *k, struct nbd_kernel_device *d);
/* A fresh socket for the dead one; other settings where they are not 0. */
int nbd_kernel_change(struct nbd_kernel *k, const struct nbd_kernel_device *d);
/* Requests that wait fail; the device is free when nobody has it open any more. */
int nbd_kernel_disconnect(struct nbd_kernel *k, uint32_t index);

/* Waits until the kernel reports the device's socket as dead, and discards all other reports. */
void nbd_kernel_await_dead_link(struct nbd_kernel *k, uint32_t index, unsigned wait_ms);

#endif
