/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* TLS with pre-shared keys: the client's user name says who it is, its key that this is true. */
#ifndef NBD_TLS_H
#define NBD_TLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "clu_buf.h"

#define NBD_TLS_KEY_MAX 64u

/* The key of a user; its length, or 0: nobody of that name. Called from the thread of the connection. */
typedef unsigned (*nbd_tls_key_fn)(void *ctx, const char *user, uint8_t key[NBD_TLS_KEY_MAX]);

struct nbd_tls;

/* The server's side of the handshake. 0 and the user's name in ret_user, or negative errno and the reason in why. */
int nbd_tls_accept(int fd, nbd_tls_key_fn key, void *ctx, uint64_t until_ms, struct nbd_tls **ret, char *ret_user,
	size_t user_size, struct clu_buf *why);
/* The client's. */
int nbd_tls_connect(int fd, const char *user, const uint8_t *key, unsigned key_len, uint64_t until_ms, struct nbd_tls **ret,
	struct clu_buf *why);
void nbd_tls_free(struct nbd_tls *t); /* says goodbye without waiting; NULL is accepted */

/* As in nbd_link.h. */
int64_t nbd_tls_recv(struct nbd_tls *t, void *buf, size_t size, bool wait);
bool nbd_tls_pending(const struct nbd_tls *t);
int nbd_tls_send(struct nbd_tls *t, struct iovec *v, unsigned n);

#endif
