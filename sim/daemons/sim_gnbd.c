/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_gnbd.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "gnbd.pb-c.h"
#include "recv_resume.h"
#include "sim_copies.h"
#include "sim_disk.h"
#include "sim_news.h"
#include "sim_shell.h"
#include "sim_trace.h"
#include "sim_types.h"

#define MS UINT64_C(1000)
#define FENCE_FILE "/var/lib/hawser/gnbd_serv.fenced"
#define SLOWEST_US (30000 * MS) /* of a write */
#define SETTLED_US (20000 * MS) /* by then fenced's group knows of a server, and a sound disk has stored its list */

/* One node at one server. */
struct import {
	uint64_t boot; /* of the node when it imported; 0: no import */
	struct recv_origin origin;
	uint64_t login; /* the id of the one under way */
	bool connected, refused;
	uint64_t lands_us; /* its last write */
	uint64_t ended_us; /* since when a fence has ended it; 0: none has */
};

struct server {
	struct import from[SIM_MAX_NODES + 1];
	bool admits;
	bool disk_failed; /* at some time, so its list may be old */
	uint8_t report[64]; /* the last one to fenced */
	size_t report_len;
	uint64_t report_id;
	uint64_t ring, in_ring_us; /* since when it, and its fenced, have been in that ring */
};

struct sim_gnbd {
	struct server at[SIM_MAX_NODES + 1];
};

/* ---- the daemon ---- */

static const char *read_file(struct sim_world *w, unsigned node, const char *path, struct clu_buf *ret)
{
	const void *data;
	size_t len;

	sim_disk_settle(w, node, path);
	data = sim_file_get(w, node, path, &len);
	if (data)
		clu_buf_append(ret, data, len);
	return clu_buf_text(ret);
}

static void *core_new(void *world, unsigned node)
{
	struct clu_buf fenced = CLU_BUF_INIT, history = CLU_BUF_INIT;
	struct gnbd_cfg cfg = { .fence_file = FENCE_FILE };
	void *core;

	cfg.fenced = read_file(world, node, FENCE_FILE, &fenced);
	cfg.history = read_file(world, node, FENCE_FILE GNBD_HISTORY_SUFFIX, &history);
	core = gnbd_core_new(&cfg);
	clu_buf_free(&fenced);
	clu_buf_free(&history);
	return core;
}

static const struct sim_daemon_type type = { &gnbd_ops, core_new, gnbd_core_free, false };

void sim_gnbd_setup(struct sim_world *w)
{
	w->gnbd = calloc(1, sizeof(*w->gnbd));
	if (!w->gnbd)
		abort();
	w->type[SIM_GNBD] = &type;
}

static void fire_said(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	ev.u.device = (struct clu_device){ .what = (uint32_t)e->value, .id = e->id, .data = e->data, .len = e->len };
	sim_deliver(w, e->node, SIM_GNBD, &ev);
}

static void say(struct sim_world *w, unsigned node, uint64_t at_us, enum gnbd_said what, uint64_t id, const void *data,
	size_t len)
{
	const uint64_t in_us = 50 + (at_us > w->now_us ? at_us - w->now_us : 0);
	struct sim_event *e = sim_for_daemon(w, in_us, fire_said, &w->node[node], SIM_GNBD, data, len);

	e->id = id;
	e->value = (int)what;
}

static void post_report(struct sim_world *w, unsigned node)
{
	struct server *s = &w->gnbd->at[node];

	if (s->report_len && w->node[node].d[SIM_FENCED].up)
		s->report_id = sim_news_post(w, &w->node[node], s->report, s->report_len);
}

/* ---- imports ---- */

static void log_in(struct sim_world *w, unsigned server, unsigned client)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	struct import *i = &w->gnbd->at[server].from[client];
	const size_t name = strlen(w->node[client].name) + 1;
	uint8_t bytes[512];
	char boot[24];

	snprintf(boot, sizeof(boot), "%" PRIu64, w->node[client].boot);
	q.verb = (char *)"login";
	q.version = GNBD_LOGIN_VERSION;
	q.boot = q.import = boot;
	memcpy(bytes, w->node[client].name, name);
	i->login = ++w->seq;
	say(w, server, 0, GNBD_SAID_ASKED, i->login, bytes, name + hawser__gnbd_request__pack(&q, bytes + name));
}

