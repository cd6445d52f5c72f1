/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_tool_edit.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ccs_diff.h"
#include "ccs_rehearsal.h"
#include "ccs_tool.h"
#include "ccs_tool_options.h"
#include "clu_args.h"
#include "clu_capture.h"
#include "clu_path.h"
#include "clu_running.h"

#define ASK_S 20 /* for names to resolve, and the other nodes to answer */

static struct clu_usage table_of(const struct ccs_edit_spec *s)
{
	static const struct clu_usage_option common[] = {
		CCS_OPTION_FILE("change"),
		CCS_OPTION_OUTPUT,
		{ 'C', true, "no_ccs", "", "do not run \"ccs_tool update\" afterwards" },
		{ 'F', true, "force_ccs", "", "run it also when the result is in another file" },
		CCS_OPTION_FORCE,
		CCS_OPTION_DRY_RUN,
		CCS_OPTION_WAIT,
		CCS_OPTION_HELP,
	};
	struct clu_usage u = CCS_USAGE("", { 0 });
	unsigned n = 0;

	for (; s->options && s->options[n].name; n++)
		u.options[n] = s->options[n];
	memcpy(u.options + n, common, sizeof(common));
	return u;
}

static void usage(const struct ccs_edit_spec *s)
{
	const struct clu_usage u = table_of(s);

	printf("Usage: ccs_tool %s [options] %s\n", s->name, s->usage);
	clu_usage_print(&u);
}

/* false: the usage was printed. */
static bool options(const struct ccs_edit_spec *s, struct ccs_edit *e, int argc, char **argv)
{
	const struct clu_usage u = table_of(s);
	int c;

	e->in = clu_path(CLU_PATH_CONF);
	while ((c = ccs_tool_getopt(&u, argc, argv, "conafdistpvxr")) >= 0) {
		if (c == 'c') {
			e->in = optarg;
		} else if (c == 'o') {
			e->out = optarg;
		} else if (c == 'C') {
			e->no_ccs = true;
		} else if (c == 'Q') {
			e->force = true;
		} else if (c == 'D') {
			e->dry = true;
		} else if (c == 'W') {
			e->wait = true;
		} else if (c == 'F') {
			e->force_ccs = true;
		} else if (c != 'h' && c >= 'a' && c <= 'z') {
			e->opt[c - 'a'] = optarg ? optarg : "";
		} else {
			usage(s);
			return false;
		}
	}
	e->words = argv + optind;
	e->n_words = argc - optind;
	if (!e->out)
		e->out = e->in;
	clu_args_end(e->n_words, e->words, s->max_words);
	if (e->n_words < s->min_words) {
		usage(s);
		return false;
	}
	return true;
}

/* Without a cluster, only a dry run shows the effect. ccsd gives its own reasons for a refusal. */
static int rehearse(const struct ccs_edit *e, const struct clu_buf *text)
{
	struct ccsd_members members = ccs_tool_members();
	struct clu_conf *old = NULL, *new = NULL;
	struct clu_buf errs = CLU_BUF_INIT;
	int r = members.n ? ccs_tool_in_force(&old) : clu_conf_parse(e->d.before.data, e->d.before.len, e->in, &old, &errs);

	if (r == 0)
		r = clu_conf_parse(text->data, text->len, e->out, &new, &errs);
	if (r == 0 && members.n && strcmp(e->in, clu_path(CLU_PATH_CONF)) != 0)
		r = ccs_tool_check_stale(old, new, e->in, e->force);
	if (r == 0 && e->dry)
		r = ccs_tool_rehearse(old, new, e->out, e->force);
	else if (r == 0)
		r = ccs_tool_veto(old, new, e->force);
	if (r == 0 && !e->dry && members.n)
		r = ccs_tool_print_diff(old, new, members);
	else if (r == 0 && !e->dry)
		ccs_tool_warn_of_quorum(&e->d.before, text);
	fputs(clu_buf_text(&errs), stderr);
	if (e->dry)
		puts(r < 0 ? "Nothing was changed. The update would be refused." : "Nothing was changed.");
	clu_buf_free(&errs);
	clu_conf_unref(old);
	clu_conf_unref(new);
	return r;
}

/* To all nodes; where no ccsd runs, the file alone is changed. Returns as ccs_tool_propose(). */
static int spread(const struct ccs_edit *e, const struct clu_buf *text)
{
	int r = rehearse(e, text), written = 0;

	if (r == 0 && !e->dry)
		r = ccs_doc_check_output(e->out);
	if (r < 0 || e->dry)
		return r;
	puts("running ccs_tool update...");
	fflush(stdout);
	r = ccs_tool_propose(text->data, text->len, e->out, NULL, e->base_version,
		(e->force ? CCS_FORCE : 0) | (e->wait ? CCS_WAIT : 0));
	if (r == -ECONNREFUSED && !e->wait) {
		fprintf(stderr,
			"ccs_tool: %s alone is changed: copy it to the other nodes before they start; if the cluster runs there, "
			"its version stays in force, so repeat the command on a member\n",
			e->out);
		return ccs_doc_write(&e->d, e->out);
	}
	if (r < 0)
		return ccs_fail("nothing was changed; -C changes %s alone, without an update", e->out);
	/* ccsd has written the node's own file. */
	if (strcmp(e->out, clu_path(CLU_PATH_CONF)) != 0)
		written = ccs_doc_write(&e->d, e->out);
	else
		ccs_doc_keep(&e->d, e->out);
	return written < 0 ? written : r;
}

