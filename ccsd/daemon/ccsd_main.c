/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccsd: keeps cluster.conf the same on all nodes. See ccsd(8). */
#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccsd_core.h"
#include "ccsd_key.h"
#include "ccsd_query.h"
#include "ccsd_validate.h"
#include "ccsd_vet.h"
#include "ccsd_unmanaged.h"
#include "ccsd_watch.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_shell.h"
#include "clu_store.h"

/* A request or an answer: a document and what is around it. */
#define MAX_MESSAGE (CCSD_DOC_MAX + 64u * 1024)
#define MAX_MARK 4096

struct ccsd {
	struct clu_daemon *daemon;
	struct ccsd_schema *schema;
	struct ccsd_core *core;
	struct ccsd_watch *watch;
	struct ccsd_unmanaged unmanaged;
	struct ccsd_queries *queries;
	struct clu_buf why;
};

/* The file's content, which no power cut takes away any more: others will rely on it. A missing file is none. */
static int read_file(const char *path, size_t max, struct clu_buf *ret)
{
	int r = clu_store_settle(path);

	if (r == 0)
		r = clu_store_read(path, max, ret);
	return r == -ENOENT ? 0 : r;
}

/* What is wrong with the file, with its real name. */
static void explain(struct ccsd *d, const char *path, const struct clu_buf *file, const char *why)
{
	struct clu_buf findings = CLU_BUF_INIT;

	(void)ccsd_validate(d->schema, file->data, file->len, path, CCSD_IN_PLACE, NULL, &findings);
	clu_buf_printf(&d->why, "%s: %s%s%s", path, why, findings.len ? "\n" : "", clu_buf_text(&findings));
	clu_buf_free(&findings);
}

/* It starts all the same, as the suites did that this file may come from; a misspelt setting would have no effect, unseen. */
static void warn_of_file(const struct ccsd *d, const char *path, const struct clu_buf *file, uint64_t agreed)
{
	struct ccsd_report report;
	struct clu_buf text = CLU_BUF_INIT;

	if (file->len && ccsd_check(d->schema, file->data, file->len, path, CCSD_STRICT, CCSD_MAX_FINDINGS, &report) == -EINVAL) {
		ccsd_findings_text(&report.findings, path, CCSD_ERROR, &text);
		for (char *save = NULL, *line = strtok_r(text.error ? NULL : text.data, "\n", &save); line;
		     line = strtok_r(NULL, "\n", &save))
			clu_log(CLU_WARNING, "%s", line);
	}
	if (file->len && report.conf && clu_conf_version(report.conf) < agreed)
		clu_log(CLU_WARNING, "%s has version %llu, and will be replaced by version %llu, which the cluster has agreed on; to "
			"go back, use \"ccs_tool rollback VERSION\" or \"ccs_tool restore FILE\"", path,
			(unsigned long long)clu_conf_version(report.conf), (unsigned long long)agreed);
	if (file->len)
		ccsd_report_free(&report);
	clu_buf_free(&text);
}

struct newest {
	struct ccsd_newest entry;
	struct ccsd_doc *doc;
};

static void see_entry(void *ctx, const struct ccsd_history_entry *e)
{
	struct newest *n = ctx;

	if (e->seq > n->entry.seq)
		ccsd_doc_set(&n->doc, e->doc);
	ccsd_newest_see(&n->entry, e);
}

/* The folder is made when it is missing; damaged entries are overwritten when their turn comes. */
static int find_newest(const char *folder, struct newest *ret)
{
	int r = clu_path_mkdirs(folder, 1);

	if (r == 0)
		r = ccsd_history_each(folder, see_entry, ret);
	return r < 0 ? r : 0;
}

/* Not by the name service: a directory server that hangs must not hold up the daemon. */
static void user_name(uint32_t uid, char ret[CCSD_NAME_MAX])
{
	FILE *users = fopen("/etc/passwd", "re");
	struct passwd entry, *p = NULL;
	char buf[4096];

	while (users && !fgetpwent_r(users, &entry, buf, sizeof(buf), &p) && p->pw_uid != uid)
		p = NULL;
	if (p)
		snprintf(ret, CCSD_NAME_MAX, "%s", p->pw_name);
	if (users)
		fclose(users);
}

