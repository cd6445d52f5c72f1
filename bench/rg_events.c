/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bench_rg N: how long rgmanager's core takes for one event with N services on three nodes. The cores run on one total
 * order in this process, their agents end at once: only decisions are measured, as processor time of each step.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "rg_core.h"
#include "rg_machine.h"

#define NODES 3

struct item {
	struct item *next;
	unsigned node; /* sender of a message; who ran a program */
	uint64_t child; /* 0: a message */
	size_t len;
	uint8_t data[];
};

static struct rg *core[NODES + 1];
static bool alive[NODES + 1];
static struct clu_out *out;
static struct clu_conf *conf;
static struct item *first, **last = &first;
static uint64_t now_ms = 1000, fence_seq;
static double worst, sum;
static const char *worst_event;
static unsigned steps, started, sent;
static size_t sent_bytes;

static const char *const metadata[] = {
	"<resource-agent name=\"service\"><parameters><parameter name=\"name\" primary=\"1\" unique=\"1\"/></parameters><actions>"
	"<action name=\"start\" timeout=\"5\"/><action name=\"stop\" timeout=\"5\"/></actions></resource-agent>",
	"<resource-agent name=\"script\"><parameters><parameter name=\"name\" primary=\"1\" unique=\"1\"/></parameters><actions>"
	"<action name=\"start\" timeout=\"5\"/><action name=\"stop\" timeout=\"5\"/><action name=\"status\" interval=\"30\" timeout=\"5\"/>"
	"</actions></resource-agent>",
};

static const struct rg_meta *lookup(void *ctx, const char *type, const char **why)
{
	static struct rg_meta *known[2];
	struct clu_buf errs = CLU_BUF_INIT;

	for (unsigned i = 0; i < 2; i++) {
		if (!known[i] && rg_meta_parse(metadata[i], strlen(metadata[i]), "/agent", &known[i], &errs) < 0)
			abort();
		if (!strcmp(known[i]->type, type))
			return known[i];
	}
	clu_buf_free(&errs);
	*why = "there is no such agent";
	return NULL;
}

static double cpu_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void put(unsigned node, uint64_t child, const void *data, size_t len)
{
	struct item *i = calloc(1, sizeof(*i) + len);

	if (!i)
		abort();
	i->node = node;
	i->child = child;
	i->len = len;
	if (len)
		memcpy(i->data, data, len);
	*last = i;
	last = &i->next;
}

static void feed(unsigned node, struct clu_event *ev)
{
	double begin, took;

	ev->now_ms = now_ms;
	ev->wall_us = now_ms * 1000;
	clu_out_reset(out);
	begin = cpu_ms();
	if (rg_ops.step(core[node], ev, out) < 0)
		abort();
	(void)rg_ops.deadline(core[node]);
	(void)rg_ops.weight(core[node]);
	took = cpu_ms() - begin;
	steps++;
	sum += took;
	if (took > worst) {
		worst = took;
		worst_event = clu_event_name(ev->type);
	}
	for (unsigned i = 0; i < clu_out_count(out); i++) {
		const struct clu_action *a = clu_out_get(out, i);

		if (a->type == CLU_ACT_SEND) {
			put(node, 0, a->u.bytes.data, a->u.bytes.len);
			sent++;
			sent_bytes += a->u.bytes.len;
		} else if (a->type == CLU_ACT_RUN)
			put(node, a->u.run.id, NULL, 0);
	}
}

static void rest(void)
{
	while (first) {
		struct item *i = first;
		struct clu_event ev = { .type = i->child ? CLU_EV_CHILD : CLU_EV_MESSAGE };

		first = i->next;
		if (!first)
			last = &first;
		if (i->child) {
			ev.u.child.id = i->child;
			ev.u.child.tail = "";
			if (alive[i->node])
				feed(i->node, &ev);
		} else {
			ev.u.message = (struct clu_message){ i->node, i->data, i->len, false };
			for (unsigned n = 1; n <= NODES; n++)
				if (alive[n])
					feed(n, &ev);
		}
		free(i);
	}
}

