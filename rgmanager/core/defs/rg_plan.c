/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The order in which the resources of a tree are started, stopped and checked; windows; the tree as text. */
#include "rg_tree.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

int rg_inst_action(const struct rg_inst *i, const char *name)
{
	if (i->role && !strcmp(name, "recover"))
		return -1;
	if (i->role == RG_ROLE_PRIMARY && !strcmp(name, "start"))
		name = "promote";
	else if (i->role == RG_ROLE_PRIMARY && !strcmp(name, "stop"))
		name = "demote";
	for (unsigned k = 0; k < i->n_actions; k++)
		if (!strcmp(i->actions[k].name, name))
			return (int)k;
	return -1;
}

const char *rg_step_name(enum rg_step_kind kind)
{
	static const char *const names[] = {
		[RG_STEP_START] = "start", [RG_STEP_STOP] = "stop", [RG_STEP_CHECK] = "status", [RG_STEP_RECONFIG] = "reconfig",
		[RG_STEP_RECOVER] = "recover", [RG_STEP_MIGRATE] = "migrate", [RG_STEP_VALIDATE] = "validate-all",
	};

	return names[kind];
}

void rg_plan_add(struct rg_plan *p, struct rg_inst *i, enum rg_step_kind kind, const char *action)
{
	if (p->n == p->cap) {
		unsigned cap = p->cap ? p->cap * 2 : 4;
		struct rg_step *s = realloc(p->steps, cap * sizeof(*s));

		if (!s) {
			p->error = -ENOMEM;
			return;
		}
		p->steps = s;
		p->cap = cap;
	}
	p->steps[p->n++] = (struct rg_step){ .inst = i, .kind = kind, .action = action ? rg_inst_action(i, action) : -1 };
}

void rg_plan_free(struct rg_plan *p)
{
	free(p->steps);
	memset(p, 0, sizeof(*p));
}

typedef void visit_fn(struct rg_plan *p, struct rg_inst *i);

static unsigned level_of(const struct rg_inst *c, bool stop)
{
	const struct rg_meta_child *t = rg_meta_child(c->parent->meta, c->meta->type);

	return !t ? 0 : stop ? t->stop : t->start;
}

/*
 * Children of one type, backwards for a stop. NULL: those without a level for this direction. One with a start level alone is
 * stopped among these.
 */
static void visit_type(struct rg_plan *p, struct rg_inst *c, const char *type, bool stop, visit_fn *fn)
{
	if (!c)
		return;
	if (stop)
		visit_type(p, c->next, type, stop, fn);
	if (type ? !strcmp(c->meta->type, type) : !level_of(c, stop))
		fn(p, c);
	if (!stop)
		visit_type(p, c->next, type, stop, fn);
}

static void visit_levels(struct rg_plan *p, struct rg_inst *i, bool stop, visit_fn *fn)
{
	const struct rg_meta *m = i->meta;

	for (unsigned level = 1; level <= RG_MAX_LEVEL; level++)
		for (unsigned k = 0; k < m->n_children; k++)
			if ((stop ? m->children[k].stop : m->children[k].start) == level)
				visit_type(p, i->child, m->children[k].type, stop, fn);
}

static void add_starts(struct rg_plan *p, struct rg_inst *i)
{
	rg_plan_add(p, i, RG_STEP_START, "start");
	visit_levels(p, i, false, add_starts);
	visit_type(p, i->child, NULL, false, add_starts);
}

static void add_stops(struct rg_plan *p, struct rg_inst *i)
{
	visit_type(p, i->child, NULL, true, add_stops);
	visit_levels(p, i, true, add_stops);
	rg_plan_add(p, i, RG_STEP_STOP, "stop");
}

static int by_rank(const void *x, const void *y)
{
	const struct rg_step *a = x, *b = y;
	int later = (a->inst->rank > b->inst->rank) - (a->inst->rank < b->inst->rank);

	return a->kind == RG_STEP_STOP ? -later : later;
}

void rg_plan_sort(struct rg_plan *p, unsigned first)
{
	if (first < p->n && p->steps[first].inst->rank)
		qsort(p->steps + first, p->n - first, sizeof(*p->steps), by_rank);
}