static void logged_in(struct sim_world *w, unsigned server, unsigned client, const Hawser__GnbdLogin *l)
{
	struct import *i = &w->gnbd->at[server].from[client];
	const struct recv_offer offer = {
		.origin = { .disk.attachment = "disk", .fenced_us = l->fenced_us, .since_us = l->now_us },
		.fenced = l->fenced,
		.exported = w->gnbd->at[server].admits && !i->refused,
	};

	if (i->boot != w->node[client].boot) { /* a new import */
		i->origin = offer.origin;
		i->ended_us = 0;
		i->boot = offer.exported && !offer.fenced ? w->node[client].boot : 0;
	}
	switch (i->boot ? recv_resume(&i->origin, &offer, false) : RECV_NOT_EXPORTED) {
	case RECV_RESUME:
		if (i->ended_us)
			sim_fail(w, "S8: the import of node %u at node %u goes on after it was fenced", client, server);
		i->connected = true;
		break;
	case RECV_FENCED:
		sim_trace(w, "n%u: its import of n%u fails for good", client, server);
		i->boot = 0;
		break;
	case RECV_NOT_EXPORTED:
	case RECV_OTHER_DISK:
	case RECV_CACHE_LOST:
	case RECV_FILE_CHANGED:
	case RECV_LOSS_ACCEPTED:
		break;
	}
}

/* A node that has lost its cluster writes on: it needs only power and the network for that. */
static void fire_imports(struct sim_world *w, struct sim_event *e)
{
	struct server *s = &w->gnbd->at[e->node];
	const struct sim_node *n = &w->node[e->node];
	const uint64_t ring = n->d[SIM_FENCED].in_group ? sim_ring_id(n) : 0;

	if (!ring || !s->ring)
		s->in_ring_us = w->now_us;
	s->ring = ring;
	s->disk_failed |= n->disk_state != SIM_DISK_WELL;
	for (unsigned c = 1; c <= w->n_nodes; c++) {
		struct import *i = &s->from[c];

		i->connected &= i->boot == w->node[c].boot;
		if (c == e->node || !w->node[c].power || w->node[c].hung || i->lands_us > w->now_us)
			continue;
		if (i->connected)
			i->lands_us = w->now_us + (!w->calm && sim_chance(w, 300) ? sim_rnd(w, SLOWEST_US) : MS);
		else if (!i->login && w->node[c].side == n->side)
			log_in(w, e->node, c);
	}
	(void)sim_for_daemon(w, 2000 * MS, fire_imports, &w->node[e->node], SIM_GNBD, NULL, 0);
}

/* ---- what the core asks for ---- */

static unsigned node_named(const struct sim_world *w, const char *name)
{
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (!strcmp(w->node[i].name, name))
			return i;
	return 0;
}

static void answer(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	Hawser__GnbdAnswer *m = hawser__gnbd_answer__unpack(NULL, a->u.device.len, a->u.device.data);

	for (unsigned c = 1; c <= w->n_nodes; c++) {
		if (w->gnbd->at[node].from[c].login != a->u.device.id)
			continue;
		w->gnbd->at[node].from[c].login = 0;
		if (m->login && w->node[c].power)
			logged_in(w, node, c, m->login);
	}
	hawser__gnbd_answer__free_unpacked(m, NULL);
}

/* The disk of a primary is its mirror. That holds every write while a standby that it waits for is down. */
static bool mirror_holds_writes(struct sim_world *w, unsigned node)
{
	if (!w->copies || w->copies->copy[node].strict || !sim_resource_active(w, node, SIM_STORE))
		return false;
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (w->copies->copy[node].standbys & SIM_BIT(i) && !sim_copy_runs(w, i))
			return true;
	return false;
}

static void fire_cut(struct sim_world *w, struct sim_event *e)
{
	if (mirror_holds_writes(w, e->node))
		sim_for_daemon(w, 500 * MS, fire_cut, &w->node[e->node], SIM_GNBD, NULL, 0)->id = e->id;
	else
		say(w, e->node, 0, GNBD_SAID_CUT, e->id, NULL, 0);
}