/* So long that every timer of the core passes. */
static void pass(unsigned seconds)
{
	for (unsigned s = 0; s < seconds; s++) {
		now_ms += 1000;
		for (unsigned n = 1; n <= NODES; n++) {
			struct clu_event ev = { .type = CLU_EV_TIMER };

			if (alive[n] && rg_ops.deadline(core[n]) <= now_ms)
				feed(n, &ev);
		}
		rest();
	}
}

static void tell_view(unsigned to, unsigned joined, unsigned left)
{
	struct clu_member members[NODES], j = { joined, 1, true };
	struct clu_member_left l = { left, CLU_LEFT_NODE };
	struct clu_event ev = { .type = CLU_EV_VIEW };

	ev.u.view = (struct clu_view){ .ring.seq = 1, .members = members, .joined = &j, .n_joined = joined != 0 };
	ev.u.view.left = &l;
	ev.u.view.n_left = left != 0;
	ev.u.view.first = joined == to;
	ev.u.view.proto = rg_ops.proto_max;
	for (unsigned n = 1; n <= NODES; n++)
		if (alive[n])
			members[ev.u.view.n_members++].nodeid = n;
	feed(to, &ev);
}

static void tell_quorum(unsigned to)
{
	struct clu_event ev = { .type = CLU_EV_QUORUM };
	uint32_t up[NODES];

	ev.u.quorum = (struct clu_quorum){ .quorate = true, .ring.seq = 1, .nodes = up };
	for (unsigned n = 1; n <= NODES; n++)
		if (alive[n])
			up[ev.u.quorum.n_nodes++] = n;
	feed(to, &ev);
}

static void tell_fenced(unsigned to, unsigned victim)
{
	uint32_t members[NODES] = { 1, 2, 3 };
	Hawser__FencedNews news = HAWSER__FENCED_NEWS__INIT;
	Hawser__FencedDone done = HAWSER__FENCED_DONE__INIT, *list[] = { &done };
	struct clu_event ev = { .type = CLU_EV_PEER };
	uint8_t bytes[256];

	news.joined = true;
	news.members = members;
	news.n_members = NODES;
	if (victim) {
		done.nodeid = victim;
		done.seq = fence_seq;
		done.how = (char *)"device";
		done.standing = true;
		news.done = list;
		news.n_done = 1;
	}
	ev.u.peer = (struct clu_peer){ CLU_PEER_FENCED, true, bytes, hawser__fenced_news__pack(&news, bytes) };
	feed(to, &ev);
}

static void boot(unsigned node)
{
	struct rg_options opt = { .registry = { lookup, NULL } };
	struct clu_event start = { .type = CLU_EV_START }, given = { .type = CLU_EV_CONFIG }, state = { .type = CLU_EV_STATE };
	struct clu_buf snap = CLU_BUF_INIT;
	unsigned donor = 0;

	for (unsigned n = 1; n <= NODES; n++)
		donor = alive[n] ? n : donor;
	core[node] = rg_new(&opt);
	start.u.start = (struct clu_start){ node, "", 1, node };
	feed(node, &start);
	given.u.config = (struct clu_config){ conf, clu_conf_version(conf) };
	feed(node, &given);
	tell_fenced(node, 0);
	alive[node] = true;
	if (donor) {
		if (rg_ops.snapshot(core[donor], &snap) < 0)
			abort();
		sent++;
		sent_bytes += snap.len;
		state.u.state = (struct clu_message){ donor, snap.data, snap.len, false };
		feed(node, &state);
		clu_buf_free(&snap);
	}
	for (unsigned n = 1; n <= NODES; n++)
		if (alive[n])
			tell_view(n, node, 0);
	tell_quorum(node);
	rest();
}

static void crash(unsigned node)
{
	alive[node] = false;
	core[node] = rg_free(core[node]);
	for (unsigned n = 1; n <= NODES; n++)
		if (alive[n]) {
			tell_view(n, 0, node);
			tell_quorum(n);
		}
	rest();
	fence_seq++;
	for (unsigned n = 1; n <= NODES; n++)
		if (alive[n])
			tell_fenced(n, node);
	rest();
}

