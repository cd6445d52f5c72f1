/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clustat --history: the moves of a service between two states of rest are one trip: a failover, a relocation, a start. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "rg_request_priv.h"

struct trip {
	const struct rg_svc *s;
	const struct rg_move *move;
	unsigned n;
};

/* The trip that begins with move i of the service. */
static struct trip trip_at(const struct rg_svc *s, unsigned i)
{
	struct trip t = { .s = s, .move = &s->local->moves[i], .n = 1 };

	while (i + t.n < s->local->n_moves && !rg_move_is_rest(&t.move[t.n - 1]))
		t.n++;
	return t;
}

static int by_begin(const void *a, const void *b)
{
	const struct trip *x = a, *y = b;

	if (x->move->when_ms != y->move->when_ms)
		return x->move->when_ms < y->move->when_ms ? -1 : 1;
	return strcmp(x->s->name, y->s->name);
}

static const char *stage_name(const struct rg_move *m)
{
	if (rg_move_is_wish(m))
		return "migrating";
	if (m->from == RG_STARTED && m->to == RG_STARTED)
		return "migrated";
	if (m->to == RG_STARTING)
		return "decided";
	if (m->to == RG_RECOVERING)
		return rg_move_is_loss(m) ? "lost" : "stopped";
	if (m->to == RG_RECOVERABLE)
		return m->from == RG_STARTING ? "start failed" : "check failed";
	return rg_state_name(m->to);
}

static Hawser__RgStage *add_stage(Hawser__RgTrip *o, Hawser__RgStage *room, const char *name, int64_t after_ms)
{
	Hawser__RgStage *g = &room[o->n_stages];

	hawser__rg_stage__init(g);
	g->stage = (char *)name;
	g->after_ms = after_ms > 0 ? (uint64_t)after_ms : 0;
	o->stages[o->n_stages++] = g;
	return g;
}

#define MAX_STAGES (2 * RG_MAX_MOVES)

static void fill_trip(const struct rg *rg, const struct trip *t, Hawser__RgTrip *o, Hawser__RgStage *room)
{
	const struct rg_move *first = t->move, *last = &t->move[t->n - 1];

	o->svc = (char *)t->s->name;
	o->when_us = first->when_us;
	o->silent_ms = first->silent_ms;
	o->from = (char *)(first->from_node ? rg_node_name(rg, first->from_node) : "");
	o->to = (char *)(last->node ? rg_node_name(rg, last->node) : "");
	o->state = (char *)rg_state_name(last->to);
	for (unsigned i = 0; i < t->n; i++) {
		const struct rg_move *m = &t->move[i];
		int64_t after = m->when_ms - first->when_ms;
		uint32_t node = m->node ? m->node : m->from_node;
		Hawser__RgStage *g = add_stage(o, room, stage_name(m), after);

		g->node = (char *)(node ? rg_node_name(rg, node) : "");
		g->why = (char *)m->why;
		if (!m->marked_ms)
			continue;
		g = add_stage(o, room, rg_move_is_loss(m) ? "fenced" : "answered", after + m->marked_ms - 1);
		g->node = (char *)(node ? rg_node_name(rg, node) : "");
		g->why = (char *)(rg_move_is_loss(m) ? "nothing runs there any more" : "its first check went well");
	}
}

/* The record drops its oldest moves one by one. What is left of that trip would read as another one, such as a restart. */
static unsigned first_whole_trip(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_local *l = s->local;
	enum rg_state from = l->n_moves && !rg->dry_run ? l->moves[0].from : RG_STARTED;
	bool is_cut = from == RG_STARTING || from == RG_STOPPING || from == RG_RECOVERABLE ||
		      (l->n_moves == RG_MAX_MOVES && (from == RG_RECOVERING || from == RG_STOPPED));

	return is_cut && trip_at(s, 0).n < l->n_moves ? trip_at(s, 0).n : 0;
}

/* All trips, or those of one service, oldest first. */
static unsigned collect(const struct rg *rg, const struct rg_svc *only, struct trip *ret)
{
	unsigned n = 0;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		for (unsigned k = first_whole_trip(rg, s); k < s->local->n_moves && (!only || s == only);) {
			ret[n] = trip_at(s, k);
			k += ret[n].n;
			n += !(ret[n].n == 1 && rg_move_is_wish(ret[n].move));
		}
	}
	qsort(ret, n, sizeof(*ret), by_begin);
	return n;
}

void rg_history_reply(struct rg *rg, const struct rg *of, const struct rg_svc *only, uint64_t client, Hawser__RgAnswer *a)
{
	struct trip *all = calloc((size_t)of->cluster.n_svcs * RG_MAX_MOVES + 1, sizeof(*all));
	Hawser__RgTrip *trips = calloc(RG_MAX_TRIPS, sizeof(*trips)), *list[RG_MAX_TRIPS];
	Hawser__RgStage *stages = calloc(RG_MAX_TRIPS * MAX_STAGES, sizeof(*stages));
	Hawser__RgStage **stage_list = calloc(RG_MAX_TRIPS * MAX_STAGES, sizeof(*stage_list));
	unsigned n = 0, first;

	if (all && trips && stages && stage_list)
		n = collect(of, only, all);
	else
		rg->error = -ENOMEM;
	first = n > RG_MAX_TRIPS ? n - RG_MAX_TRIPS : 0;
	for (unsigned i = first; i < n; i++) {
		unsigned at = (i - first) * MAX_STAGES;

		list[i - first] = &trips[i - first];
		hawser__rg_trip__init(list[i - first]);
		list[i - first]->stages = stage_list + at;
		fill_trip(of, &all[i], list[i - first], stages + at);
	}
	a->done = true;
	a->history = list;
	a->n_history = n - first;
	clu_out_reply_pb(rg->out, client, 0, &a->base);
	free(all);
	free(trips);
	free(stages);
	free(stage_list);
}

void rg_history(struct rg *rg, uint64_t client, const char *svc)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	const struct rg_svc *only = *svc ? rg_svc_find(&rg->cluster, svc) : NULL;

	if (!*svc || only) {
		rg_history_reply(rg, rg, only, client, &a);
		return;
	}
	a.done = true;
	a.code = RG_ENOSERVICE;
	a.why = (char *)"the cluster has no service of this name; clustat lists them";
	clu_out_reply_pb(rg->out, client, 0, &a.base);
}
