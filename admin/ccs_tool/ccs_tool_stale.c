/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stale copies of cluster.conf. A file that is closer to an earlier version than to the one in force undoes the updates since.
 * That may be meant, so it gets a warning. It is refused only if the same edit came before with a config_version that was
 * already taken: its author had not seen that version.
 */
#include "config.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "ccs_diff.h"
#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "ccsd_history.h"
#include "clu_path.h"
#include "clu_store.h"

#define MAX_COMPARED 16u /* versions of the history */
#define MAX_PRINTED 10u /* changes */
#define CONFLICT_FILE "ccs_tool.conflict" /* in the run folder: the digest of the last edit whose number was taken */

/* The version that a file was probably copied from. */
struct base {
	const struct ccsd_doc *doc; /* NULL: the one in force */
	struct clu_conf *conf;
	struct ccs_diff edit; /* from there to the file */
};

static void base_free(struct base *b)
{
	ccs_diff_free(&b->edit);
	clu_conf_unref(b->conf);
}

static bool is_content(const struct ccs_change *c)
{
	return strcmp(c->path, "/cluster/@config_version") != 0;
}

static unsigned count_changes(const struct ccs_diff *d)
{
	unsigned n = 0;

	for (unsigned i = 0; i < d->n; i++)
		n += is_content(&d->list[i]);
	return n;
}

/* The edit adds an element within which the update only changes something. So the file's author has seen that element. */
static bool knows_later_element(const struct ccs_diff *edit, const struct ccs_diff *update)
{
	for (const struct ccs_change *e = edit->list; e < edit->list + edit->n; e++)
		for (unsigned i = 0; e->kind == '+' && !e->attr && i < update->n; i++)
			if (!strncmp(update->list[i].path, e->path, strlen(e->path)) &&
				update->list[i].path[strlen(e->path)] == '/')
				return true;
	return false;
}

/* update: from the version in force. Of equally close versions the newest counts. */
static void find_base(const struct ccsd_history_list *history, const struct clu_conf *new, const struct ccs_diff *update,
	struct base *ret)
{
	unsigned distance = count_changes(update);

	for (unsigned age = 0; age < history->n && age < MAX_COMPARED; age++) {
		struct base b = { .doc = history->list[history->n - 1 - age].doc };
		struct clu_buf errs = CLU_BUF_INIT;

		if (clu_conf_parse(b.doc->data, b.doc->len, "cluster.conf", &b.conf, &errs) == 0)
			ccs_diff_make(b.conf, new, &b.edit);
		clu_buf_free(&errs);
		if (b.conf && !b.edit.error && count_changes(&b.edit) < distance && !knows_later_element(&b.edit, update)) {
			distance = count_changes(&b.edit);
			base_free(ret);
			*ret = b;
		} else {
			base_free(&b);
		}
	}
}

static bool has_path(const struct ccs_diff *d, const char *path)
{
	for (unsigned i = 0; i < d->n; i++)
		if (!strcmp(d->list[i].path, path))
			return true;
	return false;
}

static void print_undone(const struct ccs_diff *update, const struct base *b, const char *file)
{
	unsigned n = 0;

	(void)ccs_fail("warning: %s %s copy of version %" PRIu64 ", and undoes later updates (see \"ccs_tool history\"):",
		file, count_changes(&b->edit) ? "looks like an edited" : "is a", b->doc->version);
	for (const struct ccs_change *c = update->list; c < update->list + update->n; c++) {
		const char *verb = c->kind == '-' ? "removes" : "restores";

		if (is_content(c) && !has_path(&b->edit, c->path) && n++ < MAX_PRINTED)
			fprintf(stderr, "  it %s %s\n", verb, c->where);
	}
	if (n > MAX_PRINTED)
		fprintf(stderr, "  and %u more\n", n - MAX_PRINTED);
}

static uint64_t digest_of_edit(const struct base *b)
{
	uint64_t digest = b->doc->digest;

	for (const struct ccs_change *c = b->edit.list; c < b->edit.list + b->edit.n; c++) {
		if (!is_content(c))
			continue;
		digest = ccsd_hash(digest, c->path, strlen(c->path) + 1);
		if (c->is)
			digest = ccsd_hash(digest, c->is, strlen(c->is) + 1);
	}
	return digest;
}

