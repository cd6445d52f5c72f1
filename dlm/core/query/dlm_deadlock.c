/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Who waits in a circle. Transactions are the nodes of a graph; one waits for another if a lock of it is blocked by a
 * lock of the other, or stands behind it in a queue. Whoever waits for nobody will go on by itself, and frees those who
 * wait for it only; what is left then waits for ever, and one blocked request after the other is given up until nothing
 * is left.
 */
#include <stdlib.h>
#include <string.h>

#include "dlm_query.h"

struct transaction {
	uint64_t xid;
	uint32_t node, pid; /* where there is no xid */
	struct dlm_victim blocked; /* one of its requests that waits; id 0: none */
	bool free;
};

struct graph {
	struct transaction *t;
	unsigned n, size;
	uint32_t *edge; /* pairs: who waits, for whom */
	unsigned n_edges, size_edges;
	bool failed;
};

static unsigned transaction(struct graph *g, const Hawser__DlmLockInfo *l)
{
	struct transaction *more;

	for (unsigned i = 0; i < g->n; i++)
		if (l->xid ? g->t[i].xid == l->xid : !g->t[i].xid && g->t[i].node == l->node && g->t[i].pid == l->pid)
			return i;
	if (g->n == g->size) {
		g->size = g->size ? g->size * 2 : 64;
		more = realloc(g->t, g->size * sizeof(*more));
		if (!more) {
			g->failed = true;
			return 0;
		}
		g->t = more;
	}
	g->t[g->n] = (struct transaction){ .xid = l->xid, .node = l->node, .pid = l->pid };
	return g->n++;
}

static void waits_for(struct graph *g, const Hawser__DlmLockInfo *who, const Hawser__DlmLockInfo *whom)
{
	unsigned a = transaction(g, who), b = transaction(g, whom);
	uint32_t *more;

	if (g->failed || a == b)
		return;
	if (g->n_edges == g->size_edges) {
		g->size_edges = g->size_edges ? g->size_edges * 2 : 128;
		more = realloc(g->edge, g->size_edges * 2 * sizeof(*more));
		if (!more) {
			g->failed = true;
			return;
		}
		g->edge = more;
	}
	g->edge[2 * g->n_edges] = a;
	g->edge[2 * g->n_edges + 1] = b;
	g->n_edges++;
	g->t[a].blocked = (struct dlm_victim){ who->node, who->id };
}

/* `o` stands in the queue before `l`, or holds something: what l asks for cannot be had while that is so. */
static bool is_in_the_way(const Hawser__DlmLockInfo *o, size_t at_o, const Hawser__DlmLockInfo *l, size_t at_l)
{
	if (!dlm_compatible(o->granted, l->asked))
		return true;
	return l->queue == DLM_WAITING && (o->queue == DLM_CONVERT || (o->queue == DLM_WAITING && at_o < at_l));
}

static void add_resource(struct graph *g, const Hawser__DlmResourceInfo *r)
{
	for (size_t i = 0; i < r->n_locks; i++)
		for (size_t k = 0; k < r->n_locks && (r->locks[i]->queue == DLM_CONVERT || r->locks[i]->queue == DLM_WAITING);
			k++)
			if (i != k && is_in_the_way(r->locks[k], k, r->locks[i], i))
				waits_for(g, r->locks[i], r->locks[k]);
}

/* true while somebody is left. */
static bool reduce(struct graph *g)
{
	bool again = true, left = false;

	while (again) {
		again = false;
		for (unsigned i = 0; i < g->n; i++) {
			bool waits = false;

			for (unsigned e = 0; e < g->n_edges && !g->t[i].free; e++)
				waits = waits || (g->edge[2 * e] == i && !g->t[g->edge[2 * e + 1]].free);
			if (!g->t[i].free && !waits)
				g->t[i].free = again = true;
		}
	}
	for (unsigned i = 0; i < g->n; i++)
		left = left || !g->t[i].free;
	return left;
}

/* Is it part of a circle, and not only behind one? */
static bool in_circle(const struct graph *g, unsigned start)
{
	bool *seen = calloc(g->n, sizeof(*seen)), again = true, found = false;

	if (!seen)
		return true;
	for (unsigned e = 0; e < g->n_edges; e++)
		if (g->edge[2 * e] == start && !g->t[g->edge[2 * e + 1]].free)
			seen[g->edge[2 * e + 1]] = true;
	while (again && !found) {
		again = false;
		for (unsigned e = 0; e < g->n_edges; e++) {
			uint32_t to = g->edge[2 * e + 1];

			if (seen[g->edge[2 * e]] && !seen[to] && !g->t[to].free)
				seen[to] = again = true;
		}
		found = seen[start];
	}
	free(seen);
	return found;
}

unsigned dlm_deadlock_find(Hawser__DlmReport *const *reports, unsigned n_reports, struct dlm_victim *ret, unsigned max)
{
	struct graph g = { 0 };
	unsigned n = 0;

	for (unsigned i = 0; i < n_reports; i++)
		for (size_t k = 0; k < reports[i]->n_resources; k++)
			add_resource(&g, reports[i]->resources[k]);
	while (!g.failed && n < max && reduce(&g)) {
		unsigned i = 0;

		while (i < g.n && (g.t[i].free || !g.t[i].blocked.id || !in_circle(&g, i)))
			i++;
		if (i == g.n)
			break;
		ret[n++] = g.t[i].blocked;
		/* Without that request it goes on, and ends what others wait for. */
		g.t[i].free = true;
	}
	free(g.t);
	free(g.edge);
	return n;
}
