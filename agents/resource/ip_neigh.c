/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Packets to and from the neighbours: the announcing and asking part of ip_netlink.h. */
#include "ip_netlink.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "clu_clock.h"
#include "ip_packet.h"

#define PROBES 3
#define UNICAST_PROBES 6
#define UNICAST_MS 100
#define PACKETS_AT_ONCE 1024

static int fail(int error, const struct hwip_addr *a, const struct hwip_link *link, const char *what,
	char *why, size_t size)
{
	char text[HWIP_TEXT_MAX];

	hwip_format(a, text);
	if (size)
		snprintf(why, size, "%s on %s: %s: %s; check the device with \"ip link show %s\"", text,
			link->name, what, strerror(-error), link->name);
	return error;
}

static uint16_t neighbour_protocol(const struct hwip_addr *a)
{
	return a->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_ARP;
}

/* Descriptor or negative errno. It receives that protocol, and nothing if it is 0. */
static int packet_socket(const struct hwip_link *link, uint16_t protocol)
{
	struct sockaddr_ll sll = { .sll_family = AF_PACKET, .sll_ifindex = link->ifindex, .sll_protocol = htons(protocol) };
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -errno;
	if (protocol && bind(fd, (struct sockaddr *)&sll, sizeof(sll)) < 0) {
		int error = -errno;

		close(fd);
		return error;
	}
	return fd;
}

static void *closer_main(void *arg)
{
	close((int)(intptr_t)arg);
	return NULL;
}

/*
 * Closing a packet socket waits in the kernel until no processor handles a packet
 * any more (about 10 ms): nobody should wait for that on the way to a service.
 */
static void close_behind(int fd)
{
	pthread_attr_t attr;
	pthread_t thread;
	int r = pthread_attr_init(&attr);

	if (r == 0) {
		(void)pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
		r = pthread_create(&thread, &attr, closer_main, (void *)(intptr_t)fd);
		(void)pthread_attr_destroy(&attr);
	}
	if (r != 0)
		close(fd);
}

static int send_frame(int fd, const struct hwip_link *link, uint16_t protocol, const uint8_t dest[6], const uint8_t *packet, size_t len)
{
	struct sockaddr_ll to = { .sll_family = AF_PACKET, .sll_ifindex = link->ifindex, .sll_halen = 6, .sll_protocol = htons(protocol) };

	memcpy(to.sll_addr, dest, 6);
	return sendto(fd, packet, len, 0, (struct sockaddr *)&to, sizeof(to)) < 0 ? -errno : 0;
}

/* unicast: the receiver's hardware address; NULL: all that it concerns. */
static int send_packet(int fd, enum hwip_packet kind, const struct hwip_addr *a, const struct hwip_link *link, const uint8_t *unicast)
{
	uint8_t packet[HWIP_PACKET_MAX], dest[6];
	size_t len = hwip_packet_build(kind, a, link->hwaddr, packet, dest);

	return send_frame(fd, link, neighbour_protocol(a), unicast ? unicast : dest, packet, len);
}

int hwip_announce(const struct hwip_addr *a, const struct hwip_link *link, char *why, size_t size)
{
	int fd, r;

	if (!link->has_arp)
		return 0;
	fd = packet_socket(link, 0);
	if (fd < 0)
		return fail(fd, a, link, "cannot announce the address", why, size);
	if (a->family == AF_INET6) {
		r = send_packet(fd, HWIP_ND_ANNOUNCE, a, link, NULL);
	} else {
		r = send_packet(fd, HWIP_ARP_ANNOUNCE, a, link, NULL);
		if (r == 0)
			r = send_packet(fd, HWIP_ARP_REPLY, a, link, NULL);
	}
	close_behind(fd);
	return r == 0 ? 0 : fail(r, a, link, "cannot announce the address", why, size);
}

static enum hwip_packet probe_kind(const struct hwip_addr *a)
{
	return a->family == AF_INET6 ? HWIP_ND_PROBE : HWIP_ARP_PROBE;
}

