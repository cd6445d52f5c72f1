/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TLS 1.3 with a key that both sides have, over a socket that never blocks. */
#ifndef DLMD_TLS_H
#define DLMD_TLS_H

#include <stdbool.h>
#include <stddef.h>

struct dlmd_tls;
struct dlmd_tls_conn;

/* The key is derived from the cluster's, and read again for each new connection. NULL with *why. */
struct dlmd_tls *dlmd_tls_new(const char **why);
void dlmd_tls_free(struct dlmd_tls *t);

/* Takes the socket over. NULL: out of memory, and it is closed. */
struct dlmd_tls_conn *dlmd_tls_begin(struct dlmd_tls *t, int fd, bool server);
void dlmd_tls_end(struct dlmd_tls_conn *c);
int dlmd_tls_fd(const struct dlmd_tls_conn *c);

/*
 * All: how much was done; -EAGAIN: when the socket is ready again; -EPIPE: the other side has ended it; -EPROTO: it does
 * not have the key, or speaks something else.
 */
int dlmd_tls_shake(struct dlmd_tls_conn *c); /* 0: done */
int dlmd_tls_read(struct dlmd_tls_conn *c, void *to, size_t len);
int dlmd_tls_write(struct dlmd_tls_conn *c, const void *data, size_t len);
bool dlmd_tls_wants_write(const struct dlmd_tls_conn *c); /* after -EAGAIN: wait until it can be written to */
bool dlmd_tls_pending(const struct dlmd_tls_conn *c); /* bytes were read ahead */

#endif
