/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "dlmd_tls.h"

#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_buf.h"
#include "clu_path.h"
#include "clu_store.h"

#define KEY_MIN 128u
#define KEY_MAX 4096u
#define IDENTITY "hawser-dlm"

struct dlmd_tls {
	SSL_CTX *client, *server;
	unsigned char key[32];
};

struct dlmd_tls_conn {
	SSL *ssl;
	int fd;
};

static unsigned give_key(const struct dlmd_tls *t, unsigned char *psk, unsigned max)
{
	if (max < sizeof(t->key))
		return 0;
	memcpy(psk, t->key, sizeof(t->key));
	return sizeof(t->key);
}

static unsigned on_client(SSL *ssl, const char *hint, char *identity, unsigned max_identity, unsigned char *psk, unsigned max)
{
	(void)hint;
	snprintf(identity, max_identity, IDENTITY);
	return give_key(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)), psk, max);
}

static unsigned on_server(SSL *ssl, const char *identity, unsigned char *psk, unsigned max)
{
	return strcmp(identity, IDENTITY) ? 0 : give_key(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)), psk, max);
}

static SSL_CTX *context(struct dlmd_tls *t, const SSL_METHOD *method)
{
	SSL_CTX *c = SSL_CTX_new(method);

	if (!c)
		return NULL;
	/* Keys of this kind go with SHA-256; there is neither a certificate nor a session to come back to. */
	if (SSL_CTX_set_min_proto_version(c, TLS1_3_VERSION) != 1 ||
		SSL_CTX_set_ciphersuites(c, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256") != 1) {
		SSL_CTX_free(c);
		return NULL;
	}
	SSL_CTX_set_app_data(c, t);
	(void)SSL_CTX_set_read_ahead(c, 1); /* one system call for a record, not two */
	SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
	(void)SSL_CTX_set_num_tickets(c, 0);
	(void)SSL_CTX_set_mode(c, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	return c;
}

static int read_key(struct dlmd_tls *t, const char **why)
{
	static const unsigned char purpose[] = "hawser dlm: messages between nodes, 1";
	struct clu_buf path = CLU_BUF_INIT, key = CLU_BUF_INIT;
	unsigned len = sizeof(t->key);
	int r;

	clu_buf_printf(&path, "%s/corosync.key", clu_path(CLU_PATH_KEYS));
	r = clu_store_read(clu_buf_text(&path), KEY_MAX, &key);
	if (r == 0 && key.len < KEY_MIN)
		r = -EBADMSG;
	*why = r == -ENOENT ? "this cluster has no key (corosync.key)" : "the cluster's key (corosync.key) cannot be used";
	if (r == 0 && !HMAC(EVP_sha256(), key.data, (int)key.len, purpose, sizeof(purpose) - 1, t->key, &len))
		r = -ENOMEM;
	if (key.data)
		OPENSSL_cleanse(key.data, key.len);
	clu_buf_free(&key);
	clu_buf_free(&path);
	return r;
}

struct dlmd_tls *dlmd_tls_new(const char **why)
{
	struct dlmd_tls *t = calloc(1, sizeof(*t));

	if (!t || read_key(t, why) < 0) {
		free(t);
		return NULL;
	}
	t->client = context(t, TLS_client_method());
	t->server = context(t, TLS_server_method());
	if (t->client && t->server) {
		/* No authority is trusted: a server that shows a certificate in place of the key is refused. */
		SSL_CTX_set_verify(t->client, SSL_VERIFY_PEER, NULL);
		SSL_CTX_set_psk_client_callback(t->client, on_client);
		SSL_CTX_set_psk_server_callback(t->server, on_server);
		return t;
	}
	*why = "TLS cannot be set up";
	dlmd_tls_free(t);
	return NULL;
}

void dlmd_tls_free(struct dlmd_tls *t)
{
	if (!t)
		return;
	SSL_CTX_free(t->client);
	SSL_CTX_free(t->server);
	OPENSSL_cleanse(t->key, sizeof(t->key));
	free(t);
}

struct dlmd_tls_conn *dlmd_tls_begin(struct dlmd_tls *t, int fd, bool server)
{
	struct dlmd_tls_conn *c = calloc(1, sizeof(*c));

	if (c) {
		c->fd = fd;
		c->ssl = SSL_new(server ? t->server : t->client);
	}
	if (!c || !c->ssl || SSL_set_fd(c->ssl, fd) != 1) {
		if (c)
			SSL_free(c->ssl);
		free(c);
		close(fd);
		return NULL;
	}
	if (server)
		SSL_set_accept_state(c->ssl);
	else
		SSL_set_connect_state(c->ssl);
	return c;
}

void dlmd_tls_end(struct dlmd_tls_conn *c)
{
	if (!c)
		return;
	SSL_free(c->ssl);
	close(c->fd);
	free(c);
}

int dlmd_tls_fd(const struct dlmd_tls_conn *c)
{
	return c->fd;
}

static int result(const struct dlmd_tls_conn *c, int r)
{
	int e = r > 0 ? SSL_ERROR_NONE : SSL_get_error(c->ssl, r);

	if (e == SSL_ERROR_NONE)
		return r;
	ERR_clear_error();
	return e == SSL_ERROR_WANT_READ || e == SSL_ERROR_WANT_WRITE  ? -EAGAIN
	       : e == SSL_ERROR_ZERO_RETURN || e == SSL_ERROR_SYSCALL ? -EPIPE
								      : -EPROTO;
}

int dlmd_tls_shake(struct dlmd_tls_conn *c)
{
	int r = result(c, SSL_do_handshake(c->ssl));

	return r > 0 ? 0 : r;
}

int dlmd_tls_read(struct dlmd_tls_conn *c, void *to, size_t len)
{
	return result(c, SSL_read(c->ssl, to, len > INT_MAX ? INT_MAX : (int)len));
}

int dlmd_tls_write(struct dlmd_tls_conn *c, const void *data, size_t len)
{
	return result(c, SSL_write(c->ssl, data, len > INT_MAX ? INT_MAX : (int)len));
}

bool dlmd_tls_wants_write(const struct dlmd_tls_conn *c)
{
	return SSL_want_write(c->ssl);
}

bool dlmd_tls_pending(const struct dlmd_tls_conn *c)
{
	return SSL_has_pending(c->ssl);
}
