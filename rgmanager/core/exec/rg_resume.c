/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service is stopped by the definition that started it, also after a restart of rgmanager.
 *
 * The next rgmanager of this boot resumes with the recorded trees (rg_definition.c). It then checks, stops and claims what its
 * predecessor would have, whatever updates have come in between.
 */
#include <errno.h>
#include <string.h>

#include "rg_exec_priv.h"

/* ---- the start of the daemon ---- */

/* Goes through the records of the options. Neighbours that share a document share its reading. */
struct reader {
	const struct rg_options *opt;
	unsigned at;
	struct rg_rm *rm;
	int error;
	/* Of the last record. The caller may take the tree, which is NULL if the record cannot be used. */
	const char *service;
	struct clu_buf header;
	struct rg_inst *tree;
	struct rg_gaps gaps;
};

static bool has_final_form(const struct rg_rm *rm, const char *service)
{
	const struct rg_policy *p = rg_rm_policy(rm, service);

	return p && (!p->mode || p->role);
}

/* With the services of all protocol versions. */
static void read_document(struct reader *r, const struct rg_definition_record *record, size_t skip)
{
	struct clu_buf findings = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	int e = clu_conf_parse((const char *)record->document + skip, record->len - skip, "cluster.conf", &conf, &findings);

	r->rm = rg_rm_free(r->rm);
	if (e == 0)
		e = rg_rm_read(conf, &r->rm, &findings);
	if (e == 0 && !has_final_form(r->rm, record->service))
		e = rg_rm_upgrade(r->rm, RG_PROTO_MAX, &findings);
	clu_conf_unref(conf);
	clu_buf_free(&findings);
	if (e == -ENOMEM)
		r->error = e;
	if (e < 0)
		r->rm = rg_rm_free(r->rm);
}

/* false: there is no record left, and the reader holds nothing any more. */
static bool read_next(struct reader *r)
{
	struct clu_buf findings = CLU_BUF_INIT;
	const struct rg_definition_record *record;
	const struct rg_policy *p;
	size_t skip;

	r->tree = rg_tree_free(r->tree);
	r->gaps = (struct rg_gaps){ .n_agents = 0 };
	clu_buf_free(&r->header);
	if (r->error || r->at == r->opt->n_definitions) {
		r->rm = rg_rm_free(r->rm);
		return false;
	}
	record = &r->opt->definitions[r->at++];
	r->service = record->service;
	skip = rg_definition_header(record, &r->header);
	if (r->at == 1 || record->document != record[-1].document || !has_final_form(r->rm, r->service))
		read_document(r, record, skip);
	p = rg_rm_policy(r->rm, r->service);
	if (r->header.error || (p && rg_tree_build(p, &r->opt->registry, &r->tree, &findings, &r->gaps) == -ENOMEM))
		r->error = -ENOMEM;
	if (r->tree)
		rg_tree_set_origin(r->tree, r->rm->conf, r->service);
	clu_buf_free(&findings);
	return true;
}

int rg_resume_check(const struct rg_options *opt, const char **ret_service, struct clu_buf *ret_lack)
{
	struct reader r = { .opt = opt };

	while (read_next(&r))
		if (r.gaps.essential || r.gaps.n_agents > rg_definition_left_out(&r.header)) {
			*ret_service = r.service;
			clu_buf_str(ret_lack, r.gaps.agent);
			r.error = -ENOENT;
		}
	return r.error;
}

static void resume(struct rg *rg, struct reader *r)
{
	struct rg_svc *s = r->tree ? rg_svc_add(rg, r->service) : NULL;

	if (!s) {
		clu_out_note(rg->out, CLU_WARNING, "rg.resume", r->service, "", "",
			"the definition that started it cannot be used, so the present cluster.conf counts", NULL);
		rg_definition_remove(rg, r->service);
		return;
	}
	s->gone = s->local->resumed = true;
	s->local->runs_without = r->gaps.n_agents;
	s->local->recorded_conf = clu_conf_ref(r->tree->conf);
	s->local->recorded_header = r->header;
	memcpy(s->local->recorded_as, r->tree->service, sizeof(s->local->recorded_as));
	rg_definition_mark_active(&r->header, r->tree);
	rg_tree_use(s->local, r->tree);
	r->tree = NULL;
	r->header = (struct clu_buf)CLU_BUF_INIT;
}

void rg_resume(struct rg *rg)
{
	struct reader r = { .opt = &rg->opt };

	while (read_next(&r))
		resume(rg, &r);
	rg->error = r.error ? r.error : rg->error;
	rg->opt.definitions = NULL;
	rg->opt.n_definitions = 0;
}

bool rg_was_left_running(const struct rg *rg, const struct rg_local *l)
{
	if (l->resumed)
		return !l->tree || l->tree->left_active;
	return !rg->opt.keeps_definitions || rg->opt.after_earlier_release;
}

/* ---- a resumed service that cluster.conf no longer has ---- */

/* The one service that has resources of it now, and nothing of its own here. NULL: none, or several. */
static struct rg_svc *successor_of(const struct rg *rg, const struct rg_svc *removed)
{
	struct rg_svc *found = NULL;

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];

		if (s->gone || rg_is_foreign(rg, s) || !rg_trees_overlap(s->local->tree, removed->local->tree))
			continue;
		if (found || rg_may_hold_tree(s->local) || s->local->op.kind || s->local->tree_has_gaps)
			return NULL;
		found = s;
	}
	return found;
}

/* The service was renamed, or has changed its form. Its first stop would pull the resources from under the new one. */
void rg_resume_hand_over(struct rg *rg, struct rg_svc *removed)
{
	struct rg_local *from = removed->local, *to;
	struct rg_svc *s = NULL;

	if (from->resumed && !from->inited && !from->op.kind && !from->tree_has_gaps)
		s = successor_of(rg, removed);
	if (!s)
		return;
	to = s->local;
	to->next = to->tree;
	to->next_differs = to->next && from->tree && rg_delta_exists(from->tree, to->next);
	to->change = RG_CHANGE_NEW;
	to->resumed = true;
	to->inited = to->inited && to->inherited;
	to->recorded_conf = from->recorded_conf;
	clu_buf_free(&to->recorded_header);
	to->recorded_header = from->recorded_header;
	memcpy(to->recorded_as, from->recorded_as, sizeof(to->recorded_as));
	rg_tree_use(to, from->tree);
	rg_tree_use(from, NULL);
	from->recorded_header = (struct clu_buf)CLU_BUF_INIT;
	from->recorded_conf = NULL;
	from->resumed = false;
}
