/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_nft_table.h"

#include <endian.h>
#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <malloc.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <nftables/libnftables.h>
#include <string.h>
#include <unistd.h>

#define FAMILY_INET 1 /* NFPROTO_INET; its header clashes with the C library's */
#define ATTR_TABLE 1 /* in the message of a table, chain, rule, set, element list or object */
#define LARGE_BATCH 65536
#define RECEIVE_BYTES (4 << 20)

static void listen_to_changes(const struct lvs_nft_table *t, bool on)
{
	int group = NFNLGRP_NFTABLES;

	(void)setsockopt(t->changes, SOL_NETLINK, on ? NETLINK_ADD_MEMBERSHIP : NETLINK_DROP_MEMBERSHIP, &group, sizeof(group));
}

static struct nft_ctx *new_context(void)
{
	struct nft_ctx *ctx = nft_ctx_new(NFT_CTX_DEFAULT);

	if (!ctx || (!nft_ctx_buffer_output(ctx) && !nft_ctx_buffer_error(ctx)))
		return ctx;
	nft_ctx_free(ctx);
	return NULL;
}

/* A context keeps a copy of all that it has added: ten times the daemon's own memory. */
static void renew_context(struct lvs_nft_table *t)
{
	nft_ctx_free(t->ctx);
	(void)malloc_trim(0);
	t->ctx = new_context();
}

int lvs_nft_table_open(struct lvs_nft_table *t, struct clu_buf *why)
{
	struct sockaddr_nl own = { .nl_family = AF_NETLINK, .nl_groups = 1u << (NFNLGRP_NFTABLES - 1) };
	int size = RECEIVE_BYTES;

	t->changes = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER);
	if (t->changes < 0 || bind(t->changes, (struct sockaddr *)&own, sizeof(own)) < 0) {
		int r = -errno;

		clu_buf_printf(why, "nf_tables: %s; needs root (CAP_NET_ADMIN) and a kernel with nf_tables\n", strerror(-r));
		return r;
	}
	(void)setsockopt(t->changes, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
	t->ctx = new_context();
	if (!t->ctx) {
		clu_buf_str(why, "libnftables: cannot be initialised; check the memory of this machine\n");
		return -ENOMEM;
	}
	return 0;
}

static void close_queries(struct lvs_nft_table *t)
{
	nl_socket_free(t->queries);
	t->queries = NULL;
}

void lvs_nft_table_close(struct lvs_nft_table *t)
{
	close_queries(t);
	if (t->ctx)
		nft_ctx_free(t->ctx);
	if (t->changes >= 0)
		close(t->changes);
	t->ctx = NULL;
	t->changes = -1;
}

static bool names_table(struct nlmsghdr *h, const char *name)
{
	struct nlattr *table;

	if (NFNL_MSG_TYPE(h->nlmsg_type) == NFT_MSG_NEWGEN || !nlmsg_valid_hdr(h, sizeof(struct nfgenmsg)))
		return false;
	table = nlmsg_find_attr(h, sizeof(struct nfgenmsg), ATTR_TABLE);
	return table && !nla_strcmp(table, name);
}

bool lvs_nft_table_changed(struct lvs_nft_table *t)
{
	union {
		struct nlmsghdr head;
		char bytes[16384];
	} buf;
	int n;

	while ((n = (int)recv(t->changes, &buf, sizeof(buf), 0)) > 0 || (n < 0 && errno == ENOBUFS)) {
		t->changed |= n < 0; /* notifications were lost */
		for (struct nlmsghdr *h = &buf.head; nlmsg_ok(h, n); h = nlmsg_next(h, &n))
			t->changed |= names_table(h, t->name);
	}
	return t->changed;
}

static int open_queries(struct lvs_nft_table *t)
{
	if (t->queries)
		return 0;
	t->queries = nl_socket_alloc();
	if (!t->queries)
		return -NLE_NOMEM;
	nl_socket_set_msg_buf_size(t->queries, 32768);
	nl_socket_disable_auto_ack(t->queries);
	return nl_connect(t->queries, NETLINK_NETFILTER);
}

