/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests carry an address of the router. A probe without one would look like a duplicate to a host that is booting. */
#include "config.h"

#include "pulse_neigh.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netlink/route/neighbour.h>
#include <netlink/route/route.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_log.h"
#include "ip_netlink.h"
#include "lvsd_addr.h"
#include "lvsd_run.h"
#include "pulse_survey.h"
#include "pulse_tracks.h"

#define CARRIER (IFF_UP | 1u << 16) /* with IFF_LOWER_UP, whose header clashes with net/if.h */
#define DORMANT (1u << 17)
#define PACKETS_AT_ONCE 256
#define NEIGHBOUR_ROUNDS 8 /* between readings of the kernel's table */
#define ROUTE_ROUNDS 64
#define ND_HOPS 255

struct pulse_neigh {
	qb_loop_t *loop;
	qb_loop_timer_handle timer;
	void (*found)(void *ctx, const struct pulse_findings *f);
	void (*heard)(void *ctx, enum pulse_beacon beacon); /* or NULL */
	void *ctx;
	struct lvs_addr own, partner;
	const char *name;
	bool in_cluster;
	struct pulse_tracks *tracks;
	int arp, nd; /* -1: not available */
	struct lvs_conf *conf;
	struct pulse_survey survey;
	struct pulse_findings findings; /* of the last round, without the tracks */
	struct ifaddrs *all; /* of this round */
	struct lvs_float floats[LVSD_MAX_FLOATS];
	unsigned n_floats;
	bool routes_due;
};

/* A solicitation or advertisement with its option for the hardware address. */
struct nd_message {
	struct nd_neighbor_advert head;
	struct nd_opt_hdr option;
	uint8_t mac[PULSE_MAC_LEN];
};

static struct lvs_addr addr_from(int family, const void *bytes)
{
	struct lvs_addr a = { .family = family };

	memcpy(a.a, bytes, family == AF_INET ? 4 : 16);
	return a;
}

static bool is_on(const struct ifaddrs *i, const char *dev)
{
	size_t len = strcspn(i->ifa_name, ":");

	return len == strlen(dev) && !strncmp(i->ifa_name, dev, len);
}

/* The entry with the flags and the hardware address of a device, or NULL. */
static const struct ifaddrs *device(const struct pulse_neigh *n, const char *dev)
{
	const struct ifaddrs *i = n->all;

	while (i && (strcmp(i->ifa_name, dev) || (i->ifa_addr && i->ifa_addr->sa_family != AF_PACKET)))
		i = i->ifa_next;
	return i;
}

static bool has_carrier(const struct pulse_neigh *n, const char *dev)
{
	const struct ifaddrs *i = device(n, dev);

	return i && (i->ifa_flags & (CARRIER | DORMANT)) == CARRIER;
}

/* NULL: the network has no Ethernet with ARP. */
static const struct sockaddr_ll *ethernet(const struct pulse_neigh *n, unsigned network)
{
	const struct ifaddrs *i = device(n, n->survey.networks[network].dev);
	const struct sockaddr_ll *ll = i ? (const void *)i->ifa_addr : NULL;

	return ll && ll->sll_hatype == ARPHRD_ETHER && !(i->ifa_flags & IFF_NOARP) ? ll : NULL;
}

/* The index of a network, or n_networks. */
static unsigned network_at(const struct pulse_neigh *n, int ifindex)
{
	unsigned i = 0;

	while (i < n->survey.n_networks && (!ethernet(n, i) || ethernet(n, i)->sll_ifindex != ifindex))
		i++;
	return i;
}

static const struct ifaddrs *holder(const struct pulse_neigh *n, const struct lvs_addr *a)
{
	for (const struct ifaddrs *i = n->all; i; i = i->ifa_next) {
		struct lvs_addr its = lvs_addr_of(i->ifa_addr);

		if (!lvs_addr_cmp(&its, a))
			return i;
	}
	return NULL;
}

static bool is_floating(const struct pulse_neigh *n, const struct lvs_addr *a)
{
	for (unsigned i = 0; i < n->n_floats; i++) {
		if (!lvs_addr_cmp(&n->floats[i].addr, a))
			return true;
	}
	return false;
}