static unsigned on(unsigned node)
{
	unsigned n = 0;

	for (unsigned i = 0; i < core[2]->cluster.n_svcs; i++)
		n += core[2]->cluster.svcs[i]->state == RG_STARTED && (!node || core[2]->cluster.svcs[i]->owner == node);
	return n;
}

static void phase(const char *name, unsigned services, unsigned want, unsigned got)
{
	printf("%u %s %.4f %s %.3f %u %u %u %zu\n", services, name, worst, worst_event, sum, steps, got, sent, sent_bytes);
	if (got != want) {
		fprintf(stderr, "bench_rg: %s: %u services run where %u should\n", name, got, want);
		exit(1);
	}
	worst = sum = 0;
	steps = sent = 0;
	sent_bytes = 0;
}

/* All nodes get a new cluster.conf; one service is checked otherwise from now on. */
static void update(void)
{
	struct clu_event given = { .type = CLU_EV_CONFIG };

	given.u.config = (struct clu_config){ conf, clu_conf_version(conf) };
	for (unsigned n = 1; n <= NODES; n++)
		feed(n, &given);
	rest();
}

static void make_conf(unsigned services, unsigned version)
{
	struct clu_buf b = CLU_BUF_INIT, errs = CLU_BUF_INIT;

	clu_conf_unref(conf);
	clu_buf_printf(&b, "<cluster name=\"big\" config_version=\"%u\"><clusternodes>", version);
	for (unsigned n = 1; n <= NODES; n++)
		clu_buf_printf(&b, "<clusternode name=\"n%u\" nodeid=\"%u\"><fence><method name=\"a\"><device name=\"x\"/></method></fence>"
				   "</clusternode>",
			n, n);
	clu_buf_str(&b, "</clusternodes><rm><failoverdomains>");
	for (unsigned d = 1; d <= NODES; d++) {
		clu_buf_printf(&b, "<failoverdomain name=\"d%u\" ordered=\"1\">", d);
		for (unsigned n = 0; n < NODES; n++)
			clu_buf_printf(&b, "<failoverdomainnode name=\"n%u\" priority=\"%u\"/>", (d + n - 1) % NODES + 1, n + 1);
		clu_buf_str(&b, "</failoverdomain>");
	}
	clu_buf_str(&b, "</failoverdomains>");
	for (unsigned i = 0; i < services; i++)
		clu_buf_printf(&b, "<service name=\"s%u\" domain=\"d%u\" priority=\"%u\"><script name=\"s%u\"/></service>", i, i % NODES + 1,
			i ? i * 7919 % 100 : version, i);
	clu_buf_str(&b, "</rm></cluster>");
	if (b.error || clu_conf_parse(b.data, b.len, "cluster.conf", &conf, &errs) < 0)
		abort();
	clu_buf_free(&b);
	clu_buf_free(&errs);
}

int main(int argc, char **argv)
{
	unsigned services = argc == 2 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;

	if (!services || services > RG_MAX_SERVICES) {
		fprintf(stderr, "usage: bench_rg SERVICES (at most %d)\n", RG_MAX_SERVICES);
		return 2;
	}
	make_conf(services, 1);
	out = clu_out_new();
	for (unsigned n = 1; n <= NODES; n++)
		boot(n);
	phase("boot", services, 0, 0);
	pass(8);
	started = on(0);
	phase("start", services, services, started);
	pass(65);
	phase("checks", services, services, on(0));
	make_conf(services, 2);
	update();
	pass(2);
	phase("update", services, services, on(0));
	crash(1);
	phase("crash", services, services, on(0));
	boot(1);
	pass(3);
	phase("return", services, (services + NODES - 1) / NODES, on(1));
	for (unsigned n = 1; n <= NODES; n++)
		rg_free(core[n]);
	clu_conf_unref(conf);
	clu_out_free(out);
	return 0;
}
