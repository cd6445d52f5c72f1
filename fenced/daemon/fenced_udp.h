/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fenced's UDP socket. Each datagram ends with an HMAC-SHA256 under a key that is derived from the cluster's. */
#ifndef FENCED_UDP_H
#define FENCED_UDP_H

#include <sys/types.h>

#include "clu_key.h"
#include "fenced_uplink.h"

#define FENCED_UDP_BYTES 1200

struct fenced_udp {
	int fd;
	uint8_t key[CLU_KEY_DERIVED_BYTES];
};

/* Each returns 0 or a negative errno. The socket serves IPv4 and IPv6, and never blocks. */
int fenced_udp_key(const char *keyfile, uint8_t ret[CLU_KEY_DERIVED_BYTES], struct clu_buf *why);
int fenced_udp_open(struct fenced_udp *u, bool listens);
int fenced_udp_send(const struct fenced_udp *u, const struct fdom_network *to, const void *data, size_t len);
/* The length without the HMAC, or a negative errno; -EBADMSG: the datagram was not authentic. */
ssize_t fenced_udp_receive(const struct fenced_udp *u, uint8_t ret[FENCED_UDP_BYTES]);

#endif
