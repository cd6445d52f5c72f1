/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An earlier release has run in this boot, and has recorded no definitions (rg_definition.c). The group's state stands in. */
#include <errno.h>
#include <string.h>

#include "rg_delta.h"
#include "rg_exec.h"
#include "rg_v7.h"

static bool group_has_it_here(const struct rg *rg, const struct rg_svc *s)
{
	return (s->owner == rg->self && rg_is_left_alone(s)) || rg_ledger_has(s, rg->self, RG_UNATTENDED);
}

static void note_missing_agent(struct rg *rg, struct rg_svc *s)
{
	struct clu_buf findings = CLU_BUF_INIT;
	struct rg_gaps gaps = { .type = &s->local->missing_agent };
	struct rg_inst *tree = NULL;

	if (rg_tree_build(s->policy, &rg->opt.registry, &tree, &findings, &gaps) == -ENOMEM || gaps.type->error)
		rg->error = -ENOMEM;
	rg_tree_free(tree);
	clu_buf_free(&findings);
}

static void take_over(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	l->resumed = true;
	rg_definition_mark_active(&l->recorded_header, l->tree);
	/* If no member has the agent, the earlier release ran the service without that resource. */
	l->tree_has_gaps = l->tree_has_gaps && !rg_may_start_incomplete(rg, s);
	l->runs_without = l->tree_has_gaps ? 0 : l->n_lacking;
	if (l->tree_has_gaps)
		note_missing_agent(rg, s);
	rg_definition_record(rg, s);
}

void rg_resume_take_over(struct rg *rg)
{
	for (unsigned i = 0; rg->opt.after_earlier_release && !rg->init_done && i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		const struct rg_local *l = s->local;

		if (s->policy && rg_local_is_idle(l) && (!l->inited || l->inherited) && group_has_it_here(rg, s))
			take_over(rg, s);
	}
}

const char *rg_resume_lack(const struct rg *rg, const struct rg_svc *s)
{
	const struct rg_local *l = s->local;
	const char *why = "has no resource agent for it";

	/* A guest that has left cluster.conf is not stopped. */
	if (!l->missing_agent.len || !l->tree_has_gaps || (s->gone && (!l->tree || rg_outlives_conf(l->tree))))
		return NULL;
	if (!rg->opt.registry.lookup(rg->opt.registry.ctx, l->missing_agent.data, &why))
		return why;
	return *l->lack && !s->gone ? l->lack : NULL;
}

/* Without a definition, the proof for a claim is the first stop of the resource's new service. */
static bool first_stop_missed(const struct rg_local *l, const struct rg_entry *e)
{
	const struct rg_inst *i = l->init_failed ? rg_tree_find_identity(l->tree, e->identity) : NULL;

	return i && i->state == RG_I_FAILED && !l->excused;
}

bool rg_first_stop_missed_any(const struct rg *rg, const struct rg_svc *s)
{
	for (unsigned k = 0; k < rg->cluster.claims.n; k++)
		if (rg->cluster.claims.list[k].nodeid == rg->self && first_stop_missed(s->local, &rg->cluster.claims.list[k]))
			return true;
	return false;
}

bool rg_is_unrecorded(const struct rg_svc *s, const struct rg_entry *e)
{
	const struct rg_local *l = s->local;

	return first_stop_missed(l, e) || (l->tree_has_gaps && l->missing_agent.len && !strcmp(e->svc, s->name));
}
