/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A service that reads the files in a mount point would find other ones on the node that has the disk. */
#include <stdio.h>

#include "rg_machine_priv.h"

static void tell_readers(struct rg *rg, const struct rg_svc *disk, struct rg_obstacle found)
{
	struct rg_obstacle o = { disk->owner, RG_FILES_COVERED, RG_IMPAIRED, .resource = rg_identity_hash(disk->name) };

	snprintf(o.services, sizeof(o.services), "%s", disk->name);
	snprintf(o.why, sizeof(o.why), "%s has its disk there (%.400s; with= lets it use the disk)", disk->name, found.why);
	for (struct rg_svc **s = rg->cluster.svcs; s < rg->cluster.svcs + rg->cluster.n_svcs; s++)
		if ((*s)->owner == found.nodeid && clu_preflight_share_name(found.services, (*s)->name))
			rg->error = rg_obstacle_set(*s, &o) ?: rg->error;
}

/* Only a running process shows what it reads. So a reader that is down keeps its obstacle, which follows the disk. */
void rg_readers_review(struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;

	for (struct rg_svc **s = c->svcs; s < c->svcs + c->n_svcs; s++) {
		const struct rg_node *owner = (*s)->n_obstacles ? rg_node_find(c, (*s)->owner) : NULL;

		if (owner && owner->answers && (*s)->state == RG_STARTED)
			rg_obstacles_drop(*s, 0, RG_FILES_COVERED);
		for (struct rg_obstacle *o = (*s)->obstacles; o && o < (*s)->obstacles + (*s)->n_obstacles; o++)
			if (o->kind == RG_FILES_COVERED)
				o->nodeid = rg_svc_find(c, o->services) ? rg_svc_find(c, o->services)->owner : 0;
	}
	for (struct rg_svc **s = c->svcs; s < c->svcs + c->n_svcs; s++)
		for (unsigned i = 0; i < (*s)->n_obstacles && !(*s)->gone; i++)
			if ((*s)->obstacles[i].kind == RG_COVERS_FILES)
				tell_readers(rg, *s, (*s)->obstacles[i]);
}
