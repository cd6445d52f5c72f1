/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "setup_tls.h"

#include <ctype.h>
#include <string.h>

#include "setup.h"
#include "task_secret.h"

#define HANDSHAKE_MS 20000

int setup_tls_open(int fd, unsigned side, gnutls_certificate_credentials_t credentials, gnutls_session_t *ret)
{
	int r;

	if ((r = gnutls_init(ret, side | GNUTLS_NO_SIGNAL)) < 0 ||
		(r = gnutls_priority_set_direct(*ret, "NORMAL:-VERS-ALL:+VERS-TLS1.3", NULL)) < 0 ||
		(r = gnutls_credentials_set(*ret, GNUTLS_CRD_CERTIFICATE, credentials)) < 0)
		return r;
	gnutls_transport_set_int(*ret, fd);
	gnutls_handshake_set_timeout(*ret, HANDSHAKE_MS);
	do
		r = gnutls_handshake(*ret);
	while (r < 0 && !gnutls_error_is_fatal(r));
	return r;
}

bool setup_tls_send(gnutls_session_t tls, const char *text)
{
	gnutls_record_cork(tls);
	return gnutls_record_send(tls, text, strlen(text)) >= 0 && gnutls_record_uncork(tls, GNUTLS_RECORD_WAIT) >= 0;
}

bool setup_tls_read(gnutls_session_t tls, struct clu_buf *ret)
{
	char block[16384];
	ssize_t n = gnutls_record_recv(tls, block, sizeof(block));

	if (n > 0)
		clu_buf_append(ret, block, (size_t)n);
	return n > 0 ? ret->len < SETUP_MAX_MESSAGE : n && !gnutls_error_is_fatal((int)n);
}

const char *setup_tls_pin(const gnutls_datum_t *certificate)
{
	char hex[TASK_SECRET_SIZE];

	if (!certificate || !task_digest(certificate->data, certificate->size, hex))
		return "";
	for (char *c = hex; *c; c++)
		*c = (char)toupper(*c);
	return task_format("%.*s", SETUP_PIN_DIGITS, hex);
}
