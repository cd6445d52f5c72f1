/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which nodes cluster.conf allows a service to go to, whatever their state is now. */
#include "rg_rules_priv.h"

bool rg_may_inherit(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	return s->policy && rg_belongs_on(c, s, nodeid) && !rg_domain_forbids(c->rm, s->policy, nodeid);
}

bool rg_ends_with_node(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(c->rm->conf, nodes, CLU_MAX_NODES);

	if (!s->policy || s->policy->recovery == RG_MANUAL)
		return true;
	for (unsigned i = 0; i < n; i++)
		if (nodes[i].nodeid != nodeid && rg_may_inherit(c, s, nodes[i].nodeid))
			return false;
	return true;
}
