/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_delta.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum difference { EQUAL,
	LIVE_ONLY, /* validated, and then used by the next action */
	RECONFIG_ONLY,
	DIFFERENT };

/* No resource needs a restart for these: the service's name, and the attributes that only rgmanager reads. */
static bool is_live(const struct rg_inst *i, unsigned k, bool was_set)
{
	static const char *const of_service[] = { "name", "depend", "depend_mode", "max_restarts", "restart_expire_time",
		"priority" };
	const struct rg_meta_param *p = &i->meta->params[k];

	if (i->parent)
		return !was_set && !i->values[k].own && rg_same_text(p->inherit, "service%name");
	for (size_t n = 0; n < sizeof(of_service) / sizeof(*of_service) && !strcmp(i->meta->type, "service"); n++)
		if (!strcmp(p->name, of_service[n]))
			return true;
	return false;
}

static bool concerns_later_actions(const struct rg_inst *i, unsigned k)
{
	return !i->meta->of_site && clu_res_is_live(i->type, i->values[k].name);
}

/* A parameter that came, went or changed; reconfigurable ones do not need a restart. */
static enum difference compare(const struct rg_inst *a, const struct rg_inst *b)
{
	enum difference d = EQUAL;

	if (!a->mode != !b->mode || !rg_same_text(a->ocf_name, b->ocf_name))
		return DIFFERENT;
	for (unsigned k = 0; k < b->meta->n_params; k++) {
		const struct rg_value *new = &b->values[k];
		const char *old = NULL;

		for (unsigned j = 0; j < a->meta->n_params; j++)
			if (a->values[j].own && !strcmp(a->values[j].name, new->name))
				old = a->values[j].value;
		if (rg_same_text(old, new->own ? new->value : NULL) && rg_same_text(rg_inst_value(a, new->name), new->value))
			continue;
		if (is_live(b, k, old != NULL))
			continue;
		if (b->meta->params[k].reconfig)
			d = RECONFIG_ONLY;
		else if (!concerns_later_actions(b, k))
			return DIFFERENT;
		else if (d == EQUAL)
			d = LIVE_ONLY;
	}
	return d;
}

/* Do the same resources stand in the same places below both? */
static bool same_shape(const struct rg_inst *a, const struct rg_inst *b)
{
	const struct rg_inst *x = a->child, *y = b->child;

	if (strcmp(a->key, b->key) != 0)
		return false;
	for (; x && y && same_shape(x, y); x = x->next)
		y = y->next;
	return !x && !y;
}

static void pair(struct rg_inst *old, struct rg_inst *now, bool whole)
{
	for (struct rg_inst *n = now->child; n; n = n->next)
		for (struct rg_inst *o = old->child; o && !n->twin; o = o->next)
			if (!o->twin && (whole ? same_shape(o, n) : !strcmp(o->key, n->key))) {
				o->twin = n;
				n->twin = o;
			}
}

/*
 * Each child gets its counterpart in the other tree. One resource may stand there several times: what stands below it
 * tells which is which, then the order.
 */
static void pair_children(struct rg_inst *old, struct rg_inst *now)
{
	for (struct rg_inst *o = old->child; o; o = o->next)
		o->twin = NULL;
	for (struct rg_inst *n = now->child; n; n = n->next)
		n->twin = NULL;
	pair(old, now, true);
	pair(old, now, false);
}

static void keep_events(struct rg_window old, struct rg_window *now)
{
	old.max = now->max;
	old.expire_s = now->expire_s;
	*now = old;
}

static void keep_state(const struct rg_inst *old, struct rg_inst *now)
{
	now->state = old->state;
	now->has_died = old->has_died;
	now->checked = old->checked;
	now->started_ms = old->started_ms;
	memcpy(now->check_ms, old->check_ms, sizeof(now->check_ms));
	keep_events(old->failures, &now->failures);
	keep_events(old->restarts, &now->restarts);
	now->restarts_in_a_row = old->restarts_in_a_row;
	now->restarted_ms = old->restarted_ms;
}

static bool has_addresses_of(struct rg_inst *tree, struct rg_inst *other)
{
	for (struct rg_inst *i = other; i; i = rg_inst_walk(other, i))
		if (i->address && !rg_tree_find_resource(tree, i->res_id))
			return false;
	return true;
}

struct change {
	struct rg_plan old, now; /* the start order of each tree */
	bool other_addresses;
};

static bool starts_before(const struct rg_plan *order, const char *identity, const struct rg_inst *server)
{
	for (unsigned k = 0; k < order->n && order->steps[k].inst != server; k++)
		if (rg_same_text(order->steps[k].inst->res_id, identity))
			return true;
	return false;
}

