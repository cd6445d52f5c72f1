/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ccs_tool update and query, and what other commands have to do with ccsd. */
#include "config.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ccs.h"
#include "ccs_confirm.h"
#include "ccs_diff.h"
#include "ccs_rehearsal.h"
#include "ccs_running.h"
#include "ccs_tool.h"
#include "ccs_tool_doc.h"
#include "ccs_tool_options.h"
#include "ccsd.pb-c.h"
#include "ccsd_core.h"
#include "clu_client.h"
#include "clu_path.h"
#include "clu_resource.h"
#include "clu_store.h"

/* ccsd answers within CCSD_UPDATE_LAST_MS; a little more for the way. */
#define UPDATE_DEADLINE_MS (CCSD_UPDATE_LAST_MS + 2000)

static int failed(void)
{
	fputs("\nFailed to update config file.\n", stderr);
	return 1;
}

/* The daemons know the document as cluster.conf; the user knows it as his file. */
static void say_findings(const char *text, const char *file)
{
	static const char theirs[] = "cluster.conf:";

	while (*text) {
		size_t len = strcspn(text, "\n"), skip = strncmp(text, theirs, sizeof(theirs) - 1) ? 0 : sizeof(theirs) - 1;

		if (skip)
			fprintf(stderr, "%s:", file);
		fprintf(stderr, "%.*s\n", (int)(len - skip), text + skip);
		text += len + (text[len] == '\n');
	}
}

static void say_why(int error, const Hawser__CcsdAnswer *a, const char *file)
{
	struct clu_buf text = CLU_BUF_INIT;

	if (!a || !a->why[0]) {
		clu_client_explain("ccsd", error, &text);
		(void)ccs_fail("%s", clu_buf_text(&text));
	} else {
		for (size_t i = 0; i < a->n_findings; i++)
			say_findings(a->findings[i], file);
		(void)ccs_fail("update refused: %s", a->why);
	}
	clu_buf_free(&text);
}

static const char *user_name(void)
{
	const struct passwd *pw = getpwuid(getuid());

	return pw ? pw->pw_name : "unknown user";
}

int ccs_tool_check_base(uint64_t in_force, uint64_t base_version)
{
	if (!base_version || base_version == in_force)
		return 0;
	(void)ccs_fail("version %llu came into force during the edit, which would undo it: nothing was changed; "
		       "repeat the command",
		(unsigned long long)in_force);
	return -ESTALE;
}

static int send_request(const Hawser__CcsdRequest *q, Hawser__CcsdAnswer **ret)
{
	return clu_client_once_pb("ccsd", &q->base, UPDATE_DEADLINE_MS, &hawser__ccsd_answer__descriptor,
		(struct ProtobufCMessage **)ret);
}

static void print_confirmation(void *ctx, enum ccs_confirm_line kind, const char *line)
{
	fflush(stdout);
	if (kind == CCS_CONFIRM_WAITING)
		printf("Waiting: %s\n", line);
	else if (kind == CCS_CONFIRM_FINDING)
		(void)ccs_fail("%s", line);
	else
		fprintf(stderr, "%s\n", line);
	fflush(stdout);
}

int ccs_tool_propose(const void *data, size_t len, const char *file, const char *note, uint64_t base_version, unsigned how)
{
	Hawser__CcsdRequest q = HAWSER__CCSD_REQUEST__INIT;
	struct ccs_confirm confirm = { .wait = how & CCS_WAIT, .say = print_confirmation };
	Hawser__CcsdAnswer *a = NULL;
	char who[256];
	int r;

	snprintf(who, sizeof(who), note ? "%s (%s)" : "%s", user_name(), note);
	q.verb = (char *)(base_version ? "replace" : "update");
	q.base_version = base_version;
	q.forced = (how & CCS_FORCE) != 0;
	q.who = who;
	q.document.data = (uint8_t *)data;
	q.document.len = len;
	ccs_confirm_prepare(&confirm, data, len);
	r = send_request(&q, &a);
	if (r < 0)
		say_why(r, a, file);
	else if (a->why[0])
		(void)ccs_fail("%s", a->why);
	if (r == 0 && how & CCS_BRIEF)
		printf("Saved as version %llu.\n", (unsigned long long)a->version);
	else if (r == 0)
		printf("Config file updated from version %llu to %llu\n\nUpdate complete.\n",
			(unsigned long long)a->old_version, (unsigned long long)a->version);
	fflush(stdout);
	/* With a new version, the reason names a member that could not write it. */
	if (r == 0 && (!ccs_confirm(&confirm, data, len) || (a->why[0] && a->version != a->old_version)) &&
		how & CCS_WAIT) {
		(void)ccs_fail("the version is agreed, but not confirmed on every member");
		r = CCS_UNCONFIRMED;
	}
	if (a)
		hawser__ccsd_answer__free_unpacked(a, NULL);
	return r;
}

int ccs_tool_load(const char *file, struct clu_conf **ret)
{
	struct clu_buf errs = CLU_BUF_INIT;
	int r = clu_conf_load(file, ret, &errs);

	if (r < 0)
		fprintf(stderr, "ccs_tool: %s", clu_buf_text(&errs));
	clu_buf_free(&errs);
	return r;
}

