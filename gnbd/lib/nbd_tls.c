/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "nbd_tls.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/socket.h>

#include "nbd_link.h"

/*
 * Forward secrecy always; certificates never. A pre-shared key rules AES-256-GCM out in TLS 1.3, and GnuTLS would then choose
 * ChaCha20, which is several times slower than AES-128-GCM on a processor with AES instructions.
 */
#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-KX-ALL:+ECDHE-PSK:+DHE-PSK"
#define AES_FIRST ":-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:%SERVER_PRECEDENCE"
#define RECORD_ROOM (20u * 1024) /* for the largest record, and a key update in front of it */
#define OUT_SIZE (256u * 1024)
#define IN_SIZE (128u * 1024)

/*
 * A key update changes the state of both directions, so GnuTLS is called under a lock. It sees the two buffers only: the socket
 * is read and written outside of the lock, where a wait holds the other direction up in no way.
 */
struct nbd_tls {
	pthread_mutex_t lock;
	gnutls_session_t session;
	gnutls_psk_server_credentials_t server;
	gnutls_psk_client_credentials_t client;
	int fd;
	int error; /* of a receive that had data to deliver first */
	nbd_tls_key_fn key;
	void *ctx;
	size_t n_out; /* encrypted, not sent yet; under the lock */
	size_t in_at, n_in; /* from the socket, not asked for by GnuTLS yet */
	uint8_t out[OUT_SIZE];
	uint8_t in[IN_SIZE];
};

/* ---- between GnuTLS and the socket ---- */

static int flush(struct nbd_tls *t)
{
	size_t at = 0, end;

	(void)pthread_mutex_lock(&t->lock);
	end = t->n_out;
	(void)pthread_mutex_unlock(&t->lock);
	while (at < end) {
		ssize_t n = send(t->fd, t->out + at, end - at, MSG_NOSIGNAL);

		if (n < 0 && errno != EINTR)
			return -errno;
		at += n > 0 ? (size_t)n : 0;
	}
	(void)pthread_mutex_lock(&t->lock);
	t->n_out -= end;
	memmove(t->out, t->out + end, t->n_out);
	(void)pthread_mutex_unlock(&t->lock);
	return 0;
}

/* GnuTLS asks for a header of 5 bytes, then for a record: one call to the kernel serves many of both. As recv(2). */
static int64_t fill(struct nbd_tls *t, bool wait)
{
	ssize_t n;

	do
		n = recv(t->fd, t->in, IN_SIZE, wait ? 0 : MSG_DONTWAIT);
	while (n < 0 && errno == EINTR);
	t->in_at = 0;
	t->n_in = n > 0 ? (size_t)n : 0;
	return n < 0 ? -errno : n;
}

static ssize_t push(gnutls_transport_ptr_t ptr, const void *data, size_t len)
{
	struct nbd_tls *t = ptr;

	if (len > OUT_SIZE - t->n_out) {
		gnutls_transport_set_errno(t->session, EAGAIN);
		return -1;
	}
	memcpy(t->out + t->n_out, data, len);
	t->n_out += len;
	return (ssize_t)len;
}

static ssize_t pull(gnutls_transport_ptr_t ptr, void *buf, size_t size)
{
	struct nbd_tls *t = ptr;

	if (t->in_at == t->n_in) {
		gnutls_transport_set_errno(t->session, EAGAIN);
		return -1;
	}
	if (size > t->n_in - t->in_at)
		size = t->n_in - t->in_at;
	memcpy(buf, t->in + t->in_at, size);
	t->in_at += size;
	return (ssize_t)size;
}

/* ---- keys ---- */

static int server_key(gnutls_session_t session, const char *user, gnutls_datum_t *ret)
{
	struct nbd_tls *t = gnutls_session_get_ptr(session);
	uint8_t key[NBD_TLS_KEY_MAX];
	unsigned len = t->key(t->ctx, user, key);

	if (!len)
		return -1;
	ret->data = gnutls_malloc(len);
	if (!ret->data)
		return -1;
	memcpy(ret->data, key, len);
	ret->size = len;
	gnutls_memset(key, 0, sizeof(key));
	return 0;
}

/* ---- the handshake ---- */

static bool has_aes_instructions(void)
{
#if defined(__x86_64__)
	return __builtin_cpu_supports("aes");
#elif defined(__aarch64__)
	return getauxval(AT_HWCAP) & HWCAP_AES;
#else
	return false;
#endif
}

static int new_session(int fd, unsigned flags, struct nbd_tls **ret)
{
	struct nbd_tls *t = calloc(1, sizeof(*t));

	if (!t)
		return -ENOMEM;
	t->fd = fd;
	(void)pthread_mutex_init(&t->lock, NULL);
	*ret = t;
	if (gnutls_init(&t->session, flags | GNUTLS_NO_SIGNAL) < 0) {
		t->session = NULL;
		return -ENOMEM;
	}
	gnutls_session_set_ptr(t->session, t);
	gnutls_transport_set_ptr(t->session, t);
	gnutls_transport_set_push_function(t->session, push);
	gnutls_transport_set_pull_function(t->session, pull);
	if (gnutls_priority_set_direct(t->session, has_aes_instructions() ? PRIORITY AES_FIRST : PRIORITY, NULL) < 0)
		return -EINVAL;
	return 0;
}