/* A server listens on those addresses of its service that are up at its start. A unit may have missed one inside it. */
static bool listens_elsewhere(const struct change *c, const struct rg_inst *server)
{
	for (const struct rg_inst *i = server->child; i && server->type->kind == CLU_RES_UNIT; i = i->next)
		if (i->address && starts_before(&c->now, i->res_id, server->twin))
			return true;
	if (server->role || server->meta->processes != RG_PROCESSES_SERVER)
		return false;
	for (unsigned k = 0; k < c->now.n && c->now.steps[k].inst != server->twin; k++) {
		const struct rg_inst *i = c->now.steps[k].inst;

		if (i->address && !starts_before(&c->old, i->res_id, server))
			return true;
	}
	return c->other_addresses;
}

/* Marks what is removed or changed, and nothing below that. */
static void mark_changed(struct rg_inst *old, struct rg_inst *now, const struct change *c)
{
	pair_children(old, now);
	for (struct rg_inst *o = old->child; o; o = o->next) {
		o->need_stop = !o->twin || compare(o, o->twin) == DIFFERENT || listens_elsewhere(c, o);
		if (!o->need_stop)
			mark_changed(o, o->twin, c);
	}
}

static bool is_below(const struct rg_inst *i, const struct rg_inst *top)
{
	while (i && i != top)
		i = i->parent;
	return i != NULL;
}

static bool stops_with_parent(const struct rg_inst *i)
{
	for (i = i->parent; i; i = i->parent)
		if (i->need_stop)
			return true;
	return false;
}

/* What starts after a resource may run on top of it, and stops with it. That ends with its independent subtree. */
static void mark_later(struct rg_inst *root, const struct rg_plan *order)
{
	const struct rg_inst *stopping = NULL;

	for (unsigned k = 0; k < order->n; k++) {
		struct rg_inst *i = order->steps[k].inst;

		if (stops_with_parent(i))
			i->need_stop = false;
		else if (stopping && is_below(i, stopping))
			i->need_stop = i->need_stop || i->state != RG_I_DISABLED;
		else if (i->need_stop && i->state != RG_I_DISABLED)
			stopping = rg_independent_part(i) ? rg_independent_part(i) : root;
	}
}

/* Marks the new tree by the marks of the old one. */
static void walk(struct rg_inst *now, bool *any)
{
	for (struct rg_inst *n = now->child; n; n = n->next) {
		struct rg_inst *was = n->twin, *o = was && !was->need_stop ? was : NULL;

		/* What was switched off stays so, and all that is new below it, until clusvcadm -c or a new start. */
		if (!o && (now->state == RG_I_DISABLED || (was && was->state == RG_I_DISABLED))) {
			rg_tree_set_state(n, RG_I_DISABLED);
			*any = true;
			continue;
		}
		if (!o) {
			n->need_start = *any = true;
			continue;
		}
		if (compare(o, n) == RECONFIG_ONLY)
			n->reconfig = *any = true;
		keep_state(o, n);
		walk(n, any);
	}
}

static void plan_down(struct rg_plan *p, const struct rg_plan *order)
{
	/* Backwards in start order: what was started last goes first. Nothing is marked below a mark. */
	for (unsigned k = order->n; k--;)
		if (order->steps[k].inst->need_stop)
			rg_plan_stop(p, order->steps[k].inst);
}

static void plan_up(struct rg_plan *p, const struct rg_plan *order)
{
	for (unsigned k = 0; k < order->n; k++) {
		struct rg_inst *i = order->steps[k].inst, *marked = i;

		while (marked && !marked->need_start)
			marked = marked->parent;
		if (marked)
			rg_plan_add(p, i, RG_STEP_START, "start");
		else if (i->reconfig)
			rg_plan_add(p, i, RG_STEP_RECONFIG, "reconfig");
	}
}

/* A tree that was the new one of the last comparison still has its marks. */
static void unmark(struct rg_inst *tree)
{
	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
		i->need_stop = i->need_start = i->reconfig = false;
}

bool rg_outlives_conf(const struct rg_inst *root)
{
	return !root->child && !root->meta->destroy_on_delete && rg_inst_action(root, "migrate") >= 0;
}

bool rg_delta_exists(struct rg_inst *old, struct rg_inst *now)
{
	struct rg_inst *a = old->child, *b = now->child;

	for (; a && b && same_shape(a, b) && compare(a, b) <= LIVE_ONLY; a = rg_inst_walk(old, a))
		b = rg_inst_walk(now, b);
	return a || b || (compare(old, now) == DIFFERENT && !rg_outlives_conf(old));
}

enum rg_delta_kind rg_delta(struct rg_inst *old, struct rg_inst *now, struct rg_plan *ret_down, struct rg_plan *ret_up)
{
	struct change c = { 0 };
	enum difference d = compare(old, now);
	bool any = d == RECONFIG_ONLY;

