/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_resource_order.h"

#include <errno.h>
#include <string.h>

#define MAX_STEPS 4000000

enum layer {
	SESSIONS,
	ARRAYS,
	VOLUMES,
	MOUNTS,
	EXPORTS,
	ADDRESSES,
	PROGRAMS
};

struct sort {
	struct clu_res_place **order;
	unsigned n;
	long steps_left;
};

/* How two places lie to each other, seen from their nearest common ancestor. */
struct relation {
	bool nested; /* one contains the other */
	bool written_after; /* the first after the second */
	bool levelled; /* start levels order their two branches */
};

static enum layer layer_of(const struct clu_res_place *p)
{
	if (clu_res_has(&p->res, CLU_RES_SESSION))
		return SESSIONS;
	if (clu_res_is(&p->res, CLU_RES_VOLUME))
		return clu_res_has(&p->res, CLU_RES_ARRAY) ? ARRAYS : VOLUMES;
	if (clu_res_is(&p->res, CLU_RES_MOUNT))
		return MOUNTS;
	if (clu_res_is(&p->res, CLU_RES_EXPORT))
		return EXPORTS;
	return clu_res_is(&p->res, CLU_RES_ADDRESS) ? ADDRESSES : PROGRAMS;
}

/* Counted from the last sibling. */
static unsigned sibling_no(struct sort *s, struct clu_res_place *p)
{
	for (const struct clu_node *n = p->sibling_no ? NULL : p->node; n; n = clu_node_next(n, NULL)) {
		p->sibling_no++;
		s->steps_left--;
	}
	return p->sibling_no;
}

static struct relation relate(struct sort *s, struct clu_res_place *a, struct clu_res_place *b)
{
	while (a->parent != b->parent)
		if (a->depth > b->depth)
			a = a->parent;
		else
			b = b->parent;
	if (a == b)
		return (struct relation){ .nested = true };
	return (struct relation){ .written_after = sibling_no(s, a) < sibling_no(s, b),
		.levelled = a->has_level && b->has_level };
}

static bool waits_for_storage(const struct clu_res_place *x, const struct clu_res_place *storage, struct relation r)
{
	if (!r.written_after || clu_res_stands_on(&storage->res, &x->res))
		return false;
	return layer_of(x) > MOUNTS || clu_res_stands_on(&x->res, &storage->res) ||
	       (!r.levelled && layer_of(x) >= layer_of(storage));
}

static bool waits_for_address(const struct clu_res_place *x, struct relation r)
{
	return clu_res_has(&x->res, CLU_RES_BINDS) || (r.written_after && (!r.levelled || clu_res_is(&x->res, CLU_RES_UNIT)));
}

/* The two rules. */
static bool waits_for(struct sort *s, struct clu_res_place *x, struct clu_res_place *base)
{
	s->steps_left--;
	if (layer_of(base) <= MOUNTS)
		return waits_for_storage(x, base, relate(s, x, base));
	return layer_of(base) == ADDRESSES && layer_of(x) == PROGRAMS && waits_for_address(x, relate(s, x, base));
}

/* Must x, which moves forward, take `earlier` along? as_written: a program that is written before storage may prepare it. */
static bool stays_after(struct sort *s, struct clu_res_place *x, struct clu_res_place *earlier, bool as_written)
{
	struct relation r = relate(s, x, earlier);

	return waits_for(s, x, earlier) || r.nested || (r.levelled && x->parent == earlier->parent) ||
	       (layer_of(earlier) < layer_of(x) && !clu_res_stands_on(&earlier->res, &x->res)) ||
	       clu_res_stands_on(&x->res, &earlier->res) ||
	       (r.written_after && (layer_of(earlier) == layer_of(x) || (as_written && layer_of(x) <= MOUNTS)));
}

/* Marks order[from] and all that it takes along. false: that includes order[to], so it cannot get before that. */
static bool mark(struct sort *s, unsigned to, unsigned from, bool as_written)
{
	struct clu_res_place **order = s->order;

	if (stays_after(s, order[from], order[to], as_written))
		return false;
	for (unsigned i = to; i <= from; i++)
		order[i]->moves = i == from;
	for (unsigned i = from; i > to && !order[to]->moves && s->steps_left > 0; i--)
		for (unsigned k = to; order[i]->moves && k < i; k++)
			order[k]->moves = order[k]->moves || stays_after(s, order[i], order[k], as_written);
	return !order[to]->moves && s->steps_left > 0;
}

static void move_marked(struct clu_res_place **order, unsigned to, unsigned from)
{
	for (unsigned i = to; i <= from; i++) {
		struct clu_res_place *p = order[i];

		if (!p->moves)
			continue;
		p->overtakes = order[to];
		memmove(order + to + 1, order + to, (i - to) * sizeof(*order));
		order[to++] = p;
	}
}

/* An early address loses no data. So for its sake, storage overtakes no program that is written before it. */
static bool move_one_before(struct sort *s, unsigned at)
{
	for (unsigned i = at + 1; i < s->n && s->steps_left > 0; i++)
		if (waits_for(s, s->order[at], s->order[i]) &&
			(mark(s, at, i, true) || (layer_of(s->order[at]) != ADDRESSES && mark(s, at, i, false)))) {
			move_marked(s->order, at, i);
			return true;
		}
	return false;
}

/* It ends, because a move satisfies one more pair under waits_for(), and stays_after() keeps those that are satisfied. */
int clu_res_order(struct clu_res_place **order, unsigned n)
{
	struct sort s = { order, n, MAX_STEPS };
	bool changed = false;

	for (unsigned i = 1; i < n; i++)
		order[i]->depth = order[i]->parent->depth + 1;
	for (unsigned at = 1; at < n; at++)
		while (move_one_before(&s, at))
			changed = true;
	return s.steps_left > 0 ? changed : -E2BIG;
}