static bool differs(const struct clu_conf *a, const struct clu_conf *b)
{
	struct ccs_diff d;
	bool any;

	ccs_diff_make(a, b, &d);
	any = d.n || d.error;
	ccs_diff_free(&d);
	return any;
}

/* The steps of -C raise config_version, and are meant to be sent with the last one. Any other edit of the file is not. */
static int check_unsent(struct ccs_edit *e, const struct clu_conf *in_force)
{
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *file = NULL;
	int r = 0;

	if (clu_conf_parse(e->d.before.data, e->d.before.len, e->in, &file, &errs) == 0 &&
		clu_conf_version(file) == clu_conf_version(in_force)) {
		e->base_version = clu_conf_version(in_force);
		if (differs(in_force, file))
			r = ccs_fail("%s has an edit that was not sent, and this command would send it too: nothing was changed; "
				     "\"ccs_tool diff %s\" shows it: undo it, or raise config_version to have it sent",
				e->in, e->in);
	}
	clu_conf_unref(file);
	clu_buf_free(&errs);
	return r;
}

/* Maintenance mode must be at hand whatever the file holds. ccsd puts an unsent edit aside. */
static int read_input(const struct ccs_edit_spec *s, struct ccs_edit *e)
{
	int r = 0;

	if (e->update && !strcmp(e->in, clu_path(CLU_PATH_CONF)) && ccs_tool_members().n)
		r = ccs_tool_in_force(&e->in_force);
	if (r == 0 && e->in_force && !strcmp(s->name, "maintenance")) {
		size_t len;
		const void *bytes = clu_conf_bytes(e->in_force, &len);

		e->base_version = clu_conf_version(e->in_force);
		r = ccs_doc_parse(&e->d, bytes, len, e->in);
	} else if (r == 0) {
		r = ccs_doc_read(&e->d, e->in);
		if (r == 0 && e->in_force)
			r = check_unsent(e, e->in_force);
	}
	return r;
}

/* A node that has left keeps its file, but takes the members' version when it returns. */
static int check_no_cluster_runs(const struct ccs_edit *e)
{
	const struct clu_capture_input in[2] = { { e->d.before.data, e->d.before.len }, { "", 0 } };
	struct clu_buf member = CLU_BUF_INIT;
	char record[PATH_MAX], program[PATH_MAX];
	int r = 0;

	snprintf(record, sizeof(record), "%s/" CCSD_RECORD_FILE, clu_path(CLU_PATH_STATE));
	snprintf(program, sizeof(program), "%s/cman_apply", clu_path(CLU_PATH_LIBEXEC));
	if (!e->update || strcmp(e->out, clu_path(CLU_PATH_CONF)) != 0 || access(record, F_OK) < 0 || clu_running("ccsd"))
		return 0;
	if (clu_capture_with_input((const char *[]){ program, "member", NULL }, in, ASK_S, &member, NULL) == 0)
		r = ccs_fail("the cluster runs without this node, and would never get the change: nothing was changed; repeat the "
			     "command on %s, or add -C to change this file alone",
			clu_buf_text(&member));
	clu_buf_free(&member);
	return r;
}

static int change(const struct ccs_edit_spec *s, int argc, char **argv)
{
	struct ccs_edit e = { .d = CCS_DOC_INIT };
	struct clu_buf text = CLU_BUF_INIT;
	int r;

	if (!options(s, &e, argc, argv))
		return 0;
	e.update = (!strcmp(e.in, e.out) && !e.no_ccs) || (e.force_ccs && strcmp(e.out, "-") != 0);
	if (e.dry && e.wait)
		return ccs_fail("--dry-run and --wait exclude each other; nothing was done") < 0;
	if ((e.dry || e.wait) && !e.update)
		return ccs_fail("%s is about an update, and -C or -o makes none; nothing was done", e.dry ? "--dry-run" : "--wait") < 0;
	r = read_input(s, &e);
	if (r == 0)
		r = check_no_cluster_runs(&e);
	if (r == 0)
		r = s->what(&e);
	if (r == 0)
		r = ccs_doc_raise_version(&e.d);
	if (r == 0)
		r = ccs_doc_text(&e.d, &text);
	if (r == 0)
		r = ccs_tool_check_edit(&e.d.before, &text, e.in, e.update ? CCS_EDIT_SPREAD : CCS_EDIT_STEP);
	if (r == 0 && e.update)
		r = spread(&e, &text);
	else if (r == 0)
		r = ccs_doc_write(&e.d, e.out);
	else if (r > 0 && e.wait)
		r = ccs_tool_confirm_in_force();
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	ccs_doc_free(&e.d);
	clu_conf_unref(e.in_force);
	return r == CCS_UNCONFIRMED ? r : r < 0;
}

int ccs_edit_in_use(const struct ccs_edit *e, const char *what, const xmlNode *user)
{
	const char *kind = strcmp((const char *)user->name, "clusternode") ? (const char *)user->name : "node";

	if (!e->update)
		return 0;
	return ccs_fail("%s %s is in use by %s %s: take it out there first; or, to replace it, delete it with -C and add it again",
		what, e->words[0], kind, ccs_doc_attr(user, "name"));
}

int ccs_edit_run(const struct ccs_edit_spec *specs, unsigned n_specs, int argc, char **argv)
{
	for (unsigned i = 0; i < n_specs; i++)
		if (!strcmp(specs[i].name, argv[0]))
			return change(&specs[i], argc, argv);
	return 1;
}
