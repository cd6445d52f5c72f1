/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A restart does not send an edit. An edit of cluster.conf that was saved on a member of a quorate cluster is marked in a state
 * file. If ccsd finds the marked file at its start, it runs the last agreed version instead, and later puts the edit aside.
 *
 * The mark ends when the edit is offered as an update, or when another member has a copy. Such a file counts at a cold start
 * by its config_version, as does one that was edited on a stopped node, without quorum, in a cluster of one node, or on a node
 * of a pair that still waits for its peer. So does one that names another key on a sole member: an arbiter may have given quorum
 * to a node that missed the change of the key, and that node can get the newer file only by hand.
 */
#include "ccsd_core_priv.h"

#include <stdio.h>
#include <string.h>

#define MARK_MODE 0600
#define MARK_BYTES 18 /* 16 digits, a line break and NUL */

static void format_mark(uint64_t digest, char ret[MARK_BYTES])
{
	snprintf(ret, MARK_BYTES, "%016llx\n", (unsigned long long)digest);
}

static bool is_marked(const struct ccsd_cfg *cfg, const struct ccsd_doc *file)
{
	char mark[MARK_BYTES];

	format_mark(file->digest, mark);
	return cfg->mark_len == strlen(mark) && !memcmp(cfg->mark, mark, cfg->mark_len);
}

const struct ccsd_doc *ccsd_unsent_find(struct ccsd_core *c, const struct ccsd_cfg *cfg)
{
	char none[MARK_BYTES];

	format_mark(0, none);
	if (!cfg->mark_len || (cfg->mark_len == strlen(none) && !memcmp(cfg->mark, none, cfg->mark_len)))
		return NULL;
	c->mark_stored = UINT64_MAX; /* a mark of another file is cleared */
	if (!cfg->file || !cfg->agreed || ccsd_doc_has_bytes(cfg->agreed, cfg->file, cfg->file_len))
		return NULL;
	ccsd_on_written(c, cfg->file, cfg->file_len);
	if (!c->unsent || !is_marked(cfg, c->unsent)) {
		c->unsent = ccsd_doc_unref(c->unsent);
		return NULL;
	}
	c->mark = c->mark_stored = c->unsent->digest;
	c->file_is_unsent = true;
	return cfg->agreed;
}

void ccsd_unsent_log(const struct ccsd_core *c, struct clu_out *out)
{
	if (c->file_is_unsent)
		clu_out_note(out, CLU_WARNING, "conf.unsent", c->conf_path, "edited", "not used",
			"it was edited while the cluster ran and was never sent, so the last agreed version counts; the edit "
			"will be kept as cluster.conf.unknown-vN: send that with \"ccs_tool update\" if it is wanted",
			"edited=%llu agreed=%llu", (unsigned long long)ccsd_doc_version(c->unsent),
			(unsigned long long)ccsd_doc_version(c->file));
}

static bool has_several_nodes(const struct ccsd_doc *doc)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	bool several = false;

	if (doc && clu_conf_parse(doc->data, doc->len, "cluster.conf", &conf, &errs) == 0) {
		const struct clu_node *first = clu_node_child(clu_node_child(clu_conf_root(conf), "clusternodes"), "clusternode");

		several = first && clu_node_next(first, "clusternode");
	}
	clu_conf_unref(conf);
	clu_buf_free(&errs);
	return several;
}

/* The key itself may be copied after the file. */
static bool brings_missed_key(const struct ccsd_core *c)
{
	struct clu_buf findings = CLU_BUF_INIT;
	uint64_t key = 0;
	const bool differs = c->n_members == 1 && c->key && c->in_force && ccsd_doc_version(c->unsent) > c->in_force->version &&
			     (c->key(c->in_force, c->unsent, &key, &findings) < 0 || key);

	clu_buf_free(&findings);
	return differs;
}

void ccsd_unsent_saved(struct ccsd_core *c)
{
	bool cluster_runs = c->quorate && !c->awaits_peer && !brings_missed_key(c);

	c->mark = c->mark_path && c->unsent && cluster_runs && has_several_nodes(c->in_force) ? c->unsent->digest : 0;
}

void ccsd_unsent_offered(struct ccsd_core *c, const void *data, size_t len)
{
	if (ccsd_doc_has_bytes(c->unsent, data, len))
		c->mark = 0;
}

uint64_t ccsd_unsent_digest(const struct ccsd_core *c)
{
	return c->mark_path ? ccsd_doc_digest(c->unsent) : 0;
}

void ccsd_unsent_progress(struct ccsd_core *c, struct clu_out *out)
{
	char mark[MARK_BYTES];

	if (c->said.unsent_digest != ccsd_unsent_digest(c))
		ccsd_say_status(c, out);
	for (unsigned i = 0; i < c->n_members; i++)
		if (c->members[i] != c->nodeid && c->g.st[i].unsent_digest == c->mark)
			c->mark = 0;
	if (c->mark == c->mark_stored || c->mark_storing)
		return;
	c->mark_stored = c->mark;
	c->mark_storing = true;
	format_mark(c->mark, mark);
	clu_out_store(out, CCSD_MARK_STORE_ID, c->mark_path, mark, strlen(mark), MARK_MODE);
}

void ccsd_unsent_on_stored(struct ccsd_core *c, const struct clu_stored *s, struct clu_out *out)
{
	c->mark_storing = false;
	if (s->result < 0)
		clu_out_note(out, CLU_WARNING, "conf.mark_failed", c->mark_path, "", "failed",
			"the next start may misjudge whether the edited cluster.conf was sent: send or undo the edit, and fix the "
			"file system",
			"error=%d", s->result);
}