int hwip_send_probe(const struct hwip_addr *a, const struct hwip_link *link)
{
	int fd = packet_socket(link, 0), r;

	if (fd < 0)
		return fd;
	r = send_packet(fd, probe_kind(a), a, link, NULL);
	close_behind(fd);
	return r;
}

struct probe {
	const struct hwip_addr *addr;
	const struct hwip_link *link;
	int fd, icmp_fd; /* icmp_fd: negative while no echo is requested */
	struct hwip_addr source; /* of echo requests */
	bool has_holder;
	uint8_t holder[6];
	unsigned sent, answers; /* in this series */
	bool certain; /* no switch would have sent what has come */
};

static void take_packet(struct probe *p, const uint8_t *packet, size_t len, const uint8_t from[6])
{
	uint8_t mac[6];

	if (!hwip_packet_conflicts(packet, len, p->addr, p->link->hwaddr, from, mac))
		return;
	p->certain |= hwip_packet_is_probe(packet, p->addr->family) || (p->has_holder && memcmp(mac, p->holder, 6) != 0);
	p->has_holder = true;
	p->answers++;
	memcpy(p->holder, mac, 6);
}

static int receive(struct probe *p, int fd)
{
	for (unsigned i = 0; fd >= 0 && i < PACKETS_AT_ONCE; i++) {
		uint8_t packet[256];
		struct sockaddr_ll from = { 0 };
		socklen_t from_len = sizeof(from);
		ssize_t n = recvfrom(fd, packet, sizeof(packet), 0, (struct sockaddr *)&from, &from_len);

		if (n < 0)
			return errno == EAGAIN || errno == EINTR ? 0 : -errno;
		if (from.sll_pkttype == PACKET_OUTGOING)
			continue;
		if (fd == p->icmp_fd)
			p->certain |= hwip_packet_answers_echo(packet, (size_t)n, p->addr);
		else
			take_packet(p, packet, (size_t)n, from.sll_addr);
	}
	return 0;
}

static uint16_t ip_protocol(const struct hwip_addr *a)
{
	return a->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_IP;
}

static int send_requests(const struct probe *p, const uint8_t *unicast)
{
	uint8_t echo[HWIP_PACKET_MAX];
	int r = send_packet(p->fd, probe_kind(p->addr), p->addr, p->link, unicast);

	if (r < 0 || p->icmp_fd < 0)
		return r;
	return send_frame(p->icmp_fd, p->link, ip_protocol(p->addr), p->holder, echo, hwip_packet_echo(&p->source, p->addr, echo));
}

/* Sends n probes within wait_ms, and counts the answers. A broadcast ends at the first one. 0 or negative errno. */
static int run_series(struct probe *p, const uint8_t *unicast, unsigned n, unsigned wait_ms)
{
	uint64_t start = clu_clock_us(CLOCK_MONOTONIC), total = (uint64_t)wait_ms * 1000;
	int r = 0;

	p->sent = p->answers = 0;
	while (r == 0 && !p->certain && (unicast || !p->answers)) {
		struct pollfd in[] = { { .fd = p->fd, .events = POLLIN }, { .fd = p->icmp_fd, .events = POLLIN } };
		uint64_t passed = clu_clock_us(CLOCK_MONOTONIC) - start, next = p->sent * total / n;

		if (passed < next)
			(void)poll(in, 2, (int)((next - passed + 999) / 1000));
		else if (p->sent++ < n)
			r = send_requests(p, unicast);
		r = r ? r : receive(p, p->fd);
		r = r ? r : receive(p, p->icmp_fd);
		if (p->sent > n)
			break;
	}
	return r;
}

