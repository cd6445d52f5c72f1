/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The nft back end: the text of lvs_nft_text.c given to libnftables, in this process. */
#include "config.h"

#include "lvs_director.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_conntrack.h"
#include "lvs_nft_table.h"

#define BLOCKED_PACKETS 3 /* dropped in a row */

struct nft_director {
	struct lvs_director base;
	struct lvs_nft_table table;
	bool loaded; /* by this process */
	bool dormant; /* the kernel holds `prepared`, without hooks */
	struct lvs_table prepared;
	uint64_t entered, passed; /* the counters, when a packet was last seen to pass */
};

static struct nft_director *self(struct lvs_director *d)
{
	return (struct nft_director *)d;
}

static struct lvs_director *nft_close(struct lvs_director *d)
{
	if (d) {
		if (self(d)->dormant)
			(void)lvs_nft_table_drop_dormant(&self(d)->table, NULL); /* else the next standby or router replaces it */
		lvs_table_done(&self(d)->prepared);
		lvs_nft_table_close(&self(d)->table);
		free(d);
	}
	return NULL;
}

static int nft_open(const char *instance, struct lvs_director **ret, struct clu_buf *why)
{
	struct nft_director *n = calloc(1, sizeof(*n));
	int r;

	if (!n)
		return -ENOMEM;
	r = lvs_nft_table_name(instance, n->table.name);
	if (r < 0) {
		clu_buf_printf(why, "name \"%.64s\": not usable for a table of nf_tables; use letters, digits, \".\", \"_\""
				    " and \"-\"\n",
			instance);
		free(n);
		return r;
	}
	r = lvs_nft_table_open(&n->table, why);
	n->base = (struct lvs_director){ &lvs_nft_ops, n->table.changes };
	if (r < 0)
		nft_close(&n->base);
	else
		*ret = &n->base;
	return r;
}

static int nft_timeouts(struct lvs_director *d, unsigned tcp_s, unsigned tcpfin_s, unsigned udp_s, struct clu_buf *why)
{
	if (tcp_s || tcpfin_s || udp_s) {
		clu_buf_str(why, "tcp_timeout, tcpfin_timeout, udp_timeout: the nft director has no time-outs of its own;"
				 " set net.netfilter.nf_conntrack_*_timeout by sysctl\n");
		return -ENOTSUP;
	}
	return 0;
}

/* {"elem": {"val": X, ...}} or X itself. */
static const json_t *elem_value(const json_t *e)
{
	const json_t *inner = json_object_get(json_object_get(e, "elem"), "val");

	return inner ? inner : e;
}

static bool keeps_clients(const struct lvs_svc *s, const struct lvs_dest *key)
{
	const struct lvs_dest *d = lvs_svc_find(s, key);

	return d && (d->weight || s->keep_sessions);
}

/* The map of ports as an object whose keys are the clients. */
static json_t *remembered_ports(struct nft_director *n, const char *map)
{
	json_t *elements = lvs_nft_table_map(&n->table, map), *ports = json_object(), *pair;
	size_t i;

	json_array_foreach(elements, i, pair)
	{
		json_object_set(ports, json_string_value(elem_value(json_array_get(pair, 0))), json_array_get(pair, 1));
	}
	json_decref(elements);
	return ports;
}

/* One command for each remembered client of a persistent service whose server still serves, or no longer does. */
static void each_client(struct nft_director *n, const struct lvs_svc *s, bool serving, const char *verb, struct clu_buf *ret)
{
	char stick[LVS_NFT_NAME], port_map[LVS_NFT_NAME];
	json_t *elements, *ports, *pair;
	size_t i;

	lvs_nft_name("stick", s, NULL, stick);
	lvs_nft_name("port", s, NULL, port_map);
	elements = lvs_nft_table_map(&n->table, stick);
	ports = lvs_nft_has_port_map(s) ? remembered_ports(n, port_map) : NULL;
	json_array_foreach(elements, i, pair)
	{
		const char *client = json_string_value(elem_value(json_array_get(pair, 0)));
		const json_t *data = elem_value(json_array_get(pair, 1)), *concat = json_object_get(data, "concat");
		const char *to = json_string_value(concat ? json_array_get(concat, 0) : data);
		const json_t *port = concat ? json_array_get(concat, 1) : json_object_get(ports, client);
		struct lvs_dest key = { .port = (uint16_t)json_integer_value(port) };

		if (!to || !client || lvs_addr_parse(to, &key.addr) < 0 || keeps_clients(s, &key) != serving)
			continue;
		clu_buf_printf(ret, "%s element inet %s %s { %s : %s", verb, n->table.name, stick, client, to);
		if (concat)
			clu_buf_printf(ret, " . %u", key.port);
		clu_buf_str(ret, " }\n");
		if (port && !concat)
			clu_buf_printf(ret, "%s element inet %s %s { %s : %u }\n", verb, n->table.name, port_map, client,
				key.port);
	}
	json_decref(elements);
	json_decref(ports);
}