static bool share_network(const struct lvs_addr *a, const struct lvs_addr *b, const struct lvs_addr *mask)
{
	for (size_t i = 0; i < sizeof(a->a); i++) {
		if ((a->a[i] ^ b->a[i]) & mask->a[i])
			return false;
	}
	return a->family == b->family;
}

/* The router's fixed address in the subnet of a host; AF_UNSPEC: it has none there. */
static struct lvs_addr address_beside(const struct pulse_neigh *n, unsigned network, const struct lvs_addr *host)
{
	for (const struct ifaddrs *i = n->all; i; i = i->ifa_next) {
		struct lvs_addr own = lvs_addr_of(i->ifa_addr), mask = lvs_addr_of(i->ifa_netmask);

		if (is_on(i, n->survey.networks[network].dev) && share_network(&own, host, &mask) && !is_floating(n, &own))
			return own;
	}
	return (struct lvs_addr){ .family = AF_UNSPEC };
}

/* Hosts of other subnets prove nothing: the port may be in a wrong VLAN. */
static void add_neighbour(struct pulse_neigh *n, int ifindex, const struct lvs_addr *a)
{
	unsigned network = network_at(n, ifindex);

	if (network < n->survey.n_networks && !lvs_addr_is_link_local(a) && !is_floating(n, a) && !holder(n, a) &&
		address_beside(n, network, a).family != AF_UNSPEC)
		pulse_survey_add(&n->survey, network, PULSE_HOST_NEIGHBOUR, a);
}

/* ---- beacons ---- */

void pulse_neigh_listen(struct pulse_neigh *n, void (*heard)(void *ctx, enum pulse_beacon beacon))
{
	n->heard = heard;
}

/* The first one on the network, or NULL. */
static const struct lvs_addr *floating_on(const struct pulse_neigh *n, unsigned network)
{
	for (unsigned i = 0; i < n->n_floats; i++) {
		if (!strcmp(n->floats[i].dev, n->survey.networks[network].dev))
			return &n->floats[i].addr;
	}
	return NULL;
}

/* A beacon that cannot be sent is repeated in the next round. */
void pulse_neigh_send_beacon(const struct pulse_neigh *n, enum pulse_beacon beacon)
{
	for (unsigned i = 1; i < n->survey.n_networks; i++) {
		const struct sockaddr_ll *ll = ethernet(n, i);
		const struct lvs_addr *floating = floating_on(n, i);
		struct hwip_link link = { .has_arp = true };
		struct hwip_addr a = { .prefix = HWIP_NO_PREFIX };

		if (!ll || !floating)
			continue;
		a.family = floating->family;
		memcpy(a.bytes, floating->a, sizeof(a.bytes));
		link.ifindex = ll->sll_ifindex;
		memcpy(link.hwaddr, ll->sll_addr, PULSE_MAC_LEN);
		(void)(beacon == PULSE_BEACON_CLAIM ? hwip_send_probe(&a, &link) : hwip_announce(&a, &link, NULL, 0));
	}
}

/* Only on the address's own network: two devices of this machine may share a switch. */
static void take_beacon(const struct pulse_neigh *n, int ifindex, const struct lvs_addr *sender, const struct lvs_addr *target)
{
	unsigned network = network_at(n, ifindex);
	const struct lvs_addr *floating = network && network < n->survey.n_networks ? floating_on(n, network) : NULL;

	if (!n->heard || !floating || lvs_addr_cmp(floating, target))
		return;
	if (lvs_addr_is_any(sender))
		n->heard(n->ctx, PULSE_BEACON_CLAIM);
	else if (!lvs_addr_cmp(sender, target))
		n->heard(n->ctx, PULSE_BEACON_HOLD);
}

/* ---- asking ---- */

