/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nothing stops before what runs on top of it. A stop that was tried, and has failed, does not hold the rest of its service. */
#include <string.h>

#include "rg_core.h"
#include "rg_machine.h"
#include "sim_identity.h"
#include "sim_rules.h"

#define LONGEST_CHAIN 10

static bool runs_untouched(const struct resource *r, unsigned node)
{
	return r && r->active & ~r->stop_tried & SIM_BIT(node);
}

static bool is_within(const struct rg_inst *i, const struct rg_inst *top)
{
	return i && (i == top || is_within(i->parent, top));
}

/* An address of two services stops with the last. */
static bool serves_another(const struct sim_world *w, unsigned node, const struct rg_inst *own_tree, const char *address)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	char name[SIM_RESOURCE_NAME_MAX];

	for (unsigned k = 0; k < rg->cluster.n_svcs; k++) {
		struct rg_inst *tree = rg->cluster.svcs[k]->local->tree;

		for (struct rg_inst *i = tree; i && tree != own_tree; i = rg_inst_walk(tree, i)) {
			sim_inst_name(w, i, name);
			if (i->address && i->state == RG_I_STARTED && !strcmp(name, address))
				return true;
		}
	}
	return false;
}

/* On top of a resource is what was started after it, unless the service's order of stops or an independent subtree says no. */
static void later_ones_are_down(struct sim_world *w, const struct resource *s, unsigned node, struct rg_inst *stopped)
{
	struct rg_inst *root = stopped, *part = rg_independent_part(stopped);
	struct rg_plan order = { 0 };

	while (root->parent)
		root = root->parent;
	rg_plan_stop(&order, root);
	for (unsigned k = 0; k < order.n && order.steps[k].inst != stopped; k++) {
		char name[SIM_RESOURCE_NAME_MAX];
		const struct resource *r;

		sim_inst_name(w, order.steps[k].inst, name);
		r = sim_resource(w, name);
		if (runs_untouched(r, node) && r->start_no[node] > s->start_no[node] &&
			strcmp(order.steps[k].inst->meta->type, "clusterfs") != 0 &&
			is_within(order.steps[k].inst, part ? part : root) && !serves_another(w, node, root, name))
			sim_fail(w, "order: %s stops on node %u before %s, which was started after it", s->name, node, name);
	}
	rg_plan_free(&order);
}

static bool needs(const struct rg_svc *o, const char *name)
{
	const struct rg_policy *p = o->policy;

	return p && (sim_is_rule_for(&p->depend, name) || sim_is_rule_for(&p->with, name));
}

/* Edits can make services need each other, also by what they needed before. */
static bool leads_to_loop(const struct rg_cluster *c, const struct rg_svc *s, unsigned depth)
{
	for (unsigned i = 0; i < c->n_svcs && depth < LONGEST_CHAIN; i++) {
		const struct rg_svc *o = c->svcs[i];
		const char *name = o->policy ? o->policy->service : o->name;
		bool needed = false;

		for (unsigned k = 0; k < RG_NNEEDS; k++)
			needed = needed || !strcmp(s->needed[k], name);
		if ((needed || needs(s, name)) && leads_to_loop(c, o, depth + 1))
			return true;
	}
	return depth == LONGEST_CHAIN;
}

/* The root of a service is started first and stopped last. A frozen dependent is left alone, unless it would lose storage. */
static void dependents_are_down(struct sim_world *w, const struct rg *rg, const struct rg_svc *by, unsigned node)
{
	const struct rg_cluster *c = &rg->cluster;

	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];
		const struct rg_node *owner = rg_node_find(c, o->owner);
		unsigned at = sim_node_index(w, o->owner);
		bool left_alone = o->flags & RG_FLAG_FROZEN && !(at == node && by->policy && by->policy->has_storage);

		if (!needs(o, by->name) || !owner || left_alone || !runs_untouched(sim_resource(w, o->name), at))
			continue;
		if (at != node && !(rg->local_quorate && owner->present && owner->ready))
			continue;
		if (!leads_to_loop(c, o, 0))
			sim_fail(w, "order: %s stops on node %u before %s, which needs it", by->name, node, o->name);
	}
}

void sim_promise_order(struct sim_world *w, const struct resource *s, unsigned node, uint64_t child)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	const char *name = sim_run_service(rg, child);
	const struct rg_svc *by = name ? rg_svc_find(&rg->cluster, name) : NULL;
	const struct rg_op *op = by ? &by->local->op : NULL;

	if (!op || !runs_untouched(s, node))
		return;
	later_ones_are_down(w, s, node, op->plan.steps[op->at].inst);
	/* A change that is under way does not know of a newer cluster.conf. */
	if (op->txn && !by->lenient &&
		(op->kind == RG_OP_STOP || (!by->local->rebuild && !rg_independent_part(op->plan.steps[op->at].inst))))
		dependents_are_down(w, rg, by, node);
}
