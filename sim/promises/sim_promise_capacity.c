/* SPDX-License-Identifier: GPL-2.0-or-later */
/* demand= and __on_failure="fence". Written apart from placement, which it checks. */
#include "rg_member.h"
#include "sim_rules.h"

static uint64_t capacity_of(const struct rg_rm *rm, uint32_t nodeid, unsigned quantity)
{
	for (unsigned i = 0; i < rm->n_capacities; i++)
		if (rm->capacities[i].nodeid == nodeid)
			return rm->capacities[i].amounts.of[quantity];
	return 0;
}

bool sim_demand_fits(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, sim_gives_way_fn *gives_way)
{
	for (unsigned q = 0; q < CLU_MAX_QUANTITIES && rg_has(c, RG_F_CAPACITY); q++) {
		uint64_t sum = s->policy->demand.of[q];

		for (unsigned i = 0; i < c->n_svcs && s->policy->demand.of[q]; i++) {
			const struct rg_svc *o = c->svcs[i];

			if (o != s && o->policy && rg_may_be_active_on(o, nodeid) && !(gives_way && gives_way(c, o, s)))
				sum += o->policy->demand.of[q];
		}
		if (sum > capacity_of(c->rm, nodeid, q))
			return false;
	}
	return true;
}

/* S7: no start overloads its node. */
void sim_promise_s7_start_has_room(struct sim_world *w, unsigned node, const char *svc)
{
	const struct rg_cluster *c = &((struct rg *)w->node[node].d[SIM_RGM].core)->cluster;
	const struct rg_svc *s = rg_svc_find(c, svc);

	if (s && s->policy && s->state == RG_STARTING && !sim_demand_fits(c, s, s->owner, NULL))
		sim_fail(w, "S7: %s starts on node %u, which has no room for its demand", svc, sim_node_index(w, s->owner));
}

/* S3: a failed check gets a node fenced only if cluster.conf asks for that, and another member can serve. */
void sim_promise_s3_check_failure(struct sim_world *w, unsigned node, const char *svc)
{
	const struct rg_cluster *c = &((struct rg *)w->node[node].d[SIM_RGM].core)->cluster;
	const struct rg_svc *s = rg_svc_find(c, svc);
	unsigned others = 0;

	for (unsigned i = 0; i < c->n_nodes; i++)
		others += rg_takes_part(&c->nodes[i]) && c->nodes[i].nodeid != s->owner;
	if (!w->rm_changed && !clu_node_attr(s->policy->xml, "__on_failure"))
		sim_fail(w, "S3: a node is to be fenced for a failed check of %s, which has no __on_failure", svc);
	if (c->maintenance || !others || s->failures > 1)
		sim_fail(w, "S3: a node is to be fenced for a failed check of %s, and that cannot help", svc);
}