static void *core_new(void *opt_ctx, const char **why)
{
	struct ccsd *d = opt_ctx;
	struct clu_buf path = CLU_BUF_INIT, file = CLU_BUF_INIT, record = CLU_BUF_INIT, history = CLU_BUF_INIT;
	struct clu_buf mark_path = CLU_BUF_INIT, mark = CLU_BUF_INIT;
	struct newest newest = { .doc = NULL };
	const char *conf_path = clu_path(CLU_PATH_CONF), *reason;
	struct ccsd_cfg cfg = { .conf_path = conf_path, .check = ccsd_vet_document,
		.check_file = ccsd_vet_file, .recheck = ccsd_vet_again, .check_edit = ccsd_vet_edit, .hide = ccsd_vet_hide,
		.change = ccsd_vet_change, .key = ccsd_key_look, .user = user_name };
	int r;

	clu_buf_printf(&path, "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	r = ccsd_schema_load(clu_buf_text(&path), &d->schema, &d->why);
	if (r < 0)
		goto out;
	ccsd_schema_agents(d->schema, ccsd_agent_installed);
	cfg.check_ctx = d->schema;
	/* A node without the folder gets it here: the cluster's version is to be written there. */
	clu_buf_free(&path);
	clu_buf_append(&path, conf_path, strrchr(conf_path, '/') ? (size_t)(strrchr(conf_path, '/') - conf_path) : 0);
	if (path.len)
		(void)clu_path_mkdirs(clu_buf_text(&path), 0);
	r = read_file(conf_path, CCSD_DOC_MAX, &file);
	if (r < 0) {
		clu_buf_printf(&d->why, "%s: cannot be read: %s; mend it or move it away", conf_path,
			r == -EFBIG ? "larger than " CCSD_DOC_MAX_TEXT : strerror(-r));
		goto out;
	}
	clu_buf_free(&path);
	clu_buf_printf(&path, "%s/" CCSD_RECORD_FILE, clu_path(CLU_PATH_STATE));
	r = read_file(clu_buf_text(&path), CCSD_DOC_MAX + 4096, &record);
	if (r < 0) {
		clu_buf_printf(&d->why, "%s: cannot be read: %s; mend the file system", clu_buf_text(&path), strerror(-r));
		goto out;
	}
	clu_buf_printf(&history, "%s/" CCSD_HISTORY_FOLDER, clu_path(CLU_PATH_STATE));
	r = find_newest(clu_buf_text(&history), &newest);
	if (r < 0) {
		clu_buf_printf(&d->why, "%s: cannot be used: %s; mend the file system", clu_buf_text(&history), strerror(-r));
		goto out;
	}
	clu_buf_printf(&mark_path, "%s/" CCSD_MARK_FILE, clu_path(CLU_PATH_STATE));
	r = read_file(clu_buf_text(&mark_path), MAX_MARK, &mark);
	if (r < 0) {
		clu_buf_printf(&d->why, "%s: cannot be read: %s; remove it", clu_buf_text(&mark_path), strerror(-r));
		goto out;
	}
	cfg.mark_path = clu_buf_text(&mark_path);
	cfg.mark = mark.data;
	cfg.mark_len = mark.len;
	cfg.newest = newest.entry;
	cfg.agreed = newest.doc;
	cfg.history_path = clu_buf_text(&history);
	cfg.record_path = clu_buf_text(&path);
	cfg.file = file.data;
	cfg.file_len = file.len;
	cfg.record = record.data;
	cfg.record_len = record.len;
	d->core = ccsd_core_new(&cfg, &reason);
	if (d->core && ccsd_awaits_peer(d->core))
		d->daemon->want |= CLU_WANT_FENCED | CLU_WANT_NO_HOLD;
	if (d->core)
		warn_of_file(d, conf_path, &file, cfg.newest.version);
	else
		explain(d, conf_path, &file, reason);
out:
	*why = clu_buf_text(&d->why);
	if (record.data)
		explicit_bzero(record.data, record.len);
	if (file.data)
		explicit_bzero(file.data, file.len);
	clu_buf_free(&record);
	clu_buf_free(&file);
	clu_buf_free(&path);
	clu_buf_free(&history);
	clu_buf_free(&mark_path);
	clu_buf_free(&mark);
	ccsd_doc_unref(newest.doc);
	return d->core;
}

static void *device_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	struct ccsd *d = opt_ctx;

	*why = "out of memory";
	d->queries = ccsd_queries_new(s, loop, d->schema);
	d->watch = d->queries ? ccsd_watch_open(s, loop) : NULL;
	if (!d->watch)
		ccsd_queries_free(d->queries);
	else
		ccsd_unmanaged_open(&d->unmanaged, s, loop);
	return d->watch ? d : NULL;
}

static void device_act(void *device, uint32_t what, uint64_t id, const void *data, size_t len)
{
	ccsd_queries_run(((struct ccsd *)device)->queries, id, data, len);
}

static void device_close(void *device)
{
	struct ccsd *d = device;

	ccsd_unmanaged_close(&d->unmanaged);
	ccsd_watch_close(d->watch);
	ccsd_queries_free(d->queries);
}

static const struct clu_device_ops device_ops = { device_open, device_act, device_close };

int main(int argc, char **argv)
{
	struct ccsd state = { .why = CLU_BUF_INIT };
	struct clu_daemon d = {
		.ops = &ccsd_core_ops,
		.summary = "keeps cluster.conf the same on all nodes of a cluster",
		.want = CLU_WANT_GROUP | CLU_WANT_QUORUM | CLU_WANT_NO_COROSYNC | CLU_WANT_PRIVATE_NEWS,
		.opt_ctx = &state,
		.max_request = MAX_MESSAGE,
		.core_new = core_new,
		.core_free = ccsd_core_free,
		.device = &device_ops,
	};
	int r;

	state.daemon = &d;
	r = clu_shell_main(&d, argc, argv);
	ccsd_schema_free(state.schema);
	clu_buf_free(&state.why);
	return r;
}