/* Another address of the device. */
static bool find_source(struct probe *p)
{
	struct ifaddrs *all;
	bool found = false;

	if (getifaddrs(&all) < 0)
		return false;
	p->source.family = p->addr->family;
	for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
		const void *any = i->ifa_addr;

		if (!any || i->ifa_addr->sa_family != p->addr->family || strcmp(i->ifa_name, p->link->name))
			continue;
		if (p->addr->family == AF_INET6)
			memcpy(p->source.bytes, &((const struct sockaddr_in6 *)any)->sin6_addr, 16);
		else
			memcpy(p->source.bytes, &((const struct sockaddr_in *)any)->sin_addr, 4);
		found = !hwip_addr_equal(&p->source, p->addr);
	}
	freeifaddrs(all);
	return found;
}

/* A packet socket, since this machine's firewall may drop the reply. The filter keeps other traffic from filling its queue. */
static int open_icmp(const struct probe *p)
{
	bool v6 = p->addr->family == AF_INET6;
	struct sock_filter icmp_only[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, v6 ? 6 : 9),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, v6 ? (unsigned)IPPROTO_ICMPV6 : (unsigned)IPPROTO_ICMP, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, HWIP_PACKET_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog filter = { sizeof(icmp_only) / sizeof(*icmp_only), icmp_only };
	int fd = packet_socket(p->link, ip_protocol(p->addr));

	if (fd >= 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
	return fd;
}

/*
 * A switch with ARP suppression answers from its table, also for a host that is dead or has released the address.
 * A real holder answers a probe that is sent to its hardware address, whatever its IP firewall does. It ignores a probe that is
 * sent to another one. A switch that answers both is told apart by echo requests. In doubt the holder counts as real.
 */
static bool only_a_switch_answers(struct probe *p, unsigned wait_ms)
{
	unsigned outstanding = p->sent > p->answers ? p->sent - p->answers : 0; /* late answers to the broadcasts */
	uint8_t nobody[6] = { 0x02 };

	for (unsigned i = 1; i < sizeof(nobody); i++)
		nobody[i] = (uint8_t)~p->holder[i];
	if (find_source(p))
		p->icmp_fd = open_icmp(p);
	if (run_series(p, p->holder, UNICAST_PROBES, wait_ms) < 0 || p->certain)
		return false;
	if (p->answers <= outstanding)
		return true;
	return p->icmp_fd >= 0 && run_series(p, nobody, UNICAST_PROBES, wait_ms) == 0 && !p->certain && p->answers > UNICAST_PROBES / 2;
}

int hwip_probe_holder(const struct hwip_addr *a, const struct hwip_link *link, unsigned wait_ms, uint8_t ret_mac[6], char *why,
	size_t size)
{
	struct probe p = { .addr = a, .link = link, .icmp_fd = -1 };
	const uint8_t *mac = p.holder;
	char text[HWIP_TEXT_MAX];
	bool in_use;
	int r;

	if (!link->has_arp || wait_ms == 0)
		return 0;
	p.fd = packet_socket(link, neighbour_protocol(a));
	if (p.fd < 0)
		return fail(p.fd, a, link, "cannot ask for duplicates", why, size);
	r = run_series(&p, NULL, PROBES, wait_ms);
	in_use = p.has_holder && !only_a_switch_answers(&p, wait_ms > 2 * UNICAST_MS ? wait_ms / 2 : UNICAST_MS);
	close_behind(p.fd);
	if (p.icmp_fd >= 0)
		close_behind(p.icmp_fd);
	if (!in_use)
		return r < 0 ? fail(r, a, link, "cannot ask for duplicates", why, size) : 0;
	memcpy(ret_mac, mac, 6);
	hwip_format(a, text);
	if (size)
		snprintf(why, size,
			"%s on %s: another host has this address already (hardware address "
			"%02x:%02x:%02x:%02x:%02x:%02x); find that host and remove the address there",
			text, link->name, mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
	return -EADDRINUSE;
}

int hwip_probe(
	const struct hwip_addr *a, const struct hwip_link *link, unsigned wait_ms, char *why, size_t size)
{
	uint8_t mac[6];

	return hwip_probe_holder(a, link, wait_ms, mac, why, size);
}
