/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service is stopped by the definition that started it, also after a restart of rgmanager.
 *
 * For each service that may be active, the node keeps the cluster.conf that its tree was built from (rg_definitions_dir.c). The
 * next rgmanager of this boot resumes with those trees. It then checks, stops and claims what its predecessor would have,
 * whatever updates have come in between.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"

/* ---- the records ---- */

static void send_name(struct rg *rg, enum rg_device what, const char *service)
{
	clu_out_device(rg->out, what, 0, service, strlen(service) + 1);
}

static void use_document(struct rg *rg, struct clu_conf *conf)
{
	size_t len;
	const void *bytes = clu_conf_bytes(conf, &len);

	if (conf == rg->recorded_conf)
		return;
	clu_conf_unref(rg->recorded_conf);
	rg->recorded_conf = clu_conf_ref(conf);
	clu_out_device(rg->out, RG_DEVICE_DOCUMENT, 0, bytes, len);
}

/* A start then needs only a link: a failover writes no file, and a file system that has filled up since does no harm. */
void rg_resume_prepare(struct rg *rg)
{
	if (rg->opt.keeps_definitions && rg->cluster.rm)
		use_document(rg, rg->cluster.rm->conf);
}

static void record(struct rg *rg, const struct rg_inst *tree)
{
	use_document(rg, tree->conf);
	send_name(rg, RG_DEVICE_DEFINED, tree->service);
}

/* After a rename, a record may be that of another service. */
static bool is_recorded_by_other(const struct rg *rg, const struct rg_svc *own)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_local *l = rg->cluster.svcs[i]->local;

		if (l != own->local && l->recorded_conf && !strcmp(l->recorded_as, own->local->recorded_as))
			return true;
	}
	return false;
}

void rg_resume_record(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	const struct rg_inst *tree = rg_may_hold_tree(l) && !l->tree_has_gaps ? l->tree : NULL;

	l->resumed = l->resumed && !l->active;
	if (!rg->opt.keeps_definitions || l->recorded_conf == (tree ? tree->conf : NULL))
		return;
	if (tree)
		record(rg, tree);
	if (l->recorded_conf && (!tree || strcmp(tree->service, l->recorded_as) != 0) && !is_recorded_by_other(rg, s))
		send_name(rg, RG_DEVICE_UNDEFINED, l->recorded_as);
	clu_conf_unref(l->recorded_conf);
	l->recorded_conf = tree ? clu_conf_ref(tree->conf) : NULL;
	snprintf(l->recorded_as, sizeof(l->recorded_as), "%s", tree ? tree->service : "");
}

/* ---- the start of the daemon ---- */

/* With the services of all protocol versions. NULL: it cannot be read. */
static struct rg_rm *read_definitions(struct rg *rg, const struct rg_definition_record *r, const char *name)
{
	struct clu_buf findings = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	struct rg_rm *rm = NULL;
	int e = clu_conf_parse(r->document, r->len, "cluster.conf", &conf, &findings);

	if (e == 0)
		e = rg_rm_read(conf, &rm, &findings);
	if (e == 0 && !rg_rm_policy(rm, name))
		e = rg_rm_upgrade(rm, RG_PROTO_MAX, &findings);
	clu_conf_unref(conf);
	clu_buf_free(&findings);
	if (e == -ENOMEM)
		rg->error = e;
	return e == 0 ? rm : rg_rm_free(rm);
}

/* COMPAT: after an earlier release, rg_takeover.c deals with a tree that lacks agents. */
static struct rg_inst *former_tree(struct rg *rg, const struct rg_rm *rm, const struct rg_policy *p, unsigned *ret_lacking)
{
	struct clu_buf findings = CLU_BUF_INIT;
	struct rg_inst *tree = NULL;
	struct rg_gaps gaps = { .types = NULL };

	if (rg_tree_build(p, &rg->opt.registry, &tree, &findings, &gaps) == -ENOMEM)
		rg->error = -ENOMEM;
	clu_buf_free(&findings);
	if (!tree || (gaps.n_agents && rg->opt.after_earlier_release))
		return rg_tree_free(tree);
	rg_tree_set_origin(tree, rm->conf, p->name);
	*ret_lacking = gaps.n_agents;
	return tree;
}

static void resume(struct rg *rg, const struct rg_rm *rm, const char *name)
{
	const struct rg_policy *p = rg_rm_policy(rm, name);
	unsigned lacking = 0;
	struct rg_inst *tree = p ? former_tree(rg, rm, p, &lacking) : NULL;
	struct rg_svc *s = tree ? rg_svc_add(rg, name) : NULL;

	if (!s) {
		clu_out_note(rg->out, CLU_WARNING, "rg.resume", name, "", "",
			"the definition that started it cannot be used, so the present cluster.conf counts", NULL);
		send_name(rg, RG_DEVICE_UNDEFINED, name);
		rg_tree_free(tree);
		return;
	}
	s->gone = s->local->resumed = true;
	s->local->runs_without = lacking;
	s->local->recorded_conf = clu_conf_ref(tree->conf);
	snprintf(s->local->recorded_as, sizeof(s->local->recorded_as), "%s", name);
	rg_tree_use(s->local, tree);
}

void rg_resume(struct rg *rg)
{
	const struct rg_definition_record *list = rg->opt.definitions;
	struct rg_rm *rm = NULL;

	for (unsigned i = 0; i < rg->opt.n_definitions && !rg->error; i++) {
		if (!i || list[i].document != list[i - 1].document || !rg_rm_policy(rm, list[i].service)) {
			rg_rm_free(rm);
			rm = read_definitions(rg, &list[i], list[i].service);
		}
		resume(rg, rm, list[i].service);
	}
	rg_rm_free(rm);
	rg->opt.definitions = NULL;
	rg->opt.n_definitions = 0;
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
	struct rg_svc *s = from->resumed && !from->inited && !from->op.kind ? successor_of(rg, removed) : NULL;

	if (!s)
		return;
	to = s->local;
	to->next = to->tree;
	to->change = RG_CHANGE_NEW;
	to->resumed = true;
	to->inited = to->inited && to->inherited;
	to->recorded_conf = from->recorded_conf;
	memcpy(to->recorded_as, from->recorded_as, sizeof(to->recorded_as));
	rg_tree_use(to, from->tree);
	rg_tree_use(from, NULL);
	from->recorded_conf = NULL;
	from->resumed = false;
}