/* ccsd itself refuses a number that is taken. */
static int check_conflict(const struct base *b, const char *file, bool number_is_taken)
{
	struct clu_buf last = CLU_BUF_INIT;
	uint64_t digest = digest_of_edit(b);
	char path[PATH_MAX];
	bool repeated;
	int r;

	snprintf(path, sizeof(path), "%s/" CONFLICT_FILE, clu_path(CLU_PATH_RUN));
	if (number_is_taken) {
		fputs("  a higher config_version does not keep them: repeat your edit with \"ccs_tool edit\"\n", stderr);
		r = clu_store_write(path, &digest, sizeof(digest), 0600);
		if (r < 0)
			fprintf(stderr, "ccs_tool: warning: %s cannot be written: %s\n", path, strerror(-r));
		return 0;
	}
	repeated = clu_store_read(path, sizeof(digest), &last) == 0 && last.len == sizeof(digest) &&
		   !memcmp(last.data, &digest, sizeof(digest));
	clu_buf_free(&last);
	if (!repeated)
		return 0;
	return ccs_fail("%s conflicts with those updates, and only its config_version was raised: repeat your edit with "
			"\"ccs_tool edit\", or add --force to undo them",
		file);
}

struct comparison {
	struct ccsd_history_list history;
	struct ccs_diff update; /* from the version in force to the file */
	struct base base;
};

/* Only root can read the history. */
static void compare(const struct clu_conf *in_force, const struct clu_conf *new, struct comparison *ret)
{
	char folder[PATH_MAX];

	*ret = (struct comparison){ .base.doc = NULL };
	snprintf(folder, sizeof(folder), "%s/" CCSD_HISTORY_FOLDER, clu_path(CLU_PATH_STATE));
	ccs_diff_make(in_force, new, &ret->update);
	if (ccsd_history_load(folder, &ret->history) >= 0)
		find_base(&ret->history, new, &ret->update, &ret->base);
}

static void comparison_free(struct comparison *c)
{
	base_free(&c->base);
	ccs_diff_free(&c->update);
	ccsd_history_unload(&c->history);
}

int ccs_tool_check_stale(const struct clu_conf *in_force, const struct clu_conf *new, const char *file, bool force)
{
	struct comparison c;
	int r = 0;

	compare(in_force, new, &c);
	/* For "ccs_tool update", a copy without an edit is a rollback: its author has raised the number. */
	if (count_changes(&c.base.edit)) {
		print_undone(&c.update, &c.base, file);
		if (!force)
			r = check_conflict(&c.base, file, clu_conf_version(new) <= clu_conf_version(in_force));
	}
	comparison_free(&c);
	return r;
}

static bool others_came_after(const struct ccsd_history_list *history, uint64_t version, const char *note)
{
	for (unsigned i = 0; i < history->n; i++)
		if (history->list[i].doc->version > version && !(note && strstr(history->list[i].doc->origin.who, note)))
			return true;
	return false;
}

bool ccs_tool_undoes_others(const struct clu_conf *in_force, const struct clu_conf *new, const struct ccs_tool_source *source)
{
	const uint64_t now = clu_conf_version(in_force);
	struct comparison c;
	bool undoes = false;

	compare(in_force, new, &c);
	if (c.base.doc && others_came_after(&c.history, c.base.doc->version, source->note)) {
		print_undone(&c.update, &c.base, source->file);
		undoes = true;
	} else if (source->version && source->version < now && !ccsd_history_find(&c.history, source->version) &&
		   others_came_after(&c.history, now - 1, source->note)) {
		/* A node that was away, or was added later, cannot recognise the copy. */
		(void)ccs_fail("warning: %s has version %" PRIu64 ", which this node has not kept; it may undo the updates since",
			source->file, source->version);
		undoes = true;
	}
	comparison_free(&c);
	return undoes;
}
