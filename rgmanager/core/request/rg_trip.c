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

static void add_stage(const struct rg *rg, const struct rg_move *m, const char *name, const char *why, int64_t after_ms,
	struct clu_buf *ret)
{
	Hawser__RgStage g = HAWSER__RG_STAGE__INIT;
	uint32_t node = m->node ? m->node : m->from_node;

	g.stage = (char *)name;
	g.after_ms = after_ms > 0 ? (uint64_t)after_ms : 0;
	g.node = (char *)(node ? rg_node_name(rg, node) : "");
	g.why = (char *)why;
	clu_pb_add(ret, CLU_PB_FIELD(rg_trip, stages), &g.base, NULL);
}

static void add_trip(const struct rg *rg, const struct trip *t, struct clu_buf *ret)
{
	const struct rg_move *first = t->move, *last = &t->move[t->n - 1];
	Hawser__RgTrip o = HAWSER__RG_TRIP__INIT;
	struct clu_buf stages = CLU_BUF_INIT;

	o.svc = (char *)t->s->name;
	o.when_us = first->when_us;
	o.silent_ms = first->silent_ms;
	o.from = (char *)(first->from_node ? rg_node_name(rg, first->from_node) : "");
	o.to = (char *)(last->node ? rg_node_name(rg, last->node) : "");
	o.state = (char *)rg_state_name(last->to);
	for (const struct rg_move *m = first; m <= last; m++) {
		int64_t after = m->when_ms - first->when_ms;

		add_stage(rg, m, stage_name(m), m->why, after, &stages);
		if (m->marked_ms && rg_move_is_loss(m))
			add_stage(rg, m, "fenced", "nothing runs there any more", after + m->marked_ms - 1, &stages);
		else if (m->marked_ms)
			add_stage(rg, m, "answered", "its first check went well", after + m->marked_ms - 1, &stages);
	}
	clu_pb_add(ret, CLU_PB_FIELD(rg_answer, history), &o.base, &stages);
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
	struct clu_buf trips = { .error = all ? 0 : -ENOMEM };
	unsigned n = all ? collect(of, only, all) : 0;

	for (unsigned i = n > RG_MAX_TRIPS ? n - RG_MAX_TRIPS : 0; i < n; i++)
		add_trip(of, &all[i], &trips);
	for (struct rg_svc **s = of->cluster.svcs; of->dry_run && s < of->cluster.svcs + of->cluster.n_svcs; s++)
		if ((*s)->deferred && !rg_frozen_user(&of->cluster, *s))
			clu_pb_add_text(&trips, CLU_PB_FIELD(rg_answer, changing), (*s)->name);
	a->all_changing = rg_has(&of->cluster, RG_F_ANSWERS);
	rg_reply_with(rg, client, a, &trips);
	free(all);
}

void rg_history(struct rg *rg, uint64_t client, const char *svc)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	const struct rg_svc *only = *svc ? rg_svc_find(&rg->cluster, svc) : NULL;

	if (!*svc || only)
		rg_history_reply(rg, rg, only, client, &a);
	else
		rg_reply_code(rg, client, RG_ENOSERVICE, RG_WHY_UNKNOWN_NAME);
}