/* Sends a request for our table, or for one of its counters, and reads the answers. 0 or negative errno. */
static int ask(struct lvs_nft_table *t, int type, int flags, const char *counter, nl_recvmsg_msg_cb_t on_answer, void *arg)
{
	struct nfgenmsg head = { .nfgen_family = FAMILY_INET, .version = NFNETLINK_V0 };
	struct nl_msg *m = nlmsg_alloc_simple(NFNL_SUBSYS_NFTABLES << 8 | type, flags);
	int r = -NLE_NOMEM;

	if (m && !nlmsg_append(m, &head, sizeof(head), NLMSG_ALIGNTO) && !nla_put_string(m, ATTR_TABLE, t->name) &&
		(!counter || (!nla_put_string(m, NFTA_OBJ_NAME, counter) &&
				     !nla_put_u32(m, NFTA_OBJ_TYPE, htobe32(NFT_OBJECT_COUNTER)))))
		r = open_queries(t);
	if (r >= 0)
		r = nl_socket_modify_cb(t->queries, NL_CB_VALID, on_answer ? NL_CB_CUSTOM : NL_CB_DEFAULT, on_answer, arg);
	if (r >= 0)
		r = nl_send_auto(t->queries, m);
	if (r >= 0)
		r = nl_recvmsgs_default(t->queries);
	nlmsg_free(m);
	/* After another error, a part of the answer may be unread. */
	if (r < 0 && r != -NLE_OBJ_NOTFOUND)
		close_queries(t);
	return r >= 0 ? 0 : r == -NLE_OBJ_NOTFOUND ? -ENOENT
						   : -EIO;
}

int lvs_nft_table_run(struct lvs_nft_table *t, const char *text, struct clu_buf *why)
{
	const char *said;
	int r;

	if (!t->ctx && !(t->ctx = new_context()))
		return -ENOMEM;
	/* Our own changes are no news. A flush in that gap is found by asking for the table. */
	(void)lvs_nft_table_changed(t);
	listen_to_changes(t, false);
	errno = 0;
	r = !nft_run_cmd_from_buffer(t->ctx, text) ? 0 : errno ? -errno
							       : -EINVAL;
	listen_to_changes(t, true);
	t->changed |= ask(t, NFT_MSG_GETTABLE, 0, NULL, NULL, NULL) == -ENOENT;
	said = nft_ctx_get_error_buffer(t->ctx);
	if (r < 0 && why)
		clu_buf_printf(why, "nf_tables refused table inet %s: %.400s", t->name, said && *said ? said : strerror(-r));
	if (strlen(text) > LARGE_BATCH)
		renew_context(t);
	return r;
}

struct found_table {
	uint64_t handle;
	bool dormant;
};

static int on_table(struct nl_msg *m, void *ret)
{
	struct nlattr *flags = nlmsg_find_attr(nlmsg_hdr(m), sizeof(struct nfgenmsg), NFTA_TABLE_FLAGS);
	struct nlattr *handle = nlmsg_find_attr(nlmsg_hdr(m), sizeof(struct nfgenmsg), NFTA_TABLE_HANDLE);

	if (flags && handle)
		*(struct found_table *)ret = (struct found_table){ be64toh(nla_get_u64(handle)),
			be32toh(nla_get_u32(flags)) & NFT_TABLE_F_DORMANT };
	return NL_OK;
}

/* A router that starts meanwhile makes a table of the same name, but with another handle. */
static int drop_by_handle(struct lvs_nft_table *t, uint64_t handle, struct clu_buf *why)
{
	char text[64];

	snprintf(text, sizeof(text), "delete table inet handle %llu\n", (unsigned long long)handle);
	return lvs_nft_table_run(t, text, why);
}

