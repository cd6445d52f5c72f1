/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check_vip: does a directly routed server accept a connection to the virtual address? A socket cannot ask that, since
 * the address is the router's own. So a SYN goes to the server's hardware address as a client's would, and the SYN-ACK
 * is read from a packet socket and answered with a reset.
 */
#include "config.h"

#include "lvs_check_priv.h"

#include <errno.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netlink/route/neighbour.h>
#include <netpacket/packet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_random.h"

#define PACKETS_AT_ONCE 256

struct family {
	struct lvs_checks *owner;
	int packets; /* -1 = not opened yet */
	int holder; /* a TCP socket that keeps `port` from being given to others */
	uint16_t port; /* network order */
};

struct lvs_vip_sockets {
	struct family of[2]; /* IPv4, IPv6 */
};

static uint32_t add_up(uint32_t sum, const void *data, size_t len)
{
	const uint8_t *p = data;

	for (size_t i = 0; i < len; i += 2)
		sum += (uint32_t)p[i] << 8 | p[i + 1];
	return sum;
}

static uint16_t checksum(uint32_t sum)
{
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return htons((uint16_t)~sum);
}

static int send_segment(const struct family *f, const struct sockaddr_ll *to, const struct lvs_addr *from,
	const struct lvs_check *k, uint8_t flags)
{
	size_t len = from->family == AF_INET6 ? 16 : 4;
	struct tcphdr tcp = {
		.th_sport = f->port,
		.th_dport = htons(k->spec.via_port),
		.th_off = 5,
		.th_flags = flags,
		.th_seq = htonl(k->token + (flags == TH_RST)),
		.th_win = htons(1024),
	};
	struct iphdr v4 = {
		.version = 4,
		.ihl = 5,
		.tot_len = htons(sizeof(v4) + sizeof(tcp)),
		.ttl = 64,
		.protocol = IPPROTO_TCP,
	};
	struct ip6_hdr v6 = {
		.ip6_flow = htonl(6u << 28),
		.ip6_plen = htons(sizeof(tcp)),
		.ip6_nxt = IPPROTO_TCP,
		.ip6_hlim = 64,
	};
	struct iovec parts[2] = { { &v4, sizeof(v4) }, { &tcp, sizeof(tcp) } };
	struct msghdr m = { .msg_name = (void *)to, .msg_namelen = sizeof(*to), .msg_iov = parts, .msg_iovlen = 2 };
	uint32_t pseudo = add_up(add_up(IPPROTO_TCP + sizeof(tcp), from->a, len), k->spec.via.a, len);

	tcp.th_sum = checksum(add_up(pseudo, &tcp, sizeof(tcp)));
	if (from->family == AF_INET6) {
		memcpy(&v6.ip6_src, from->a, 16);
		memcpy(&v6.ip6_dst, k->spec.via.a, 16);
		parts[0] = (struct iovec){ &v6, sizeof(v6) };
	} else {
		memcpy(&v4.saddr, from->a, 4);
		memcpy(&v4.daddr, k->spec.via.a, 4);
		v4.check = checksum(add_up(0, &v4, sizeof(v4)));
	}
	return sendmsg(f->packets, &m, 0) < 0 ? -errno : 0;
}

static void on_segment(struct family *f, const uint8_t *p, size_t len, const struct sockaddr_ll *from)
{
	bool v6 = f == &f->owner->vip->of[1];
	size_t at = v6 ? sizeof(struct ip6_hdr) : (size_t)(p[0] & 0xf) * 4;
	struct lvs_addr own = { .family = v6 ? AF_INET6 : AF_INET };
	struct lvs_check *k = f->owner->list;
	struct tcphdr tcp;

	if (at < sizeof(struct iphdr) || len < at + sizeof(tcp))
		return;
	memcpy(&tcp, p + at, sizeof(tcp));
	memcpy(own.a, p + (v6 ? offsetof(struct ip6_hdr, ip6_dst) : offsetof(struct iphdr, daddr)), v6 ? 16 : 4);
	while (k && (!k->via || k->done || k->token + 1 != ntohl(tcp.th_ack)))
		k = k->next;
	if (!k || tcp.th_dport != f->port)
		return;
	if (tcp.th_flags & TH_RST) {
		lvs_check_result(k, false, "refuses connections to the virtual address; let it listen on that address");
		return;
	}
	(void)send_segment(f, from, &own, k, TH_RST); /* without it the server gives up by itself */
	lvs_check_result(k, true, "answered, also on the virtual address, in %llu ms", (unsigned long long)lvs_check_ms(k));
}

static int32_t on_packets(int32_t fd, int32_t revents, void *data)
{
	for (unsigned i = 0; i < PACKETS_AT_ONCE; i++) {
		struct sockaddr_ll from = { .sll_family = AF_PACKET };
		socklen_t from_len = sizeof(from);
		uint8_t p[128];
		ssize_t n = recvfrom(fd, p, sizeof(p), 0, (struct sockaddr *)&from, &from_len);

		if (n <= 0)
			break;
		on_segment(data, p, (size_t)n, &from);
	}
	return 0;
}

