/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's resource trees follow the cluster.conf in force. The group is told which agents are missing here (rg_lack.c),
 * and they are looked for again from time to time.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"
#include "rg_v7.h"

#define LOOK_AGAIN_MS 10000u
#define LOOK_PAUSE_MS 2000u /* at least: a machine with containers changes its mounts all the time */

void rg_look_later(struct rg *rg)
{
	if (rg->look_again_ms)
		return;
	rg->look_again_ms = rg->now_ms + LOOK_AGAIN_MS;
	rg->look_earliest_ms = rg->now_ms + LOOK_PAUSE_MS;
}

void rg_look_soon(struct rg *rg)
{
	if (rg->look_again_ms)
		rg->look_again_ms = rg->look_earliest_ms;
}

static void lack_found(struct rg *rg, struct rg_svc *s, const struct rg_gaps *gaps)
{
	struct rg_local *l = s->local;
	bool optional = gaps->n_agents && !gaps->essential;

	if (*l->lack || *gaps->agent)
		snprintf(l->lack, sizeof(l->lack), "%s", gaps->agent);
	if (*l->lack && optional != l->lack_optional)
		clu_buf_free(&l->lack_said);
	l->lack_optional = optional;
	l->n_lacking = gaps->n_agents;
	if (strcmp(l->lack, clu_buf_text(&l->lack_said)) != 0)
		rg->lacks_due = true;
	if (*l->lack)
		rg_look_later(rg);
}

/* Its first stop has failed, and the new tree would not stop all of that. A corrected definition replaces the old one. */
static bool loses_unstopped(const struct rg *rg, const struct rg_svc *s, struct rg_inst *next)
{
	const struct rg_local *l = s->local;

	return l->init_failed && !l->active && !l->excused && !l->tree_has_gaps &&
	       rg_ledger_has(s, rg->self, RG_UNATTENDED) && !rg_tree_includes(next, l->tree);
}

static void renew_resumed(const struct rg *rg, struct rg_svc *s, struct rg_inst *next)
{
	s->local->resumed = s->local->resumed ? rg_may_hold_tree(s->local) : loses_unstopped(rg, s, next);
}

/*
 * A service that runs keeps the tree by which it was started until the new one
 * was compared with it. While an operation walks through the trees nothing is
 * exchanged; its end does that.
 */
void rg_tree_renew(struct rg *rg, struct rg_svc *s)
{
	const struct rg_policy *p = s->policy;
	struct rg_local *l = s->local;
	struct clu_buf findings = CLU_BUF_INIT;
	struct rg_inst *tree = NULL;
	struct rg_gaps gaps = { .n_agents = 0 };
	bool held;
	int r;

	if (l->op.kind) {
		l->rebuild = true;
		return;
	}
	l->rebuild = false;
	if (!p) {
		renew_resumed(rg, s, NULL);
		return;
	}
	r = rg_tree_build(p, &rg->opt.registry, &tree, &findings, &gaps);
	if (r == -ENOMEM)
		rg->error = r;
	if (tree)
		rg_tree_set_origin(tree, rg->cluster.rm->conf, s->name);
	/* What is looked for again and again is told once. */
	if (*l->lack && !strcmp(l->lack, gaps.agent) && !strcmp(clu_buf_text(&l->fault), gaps.part))
		clu_buf_free(&findings);
	rg_text_set(rg, &l->fault, gaps.part);
	lack_found(rg, s, &gaps);
	rg_note_findings(rg, s->name, &findings);
	l->next = rg_tree_free(l->next);
	/* An operator has vouched for the old resources. Another service may have them by now. */
	if (l->stop_failed && l->excused)
		l->active = l->inherited = false;
	renew_resumed(rg, s, tree);
	held = l->active || l->resumed;
	if (held && ((gaps.n_agents && (gaps.essential || gaps.n_agents > l->runs_without)) || rg_resume_lack(rg, s))) {
		/* It runs on as it is: what it shall be now cannot be run here. */
		rg_tree_free(tree);
		l->change = RG_CHANGE_NONE;
	} else if (!held || !l->tree || (l->tree_has_gaps && !l->active && rg_tree_includes(tree, l->tree))) {
		rg_tree_free(l->tree);
		rg_tree_use(l, tree);
		l->change = RG_CHANGE_NONE;
		l->tree_has_gaps = gaps.n_agents != 0;
		if (l->active)
			rg_tree_set_state(tree, RG_I_STARTED);
	} else {
		l->next = tree;
		l->next_differs = tree && rg_delta_exists(l->tree, tree);
		l->runs_without = gaps.n_agents;
		l->change = tree ? RG_CHANGE_NEW : RG_CHANGE_NONE;
		l->next_may_run = l->next_may_run || l->tree_has_gaps;
	}
}

