/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The surroundings of dlmd: its device, its connections to other nodes, its start and end, and its faults. */
#include "sim_dlm.h"

#include <stdlib.h>
#include <string.h>

#include "sim_dlm_priv.h"
#include "sim_shell.h"

/* ---- the daemon ---- */

static void *core_new(void *world, unsigned node)
{
	struct dlm_options opt = { 0 };

	(void)world;
	(void)node;
	return dlm_new(&opt);
}

static void core_free(void *core)
{
	dlm_free(core);
}

const struct sim_daemon_type sim_dlm_type = { &dlm_ops, core_new, core_free, true };

void sim_dlm_setup(struct sim_world *w)
{
	w->dlm = calloc(1, sizeof(*w->dlm));
	if (!w->dlm)
		abort();
	w->dlm->history = sim_dlm_history_new();
	w->type[SIM_DLMD] = &sim_dlm_type;
}

void sim_dlm_free(struct sim_world *w)
{
	if (w->dlm)
		free(w->dlm->history);
	free(w->dlm);
	w->dlm = NULL;
}

struct sim_dlm_history *sim_dlm_history(const struct sim_world *w)
{
	return w->dlm->history;
}

/* ---- to the daemon ---- */

static void fire_said(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	ev.u.device = (struct clu_device){ .what = (uint32_t)e->value, .id = e->id, .data = e->data, .len = e->len };
	sim_deliver(w, e->node, SIM_DLMD, &ev);
}

void sim_dlm_say(struct sim_world *w, unsigned node, enum dlm_said what, uint64_t id, const void *data, size_t len)
{
	struct place *p = &w->dlm->at[node];
	uint64_t at_us = w->now_us + 5 + sim_rnd(w, 60);
	struct sim_event *e;

	if (!w->node[node].d[SIM_DLMD].up)
		return;
	at_us = at_us > p->last_us ? at_us : p->last_us + 1;
	p->last_us = at_us;
	e = sim_for_daemon(w, at_us - w->now_us, fire_said, &w->node[node], SIM_DLMD, data, len);
	e->id = id;
	e->value = (int)what;
}

/* ---- connections ---- */

static bool hear_each_other(const struct sim_world *w, unsigned a, unsigned b)
{
	return w->node[a].power && w->node[b].power && w->node[a].side == w->node[b].side && w->node[a].d[SIM_DLMD].up &&
	       w->node[b].d[SIM_DLMD].up;
}

static void fire_still_up(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	if (!w->dlm->link[e->node][e->value].up)
		return;
	ev.u.device = (struct clu_device){ .what = DLM_SAID_LINK, .id = w->node[e->value].nodeid, .result = 1 };
	sim_deliver(w, e->node, SIM_DLMD, &ev);
}

static void fire_link(struct sim_world *w, struct sim_event *e)
{
	unsigned to = (unsigned)e->value;
	struct link *l = &w->dlm->link[e->node][to];
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	if (!l->wanted || l->up)
		return;
	if (!hear_each_other(w, e->node, to) || (!w->calm && sim_chance(w, 200))) {
		sim_for_daemon(w, 250 * MS, fire_link, &w->node[e->node], SIM_DLMD, NULL, 0)->value = e->value;
		return;
	}
	l->up = true;
	l->no++;
	ev.u.device = (struct clu_device){ .what = DLM_SAID_LINK, .id = w->node[to].nodeid, .result = 1 };
	sim_deliver(w, e->node, SIM_DLMD, &ev);
}

static void fire_broken(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	ev.u.device = (struct clu_device){ .what = DLM_SAID_LINK, .id = w->node[e->value].nodeid, .result = 0 };
	sim_deliver(w, e->node, SIM_DLMD, &ev);
	sim_for_daemon(w, 250 * MS, fire_link, &w->node[e->node], SIM_DLMD, NULL, 0)->value = e->value;
}

/* What is under way is lost; the sender notices by and by. */
static void break_link(struct sim_world *w, unsigned from, unsigned to)
{
	struct link *l = &w->dlm->link[from][to];

	if (!l->up)
		return;
	l->up = false;
	l->no++;
	if (w->node[from].d[SIM_DLMD].up)
		sim_for_daemon(w, 100 + sim_rnd(w, sim_chance(w, 500) ? 5000 * MS : 2 * MS), fire_broken, &w->node[from],
			SIM_DLMD, NULL, 0)
			->value = (int)to;
}

static void fire_peer(struct sim_world *w, struct sim_event *e)
{
	unsigned from = (unsigned)e->value;
	struct link *l = &w->dlm->link[from][e->node];
	struct clu_event ev = { .type = CLU_EV_DEVICE };

	if (e->id != l->no)
		return;
	if (!hear_each_other(w, from, e->node)) {
		break_link(w, from, e->node);
		return;
	}
	ev.u.device =
		(struct clu_device){ .what = DLM_SAID_PEER, .id = w->node[from].nodeid, .data = e->data, .len = e->len };
	sim_deliver(w, e->node, SIM_DLMD, &ev);
}

