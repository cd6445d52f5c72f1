/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "serv_allow.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct address {
	unsigned bits; /* 32 or 128 */
	uint8_t bytes[16];
};

static bool from_sockaddr(const struct sockaddr *a, struct address *ret)
{
	if (a->sa_family == AF_INET) {
		ret->bits = 32;
		memcpy(ret->bytes, &((const struct sockaddr_in *)a)->sin_addr, 4);
		return true;
	}
	if (a->sa_family != AF_INET6)
		return false;
	memcpy(ret->bytes, &((const struct sockaddr_in6 *)a)->sin6_addr, 16);
	ret->bits = 128;
	/* A socket for both families shows IPv4 as ::ffff:A.B.C.D. */
	if (IN6_IS_ADDR_V4MAPPED(&((const struct sockaddr_in6 *)a)->sin6_addr)) {
		memmove(ret->bytes, ret->bytes + 12, 4);
		ret->bits = 32;
	}
	return true;
}

static bool parse(const char *rule, struct address *ret, unsigned *ret_prefix)
{
	const char *slash = strchr(rule, '/');
	size_t len = slash ? (size_t)(slash - rule) : strlen(rule);
	char text[INET6_ADDRSTRLEN], *end;
	unsigned long n;

	if (len >= sizeof(text))
		return false;
	memcpy(text, rule, len);
	text[len] = '\0';
	if (inet_pton(AF_INET, text, ret->bytes) == 1)
		ret->bits = 32;
	else if (inet_pton(AF_INET6, text, ret->bytes) == 1)
		ret->bits = 128;
	else
		return false;
	*ret_prefix = ret->bits;
	if (!slash)
		return true;
	if (slash[1] < '0' || slash[1] > '9')
		return false;
	n = strtoul(slash + 1, &end, 10);
	*ret_prefix = (unsigned)n;
	return !*end && n <= ret->bits;
}

bool serv_allow_valid(const char *rule)
{
	struct address a;
	unsigned prefix;

	return parse(rule, &a, &prefix);
}

bool serv_allow_matches(const char *rule, const struct sockaddr *from)
{
	struct address a, f;
	unsigned prefix, whole, rest;

	if (!parse(rule, &a, &prefix) || !from_sockaddr(from, &f) || a.bits != f.bits)
		return false;
	whole = prefix / 8;
	rest = prefix % 8;
	return !memcmp(a.bytes, f.bytes, whole) &&
	       (!rest || !((a.bytes[whole] ^ f.bytes[whole]) & (uint8_t)(0xff << (8 - rest))));
}

bool serv_allow_local(const struct sockaddr *from)
{
	return serv_allow_matches("127.0.0.0/8", from) || serv_allow_matches("::1", from);
}