/* ccsd's; -ECONNREFUSED, -ENODATA: there is none. */
static int running(struct clu_conf **ret, struct clu_buf *errs)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = ccs_running_get(&text, errs);

	if (r == 0)
		r = clu_conf_parse(text.data, text.len, "cluster.conf", ret, errs);
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
	return r;
}

int ccs_tool_in_force(struct clu_conf **ret)
{
	struct clu_buf errs = CLU_BUF_INIT;
	int r = running(ret, &errs);

	if (r == -ECONNREFUSED || r == -ENODATA)
		r = ccs_tool_load(clu_path(CLU_PATH_CONF), ret);
	else if (r < 0)
		fprintf(stderr, "ccs_tool: %s", clu_buf_text(&errs));
	clu_buf_free(&errs);
	return r;
}

int ccs_tool_confirm_in_force(void)
{
	const struct ccs_confirm confirm = { .wait = true, .say = print_confirmation };
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	const void *data;
	size_t len;
	int r = running(&conf, &errs);

	clu_buf_free(&errs);
	if (r < 0)
		return ccs_fail("--wait needs a running cluster, and ccsd gives no version here (%s); use a member",
			strerror(-r));
	data = clu_conf_bytes(conf, &len);
	r = ccs_confirm(&confirm, data, len) ? 0 : CCS_UNCONFIRMED;
	clu_conf_unref(conf);
	return r;
}

int ccs_tool_confirm_votes(void)
{
	const struct ccs_confirm confirm = { .say = print_confirmation };

	if (!ccs_confirm_votes(&confirm, CCS_CONFIRM_VOTES_MS))
		return CCS_UNCONFIRMED;
	puts("The arbiter votes for every member.");
	return 0;
}

struct update {
	const char *file;
	bool verbose, lax, force, dry, wait;
};

/* A copy that was made before maintenance mode began would end it, unnoticed among the changes that were meant. */
static int check_maintenance(const struct update *u, const struct clu_conf *in_force, const struct clu_conf *new)
{
	struct ccs_diff d;
	bool others = false;

	if (u->force || !ccs_maintenance(in_force) || ccs_maintenance(new))
		return 0;
	ccs_diff_make(in_force, new, &d);
	for (unsigned i = 0; i < d.n; i++)
		others |= strcmp(d.list[i].path, "/cluster/@config_version") &&
			  strcmp(d.list[i].path, "/cluster/rm/@maintenance");
	others |= d.error != 0;
	ccs_diff_free(&d);
	if (!others)
		return 0;
	return ccs_fail("%s would also end maintenance mode: add maintenance=\"1\" to its <rm>, or run \"ccs_tool maintenance off\" "
			"first, or add --force",
		u->file);
}

/* Plain "update" prints no rehearsal, so it names the gravest changes. */
static void warn_of_changes(const struct update *u, const struct clu_conf *in_force, const struct clu_conf *new)
{
	unsigned long long version = clu_conf_version(in_force);
	struct ccs_diff d;

	ccs_diff_make(in_force, new, &d);
	for (const struct ccs_change *c = d.list; c < d.list + d.n; c++)
		if (c->kind == '-' && !c->attr && clu_node_parent(c->node) == clu_node_child(clu_conf_root(in_force), "rm") &&
			clu_res_element_has(clu_node_name(c->node), CLU_RES_TOP))
			(void)ccs_fail("warning: %s lacks %s, which version %llu has", u->file, c->where, version);
	if (ccs_maintenance(new) && !ccs_maintenance(in_force))
		(void)ccs_fail("warning: %s begins maintenance mode: no service is checked, or fails over", u->file);
	if (d.n && clu_conf_version(new) <= version)
		(void)ccs_fail("warning: %s may be a copy from before version %llu (see \"ccs_tool history\"); "
			       "\"ccs_tool diff %s\" shows what it would undo",
			u->file, version, u->file);
	ccs_diff_free(&d);
}

/* After the update, since a member may leave during it. */
static void warn_of_lockout(const struct clu_conf *former, const struct clu_buf *data)
{
	struct clu_buf text = CLU_BUF_INIT;
	struct clu_conf *new = NULL;

	if (clu_conf_parse(data->data, data->len, "cluster.conf", &new, &text) == 0 && ccs_changes_key(former, new))
		ccs_lockout_text(new, ccs_tool_members(), &text);
	if (text.len)
		(void)ccs_fail("warning: %s", clu_buf_text(&text));
	clu_conf_unref(new);
	clu_buf_free(&text);
}

/* What the version in force has to say about a valid file. */
static int compare(const struct update *u, const struct clu_conf *in_force, const struct clu_buf *data)
{
	struct clu_buf before = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *new = NULL;
	int r = clu_conf_parse(data->data, data->len, u->file, &new, &errs);

	if (r == 0)
		r = ccs_tool_check_stale(in_force, new, u->file, u->force);
	if (r == 0 && u->dry)
		r = ccs_tool_rehearse(in_force, new, u->file, u->force);
	else if (r == 0)
		r = ccs_tool_veto(in_force, new, u->force);
	if (r == 0)
		r = check_maintenance(u, in_force, new);
	before.data = (char *)clu_conf_bytes(in_force, &before.len);
	if (r == 0 && !u->dry) {
		ccs_tool_warn_of_quorum(&before, data);
		warn_of_changes(u, in_force, new);
	}
	clu_conf_unref(new);
	clu_buf_free(&errs);
	return r;
}

