/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replicated services: all copies are in sync at first, and a standby that the primary can reach has no lag. */
#include "rg_domain.h"
#include "rg_sim.h"
#include "rg_sync_wire.h"

void rgsim_first_records(const struct rgsim *s, struct clu_buf *ret)
{
	clu_buf_str(ret, RG_SYNC_HEAD);
	for (const struct rg_policy *p = s->rm->policies; p < s->rm->policies + s->rm->n_policies; p++) {
		struct rg_sync_record r = { .lineage = 1, .epoch = 1, .identity = "-", .async = p->mode == RG_ASYNC };

		if (!p->mode)
			continue;
		for (unsigned i = 1; i <= s->w->n_nodes; i++)
			if (!rg_domain_forbids(s->rm, p, s->w->node[i].nodeid))
				rg_ids_add(&r.set, s->w->node[i].nodeid);
		r.primary = r.set.id[0];
		rg_sync_record_append(ret, &r, p->name);
	}
}

void rgsim_position(const struct rgsim *s, unsigned node, struct clu_buf *ret)
{
	clu_buf_str(ret, "copy: - 0\nrole: primary\n");
	for (unsigned i = 1; i <= s->w->n_nodes; i++)
		if (i != node && s->w->node[i].power && s->w->node[i].side == s->w->node[node].side)
			clu_buf_printf(ret, "standby: %s 0\n", rgsim_node_name(s, i));
}
