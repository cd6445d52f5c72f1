/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Kernel TLS against a peer that is GnuTLS alone. The kernel is a model; with the argument "real" it is the running one
 * (tests/vm/test_gnbd.py). A key lasts for NBD_KTLS_RECORDS records, which is few here.
 */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <linux/tls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "nbd_ktls.h"
#include "nbd_link.h"
#include "nbd_tls.h"
#include "nbd_wire.h"

#define WAIT_MS 60000
#define MESSAGE 1000u
#define TAG 16u

static const uint8_t psk[32] = { 7 };
static enum { REAL,
	NEW,
	OLD } kernel; /* OLD refuses a second key */
static bool real, kernel_changes_keys;

/* ---- the model ---- */

static struct {
	int fd; /* the last socket that got a key; 0: none */
	gnutls_cipher_algorithm_t cipher;
	uint8_t key[32], iv[12];
	uint64_t sequence;
} tx;

FILE *__real_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode);
int __real_setsockopt(int fd, int level, int name, const void *value, socklen_t len);
int __wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len);
ssize_t __real_sendmsg(int fd, const struct msghdr *m, int flags);
ssize_t __wrap_sendmsg(int fd, const struct msghdr *m, int flags);

FILE *__wrap_fopen(const char *path, const char *mode)
{
	static char names[] = "mptcp tls\n";

	return kernel != REAL && strstr(path, "_ulp") ? fmemopen(names, strlen(names), "r") : __real_fopen(path, mode);
}

int __wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
	const struct tls12_crypto_info_aes_gcm_128 *aes = value;
	const struct tls12_crypto_info_chacha20_poly1305 *chacha = value;

	if (kernel != REAL && level == IPPROTO_TCP && name == TCP_ULP)
		return tx.fd = 0;
	if (kernel == REAL || level != SOL_TLS)
		return __real_setsockopt(fd, level, name, value, len);
	if (kernel == OLD && tx.fd == fd) {
		errno = EBUSY;
		return -1;
	}
	tx.fd = fd;
	if (aes->info.cipher_type == TLS_CIPHER_AES_GCM_128) {
		tx.cipher = GNUTLS_CIPHER_AES_128_GCM;
		memcpy(tx.key, aes->key, 16);
		memcpy(tx.iv, aes->salt, 4);
		memcpy(tx.iv + 4, aes->iv, 8);
		tx.sequence = nbd_get64(aes->rec_seq);
	} else {
		tx.cipher = GNUTLS_CIPHER_CHACHA20_POLY1305;
		memcpy(tx.key, chacha->key, 32);
		memcpy(tx.iv, chacha->iv, 12);
		tx.sequence = nbd_get64(chacha->rec_seq);
	}
	return 0;
}

/* One record, of the first buffer. */
ssize_t __wrap_sendmsg(int fd, const struct msghdr *m, int flags)
{
	const gnutls_datum_t key = { tx.key, (unsigned)gnutls_cipher_get_key_size(tx.cipher) };
	const size_t len = m->msg_iov->iov_len;
	uint8_t plain[MESSAGE + 1], record[5 + sizeof(plain) + TAG] = { 23, 3, 3 }, nonce[12] = { 0 };
	size_t size = len + 1 + TAG;
	gnutls_aead_cipher_hd_t h;

	if (kernel == REAL || fd != tx.fd)
		return __real_sendmsg(fd, m, flags);
	memcpy(plain, m->msg_iov->iov_base, len);
	plain[len] = m->msg_controllen ? *CMSG_DATA(CMSG_FIRSTHDR(m)) : 23;
	nbd_put16(record + 3, (uint16_t)size);
	nbd_put64(nonce + 4, tx.sequence++);
	for (unsigned i = 0; i < sizeof(nonce); i++)
		nonce[i] ^= tx.iv[i];
	assert_int_equal(gnutls_aead_cipher_init(&h, tx.cipher, &key), 0);
	assert_int_equal(gnutls_aead_cipher_encrypt(h, nonce, sizeof(nonce), record, 5, TAG, plain, len + 1, record + 5, &size),
		0);
	gnutls_aead_cipher_deinit(h);
	return send(fd, record, 5 + size, flags) < 0 ? -1 : (ssize_t)len;
}

/* ---- the peer ---- */

static gnutls_session_t peer;
static gnutls_psk_client_credentials_t credentials;
static struct nbd_link ours;
static unsigned updates; /* that the peer has received */

static int count_update(gnutls_session_t session, unsigned type, unsigned when, unsigned incoming, const gnutls_datum_t *msg)
{
	updates += incoming;
	return 0;
}

static unsigned find_key(void *ctx, const char *user, uint8_t ret[NBD_TLS_KEY_MAX])
{
	memcpy(ret, psk, sizeof(psk));
	return sizeof(psk);
}

static void *accept_peer(void *data)
{
	struct clu_buf why = CLU_BUF_INIT;
	char user[8];

	(void)nbd_tls_accept(ours.fd, find_key, NULL, nbd_now_ms() + WAIT_MS, &ours.tls, user, sizeof(user), &why);
	clu_buf_free(&why);
	return NULL;
}

