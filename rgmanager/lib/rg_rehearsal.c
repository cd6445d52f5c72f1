/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_rehearsal.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_delta.h"

#define MAX_LOSS_ROUNDS 64u
#define MAX_FOR_ORDERS 300u /* services times members */

/* ---- the list ---- */

struct rg_effect *rg_rehearsal_find(const struct rg_rehearsal *r, const char *name)
{
	struct rg_effect *const *found = tfind(name, &r->index, rg_name_compare);

	return found ? *found : NULL;
}

static void set_name(struct rg_rehearsal *r, struct rg_effect *e, const char *name)
{
	snprintf(e->name, sizeof(e->name), "%s", name);
	snprintf(e->pool, sizeof(e->pool), "%s", name);
	if (!tsearch(e->name, &r->index, rg_name_compare))
		r->error = -ENOMEM;
}

/* NULL: out of memory. */
static struct rg_effect *effect_of(struct rg_rehearsal *r, const char *name)
{
	struct rg_effect *e = rg_rehearsal_find(r, name), **list;

	if (e)
		return e;
	list = realloc(r->list, (r->n + 1) * sizeof(*list));
	if (list) {
		r->list = list;
		e = calloc(1, sizeof(*e));
	}
	if (!e) {
		r->error = -ENOMEM;
		return NULL;
	}
	e->is_new = true;
	e->state = RG_STOPPED;
	set_name(r, e, name);
	r->list[r->n++] = e;
	return e;
}

void rg_rehearsal_free(struct rg_rehearsal *r)
{
	for (unsigned i = 0; i < r->n; i++)
		(void)tdelete(r->list[i]->name, &r->index, rg_name_compare);
	for (unsigned i = 0; i < r->n; i++) {
		clu_buf_free(&r->list[i]->why);
		clu_buf_free(&r->list[i]->stops);
		clu_buf_free(&r->list[i]->starts);
		clu_buf_free(&r->list[i]->reconfigures);
		clu_buf_free(&r->list[i]->validates);
		clu_buf_free(&r->list[i]->adds_later);
		free(r->list[i]);
	}
	free(r->list);
	*r = (struct rg_rehearsal){ .list = NULL };
}

bool rg_effect_touches(const struct rg_effect *e)
{
	if (e->kind == RG_EFFECT_CHANGES)
		return e->stops.len || e->starts.len;
	return e->kind != RG_EFFECT_NONE && e->kind != RG_EFFECT_WAITS && e->kind != RG_EFFECT_STAYS_DOWN &&
	       e->kind != RG_EFFECT_UNMANAGED;
}

/* ---- what the copy does ---- */

static void see_earlier_move(void *ctx, const struct clu_action *a)
{
	struct rg_rehearsal *r = ctx;

	r->was_moving = r->was_moving || !strcmp(a->u.note.event, "rg.state");
}

static void see_rename(struct rg_rehearsal *r, const char *old, const char *name)
{
	struct rg_effect *e = rg_rehearsal_find(r, old);

	if (!e)
		return;
	(void)tdelete(e->name, &r->index, rg_name_compare);
	snprintf(e->former, sizeof(e->former), "%s", old);
	set_name(r, e, name);
}

/* The first reason is the cause. The later ones are its steps. */
static void see_note(void *ctx, const struct clu_action *a)
{
	struct rg_effect *e = strcmp(a->u.note.event, "rg.state") ? NULL : effect_of(ctx, a->u.note.object);

	if (!strcmp(a->u.note.event, "rg.renamed"))
		see_rename(ctx, a->u.note.from, a->u.note.to);
	if (!e)
		return;
	e->has_stopped = e->has_stopped || !strcmp(a->u.note.to, rg_state_name(RG_STOPPING));
	e->has_started = e->has_started || !strcmp(a->u.note.to, rg_state_name(RG_STARTING));
	if (!e->why.len)
		clu_buf_str(&e->why, a->u.note.why);
}

static void list_step(struct clu_buf *list, const struct rg_step *st)
{
	clu_buf_printf(list, "%s%s", list->len ? ", " : "", st->inst->key);
}

