/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlmd's TLS against itself, and against OpenSSL set up as earlier releases of dlmd do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_store.h"
#include "dlmd_tls.h"

#define ROUNDS 100000

static char folder[] = "/tmp/test_dlmd_tls.XXXXXX";
static unsigned char peer_psk[32];

static void put(const char *name, const void *data, size_t len)
{
	assert_int_equal(clu_store_write(name, data, len, 0600), 0);
}

static void put_key(const char *name, char fill)
{
	char key[256];

	memset(key, fill, sizeof(key));
	put(name, key, sizeof(key));
}

static void put_conf(const char *text)
{
	put("cluster.conf", text, strlen(text));
}

static unsigned on_server(SSL *ssl, const char *identity, unsigned char *psk, unsigned max)
{
	memcpy(psk, peer_psk, sizeof(peer_psk));
	return strcmp(identity, "hawser-dlm") ? 0 : sizeof(peer_psk);
}

static unsigned on_client(SSL *ssl, const char *hint, char *identity, unsigned max_identity, unsigned char *psk, unsigned max)
{
	snprintf(identity, max_identity, "hawser-dlm");
	return on_server(ssl, identity, psk, max);
}

static SSL *old_peer(int fd, bool server, char fill)
{
	static const unsigned char purpose[] = "hawser dlm: messages between nodes, 1";
	SSL_CTX *ctx = SSL_CTX_new(TLS_method());
	char key[256];
	SSL *ssl;

	memset(key, fill, sizeof(key));
	assert_non_null(HMAC(EVP_sha256(), key, sizeof(key), purpose, sizeof(purpose) - 1, peer_psk, NULL));
	SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION);
	SSL_CTX_set_ciphersuites(ctx, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256");
	SSL_CTX_set_num_tickets(ctx, 0);
	SSL_CTX_set_verify(ctx, server ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, NULL);
	SSL_CTX_set_psk_client_callback(ctx, on_client);
	SSL_CTX_set_psk_server_callback(ctx, on_server);
	ssl = SSL_new(ctx);
	SSL_CTX_free(ctx);
	SSL_set_fd(ssl, fd);
	if (server)
		SSL_set_accept_state(ssl);
	else
		SSL_set_connect_state(ssl);
	return ssl;
}

/* The result of the handshake with a peer whose key file is full of `fill`. On success, data goes both ways. */
static int meet_old(struct dlmd_tls *t, bool server, char fill)
{
	struct dlmd_tls_conn *c;
	int fds[2], r = -EAGAIN;
	char got[8];
	SSL *ssl;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
	c = dlmd_tls_begin(t, fds[0], server);
	ssl = old_peer(fds[1], !server, fill);
	for (unsigned i = 0; i < 10 && r == -EAGAIN; i++) {
		r = dlmd_tls_shake(c);
		(void)SSL_do_handshake(ssl);
	}
	if (r == 0) {
		/* Three records in one read, the middle one without data. */
		assert_int_equal(SSL_write(ssl, "one", 3), 3);
		assert_int_equal(SSL_key_update(ssl, SSL_KEY_UPDATE_REQUESTED), 1);
		assert_int_equal(SSL_write(ssl, "four", 4), 4);
		assert_int_equal(dlmd_tls_read(c, got, sizeof(got)), 3);
		assert_true(dlmd_tls_pending(c));
		assert_int_equal(dlmd_tls_read(c, got, sizeof(got)), 4);
		assert_false(dlmd_tls_pending(c));
		assert_int_equal(dlmd_tls_read(c, got, sizeof(got)), -EAGAIN);
		assert_int_equal(dlmd_tls_write(c, "reply", 5), 5);
		assert_int_equal(SSL_read(ssl, got, sizeof(got)), 5);
		assert_memory_equal(got, "reply", 5);
		assert_int_equal(shutdown(fds[1], SHUT_RDWR), 0);
		assert_int_equal(dlmd_tls_read(c, got, sizeof(got)), -EPIPE);
	}
	dlmd_tls_end(c);
	SSL_free(ssl);
	close(fds[1]);
	return r;
}

static void only_the_current_key_is_accepted(void **state)
{
	const char *why;
	struct dlmd_tls *t;

	assert_null(dlmd_tls_new(&why));
	assert_non_null(strstr(why, "corosync.key cannot be read"));
	put_key("corosync.key", 'a');
	t = dlmd_tls_new(&why);
	assert_non_null(t);
	for (int server = 0; server < 2; server++) {
		put_conf("<cluster/>");
		assert_int_equal(meet_old(t, server, 'a'), 0);
		assert_int_equal(meet_old(t, server, 'b'), -EPROTO);
		put_key("second.key", 'b');
		put_conf("<cluster><cman keyfile='second.key'/></cluster>");
		assert_int_equal(meet_old(t, server, 'a'), -EPROTO);
		assert_int_equal(meet_old(t, server, 'b'), 0);
		put_key("second.key", 'c');
		assert_int_equal(meet_old(t, server, 'c'), 0);
		assert_int_equal(unlink("second.key"), 0);
		assert_int_equal(meet_old(t, server, 'c'), 0);
	}
	dlmd_tls_free(t);
}

/* The writer runs into a full socket again and again, and repeats the write. */
static void a_full_socket_loses_nothing(void **state)
{
	static unsigned char sent[3000000], got[sizeof(sent)];
	struct dlmd_tls_conn *a, *b;
	int fds[2], ra = -EAGAIN, rb = -EAGAIN, r;
	size_t out = 0, in = 0;
	struct dlmd_tls *t;
	const char *why;

	put_conf("<cluster/>");
	put_key("corosync.key", 'a');
	t = dlmd_tls_new(&why);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
	a = dlmd_tls_begin(t, fds[0], false);
	b = dlmd_tls_begin(t, fds[1], true);
	for (unsigned i = 0; i < 10; i++) {
		ra = ra == -EAGAIN ? dlmd_tls_shake(a) : ra;
		rb = rb == -EAGAIN ? dlmd_tls_shake(b) : rb;
	}
	assert_int_equal(ra, 0);
	assert_int_equal(rb, 0);
	for (size_t i = 0; i < sizeof(sent); i++)
		sent[i] = (unsigned char)(i % 251);
	for (unsigned i = 0; i < ROUNDS && in < sizeof(sent); i++) {
		while (out < sizeof(sent) && (r = dlmd_tls_write(a, sent + out, sizeof(sent) - out)) > 0)
			out += (size_t)r;
		r = dlmd_tls_read(b, got + in, sizeof(got) - in);
		assert_true(r > 0 || r == -EAGAIN);
		in += r > 0 ? (size_t)r : 0;
	}
	assert_memory_equal(sent, got, sizeof(sent));
	dlmd_tls_end(a);
	dlmd_tls_end(b);
	dlmd_tls_free(t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_current_key_is_accepted),
		cmocka_unit_test(a_full_socket_loses_nothing),
	};
	int r;

	if (!mkdtemp(folder) || chdir(folder) < 0)
		return 1;
	setenv("HAWSER_CONF", "cluster.conf", 1);
	setenv("HAWSER_KEY_DIR", folder, 1);
	r = cmocka_run_group_tests(tests, NULL, NULL);
	(void)unlink("cluster.conf");
	(void)unlink("corosync.key");
	(void)rmdir(folder);
	return r;
}