static void begin(const char *priority, bool old)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(at);
	const int listener = socket(AF_INET, SOCK_STREAM, 0), fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	pthread_t thread;

	kernel = real ? REAL : old ? OLD
				   : NEW;
	tx.fd = 0;
	updates = 0;
	assert_int_equal(bind(listener, (struct sockaddr *)&at, len) || listen(listener, 1), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &len) || connect(fd, (struct sockaddr *)&at, len), 0);
	ours = (struct nbd_link){ .fd = accept(listener, NULL, NULL) };
	close(listener);
	assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)), 0);
	assert_int_equal(setsockopt(ours.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)), 0);
	assert_int_equal(pthread_create(&thread, NULL, accept_peer, NULL), 0);
	assert_int_equal(gnutls_init(&peer, GNUTLS_CLIENT) || gnutls_priority_set_direct(peer, priority, NULL), 0);
	assert_int_equal(gnutls_psk_allocate_client_credentials(&credentials), 0);
	assert_int_equal(gnutls_psk_set_client_credentials(credentials, "u", &(gnutls_datum_t){ (uint8_t *)psk, sizeof(psk) },
				 GNUTLS_PSK_KEY_RAW),
		0);
	assert_int_equal(gnutls_credentials_set(peer, GNUTLS_CRD_PSK, credentials), 0);
	gnutls_transport_set_int(peer, fd);
	gnutls_handshake_set_hook_function(peer, GNUTLS_HANDSHAKE_KEY_UPDATE, GNUTLS_HOOK_PRE, count_update);
	assert_int_equal(gnutls_handshake(peer), 0);
	(void)pthread_join(thread, NULL);
	assert_non_null(ours.tls);
}

static ssize_t peer_receives(uint8_t *ret)
{
	ssize_t n;

	do
		n = gnutls_record_recv(peer, ret, MESSAGE);
	while (n == GNUTLS_E_AGAIN);
	return n;
}

static void echo(unsigned times)
{
	uint8_t sent[MESSAGE], got[MESSAGE], back[MESSAGE];

	while (times--) {
		memset(sent, (int)times, MESSAGE);
		assert_int_equal(gnutls_record_send(peer, sent, MESSAGE), MESSAGE);
		assert_int_equal(nbd_link_recv_all(&ours, got, MESSAGE, nbd_now_ms() + WAIT_MS), 0);
		assert_int_equal(nbd_link_send(&ours, &(struct iovec){ got, MESSAGE }, 1, false), 0);
		assert_int_equal(peer_receives(back), MESSAGE);
		assert_memory_equal(sent, back, MESSAGE);
	}
}

static void end(void)
{
	uint8_t none[MESSAGE];

	nbd_tls_free(ours.tls);
	close(ours.fd);
	assert_int_equal(peer_receives(none), 0); /* close_notify */
	close(gnutls_transport_get_int(peer));
	gnutls_deinit(peer);
	gnutls_psk_free_client_credentials(credentials);
}

/* ---- tests ---- */

static void keys_change(const char *priority, bool old)
{
	const bool offered = real ? kernel_changes_keys : !old;

	begin(priority, old);
	echo(3);
	assert_int_equal(nbd_tls_offload(ours.tls), offered);
	echo(3);
	assert_int_equal(gnutls_session_key_update(peer, 0), 0);
	echo(3);
	assert_int_equal(updates, 0);
	assert_int_equal(gnutls_session_key_update(peer, GNUTLS_KU_PEER), 0);
	echo(3);
	assert_int_equal(updates, 1);
	echo(2 * NBD_KTLS_RECORDS);
	assert_int_equal(updates, offered ? 3 : 1);
	end();
}

static void test_aes(void **state)
{
	keys_change("NORMAL:+ECDHE-PSK:-CIPHER-ALL:+AES-128-GCM", false);
}

static void test_chacha(void **state)
{
	keys_change("NORMAL:+ECDHE-PSK:-CIPHER-ALL:+CHACHA20-POLY1305", false);
}

static void test_kernel_that_cannot_change_keys(void **state)
{
	keys_change("NORMAL:+ECDHE-PSK", true);
}

static void test_key_update_before_the_offload(void **state)
{
	begin("NORMAL:+ECDHE-PSK", false);
	assert_int_equal(gnutls_session_key_update(peer, GNUTLS_KU_PEER), 0);
	echo(1);
	assert_false(nbd_tls_offload(ours.tls));
	echo(1);
	end();
}

static void test_tls_1_2(void **state)
{
	begin("NORMAL:+ECDHE-PSK:-VERS-TLS1.3", false);
	assert_false(nbd_tls_offload(ours.tls));
	echo(1);
	end();
}

/* Arguments: none, or "real" and whether that kernel can change keys (0 or 1). */
int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_aes),
		cmocka_unit_test(test_chacha),
		cmocka_unit_test(test_kernel_that_cannot_change_keys),
		cmocka_unit_test(test_key_update_before_the_offload),
		cmocka_unit_test(test_tls_1_2),
	};

	real = argc == 3 && !strcmp(argv[1], "real");
	kernel_changes_keys = real && !strcmp(argv[2], "1");
	return cmocka_run_group_tests(tests, NULL, NULL);
}