/* The reconfiguration of a service itself only hands its agent the new policy. */
static void see_agent(void *ctx, const struct rg_svc *s, const struct rg_step *st)
{
	const bool changes = s->local->op.kind == RG_OP_DELTA || s->local->op.kind == RG_OP_VALIDATE;
	struct rg_effect *e = changes && st->inst->parent ? effect_of(ctx, s->name) : NULL;

	if (!e)
		return;
	if (st->kind == RG_STEP_VALIDATE)
		list_step(&e->validates, st);
	else if (st->kind == RG_STEP_STOP)
		list_step(&e->stops, st);
	else
		list_step(st->kind == RG_STEP_START ? &e->starts : &e->reconfigures, st);
}

/* ---- before and after ---- */

static uint32_t runs_on(const struct rg_svc *s)
{
	return s && s->state == RG_STARTED ? s->owner : 0;
}

static void note_pool(struct rg_effect *e, const struct rg_svc *s)
{
	if (s && rg_pool_name(s))
		snprintf(e->pool, sizeof(e->pool), "%s", rg_pool_name(s));
}

static void note_before(struct rg_rehearsal *r, const struct rg_cluster *c)
{
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *s = c->svcs[i];
		struct rg_effect *e = effect_of(r, s->name);

		if (!e)
			return;
		if (s->state == RG_FAILED && s->policy && s->policy->related)
			snprintf(r->failed, sizeof(r->failed), "%s", s->name);
		e->is_new = false;
		e->from = runs_on(s);
		e->is_guest = s->local->tree && rg_outlives_conf(s->local->tree);
		note_pool(e, s);
	}
}

static void find_outdated(struct rg_rehearsal *r, const struct rg_replicas_in *in, const struct rg_cluster *c)
{
	Hawser__RgSnapshot *snap = hawser__rg_snapshot__unpack(NULL, in->snapshot_len, in->snapshot);

	r->has_old_member = !rg_has(c, RG_F_ANSWERS);
	/* The copy has released the claims by now. */
	if (snap && snap->n_claims)
		snprintf(r->outdated, sizeof(r->outdated), "%s", snap->claims[0]->svc);
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (rg_refusal(c->svcs[i]) || (runs_on(c->svcs[i]) && c->svcs[i]->flags & RG_FLAG_PARTIAL))
			snprintf(r->outdated, sizeof(r->outdated), "%s", c->svcs[i]->name);
	for (size_t i = 0; snap && i < snap->n_services; i++) {
		struct rg_effect *e = rg_rehearsal_find(r, snap->services[i]->name);

		if (e)
			e->was_deferred = snap->services[i]->deferred;
	}
	if (snap)
		hawser__rg_snapshot__free_unpacked(snap, NULL);
}

static bool keeps_former_definition(const struct rg_svc *s)
{
	struct rg_plan down = { 0 }, up = { 0 };
	struct rg_local *l = s->local;
	bool differs = s->gone || (l->tree && l->next && rg_delta(l->tree, l->next, &down, &up) != RG_SAME);

	rg_plan_free(&down);
	rg_plan_free(&up);
	return differs;
}

static void add_later_steps(const struct rg_local *l, struct rg_effect *e)
{
	struct rg_plan down = { 0 }, up = { 0 }, validation = { 0 };

	rg_plan_validation(&validation, l->tree, l->next);
	for (unsigned i = 0; i < validation.n; i++)
		list_step(&e->validates, &validation.steps[i]);
	(void)rg_delta(l->tree, l->next, &down, &up);
	for (unsigned i = 0; i < up.n && !down.n; i++)
		if (up.steps[i].kind == RG_STEP_START)
			list_step(&e->adds_later, &up.steps[i]);
	rg_plan_free(&validation);
	rg_plan_free(&down);
	rg_plan_free(&up);
}

