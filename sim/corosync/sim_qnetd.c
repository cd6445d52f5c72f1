/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_qnetd.h"

#include <stdlib.h>
#include <string.h>

#include "clu_conf.h"
#include "fenced_options.h"
#include "sim_quorum.h"
#include "sim_shell.h"

#define SECOND UINT64_C(1000000)
#define TICK_US (SECOND / 4)
#define DEAD_PEER_US (12 * SECOND) /* at most; a qnetd that restarts forgets its clients at once */
#define ECHO_US (8 * SECOND)
#define VOTE_TIMEOUT_US (10 * SECOND)
#define SYNC_US (30 * SECOND)

struct client {
	uint64_t cut_until_us;
	struct {
		bool open;
		uint64_t ends_us, ring;
		sim_nodes members;
	} server; /* what qnetd knows */
	bool open, cast;
	uint64_t ends_us, answered_ring;
	uint64_t waiting_ring, waiting_until_us;
	uint64_t told_life; /* the fenced that knows of the vote; 0: none */
};

struct sim_qnetd {
	struct client of[SIM_MAX_NODES + 1];
	sim_nodes winner;
};

static bool reaches(const struct sim_world *w, unsigned node)
{
	const struct sim_node *n = &w->node[node];

	return n->power && n->corosync && n->ring && !n->hung && (w->calm || w->qnetd->of[node].cut_until_us <= w->now_us);
}

static bool is_connected(const struct sim_world *w, unsigned node)
{
	return reaches(w, node) && w->qnetd->of[node].open && w->qnetd->of[node].server.open;
}

static void follow_connection(struct sim_world *w, unsigned node)
{
	struct client *c = &w->qnetd->of[node];

	if (reaches(w, node) && !c->open && !c->server.open)
		c->open = c->server.open = true;
	if (is_connected(w, node)) {
		c->server.ring = sim_ring_id(&w->node[node]);
		c->server.members = sim_ring_members(&w->node[node]);
		c->server.ends_us = w->now_us + sim_rnd(w, DEAD_PEER_US);
		c->ends_us = w->now_us + ECHO_US + sim_rnd(w, ECHO_US + VOTE_TIMEOUT_US - TICK_US);
		return;
	}
	if (w->now_us >= c->server.ends_us)
		c->server.open = false;
	if (w->now_us >= c->ends_us || reaches(w, node))
		c->open = c->cast = false;
}

/* The clients in the node's ring; -1: one of them has reported another ring. */
static int clients_with(const struct sim_world *w, const struct client *c)
{
	int clients = 0;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		if (!(c->server.members & SIM_BIT(i)) || !w->qnetd->of[i].server.open)
			continue;
		if (w->qnetd->of[i].server.ring != c->server.ring)
			return -1;
		clients++;
	}
	return clients;
}

/* Of two halves: more clients, then the last winner, then the lowest node. false: the reports do not agree yet. */
static bool elect(struct sim_world *w)
{
	sim_nodes winner = 0;
	int best = 0;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct client *c = &w->qnetd->of[i];
		const int clients = c->server.open ? clients_with(w, c) : 0;
		const int score = 2 * clients + !!(w->qnetd->winner & SIM_BIT(i));

		if (clients < 0)
			return false;
		if (clients && 2 * (unsigned)__builtin_popcountll(c->server.members) >= w->n_nodes && score > best) {
			best = score;
			winner = c->server.members;
		}
	}
	w->qnetd->winner = winner;
	return true;
}

/* Returns whether all those clients have acknowledged it. */
static bool send_votes(struct sim_world *w, bool vote)
{
	bool all = true;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct client *c = &w->qnetd->of[i];

		if (!c->server.open || !!(w->qnetd->winner & SIM_BIT(i)) != vote)
			continue;
		all = all && is_connected(w, i);
		if (is_connected(w, i)) {
			c->cast = vote;
			c->answered_ring = c->server.ring;
		}
	}
	return all;
}

static void end_wait(struct sim_world *w, uint64_t ring)
{
	sim_nodes members = 0;

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct client *c = &w->qnetd->of[i];

		if (c->waiting_ring == ring && c->open && c->answered_ring != ring && w->now_us < c->waiting_until_us)
			return;
	}
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct client *c = &w->qnetd->of[i];

		if (c->waiting_ring != ring)
			continue;
		c->waiting_ring = 0;
		c->cast = c->cast && c->answered_ring == ring;
		w->node[i].device_votes = c->cast;
		members |= sim_ring_id(&w->node[i]) == ring ? SIM_BIT(i) : 0;
	}
	sim_quorum_decided(w, members);
}

static void fire_vote(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = FDOM_DEVICE_ARBITER } };

	ev.u.device.id = w->qnetd->of[e->node].cast;
	sim_deliver(w, e->node, SIM_FENCED, &ev);
}

static void tell_node(struct sim_world *w, unsigned node)
{
	struct client *c = &w->qnetd->of[node];
	struct sim_node *n = &w->node[node];
	uint64_t life;

	if (c->waiting_ring)
		end_wait(w, c->waiting_ring);
	else
		sim_quorum_device(w, node, c->cast);
	life = c->cast ? n->d[SIM_FENCED].life : 0;
	if (life != c->told_life && n->d[SIM_FENCED].up)
		(void)sim_for_daemon(w, 1 + sim_rnd(w, 2 * SECOND), fire_vote, n, SIM_FENCED, NULL, 0);
	c->told_life = life;
}

static void fire_tick(struct sim_world *w, struct sim_event *e)
{
	for (unsigned i = 1; i <= w->n_nodes; i++)
		follow_connection(w, i);
	if (elect(w) && send_votes(w, false))
		(void)send_votes(w, true);
	for (unsigned i = 1; i <= w->n_nodes; i++)
		tell_node(w, i);
	(void)sim_at(w, TICK_US, fire_tick, 0, NULL, 0);
}

void sim_qnetd_setup(struct sim_world *w)
{
	const struct clu_node *qdevice = clu_node_child(clu_conf_root(w->conf), "qdevice");
	const char *algorithm = clu_node_attr(qdevice, "algorithm");

	if (!qdevice || (algorithm && strcmp(algorithm, "ffsplit") != 0))
		return;
	w->qnetd = calloc(1, sizeof(*w->qnetd));
	if (!w->qnetd)
		abort();
	w->quorum.expected = w->n_nodes + 1;
	w->quorum.alone = true;
	(void)sim_at(w, TICK_US, fire_tick, 0, NULL, 0);
}

void sim_qnetd_node_up(struct sim_world *w, unsigned node)
{
	if (!w->qnetd)
		return;
	w->qnetd->of[node].open = w->qnetd->of[node].cast = false;
	w->node[node].device_votes = 0;
}

bool sim_qnetd_ring(struct sim_world *w, sim_nodes members)
{
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		if (!(members & SIM_BIT(i)))
			continue;
		w->qnetd->of[i].waiting_ring = sim_ring_id(&w->node[i]);
		w->qnetd->of[i].waiting_until_us = w->now_us + SYNC_US;
	}
	return true;
}

bool sim_run_qnetd_cut(struct sim_world *w, const struct sim_fault *f)
{
	if (!w->qnetd)
		return false;
	sim_trace(w, "n%u does not reach qnetd for %llu ms", f->node, (unsigned long long)f->num[0] / 1000);
	w->qnetd->of[f->node].cut_until_us = w->now_us + f->num[0];
	return true;
}