	unmark(old);
	/* Its copy restarts too, which would interrupt a restart in place. */
	if (old->child && old->child->role && now->child && compare(old->child, now->child) == DIFFERENT)
		d = DIFFERENT;
	if (d == DIFFERENT && rg_outlives_conf(old) && rg_outlives_conf(now)) {
		keep_state(old, now);
		return RG_SAME;
	}
	if (d == DIFFERENT) {
		old->need_stop = now->need_start = true;
		return RG_WHOLE;
	}
	now->reconfig = d == RECONFIG_ONLY;
	keep_state(old, now);
	c.other_addresses = !has_addresses_of(old, now) || !has_addresses_of(now, old);
	rg_plan_start(&c.old, old);
	rg_plan_start(&c.now, now);
	mark_changed(old, now, &c);
	mark_later(old, &c.old);
	walk(now, &any);
	plan_down(ret_down, &c.old);
	rg_plan_sort(ret_down, 0);
	ret_down->error = ret_down->error ? ret_down->error : c.old.error;
	plan_up(ret_up, &c.now);
	ret_up->error = ret_up->error ? ret_up->error : c.now.error;
	rg_plan_free(&c.old);
	rg_plan_free(&c.now);
	return any || ret_down->n ? RG_PARTS : RG_SAME;
}

bool rg_delta_keep_names(struct rg_inst *now)
{
	bool any = false;

	for (struct rg_inst *i = now->child; i; i = rg_inst_walk(now, i)) {
		struct rg_inst *was = i->state == RG_I_STARTED ? i->twin : NULL;

		for (unsigned k = 0; was && was->meta == i->meta && k < i->meta->n_params; k++) {
			char *name = was->values[k].value;

			if (!is_live(i, k, was->values[k].own) || rg_same_text(name, i->values[k].value))
				continue;
			was->values[k].value = i->values[k].value;
			i->values[k].value = name;
			any = true;
		}
	}
	return any;
}

static int take_settings(struct rg_inst *i, const struct rg_inst *from)
{
	i->enforce_timeouts = from->enforce_timeouts;
	i->kill_leftovers = from->kill_leftovers;
	for (unsigned k = 0; k < i->n_actions; k++)
		for (const struct rg_meta_action *a = from->actions; a < from->actions + from->n_actions; a++)
			if (a->depth == i->actions[k].depth && !strcmp(a->name, i->actions[k].name))
				i->actions[k].timeout_s = a->timeout_s;
	for (unsigned k = 0; k < i->meta->n_params; k++) {
		const char *value = rg_inst_value(from, i->values[k].name);
		char *copy;

		if (rg_same_text(value, i->values[k].value) || !concerns_later_actions(i, k))
			continue;
		copy = value ? strdup(value) : NULL;
		if (value && !copy)
			return -ENOMEM;
		free(i->values[k].value);
		i->values[k].value = copy;
	}
	return 0;
}

int rg_delta_take_settings(struct rg_inst *old, struct rg_inst *now)
{
	for (struct rg_inst *i = old; i; i = rg_inst_walk(old, i)) {
		struct rg_inst *same = now;

		while (same && (same->key_hash != i->key_hash || strcmp(same->key, i->key) != 0 || same->type != i->type ||
				       !rg_same_text(same->res_id, i->res_id)))
			same = rg_inst_walk(now, same);
		if (same && take_settings(i, same) < 0)
			return -ENOMEM;
	}
	return 0;
}

static enum difference least_difference(struct rg_inst *old, const struct rg_inst *i)
{
	enum difference least = DIFFERENT;

	for (struct rg_inst *o = old; o; o = rg_inst_walk(old, o))
		if (!strcmp(o->key, i->key) && compare(o, i) < least)
			least = compare(o, i);
	return least;
}

bool rg_delta_replaces(struct rg_inst *now, const struct rg_inst *old)
{
	return !rg_outlives_conf(now) && least_difference(now, old) == DIFFERENT;
}

/* What starts later may need this resource for its answer, unless only its options have changed. */
static bool is_in_place(struct rg_inst *old, const struct rg_inst *i)
{
	const struct rg_inst *was = i->identity ? rg_tree_find_identity(old, i->identity) : NULL;

	return was && was->state == RG_I_STARTED && rg_same_text(was->mountpoint, i->mountpoint);
}

void rg_plan_validation(struct rg_plan *p, struct rg_inst *old, struct rg_inst *now)
{
	struct rg_plan order = { 0 };
	bool lacks_address = false, lacks_other = false; /* a router has its own addresses, and what runs needs nothing new */

	rg_plan_start(&order, now);
	if (now->meta->only_with && compare(old, now) == DIFFERENT)
		rg_plan_add(p, now, RG_STEP_VALIDATE, "validate-all");
	for (unsigned k = now->role ? 0 : 1; k < order.n; k++) {
		struct rg_inst *i = order.steps[k].inst;
		enum difference d = least_difference(old, i);

		if (d == DIFFERENT ? !lacks_other && (!lacks_address || i->type->kind == CLU_RES_ROUTER) : d != EQUAL)
			rg_plan_add(p, i, RG_STEP_VALIDATE,
				d == RECONFIG_ONLY && rg_inst_action(i, "validate-all") < 0 ? "reconfig" : "validate-all");
		if (d != DIFFERENT || is_in_place(old, i))
			continue;
		lacks_other = lacks_other || !i->address;
		lacks_address = lacks_address || i->address;
	}
	p->error = p->error ? p->error : order.error;
	rg_plan_free(&order);
}