static void add_wait(struct rg *rg, const struct rg_svc *s, struct rg_effect *e)
{
	struct clu_buf *why = &e->why, wait = CLU_BUF_INIT;
	struct clu_remedy remedy = { 0 };
	const struct rg_svc *frozen = rg_frozen_user(&rg->cluster, s);

	if (runs_on(s) && rg->cluster.maintenance)
		clu_buf_str(&wait, "the end of maintenance mode");
	else if (runs_on(s) && frozen)
		clu_buf_printf(&wait, "%s to be unfrozen", frozen->name);
	else
		(void)rg_svc_waits(rg, s, &wait, &remedy);
	if (wait.len)
		clu_buf_printf(why, "%s waits for %s", why->len ? "; it then" : "it", wait.data);
	if (wait.len && e->was_deferred && runs_on(s))
		clu_buf_str(why, ", unless this update restores the definition that it runs by");
	clu_buf_free(&wait);
	e->needs_primary = remedy.verb == CLU_DO_PROMOTE;
	clu_buf_free(&remedy.text);
}

/* s: as its owner has it; NULL: it is gone. */
static enum rg_effect_kind kind_of(const struct rg_effect *e, const struct rg *rg, const struct rg_svc *s)
{
	if (e->from && !e->to)
		return e->is_guest && (!s || s->gone) ? RG_EFFECT_UNMANAGED : RG_EFFECT_STOPS;
	if (!e->from && e->to)
		return RG_EFFECT_STARTS;
	if (!e->to && e->has_started)
		return RG_EFFECT_TRIES;
	if (!e->to)
		return e->is_new && s && !rg_is_spare(&rg->cluster, s) ? RG_EFFECT_STAYS_DOWN : RG_EFFECT_NONE;
	if (e->from != e->to)
		return e->has_stopped ? RG_EFFECT_MOVES : RG_EFFECT_MIGRATES;
	if (e->has_stopped)
		return RG_EFFECT_RESTARTS;
	if (e->stops.len || e->starts.len || e->reconfigures.len)
		return RG_EFFECT_CHANGES;
	return keeps_former_definition(s) ? RG_EFFECT_WAITS : RG_EFFECT_NONE;
}

static void note_after(struct rg_rehearsal *r, const struct rg_replicas *copy)
{
	const struct rg_cluster *c = &copy->core[0]->cluster;

	for (unsigned i = 0; i < c->n_svcs; i++)
		(void)effect_of(r, c->svcs[i]->name);
	for (unsigned i = 0; i < c->claims.n; i++) {
		const struct rg_svc *holder = rg_svc_find(c, c->claims.list[i].svc);

		if (holder && holder->state == RG_FAILED)
			snprintf(r->failed, sizeof(r->failed), "%s", holder->name);
	}
	for (unsigned i = 0; i < r->n; i++) {
		struct rg_effect *e = r->list[i];
		struct rg *owner = rg_replica_of(copy, runs_on(rg_svc_find(c, e->name))), *rg = owner ? owner : copy->core[0];
		const struct rg_svc *s = rg_svc_find(&rg->cluster, e->name);

		e->to = runs_on(s);
		e->state = s ? s->state : RG_STOPPED;
		e->kind = kind_of(e, rg, s);
		e->ends_deferral = e->was_deferred && e->to && !rg_frozen_user(&rg->cluster, s);
		note_pool(e, s);
		if (s && e->kind != RG_EFFECT_NONE && (!e->to || e->kind == RG_EFFECT_WAITS))
			add_wait(rg, s, e);
		if (s && e->kind == RG_EFFECT_WAITS && s->local->tree && s->local->next)
			add_later_steps(s->local, e);
		if (e->why.error || e->stops.error || e->starts.error || e->reconfigures.error || e->validates.error ||
			e->adds_later.error)
			r->error = -ENOMEM;
	}
}

/* ---- the loss of a node ---- */

/* Where the service, or another of its pool, runs after the loss; 0: nowhere. */
static uint32_t survives_on(const struct rg_cluster *c, const struct rg_svc *was, uint32_t lost)
{
	struct rg_targets all = { .svc = { rg_svc_find(c, was->name) }, .n = 1 };

	if (rg_pool_name(was) && !rg_pool(c, rg_pool_name(was), &all))
		return 0;
	for (unsigned i = 0; i < all.n; i++)
		if (all.svc[i] && all.svc[i]->state == RG_STARTED && all.svc[i]->owner != lost)
			return all.svc[i]->owner;
	return 0;
}