static void to_peer(struct sim_world *w, unsigned from, const struct clu_action *a)
{
	unsigned to = sim_node_index(w, (uint32_t)a->u.device.id);
	struct link *l = &w->dlm->link[from][to];
	uint64_t at_us = w->now_us + 30 + sim_soon(w, &w->node[to], 300);
	struct sim_event *e;

	if (!l->up)
		return;
	if (!w->calm && sim_chance(w, 1)) {
		break_link(w, from, to);
		return;
	}
	/* Some take longer than a change of the members does. */
	if (!w->calm && sim_chance(w, 10))
		at_us += sim_rnd(w, 20 * MS);
	at_us = at_us > l->last_us ? at_us : l->last_us + 1;
	l->last_us = at_us;
	e = sim_for_daemon(w, at_us - w->now_us, fire_peer, &w->node[to], SIM_DLMD, a->u.device.data, a->u.device.len);
	e->id = l->no;
	e->value = (int)from;
}

static void peers(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	sim_nodes wanted = 0;
	uint32_t id;

	for (size_t at = 0; at < a->u.device.len; at += sizeof(id)) {
		memcpy(&id, (const char *)a->u.device.data + at, sizeof(id));
		wanted |= SIM_BIT(sim_node_index(w, id));
	}
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct link *l = &w->dlm->link[node][i];
		bool was = l->wanted;

		l->wanted = (wanted & SIM_BIT(i)) != 0;
		if (l->wanted && !was)
			sim_for_daemon(w, 500 + sim_rnd(w, 300 * MS), fire_link, &w->node[node], SIM_DLMD, NULL, 0)->value =
				(int)i;
		else if (l->wanted && l->up)
			sim_for_daemon(w, 1, fire_still_up, &w->node[node], SIM_DLMD, NULL, 0)->value = (int)i;
		if (!l->wanted) {
			l->up = false;
			l->no++;
		}
	}
}

/* ---- from the daemon ---- */

void sim_dlm_act(struct sim_world *w, unsigned node, const struct clu_action *a)
{
	struct place *p = &w->dlm->at[node];
	uint64_t at_us = w->now_us + 5 + sim_rnd(w, 60);
	struct sim_event *e;

	if (a->u.device.what == DLM_ASK_PEER) {
		to_peer(w, node, a);
		return;
	}
	if (a->u.device.what == DLM_ASK_PEERS) {
		peers(w, node, a);
		return;
	}
	if (a->u.device.what == DLM_ASK_USED) {
		p->used = a->u.device.id != 0;
		p->idle = false;
		return;
	}
	if (a->u.device.what == DLM_ASK_IDLE)
		p->idle = a->u.device.id != 0;
	if (a->u.device.what != DLM_ASK_ANSWER && a->u.device.what != DLM_ASK_CALLBACKS)
		return;
	if (a->u.device.what == DLM_ASK_CALLBACKS)
		sim_promise_s4_quorum_first(w, node, a->u.device.data, a->u.device.len);
	at_us = at_us > p->back_us ? at_us : p->back_us + 1;
	p->back_us = at_us;
	e = sim_at(w, at_us - w->now_us, sim_dlm_fire_callbacks, node, a->u.device.data, a->u.device.len);
	e->boot = w->node[node].boot;
	e->id = a->u.device.id;
	e->value = (int)a->u.device.what;
}

/* ---- life ---- */

bool sim_dlm_is_used(const struct sim_world *w, unsigned node)
{
	return w->dlm && w->dlm->at[node].used && !w->dlm->at[node].idle;
}

bool sim_dlm_may_start(const struct sim_world *w, unsigned node)
{
	return !w->dlm || w->dlm->at[node].left != w->node[node].boot;
}

void sim_dlm_started(struct sim_world *w, unsigned node)
{
	struct place *p = &w->dlm->at[node];

	for (unsigned i = 1; i <= w->n_nodes; i++) {
		w->dlm->link[node][i] = (struct link){ .no = w->dlm->link[node][i].no + 1 };
		break_link(w, i, node);
	}
	*p = (struct place){ .boot = w->node[node].boot };
	sim_dlm_programs_start(w, node);
}

static void fire_reset(struct sim_world *w, struct sim_event *e)
{
	if (w->dlm->at[e->node].left == w->node[e->node].boot)
		sim_node_reset(w, e->node);
}

void sim_dlm_ended(struct sim_world *w, unsigned node)
{
	struct place *p = &w->dlm->at[node];
	struct sim_event *e;

	p->left = p->used ? w->node[node].boot : 0;
	if (!p->used)
		return;
	/* Who is left fences it. Where nobody is, an administrator finds a daemon that does not start. */
	e = sim_at(w, 100000 * MS, fire_reset, node, NULL, 0);
	e->boot = w->node[node].boot;
}

void sim_dlm_fenced(struct sim_world *w, unsigned node)
{
	if (w->dlm && w->dlm->at[node].boot != w->node[node].boot)
		w->dlm->at[node] = (struct place){ 0 };
}
