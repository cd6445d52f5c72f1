/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which listed connections are deleted, and by what: kernels such as 6.1 take nothing but a full tuple. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/in.h>
#include <netlink/attr.h>
#include <string.h>

#include "lvs_conntrack.h"

static struct lvs_addr addr(const char *text)
{
	struct lvs_addr a;

	assert_int_equal(lvs_addr_parse(text, &a), 0);
	return a;
}

static void put_tuple(struct nl_msg *m, int type, const char *src, const char *dst, uint16_t sport, uint16_t dport)
{
	struct nlattr *tuple = nla_nest_start(m, type), *nest = nla_nest_start(m, CTA_TUPLE_IP);
	struct lvs_addr s = addr(src), d = addr(dst);

	nla_put(m, CTA_IP_V4_SRC, 4, s.a);
	nla_put(m, CTA_IP_V4_DST, 4, d.a);
	nla_nest_end(m, nest);
	nest = nla_nest_start(m, CTA_TUPLE_PROTO);
	nla_put_u8(m, CTA_PROTO_NUM, IPPROTO_TCP);
	nla_put_u16(m, CTA_PROTO_SRC_PORT, htons(sport));
	nla_put_u16(m, CTA_PROTO_DST_PORT, htons(dport));
	nla_nest_end(m, nest);
	nla_nest_end(m, tuple);
}

/* An entry as the kernel lists it: client to virtual address, answered by a server. */
static struct nl_msg *entry(const char *vip, uint16_t port, const char *rip, uint16_t rport)
{
	struct nfgenmsg head = { .nfgen_family = AF_INET };
	struct nl_msg *m = nlmsg_alloc_simple(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_NEW, 0);

	assert_int_equal(nlmsg_append(m, &head, sizeof(head), NLMSG_ALIGNTO), 0);
	put_tuple(m, CTA_TUPLE_ORIG, "10.9.0.7", vip, 40001, port);
	put_tuple(m, CTA_TUPLE_REPLY, rip, "10.9.0.7", rport, 40001);
	nla_put_u32(m, CTA_ID, 77);
	nla_put_u32(m, CTA_TIMEOUT, 120);
	return m;
}

static bool is_deleted(const char *vip, uint16_t port, const char *rip, uint16_t rport)
{
	struct lvs_svc s = { .addr = addr("10.0.0.10"), .port = 80 };
	struct lvs_dest d = { .addr = addr("10.1.0.1"), .port = 8080 };
	struct nl_msg *e = entry(vip, port, rip, rport);
	struct nl_msg *m = lvs_conntrack_del_msg(nlmsg_hdr(e), &s, &d);
	bool is = m != NULL;

	nlmsg_free(e);
	nlmsg_free(m);
	return is;
}

static void only_connections_to_the_dead_server_are_deleted(void **state)
{
	assert_true(is_deleted("10.0.0.10", 80, "10.1.0.1", 8080));
	assert_false(is_deleted("10.0.0.10", 80, "10.1.0.2", 8080));
	assert_false(is_deleted("10.0.0.10", 80, "10.1.0.1", 8081));
	assert_false(is_deleted("10.0.0.10", 81, "10.1.0.1", 8080));
	/* A check of the router itself. */
	assert_false(is_deleted("10.1.0.1", 8080, "10.1.0.1", 8080));
}

static void a_deletion_names_the_whole_tuple_and_no_filter(void **state)
{
	struct lvs_svc s = { .addr = addr("10.0.0.10"), .port = 80 };
	struct nl_msg *e = entry("10.0.0.10", 80, "10.1.0.1", 8080);
	struct nl_msg *m = lvs_conntrack_del_msg(nlmsg_hdr(e), &s, NULL);
	struct nlattr *in[CTA_MAX + 1], *out[CTA_MAX + 1];

	assert_non_null(m);
	assert_int_equal(nlmsg_hdr(m)->nlmsg_type, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE);
	assert_int_equal(nlmsg_parse(nlmsg_hdr(e), sizeof(struct nfgenmsg), in, CTA_MAX, NULL), 0);
	assert_int_equal(nlmsg_parse(nlmsg_hdr(m), sizeof(struct nfgenmsg), out, CTA_MAX, NULL), 0);
	assert_int_equal(nla_len(out[CTA_TUPLE_ORIG]), nla_len(in[CTA_TUPLE_ORIG]));
	assert_memory_equal(nla_data(out[CTA_TUPLE_ORIG]), nla_data(in[CTA_TUPLE_ORIG]), nla_len(in[CTA_TUPLE_ORIG]));
	assert_int_equal(nla_get_u32(out[CTA_ID]), 77);
	assert_null(out[CTA_FILTER]);
	assert_null(out[CTA_TUPLE_REPLY]);
	nlmsg_free(e);
	nlmsg_free(m);
}

static void the_kernel_compares_no_ipv6_addresses(void **state)
{
	struct lvs_svc s = { .addr = addr("fd00::10"), .port = 80 };
	struct lvs_dest d = { .addr = addr("fd01::1"), .port = 8080 };
	struct nl_msg *m = lvs_conntrack_list_msg(&s, &d);
	struct nlattr *filter = nlmsg_find_attr(nlmsg_hdr(m), sizeof(struct nfgenmsg), CTA_FILTER), *flags;
	const unsigned source_and_destination = 3;
	int left;

	assert_non_null(filter);
	nla_for_each_nested(flags, filter, left)
	{
		assert_int_equal(nla_get_u32(flags) & source_and_destination, 0);
	}
	nlmsg_free(m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_connections_to_the_dead_server_are_deleted),
		cmocka_unit_test(a_deletion_names_the_whole_tuple_and_no_filter),
		cmocka_unit_test(the_kernel_compares_no_ipv6_addresses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
