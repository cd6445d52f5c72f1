/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service that reads the files in a mount point would find other ones on the node that has the disk.
 * Only a running process shows what it reads. So a reader keeps its obstacle until it runs again, also in the ledger file.
 */
#include <stdio.h>

#include "rg_machine_priv.h"

static bool add_mountpoint(void *hash, const struct rg_resource *r)
{
	const char *folder = clu_res_value(&r->res, CLU_RES_MOUNTPOINT);

	*(uint32_t *)hash += folder ? rg_identity_hash(folder) : 0;
	return false;
}

static uint32_t hash_of_mounts(const struct rg_svc *disk)
{
	uint32_t hash = rg_identity_hash(disk->name);

	(void)rg_each_element(disk->policy, add_mountpoint, &hash);
	return hash;
}

static void tell_readers(struct rg *rg, const struct rg_svc *disk, struct rg_obstacle found)
{
	struct rg_obstacle o = { disk->owner, RG_FILES_COVERED, RG_IMPAIRED, .resource = hash_of_mounts(disk) };

	snprintf(o.services, sizeof(o.services), "%s", disk->name);
	snprintf(o.why, sizeof(o.why), "%s has its disk there (%.400s; with= lets it use the disk)", disk->name, found.why);
	for (struct rg_svc **s = rg->cluster.svcs; s < rg->cluster.svcs + rg->cluster.n_svcs; s++)
		if ((*s)->owner == found.nodeid && clu_preflight_share_name(found.services, (*s)->name))
			rg->error = rg_obstacle_set(*s, &o) ?: rg->error;
}

/* The node's first check after the reader's start confirms this, or ends it. */
static void bar_disk(struct rg *rg, struct rg_svc *disk, const struct rg_svc *reader)
{
	struct rg_obstacle o = { reader->owner, RG_COVERS_FILES, .ability = RG_UNABLE };

	snprintf(o.services, sizeof(o.services), "%s", reader->name);
	snprintf(o.why, sizeof(o.why), "its mount point holds files that %s reads", reader->name);
	if (disk->owner != reader->owner && !rg_obstacle_at(disk, reader->owner, RG_COVERS_FILES))
		rg->error = rg_obstacle_set(disk, &o) ?: rg->error;
}

/* An update ends an obstacle if it relates the two services, or changes the mount points. Returns whether any remains. */
static bool follow_disks(struct rg *rg, struct rg_svc *s, bool starts)
{
	const uint32_t ended = UINT32_MAX;
	bool any = false;

	for (struct rg_obstacle *o = s->obstacles; o < s->obstacles + s->n_obstacles; o++) {
		struct rg_svc *disk;

		if (o->kind != RG_FILES_COVERED)
			continue;
		disk = rg_svc_find(&rg->cluster, o->services);
		o->nodeid = ended;
		if (!disk || !disk->policy || !s->policy || o->resource != hash_of_mounts(disk) ||
			rg_may_share_disk(rg->cluster.rm, disk->policy, s->policy))
			continue;
		o->nodeid = disk->owner;
		any = true;
		if (starts)
			bar_disk(rg, disk, s);
	}
	rg_obstacles_drop(s, ended, RG_FILES_COVERED);
	return any;
}

bool rg_readers_review(struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;
	bool any = false;

	for (struct rg_svc **s = c->svcs; s < c->svcs + c->n_svcs; s++) {
		const struct rg_node *owner = (*s)->n_obstacles ? rg_node_find(c, (*s)->owner) : NULL;

		if (owner && owner->answers && (*s)->state == RG_STARTED)
			rg_obstacles_drop(*s, 0, RG_FILES_COVERED);
		else if ((*s)->n_obstacles)
			any |= follow_disks(rg, *s, owner && owner->answers && (*s)->state == RG_STARTING);
	}
	for (struct rg_svc **s = c->svcs; s < c->svcs + c->n_svcs; s++)
		for (unsigned i = 0; i < (*s)->n_obstacles && !(*s)->gone; i++)
			if ((*s)->obstacles[i].kind == RG_COVERS_FILES)
				tell_readers(rg, *s, (*s)->obstacles[i]);
	return any;
}