/* A client that is not carried over or not forgotten is scheduled anew or expires; the table is right all the same. */
static void run_for_clients(struct nft_director *n, struct clu_buf *commands)
{
	if (commands->len && !commands->error)
		(void)lvs_nft_table_run(&n->table, commands->data, NULL);
	clu_buf_free(commands);
}

static int run_batch(struct nft_director *n, const struct lvs_table *have, const struct lvs_table *want, struct clu_buf *why)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = lvs_nft_batch(n->table.name, have, want, &text);

	if (r >= 0 && text.len)
		r = lvs_nft_table_run(&n->table, text.data, why);
	clu_buf_free(&text);
	return r;
}

static bool is_prepared(struct nft_director *n)
{
	return !lvs_nft_table_changed(&n->table) && n->dormant;
}

static int nft_prepare(struct lvs_director *d, const struct lvs_table *t, struct clu_buf *why)
{
	struct nft_director *n = self(d);
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	if (is_prepared(n) && lvs_table_equal(&n->prepared, t))
		return 0;
	lvs_table_done(&n->prepared);
	r = lvs_nft_table_drop_dormant(&n->table, why);
	n->table.changed = false;
	if (r >= 0)
		r = lvs_table_copy(t, &n->prepared);
	if (r >= 0)
		r = lvs_nft_dormant_batch(n->table.name, t, &text);
	if (r >= 0)
		r = lvs_nft_table_run(&n->table, text.data, why);
	n->dormant = r >= 0;
	clu_buf_free(&text);
	return r;
}

/* Brings the dormant table up to date. Adding it again without the flag registers its hooks. */
static int activate(struct nft_director *n, const struct lvs_table *want)
{
	char text[LVS_NFT_NAME + 32];
	int r = is_prepared(n) ? run_batch(n, &n->prepared, want, NULL) : -ESTALE;

	snprintf(text, sizeof(text), "add table inet %s\n", n->table.name);
	if (r >= 0)
		r = lvs_nft_table_run(&n->table, text, NULL);
	return r < 0 || is_prepared(n) ? r : -ESTALE;
}

/* Replaces the table in one transaction. Established connections are in conntrack and go on. */
static int replace(struct nft_director *n, const struct lvs_table *want, struct clu_buf *why)
{
	struct clu_buf clients = CLU_BUF_INIT;
	int r;

	for (unsigned i = 0; i < want->n_svcs; i++) {
		if (want->svcs[i].persistent_s)
			each_client(n, &want->svcs[i], true, "add", &clients);
	}
	(void)lvs_nft_table_changed(&n->table);
	n->table.changed = false;
	r = run_batch(n, NULL, want, why);
	run_for_clients(n, &clients);
	return r;
}

static int load(struct nft_director *n, const struct lvs_table *want, struct clu_buf *why)
{
	int r = activate(n, want) >= 0 ? 0 : replace(n, want, why);

	n->dormant = false;
	n->entered = n->passed = 0;
	n->loaded = r >= 0;
	if (r >= 0)
		(void)lvs_conntrack_forget_strays(want);
	return r;
}

/* Clients leave a server that serves no more: persistent ones (IPVS: expire_quiescent_template), and those of UDP. */
static void release_clients(struct nft_director *n, const struct lvs_svc *had, const struct lvs_svc *s,
	struct lvs_table *ret_udp)
{
	struct clu_buf clients = CLU_BUF_INIT;
	bool lost = false;

	for (const struct lvs_dest *d = had->dests; d < had->dests + had->n_dests; d++) {
		struct lvs_svc *udp;

		if (!keeps_clients(had, d) || keeps_clients(s, d))
			continue;
		lost = true;
		if (had->udp && (udp = lvs_table_add(ret_udp, had)) != NULL)
			(void)lvs_svc_put(udp, d); /* without memory its flows expire */
	}
	if (lost && s && s->persistent_s)
		each_client(n, s, false, "delete", &clients);
	run_for_clients(n, &clients);
}

