/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_conntrack.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include <netlink/attr.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

/* The kernel's bits of CTA_FILTER_*_FLAGS: which attributes of a tuple must match. */
#define F_IP_SRC (1u << 0)
#define F_IP_DST (1u << 1)
#define F_PROTO_NUM (1u << 3)
#define F_SRC_PORT (1u << 4)
#define F_DST_PORT (1u << 5)

/* One tuple: an address (source of the reply, destination of the original), protocol, port. The flags that match it. */
static unsigned put_tuple(struct nl_msg *m, bool reply, const struct lvs_svc *s, const struct lvs_addr *a, uint16_t port,
	int *error)
{
	struct nlattr *tuple = nla_nest_start(m, reply ? CTA_TUPLE_REPLY : CTA_TUPLE_ORIG);
	struct nlattr *nest = tuple ? nla_nest_start(m, CTA_TUPLE_IP) : NULL;
	bool v6 = a->family == AF_INET6;
	/* Kernels before late 2026 invert the comparison of IPv6 addresses. lvs_conntrack_del_msg() compares them anyway. */
	unsigned flags = F_PROTO_NUM | (v6 ? 0 : reply ? F_IP_SRC
						       : F_IP_DST);

	if (!nest) {
		*error = -ENOMEM;
		return 0;
	}
	*error |= nla_put(m, v6 ? (reply ? CTA_IP_V6_SRC : CTA_IP_V6_DST) : (reply ? CTA_IP_V4_SRC : CTA_IP_V4_DST),
		v6 ? 16 : 4, a->a);
	nla_nest_end(m, nest);
	nest = nla_nest_start(m, CTA_TUPLE_PROTO);
	if (!nest) {
		*error = -ENOMEM;
		return 0;
	}
	*error |= nla_put_u8(m, CTA_PROTO_NUM, s->udp ? IPPROTO_UDP : IPPROTO_TCP);
	if (port) {
		*error |= nla_put_u16(m, reply ? CTA_PROTO_SRC_PORT : CTA_PROTO_DST_PORT, htons(port));
		flags |= reply ? F_SRC_PORT : F_DST_PORT;
	}
	nla_nest_end(m, nest);
	nla_nest_end(m, tuple);
	return flags;
}

struct nl_msg *lvs_conntrack_list_msg(const struct lvs_svc *s, const struct lvs_dest *d)
{
	struct nfgenmsg head = { .nfgen_family = (unsigned char)s->addr.family, .version = NFNETLINK_V0 };
	struct nl_msg *m = nlmsg_alloc_simple(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP);
	unsigned orig = 0, reply = 0;
	struct nlattr *nest;
	int error = 0;

	if (!m)
		return NULL;
	error = nlmsg_append(m, &head, sizeof(head), NLMSG_ALIGNTO);
	/* Our own checks go to the server too, but not to the virtual address: they are left alone. */
	if (!s->fwmark)
		orig = put_tuple(m, false, s, &s->addr, s->port, &error);
	if (d)
		reply = put_tuple(m, true, s, &d->addr, d->port, &error);
	nest = nla_nest_start(m, CTA_FILTER);
	if (nest) {
		error |= nla_put_u32(m, CTA_FILTER_ORIG_FLAGS, orig);
		error |= nla_put_u32(m, CTA_FILTER_REPLY_FLAGS, reply);
		nla_nest_end(m, nest);
	}
	if (nest && !error)
		return m;
	nlmsg_free(m);
	return NULL;
}

/* Is this the protocol, and are the address and port on one side of the tuple these? port 0: any. */
static bool tuple_is(struct nlattr *tuple, bool source, const struct lvs_svc *s, const struct lvs_addr *a, uint16_t port)
{
	bool v6 = a->family == AF_INET6;
	int want_ip = v6 ? (source ? CTA_IP_V6_SRC : CTA_IP_V6_DST) : (source ? CTA_IP_V4_SRC : CTA_IP_V4_DST);
	struct nlattr *ip = tuple ? nla_find(nla_data(tuple), nla_len(tuple), CTA_TUPLE_IP) : NULL;
	struct nlattr *proto = tuple ? nla_find(nla_data(tuple), nla_len(tuple), CTA_TUPLE_PROTO) : NULL;
	struct nlattr *addr = ip ? nla_find(nla_data(ip), nla_len(ip), want_ip) : NULL;
	struct nlattr *num = proto ? nla_find(nla_data(proto), nla_len(proto), CTA_PROTO_NUM) : NULL;
	struct nlattr *its = proto ? nla_find(nla_data(proto), nla_len(proto), source ? CTA_PROTO_SRC_PORT : CTA_PROTO_DST_PORT)
				   : NULL;

	if (!addr || nla_len(addr) != (v6 ? 16 : 4) || memcmp(nla_data(addr), a->a, v6 ? 16 : 4))
		return false;
	if (!num || nla_len(num) < 1 || nla_get_u8(num) != (s->udp ? IPPROTO_UDP : IPPROTO_TCP))
		return false;
	return !port || (its && nla_len(its) == 2 && ntohs(nla_get_u16(its)) == port);
}

