/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages round the ring, and how late each node was meanwhile. */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <corosync/cpg.h>

#include "cman_call.h"
#include "cman_peer.h"
#include "cman_tune.h"

#define GROUP "hawser-tune"
#define ASK_MS 400
#define ASK_EVERY_MS 1000
#define JOIN_MS 10000

struct ring {
	cpg_handle_t h;
	uint32_t self, pid;
	bool joined;
	unsigned members;
	struct cman_tune_seen *seen;
};

/* The others are asked from a thread of its own: the ring is watched without a gap. */
struct asking {
	const struct cman_plan *plan;
	pthread_t thread;
	atomic_bool ends;
	struct cman_tune_seen seen; /* its nodes; the thread's until it has ended */
};

/* ---- the ring ---- */

static void on_message(cpg_handle_t h, const struct cpg_name *group, uint32_t nodeid, uint32_t pid, void *data, size_t len)
{
	struct ring *r = NULL;
	uint64_t sent_us, took_us;

	if (cpg_context_get(h, (void **)&r) != CS_OK || nodeid != r->self || pid != r->pid || len != sizeof(sent_us))
		return;
	memcpy(&sent_us, data, sizeof(sent_us));
	took_us = cman_delay_now_us() - sent_us;
	r->seen->messages++;
	r->seen->sum_us += took_us;
	cman_tune_note(&r->seen->ring, took_us, time(NULL));
}

static void on_change(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *members, size_t n,
	const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	struct ring *r = NULL;

	if (cpg_context_get(h, (void **)&r) != CS_OK)
		return;
	for (size_t i = 0; i < n_joined; i++)
		r->joined = r->joined || (joined[i].nodeid == r->self && joined[i].pid == r->pid);
}

static void on_ring(cpg_handle_t h, struct cpg_ring_id id, uint32_t n, const uint32_t *members)
{
	struct ring *r = NULL;

	if (cpg_context_get(h, (void **)&r) != CS_OK)
		return;
	r->seen->changes += r->members && r->members != n;
	r->members = n;
}

static cs_error_t join(struct ring *r)
{
	cpg_model_v1_data_t model = {
		.cpg_deliver_fn = on_message,
		.cpg_confchg_fn = on_change,
		.cpg_totem_confchg_fn = on_ring,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
	};
	struct cpg_name name = { .length = sizeof(GROUP) - 1, .value = GROUP };
	uint64_t until = cman_now_ms() + JOIN_MS;
	cs_error_t e = cpg_model_initialize(&r->h, CPG_MODEL_V1, (cpg_model_data_t *)&model, r);

	if (e != CS_OK)
		return e;
	r->pid = (uint32_t)getpid();
	e = cpg_local_get(r->h, &r->self);
	while (e == CS_OK && (e = cpg_join(r->h, &name)) == CS_ERR_TRY_AGAIN && cman_now_ms() < until) {
		cman_call_pause();
		e = CS_OK;
	}
	while (e == CS_OK && !r->joined) {
		if (cman_now_ms() >= until)
			return CS_ERR_TIMEOUT;
		cman_call_pause();
		e = cpg_dispatch(r->h, CS_DISPATCH_ALL);
	}
	return e;
}

/* A message that corosync does not take yet counts from its first try. */
static void send_round(struct ring *r, uint64_t *waits_since)
{
	uint64_t sent_us = *waits_since ? *waits_since : cman_delay_now_us();
	struct iovec v = { &sent_us, sizeof(sent_us) };

	*waits_since = cpg_mcast_joined(r->h, CPG_TYPE_AGREED, &v, 1) == CS_OK ? 0 : sent_us;
}