static bool is_intact(struct nft_director *n)
{
	return !lvs_nft_table_changed(&n->table) && n->loaded;
}

static int nft_apply(struct lvs_director *d, const struct lvs_table *have, const struct lvs_table *want,
	struct clu_buf *why)
{
	struct nft_director *n = self(d);
	struct lvs_table udp = { NULL, 0 };
	int r = have && is_intact(n) ? run_batch(n, have, want, NULL) : -ESTALE;

	if (r < 0)
		return load(n, want, why);
	for (unsigned i = 0; i < have->n_svcs; i++) {
		if (have->svcs[i].n_dests)
			release_clients(n, &have->svcs[i], lvs_table_find(want, &have->svcs[i]), &udp);
	}
	(void)lvs_conntrack_forget(&udp);
	lvs_table_done(&udp);
	return 0;
}

static int nft_forget(struct lvs_director *d, const struct lvs_table *failed)
{
	return lvs_conntrack_forget(failed);
}

static void on_counter(void *ctx, const char *name, uint64_t packets)
{
	json_object_set_new(ctx, name, json_integer((json_int_t)packets));
}

/* The nat chains see the first packet of a connection only: packets are connections. */
static int count(struct nft_director *n, struct lvs_table *t)
{
	json_t *counters = json_object();
	char name[LVS_NFT_NAME];
	int r = counters ? lvs_nft_table_counters(&n->table, on_counter, counters) : -ENOMEM;

	for (unsigned i = 0; i < t->n_svcs; i++) {
		for (unsigned k = 0; k < t->svcs[i].n_dests; k++) {
			lvs_nft_name("count", &t->svcs[i], &t->svcs[i].dests[k], name);
			t->svcs[i].dests[k].counts = (struct lvs_counts){
				.connections = (uint64_t)json_integer_value(json_object_get(counters, name))
			};
		}
	}
	json_decref(counters);
	return r < 0 ? r : lvs_conntrack_count(t);
}

/* Rules are not read back. A table that nobody else has touched is what we loaded; any other counts as empty. */
static int nft_read(struct lvs_director *d, const struct lvs_table *known, bool counts, struct lvs_table *ret,
	struct clu_buf *why)
{
	int r;

	*ret = (struct lvs_table){ NULL, 0 };
	if (!is_intact(self(d)))
		return 0;
	r = lvs_table_copy(known, ret);
	if (r >= 0 && counts)
		r = count(self(d), ret);
	if (r < 0) {
		clu_buf_printf(why, "counters of table inet %s cannot be read: %s", self(d)->table.name, strerror(-r));
		lvs_table_done(ret);
	}
	return r;
}

static bool nft_is_blocked(struct lvs_director *d)
{
	struct nft_director *n = self(d);
	uint64_t entered, passed;

	/* In this order, a packet between the two reads does not count as dropped. */
	if (lvs_nft_table_counter(&n->table, LVS_NFT_ENTERED, &entered) < 0 ||
		lvs_nft_table_counter(&n->table, LVS_NFT_PASSED, &passed) < 0)
		return false;
	if (passed != n->passed || entered < n->entered) {
		n->passed = passed;
		n->entered = entered;
		(void)lvs_nft_table_counter(&n->table, LVS_NFT_ENTERED, &n->entered);
	}
	return entered >= n->entered + BLOCKED_PACKETS;
}

static int nft_clear(struct lvs_director *d, const struct lvs_table *have, struct clu_buf *why)
{
	struct lvs_nft_table *t = &self(d)->table;
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	/* Adding it first makes the deletion right whether it is there or not. */
	clu_buf_printf(&text, "add table inet %s\ndelete table inet %s\n", t->name, t->name);
	r = text.error ? text.error : lvs_nft_table_run(t, text.data, why);
	/* Bindings must not await a return of the service with other servers. The kernel frees the table meanwhile. */
	if (have && have->n_svcs)
		(void)lvs_conntrack_forget_all(have);
	clu_buf_free(&text);
	return r;
}

const struct lvs_director_ops lvs_nft_ops = {
	.name = "nft",
	.about = "nf_tables through libnftables",
	.check = lvs_nft_check,
	.open = nft_open,
	.prepare = nft_prepare,
	.timeouts = nft_timeouts,
	.apply = nft_apply,
	.forget = nft_forget,
	.read = nft_read,
	.is_blocked = nft_is_blocked,
	.blocked_text = "a forward chain of the firewall drops the clients' packets; let it accept \"ct status dnat\"",
	.clear = nft_clear,
	.close = nft_close,
};
