/* SPDX-License-Identifier: GPL-2.0-or-later */
/* S9: no acknowledged write of a replicated service is lost. S7: its redundancy returns by itself. */
#include <stdlib.h>

#include "rg_machine.h"
#include "sim_copies.h"
#include "sim_rules.h"

#define SERVES_US 30000000u

/* Only `async` has the attribute. */
static unsigned long allowed_loss(const struct sim_world *w)
{
	const char *max_lag = clu_node_attr(clu_node_path(clu_conf_root(w->conf), "rm/service"), "max_lag");

	return max_lag ? strtoul(max_lag, NULL, 10) : 0;
}

void sim_promise_s9_promoted(struct sim_world *w, unsigned node, bool accepts_loss)
{
	struct sim_copies *d = w->copies;
	const struct sim_copy *c = &d->copy[node];
	unsigned kept = d->acked;

	while (!sim_copy_holds(d, c->head, kept))
		kept = d->write[kept].parent;
	if (!c->head || c->foreign)
		sim_fail(w, "S9: node %u is promoted with an empty or foreign copy", node);
	else if (accepts_loss && !(d->named & SIM_BIT(node)))
		sim_fail(w, "S9: node %u is promoted by force, and no operator has named it", node);
	else if (d->write[d->acked].offset - d->write[kept].offset > allowed_loss(w) && !accepts_loss)
		sim_fail(w, "S9: node %u is promoted at offset %u, and lacks writes that were acknowledged up to %u", node,
			d->write[c->head].offset, d->write[d->acked].offset);
	d->acked = accepts_loss ? 0 : kept;
}

void sim_promise_s9_source(struct sim_world *w, unsigned node, unsigned source)
{
	const struct sim_copies *d = w->copies;

	if (d->copy[node].foreign)
		sim_fail(w, "S9: the foreign copy of node %u is overwritten", node);
	if (!sim_copy_holds(d, d->copy[source].head, d->acked))
		sim_fail(w, "S9: node %u follows node %u, which lacks acknowledged writes", node, source);
}

static const struct rg_cluster *cluster_of(const struct sim_world *w)
{
	return &((const struct rg *)w->node[1].d[SIM_RGM].core)->cluster;
}

bool sim_copies_are_missing(const struct sim_world *w, const struct rg_svc *s)
{
	bool any_sound = false;

	if (!w->copies || (!s->sync && !s->policy->standby_of))
		return false;
	if (!s->sync)
		return sim_copies_service(w, 1)->state != RG_STARTED;
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct rg_svc *replica = rg_replica_service(cluster_of(w), s, w->node[i].nodeid);

		if (replica && replica->state != RG_STARTED)
			return true;
		any_sound |= replica && !w->copies->copy[i].restored;
	}
	return !any_sound;
}

void sim_promise_copies_at_rest(struct sim_world *w)
{
	const struct rg_svc *s = w->copies && !w->failure[0] ? sim_copies_service(w, 1) : NULL;

	if (s && s->state == RG_STOPPED && s->armed && !s->flags && !sim_copies_are_missing(w, s))
		sim_fail(w, "S7: all copies run, and none is promoted");
	if (!s || s->state != RG_STARTED || s->flags & RG_FLAG_FROZEN)
		return;
	/* A frozen server that has died is not recovered, and nobody can follow it. */
	if (rg_replica_service(cluster_of(w), s, s->owner)->flags & RG_FLAG_FROZEN)
		return;
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct rg_svc *replica = rg_replica_service(cluster_of(w), s, w->node[i].nodeid);

		if (replica && replica->flags & RG_FLAG_FROZEN)
			return;
		if (replica && replica->state == RG_STARTED && !w->copies->copy[i].foreign &&
			!rg_copy_is_in_sync(s->sync, w->node[i].nodeid))
			sim_fail(w, "S7: the copy of node %u runs, and does not get in sync", i);
	}
	if (w->now_us > w->copies->acked_us + SERVES_US && (s->policy->mode != RG_STRICT || s->sync->record.set.n > 1))
		sim_fail(w, "S7: %s is started, and acknowledges no write", s->name);
}
