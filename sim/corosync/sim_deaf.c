/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_deaf.h"

#include "cmand_deaf.h"
#include "sim_net.h"
#include "clu_fence_lease.h"

#define MS 1000u
#define SECOND_US (1000u * MS)
#define RING_US (1200u * MS) /* until the next ring forms in vain */
#define LONGEST_US (60u * SECOND_US)

static bool is_heard(const struct sim_node *n)
{
	return n->power && n->corosync && !n->hung;
}

static bool is_cut(const struct sim_world *w, unsigned a, unsigned b)
{
	return (w->node[a].deaf == b && sim_net_is_alone(&w->node[a])) || (w->node[b].deaf == a && sim_net_is_alone(&w->node[b]));
}

/* Whom a link reaches: who is left out of the ring for the sake of one hears all others. */
static bool hears(const struct sim_world *w, unsigned a, unsigned b)
{
	const struct sim_node *x = &w->node[a], *y = &w->node[b];

	if (!is_heard(x) || !is_heard(y) || is_cut(w, a, b))
		return false;
	return x->side == y->side || (x->deaf && sim_net_is_alone(x) && !y->side) || (y->deaf && sim_net_is_alone(y) && !x->side);
}

/* This one, which is alone, makes those of `mask` form their ring anew: one of them hears it, and one does not. */
static bool disturbs(const struct sim_world *w, unsigned node, sim_nodes mask)
{
	bool heard = false;

	if (!w->node[node].deaf || !is_heard(&w->node[node]) || !sim_net_is_alone(&w->node[node]) ||
		!(mask & SIM_BIT(w->node[node].deaf)))
		return false;
	for (unsigned i = 1; i <= w->n_nodes; i++)
		heard = heard || (i != node && mask & SIM_BIT(i) && hears(w, i, node));
	return heard;
}

bool sim_deaf_disturbs(const struct sim_world *w, sim_nodes mask)
{
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (!(mask & SIM_BIT(i)) && disturbs(w, i, mask))
			return true;
	return false;
}

bool sim_deaf_is_out(const struct sim_world *w, unsigned node)
{
	return !w->calm && w->node[node].deaf && sim_net_is_alone(&w->node[node]);
}

bool sim_deaf_is_left_out(const struct sim_world *w, unsigned node)
{
	struct cmand_hears h = { .self = w->node[node].nodeid };

	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (i != node)
			h.node[h.n++] = (struct cmand_hears_node){ w->node[i].nodeid, hears(w, node, i),
				is_heard(&w->node[i]) && w->node[i].side == w->node[node].side };
	return cmand_deaf_is_left_out(&h);
}

/*
 * cman: of two nodes that do not hear each other one is cut off within a minute. If the one that is left out has quorum
 * alone, the others are the minority: it stays, and fences them.
 */
static void check(struct sim_world *w, unsigned node)
{
	struct sim_node *n = &w->node[node];
	sim_nodes others = 0;

	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (is_heard(&w->node[i]) && !w->node[i].side)
			others |= SIM_BIT(i);
	/* A cmand that hangs, or is being started again, sees nothing. */
	if (!disturbs(w, node, others) || n->counted_quorate || (w->cmand && (!n->d[SIM_CMAND].up || n->d[SIM_CMAND].hung)))
		n->disturbs_since = w->now_us;
	if (w->now_us - n->disturbs_since > LONGEST_US)
		sim_fail(w, "cman: for a minute no ring was finished, since node %u and node %u do not hear each other", node,
			n->deaf);
}

/* Until cmand takes the node out. */
static uint64_t patience_us(const struct sim_world *w)
{
	return fence_lease_is_used(w->conf) ? w->detect_us + 2 * RING_US : CMAND_DEAF_MS * (uint64_t)MS;
}

static void fire_second(struct sim_world *w, struct sim_event *e)
{
	struct sim_node *n = &w->node[e->node];

	if (!n->deaf || !sim_net_is_alone(n) || n->deaf_no != e->id)
		return;
	if (w->now_us >= n->deaf_until || w->calm) {
		n->deaf = 0;
		sim_net_join_again(w, e->node);
		return;
	}
	check(w, e->node);
	/* A history without cmand has its work done. */
	if (!w->cmand && w->now_us - n->disturbs_since > patience_us(w))
		sim_corosync_dies(w, e->node);
	if (is_heard(n)) {
		sim_ring_renew(w, e->node);
		sim_ring_reform(w, 1);
	}
	sim_at(w, RING_US, fire_second, e->node, NULL, 0)->id = e->id;
}

bool sim_run_deaf_pair(struct sim_world *w, const struct sim_fault *f)
{
	struct sim_node *n = &w->node[f->node];

	if (f->node == f->node2 || !f->node2 || w->n_nodes < 3 || n->side || w->node[f->node2].side)
		return false;
	for (unsigned i = 1; i <= w->n_nodes; i++)
		if (w->node[i].deaf && sim_net_is_alone(&w->node[i]))
			return false;
	sim_trace(w, "n%u and n%u do not hear each other for %llu ms", f->node, f->node2, (unsigned long long)f->num[1] / MS);
	sim_net_part(w, f->node);
	n->deaf = f->node2;
	n->deaf_until = w->now_us + f->num[1];
	n->deaf_no = ++w->seq;
	n->disturbs_since = w->now_us;
	sim_at(w, w->detect_us + RING_US, fire_second, f->node, NULL, 0)->id = n->deaf_no;
	return true;
}