int lvs_nft_table_drop_dormant(struct lvs_nft_table *t, struct clu_buf *why)
{
	struct found_table found = { 0, false };
	int r = ask(t, NFT_MSG_GETTABLE, 0, NULL, on_table, &found);

	if (r < 0)
		return r == -ENOENT ? 0 : r;
	return found.dormant ? drop_by_handle(t, found.handle, why) : -EEXIST;
}

bool lvs_nft_table_drop_stray(const char *router, bool (*runs)(const char *router))
{
	struct lvs_nft_table t = { .changes = -1 };
	struct found_table found = { 0, false };
	bool dropped = lvs_nft_table_name(router, t.name) == 0 && ask(&t, NFT_MSG_GETTABLE, 0, NULL, on_table, &found) == 0 &&
		       !found.dormant && !runs(router) && drop_by_handle(&t, found.handle, NULL) == 0;

	lvs_nft_table_close(&t);
	return dropped;
}

json_t *lvs_nft_table_map(struct lvs_nft_table *t, const char *map)
{
	struct clu_buf cmd = CLU_BUF_INIT;
	json_t *root = NULL, *item, *elements = NULL;
	size_t i;

	if (!t->ctx)
		return NULL;
	clu_buf_printf(&cmd, "list map inet %s %s", t->name, map);
	nft_ctx_output_set_flags(t->ctx, NFT_CTX_OUTPUT_JSON | NFT_CTX_OUTPUT_NUMERIC_ALL);
	if (!cmd.error && !nft_run_cmd_from_buffer(t->ctx, cmd.data))
		root = json_loads(nft_ctx_get_output_buffer(t->ctx), 0, NULL);
	nft_ctx_output_set_flags(t->ctx, 0);
	(void)nft_ctx_get_output_buffer(t->ctx);
	(void)nft_ctx_get_error_buffer(t->ctx);
	clu_buf_free(&cmd);
	json_array_foreach(json_object_get(root, "nftables"), i, item)
	{
		if (!elements)
			elements = json_incref(json_object_get(json_object_get(item, "map"), "elem"));
	}
	json_decref(root);
	return elements;
}

struct counters {
	const char *table;
	void (*each)(void *ctx, const char *name, uint64_t packets);
	void *ctx;
};

static int on_counter(struct nl_msg *m, void *arg)
{
	const struct counters *c = arg;
	struct nlattr *at[NFTA_OBJ_MAX + 1], *packets;

	if (nlmsg_parse(nlmsg_hdr(m), sizeof(struct nfgenmsg), at, NFTA_OBJ_MAX, NULL) < 0 || !at[NFTA_OBJ_NAME] ||
		!at[NFTA_OBJ_DATA] || !names_table(nlmsg_hdr(m), c->table))
		return NL_OK;
	packets = nla_find(nla_data(at[NFTA_OBJ_DATA]), nla_len(at[NFTA_OBJ_DATA]), NFTA_COUNTER_PACKETS);
	if (packets)
		c->each(c->ctx, nla_get_string(at[NFTA_OBJ_NAME]), be64toh(nla_get_u64(packets)));
	return NL_OK;
}

/* Not through libnftables, which reads the whole rule set for every listing. */
int lvs_nft_table_counters(struct lvs_nft_table *t, void (*each)(void *ctx, const char *name, uint64_t packets),
	void *ctx)
{
	struct counters c = { t->name, each, ctx };

	return ask(t, NFT_MSG_GETOBJ, NLM_F_DUMP, NULL, on_counter, &c);
}

static void keep_packets(void *ret, const char *name, uint64_t packets)
{
	*(uint64_t *)ret = packets;
}

int lvs_nft_table_counter(struct lvs_nft_table *t, const char *name, uint64_t *ret)
{
	struct counters c = { t->name, keep_packets, ret };

	return ask(t, NFT_MSG_GETOBJ, 0, name, on_counter, &c);
}