static void lose_node(struct rg_rehearsal *r, const struct rg *rg, uint32_t nodeid, bool after)
{
	struct rg *c = rg_dry_lose(rg, nodeid);

	if (!c) {
		r->error = -ENOMEM;
		return;
	}
	for (unsigned i = 0; i < MAX_LOSS_ROUNDS && rg_dry_all_end_well(rg, c); i++)
		rg_evaluate(c);
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];
		bool stranded = s->state == RG_STARTED && !survives_on(&c->cluster, s, nodeid);
		struct rg_effect *e = stranded ? rg_rehearsal_find(r, s->name) : NULL;

		if (e && !after)
			e->was_stranded = true;
		else if (e && !e->was_stranded)
			rg_ids_add(&e->stranded_by, nodeid);
	}
	r->error = c->error;
	rg_dry_free(c);
}

/* In maintenance mode nothing fails over, whatever the definitions say. */
static void lose_each_node(struct rg_rehearsal *r, const struct rg_replicas *copy, bool after)
{
	const struct rg *rg = copy->core[0];

	for (unsigned i = 0; i < copy->n && !rg->cluster.maintenance && !r->error; i++)
		if (rg_node_find(&rg->cluster, copy->core[i]->self)->active)
			lose_node(r, rg, copy->core[i]->self, after);
}

/* ---- the whole ---- */

/* ret_size: NULL, or it gets the number of services times that of members, and the loss of each node is tried. */
static int rehearse(const struct rg_rehearsal_in *in, unsigned order, unsigned *ret_size, struct rg_rehearsal *ret)
{
	struct rg_replicas copy;
	bool losses = false;
	int r;

	*ret = (struct rg_rehearsal){ .list = NULL };
	r = rg_replicas_load(&copy, &in->cluster, (struct rg_observer){ see_earlier_move, NULL, ret });
	if (r == 0) {
		losses = ret_size && copy.n > 1 && !copy.core[0]->cluster.maintenance;
		ret->unfenced = copy.unfenced;
		note_before(ret, &copy.core[0]->cluster);
		find_outdated(ret, &in->cluster, &copy.core[0]->cluster);
		if (losses)
			lose_each_node(ret, &copy, false);
		copy.observer = (struct rg_observer){ see_note, see_agent, ret };
		r = rg_replicas_update(&copy, in->next, in->ends_quorum, order);
	}
	if (r == 0)
		note_after(ret, &copy);
	if (r == 0 && losses)
		lose_each_node(ret, &copy, true);
	if (ret_size)
		*ret_size = ret->n * copy.n;
	rg_replicas_free(&copy);
	return r ? r : ret->error;
}

int rg_rehearse_order(const struct rg_rehearsal_in *in, unsigned order, struct rg_rehearsal *ret)
{
	return rehearse(in, order, NULL, ret);
}

static void mark_differences(struct rg_rehearsal *r, const struct rg_rehearsal *other)
{
	for (unsigned i = 0; i < other->n; i++) {
		const struct rg_effect *o = other->list[i];
		struct rg_effect *e = rg_rehearsal_find(r, o->name);

		if (e && (e->kind != o->kind || e->to != o->to))
			e->varies = true;
	}
}

int rg_rehearse(const struct rg_rehearsal_in *in, struct rg_rehearsal *ret)
{
	unsigned size, touched = 0, placed = 0;
	int r = rehearse(in, 0, &size, ret);

	for (unsigned i = 0; i < ret->n; i++) {
		touched += rg_effect_touches(ret->list[i]) || ret->list[i]->is_new;
		placed += ret->list[i]->to && ret->list[i]->to != ret->list[i]->from;
	}
	ret->timing_unknown = touched > 1 && placed && size > MAX_FOR_ORDERS;
	for (unsigned order = 1; order < RG_REHEARSAL_ORDERS && touched && size <= MAX_FOR_ORDERS && r == 0; order++) {
		struct rg_rehearsal other;

		r = rg_rehearse_order(in, order, &other);
		mark_differences(ret, &other);
		rg_rehearsal_free(&other);
	}
	return r;
}
