/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How well this node can serve. fenced lets the fitter node of a pair win a split. */
#include "rg_report_priv.h"

enum clu_fitness rg_fitness(const struct rg *rg, uint32_t services)
{
	bool has_only_copy = false;

	for (unsigned i = 0; rg->cluster.rm && rg->cluster.rm->replicated && i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (!s->sync || !s->sync->record.set.n || s->state == RG_DISABLED ||
			!rg_replica_service(&rg->cluster, s, rg->self))
			continue;
		if (!rg_ids_has(&s->sync->record.set, rg->self))
			return CLU_UNAVAILABLE;
		has_only_copy |= s->sync->record.set.n == 1;
	}
	if (rg_is_drained(&rg->cluster, rg->self) || (rg->shutdown && !services))
		return has_only_copy ? CLU_IMPAIRED : CLU_UNAVAILABLE;
	return rg_is_avoided(rg_node_find(&rg->cluster, rg->self)) ? CLU_IMPAIRED : CLU_FIT;
}
