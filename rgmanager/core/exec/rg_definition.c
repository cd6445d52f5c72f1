/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one record of what may be active on this node. The next rgmanager of this boot resumes from it (rg_resume.c).
 *
 * Each such service has the cluster.conf that its tree was built from (rg_definitions_dir.c). Lines before the document name
 * what is known not to be active. Most records have none.
 *
 *     without 1           so many resources were left out at the start, for lack of their agents
 *     stopped 8f3a01c2    the hash of a resource's key: its stop has succeeded, or it was not started in this boot
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rg_exec_priv.h"

#define WITHOUT "without "
#define STOPPED "stopped "

/* ---- writing ---- */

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
void rg_definition_prepare(struct rg *rg)
{
	if (rg->opt.keeps_definitions && rg->cluster.rm)
		use_document(rg, rg->cluster.rm->conf);
}

static void write_header(const struct rg *rg, const struct rg_local *l, struct clu_buf *ret)
{
	/* In maintenance mode a node without quorum also stops what it has never started. */
	bool never_started = rg->cluster.maintenance && l->tree && l->tree->state == RG_I_STOPPED && l->op.kind != RG_OP_START;
	bool may_be_partial = l->stop_failed || l->init_failed || l->look || never_started;

	if (l->runs_without)
		clu_buf_printf(ret, WITHOUT "%u\n", l->runs_without);
	for (struct rg_inst *i = l->tree; i && may_be_partial; i = rg_inst_walk(l->tree, i))
		if (i->state == RG_I_STOPPED && !i->left_active)
			clu_buf_printf(ret, STOPPED "%08" PRIx32 "\n", i->key_hash);
}

static void record_with_header(struct rg *rg, const struct rg_inst *tree, const struct clu_buf *header)
{
	struct clu_buf text = CLU_BUF_INIT;
	size_t len;
	const void *bytes = clu_conf_bytes(tree->conf, &len);

	clu_buf_append(&text, header->data, header->len);
	clu_buf_append(&text, bytes, len);
	rg->error = text.error ? text.error : rg->error;
	clu_out_device(rg->out, RG_DEVICE_DOCUMENT, 0, text.data, text.len);
	send_name(rg, RG_DEVICE_DEFINED, tree->service);
	clu_buf_free(&text);
	rg->recorded_conf = clu_conf_unref(rg->recorded_conf);
	rg_definition_prepare(rg);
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

/* tree: NULL removes the record. */
static void replace_record(struct rg *rg, struct rg_svc *s, const struct rg_inst *tree)
{
	struct rg_local *l = s->local;

	if (tree && l->recorded_header.len) {
		record_with_header(rg, tree, &l->recorded_header);
	} else if (tree) {
		use_document(rg, tree->conf);
		send_name(rg, RG_DEVICE_DEFINED, tree->service);
	}
	if (l->recorded_conf && (!tree || strcmp(tree->service, l->recorded_as) != 0) && !is_recorded_by_other(rg, s))
		send_name(rg, RG_DEVICE_UNDEFINED, l->recorded_as);
	clu_conf_unref(l->recorded_conf);
	l->recorded_conf = tree ? clu_conf_ref(tree->conf) : NULL;
	snprintf(l->recorded_as, sizeof(l->recorded_as), "%s", tree ? tree->service : "");
}

void rg_definition_record(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;
	struct clu_buf header = CLU_BUF_INIT;
	const struct rg_inst *tree = NULL;

	l->resumed = l->resumed && !l->active;
	if (!rg_may_hold_tree(l))
		clu_buf_free(&l->missing_agent);
	else if (!l->tree_has_gaps || l->missing_agent.len)
		tree = l->tree;
	if (!rg->opt.keeps_definitions)
		return;
	if (tree)
		write_header(rg, l, &header);
	rg->error = header.error ? header.error : rg->error;
	if (l->recorded_conf != (tree ? tree->conf : NULL) || header.len != l->recorded_header.len ||
		(header.len && memcmp(header.data, l->recorded_header.data, header.len) != 0)) {
		clu_buf_free(&l->recorded_header);
		l->recorded_header = header;
		replace_record(rg, s, tree);
	} else if (header.data) {
		clu_buf_free(&header);
	}
}

void rg_definition_remove(struct rg *rg, const char *service)
{
	send_name(rg, RG_DEVICE_UNDEFINED, service);
}

/* ---- reading ---- */

static bool begins_with(const char *text, size_t len, const char *word)
{
	return len >= strlen(word) && !memcmp(text, word, strlen(word));
}

size_t rg_definition_header(const struct rg_definition_record *r, struct clu_buf *ret)
{
	const char *text = r->document, *end;
	size_t at = 0;

	while ((begins_with(text + at, r->len - at, WITHOUT) || begins_with(text + at, r->len - at, STOPPED)) &&
		(end = memchr(text + at, '\n', r->len - at)))
		at = (size_t)(end - text) + 1;
	if (at)
		clu_buf_append(ret, text, at);
	return at;
}

unsigned rg_definition_left_out(const struct clu_buf *header)
{
	const char *text = clu_buf_text(header);

	return begins_with(text, header->len, WITHOUT) ? (unsigned)strtoul(text + strlen(WITHOUT), NULL, 10) : 0;
}

void rg_definition_mark_active(const struct clu_buf *header, struct rg_inst *tree)
{
	char line[32];

	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i)) {
		snprintf(line, sizeof(line), STOPPED "%08" PRIx32 "\n", i->key_hash);
		i->left_active = !strstr(clu_buf_text(header), line);
	}
}
