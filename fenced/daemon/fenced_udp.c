/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_udp.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#include "fenced_options.h"

#define MAC_BYTES 32
#define PURPOSE "hawser fenced datagram 1"

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

int fenced_udp_key(const char *keyfile, uint8_t ret[CLU_KEY_DERIVED_BYTES], struct clu_buf *why)
{
	return clu_key_derive(keyfile, PURPOSE, strlen(PURPOSE), ret, why);
}

/* Linux takes an IPv4 destination on a socket of both families. */
static union address address_of(const struct fdom_network *host)
{
	const uint16_t port = htons((uint16_t)strtoul(FDOM_PORT, NULL, 10));
	union address a = { .v6 = { .sin6_family = host->bytes == 4 ? AF_INET : AF_INET6, .sin6_port = port } };

	memcpy(host->bytes == 4 ? (void *)&a.v4.sin_addr : (void *)&a.v6.sin6_addr, host->address, host->bytes);
	return a;
}

static int open_family(struct fenced_udp *u, int family, bool listens)
{
	const union address all = address_of(&(struct fdom_network){ .bytes = family == AF_INET ? 4 : 16 });
	int r;

	u->fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (u->fd < 0)
		return -errno;
	if ((family == AF_INET || setsockopt(u->fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 }, sizeof(int)) == 0) &&
		(!listens || bind(u->fd, &all.any, sizeof(all)) == 0))
		return 0;
	r = -errno;
	close(u->fd);
	u->fd = -1;
	return r;
}

int fenced_udp_open(struct fenced_udp *u, bool listens)
{
	const int r = open_family(u, AF_INET6, listens);

	return r == -EAFNOSUPPORT ? open_family(u, AF_INET, listens) : r;
}

static bool sign(const struct fenced_udp *u, const void *data, size_t len, uint8_t ret[MAC_BYTES])
{
	return gnutls_hmac_fast(GNUTLS_MAC_SHA256, u->key, sizeof(u->key), data, len, ret) >= 0;
}

int fenced_udp_send(const struct fenced_udp *u, const struct fdom_network *to, const void *data, size_t len)
{
	const union address a = address_of(to);
	uint8_t bytes[FENCED_UDP_BYTES];

	if (len > sizeof(bytes) - MAC_BYTES)
		return -EMSGSIZE;
	memcpy(bytes, data, len);
	if (!sign(u, data, len, bytes + len))
		return -ENOMEM;
	return sendto(u->fd, bytes, len + MAC_BYTES, 0, &a.any, sizeof(a)) < 0 ? -errno : 0;
}

ssize_t fenced_udp_receive(const struct fenced_udp *u, uint8_t ret[FENCED_UDP_BYTES])
{
	const ssize_t got = recv(u->fd, ret, FENCED_UDP_BYTES, 0), len = got - MAC_BYTES;
	uint8_t mac[MAC_BYTES];

	if (got < 0)
		return -errno;
	return len > 0 && sign(u, ret, (size_t)len, mac) && !gnutls_memcmp(mac, ret + len, MAC_BYTES) ? len : -EBADMSG;
}
