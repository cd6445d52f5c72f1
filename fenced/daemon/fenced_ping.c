/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fenced_ping ADDRESS...: does another machine answer at one of these names or addresses? An echo reply counts, and so does an
 * answer to ARP, since a firewall may drop echo requests; but not that of a proxy, which answers for a machine that is off.
 * A suffix /PREFIX is ignored, and so is an address of this machine.
 *
 * Exit: 0 one answers, 2 none does, 1 that is not known.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if_arp.h>
#include <net/route.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define MAX_TARGETS 1024
#define CONTROLS 3u
#define MAC_TEXT 64
#define ROUNDS 3 /* of a second */

enum { EXIT_ANSWERS,
	EXIT_UNKNOWN,
	EXIT_SILENT };
enum { IPV4,
	IPV6,
	CLOCK,
	N_FDS };

static struct target {
	const char *name;
	struct sockaddr_storage address;
	socklen_t len;
} targets[MAX_TARGETS];
static unsigned n_targets;
static struct pollfd fds[N_FDS] = { { -1, POLLIN, 0 }, { -1, POLLIN, 0 }, { -1, POLLIN, 0 } };

static bool is_same(const void *a, const void *b)
{
	const struct sockaddr_in *a4 = a, *b4 = b;
	const struct sockaddr_in6 *a6 = a, *b6 = b;

	if (a4->sin_family != b4->sin_family)
		return false;
	if (a4->sin_family == AF_INET)
		return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
	return a4->sin_family == AF_INET6 && IN6_ARE_ADDR_EQUAL(&a6->sin6_addr, &b6->sin6_addr);
}

static bool is_own(const struct ifaddrs *own, const struct sockaddr *address)
{
	for (; own; own = own->ifa_next)
		if (own->ifa_addr && is_same(own->ifa_addr, address))
			return true;
	return false;
}

static bool add_target(const char *name, const struct addrinfo *a)
{
	bool v6 = a->ai_family == AF_INET6;
	int *fd = &fds[v6 ? IPV6 : IPV4].fd;

	if (*fd < 0)
		*fd = socket(a->ai_family, SOCK_RAW | SOCK_NONBLOCK, v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
	if (*fd < 0 || n_targets == MAX_TARGETS) {
		fprintf(stderr, "%s cannot be asked: %s\n", name, strerror(*fd < 0 ? errno : E2BIG));
		return false;
	}
	targets[n_targets] = (struct target){ .name = name, .len = a->ai_addrlen };
	memcpy(&targets[n_targets++].address, a->ai_addr, a->ai_addrlen);
	return true;
}

static bool add_name(char *name, const struct ifaddrs *own)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_RAW };
	struct addrinfo *list;
	bool ok = true;
	int r;

	name[strcspn(name, "/")] = '\0';
	r = getaddrinfo(name, NULL, &hints, &list);
	if (r) {
		fprintf(stderr, "%s cannot be resolved: %s\n", name, gai_strerror(r));
		return false;
	}
	for (const struct addrinfo *a = list; a && ok; a = a->ai_next)
		ok = is_own(own, a->ai_addr) || add_target(name, a);
	freeaddrinfo(list);
	return ok;
}

/* A request that cannot be sent, as without a route, is one that nobody answers. */
static void send_request(const struct target *t)
{
	const struct icmphdr v4 = { .type = ICMP_ECHO, .checksum = htons((uint16_t) ~(ICMP_ECHO << 8)) };
	const struct icmp6_hdr v6 = { .icmp6_type = ICMP6_ECHO_REQUEST }; /* the kernel adds the checksum */

	if (t->address.ss_family == AF_INET6)
		(void)sendto(fds[IPV6].fd, &v6, sizeof(v6), 0, (const struct sockaddr *)&t->address, t->len);
	else
		(void)sendto(fds[IPV4].fd, &v4, sizeof(v4), 0, (const struct sockaddr *)&t->address, t->len);
}

static const struct target *target_at(const void *address)
{
	for (const struct target *t = targets; t < targets + n_targets; t++)
		if (is_same(&t->address, address))
			return t;
	return NULL;
}

/* Any ICMP packet from a target shows that it runs. */
static const struct target *receive(int fd)
{
	struct sockaddr_storage from = { 0 };
	socklen_t len = sizeof(from);
	char byte;

	return recvfrom(fd, &byte, 1, 0, (struct sockaddr *)&from, &len) < 0 ? NULL : target_at(&from);
}

static bool find_mac(in_addr_t address, char ret[MAC_TEXT])
{
	FILE *f = fopen("/proc/net/arp", "re");
	char line[256], text[64];
	bool found = false;
	unsigned flags;

	while (f && !found && fgets(line, sizeof(line), f))
		found = sscanf(line, "%63s %*x %x %63s", text, &flags, ret) == 3 && flags == ATF_COM &&
			inet_addr(text) == address;
	if (f)
		fclose(f);
	return found;
}

