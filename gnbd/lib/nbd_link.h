/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A connection as bytes, plain or through TLS. One thread may send while one receives;
 * shutdown(2) of the socket ends every wait.
 */
#ifndef NBD_LINK_H
#define NBD_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

struct nbd_tls;

struct nbd_link {
	int fd;
	struct nbd_tls *tls; /* NULL: plain */
};

/* At least one byte; 0 = the client has ended; -EAGAIN (without wait, or after SO_RCVTIMEO), or another negative errno. */
int64_t nbd_link_recv(struct nbd_link *l, void *buf, size_t size, bool wait);
/* Exactly size bytes by the time given (CLOCK_MONOTONIC, ms). 0, -ETIMEDOUT, -EPIPE or another negative errno. */
int nbd_link_recv_all(struct nbd_link *l, void *buf, size_t size, uint64_t until_ms);
/* All of it. 0 or negative errno. Changes v. */
int nbd_link_send(struct nbd_link *l, struct iovec *v, unsigned n);
/* Bytes have been taken from the socket that recv has not given yet. */
bool nbd_link_pending(const struct nbd_link *l);

/* TCP keepalive, which ends after three probes. timeout_ms: TCP_USER_TIMEOUT, which overrides that count; 0: unchanged. */
void nbd_keepalive(int fd, int idle_s, int interval_s, int timeout_ms);
uint64_t nbd_now_ms(void);

#endif
