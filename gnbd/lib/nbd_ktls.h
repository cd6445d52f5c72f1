/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Kernel TLS for the sending direction of a TLS 1.3 connection. GnuTLS does the handshake, and goes on receiving.
 *
 * A socket cannot leave kernel TLS again, and the peer may ask for a new key at any time. So it is used only where the kernel can
 * change a socket's key (Linux 6.14). The module "tls" is never loaded from here.
 */
#ifndef NBD_KTLS_H
#define NBD_KTLS_H

#include <gnutls/gnutls.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/uio.h>

#define NBD_KTLS_SECRET_BYTES 32u /* a pre-shared key implies SHA-256 */

struct nbd_ktls {
	/* Set by the caller, from GnuTLS's callbacks. */
	uint8_t secret[NBD_KTLS_SECRET_BYTES]; /* our application traffic secret */
	atomic_bool update_requested; /* by the peer */

	bool on;
	int fd;
	gnutls_cipher_algorithm_t cipher;
	uint64_t records; /* sent with the present key */
};

/* All of the session's output must be in the socket. True: from now on the kernel encrypts, and GnuTLS must send nothing. */
bool nbd_ktls_start(struct nbd_ktls *k, gnutls_session_t session, int fd);
/* As nbd_link_send(). Updates the key first when that is due. */
int nbd_ktls_send(struct nbd_ktls *k, struct iovec *v, unsigned n);
/* Sends close_notify without waiting. */
void nbd_ktls_close(struct nbd_ktls *k);

#endif