static void add_sorted(struct rg_plan *p, struct rg_inst *i, visit_fn *add)
{
	unsigned first = p->n;

	add(p, i);
	rg_plan_sort(p, first);
}

void rg_plan_start(struct rg_plan *p, struct rg_inst *i)
{
	add_sorted(p, i, add_starts);
}

void rg_plan_stop(struct rg_plan *p, struct rg_inst *i)
{
	add_sorted(p, i, add_stops);
}

int rg_plan_rank(struct rg_inst *root)
{
	struct rg_plan by_level = { 0 };
	struct clu_res_place **order;
	int r;

	if (!root->child)
		return 0;
	add_starts(&by_level, root);
	order = by_level.error ? NULL : calloc(by_level.n, sizeof(*order));
	r = order ? 0 : -ENOMEM;
	for (unsigned k = 0; order && k < by_level.n; k++) {
		order[k] = by_level.steps[k].inst->place;
		order[k]->has_level = k && level_of(by_level.steps[k].inst, false);
	}
	/* The validator warns of a service that is too large to sort completely. */
	if (order && clu_res_order(order, by_level.n) != 0)
		for (unsigned k = 0; k < by_level.n; k++)
			((struct rg_inst *)order[k]->user)->rank = k + 1;
	free(order);
	rg_plan_free(&by_level);
	return r;
}

static void drop_oldest(struct rg_window *w)
{
	w->n--;
	memmove(w->stamp_ms, w->stamp_ms + 1, w->n * sizeof(w->stamp_ms[0]));
	memmove(w->events, w->events + 1, w->n * sizeof(w->events[0]));
}

bool rg_window_exceeded(struct rg_window *w, uint64_t now_ms)
{
	uint32_t events = 0;

	while (w->n && w->expire_s && now_ms - w->stamp_ms[0] >= (uint64_t)w->expire_s * 1000)
		drop_oldest(w);
	for (unsigned i = 0; i < w->n; i++)
		events += w->events[i];
	return w->max && events >= w->max;
}

void rg_window_add(struct rg_window *w, uint64_t now_ms)
{
	if (w->n && (uint32_t)w->events[w->n - 1] * RG_WINDOW_GROUPS < w->max) {
		w->events[w->n - 1]++;
		return;
	}
	if (w->n == RG_WINDOW_GROUPS)
		drop_oldest(w);
	w->stamp_ms[w->n] = now_ms;
	w->events[w->n++] = 1;
}

static void print_flags(const struct rg_inst *i, struct clu_buf *ret)
{
	const struct { bool on; const char *text; } flags[] = {
		{ i->need_stop, "NEEDSTOP" }, { i->need_start, "NEEDSTART" },
		{ i->independent != RG_DEPENDENT, "INDEPENDENT" }, { i->reconfig, "RECONFIG" },
		{ i->enforce_timeouts, "ENFORCE-TIMEOUTS" }, { i->independent == RG_NON_CRITICAL, "NON-CRITICAL" },
	};
	bool any = false;

	for (unsigned k = 0; k < sizeof(flags) / sizeof(flags[0]); k++) {
		if (!flags[k].on)
			continue;
		clu_buf_printf(ret, "%s%s", any ? " " : " [ ", flags[k].text);
		any = true;
	}
	if (any)
		clu_buf_str(ret, " ]");
}

static void print_inst(const struct rg_inst *i, unsigned depth, struct clu_buf *ret)
{
	int pad = (int)depth * 2;

	clu_buf_printf(ret, "%*s%s", pad, "", i->meta->type);
	print_flags(i, ret);
	clu_buf_printf(ret, " (S%d) {\n", i->state);
	for (unsigned k = 0; k < i->meta->n_params; k++)
		if (i->values[k].value || i->meta->params[k].inherit)
			clu_buf_printf(ret, "%*s%s = \"%s\";\n", pad + 2, "", i->values[k].name,
				i->values[k].value ? i->values[k].value : "(null)");
	for (const struct rg_inst *c = i->child; c; c = c->next)
		print_inst(c, depth + 1, ret);
	clu_buf_printf(ret, "%*s}\n", pad, "");
}

void rg_tree_print(const struct rg_inst *root, struct clu_buf *ret)
{
	print_inst(root, 0, ret);
}
