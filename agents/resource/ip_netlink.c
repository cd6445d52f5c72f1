/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ip_netlink.h"

#include <errno.h>
#include <linux/if.h>
#include <linux/ip.h>
#include <net/if_arp.h>
#include <netlink/netlink.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/route/link/inet.h>
#include <netlink/route/neighbour.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

struct hwip {
	struct nl_sock *sock;
	bool repeating;
};

static int errno_of(int nle)
{
	static const struct {
		int nle, error;
	} map[] = {
		{ NLE_EXIST, EEXIST },
		{ NLE_NOADDR, EADDRNOTAVAIL },
		{ NLE_OBJ_NOTFOUND, ENOENT },
		{ NLE_PERM, EPERM },
		{ NLE_NOACCESS, EACCES },
		{ NLE_NODEV, ENODEV },
		{ NLE_NOMEM, ENOMEM },
		{ NLE_INVAL, EINVAL },
		{ NLE_BUSY, EBUSY },
		{ NLE_RANGE, ERANGE },
		{ NLE_AF_NOSUPPORT, EAFNOSUPPORT },
		{ NLE_OPNOTSUPP, EOPNOTSUPP },
		{ NLE_INTR, EINTR },
		{ NLE_AGAIN, EAGAIN },
	};

	if (nle < 0)
		nle = -nle;
	for (unsigned i = 0; i < sizeof(map) / sizeof(map[0]); i++)
		if (map[i].nle == nle)
			return -map[i].error;
	return -EIO;
}

