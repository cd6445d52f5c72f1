/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "nbd_ktls.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <linux/tls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "nbd_link.h"

#ifndef NBD_KTLS_RECORDS
#define NBD_KTLS_RECORDS (1u << 24) /* for one key; RFC 8446, 5.5, allows AES-GCM 2^24.5 */
#endif
#define RECORD_BYTES 16384u
#define IV_BYTES 12u
#define SEQUENCE_BYTES 8u
#define TYPE_ALERT 21
#define TYPE_HANDSHAKE 22

/* ---- keys (RFC 8446, 7.1 to 7.3) ---- */

struct keys {
	uint8_t key[32], iv[IV_BYTES], sequence[SEQUENCE_BYTES];
};

static bool expand_label(const struct nbd_ktls *k, const char *label, uint8_t *ret, size_t size)
{
	const gnutls_datum_t secret = { (uint8_t *)k->secret, sizeof(k->secret) };
	uint8_t info[32] = { 0, (uint8_t)size };

	/* The text's NUL is the length of the empty context. */
	info[2] = (uint8_t)snprintf((char *)info + 3, sizeof(info) - 3, "tls13 %s", label);
	return gnutls_hkdf_expand(GNUTLS_MAC_SHA256, &secret, &(gnutls_datum_t){ info, info[2] + 4u }, ret, size) == 0;
}

static bool derive_keys(const struct nbd_ktls *k, struct keys *ret)
{
	return expand_label(k, "key", ret->key, gnutls_cipher_get_key_size(k->cipher)) && expand_label(k, "iv", ret->iv, IV_BYTES);
}

static bool install_keys(int fd, gnutls_cipher_algorithm_t cipher, const struct keys *keys)
{
	struct tls12_crypto_info_aes_gcm_128 aes = { .info = { TLS_1_3_VERSION, TLS_CIPHER_AES_GCM_128 } };
	struct tls12_crypto_info_chacha20_poly1305 chacha = { .info = { TLS_1_3_VERSION, TLS_CIPHER_CHACHA20_POLY1305 } };
	int r;

	if (cipher == GNUTLS_CIPHER_AES_128_GCM) {
		memcpy(aes.key, keys->key, sizeof(aes.key));
		memcpy(aes.salt, keys->iv, sizeof(aes.salt));
		memcpy(aes.iv, keys->iv + sizeof(aes.salt), sizeof(aes.iv));
		memcpy(aes.rec_seq, keys->sequence, sizeof(aes.rec_seq));
		r = setsockopt(fd, SOL_TLS, TLS_TX, &aes, sizeof(aes));
	} else {
		memcpy(chacha.key, keys->key, sizeof(chacha.key));
		memcpy(chacha.iv, keys->iv, sizeof(chacha.iv));
		memcpy(chacha.rec_seq, keys->sequence, sizeof(chacha.rec_seq));
		r = setsockopt(fd, SOL_TLS, TLS_TX, &chacha, sizeof(chacha));
	}
	explicit_bzero(&aes, sizeof(aes));
	explicit_bzero(&chacha, sizeof(chacha));
	return r == 0;
}

/* ---- what the kernel offers ---- */

static bool module_loaded(void)
{
	FILE *f = fopen("/proc/sys/net/ipv4/tcp_available_ulp", "re");
	bool found = false;
	char name[32];

	while (f && !found && fscanf(f, "%31s", name) == 1)
		found = !strcmp(name, "tls");
	if (f)
		fclose(f);
	return found;
}

static bool attach(int fd)
{
	return setsockopt(fd, IPPROTO_TCP, TCP_ULP, "tls", sizeof("tls")) == 0;
}

