/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * COMPAT: a service that this daemon takes over from an earlier release while one of its agents is missing. That release kept
 * no records (rg_active.c), so only the cluster's state tells that the resource may be active. A rename or a restart of all
 * daemons loses that state. So the agent's type is kept, and recorded, as soon as the state shows it.
 */
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"

/* Over a list of types, each with its NUL. NULL: the end. */
static const char *next_type(const struct clu_buf *list, const char *type)
{
	const size_t at = type ? (size_t)(type - list->data) + strlen(type) + 1 : 0;

	return at < list->len ? list->data + at : NULL;
}

static bool has_type(const struct clu_buf *list, const char *type)
{
	for (const char *t = NULL; (t = next_type(list, t));)
		if (!strcmp(t, type))
			return true;
	return false;
}

static void record(struct rg *rg, const struct rg_svc *s, const char *type, enum rg_device what)
{
	struct rg_active_request q;
	struct clu_buf key = CLU_BUF_INIT;

	memset(&q, 0, sizeof(q));
	clu_buf_printf(&key, "takeover:%s:%s", s->name, type);
	rg_key_file_name(clu_buf_text(&key), q.name);
	snprintf(q.agent, sizeof(q.agent), "%s", type);
	if (key.error)
		rg->error = key.error;
	else if (rg->opt.is_recorded_active)
		clu_out_device(rg->out, what, 0, &q, sizeof(q));
	clu_buf_free(&key);
}

static void keep_type(struct rg *rg, struct rg_svc *s, const char *type)
{
	struct clu_buf *kept = &s->local->unstoppable_types;

	if (has_type(kept, type))
		return;
	clu_buf_append(kept, type, strlen(type) + 1);
	if (kept->error)
		rg->error = kept->error;
	record(rg, s, type, RG_DEVICE_ACTIVE_TYPE);
}

void rg_takeover_end(struct rg *rg, struct rg_svc *s)
{
	for (const char *t = NULL; (t = next_type(&s->local->unstoppable_types, t));)
		record(rg, s, t, RG_DEVICE_INACTIVE);
	clu_buf_free(&s->local->unstoppable_types);
}

static bool is_unstoppable(const struct rg *rg, const char *type)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (has_type(&rg->cluster.svcs[i]->local->unstoppable_types, type))
			return true;
	return false;
}

/* Without the agent nobody knows which attribute names a resource. A new one of that type may be the old one, renamed. */
void rg_takeover_set_missing(struct rg *rg, struct rg_svc *s, struct clu_buf *types)
{
	struct rg_local *l = s->local;

	for (const char *t = NULL; (t = next_type(types, t));)
		if (!has_type(&l->missing_types, t) && is_unstoppable(rg, t))
			keep_type(rg, s, t);
	if (types->error)
		rg->error = types->error;
	clu_buf_free(&l->missing_types);
	l->missing_types = *types;
	*types = (struct clu_buf)CLU_BUF_INIT;
}

static bool may_be_active_here(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_local *l = s->local;
	bool was_frozen_here = s->state == RG_STARTED && rg_has(&rg->cluster, RG_F_UNFREEZE_FAILED);
	bool taken_over = s->owner == rg->self && (l->active || l->inherited || was_frozen_here);

	return taken_over || rg_ids_has(&s->left_at, rg->self);
}

void rg_takeover_follow(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	if (!l->missing_types.len || !l->tree_has_gaps || s->gone)
		return;
	/* If no member has the agent, the earlier release ran the service without that resource. */
	if (rg_may_start_incomplete(rg, s))
		rg_takeover_end(rg, s);
	else if (may_be_active_here(rg, s))
		for (const char *t = NULL; (t = next_type(&l->missing_types, t));)
			keep_type(rg, s, t);
}

const char *rg_takeover_lack(struct rg *rg, struct rg_svc *s)
{
	const struct rg_local *l = s->local;
	const char *why = "has no resource agent for it";

	/* A guest that has left cluster.conf is not stopped. */
	if (s->gone && (!l->tree || rg_outlives_conf(l->tree)))
		return NULL;
	rg_takeover_follow(rg, s);
	for (const char *t = NULL; (t = next_type(&l->unstoppable_types, t));) {
		if (l->tree_has_gaps && has_type(&l->missing_types, t))
			return l->lack;
		/* The resource has left cluster.conf. */
		if (!rg->opt.registry.lookup(rg->opt.registry.ctx, t, &why))
			return why;
	}
	return NULL;
}
