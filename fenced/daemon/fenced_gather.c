/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_gather.h"

#include <stdio.h>
#include <string.h>

#include "clu_clock.h"
#include "cman_gather_preload.h"

#define CONSENSUS_KEY "totem.consensus"
#define JOINS_KEY "stats.srp.memb_join_tx"
#define TRIES 20 /* corosync refuses an order if it has armed any timer meanwhile */

static bool set_number(const struct cman_knet *k, const char *key, uint32_t value)
{
	return cmap_set_uint32(cman_knet_map(k, key), key, value) == CS_OK;
}

static bool unset(const struct cman_knet *k, const char *key)
{
	return cmap_delete(cman_knet_map(k, key), key) == CS_OK;
}

static bool mark(const struct cman_knet *k)
{
	return cmap_get(cman_knet_map(k, CMAN_GATHER_MARK_KEY), CMAN_GATHER_MARK_KEY, NULL, NULL, NULL) == CS_OK;
}

/* A reload removes the saved value, and sets the time anew. After a failure the next tick tries again. */
static void restore(struct fenced_gather *g)
{
	const uint32_t saved_ms = (uint32_t)cman_knet_number(g->knet, CMAN_SAVED_CONSENSUS_KEY);

	if (saved_ms && !(g->was_derived && unset(g->knet, CONSENSUS_KEY)) && !set_number(g->knet, CONSENSUS_KEY, saved_ms))
		return;
	if (!saved_ms || unset(g->knet, CMAN_SAVED_CONSENSUS_KEY))
		g->extended_until_ms = 0;
}

static void prolong(struct fenced_gather *g)
{
	g->extended_until_ms = clu_clock_ms(CLOCK_MONOTONIC) + FDOM_EXTEND_MS + g->times.join_ms;
}

static bool extend(struct fenced_gather *g)
{
	const uint32_t long_ms = g->times.token_ms + g->times.consensus_ms;

	if (!g->extended_until_ms) {
		g->was_derived = !cman_knet_number(g->knet, CONSENSUS_KEY);
		if (!set_number(g->knet, CMAN_SAVED_CONSENSUS_KEY, g->times.consensus_ms))
			return false;
	}
	prolong(g);
	/* Each change makes corosync lock and configure knet. */
	return cman_knet_number(g->knet, CONSENSUS_KEY) == long_ms || set_number(g->knet, CONSENSUS_KEY, long_ms);
}

void fenced_gather_tick(struct fenced_gather *g)
{
	uint64_t joins;

	if (!g->extended_until_ms)
		return;
	joins = cman_knet_number(g->knet, JOINS_KEY);
	if (joins != g->joins)
		prolong(g);
	else if (clu_clock_ms(CLOCK_MONOTONIC) >= g->extended_until_ms)
		restore(g);
	g->joins = joins;
}

bool fenced_gather_configure(struct fenced_gather *g)
{
	const struct cman_knet *k = g->knet;

	restore(g);
	g->times.token_ms = (uint32_t)cman_knet_number(k, "runtime.config.totem.token");
	g->times.consensus_ms = (uint32_t)cman_knet_number(k, "runtime.config.totem.consensus");
	g->times.hold_ms = (uint32_t)cman_knet_number(k, "runtime.config.totem.hold");
	g->times.join_ms = (uint32_t)cman_knet_number(k, "runtime.config.totem.join");
	g->can_force = mark(k);
	return g->times.token_ms != 0;
}

static bool is_in_ring(const struct cman_knet *k, uint32_t nodeid)
{
	char key[64], status[16] = "";
	size_t len = sizeof(status) - 1;

	snprintf(key, sizeof(key), "runtime.members.%u.status", nodeid);
	return cmap_get(cman_knet_map(k, key), key, status, &len, NULL) == CS_OK && !strcmp(status, "joined");
}

/* false: a member has no counters, as under any transport but knet. */
static bool read_peers(const struct cman_knet *k, struct fdom_totem *ret)
{
	const uint64_t self = cman_knet_number(k, "runtime.votequorum.this_node_id");
	uint32_t nodes[CLU_MAX_NODES];

	for (unsigned i = 0, n_nodes = cman_knet_nodes(k, nodes); i < n_nodes; i++) {
		struct fdom_totem_peer p = { .nodeid = nodes[i] };
		struct cman_knet_link links[CMAN_MAX_LINKS];

		if (p.nodeid == self || !is_in_ring(k, p.nodeid))
			continue;
		for (unsigned l = 0, n_links = cman_knet_links(k, p.nodeid, links); l < n_links; l++) {
			p.packets += cman_knet_counter(k, p.nodeid, links[l].number, "rx_total_packets");
			p.messages += cman_knet_counter(k, p.nodeid, links[l].number, "rx_data_packets");
		}
		if (!p.packets)
			return false;
		ret->peers[ret->n_peers++] = p;
	}
	return true;
}

static void read_state(const struct cman_knet *k, struct fdom_totem *ret)
{
	ret->tokens = cman_knet_number(k, FENCED_TOKENS_KEY);
	ret->joins = cman_knet_number(k, JOINS_KEY);
	ret->at_ms = clu_clock_ms(CLOCK_MONOTONIC);
	ret->epoch = cman_knet_number(k, "stats.srp.commit_entered");
	ret->epoch += cman_knet_number(k, "stats.srp.gather_entered");
}

static bool force(const struct cman_knet *k, const struct fdom_totem_order *order, struct fdom_totem *now)
{
	const char *key = CMAN_GATHER_GUARDED_KEY;

	for (unsigned i = 0; i < TRIES && mark(k); i++) {
		read_state(k, now);
		if (now->at_ms >= order->until_ms || now->epoch != order->epoch ||
			(order->verb == FDOM_TOTEM_GATHER && now->joins != order->joins) ||
			cmap_set_string(cman_knet_map(k, key), key, "yes") != CS_OK)
			return false;
		if (cmap_delete(cman_knet_map(k, key), key) == CS_ERR_NOT_EXIST)
			return true;
	}
	return false;
}

void fenced_gather_obey(struct fenced_gather *g, const struct fdom_totem_order *order, struct fdom_totem *ret)
{
	const struct cman_knet *k = g->knet;

	*ret = (struct fdom_totem){ .id = order->id };
	if (!g->can_force || clu_clock_ms(CLOCK_MONOTONIC) >= order->until_ms || (order->verb == FDOM_TOTEM_EXTEND && !extend(g)))
		return;
	if (order->verb >= FDOM_TOTEM_GATHER) {
		ret->done = force(k, order, ret);
		return;
	}
	read_state(k, ret);
	ret->done = ret->epoch && (!order->wants_peers || read_peers(k, ret));
}