/* The kernel passes on TCP segments to our port only. */
static int set_filter(const struct family *f, bool v6)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, v6 ? offsetof(struct ip6_hdr, ip6_nxt) : offsetof(struct iphdr, protocol)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_TCP, 0, 4),
		BPF_STMT(v6 ? BPF_LDX | BPF_IMM : BPF_LDX | BPF_B | BPF_MSH, v6 ? sizeof(struct ip6_hdr) : 0),
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, offsetof(struct tcphdr, th_dport)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohs(f->port), 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 128),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog program = { sizeof(code) / sizeof(*code), code };

	return setsockopt(f->packets, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

static void close_family(struct family *f)
{
	if (f->packets >= 0) {
		(void)qb_loop_poll_del(f->owner->loop, f->packets);
		close(f->packets);
	}
	if (f->holder >= 0)
		close(f->holder);
	f->packets = f->holder = -1;
}

static int open_family(struct family *f, int family)
{
	struct sockaddr_ll all = { .sll_family = AF_PACKET, .sll_protocol = htons(family == AF_INET6 ? ETH_P_IPV6 : ETH_P_IP) };
	struct sockaddr_storage any;
	socklen_t len = lvs_addr_sockaddr(&(struct lvs_addr){ .family = family }, 0, &any);
	int r = 0;

	f->holder = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	f->packets = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (f->holder < 0 || f->packets < 0 || bind(f->holder, (struct sockaddr *)&any, len) < 0 ||
		getsockname(f->holder, (struct sockaddr *)&any, &len) < 0)
		r = -errno;
	f->port = ((struct sockaddr_in *)&any)->sin_port; /* at the same place in both families */
	if (!r && (set_filter(f, family == AF_INET6) < 0 || bind(f->packets, (struct sockaddr *)&all, sizeof(all)) < 0))
		r = -errno;
	if (!r)
		r = qb_loop_poll_add(f->owner->loop, QB_LOOP_MED, f->packets, POLLIN, f, on_packets);
	if (r < 0)
		close_family(f);
	return r;
}

/* The router's own address towards the server. */
static int find_source(const struct lvs_addr *server, struct lvs_addr *ret)
{
	struct sockaddr_storage a;
	socklen_t len = lvs_addr_sockaddr(server, 9, &a);
	int fd = socket(server->family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int r = 0;

	if (fd < 0 || connect(fd, (struct sockaddr *)&a, len) < 0 || getsockname(fd, (struct sockaddr *)&a, &len) < 0)
		r = -errno;
	*ret = (struct lvs_addr){ .family = server->family };
	if (server->family == AF_INET6)
		memcpy(ret->a, &((struct sockaddr_in6 *)&a)->sin6_addr, 16);
	else
		memcpy(ret->a, &((struct sockaddr_in *)&a)->sin_addr, 4);
	if (fd >= 0)
		close(fd);
	return r;
}

/* The check proper has just reached the server, so the kernel knows its hardware address. */
static bool find_neighbour(const struct lvs_addr *server, struct sockaddr_ll *ret)
{
	struct nl_sock *sock = nl_socket_alloc();
	struct nl_cache *cache = NULL;
	bool found = false;

	if (sock && nl_connect(sock, NETLINK_ROUTE) == 0 && rtnl_neigh_alloc_cache(sock, &cache) < 0)
		cache = NULL;
	for (struct nl_object *o = cache ? nl_cache_get_first(cache) : NULL; o && !found; o = nl_cache_get_next(o)) {
		struct rtnl_neigh *n = (struct rtnl_neigh *)o;
		struct nl_addr *ip = rtnl_neigh_get_dst(n), *mac = rtnl_neigh_get_lladdr(n);

		found = ip && mac && nl_addr_get_family(ip) == server->family && nl_addr_get_len(mac) == ETH_ALEN &&
			!memcmp(nl_addr_get_binary_addr(ip), server->a, server->family == AF_INET6 ? 16 : 4);
		if (!found)
			continue;
		*ret = (struct sockaddr_ll){
			.sll_family = AF_PACKET,
			.sll_ifindex = rtnl_neigh_get_ifindex(n),
			.sll_halen = ETH_ALEN,
			.sll_protocol = htons(server->family == AF_INET6 ? ETH_P_IPV6 : ETH_P_IP),
		};
		memcpy(ret->sll_addr, nl_addr_get_binary_addr(mac), ETH_ALEN);
	}
	nl_cache_free(cache);
	nl_socket_free(sock);
	return found;
}

void lvs_check_vip_begin(struct lvs_check *k)
{
	struct lvs_checks *c = k->owner;
	struct sockaddr_ll to;
	struct lvs_addr from;
	struct family *f;
	int r;

	if (!c->vip && (c->vip = malloc(sizeof(*c->vip))) != NULL)
		c->vip->of[0] = c->vip->of[1] = (struct family){ c, -1, -1, 0 };
	f = c->vip ? &c->vip->of[k->addr.family == AF_INET6] : NULL;
	r = !f ? -ENOMEM : find_source(&k->addr, &from);
	if (!r && (lvs_addr_is_loopback(&k->addr) || !lvs_addr_cmp(&from, &k->addr))) {
		lvs_check_result(k, true, "answered on the router itself in %llu ms", (unsigned long long)lvs_check_ms(k));
		return;
	}
	if (!r && !find_neighbour(&k->addr, &to)) {
		lvs_check_result(k, false, "is on no network of the router, which direct routing needs; use network = tunnel");
		return;
	}
	if (!r && f->packets < 0)
		r = open_family(f, k->addr.family);
	k->token = (uint32_t)clu_random();
	if (!r)
		r = send_segment(f, &to, &from, k, TH_SYN);
	if (r < 0)
		lvs_check_result(k, false, "check_vip: %s", strerror(-r));
	else
		lvs_check_arm(k, "answer on the virtual address (see lvs_realserver)");
}

void lvs_check_vip_done(struct lvs_checks *c)
{
	for (unsigned i = 0; c->vip && i < 2; i++)
		close_family(&c->vip->of[i]);
	free(c->vip);
}