struct nl_msg *lvs_conntrack_del_msg(struct nlmsghdr *entry, const struct lvs_svc *s, const struct lvs_dest *d)
{
	static const int keep[] = { CTA_TUPLE_ORIG, CTA_ZONE, CTA_ID };
	struct nfgenmsg head = { .nfgen_family = (unsigned char)s->addr.family, .version = NFNETLINK_V0 };
	struct nlattr *at[CTA_MAX + 1];
	struct nl_msg *m;
	int error;

	if (nlmsg_parse(entry, sizeof(head), at, CTA_MAX, NULL) < 0 || !at[CTA_TUPLE_ORIG] ||
		(!s->fwmark && !tuple_is(at[CTA_TUPLE_ORIG], false, s, &s->addr, s->port)) ||
		(d && !tuple_is(at[CTA_TUPLE_REPLY], true, s, &d->addr, d->port)))
		return NULL;
	m = nlmsg_alloc_simple(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, NLM_F_ACK);
	if (!m)
		return NULL;
	error = nlmsg_append(m, &head, sizeof(head), NLMSG_ALIGNTO);
	for (unsigned i = 0; i < sizeof(keep) / sizeof(keep[0]); i++) {
		if (at[keep[i]])
			error |= nla_put(m, nla_type(at[keep[i]]) | (keep[i] == CTA_TUPLE_ORIG ? NLA_F_NESTED : 0),
				nla_len(at[keep[i]]), nla_data(at[keep[i]]));
	}
	if (!error)
		return m;
	nlmsg_free(m);
	return NULL;
}

static struct nlattr *inner(struct nlattr *nest, int type)
{
	return nest ? nla_find(nla_data(nest), nla_len(nest), type) : NULL;
}

/* Address, port and protocol of one side of a tuple. */
static bool read_end(struct nlattr *tuple, bool source, struct lvs_addr *addr, uint16_t *port, bool *udp)
{
	struct nlattr *ip = inner(tuple, CTA_TUPLE_IP), *proto = inner(tuple, CTA_TUPLE_PROTO);
	struct nlattr *v4 = inner(ip, source ? CTA_IP_V4_SRC : CTA_IP_V4_DST), *v6 = inner(ip,
										       source ? CTA_IP_V6_SRC : CTA_IP_V6_DST);
	struct nlattr *num = inner(proto, CTA_PROTO_NUM), *its = inner(proto, source ? CTA_PROTO_SRC_PORT : CTA_PROTO_DST_PORT);

	if ((!v4 && !v6) || !num || !its)
		return false;
	*addr = (struct lvs_addr){ .family = v4 ? AF_INET : AF_INET6 };
	nla_memcpy(addr->a, v4 ? v4 : v6, v4 ? 4 : 16);
	*port = ntohs(nla_get_u16(its));
	*udp = nla_get_u8(num) == IPPROTO_UDP;
	return true;
}

/* The destination that a connection was sent to, or NULL. */
static struct lvs_dest *dest_of(const struct lvs_svc *s, struct nlattr *reply)
{
	struct lvs_dest key, *d;
	bool udp;

	if (!s || !read_end(reply, true, &key.addr, &key.port, &udp))
		return NULL;
	d = lvs_svc_find(s, &key);
	key.port = 0;
	return d ? d : lvs_svc_find(s, &key);
}