static void take_delays(struct cman_tune_seen *s, unsigned node, const struct cman_plan *plan, const struct cman_delays *d)
{
	struct cman_tune_node *n = &s->node[node];
	int64_t now = time(NULL);

	n->told = true;
	cman_tune_note(&n->late, d->late_us, now);
	cman_tune_note(&n->pause, d->pause_us, now);
	if (d->link_us > n->link.us) {
		n->link_no = d->link_no;
		for (unsigned i = 0; i < plan->n_nodes; i++)
			if (plan->nodes[i].nodeid == d->link_node)
				n->link_to = plan->nodes[i].name;
	}
	cman_tune_note(&n->link, d->link_us, now);
	n->pings = d->pings;
	n->lost = d->lost;
}

static int watch(struct ring *r, const struct cman_plan *plan, unsigned seconds)
{
	uint64_t until = cman_now_ms() + seconds * UINT64_C(1000), waits = 0;
	struct cman_delay *delay = cman_delay_open();
	struct cman_delays d;
	int fd = -1, error = 0;

	(void)cpg_fd_get(r->h, &fd);
	while (!error && cman_now_ms() < until) {
		uint64_t begin = cman_delay_now_us(), next = begin + CMAN_DELAY_TICK_MS * 1000, now;
		bool slept = false;

		send_round(r, &waits);
		while ((now = cman_delay_now_us()) < next && !error) {
			struct pollfd p = { .fd = fd, .events = POLLIN };
			int n = poll(&p, 1, (int)((next - now + 999) / 1000));

			if (n > 0 && cpg_dispatch(r->h, CS_DISPATCH_ALL) != CS_OK)
				error = -ENOTCONN;
			slept = slept || n == 0;
		}
		if (delay && slept)
			cman_delay_tick(delay, cman_delay_now_us() - begin);
	}
	if (delay) {
		cman_delay_take(delay, &d);
		take_delays(r->seen, plan->own, plan, &d);
	}
	cman_delay_close(delay);
	return error;
}

/* ---- the others ---- */

static void *ask(void *data)
{
	static struct cman_peer peers[CMAN_MAX_NODES];
	struct asking *a = data;

	while (!atomic_load(&a->ends)) {
		uint64_t next = cman_now_ms() + ASK_EVERY_MS;

		if (cman_peer_ask_delays(a->plan, ASK_MS, peers) == 0)
			for (unsigned i = 0; i < a->plan->n_nodes; i++)
				if (peers[i].answered && peers[i].facts.tells_more && (!a->plan->crypto || peers[i].key_equal))
					take_delays(&a->seen, i, a->plan, &peers[i].facts.delays);
		while (!atomic_load(&a->ends) && cman_now_ms() < next)
			cman_call_pause();
	}
	return NULL;
}

int cman_tune_ring(const struct cman_plan *plan, unsigned seconds, struct cman_tune_seen *s)
{
	struct asking *a = calloc(1, sizeof(*a));
	struct ring r = { .seen = s };
	bool asks;
	cs_error_t e;
	int error;

	if (!a)
		return -ENOMEM;
	s->n_nodes = plan->n_nodes;
	a->plan = plan;
	e = join(&r);
	if (e != CS_OK) {
		fprintf(stderr, "cman_tool: this node cannot send round the ring (corosync error %d): is it a member? "
				"See \"cman_tool status\"\n",
			(int)e);
		if (r.h)
			(void)cpg_finalize(r.h);
		free(a);
		return -ENOTCONN;
	}
	asks = plan->n_nodes > 1 && pthread_create(&a->thread, NULL, ask, a) == 0;
	error = watch(&r, plan, seconds);
	atomic_store(&a->ends, true);
	if (asks)
		(void)pthread_join(a->thread, NULL);
	for (unsigned i = 0; i < plan->n_nodes; i++) {
		if (i != plan->own)
			s->node[i] = a->seen.node[i];
		s->node[i].name = plan->nodes[i].name;
	}
	(void)cpg_finalize(r.h);
	free(a);
	if (error)
		fprintf(stderr, "cman_tool: corosync has ended meanwhile; look at its log\n");
	return error;
}