static int fail(int error, char *why, size_t size, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
static int fail(int error, char *why, size_t size, const char *fmt, ...)
{
	va_list ap;

	if (size) {
		va_start(ap, fmt);
		vsnprintf(why, size, fmt, ap);
		va_end(ap);
	}
	return error;
}

static const char *next_step(int error)
{
	if (error == -EPERM || error == -EACCES)
		return "run it as root (CAP_NET_ADMIN is needed)";
	return "see \"ip address show\" and the kernel's log";
}

/* The former socket stays if no new one can be opened. 0 or an error of libnl. */
static int replace_socket(struct hwip *h)
{
	struct nl_sock *fresh = nl_socket_alloc();
	int r = fresh ? nl_connect(fresh, NETLINK_ROUTE) : -NLE_NOMEM;

	nl_socket_free(r < 0 ? fresh : h->sock);
	if (r >= 0)
		h->sock = fresh;
	return r;
}

/*
 * Takes the result of each request. After a failed send, libnl refuses all later answers on the same socket. So a failure
 * replaces the socket, and the request is repeated once. All requests of this file are idempotent. "Not found" is no failure.
 */
static bool must_repeat(struct hwip *h, int result)
{
	bool failed = result < 0 && result != -NLE_NODEV && result != -NLE_NOADDR && result != -NLE_OBJ_NOTFOUND;
	/* rtnl_link_get_kernel() may succeed and leave its acknowledgement unread. The next request would read that instead. */
	bool unread = poll(&(struct pollfd){ .fd = nl_socket_get_fd(h->sock), .events = POLLIN }, 1, 0) > 0;
	bool replaced = (failed || unread) && replace_socket(h) >= 0;

	h->repeating = failed && replaced && !h->repeating;
	return h->repeating;
}

int hwip_open(struct hwip **ret, char *why, size_t size)
{
	struct hwip *h = calloc(1, sizeof(*h));
	int r;

	if (!h)
		return fail(-ENOMEM, why, size, "netlink: out of memory; free some");
	r = replace_socket(h);
	if (r < 0) {
		hwip_close(h);
		return fail(errno_of(r), why, size, "netlink: cannot open a route socket: %s; %s",
			nl_geterror(r), next_step(errno_of(r)));
	}
	*ret = h;
	return 0;
}

struct hwip *hwip_close(struct hwip *h)
{
	if (h)
		nl_socket_free(h->sock);
	free(h);
	return NULL;
}

static void link_fill(struct rtnl_link *l, struct hwip_link *ret)
{
	unsigned flags = rtnl_link_get_flags(l);
	unsigned oper = rtnl_link_get_operstate(l);
	struct nl_addr *hw = rtnl_link_get_addr(l);
	unsigned len = hw ? nl_addr_get_len(hw) : 0;

	memset(ret, 0, sizeof(*ret));
	ret->ifindex = rtnl_link_get_ifindex(l);
	snprintf(ret->name, sizeof(ret->name), "%s", rtnl_link_get_name(l));
	ret->up = flags & IFF_UP;
	ret->running = ret->up && (flags & IFF_RUNNING) && (oper == IF_OPER_UP || oper == IF_OPER_UNKNOWN);
	ret->carrier = ret->up && (flags & (IFF_LOWER_UP | IFF_DORMANT)) == IFF_LOWER_UP;
	if (len > 0 && len <= sizeof(ret->hwaddr)) {
		memcpy(ret->hwaddr, nl_addr_get_binary_addr(hw), len);
		ret->hwaddr_len = len;
	}
	ret->has_arp =
		rtnl_link_get_arptype(l) == ARPHRD_ETHER && len == 6 && !(flags & (IFF_NOARP | IFF_LOOPBACK));
}

static int get_link(struct hwip *h, const char *name, int ifindex, struct rtnl_link **ret)
{
	int r;

	do
		r = rtnl_link_get_kernel(h->sock, name ? 0 : ifindex, name, ret);
	while (must_repeat(h, r));
	return r;
}

int hwip_link_get(
	struct hwip *h, const char *name, int ifindex, struct hwip_link *ret, char *why, size_t size)
{
	struct rtnl_link *l = NULL;
	int r;

	if (name && (!*name || strlen(name) >= IF_NAMESIZE))
		return fail(-ENODEV, why, size,
			"device \"%.60s\": no such name is possible; see \"ip link show\"", name);
	r = get_link(h, name, ifindex, &l);
	if (r < 0) {
		r = r == -NLE_OBJ_NOTFOUND ? -ENODEV : errno_of(r);
		if (name)
			return fail(r, why, size, "device %s: %s; see \"ip link show\"", name, strerror(-r));
		return fail(
			r, why, size, "device number %d: %s; see \"ip link show\"", ifindex, strerror(-r));
	}
	link_fill(l, ret);
	rtnl_link_put(l);
	return 0;
}

static bool addr_fill(struct rtnl_addr *ra, struct hwip_addr *ret)
{
	struct nl_addr *local = rtnl_addr_get_local(ra);
	int family = rtnl_addr_get_family(ra);
	unsigned len = family == AF_INET6 ? 16 : 4;

	if (!local || (family != AF_INET && family != AF_INET6) || nl_addr_get_len(local) != len)
		return false;
	memset(ret, 0, sizeof(*ret));
	ret->family = family;
	memcpy(ret->bytes, nl_addr_get_binary_addr(local), len);
	ret->prefix = (unsigned)rtnl_addr_get_prefixlen(ra);
	return true;
}

static int addresses(struct hwip *h, struct nl_cache **ret, char *why, size_t size)
{
	int r;

	do
		r = rtnl_addr_alloc_cache(h->sock, ret);
	while (must_repeat(h, r));
	if (r < 0)
		return fail(errno_of(r), why, size, "addresses: cannot list them: %s; %s", nl_geterror(r),
			next_step(errno_of(r)));
	return 0;
}

/* The next entry of the cache behind `from` (NULL: the first) that is a, on ifindex unless 0. */
static struct rtnl_addr *next_match(struct nl_cache *cache, struct nl_object *from, const struct hwip_addr *a,
	int ifindex)
{
	struct nl_object *o = from ? nl_cache_get_next(from) : nl_cache_get_first(cache);

	for (; o; o = nl_cache_get_next(o)) {
		struct rtnl_addr *ra = (struct rtnl_addr *)o;
		struct hwip_addr have;

		if (ifindex && rtnl_addr_get_ifindex(ra) != ifindex)
			continue;
		if (addr_fill(ra, &have) && hwip_addr_equal(&have, a))
			return ra;
	}
	return NULL;
}

static int duplicate(const char *text, const char *device, char *why, size_t size)
{
	return fail(-EADDRINUSE, why, size,
		"%s on %s: the kernel found another host with this address and does not use it; "
		"remove it there, then stop and start it here", text, device);
}

int hwip_find(struct hwip *h, const struct hwip_addr *a, struct hwip_link *ret, unsigned *ret_prefix,
	char *why, size_t size)
{
	char text[HWIP_TEXT_MAX];
	struct nl_cache *cache;
	struct hwip_link link;
	struct rtnl_addr *ra;
	unsigned flags = 0, prefix = 0;
	int ifindex = 0, r;

	r = addresses(h, &cache, why, size);
	if (r < 0)
		return r;
	ra = next_match(cache, NULL, a, 0);
	if (ra) {
		ifindex = rtnl_addr_get_ifindex(ra);
		flags = rtnl_addr_get_flags(ra);
		prefix = (unsigned)rtnl_addr_get_prefixlen(ra);
	}
	nl_cache_free(cache);

	hwip_format(a, text);
	if (!ra)
		return fail(-EADDRNOTAVAIL, why, size, "%s: is on no device of this machine; start it first",
			text);
	r = hwip_link_get(h, NULL, ifindex, &link, why, size);
	if (r < 0)
		return r;
	if (flags & IFA_F_DADFAILED)
		return duplicate(text, link.name, why, size);
	if (ret)
		*ret = link;
	if (ret_prefix)
		*ret_prefix = prefix;
	return 0;
}

/* By which prefix does `have` share a network with a? 0 = by none. */
static unsigned shared_prefix(const struct hwip_addr *have, const struct hwip_addr *a)
{
	unsigned host = a->family == AF_INET6 ? 128 : 32;

	if (have->family != a->family || hwip_addr_equal(have, a))
		return 0;
	/* A host route's address says nothing about the network around it. */
	if (have->prefix > 0 && have->prefix < host && hwip_same_net(have, a, have->prefix))
		return have->prefix;
	if (a->prefix != HWIP_NO_PREFIX && a->prefix > 0 && hwip_same_net(have, a, a->prefix))
		return a->prefix;
	return 0;
}

/* The kernel lists a device's IPv4 addresses from the oldest, and its IPv6 addresses from the newest. */
static bool has_older(struct rtnl_addr *ra, bool in_its_network)
{
	struct nl_object *(*older)(struct nl_object *) = rtnl_addr_get_family(ra) == AF_INET ? nl_cache_get_prev : nl_cache_get_next;
	/* An autoconfigured address may be older than the node's static one. Floating ones are added without DAD. */
	bool any_kind = rtnl_addr_get_family(ra) == AF_INET || (rtnl_addr_get_flags(ra) & IFA_F_NODAD);
	struct hwip_addr a, have;

	if (!addr_fill(ra, &a))
		return false;
	for (struct nl_object *o = older((struct nl_object *)ra); o; o = older(o)) {
		struct rtnl_addr *other = (struct rtnl_addr *)o;

		if (rtnl_addr_get_ifindex(other) == rtnl_addr_get_ifindex(ra) && addr_fill(other, &have) && have.family == a.family &&
			(in_its_network ? shared_prefix(&have, &a) != 0 : rtnl_addr_get_scope(other) == RT_SCOPE_UNIVERSE) &&
			(any_kind || (rtnl_addr_get_flags(other) & IFA_F_PERMANENT)))
			return true;
	}
	return false;
}

static enum hwip_rank rank(struct rtnl_addr *ra)
{
	const char *label = rtnl_addr_get_label(ra);
	bool is_host = rtnl_addr_get_prefixlen(ra) == (rtnl_addr_get_family(ra) == AF_INET ? 32 : 128);

	if (!(rtnl_addr_get_flags(ra) & IFA_F_PERMANENT))
		return HWIP_PRIMARY;
	if (has_older(ra, true))
		return HWIP_SECONDARY;
	return (label && strchr(label, ':')) || (is_host && has_older(ra, false)) ? HWIP_ALIAS : HWIP_PRIMARY;
}

int hwip_rank_of(struct hwip *h, const struct hwip_addr *a, int ifindex, char *why, size_t size)
{
	struct nl_cache *cache;
	struct rtnl_addr *ra;
	int found = addresses(h, &cache, why, size);

	if (found < 0)
		return found;
	ra = next_match(cache, NULL, a, ifindex);
	found = ra ? (int)rank(ra) : HWIP_ABSENT;
	nl_cache_free(cache);
	return found;
}

int hwip_place_of(struct hwip *h, const struct hwip_addr *a, int ifindex, char *why, size_t size)
{
	char text[HWIP_TEXT_MAX];
	struct nl_cache *cache;
	struct rtnl_addr *ra;
	int place = addresses(h, &cache, why, size);

	if (place < 0)
		return place;
	hwip_format(a, text);
	ra = next_match(cache, NULL, a, ifindex);
	if (ra)
		place = rtnl_addr_get_flags(ra) & IFA_F_DADFAILED ? duplicate(text, "its device", why, size) : HWIP_ON_ITS_DEVICE;
	while ((place == HWIP_NOWHERE || place == HWIP_ON_SILENT_DEVICE) && (ra = next_match(cache, (struct nl_object *)ra, a, 0))) {
		struct hwip_link link = { .has_arp = true };
		int r = hwip_link_get(h, NULL, rtnl_addr_get_ifindex(ra), &link, why, size);

		if (r < 0 && r != -ENODEV)
			place = r;
		else
			place = link.has_arp ? HWIP_ON_OTHER_DEVICE : HWIP_ON_SILENT_DEVICE;
	}
	nl_cache_free(cache);
	return place;
}

struct candidate {
	struct hwip_link link;
	unsigned prefix;
	bool down, no_carrier;	/* a device was passed over for this */
};

/* Looks at one address of the machine; keeps its device in `best` when that is better. 0 or negative errno. */
static int consider(struct hwip *h, struct rtnl_addr *ra, const struct hwip_addr *a,
	const struct hwip_choice *c, struct candidate *best, char *why, size_t size)
{
	int ifindex = rtnl_addr_get_ifindex(ra);
	struct hwip_addr have;
	struct hwip_link link;
	unsigned prefix;
	int r;

	if (!addr_fill(ra, &have))
		return 0;
	prefix = shared_prefix(&have, a);
	if (prefix == 0 || prefix < best->prefix || (prefix == best->prefix && ifindex >= best->link.ifindex))
		return 0;
	r = hwip_link_get(h, NULL, ifindex, &link, why, size);
	if (r < 0)
		return r == -ENODEV ? 0 : r; /* -ENODEV: gone since the list was read */
	if (c->only && strcmp(c->only, link.name) != 0)
		return 0;
	if (!link.up) {
		best->down = true;
		return 0;
	}
	if (c->need_carrier && !link.running) {
		best->no_carrier = true;
		return 0;
	}
	best->link = link;
	best->prefix = prefix;
	return 0;
}

int hwip_choose(struct hwip *h, const struct hwip_addr *a, const struct hwip_choice *c, struct hwip_link *ret,
	unsigned *ret_prefix, char *why, size_t size)
{
	struct candidate best = { .prefix = 0 };
	char text[HWIP_TEXT_MAX];
	struct nl_cache *cache;
	int r;

	r = addresses(h, &cache, why, size);
	if (r < 0)
		return r;
	for (struct nl_object *o = nl_cache_get_first(cache); o && r == 0; o = nl_cache_get_next(o))
		r = consider(h, (struct rtnl_addr *)o, a, c, &best, why, size);
	nl_cache_free(cache);
	if (r < 0)
		return r;

	hwip_format(a, text);
	if (best.prefix) {
		*ret = best.link;
		*ret_prefix = a->prefix != HWIP_NO_PREFIX ? a->prefix : best.prefix;
		return 0;
	}
	if (best.no_carrier)
		return fail(-ENOLINK, why, size,
			"%s: the device of its network has no link; check cable and switch, or set "
			"monitor_link=\"0\"",
			text);
	if (best.down)
		return fail(-ENETDOWN, why, size,
			"%s: the device of its network is down; bring it up with \"ip link set DEVICE up\"",
			text);
	if (c->only)
		return fail(-ENODEV, why, size,
			"%s: %s has no address of its network; give %s one, or choose another device", text,
			c->only, c->only);
	return fail(-ENODEV, why, size,
		"%s: no device of this machine has an address of its network; configure one, or correct the "
		"address",
		text);
}

static struct rtnl_addr *addr_make(const struct hwip_addr *a, int ifindex, const char *label)
{
	struct rtnl_addr *ra = rtnl_addr_alloc();
	struct nl_addr *na = nl_addr_build(a->family, a->bytes, a->family == AF_INET6 ? 16 : 4);
	int r = ra && na ? 0 : -NLE_NOMEM;

	if (r == 0) {
		nl_addr_set_prefixlen(na, (int)a->prefix);
		rtnl_addr_set_ifindex(ra, ifindex);
		r = rtnl_addr_set_local(ra, na);
	}
	if (r == 0 && a->family == AF_INET && a->bytes[0] == 127)
		rtnl_addr_set_scope(ra, RT_SCOPE_HOST);
	if (r == 0 && a->family == AF_INET && label)
		r = rtnl_addr_set_label(ra, label);
	if (r == 0 && a->family == AF_INET6)
		rtnl_addr_set_flags(ra, IFA_F_NODAD);
	nl_addr_put(na);
	if (r == 0)
		return ra;
	rtnl_addr_put(ra);
	return NULL;
}

/* 1: the device has it and it is good; 0: no device has it. */
static int already(struct hwip *h, const struct hwip_addr *a, int ifindex, char *why, size_t size)
{
	char text[HWIP_TEXT_MAX];
	struct hwip_link link;
	int r = hwip_find(h, a, &link, NULL, why, size);

	if (r == -EADDRNOTAVAIL)
		return 0;
	if (r < 0)
		return r;
	if (link.ifindex == ifindex)
		return 1;
	hwip_format(a, text);
	return fail(-EADDRINUSE, why, size,
		"%s: is on device %s already; remove it there first (\"ip address del\")", text, link.name);
}

int hwip_replace(struct hwip *h, const struct hwip_addr *a, int ifindex, const char *label, bool deprecated, char *why, size_t size)
{
	char text[HWIP_TEXT_MAX];
	struct rtnl_addr *ra;
	int r;

	hwip_format(a, text);
	if (a->prefix > (a->family == AF_INET6 ? 128u : 32u))
		return fail(
			-EINVAL, why, size, "%s: has no prefix length; write it behind the address", text);
	if (label && (!*label || strlen(label) >= IF_NAMESIZE))
		return fail(-EINVAL, why, size,
			"%s: label \"%.60s\" must have 1 to 15 characters; shorten it", text, label);
	ra = addr_make(a, ifindex, label);
	if (!ra)
		return fail(-ENOMEM, why, size, "%s: out of memory; free some", text);
	if (deprecated && a->family == AF_INET6) {
		rtnl_addr_set_preferred_lifetime(ra, 0);
		rtnl_addr_set_valid_lifetime(ra, UINT32_MAX);
	}
	do
		r = rtnl_addr_add(h->sock, ra, NLM_F_REPLACE);
	while (must_repeat(h, r));
	rtnl_addr_put(ra);
	if (r == 0)
		return 0;
	/* Missing rights are NLE_PERM. */
	if (a->family == AF_INET6 && (r == -NLE_NOACCESS || r == -NLE_OPNOTSUPP || r == -NLE_AF_NOSUPPORT))
		return fail(-EAFNOSUPPORT, why, size, "%s: IPv6 is switched off on the device; set net.ipv6.conf.DEVICE.disable_ipv6 = 0"
			" by sysctl, or use an IPv4 address", text);
	return fail(errno_of(r), why, size, "%s: cannot add it to device number %d: %s; %s", text, ifindex,
		nl_geterror(r), next_step(errno_of(r)));
}

int hwip_add(
	struct hwip *h, const struct hwip_addr *a, int ifindex, const char *label, char *why, size_t size)
{
	int r = already(h, a, ifindex, why, size);

	if (r != 0)
		return r < 0 ? r : 0;
	return hwip_replace(h, a, ifindex, label, false, why, size);
}

/*
 * The kernel keeps the IPv4 addresses of one network on one device as a first one
 * and those behind it, and takes all away with the first, unless it may promote
 * the next one. Returns whether others stand behind this one.
 */
static bool has_followers(struct nl_cache *cache, struct rtnl_addr *first)
{
	struct hwip_addr a, have;

	if (!addr_fill(first, &a) || a.family != AF_INET || (rtnl_addr_get_flags(first) & IFA_F_SECONDARY))
		return false;
	for (struct nl_object *o = nl_cache_get_first(cache); o; o = nl_cache_get_next(o)) {
		struct rtnl_addr *ra = (struct rtnl_addr *)o;

		if (ra != first && rtnl_addr_get_ifindex(ra) == rtnl_addr_get_ifindex(first) && addr_fill(ra, &have) &&
			have.prefix == a.prefix && hwip_same_net(&have, &a, a.prefix))
			return true;
	}
	return false;
}

/* Left on: others on this device may rely on it from now on, and distributions set it by default. */
static int allow_promotion(struct hwip *h, int ifindex)
{
	struct rtnl_link *now = NULL, *change = rtnl_link_alloc();
	int r = change ? get_link(h, NULL, ifindex, &now) : -NLE_NOMEM;

	if (r == 0)
		r = rtnl_link_inet_set_conf(change, IPV4_DEVCONF_PROMOTE_SECONDARIES, 1);
	if (r == 0) {
		do
			r = rtnl_link_change(h->sock, now, change, 0);
		while (must_repeat(h, r));
	}
	rtnl_link_put(now);
	rtnl_link_put(change);
	return r;
}

/*
 * Clients send here until the next owner announces the address, and a router forwards their packets. With an entry from that
 * owner's last turn they would reach it too early, wait there for an answer to ARP, and fail as "host unreachable".
 * Without the entry they wait here for the announcement. Mostly there is none, and a failure must not keep the address.
 */
static void forget_neighbour(struct hwip *h, struct rtnl_addr *ra)
{
	struct rtnl_neigh *entry = rtnl_neigh_alloc();
	int r;

	if (!entry)
		return;
	rtnl_neigh_set_ifindex(entry, rtnl_addr_get_ifindex(ra));
	if (rtnl_neigh_set_dst(entry, rtnl_addr_get_local(ra)) == 0) {
		do
			r = rtnl_neigh_delete(h->sock, entry, 0);
		while (must_repeat(h, r));
	}
	rtnl_neigh_put(entry);
}

int hwip_del(struct hwip *h, const struct hwip_addr *a, int ifindex, char *why, size_t size)
{
	char text[HWIP_TEXT_MAX];
	struct nl_cache *cache;
	struct rtnl_addr *ra;
	int r;

	r = addresses(h, &cache, why, size);
	if (r < 0)
		return r;
	for (ra = next_match(cache, NULL, a, ifindex); ra;
		ra = next_match(cache, (struct nl_object *)ra, a, ifindex)) {
		forget_neighbour(h, ra);
		r = has_followers(cache, ra) ? allow_promotion(h, rtnl_addr_get_ifindex(ra)) : 0;
		if (r == 0) {
			do
				r = rtnl_addr_delete(h->sock, ra, 0);
			while (must_repeat(h, r));
		}
		if (r == -NLE_NOADDR || r == -NLE_NODEV)
			r = 0;	/* gone since the list was read */
		if (r < 0)
			break;
	}
	nl_cache_free(cache);
	if (r == 0)
		return 0;
	hwip_format(a, text);
	return fail(errno_of(r), why, size, "%s: cannot remove it: %s; %s", text, nl_geterror(r),
		next_step(errno_of(r)));
}
