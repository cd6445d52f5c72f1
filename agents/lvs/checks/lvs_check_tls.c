/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TLS for check = https. The certificate is not verified: it names the virtual server, and the check sends no secret. */
#include "config.h"

#include "lvs_check_priv.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

static void shake(struct lvs_check *k, uint32_t events)
{
	int r = gnutls_handshake(k->tls);

	if (r == 0)
		lvs_check_dialogue_begin(k);
	else if (gnutls_error_is_fatal(r))
		lvs_check_result(k, false, "TLS handshake: %s", gnutls_strerror(r));
	else
		lvs_check_watch(k, r != GNUTLS_E_AGAIN || gnutls_record_get_direction(k->tls) ? EPOLLOUT : EPOLLIN, shake);
}

void lvs_check_tls_begin(struct lvs_check *k)
{
	struct lvs_checks *c = k->owner;
	size_t name_len = lvs_tls_name_len(k->spec.host);
	int r = c->tls ? 0 : gnutls_certificate_allocate_credentials(&c->tls);

	if (r >= 0 && (r = gnutls_init(&k->tls, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS)) < 0)
		k->tls = NULL;
	if (r >= 0)
		r = gnutls_set_default_priority(k->tls);
	if (r >= 0)
		r = gnutls_credentials_set(k->tls, GNUTLS_CRD_CERTIFICATE, c->tls);
	if (r >= 0 && name_len)
		r = gnutls_server_name_set(k->tls, GNUTLS_NAME_DNS, k->spec.host, name_len);
	if (r < 0) {
		lvs_check_result(k, false, "TLS cannot be set up on the router: %s", gnutls_strerror(r));
		return;
	}
	gnutls_transport_set_int(k->tls, k->fd);
	lvs_check_arm(k, "TLS handshake");
	shake(k, 0);
}

static ssize_t as_system_call(ssize_t n)
{
	if (n >= 0 || n == GNUTLS_E_PREMATURE_TERMINATION)
		return n > 0 ? n : 0;
	errno = gnutls_error_is_fatal((int)n) ? EPROTO : EAGAIN;
	return -1;
}

ssize_t lvs_check_tls_send(struct lvs_check *k, const void *data, size_t len)
{
	return as_system_call(gnutls_record_send(k->tls, data, len));
}

ssize_t lvs_check_tls_recv(struct lvs_check *k, void *data, size_t len)
{
	return as_system_call(gnutls_record_recv(k->tls, data, len));
}

void lvs_check_tls_end(struct lvs_check *k)
{
	if (!k->tls)
		return;
	if (k->answer.len)
		(void)gnutls_bye(k->tls, GNUTLS_SHUT_WR);
	gnutls_deinit(k->tls);
	k->tls = NULL;
}

void lvs_check_tls_done(struct lvs_checks *c)
{
	if (c->tls)
		gnutls_certificate_free_credentials(c->tls);
}