void sim_gnbd_act(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	struct server *s = &w->gnbd->at[node];
	const uint32_t what = a->u.device.what;
	struct import *i;

	if (what == GNBD_ASK_CUT || what == GNBD_ASK_SUSPEND) {
		i = &s->from[node_named(w, a->u.device.data)];
		/* A fence that the server has loaded from its disk is older than an import that it had let in. */
		if (what == GNBD_ASK_CUT && i->boot && !i->ended_us && s->admits)
			i->ended_us = w->now_us;
		i->refused = true;
		i->connected = false;
		i->login = 0;
		if (i->boot && mirror_holds_writes(w, node))
			sim_for_daemon(w, SLOWEST_US, fire_cut, &w->node[node], SIM_GNBD, NULL, 0)->id = a->u.device.id;
		else
			say(w, node, i->lands_us, GNBD_SAID_CUT, a->u.device.id, NULL, 0);
	} else if (what == GNBD_ASK_ALLOW) {
		s->from[node_named(w, a->u.device.data)].refused = false;
	} else if (what == GNBD_ASK_ADMIT) {
		s->admits = true;
	} else if (what == GNBD_ASK_TAKE) {
		say(w, node, 0, GNBD_SAID_TAKEN, a->u.device.id, NULL, 0);
	} else if (what == GNBD_ASK_ANSWER) {
		answer(w, node, a);
	} else if (what == GNBD_ASK_REPORT) {
		s->report_len = a->u.device.len;
		memcpy(s->report, a->u.device.data, s->report_len);
		post_report(w, node);
	}
}

/* ---- life ---- */

void sim_gnbd_daemon_started(struct sim_world *w, unsigned node, enum sim_daemon_kind k)
{
	struct sim_node *n = &w->node[node];

	if (!n->d[SIM_GNBD].up || (k != SIM_GNBD && k != SIM_FENCED))
		return;
	if (k == SIM_GNBD)
		(void)sim_for_daemon(w, 100 * MS, fire_imports, n, SIM_GNBD, NULL, 0);
	if (n->d[SIM_FENCED].up) {
		sim_news_subscribe(w, n, SIM_GNBD);
		post_report(w, node);
	}
}

void sim_gnbd_daemon_ended(struct sim_world *w, unsigned node, enum sim_daemon_kind k)
{
	struct sim_node *n = &w->node[node];
	struct server *s;

	if (!w->gnbd || (k != SIM_GNBD && k != SIM_FENCED))
		return;
	s = &w->gnbd->at[node];
	if (k == SIM_FENCED && n->d[SIM_GNBD].up)
		sim_tell_peer_gone(w, n, SIM_GNBD, 100, CLU_PEER_FENCED);
	if (k == SIM_GNBD) {
		sim_news_unsubscribe(w, n, k);
		sim_news_hang_up(w, n, s->report_id);
		s->admits = false;
		s->report_len = 0;
	}
	s->report_id = s->ring = 0;
	for (unsigned c = 1; k == SIM_GNBD && c <= w->n_nodes; c++) {
		struct import *i = &s->from[c];

		i->connected = i->refused = false;
		i->login = i->lands_us = 0;
		/* A fence that is not on the server's disk yet goes with the server. */
		if (i->ended_us && (w->now_us < i->ended_us + SETTLED_US || s->disk_failed))
			i->ended_us = 0;
	}
}

/* ---- S8 ---- */

void sim_gnbd_fencing_confirmed(struct sim_world *w, unsigned master, unsigned victim)
{
	for (unsigned n = 1; w->gnbd && n <= w->n_nodes; n++) {
		const struct server *s = &w->gnbd->at[n];

		if (n != victim && s->ring && w->node[n].ring == w->node[master].ring && s->report_id &&
			w->now_us > s->in_ring_us + SETTLED_US && s->from[victim].lands_us > w->now_us &&
			!sim_types_is_victim(w, master, n))
			sim_fail(w, "S8: node %u confirms the fencing of node %u, which still has a write at node %u", master,
				victim, n);
	}
}

void sim_gnbd_at_rest(struct sim_world *w)
{
	for (unsigned n = 1; w->gnbd && n <= w->n_nodes; n++)
		for (unsigned c = 1; c <= w->n_nodes; c++)
			if (!w->gnbd->at[n].admits || w->gnbd->at[n].from[c].refused)
				sim_fail(w, "S8: all is well, and gnbd_serv of node %u refuses node %u", n, c);
}
