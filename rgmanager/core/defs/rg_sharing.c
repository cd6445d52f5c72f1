/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The resources of a service, and whether cluster.conf names them elsewhere too. */
#include "rg_identity.h"
#include "rg_lvs.h"
#include "rg_tree.h"

static enum rg_sharing sharing_of(const struct rg_policy *p, const struct clu_node *x, const struct rg_resource *r)
{
	bool may_conflict = clu_res_has(&r->res, CLU_RES_ONE_NODE);
	bool shared = p->instances || (may_conflict && !clu_res_is_exclusive(&r->res));
	const struct clu_node *use;

	if (p->instances && clu_res_conflict(&r->res, &r->res))
		return RG_CONTESTED;
	for (unsigned at = 0; (may_conflict || !shared) && (use = rg_defs_next_use(p->defs, r->identity, &at));) {
		const struct clu_res other = rg_defs_resource(p->defs, use);

		if (use != x && clu_res_conflict(&r->res, &other))
			return RG_CONTESTED;
		shared = shared || use != x;
	}
	return shared ? RG_SHARED : RG_UNIQUE;
}

static bool visit(const struct rg_policy *p, const struct clu_node *x, unsigned depth, rg_resource_fn *fn, void *ctx)
{
	char identity[CLU_RES_IDENTITY_MAX];
	struct rg_resource r = { .res = rg_defs_resource(p->defs, x), .identity = identity };

	if (clu_res_identity(&r.res, identity)) {
		r.sharing = sharing_of(p, x, &r);
		if (fn(ctx, &r))
			return true;
	}
	for (const struct clu_node *c = clu_node_child(x, NULL); c && depth < RG_MAX_DEPTH; c = clu_node_next(c, NULL))
		if (!rg_lvs_is_part(c) && visit(p, c, depth + 1, fn, ctx))
			return true;
	return false;
}

bool rg_each_resource(const struct rg_policy *p, rg_resource_fn *fn, void *ctx)
{
	return p && p->role != RG_ROLE_COPY && visit(p, p->xml, 0, fn, ctx);
}