/* Does the same hardware answer ARP for this address, which is none of the cluster's? */
static bool answers_for(in_addr_t address, const char *mac)
{
	const struct sockaddr_in v4 = { .sin_family = AF_INET, .sin_addr.s_addr = address };
	struct target control = { .len = sizeof(v4) };
	char other[MAC_TEXT];

	memcpy(&control.address, &v4, sizeof(v4));
	if (target_at(&control.address))
		return false;
	send_request(&control);
	/* Linux delays a proxy's answer by up to 0.8 s. */
	for (unsigned tenths = 0; tenths < 12; tenths++) {
		if (find_mac(address, other))
			return !strcmp(mac, other);
		(void)poll(NULL, 0, 100);
	}
	return false;
}

/* A machine may have several addresses, but not one at the same place in each quarter of its network. */
static bool answers_for_network(in_addr_t address, in_addr_t mask, const char *mac)
{
	const uint32_t quarter = (~ntohl(mask) >> 2) + 1;

	for (unsigned i = 1; i <= CONTROLS; i++)
		if (quarter < 4 || !answers_for(address ^ htonl(i * quarter), mac))
			return false;
	return true;
}

/* The default gateway is one, and so is what answers for a whole network. */
static bool is_proxy(in_addr_t address, const char *mac)
{
	FILE *f = fopen("/proc/net/route", "re");
	unsigned destination, gateway, flags, mask;
	bool proxy = false;
	char line[256];

	while (f && !proxy && fgets(line, sizeof(line), f)) {
		if (sscanf(line, "%*s %x %x %x %*d %*d %*d %x", &destination, &gateway, &flags, &mask) != 4)
			continue;
		if (flags & RTF_GATEWAY)
			proxy = !mask && answers_for(gateway, mac);
		else
			proxy = mask && (address & mask) == destination && answers_for_network(address, mask, mac);
	}
	if (f)
		fclose(f);
	return proxy;
}

static const struct target *find_by_arp(void)
{
	char mac[MAC_TEXT], proxy[MAC_TEXT] = "";

	for (const struct target *t = targets; t < targets + n_targets; t++) {
		const in_addr_t address = ((const struct sockaddr_in *)&t->address)->sin_addr.s_addr;

		if (t->address.ss_family != AF_INET || !find_mac(address, mac) || !strcmp(mac, proxy))
			continue;
		if (!is_proxy(address, mac))
			return t;
		memcpy(proxy, mac, sizeof(proxy));
	}
	return NULL;
}

static int ask(const struct target **ret)
{
	const struct itimerspec each_second = { .it_interval.tv_sec = 1, .it_value.tv_sec = 1 };
	uint64_t ticks;

	fds[CLOCK].fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
	if (fds[CLOCK].fd < 0 || timerfd_settime(fds[CLOCK].fd, 0, &each_second, NULL) < 0)
		return -errno;
	for (unsigned round = 0; round < ROUNDS && !*ret; round++) {
		for (const struct target *t = targets; t < targets + n_targets; t++)
			send_request(t);
		while (!*ret && read(fds[CLOCK].fd, &ticks, sizeof(ticks)) < 0) {
			if (poll(fds, N_FDS, -1) < 0 && errno != EINTR)
				return -errno;
			for (unsigned i = IPV4; i <= IPV6 && !*ret; i++)
				*ret = fds[i].revents ? receive(fds[i].fd) : NULL;
		}
	}
	if (!*ret)
		*ret = find_by_arp();
	return 0;
}

int main(int argc, char **argv)
{
	const struct target *found = NULL;
	struct ifaddrs *own;
	bool all_asked = true;
	int r;

	if (argc < 2 || argv[1][0] == '-') {
		fprintf(stderr, "Usage: fenced_ping ADDRESS...\nfenced runs this program; see fenced(8).\n");
		return EXIT_UNKNOWN;
	}
	if (getifaddrs(&own) < 0) {
		fprintf(stderr, "the addresses of this node cannot be read: %s\n", strerror(errno));
		return EXIT_UNKNOWN;
	}
	for (int i = 1; i < argc; i++)
		all_asked &= add_name(argv[i], own);
	freeifaddrs(own);
	r = ask(&found);
	if (r < 0)
		fprintf(stderr, "the wait for answers failed: %s\n", strerror(-r));
	if (found) {
		printf("%s answers\n", found->name);
		return EXIT_ANSWERS;
	}
	if (r < 0 || !all_asked)
		return EXIT_UNKNOWN;
	printf("no address answers\n");
	return EXIT_SILENT;
}
