/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How well this node can serve. fenced lets the fitter node of a pair win a split. */
#include "rg_report_priv.h"

enum clu_fitness rg_fitness(const struct rg *rg, uint32_t services)
{
	if (rg_is_drained(&rg->cluster, rg->self) || (rg->shutdown && !services))
		return CLU_UNAVAILABLE;
	return rg_is_avoided(rg_node_find(&rg->cluster, rg->self)) ? CLU_IMPAIRED : CLU_FIT;
}
