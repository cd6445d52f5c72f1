/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connection between two machines of a set-up: TLS 1.3, in a child without privileges. */
#ifndef SETUP_TLS_H
#define SETUP_TLS_H

#include <gnutls/gnutls.h>
#include <stdbool.h>

#include "clu_buf.h"

#define SETUP_MAX_MESSAGE (8u << 20)
#define SETUP_TOKEN_HEADER "X-Hawser-Token"

/* side: GNUTLS_CLIENT or GNUTLS_SERVER. 0 or an error of GnuTLS. */
int setup_tls_open(int fd, unsigned side, gnutls_certificate_credentials_t credentials, gnutls_session_t *ret);
bool setup_tls_send(gnutls_session_t tls, const char *text);
/* Appends what has come. False at the end, and at SETUP_MAX_MESSAGE. */
bool setup_tls_read(gnutls_session_t tls, struct clu_buf *ret);
const char *setup_tls_pin(const gnutls_datum_t *certificate); /* as a code has it; "": none */

#endif
