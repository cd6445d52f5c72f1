/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_totem.h"

#include <stdlib.h>
#include <string.h>

#include "fenced_datagram.pb-c.h"
#include "fenced_options.h"
#include "fenced_totem.h"
#include "fenced_uplink.h"
#include "sim_ring_priv.h"
#include "sim_shell.h"

#define MS UINT64_C(1000)
#define OVERDUE_US (200 * MS)
#define LAG_US (400 * MS) /* how old the facts behind an order may be */
#define LOSS 60 /* per mille of the packets */

static const struct fdom_totem_times times = { .token_ms = 1000, .consensus_ms = 1200, .hold_ms = 180, .join_ms = 50 };

struct sim_totem {
	struct member {
		uint64_t life, incarnation; /* of its fenced */
		uint64_t ring, stalled_us; /* the stall that the rest is about */
		uint64_t tokens, joins, epoch, messages[SIM_MAX_NODES + 1];
		uint64_t token_us, join_us, extended_us, accused_us, silent_us[SIM_MAX_NODES + 1];
		bool overdue, gathers, forced;
		sim_nodes agreed;
	} of[SIM_MAX_NODES + 1];
};

static uint64_t clock_ms(const struct sim_node *n, uint64_t at_us)
{
	return at_us / MS + 1000 + n->mono_ms;
}

static void fire_device(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { (uint32_t)e->value, 1, 0, e->data, e->len } };

	sim_deliver(w, e->node, SIM_FENCED, &ev);
}

static void tell(struct sim_world *w, struct sim_node *n, uint64_t in_us, enum fdom_device what, const void *data, size_t len)
{
	if (n->d[SIM_FENCED].up)
		sim_for_daemon(w, 1 + in_us, fire_device, n, SIM_FENCED, data, len)->value = (int)what;
}

static bool is_connected(const struct sim_node *a, const struct sim_node *b)
{
	return a->side == b->side && a->deaf != b->id && b->deaf != a->id;
}

static bool hears(const struct sim_node *a, const struct sim_node *b)
{
	return b->corosync && !b->hung && a->ring == b->ring && is_connected(a, b);
}

/* ---- corosync by itself ---- */

static void gather(struct sim_world *w, unsigned node)
{
	struct member *m = &w->totem->of[node];

	m->gathers = true;
	m->epoch++;
	m->agreed = SIM_BIT(node);
	m->joins++;
	m->join_us = w->now_us;
}

static void send_join(struct sim_world *w, const struct sim_node *n)
{
	w->totem->of[n->id].joins++;
	w->totem->of[n->id].join_us = w->now_us + times.join_ms * MS;
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct member *to = &w->totem->of[i];

		if (i == n->id || !hears(n, &w->node[i]) || sim_chance(w, LOSS))
			continue;
		if (!to->gathers)
			gather(w, i);
		else
			to->agreed |= SIM_BIT(n->id);
		to->messages[n->id]++;
	}
}

static void greet_daemon(struct sim_world *w, struct sim_node *n, struct member *m)
{
	struct fdom_networks all = { .n = 2 };

	m->life = n->d[SIM_FENCED].life;
	m->overdue = false;
	for (unsigned i = 0; i < all.n; i++) {
		(void)fdom_address_read(i ? SIM_DEVICE_NETWORK "0" : SIM_CLIENT_NETWORK "0", &all.of[i]);
		all.of[i].address[3] = (uint8_t)n->id;
		all.of[i].prefix = 24;
		all.of[i].carrier = all.of[i].has_clients = true;
	}
	tell(w, n, 0, FDOM_DEVICE_CHANNEL, NULL, 0);
	tell(w, n, 0, FDOM_DEVICE_NETWORKS, &all, sizeof(all));
}

static void follow_ring(struct sim_world *w, const struct sim_node *n, struct member *m)
{
	if (n->ring->stalled && m->ring == n->ring->id && m->stalled_us == n->ring->stalled_us)
		return;
	m->ring = n->ring->id;
	m->stalled_us = n->ring->stalled_us;
	m->token_us = n->ring->stalled ? m->stalled_us : w->now_us;
	m->tokens++;
	m->epoch++;
	m->gathers = m->forced = false;
}