static int spread(const struct update *u)
{
	struct clu_buf data = CLU_BUF_INIT, unsaid = CLU_BUF_INIT;
	struct clu_conf *in_force = NULL;
	int r = clu_store_read(u->file, CCSD_DOC_MAX, &data);

	/* What keeps us from asking ccsd for it keeps us from proposing as well, and is said then. */
	(void)running(&in_force, &unsaid);
	clu_buf_free(&unsaid);
	if (r < 0)
		(void)ccs_fail("%s cannot be read: %s; name the new configuration", u->file,
			r == -EFBIG ? "it is larger than " CCSD_DOC_MAX_TEXT : strerror(-r));
	else if (u->dry && !in_force)
		r = ccs_tool_in_force(&in_force);
	if (r == 0)
		r = ccs_tool_check(data.data, data.len, u->file, in_force, u->lax);
	if (r == 0 && in_force)
		r = compare(u, in_force, &data);
	if (r == 0 && u->verbose && !u->dry)
		printf("Proposing %s to all members\n", u->file);
	if (r == 0 && !u->dry)
		r = ccs_tool_propose(data.data, data.len, u->file, NULL, 0,
			(u->force ? CCS_FORCE : 0) | (u->wait ? CCS_WAIT : 0));
	if ((r == 0 || r == CCS_UNCONFIRMED) && !u->dry && in_force)
		warn_of_lockout(in_force, &data);
	if (data.data)
		explicit_bzero(data.data, data.len);
	clu_buf_free(&data);
	clu_conf_unref(in_force);
	if (u->dry)
		puts(r < 0 ? "Nothing was changed. The update would be refused." : "Nothing was changed.");
	if (r == CCS_UNCONFIRMED)
		return r;
	return r < 0 && !u->dry ? failed() : r < 0;
}

int ccs_tool_update(int argc, char **argv, bool verbose)
{
	static const struct clu_usage usage = CCS_USAGE(
		"Usage: ccs_tool update [options] FILE\n"
		"Spreads a new version to all nodes.\n",
		{ 'L', true, "lax", "", "only warn of a setting that has no effect" }, CCS_OPTION_FORCE, CCS_OPTION_DRY_RUN,
		CCS_OPTION_WAIT, CCS_OPTION_HELP);
	struct update u = { .verbose = verbose };
	int c;

	while ((c = ccs_tool_getopt(&usage, argc, argv, "")) >= 0 && c != '?') {
		if (c == 'h') {
			clu_usage_print(&usage);
			return 0;
		}
		u.lax |= c == 'L';
		u.force |= c == 'Q';
		u.dry |= c == 'D';
		u.wait |= c == 'W';
	}
	if (u.dry && u.wait)
		return ccs_fail("--dry-run and --wait exclude each other; nothing was done") < 0;
	if (c != '?' && argc - optind == 1) {
		u.file = argv[optind];
		return spread(&u);
	}
	if (c != '?')
		fprintf(stderr, "Too %s arguments.\n", optind < argc ? "many" : "few");
	fputs("Try 'ccs_tool help' for help.\n", stderr);
	return 1;
}

static bool is_expression(const char *word)
{
	return word && *word == '-' && strpbrk(word, "/(0123456789");
}

int ccs_tool_query(int argc, char **argv)
{
	static const struct clu_usage usage = CCS_USAGE(
		"Usage: ccs_tool query [-n] XPATH\n"
		"Prints the first match in the configuration in force.\n",
		{ 'n', true, "", "", "allow only a simple path" }, CCS_OPTION_HELP);
	char *value = NULL;
	int c = -1, desc, r;

	fullxpath = 1;
	/* An expression may begin with a minus sign. */
	while (!is_expression(argv[optind]) && (c = ccs_tool_getopt(&usage, argc, argv, "")) == 'n')
		fullxpath = 0;
	if (c == 'h' || c == '?' || argc - optind != 1) {
		clu_usage_write(c == 'h' ? stdout : stderr, &usage);
		return c != 'h';
	}
	desc = ccs_force_connect(NULL, 0);
	if (desc < 0) {
		struct clu_buf text = CLU_BUF_INIT;

		clu_client_explain("ccsd", desc, &text);
		fprintf(stderr, "Unable to connect to ccs\nccs_tool: %s\n", clu_buf_text(&text));
		clu_buf_free(&text);
		return 1;
	}
	r = ccs_get(desc, argv[optind], &value);
	if (r < 0)
		fprintf(stderr, "Query failed: %s\n", strerror(-r));
	else
		printf("%s\n", value);
	free(value);
	(void)ccs_disconnect(desc);
	return r < 0 ? 255 : 0;
}