/* The service by address and port, or by address alone, that a connection was made to; or NULL. */
static const struct lvs_svc *service_of(const struct lvs_table *t, struct nlattr *original)
{
	struct lvs_svc key = { .fwmark = 0 };
	const struct lvs_svc *s;

	if (!read_end(original, false, &key.addr, &key.port, &key.udp))
		return NULL;
	s = lvs_table_find(t, &key);
	key.port = 0;
	return s ? s : lvs_table_find(t, &key);
}

static int on_counted(struct nl_msg *entry, void *arg)
{
	const struct lvs_table *t = arg;
	struct nlattr *at[CTA_MAX + 1], *state;
	struct lvs_dest *d;

	if (nlmsg_parse(nlmsg_hdr(entry), sizeof(struct nfgenmsg), at, CTA_MAX, NULL) < 0 || !at[CTA_STATUS] ||
		!(ntohl(nla_get_u32(at[CTA_STATUS])) & IPS_DST_NAT))
		return NL_OK;
	d = dest_of(service_of(t, at[CTA_TUPLE_ORIG]), at[CTA_TUPLE_REPLY]);
	/* Services by mark stand last in a table; conntrack does not keep a packet's mark. */
	for (unsigned i = t->n_svcs; !d && i-- > 0 && t->svcs[i].fwmark;)
		d = dest_of(&t->svcs[i], at[CTA_TUPLE_REPLY]);
	state = inner(inner(at[CTA_PROTOINFO], CTA_PROTOINFO_TCP), CTA_PROTOINFO_TCP_STATE);
	if (d && (!state || nla_get_u8(state) == TCP_CONNTRACK_ESTABLISHED)) /* UDP has no state */
		d->counts.open++;
	else if (d && nla_get_u8(state) < TCP_CONNTRACK_TIME_WAIT)
		d->counts.closing++;
	return NL_OK;
}

/* The request that deletes a listed connection, or NULL if it stays. */
typedef struct nl_msg *(*choose_fn)(struct nlmsghdr *entry, const struct lvs_table *t);

static struct nlattr *tuple_of(struct nlmsghdr *entry, int side)
{
	return nlmsg_find_attr(entry, sizeof(struct nfgenmsg), side);
}

static struct nl_msg *choose_any(struct nlmsghdr *entry, const struct lvs_table *t)
{
	const struct lvs_svc *s = service_of(t, tuple_of(entry, CTA_TUPLE_ORIG));

	return s ? lvs_conntrack_del_msg(entry, s, NULL) : NULL;
}

static struct nl_msg *choose_stray(struct nlmsghdr *entry, const struct lvs_table *t)
{
	const struct lvs_svc *s = service_of(t, tuple_of(entry, CTA_TUPLE_ORIG));

	return s && s->udp && !dest_of(s, tuple_of(entry, CTA_TUPLE_REPLY)) ? lvs_conntrack_del_msg(entry, s, NULL) : NULL;
}

static struct nl_msg *delete_if_bound(struct nlmsghdr *entry, const struct lvs_svc *s)
{
	const struct lvs_dest *d = dest_of(s, tuple_of(entry, CTA_TUPLE_REPLY));

	return d ? lvs_conntrack_del_msg(entry, s, d) : NULL;
}

static struct nl_msg *choose_bound(struct nlmsghdr *entry, const struct lvs_table *t)
{
	struct nl_msg *m = delete_if_bound(entry, service_of(t, tuple_of(entry, CTA_TUPLE_ORIG)));

	for (unsigned i = t->n_svcs; !m && i-- > 0 && t->svcs[i].fwmark;)
		m = delete_if_bound(entry, &t->svcs[i]);
	return m;
}

/* What the kernel listed, as requests to delete it. */
struct doomed {
	const struct lvs_table *table;
	choose_fn choose;
	struct nl_msg **list;
	unsigned n, cap;
	int error;
};

static int on_entry(struct nl_msg *entry, void *arg)
{
	struct doomed *x = arg;
	struct nl_msg *m = x->choose(nlmsg_hdr(entry), x->table);

	if (!m)
		return NL_OK;
	if (x->n == x->cap) {
		unsigned cap = x->cap ? x->cap * 2 : 64;
		struct nl_msg **p = realloc(x->list, cap * sizeof(*p));

		if (!p) {
			nlmsg_free(m);
			x->error = -ENOMEM;
			return NL_OK;
		}
		x->list = p;
		x->cap = cap;
	}
	x->list[x->n++] = m;
	return NL_OK;
}

