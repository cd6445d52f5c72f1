/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pga_core.h"

#include <arpa/inet.h>
#include <string.h>

static bool has_name(const char *list, const char *name, size_t len)
{
	for (const char *at = list; *at; at += strcspn(at, ","), at += *at == ',')
		if (strcspn(at, ",") == len && !strncmp(at, name, len))
			return true;
	return false;
}

static bool has_names(const char *list, const char *names)
{
	for (const char *at = names; *at; at += strcspn(at, ","), at += *at == ',')
		if (!has_name(list, at, strcspn(at, ",")) && !has_name(list, "all", strlen("all")))
			return false;
	return true;
}

static bool has_network(const struct pga_rule *own, const struct pga_rule *other)
{
	const int family = strchr(other->address, ':') ? AF_INET6 : AF_INET;
	unsigned char a[16] = { 0 }, a_mask[16] = { 0 }, b[16] = { 0 }, b_mask[16] = { 0 };

	if (inet_pton(family, own->address, a) != 1 || inet_pton(family, own->netmask, a_mask) != 1 ||
		inet_pton(family, other->address, b) != 1 || inet_pton(family, other->netmask, b_mask) != 1)
		return !strcmp(own->address, "all") || (!strcmp(own->address, other->address) && !*own->netmask);
	for (size_t i = 0; i < sizeof(a); i++)
		if (a_mask[i] & (~b_mask[i] | (a[i] ^ b[i])))
			return false;
	return true;
}

bool pga_rule_covers(struct pga_rule own, struct pga_rule other)
{
	bool has_type = !strcmp(own.type, other.type) || (!strcmp(own.type, "host") && pga_starts_with(other.type, "host"));

	return has_type && !strcmp(own.method, other.method) && has_names(own.databases, other.databases) &&
	       has_names(own.users, other.users) && has_network(&own, &other);
}