static void ask_by_arp(const struct pulse_neigh *n, const struct pulse_host *h, const struct sockaddr_ll *link)
{
	struct sockaddr_ll to = { AF_PACKET, htons(ETH_P_ARP), link->sll_ifindex, .sll_halen = PULSE_MAC_LEN };
	struct ether_arp m = { .ea_hdr = { htons(ARPHRD_ETHER), htons(ETH_P_IP), PULSE_MAC_LEN, 4, htons(ARPOP_REQUEST) } };
	struct lvs_addr from = address_beside(n, h->network, &h->addr);
	/* No client speaks to a standby. In a cluster it learns whom to ask from the broadcasts of the other nodes. */
	bool shares = n->in_cluster && h->kind == PULSE_HOST_NEIGHBOUR && n->survey.rounds % NEIGHBOUR_ROUNDS == 0;

	if (from.family == AF_UNSPEC)
		from = n->own;
	if (from.family != AF_INET)
		return;
	memcpy(m.arp_sha, link->sll_addr, PULSE_MAC_LEN);
	memcpy(m.arp_spa, from.a, 4);
	memcpy(m.arp_tpa, h->addr.a, 4);
	if (h->answered && h->missed == 1 && !shares)
		memcpy(to.sll_addr, h->mac, PULSE_MAC_LEN);
	else
		memset(to.sll_addr, 0xff, PULSE_MAC_LEN);
	/* A request that cannot be sent gets no answer, which is the finding. */
	(void)sendto(n->arp, &m, sizeof(m), 0, (struct sockaddr *)&to, sizeof(to));
}

static void ask_by_nd(const struct pulse_neigh *n, const struct pulse_host *h, const struct sockaddr_ll *link)
{
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_scope_id = (uint32_t)link->sll_ifindex };
	struct nd_message m = { .head.nd_na_type = ND_NEIGHBOR_SOLICIT, .option = { ND_OPT_SOURCE_LINKADDR, 1 } };

	(void)inet_pton(AF_INET6, "ff02::1:ff00:0", &to.sin6_addr);
	memcpy(to.sin6_addr.s6_addr + 13, h->addr.a + 13, 3);
	memcpy(&m.head.nd_na_target, h->addr.a, 16);
	memcpy(m.mac, link->sll_addr, PULSE_MAC_LEN);
	(void)sendto(n->nd, &m, sizeof(m), 0, (struct sockaddr *)&to, sizeof(to));
}

/* A standby of a cluster thus learns that the router serves, and the router learns of the standby. */
static void ask_router(const struct pulse_neigh *n)
{
	const struct lvs_addr *floating = floating_on(n, 0);

	if (floating && ethernet(n, 0) && !lvsd_file_exists(n->name, LVSD_STATE))
		(floating->family == AF_INET ? ask_by_arp : ask_by_nd)(n, &(struct pulse_host){ .addr = *floating },
			ethernet(n, 0));
}

static void take_answer(struct pulse_neigh *n, int ifindex, const struct lvs_addr *a, const uint8_t mac[PULSE_MAC_LEN])
{
	pulse_survey_answered(&n->survey, network_at(n, ifindex), a, mac);
	if (n->in_cluster && is_floating(n, a)) {
		pulse_neigh_saw_router(n);
		(void)lvsd_file_write(n->name, LVSD_SEEN, &(struct clu_buf)CLU_BUF_INIT); /* else a takeover is slower */
	}
}

static int32_t on_arp(int32_t fd, int32_t revents, void *data)
{
	struct pulse_neigh *n = data;

	for (unsigned i = 0; i < PACKETS_AT_ONCE; i++) {
		struct sockaddr_ll from = { .sll_family = AF_UNSPEC };
		socklen_t from_len = sizeof(from);
		struct ether_arp m;
		ssize_t len = recvfrom(fd, &m, sizeof(m), 0, (struct sockaddr *)&from, &from_len);
		struct lvs_addr sender, target;

		if (len < 0)
			break;
		if (len != sizeof(m) || m.arp_pro != htons(ETH_P_IP) || m.arp_hln != PULSE_MAC_LEN)
			continue;
		sender = addr_from(AF_INET, m.arp_spa);
		target = addr_from(AF_INET, m.arp_tpa);
		take_beacon(n, from.sll_ifindex, &sender, &target);
		/* Only a reply shows that both directions work. */
		if (m.arp_op == htons(ARPOP_REPLY) && from.sll_pkttype == PACKET_HOST)
			take_answer(n, from.sll_ifindex, &sender, m.arp_sha);
		else if (from.sll_pkttype == PACKET_BROADCAST)
			add_neighbour(n, from.sll_ifindex, &sender);
		if (n->in_cluster && from.sll_pkttype == PACKET_BROADCAST)
			add_neighbour(n, from.sll_ifindex, &target);
	}
	return 0;
}

