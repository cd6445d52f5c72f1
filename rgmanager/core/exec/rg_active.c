/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which resources may be active on this node, for the next rgmanager of this boot. A resource is recorded before its start
 * and whenever it is found running. The record ends with its stop. rg_active_dir.c keeps the records.
 */
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"

void rg_active_set(struct rg *rg, const struct rg_inst *i, bool active)
{
	struct rg_active_request q;

	if (!rg->opt.is_recorded_active)
		return;
	memset(&q, 0, sizeof(q));
	rg_resource_file_name(i, q.name);
	snprintf(q.agent, sizeof(q.agent), "%s", i->meta->path ? i->meta->path : "");
	clu_out_device(rg->out, active ? RG_DEVICE_ACTIVE : RG_DEVICE_INACTIVE, 0, &q, sizeof(q));
}

void rg_active_stopped(struct rg *rg, const struct rg_inst *i)
{
	if (rg->opt.is_recorded_active && !rg_other_users(rg, i))
		rg_active_set(rg, i, false);
}

bool rg_active_recorded(const struct rg *rg, const struct rg_inst *i)
{
	char name[RG_CGROUP_NAME_MAX];

	rg_resource_file_name(i, name);
	return rg->opt.is_recorded_active && rg->opt.is_recorded_active(name);
}

void rg_active_arriving(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	if (l->tree && l->arrival_txn != s->txn)
		rg_active_set(rg, l->tree, true);
	l->arrival_txn = s->txn;
}
