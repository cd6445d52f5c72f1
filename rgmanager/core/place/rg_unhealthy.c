/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A service avoids unhealthy nodes while a healthy one can run it. If none can, health plays no part. */
#include <string.h>

#include "rg_rules_priv.h"

bool rg_is_avoided(const struct rg_node *n)
{
	return n && n->failing;
}

bool rg_health_is_steady(const struct rg_node *n, bool healthy)
{
	return n && rg_is_avoided(n) != healthy && !n->wavering;
}

/* Places are in the order of the cluster's nodes. false: no candidate is unhealthy. */
static bool exclude_unhealthy(const struct rg_cluster *c, struct rg_place *places)
{
	bool any = false;

	for (unsigned i = 0; i < c->n_nodes; i++)
		if (rg_is_avoided(&c->nodes[i]) && places[i].why == RG_FITS) {
			places[i].why = RG_UNHEALTHY;
			any = true;
		}
	return any;
}

void rg_avoid_unhealthy(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	struct rg_place healthy[RG_MAX_NODES];

	memcpy(healthy, places, c->n_nodes * sizeof(*places));
	if (s->policy && exclude_unhealthy(c, healthy) && rg_place(c->rm, s->policy, healthy, c->n_nodes))
		(void)exclude_unhealthy(c, places);
}

bool rg_health_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	struct rg_place places[RG_MAX_NODES];
	unsigned n = rg_health_is_steady(rg_node_find(c, s->owner), false) ? rg_places(c, s, places) : 0;

	/* A node where its last start failed does not count, or the service would go back and forth without end. */
	for (unsigned i = 0; i < n; i++)
		if (places[i].why == RG_FITS && rg_health_is_steady(&c->nodes[i], true) &&
			!rg_start_failure_at(s, places[i].nodeid)) {
			clu_buf_printf(why, "%s fails its health check", rg_cluster_node_name(c, s->owner));
			return true;
		}
	return false;
}
