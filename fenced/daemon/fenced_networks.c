/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_networks.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include <linux/if.h> /* IFF_LOWER_UP; IFF_RUNNING follows it up to a second later */

static bool has_carrier(const struct ifaddrs *list, const char *name)
{
	for (; list; list = list->ifa_next)
		if (!strcmp(list->ifa_name, name))
			return list->ifa_flags & IFF_LOWER_UP;
	return false;
}

static const uint8_t *bytes_of(const void *address, int family)
{
	if (family == AF_INET)
		return (const uint8_t *)&((const struct sockaddr_in *)address)->sin_addr;
	return ((const struct sockaddr_in6 *)address)->sin6_addr.s6_addr;
}

static void add_address(struct fdom_networks *all, const struct ifaddrs *i)
{
	const int family = i->ifa_addr && i->ifa_netmask ? i->ifa_addr->sa_family : AF_UNSPEC;
	struct fdom_network net = { .bytes = family == AF_INET ? 4 : 16, .carrier = i->ifa_flags & IFF_LOWER_UP };

	if ((family != AF_INET && family != AF_INET6) || i->ifa_flags & IFF_LOOPBACK)
		return;
	/* The link-local addresses of a host's many guests would fill the list. */
	if (family == AF_INET6 && ((const struct sockaddr_in6 *)(const void *)i->ifa_addr)->sin6_scope_id)
		return;
	net.ifindex = if_nametoindex(i->ifa_name);
	memcpy(net.address, bytes_of(i->ifa_addr, family), net.bytes);
	for (unsigned k = 0; k < net.bytes; k++)
		net.prefix += (uint8_t)__builtin_popcount(bytes_of(i->ifa_netmask, family)[k]);
	fdom_networks_add(all, &net);
}

/* The table is sorted by destination, so only its head is read. */
static int add_default_routes(struct fdom_networks *all, const struct ifaddrs *list)
{
	FILE *f = fopen("/proc/self/net/route", "re");
	char line[256], name[IF_NAMESIZE];
	unsigned destination, mask;

	if (!f)
		return -errno;
	while (fgets(line, sizeof(line), f)) {
		struct fdom_network net = { 0 };

		if (sscanf(line, "%15s %x %*x %*x %*d %*d %*d %x", name, &destination, &mask) != 3)
			continue;
		if (destination)
			break;
		net.ifindex = if_nametoindex(name);
		net.carrier = has_carrier(list, name);
		if (!mask && net.ifindex)
			fdom_networks_add(all, &net);
	}
	fclose(f);
	return 0;
}

int fenced_networks_update(struct fdom_networks *all)
{
	struct fdom_networks now = { 0 };
	struct ifaddrs *list;
	int r;

	if (getifaddrs(&list) < 0)
		return -errno;
	r = add_default_routes(&now, list);
	for (const struct ifaddrs *i = list; i; i = i->ifa_next)
		add_address(&now, i);
	for (unsigned i = 0; i < all->n; i++) {
		struct fdom_network old = all->of[i];
		char name[IF_NAMESIZE];

		old.carrier = old.has_clients = false;
		if (if_indextoname(old.ifindex, name) && !has_carrier(list, name))
			fdom_networks_add(&now, &old);
	}
	freeifaddrs(list);
	if (!r)
		*all = now;
	return r;
}