static int32_t on_nd(int32_t fd, int32_t revents, void *data)
{
	struct pulse_neigh *n = data;

	for (unsigned i = 0; i < PACKETS_AT_ONCE; i++) {
		char control[CMSG_SPACE(sizeof(struct in6_pktinfo))] __attribute__((aligned(sizeof(size_t))));
		struct nd_message m;
		struct iovec part = { &m, sizeof(m) };
		struct sockaddr_in6 from;
		struct msghdr whole = {
			.msg_name = &from,
			.msg_namelen = sizeof(from),
			.msg_iov = &part,
			.msg_iovlen = 1,
			.msg_control = control,
			.msg_controllen = sizeof(control),
		};
		ssize_t len = recvmsg(fd, &whole, 0);
		struct in6_pktinfo info;
		struct lvs_addr sender, target;

		if (len < 0)
			break;
		if (len < (ssize_t)sizeof(m.head) || !CMSG_FIRSTHDR(&whole))
			continue;
		memcpy(&info, CMSG_DATA((struct cmsghdr *)(void *)control), sizeof(info));
		target = addr_from(AF_INET6, &m.head.nd_na_target);
		sender = addr_from(AF_INET6, &from.sin6_addr);
		if (len == sizeof(m) && m.head.nd_na_flags_reserved & ND_NA_FLAG_SOLICITED)
			take_answer(n, (int)info.ipi6_ifindex, &target, m.mac);
		else
			take_beacon(n, (int)info.ipi6_ifindex, &sender, &target);
	}
	return 0;
}

/* ---- what the kernel knows ---- */

static bool read_addr(struct nl_addr *a, struct lvs_addr *ret)
{
	int family = a ? nl_addr_get_family(a) : AF_UNSPEC;

	if ((family != AF_INET && family != AF_INET6) || nl_addr_get_len(a) != (family == AF_INET ? 4u : 16u))
		return false;
	*ret = addr_from(family, nl_addr_get_binary_addr(a));
	return true;
}

static void on_next_hop(struct rtnl_nexthop *hop, void *data)
{
	struct pulse_neigh *n = data;
	unsigned network = network_at(n, rtnl_route_nh_get_ifindex(hop));
	struct lvs_addr a;

	if (network < n->survey.n_networks && read_addr(rtnl_route_nh_get_gateway(hop), &a) && !is_floating(n, &a))
		pulse_survey_add(&n->survey, network, PULSE_HOST_GATEWAY, &a);
}

static void on_route(struct nl_object *route, void *n)
{
	rtnl_route_foreach_nexthop((struct rtnl_route *)route, on_next_hop, n);
}

static void on_neighbour(struct nl_object *o, void *n)
{
	struct rtnl_neigh *neighbour = (struct rtnl_neigh *)o;
	struct lvs_addr a;

	if (rtnl_neigh_get_lladdr(neighbour) && read_addr(rtnl_neigh_get_dst(neighbour), &a))
		add_neighbour(n, rtnl_neigh_get_ifindex(neighbour), &a);
}

/* A table that cannot be read leaves the hosts as they are. */
static void read_tables(struct pulse_neigh *n)
{
	struct nl_sock *sock = nl_socket_alloc();
	struct nl_cache *cache;

	if (sock && nl_connect(sock, NETLINK_ROUTE) == 0) {
		if (n->routes_due && rtnl_route_alloc_cache(sock, AF_UNSPEC, 0, &cache) == 0) {
			n->routes_due = false;
			pulse_survey_forget_gateways(&n->survey);
			nl_cache_foreach(cache, on_route, n);
			nl_cache_free(cache);
		}
		if (rtnl_neigh_alloc_cache(sock, &cache) == 0) {
			nl_cache_foreach(cache, on_neighbour, n);
			nl_cache_free(cache);
		}
	}
	nl_socket_free(sock);
}