void rg_tree_use(struct rg_local *l, struct rg_inst *tree)
{
	l->tree = tree;
	l->tree_has_gaps = false;
	l->tree_bits = rg_share_bits(tree);
	l->next_check_ms = 0;
}

void rg_tree_advance(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct rg_inst *old = l->tree;

	if (strcmp(old->key, l->next->key) != 0)
		clu_out_note(rg->out, CLU_INFO, "rg.new_name", s->name, old->key, l->next->key, "it runs on under the new name",
			NULL);
	/* The next rgmanager needs the former name too. */
	l->next->has_old_name = rg_delta_keep_names(l->next);
	if (l->next->has_old_name)
		rg_tree_set_origin(l->next, old->conf, old->service);
	rg_tree_use(l, l->next);
	l->next = old;
	l->next_may_run = false;
}

void rg_trees_renew(struct rg *rg)
{
	if (rg->trees_due)
		rg_definition_prepare(rg);
	for (unsigned i = 0; i < rg->cluster.n_svcs && rg->trees_due; i++)
		rg_tree_renew(rg, rg->cluster.svcs[i]);
	for (unsigned i = 0; i < rg->cluster.n_svcs && rg->trees_due; i++)
		if (rg_svc_is_over(rg->cluster.svcs[i]))
			rg_resume_hand_over(rg, rg->cluster.svcs[i]);
	rg->trees_due = false;
}

bool rg_may_start_incomplete(const struct rg *rg, const struct rg_svc *s)
{
	return s->local->lack_optional && !s->ran_complete && !rg_other_may_be_complete(&rg->cluster, s, rg->self);
}

void rg_look_again(struct rg *rg)
{
	if (!rg->look_again_ms || rg->now_ms < rg->look_again_ms)
		return;
	rg->look_again_ms = 0;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (*s->local->lack && !s->gone)
			rg_tree_renew(rg, s);
		else if (s->local->refusal.len && s->local->next && !s->local->change && !s->hides_data)
			s->local->change = RG_CHANGE_NEW;
	}
}

uint64_t rg_look_deadline(const struct rg *rg)
{
	if (rg->lacks_due && rg->admitted)
		return rg->now_ms;
	return rg->look_again_ms ? rg->look_again_ms : CLU_NEVER;
}

void rg_say_lacks(struct rg *rg)
{
	Hawser__RgMessage m;
	struct clu_buf list = CLU_BUF_INIT;

	if (!rg->lacks_due || !rg->admitted)
		return;
	rg->lacks_due = false;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];
		struct rg_lack lack;

		if (s->gone || !strcmp(s->local->lack, clu_buf_text(&s->local->lack_said)))
			continue;
		rg_text_set(rg, &s->local->lack_said, s->local->lack);
		lack = (struct rg_lack){ .optional = s->local->lack_optional };
		memcpy(lack.why, s->local->lack, sizeof(lack.why));
		rg_lack_pack(s, &lack, CLU_PB_FIELD(rg_message, lacks), &list);
	}
	m = rg_message(RG_M_LACKS, NULL);
	if (list.len || list.error)
		rg_send_with(rg, &m, &list);
}
