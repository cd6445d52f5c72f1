/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One node's part of a report. Every text passes through add_file(), which masks secrets. */
#include "config.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "ccs_running.h"
#include "ccsd_history.h"
#include "ccsd_schema.h"
#include "ccsd_vet.h"
#include "clu_path.h"
#include "clu_store.h"
#include "clu_table.h"
#include "cman_report.h"

#define TOOL_SECONDS 15
#define MAX_LOGS (64u << 20)
#define TOOL(name) HAWSER_SBIN_DIR "/" name

static const struct {
	const char *file, *argv[4];
} commands[] = {
	{ "state/version.txt", { TOOL("cman_tool"), "-V" } },
	{ "state/kernel.txt", { "uname", "-a" } },
	{ "state/clock.txt", { "date", "+%F %T %z" } },
	{ "state/addresses.txt", { "ip", "address" } },
	{ "state/quorum.txt", { TOOL("cman_tool"), "status" } },
	{ "state/nodes.txt", { TOOL("cman_tool"), "nodes", "-a" } },
	{ "state/links.txt", { "corosync-cfgtool", "-s" } },
	{ "state/fencing.txt", { TOOL("fence_tool"), "dump" } },
	{ "state/services.txt", { TOOL("clustat") } },
	{ "state/locks.txt", { TOOL("dlm_tool"), "ls" } },
	{ "state/routers.txt", { TOOL("lvsadm"), "show" } },
	{ "history/versions.txt", { TOOL("ccs_tool"), "history" } },
	{ "history/fencing.txt", { TOOL("fence_tool"), "history" } },
	{ "history/services.txt", { TOOL("clustat"), "--history" } },
};

struct part {
	struct cman_span span;
	struct ccsd_schema *schema;
	json_t *secrets, *files;
	json_t *documents; /* by file name, as a reader gets them; they are added once all secrets are known */
	struct clu_buf notes; /* what is missing */
	bool failed;
};

/* Frees the text. */
static void add_file(struct part *p, const char *name, struct clu_buf *text)
{
	struct clu_buf masked = CLU_BUF_INIT;

	cman_report_mask(p->secrets, text, &masked);
	p->failed |= text->error || masked.error || json_object_set_new(p->files, name, clu_json_text(clu_buf_text(&masked)));
	clu_buf_free(&masked);
	clu_buf_free(text);
}

/* name: NULL to learn only its secrets. A parser's message may quote the text, so none is kept. */
static void add_document(struct part *p, const char *name, const void *data, size_t len)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct ccsd_doc *doc = ccsd_doc_new(data, len, 0, NULL);
	struct clu_conf *whole = NULL, *shown = NULL;

	if (clu_conf_parse(data, len, "cluster.conf", &whole, &errs) == -EBADMSG)
		clu_buf_printf(&p->notes, "%s is left out: it is not well-formed\n", name ? name : "an earlier version");
	else if (!doc || !whole || ccsd_vet_hide(p->schema, doc, &text) < 0 ||
		 clu_conf_parse(text.data, text.len, "cluster.conf", &shown, &errs) < 0 ||
		 !cman_report_learn(p->secrets, clu_conf_root(whole), clu_conf_root(shown)))
		p->failed = true;
	else if (name && !p->span.logs_only)
		json_object_set_new(p->documents, name, clu_json_text(text.data));
	clu_conf_unref(whole);
	clu_conf_unref(shown);
	ccsd_doc_unref(doc);
	clu_buf_free(&text);
	clu_buf_free(&errs);
}

/* The versions that were in force during the span. Old logs may hold the passwords of all others too. */
static void add_history(struct part *p)
{
	struct ccsd_history_list h = { .n = 0 };
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/" CCSD_HISTORY_FOLDER, clu_path(CLU_PATH_STATE));
	r = ccsd_history_load(path, &h);
	if (r < 0 && r != -ENOENT) {
		fprintf(stderr, "cman_tool: %s cannot be read: %s; run this as root\n", path, strerror(-r));
		p->failed = true;
	}
	for (unsigned i = 0; i < h.n; i++) {
		const struct ccsd_doc *doc = h.list[i].doc;
		bool in_span = (time_t)(h.list[i].kept_us / 1000000) <= p->span.until &&
			       (i + 1 == h.n || (time_t)(h.list[i + 1].kept_us / 1000000) >= p->span.since);

		snprintf(path, sizeof(path), "history/version-%" PRIu64 ".conf", doc->version);
		add_document(p, in_span ? path : NULL, doc->data, doc->len);
	}
	ccsd_history_unload(&h);
}