/* Those of the lvsd that serves: the file may have been edited and not reloaded. Else those that a start would add. */
static void read_floats(struct pulse_neigh *n)
{
	struct lvsd_record record;
	json_t *item;
	size_t i;

	if (lvsd_state_read(n->name, &record) < 0) {
		n->n_floats = lvsd_floats(n->conf, n->floats);
		return;
	}
	n->n_floats = 0;
	json_array_foreach(record.addresses, i, item)
	{
		const char *text, *dev;
		struct hwip_addr a;

		if (n->n_floats == LVSD_MAX_FLOATS || json_unpack(item, "{s:s, s:s}", "address", &text, "device", &dev) < 0 ||
			hwip_parse(text, AF_UNSPEC, &a, NULL, 0) < 0)
			continue;
		n->floats[n->n_floats].addr = addr_from(a.family, a.bytes);
		snprintf(n->floats[n->n_floats++].dev, LVS_DEV_MAX, "%s", dev);
	}
	lvsd_record_done(&record);
}

static const char *device_without_link(const struct pulse_neigh *n)
{
	for (unsigned i = 0; i < n->n_floats; i++) {
		if (!has_carrier(n, n->floats[i].dev))
			return n->floats[i].dev;
	}
	return "";
}

static bool read_devices(struct pulse_neigh *n)
{
	struct ifaddrs *all;

	if (getifaddrs(&all) < 0)
		return false;
	if (n->all)
		freeifaddrs(n->all);
	n->all = all;
	return true;
}

bool pulse_neigh_lacks_link(struct pulse_neigh *n)
{
	(void)read_devices(n); /* else those of the last round */
	if (*device_without_link(n))
		read_floats(n);
	return *device_without_link(n) != '\0';
}

/* The first fixed address on the first network. Those of IPv4 are listed first. */
static struct lvs_addr first_address(const struct pulse_neigh *n)
{
	for (const struct ifaddrs *i = n->all; i; i = i->ifa_next) {
		struct lvs_addr a = lvs_addr_of(i->ifa_addr);

		if (a.family != AF_UNSPEC && is_on(i, n->survey.networks[0].dev) && !lvs_addr_is_link_local(&a) &&
			!is_floating(n, &a))
			return a;
	}
	return (struct lvs_addr){ .family = AF_UNSPEC };
}

unsigned pulse_neigh_count_servers(const struct pulse_neigh *n)
{
	unsigned count = 0;

	for (unsigned i = 0; i < n->survey.n_hosts; i++)
		count += n->survey.hosts[i].kind == PULSE_HOST_SERVER;
	return count;
}

void pulse_neigh_saw_router(const struct pulse_neigh *n)
{
	if (n->conf && !n->conf->syncdaemon && !lvsd_file_exists(n->name, LVSD_STATE))
		lvsd_file_remove(n->name, LVSD_SERVERS);
}

static void tell_findings(void *data)
{
	struct pulse_neigh *n = data;
	struct pulse_findings findings = n->findings;

	pulse_tracks_poll(n->tracks, &findings);
	if (n->arp < 0)
		findings.reach = (struct pulse_reach){ .plan = 0 };
	n->found(n->ctx, &findings);
}

static void run_round(struct pulse_neigh *n)
{
	struct pulse_survey *s = &n->survey;

	for (unsigned i = 0; i < s->n_networks; i++) {
		bool no_carrier = !has_carrier(n, s->networks[i].dev);

		n->routes_due |= no_carrier != s->networks[i].no_carrier || s->networks[i].missed == 1;
		s->networks[i].no_carrier = no_carrier;
		s->networks[i].no_arp = !ethernet(n, i) || n->arp < 0;
	}
	n->routes_due |= s->rounds % ROUTE_ROUNDS == 0;
	/* A link counts as lost only by the present record. */
	if (s->rounds % NEIGHBOUR_ROUNDS == 0 || *device_without_link(n))
		read_floats(n);
	if (s->rounds % NEIGHBOUR_ROUNDS == 0 || n->routes_due)
		read_tables(n);
	n->findings = pulse_survey_round(s, device_without_link(n));
	if (n->in_cluster) {
		n->own = first_address(n);
		ask_router(n);
	}
	for (struct pulse_host *h = s->hosts; h < s->hosts + s->n_hosts; h++) {
		const struct sockaddr_ll *link = ethernet(n, h->network);

		h->is_local = holder(n, &h->addr) != NULL;
		if (link && !h->is_local)
			(h->addr.family == AF_INET ? ask_by_arp : ask_by_nd)(n, h, link);
	}
	tell_findings(n);
}

