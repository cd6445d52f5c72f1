/* SPDX-License-Identifier: GPL-2.0-or-later */
/* S7 in a world with identities: at rest, what is active is what cluster.conf defines now. */
#include <stdlib.h>
#include <string.h>

#include "rg_machine.h"
#include "sim_copies.h"
#include "sim_identity.h"
#include "sim_rules.h"

/* Built anew: the tree that rgmanager holds is what is being checked. NULL: the node cannot build it. */
static struct rg_inst *defined_tree(const struct rg *rg, const struct rg_svc *s)
{
	struct clu_buf findings = CLU_BUF_INIT;
	struct rg_inst *tree = NULL;

	if (s->policy)
		(void)rg_tree_build(s->policy, &rg->opt.registry, &tree, &findings, NULL);
	clu_buf_free(&findings);
	return tree;
}

static bool has_resource(const struct sim_world *w, struct rg_inst *tree, const char *resource)
{
	char name[SIM_RESOURCE_NAME_MAX];

	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i)) {
		sim_inst_name(w, i, name);
		if (!strcmp(name, resource))
			return true;
	}
	return false;
}

bool sim_shows_deferral(const struct rg *rg, const struct rg_svc *s)
{
	return rg_frozen_dependent(&rg->cluster, s) && s->deferred;
}

/* It runs by an earlier definition, and the tools say so. */
static bool is_behind(const struct rg *rg, const struct rg_svc *s)
{
	return s->flags & RG_FLAG_FROZEN || rg_lack_at(s, rg->self) || rg_refusal(s) || sim_shows_deferral(rg, s) ||
	       (s->local->tree && s->local->tree->has_old_name) ||
	       rg_lasting_claim(&rg->cluster, rg_claim_against(&rg->cluster, s, rg->self));
}

/* By its __max_failures and __failure_expire_time, the resource's failed checks never add up. */
static bool failures_expire_first(const struct rg_inst *i)
{
	for (unsigned k = 0; k < i->n_checks; k++)
		if (i->actions[i->checks[k]].interval_s * i->failures.max < i->failures.expire_s)
			return false;
	return i->failures.max && i->failures.expire_s;
}

void sim_promise_s7_all_defined_is_active(struct sim_world *w, unsigned node, const struct rg_svc *s)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	char name[SIM_RESOURCE_NAME_MAX];
	struct rg_inst *tree;

	if (s->state != RG_STARTED || s->owner != rg->self || s->flags & RG_FLAG_PARTIAL || is_behind(rg, s))
		return;
	if (s->policy->role == RG_ROLE_COPY) {
		if (!sim_copy_runs(w, node) && !rg_counts_as_frozen(&rg->cluster, s))
			sim_fail(w, "S7: %s is called started, and its server does not run", s->name);
		return;
	}
	tree = defined_tree(rg, s);
	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i)) {
		sim_inst_name(w, i, name);
		if (!sim_resource_active(w, node, name) && !failures_expire_first(i))
			sim_fail(w, "S7: %s is called started on node %u, and %s is not active there", s->name, node, name);
	}
	rg_tree_free(tree);
}

bool sim_is_managed(struct sim_world *w, unsigned node, const char *resource)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	bool found = false;

	for (unsigned k = 0; k < rg->cluster.n_svcs && !found; k++) {
		const struct rg_svc *s = rg->cluster.svcs[k];
		struct rg_inst *tree;

		if (s->owner != rg->self && !(s->flags & RG_FLAG_FROZEN) && !rg_ledger_has(s, rg->self, RG_UNATTENDED))
			continue;
		tree = defined_tree(rg, s);
		found = has_resource(w, tree, resource) ||
			((is_behind(rg, s) || s->state == RG_FAILED) && has_resource(w, s->local->tree, resource));
		rg_tree_free(tree);
	}
	return found;
}