static void add_configuration(struct part *p)
{
	struct clu_buf text = CLU_BUF_INIT, why = CLU_BUF_INIT;
	int r = clu_store_read(clu_path(CLU_PATH_CONF), CLU_CONF_MAX_BYTES, &text);
	const char *name;
	json_t *document;

	if (r >= 0) {
		add_document(p, "cluster.conf", text.data, text.len);
	} else if (r == -ENOENT) {
		clu_buf_str(&p->notes, "this node has no cluster.conf\n");
	} else {
		fprintf(stderr, "cman_tool: %s cannot be read: %s; run this as root\n", clu_path(CLU_PATH_CONF), strerror(-r));
		p->failed = true;
	}
	clu_buf_free(&text);
	if (ccs_running_get(&text, &why) == 0)
		add_document(p, "in-force.conf", text.data, text.len);
	clu_buf_str(&p->notes, clu_buf_text(&why));
	clu_buf_free(&text);
	clu_buf_free(&why);
	add_history(p);
	json_object_foreach(p->documents, name, document) {
		clu_buf_str(&text, json_string_value(document));
		add_file(p, name, &text);
	}
}

static void add_command(struct part *p, const char *file, const char *const *argv)
{
	struct clu_buf text = CLU_BUF_INIT;
	int code = cman_report_run(argv, TOOL_SECONDS, CMAN_REPORT_MAX_TEXT, &text, NULL);

	if (code > 0)
		clu_buf_printf(&text, "(exit code %d)\n", code);
	add_file(p, file, &text);
}

/* Only the kernel and systemd itself: other programs log secrets that cluster.conf does not know. */
static void add_journal(struct part *p)
{
	char since[48], until[48];

	snprintf(since, sizeof(since), "--since=@%lld", (long long)p->span.since);
	snprintf(until, sizeof(until), "--until=@%lld", (long long)p->span.until + 1);
	add_command(p, "logs/journal.txt",
		(const char *[]){ "journalctl", "-q", "-o", "short-precise", since, until,
			"_TRANSPORT=kernel", "+", "_PID=1", NULL });
}

static void add_logs(struct part *p)
{
	glob_t found = { 0 };
	char name[PATH_MAX];
	size_t total = 0;

	/* The current logs come first, in case not all fit. */
	snprintf(name, sizeof(name), "%s/*.log{,[.-][0-9]*}", clu_path(CLU_PATH_LOG));
	if (glob(name, GLOB_BRACE, NULL, &found))
		clu_buf_printf(&p->notes, "no log can be read in %s\n", clu_path(CLU_PATH_LOG));
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *path = found.gl_pathv[i];
		struct clu_buf text = CLU_BUF_INIT;
		int r = total < MAX_LOGS ? cman_report_log(path, p->span, &text) : -EFBIG;
		size_t len = (size_t)snprintf(name, sizeof(name), "logs%s", strrchr(path, '/'));

		if (r < 0)
			clu_buf_printf(&p->notes, "%s is missing or incomplete: %s\n", path,
				r == -EFBIG ? "the logs are too large; choose a shorter span" : strerror(-r));
		if (!strcmp(name + len - 3, ".gz"))
			name[len - 3] = 0;
		total += text.len;
		if (text.len)
			add_file(p, name, &text);
		clu_buf_free(&text);
	}
	globfree(&found);
}

json_t *cman_report_node(struct cman_span span)
{
	struct part p = { .span = span, .secrets = json_object(), .files = json_object(), .documents = json_object() };
	struct clu_buf why = CLU_BUF_INIT;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/cluster.rng", clu_path(CLU_PATH_DATA));
	p.failed = ccsd_schema_load(path, &p.schema, &why) < 0;
	if (p.failed)
		fputs(clu_buf_text(&why), stderr);
	else
		add_configuration(&p);
	/* Without all secrets, nothing can be masked. */
	if (!p.failed) {
		for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]) && !span.logs_only; i++)
			add_command(&p, commands[i].file, commands[i].argv);
		add_journal(&p);
		add_logs(&p);
	}
	if (p.notes.len)
		add_file(&p, "missing.txt", &p.notes);
	ccsd_schema_free(p.schema);
	json_decref(p.secrets);
	json_decref(p.documents);
	clu_buf_free(&why);
	if (!p.failed)
		return p.files;
	fputs("cman_tool: this node's part of the report cannot be made\n", stderr);
	json_decref(p.files);
	return NULL;
}
