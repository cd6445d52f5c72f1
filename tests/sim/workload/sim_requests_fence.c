/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "fenced.pb-c.h"
#include "sim_clients.h"
#include "sim_conf.h"
#include "sim_requests.h"
#include "sim_types.h"

const char *const sim_fence_tool_verbs[] = { "info", "join", "leave", NULL };

enum { INFO, JOIN, LEAVE };

void sim_draw_fence_tool(struct sim_draw *d, struct sim_fault *f)
{
	f->num[0] = sim_dice_chance(&d->dice, 400) ? INFO : sim_dice_chance(&d->dice, 600) ? JOIN : LEAVE;
}

bool sim_run_fence_tool(struct sim_world *w, const struct sim_fault *f)
{
	if (!w->node[f->node].d[SIM_FENCED].up)
		return false;
	sim_client_may_die(w, f->node, SIM_FENCED, sim_ask_fenced(w, f->node, sim_fence_tool_verbs[f->num[0]], 0));
	/* A join may be refused, so the administrator looks after the node when faults are over, whatever he did since. */
	w->node[f->node].left_domain = w->node[f->node].left_domain || f->num[0] == LEAVE;
	return true;
}

static void fire_ack_ghost(struct sim_world *w, struct sim_event *e)
{
	if (w->node[e->node].d[SIM_FENCED].up)
		(void)sim_ask_fenced_about(w, e->node, "ack", SIM_CONF_GHOST, "");
}

void sim_calm_fence_tool(struct sim_world *w)
{
	for (unsigned i = 1; i <= w->n_nodes && w->ghost; i++) {
		(void)sim_at(w, 120000000, fire_ack_ghost, i, NULL, 0);
		(void)sim_at(w, 300000000, fire_ack_ghost, i, NULL, 0);
	}
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (w->node[i].left_domain) {
			w->node[i].left_domain = false;
			sim_join_domain(w, i);
		}
}

void sim_draw_about_node(struct sim_draw *d, struct sim_fault *f)
{
	f->node2 = 1 + (unsigned)sim_dice_below(&d->dice, d->n_nodes);
	/* By name or by number. */
	f->num[0] = sim_dice_below(&d->dice, 2);
}

static bool about(struct sim_world *w, const struct sim_fault *f, const char *verb)
{
	if (!w->node[f->node].d[SIM_FENCED].up || !f->node2)
		return false;
	sim_client_may_die(w, f->node, SIM_FENCED, sim_ask_fenced_about(w, f->node, verb, f->num[0] ? 0 : w->node[f->node2].nodeid,
		f->num[0] ? w->node[f->node2].name : ""));
	return true;
}

bool sim_run_fence_node(struct sim_world *w, const struct sim_fault *f)
{
	if (!w->node[f->node].d[SIM_FENCED].up || !f->node2 || f->node2 == f->node)
		return false;
	sim_trace(w, "n%u fence_node n%u", f->node, f->node2);
	sim_node_crash(w, f->node2);
	sim_check_acked(w, f->node2);
	return about(w, f, "external");
}

/* The node is healthy, and can hear what is said of it. */
static bool listens(const struct sim_world *w, const struct sim_node *n)
{
	const struct sim_daemon *d = &n->d[SIM_FENCED];

	return d->up && !d->hung && !n->hung && !n->leaving && sim_ring_stands(n) && n->slow_until <= w->now_us &&
		n->refused_until <= w->now_us && sim_types_is_settled_member(w, n->id);
}

static void fire_outlived(struct sim_world *w, struct sim_event *e)
{
	const struct sim_node *n = &w->node[e->node];

	if (n->boot == e->id && sim_types_is_declared_fenced(w, e->node))
		sim_fail(w, "S2: node %u is called fenced, and it is still a member", e->node);
}

/*
 * fence_node switches an outlet on which nothing hangs. A node that does not hear of it is outside of every promise, so
 * the fault needs a quiet moment: sim_fault_run() keeps the next faults away.
 */
bool sim_run_wrong_outlet(struct sim_world *w, const struct sim_fault *f)
{
	const struct sim_node *by = &w->node[f->node], *n = &w->node[f->node2];

	if (!f->node2 || by == n || by->ring != n->ring || !listens(w, by) || !listens(w, n))
		return false;
	sim_trace(w, "n%u fence_node n%u switches the wrong outlet", f->node, f->node2);
	w->quiet_until_us = w->now_us + 1000000;
	sim_at(w, 900000, fire_outlived, f->node2, NULL, 0)->id = n->boot;
	return about(w, f, "external");
}

bool sim_run_fence_ack(struct sim_world *w, const struct sim_fault *f)
{
	if (!f->node2 || (w->node[f->node2].power && !f->num[1]) || !about(w, f, "ack"))
		return false;
	sim_check_acked(w, f->node2);
	return true;
}

bool sim_run_fence_ask(struct sim_world *w, const struct sim_fault *f)
{
	return about(w, f, "victim");
}