static void run_node(struct sim_world *w, struct sim_node *n, struct member *m)
{
	const struct fdom_overdue overdue = { clock_ms(n, m->token_us), times };

	if (n->d[SIM_FENCED].up && m->life != n->d[SIM_FENCED].life)
		greet_daemon(w, n, m);
	if (m->overdue != (w->now_us >= m->token_us + OVERDUE_US)) {
		m->overdue = !m->overdue;
		tell(w, n, 0, FDOM_DEVICE_OVERDUE, &overdue, m->overdue ? sizeof(overdue) : 0);
	}
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (!hears(n, &w->node[i]))
			m->silent_us[i] = w->now_us;
	if (!m->gathers && w->now_us >= m->token_us + times.token_ms * MS)
		gather(w, n->id);
	if (m->gathers && w->now_us >= m->join_us)
		send_join(w, n);
}

static void fire_tick(struct sim_world *w, struct sim_event *e)
{
	bool stalled = false;

	for (struct sim_node *n = &w->node[1]; n <= &w->node[w->n_nodes]; n++)
		if (n->ring)
			follow_ring(w, n, &w->totem->of[n->id]);
	for (struct sim_node *n = &w->node[1]; n <= &w->node[w->n_nodes]; n++) {
		if (!n->ring || !hears(n, n))
			continue;
		stalled |= n->ring->stalled;
		run_node(w, n, &w->totem->of[n->id]);
	}
	(void)sim_at(w, stalled ? 10 * MS : OVERDUE_US, fire_tick, 0, NULL, 0);
}

bool sim_run_totem(struct sim_world *w, const struct sim_fault *f)
{
	if (w->totem)
		return false;
	w->totem = calloc(1, sizeof(*w->totem));
	if (!w->totem)
		abort();
	fire_tick(w, NULL);
	return true;
}

/* ---- orders ---- */

static bool is_reported_dead(const struct sim_world *w, const struct sim_node *by, unsigned node)
{
	return w->node[node].ring != by->ring || !w->node[node].corosync ||
	       w->totem->of[node].accused_us + LAG_US >= by->ring->stalled_us;
}

static void check_patience(struct sim_world *w, const struct sim_node *n)
{
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (i != n->id && !is_reported_dead(w, n, i) &&
			(w->totem->of[i].extended_us < w->now_us || w->totem->of[n->id].extended_us < w->now_us))
			sim_fail(w, "early: node %u ends the wait for the token, and node %u loses that time", n->id, i);
}

static void exclude(struct sim_world *w, struct sim_node *n, struct member *m)
{
	const sim_nodes failed = n->ring->members & ~m->agreed;

	sim_trace(w, "n%u forces a ring", n->id);
	if (m->forced)
		sim_fail(w, "early: node %u forces a ring that has been forced", n->id);
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		if (failed & SIM_BIT(i) && !is_reported_dead(w, n, i))
			sim_fail(w, "early: node %u excludes node %u without evidence", n->id, i);
		if (!hears(n, &w->node[i]))
			continue;
		w->totem->of[i].forced = true;
		gather(w, i);
	}
	for (unsigned i = 1; !failed && i <= w->n_nodes; i++)
		if (n->ring->members & SIM_BIT(i) && m->silent_us[i] + LAG_US >= w->now_us)
			return;
	if (!failed)
		sim_fail(w, "early: node %u forces a ring in which every corosync answers", n->id);
	n->ring->gone |= failed;
	sim_ring_reform(w, 5 * MS);
}

static void fire_order(struct sim_world *w, struct sim_event *e)
{
	const struct fdom_totem_order *o = e->data;
	struct sim_node *n = &w->node[e->node];
	struct member *m = &w->totem->of[n->id];
	struct fdom_totem t = { .id = o->id, .at_ms = clock_ms(n, w->now_us) };

	if (!n->ring)
		return;
	follow_ring(w, n, m);
	t.epoch = m->epoch;
	t.joins = m->joins;
	t.tokens = m->tokens;
	t.done = t.at_ms < o->until_ms && (o->verb < FDOM_TOTEM_GATHER || o->epoch == t.epoch) &&
		 (o->verb != FDOM_TOTEM_GATHER || o->joins == t.joins);
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (i != n->id && n->ring->members & SIM_BIT(i))
			t.peers[t.n_peers++] = (struct fdom_totem_peer){ w->node[i].nodeid, m->messages[i], m->messages[i] };
	tell(w, n, 0, FDOM_DEVICE_TOTEM, &t, sizeof(t));
	if (t.done && o->verb == FDOM_TOTEM_EXTEND)
		m->extended_us = w->now_us + FDOM_EXTEND_MS * MS;
	if (!t.done || o->verb < FDOM_TOTEM_GATHER)
		return;
	/* corosync has one key for both steps. */
	if (m->gathers) {
		exclude(w, n, m);
		return;
	}
	check_patience(w, n);
	gather(w, n->id);
}