static int shake_hands(struct nbd_tls *t, uint64_t until_ms, struct clu_buf *why)
{
	for (;;) {
		struct pollfd p = { t->fd, POLLIN, 0 };
		int r = gnutls_handshake(t->session), sent = flush(t);
		uint64_t now = nbd_now_ms();

		if (r == GNUTLS_E_SUCCESS && !sent)
			return 0;
		if (sent < 0 || (r < 0 && gnutls_error_is_fatal(r))) {
			clu_buf_printf(why, "TLS failed: %s", sent < 0 ? strerror(-sent) : gnutls_strerror(r));
			return r == GNUTLS_E_FATAL_ALERT_RECEIVED || r == GNUTLS_E_DECRYPTION_FAILED ||
					       r == GNUTLS_E_INSUFFICIENT_CREDENTIALS
				       ? -EACCES
				       : -EPROTO;
		}
		if (now >= until_ms) {
			clu_buf_str(why, "TLS failed: the other side does not go on with the handshake");
			return -ETIMEDOUT;
		}
		if (r == GNUTLS_E_AGAIN && t->in_at == t->n_in && poll(&p, 1, (int)(until_ms - now)) > 0) {
			int64_t n = fill(t, false);

			if (n <= 0 && n != -EAGAIN) {
				clu_buf_str(why, "TLS failed: the other side ended the connection; see that both have the same key");
				return -EPROTO;
			}
		}
	}
}

int nbd_tls_accept(int fd, nbd_tls_key_fn key, void *ctx, uint64_t until_ms, struct nbd_tls **ret, char *ret_user,
	size_t user_size, struct clu_buf *why)
{
	struct nbd_tls *t = NULL;
	const char *user;
	int r = new_session(fd, GNUTLS_SERVER, &t);

	if (!r && gnutls_psk_allocate_server_credentials(&t->server) < 0)
		r = -ENOMEM;
	if (!r) {
		t->key = key;
		t->ctx = ctx;
		gnutls_psk_set_server_credentials_function(t->server, server_key);
		(void)gnutls_credentials_set(t->session, GNUTLS_CRD_PSK, t->server);
		r = shake_hands(t, until_ms, why);
	}
	if (!r) {
		user = gnutls_psk_server_get_username(t->session);
		if (!user || (size_t)snprintf(ret_user, user_size, "%s", user) >= user_size)
			r = -EACCES;
	}
	if (r < 0) {
		nbd_tls_free(t);
		return r;
	}
	*ret = t;
	return 0;
}

int nbd_tls_connect(int fd, const char *user, const uint8_t *key, unsigned key_len, uint64_t until_ms, struct nbd_tls **ret,
	struct clu_buf *why)
{
	const gnutls_datum_t k = { (uint8_t *)key, key_len };
	struct nbd_tls *t = NULL;
	int r = new_session(fd, GNUTLS_CLIENT, &t);

	if (!r && gnutls_psk_allocate_client_credentials(&t->client) < 0)
		r = -ENOMEM;
	if (!r && gnutls_psk_set_client_credentials(t->client, user, &k, GNUTLS_PSK_KEY_RAW) < 0)
		r = -EINVAL;
	if (!r) {
		(void)gnutls_credentials_set(t->session, GNUTLS_CRD_PSK, t->client);
		r = shake_hands(t, until_ms, why);
	}
	if (r < 0) {
		nbd_tls_free(t);
		return r;
	}
	*ret = t;
	return 0;
}

void nbd_tls_free(struct nbd_tls *t)
{
	if (!t)
		return;
	if (t->session) {
		(void)gnutls_bye(t->session, GNUTLS_SHUT_WR);
		(void)!send(t->fd, t->out, t->n_out, MSG_NOSIGNAL | MSG_DONTWAIT);
		gnutls_deinit(t->session);
	}
	if (t->server)
		gnutls_psk_free_server_credentials(t->server);
	if (t->client)
		gnutls_psk_free_client_credentials(t->client);
	(void)pthread_mutex_destroy(&t->lock);
	free(t);
}

/* ---- data ---- */

/* As many records as have arrived, without a further call to the kernel. */
static size_t decrypt(struct nbd_tls *t, uint8_t *buf, size_t size)
{
	size_t got = 0;

	(void)pthread_mutex_lock(&t->lock);
	while (got < size && !t->error && (t->in_at < t->n_in || gnutls_record_check_pending(t->session))) {
		ssize_t n = gnutls_record_recv(t->session, buf + got, size - got);

		if (n > 0)
			got += (size_t)n;
		else if (n != GNUTLS_E_AGAIN && n != GNUTLS_E_INTERRUPTED) /* AGAIN also follows a key update */
			t->error = n ? -EIO : -EPIPE;
	}
	(void)pthread_mutex_unlock(&t->lock);
	return got;
}

int64_t nbd_tls_recv(struct nbd_tls *t, void *buf, size_t size, bool wait)
{
	for (;;) {
		int64_t n = (int64_t)decrypt(t, buf, size);

		if (n)
			return n;
		if (t->error)
			return t->error == -EPIPE ? 0 : t->error;
		n = fill(t, wait);
		if (n <= 0)
			return n;
	}
}

bool nbd_tls_pending(const struct nbd_tls *t)
{
	/* When recv has said EAGAIN, GnuTLS has taken all of `in`. */
	return t->error || t->in_at < t->n_in || gnutls_record_check_pending(t->session) > 0;
}

int nbd_tls_send(struct nbd_tls *t, struct iovec *v, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		const uint8_t *at = v[i].iov_base;
		size_t left = v[i].iov_len;

		while (left) {
			ssize_t sent;
			bool full;

			(void)pthread_mutex_lock(&t->lock);
			sent = gnutls_record_send(t->session, at, left);
			full = t->n_out > OUT_SIZE - RECORD_ROOM;
			(void)pthread_mutex_unlock(&t->lock);
			if (sent < 0 && sent != GNUTLS_E_INTERRUPTED && sent != GNUTLS_E_AGAIN)
				return -EIO;
			if (full && flush(t) < 0)
				return -EIO;
			if (sent > 0) {
				at += sent;
				left -= (size_t)sent;
			}
		}
	}
	return flush(t);
}
