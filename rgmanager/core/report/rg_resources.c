/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of each resource, for clustat. Mostly it follows from the service's state. Where it does not, only the node
 * that runs the service knows, and its heartbeat (rg_alive.c) tells the others.
 */
#include "rg_report_priv.h"

#define OUTDATED_MS 20000u

enum shown { UNKNOWN,
	STOPPED,
	STARTING,
	STARTED,
	STOPPING,
	FAILED,
	DISABLED,
	NSHOWN };

static const char *const names[NSHOWN] = { "unknown", "stopped", "starting", "started", "stopping", "failed", "disabled" };

static enum shown state_here(const struct rg_local *l, const struct rg_inst *i)
{
	const struct rg_step *st = rg_running_step(&l->op);

	if (st && st->inst == i && (st->kind == RG_STEP_START || st->kind == RG_STEP_STOP))
		return st->kind == RG_STEP_START ? STARTING : STOPPING;
	if (i->state == RG_I_STARTED)
		return STARTED;
	if (i->state == RG_I_FAILED)
		return FAILED;
	return i->state == RG_I_DISABLED ? DISABLED : STOPPED;
}

/* Nodes that lack an agent have another tree. */
static uint32_t tree_hash(struct rg_inst *tree)
{
	uint32_t hash = 0;

	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i))
		hash = hash * 31 + i->key_hash;
	return hash;
}

static enum shown implied(const struct rg_svc *s)
{
	if (s->state == RG_STARTED)
		return s->flags & RG_FLAG_PARTIAL || s->deferred || s->restarting || rg_refusal(s) ? UNKNOWN : STARTED;
	return rg_is_at_rest(s) ? STOPPED : UNKNOWN;
}

static bool speaks_for(const struct rg *rg, const struct rg_svc *s)
{
	return s->local->active && (s->owner == rg->self || (s->state == RG_FAILED && s->last_owner == rg->self));
}

void rg_resources_here(const struct rg *rg, struct clu_buf *ret)
{
	for (unsigned k = 0, n = 0; k < rg->cluster.n_svcs && n < RG_MAX_TOLD_TREES; k++) {
		struct rg_svc *s = rg->cluster.svcs[k];
		Hawser__RgResourceStates o = HAWSER__RG_RESOURCE_STATES__INIT;
		struct rg_inst *tree = s->local->tree;
		uint8_t states[RG_MAX_TOLD_RESOURCES];

		if (implied(s) != UNKNOWN || !speaks_for(rg, s))
			continue;
		o.svc = s->name;
		o.txn = s->txn;
		o.tree = tree_hash(tree);
		o.states.data = states;
		for (struct rg_inst *i = tree; i && o.states.len < RG_MAX_TOLD_RESOURCES; i = rg_inst_walk(tree, i))
			states[o.states.len++] = (uint8_t)state_here(s->local, i);
		clu_pb_add(ret, CLU_PB_FIELD(rg_message, resources), &o.base, NULL);
		n++;
	}
}

void rg_apply_resources(struct rg *rg, const Hawser__RgMessage *m)
{
	for (size_t k = 0; k < m->n_resources; k++) {
		const Hawser__RgResourceStates *o = m->resources[k];
		struct rg_svc *s = rg_svc_find(&rg->cluster, o->svc);
		struct rg_heard_resources *h = s ? &s->local->heard : NULL;

		if (!h)
			continue;
		*h = (struct rg_heard_resources){ .txn = o->txn, .tree = o->tree, .at_ms = rg->now_ms };
		for (size_t i = 0; i < o->states.len && i < RG_MAX_TOLD_RESOURCES; i++)
			h->states[i] = o->states.data[i] < NSHOWN ? o->states.data[i] : UNKNOWN;
	}
}

bool rg_resources_list(const struct rg *rg, const struct rg_svc *s, unsigned *room, struct clu_buf *ret)
{
	const struct rg_local *l = s->local;
	bool heard = l->heard.txn == s->txn && rg->now_ms < l->heard.at_ms + OUTDATED_MS && l->heard.tree == tree_hash(l->tree);
	struct rg_inst *i = l->tree;

	for (unsigned nth = 0; i && *room; i = rg_inst_walk(l->tree, i), nth++, --*room) {
		enum shown state = speaks_for(rg, s) ? state_here(l, i) : implied(s);
		Hawser__RgResource r = HAWSER__RG_RESOURCE__INIT;

		if (state == UNKNOWN && heard && nth < RG_MAX_TOLD_RESOURCES)
			state = l->heard.states[nth];
		r.key = i->key;
		r.state = (char *)names[state];
		for (const struct rg_inst *up = i->parent; up; up = up->parent)
			r.depth++;
		clu_pb_add(ret, CLU_PB_FIELD(rg_availability, resources), &r.base, NULL);
	}
	return !i;
}
