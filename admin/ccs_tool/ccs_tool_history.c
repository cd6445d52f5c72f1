/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool history and rollback: the versions that this node has kept (ccsd_history.h). */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_model.h"
#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "ccs_tool_options.h"
#include "ccsd_history.h"
#include "clu_args.h"
#include "clu_path.h"
#include "clu_table.h"

/* From the oldest on. Prints what is wrong. */
static int look(struct ccsd_history_list *f)
{
	struct clu_buf folder = CLU_BUF_INIT;
	int r;

	clu_buf_printf(&folder, "%s/" CCSD_HISTORY_FOLDER, clu_path(CLU_PATH_STATE));
	r = ccsd_history_load(clu_buf_text(&folder), f);
	if (r > 0)
		fprintf(stderr, "ccs_tool: %d damaged entries in %s are left out\n", r, clu_buf_text(&folder));
	if (r == -ENOENT)
		(void)ccs_fail("this node has no history (%s): ccsd makes it when it runs", clu_buf_text(&folder));
	else if (r < 0)
		(void)ccs_fail("%s cannot be read: %s; run this as root", clu_buf_text(&folder), strerror(-r));
	clu_buf_free(&folder);
	return r < 0 ? r : 0;
}

static void list(const struct ccsd_history_list *f, bool json)
{
	static const struct clu_column cols[] = {
		{ "version", "Version", 7 }, { "when", "When", 19 }, { "who", "Who", 8 }, { "node", "Node", 8 },
		{ "bytes", "Bytes", 0 },
	};
	json_t *all = ccs_model_history(f);

	if (json)
		clu_json_print(stdout, all);
	else
		clu_table_print(stdout, cols, sizeof(cols) / sizeof(cols[0]), json_object_get(all, "history"));
	json_decref(all);
}

/* The newest entry of that version. */
static const struct ccsd_doc *of_version(const struct ccsd_history_list *f, const char *text)
{
	char *end;
	unsigned long long version = strtoull(text, &end, 10);
	const struct ccsd_doc *doc = *end ? NULL : ccsd_history_find(f, version);

	if (doc)
		return doc;
	(void)ccs_fail("version %s is not in the history of this node: see \"ccs_tool history\"; other nodes may have it", text);
	return NULL;
}

int ccs_tool_history(int argc, char **argv)
{
	static const struct clu_usage usage = CCS_USAGE(
		"Usage: ccs_tool history [--json] [VERSION]\n"
		"Lists the versions that this node has kept, the newest first; prints one if it is named.\n",
		CCS_OPTION_JSON, CCS_OPTION_HELP);
	struct ccsd_history_list f = { .n = 0 };
	const struct ccsd_doc *doc;
	bool json = false;
	int c, r = 0;

	while ((c = ccs_tool_getopt(&usage, argc, argv, "")) >= 0) {
		json = c == 'j';
		if (c != 'j') {
			clu_usage_print(&usage);
			return 0;
		}
	}
	clu_args_end(argc, argv, optind + 1);
	r = look(&f);
	if (r == 0 && optind < argc) {
		doc = of_version(&f, argv[optind]);
		r = doc && fwrite(doc->data, 1, doc->len, stdout) == doc->len && fflush(stdout) == 0 ? 0 : -EIO;
	} else if (r == 0) {
		list(&f, json);
	}
	ccsd_history_unload(&f);
	return r < 0;
}

int ccs_tool_rollback(int argc, char **argv)
{
	/* It was in force once: what has no effect in it does not keep it from being so again. */
	struct ccs_tool_change change = { .file = "cluster.conf", .lax = true, .earlier = true };
	char note[64];
	struct ccsd_history_list f = { .n = 0 };
	const struct ccsd_doc *doc;
	int r;

	if (!ccs_tool_change_options(argc, argv, &change) || optind == argc) {
		ccs_tool_change_usage(stdout,
			"Usage: ccs_tool rollback [-y] [--force] [--wait] VERSION\n"
			"Spreads a version of the history again, under a new number. Maintenance mode stays as it is.\n");
		return 0;
	}
	clu_args_end(argc, argv, optind + 1);
	r = look(&f);
	doc = r == 0 ? of_version(&f, argv[optind]) : NULL;
	if (doc) {
		snprintf(note, sizeof(note), "rollback to %" PRIu64, doc->version);
		change.note = note;
		change.data = doc->data;
		change.len = doc->len;
		r = ccs_tool_change(&change);
	} else {
		r = -ENOENT;
	}
	ccsd_history_unload(&f);
	return r == CCS_UNCONFIRMED ? r : r != 0;
}