/* ---- datagrams and evidence ---- */

static void send_datagram(struct sim_world *w, struct sim_node *n, const struct clu_action *a)
{
	struct sim_node *to = &w->node[sim_node_index(w, (uint32_t)a->u.device.id)];
	struct fdom_network path, devices;
	const uint8_t *bytes = (const uint8_t *)a->u.device.data + sizeof(path);
	const size_t len = a->u.device.len - sizeof(path);
	Hawser__FdomDatagram *m = hawser__fdom_datagram__unpack(NULL, len, bytes);
	bool arrives = is_connected(n, to);

	if (!m)
		abort();
	w->totem->of[n->id].incarnation = m->incarnation;
	hawser__fdom_datagram__free_unpacked(m, NULL);
	memcpy(&path, a->u.device.data, sizeof(path));
	if (fdom_address_read(SIM_DEVICE_NETWORK "0", &devices) && !memcmp(path.address, devices.address, 3))
		arrives = n->pw.bmc != SIM_SWITCH_DEAD && to->pw.bmc != SIM_SWITCH_DEAD;
	if (!arrives || sim_chance(w, LOSS / 3))
		return;
	tell(w, to, sim_soon(w, to, 2 * MS), FDOM_DEVICE_DATAGRAM, bytes, len);
	if (sim_chance(w, LOSS))
		tell(w, to, sim_rnd(w, 5000 * MS), FDOM_DEVICE_DATAGRAM, bytes, len);
}

void sim_totem_act(struct sim_world *w, struct sim_node *n, const struct clu_action *a)
{
	if (a->u.device.what == FDOM_DEVICE_DATAGRAM)
		send_datagram(w, n, a);
	else
		(void)sim_for_daemon(w, MS, fire_order, n, SIM_FENCED, a->u.device.data, a->u.device.len);
}

const char *const sim_announcements[] = { "dump", "boot", "old", NULL };

static void accuse_until(struct sim_world *w, unsigned node, uint64_t until_us)
{
	if (w->totem->of[node].accused_us < until_us)
		w->totem->of[node].accused_us = until_us;
}

static void fire_announcement(struct sim_world *w, struct sim_event *e)
{
	if (e->id)
		accuse_until(w, (unsigned)e->id, w->now_us);
	e->value = FDOM_DEVICE_DATAGRAM;
	fire_device(w, e);
}

bool sim_run_announce(struct sim_world *w, const struct sim_fault *f)
{
	const bool old = !strcmp(sim_announcements[f->num[0]], "old");
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;
	uint8_t bytes[64];
	size_t len;

	if (!w->totem)
		return false;
	m.kind = HAWSER__FDOM_DATAGRAM__KIND__ANNOUNCE;
	m.from = w->node[f->node].nodeid;
	m.incarnation = w->totem->of[f->node].incarnation + old;
	m.cause = f->num[0] ? FDOM_CAUSE_BOOT : FDOM_CAUSE_DUMP;
	len = hawser__fdom_datagram__pack(&m, bytes);
	for (struct sim_node *n = &w->node[1]; n <= &w->node[w->n_nodes]; n++)
		if (n->d[SIM_FENCED].up)
			sim_for_daemon(w, MS, fire_announcement, n, SIM_FENCED, bytes, len)->id = old ? 0 : f->node;
	return true;
}

bool sim_run_false_off(struct sim_world *w, const struct sim_fault *f)
{
	if (!w->totem)
		return false;
	w->node[f->node].pw.false_off_us = w->now_us + f->num[0];
	accuse_until(w, f->node, w->now_us + f->num[0]);
	return true;
}