static int on_error(struct sockaddr_nl *from, struct nlmsgerr *e, void *arg)
{
	*(int *)arg = e->error;
	return NL_STOP;
}

static int on_ack(struct nl_msg *m, void *arg)
{
	return NL_STOP;
}

/* Sends one request and reads its answer. 0 or negative errno. */
static int ask(struct nl_sock *sock, struct nl_msg *m, struct nl_cb *cb)
{
	int said = 0;

	nl_cb_err(cb, NL_CB_CUSTOM, on_error, &said);
	if (nl_send_auto(sock, m) < 0 || (nl_recvmsgs(sock, cb) < 0 && !said))
		return -EIO;
	return said;
}

/* translated: only those, where the kernel can filter. The closed connections of our checks far outnumber them. */
static struct nl_msg *list_all_msg(bool translated)
{
	struct nfgenmsg head = { .nfgen_family = AF_UNSPEC, .version = NFNETLINK_V0 };
	struct nl_msg *m = nlmsg_alloc_simple(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP);

	if (m && !nlmsg_append(m, &head, sizeof(head), NLMSG_ALIGNTO) &&
		(!translated || !nla_put_u32(m, CTA_STATUS, htonl(IPS_DST_NAT))))
		return m;
	nlmsg_free(m);
	return NULL;
}

/* m asks for the list, and is freed. Each list costs the kernel a walk through all its buckets, however few entries match. */
static int forget(struct nl_msg *m, const struct lvs_table *t, choose_fn choose)
{
	struct doomed x = { .table = t, .choose = choose };
	struct nl_sock *sock = nl_socket_alloc();
	struct nl_cb *cb = nl_cb_alloc(NL_CB_DEFAULT);
	int r = sock && m && cb ? 0 : -ENOMEM;

	if (!r && nl_connect(sock, NETLINK_NETFILTER) < 0)
		r = -EIO;
	if (!r) {
		nl_cb_set(cb, NL_CB_VALID, NL_CB_CUSTOM, on_entry, &x);
		nl_cb_set(cb, NL_CB_ACK, NL_CB_CUSTOM, on_ack, NULL);
		r = ask(sock, m, cb);
	}
	for (unsigned i = 0; i < x.n; i++) {
		int one = r ? r : ask(sock, x.list[i], cb);

		/* One that ended by itself meanwhile is what is wanted. */
		r = one == -ENOENT ? 0 : one;
		nlmsg_free(x.list[i]);
	}
	free(x.list);
	nl_cb_put(cb);
	nlmsg_free(m);
	nl_socket_free(sock);
	return r ? r : x.error;
}

int lvs_conntrack_forget(const struct lvs_table *t)
{
	bool single = t->n_svcs == 1 && t->svcs->n_dests == 1;

	if (!t->n_svcs)
		return 0;
	return forget(single ? lvs_conntrack_list_msg(t->svcs, t->svcs->dests) : list_all_msg(true), t, choose_bound);
}

int lvs_conntrack_forget_strays(const struct lvs_table *t)
{
	const struct lvs_svc *first = NULL;

	for (unsigned i = 0; i < t->n_svcs; i++) {
		if (!t->svcs[i].udp || t->svcs[i].fwmark)
			continue;
		if (first)
			return forget(list_all_msg(false), t, choose_stray);
		first = &t->svcs[i];
	}
	return first ? forget(lvs_conntrack_list_msg(first, NULL), t, choose_stray) : 0;
}

int lvs_conntrack_forget_all(const struct lvs_table *t)
{
	return forget(list_all_msg(true), t, choose_any);
}

int lvs_conntrack_count(struct lvs_table *t)
{
	struct nl_msg *m = list_all_msg(true);
	struct nl_sock *sock = nl_socket_alloc();
	struct nl_cb *cb = nl_cb_alloc(NL_CB_DEFAULT);
	int r = sock && m && cb ? 0 : -ENOMEM;

	if (!r && nl_connect(sock, NETLINK_NETFILTER) < 0)
		r = -EIO;
	if (!r) {
		nl_cb_set(cb, NL_CB_VALID, NL_CB_CUSTOM, on_counted, t);
		r = ask(sock, m, cb);
	}
	nl_cb_put(cb);
	nlmsg_free(m);
	nl_socket_free(sock);
	return r;
}