/* Tried on a socket that is connected to itself: a kernel that cannot do it refuses the second key. */
static bool can_change_keys(gnutls_cipher_algorithm_t cipher)
{
	struct sockaddr_in self = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(self);
	const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool can;

	if (fd < 0)
		return false;
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){ .tv_usec = 100000 }, sizeof(struct timeval));
	can = bind(fd, (struct sockaddr *)&self, len) == 0 && getsockname(fd, (struct sockaddr *)&self, &len) == 0 &&
	      connect(fd, (struct sockaddr *)&self, len) == 0 && attach(fd) &&
	      install_keys(fd, cipher, &(struct keys){ .key = { 1 } }) &&
	      install_keys(fd, cipher, &(struct keys){ .key = { 2 } });
	close(fd);
	return can;
}

bool nbd_ktls_start(struct nbd_ktls *k, gnutls_session_t session, int fd)
{
	gnutls_datum_t key;
	struct keys keys;

	k->fd = fd;
	k->cipher = gnutls_cipher_get(session);
	if (gnutls_protocol_get_version(session) != GNUTLS_TLS1_3 ||
		(k->cipher != GNUTLS_CIPHER_AES_128_GCM && k->cipher != GNUTLS_CIPHER_CHACHA20_POLY1305) || !module_loaded())
		return false;
	/* The secret must give the key that GnuTLS has now. It does not after a key update during the NBD handshake. */
	k->on = gnutls_record_get_state(session, 0, NULL, NULL, &key, keys.sequence) == 0 && derive_keys(k, &keys) &&
		!gnutls_memcmp(key.data, keys.key, key.size) && can_change_keys(k->cipher) && attach(fd) &&
		install_keys(fd, k->cipher, &keys);
	explicit_bzero(&keys, sizeof(keys));
	return k->on;
}

/* ---- sending ---- */

static bool send_record(int fd, uint8_t type, const uint8_t *data, size_t len, int flags)
{
	union {
		struct cmsghdr header;
		uint8_t bytes[CMSG_SPACE(1)];
	} control = { .header = { .cmsg_len = CMSG_LEN(1), .cmsg_level = SOL_TLS, .cmsg_type = TLS_SET_RECORD_TYPE } };
	struct iovec v = { (void *)data, len };
	const struct msghdr m = { .msg_iov = &v, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof(control) };
	ssize_t n;

	control.bytes[CMSG_LEN(0)] = type;
	do
		n = sendmsg(fd, &m, flags | MSG_NOSIGNAL);
	while (n < 0 && errno == EINTR);
	return n == (ssize_t)len;
}

static bool update_key(struct nbd_ktls *k)
{
	static const uint8_t key_update[] = { GNUTLS_HANDSHAKE_KEY_UPDATE, 0, 0, 1, 0 }; /* update_not_requested */
	uint8_t next[NBD_KTLS_SECRET_BYTES];
	struct keys keys = { 0 };
	bool ok = send_record(k->fd, TYPE_HANDSHAKE, key_update, sizeof(key_update), 0) &&
		  expand_label(k, "traffic upd", next, sizeof(next));

	if (ok)
		memcpy(k->secret, next, sizeof(next));
	ok = ok && derive_keys(k, &keys) && install_keys(k->fd, k->cipher, &keys);
	explicit_bzero(next, sizeof(next));
	explicit_bzero(&keys, sizeof(keys));
	k->records = 0;
	return ok;
}

int nbd_ktls_send(struct nbd_ktls *k, struct iovec *v, unsigned n)
{
	if ((atomic_exchange(&k->update_requested, false) || k->records >= NBD_KTLS_RECORDS) && !update_key(k)) {
		(void)shutdown(k->fd, SHUT_RDWR); /* the peer may expect a key that the kernel does not have */
		return -EIO;
	}
	for (unsigned i = 0; i < n; i++)
		k->records += v[i].iov_len / RECORD_BYTES + 1;
	return nbd_link_send(&(struct nbd_link){ .fd = k->fd }, v, n, false);
}

void nbd_ktls_close(struct nbd_ktls *k)
{
	static const uint8_t close_notify[] = { GNUTLS_AL_WARNING, GNUTLS_A_CLOSE_NOTIFY };

	(void)send_record(k->fd, TYPE_ALERT, close_notify, sizeof(close_notify), MSG_DONTWAIT);
}
