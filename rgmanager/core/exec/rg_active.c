/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which resources may be active on this node, for the next rgmanager of this boot. A resource is recorded before its start
 * and whenever it is found running. The record ends with its stop. rg_active_dir.c keeps the records.
 */
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"

static const char *script_file(const struct rg_inst *i)
{
	return strcmp(i->meta->type, "script") ? NULL : rg_inst_value(i, "file");
}

/* Scripts and mounts go by what they act on: their names in cluster.conf may change, and need not be unique. */
static void record_name(const struct rg_inst *i, char ret[RG_CGROUP_NAME_MAX])
{
	static const char *const sources[] = { "device", "host", "export", "source" };
	struct clu_buf key = CLU_BUF_INIT;

	if (script_file(i))
		clu_buf_printf(&key, "script:%s", script_file(i));
	else if (i->mountpoint)
		clu_buf_printf(&key, "mount:%s", i->mountpoint);
	for (size_t k = 0; i->mountpoint && k < sizeof(sources) / sizeof(*sources); k++)
		if (rg_inst_value(i, sources[k]))
			clu_buf_printf(&key, ":%s", rg_inst_value(i, sources[k]));
	rg_key_file_name(key.len && !key.error ? key.data : i->key, ret);
	clu_buf_free(&key);
}

void rg_active_set(struct rg *rg, const struct rg_inst *i, bool active)
{
	struct rg_active_request q;

	if (!rg->opt.is_recorded_active)
		return;
	memset(&q, 0, sizeof(q));
	record_name(i, q.name);
	snprintf(q.agent, sizeof(q.agent), "%s", i->meta->path ? i->meta->path : "");
	clu_out_device(rg->out, active ? RG_DEVICE_ACTIVE : RG_DEVICE_INACTIVE, 0, &q, sizeof(q));
}

void rg_active_stopped(struct rg *rg, const struct rg_inst *i)
{
	if (rg->opt.is_recorded_active && (script_file(i) || !rg_other_users(rg, i)))
		rg_active_set(rg, i, false);
}

bool rg_active_recorded(const struct rg *rg, const struct rg_inst *i, char ret_name[RG_CGROUP_NAME_MAX])
{
	record_name(i, ret_name);
	return rg->opt.is_recorded_active && rg->opt.is_recorded_active(ret_name);
}

/* The record ends here only if the guest runs on at its source. In every other case a stop or a check follows on this node. */
void rg_active_follow_migration(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	l->arriving = s->moving == rg->self;
	if (l->tree && (l->arriving || (s->state == RG_STARTED && s->owner != rg->self)))
		rg_active_set(rg, l->tree, l->arriving);
}