static void on_timer(void *data)
{
	struct pulse_neigh *n = data;

	if (read_devices(n))
		run_round(n);
	(void)qb_loop_timer_add(n->loop, QB_LOOP_MED, n->survey.round_ms * UINT64_C(1000000), n, on_timer, &n->timer);
}

static const char *first_public_device(const struct lvs_conf *conf)
{
	for (const struct lvs_virtual *v = conf->virtuals; v < conf->virtuals + conf->n_virtuals; v++) {
		if (v->active)
			return v->vip.dev;
	}
	return conf->plain[0].dev;
}

void pulse_neigh_configure(struct pulse_neigh *n, struct lvs_conf *conf)
{
	const struct ifaddrs *own = read_devices(n) ? holder(n, &n->own) : NULL;
	bool first = !n->conf;
	char dev[LVS_DEV_MAX];
	struct pulse_survey next;

	if (n->in_cluster)
		snprintf(dev, sizeof(dev), "%s", first_public_device(conf));
	else if (own)
		snprintf(dev, sizeof(dev), "%.*s", (int)strcspn(own->ifa_name, ":"), own->ifa_name);
	else
		memcpy(dev, n->survey.networks[0].dev, sizeof(dev));
	pulse_survey_init(&next, conf, dev, &n->partner);
	if (next.plan != n->survey.plan) {
		n->survey = next;
		n->findings.reach.plan = 0;
	}
	lvs_conf_free(n->conf);
	n->conf = conf;
	pulse_tracks_configure(n->tracks, conf);
	read_floats(n);
	if (first)
		on_timer(n);
}

/* Before timers: an answer that waits in the socket is no silence. */
static int watch(struct pulse_neigh *n, int fd, qb_loop_poll_dispatch_fn on_input)
{
	if (fd < 0 || qb_loop_poll_add(n->loop, QB_LOOP_HIGH, fd, POLLIN, n, on_input) == 0)
		return fd;
	close(fd);
	return -1;
}

/* -1 on a machine without IPv6. */
static int open_nd(void)
{
	int fd = socket(AF_INET6, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMPV6), hops = ND_HOPS, on = 1;
	struct icmp6_filter filter;

	ICMP6_FILTER_SETBLOCKALL(&filter);
	ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
	ICMP6_FILTER_SETPASS(ND_NEIGHBOR_SOLICIT, &filter);
	if (fd < 0 || (setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter)) == 0 &&
			      setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof(hops)) == 0 &&
			      setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on)) == 0))
		return fd;
	close(fd);
	return -1;
}

struct pulse_neigh *pulse_neigh_new(qb_loop_t *loop, const char *name, const struct lvs_addr *own, const struct lvs_addr *partner,
	void (*found)(void *ctx, const struct pulse_findings *f), void *ctx)
{
	struct pulse_neigh *n = malloc(sizeof(*n));

	if (!n)
		return NULL;
	*n = (struct pulse_neigh){ .loop = loop, .name = name, .in_cluster = !own, .found = found, .ctx = ctx };
	if (own) {
		n->own = *own;
		n->partner = *partner;
	}
	n->tracks = pulse_tracks_new(loop, n->in_cluster ? "lvsd" : "pulse", tell_findings, n);
	if (!n->tracks) {
		free(n);
		return NULL;
	}
	n->arp = watch(n, socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, htons(ETH_P_ARP)), on_arp);
	if (n->arp < 0)
		clu_log(CLU_WARNING, "no socket for ARP: %s; a dead switch port goes unnoticed; run pulse with CAP_NET_RAW", strerror(errno));
	n->nd = watch(n, open_nd(), on_nd);
	return n;
}

static void unwatch(const struct pulse_neigh *n, int fd)
{
	if (fd < 0)
		return;
	(void)qb_loop_poll_del(n->loop, fd);
	close(fd);
}

void pulse_neigh_free(struct pulse_neigh *n)
{
	if (!n)
		return;
	if (n->timer)
		(void)qb_loop_timer_del(n->loop, n->timer);
	unwatch(n, n->arp);
	unwatch(n, n->nd);
	if (n->all)
		freeifaddrs(n->all);
	pulse_tracks_free(n->tracks);
	lvs_conf_free(n->conf);
	free(n);
}
