/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gnbd_export: add, remove and list what this machine exports. Options, words and exit codes as ever. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_stdout.h"
#include "clu_table.h"
#include "clu_usage.h"
#include "gnbd_ask.h"
#include "gnbd_say.h"
#include "gnbd_uid.h"

#define DEFAULT_UID_COMMAND HAWSER_SBIN_DIR "/gnbd_get_uid %n"
#define MAX_ALLOW 16
#define UID_MAX 63

struct options {
	char action;
	const char *name, *path, *uid, *uid_command;
	bool cached, readonly, override, json;
	uint32_t timeout;
	uint64_t lineage;
	char *allow[MAX_ALLOW];
	size_t n_allow;
};

enum { OPT_ALLOW = 256,
	OPT_LINEAGE,
	OPT_JSON };

static const struct clu_usage table = {
	.head = "Usage: gnbd_export [options]\n"
		"Without an action the exports are listed.\n\n",
	.tail = "",
	.column = 25,
	.options = {
		{ 'e', true, "", " NAME", "export a disk under this name; needs -d" },
		{ 'r', true, "", "", "remove the exports whose names follow" },
		{ 'R', true, "", "", "remove all exports" },
		{ 'g', true, "resize", " NAME", "give an export and its imports the size to which its disk has grown" },
		{ 'l', true, "", "", "list the exports" },
		{ 'p', true, "properties", " NAME", "print one export as KEY=VALUE lines, for scripts" },
		{ 'L', true, "", "", "list the clients' connections" },
		{ 'a', true, "", "", "end connections whose clients are gone" },
		CLU_USAGE_TEXT(0, "\n"),
		{ 'd', true, "", " PATH", "the block device or file to export" },
		{ 'c', true, "", "", "cached: one server only, and this machine does not use the disk itself" },
		{ 'o', true, "", "", "read-only" },
		{ 't', true, "", " SECONDS", "uncached: after so long a client gives this server up (60)" },
		{ 'u', true, "", " ID", "the disk's unique id, the same on each server that exports it" },
		{ 'U', true, "", "[COMMAND]", "have COMMAND print the unique id (" DEFAULT_UID_COMMAND ")" },
		{ 'O', true, "", "", "with -r, -R: cut off the clients that use the exports" },
		{ OPT_ALLOW, false, "allow", " ADDR", "only clients from ADDRESS or ADDRESS/BITS; may be repeated" },
		{ OPT_LINEAGE, false, "lineage", " N", "of a replicated disk: imports go on only with the same number" },
		{ OPT_JSON, false, "json", "", "print the list as JSON" },
		{ 'q', true, "", "", "print errors only" },
		{ 'v', true, "", "", "print more details" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "version" },
	},
};

static void usage(void)
{
	clu_usage_print(&table);
}

static int ask(const Hawser__GnbdRequest *q, Hawser__GnbdAnswer **ret, const char *doing)
{
	struct clu_buf why = CLU_BUF_INIT;
	int r = gnbd_ask_local(q, ret, &why);

	if (r < 0)
		gnbd_error("%s: %s", doing, clu_buf_text(&why));
	clu_buf_free(&why);
	return r;
}

/* ---- export and remove ---- */

static int find_uid(const struct options *o, char ret[UID_MAX + 1])
{
	struct clu_buf why = CLU_BUF_INIT;
	int r = gnbd_uid_run(o->uid_command, o->path, ret, UID_MAX + 1, &why);

	if (r < 0)
		gnbd_error("cannot get the unique id of %s: %s", o->path, clu_buf_text(&why));
	clu_buf_free(&why);
	return r;
}

static int do_export(const struct options *o)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	Hawser__GnbdExport e = HAWSER__GNBD_EXPORT__INIT;
	char uid[UID_MAX + 1] = "", *path, doing[NAME_MAX + 32];
	int r;

	if (o->uid_command && find_uid(o, uid) < 0)
		return 1;
	path = realpath(o->path, NULL);
	if (!path) {
		gnbd_error("cannot export %s: %s", o->path, strerror(errno));
		return 1;
	}
	e.name = (char *)o->name;
	/* A name such as /dev/vg/lv outlives the number that it stands for now. */
	e.path = o->path[0] == '/' ? (char *)o->path : path;
	e.cached = o->cached;
	e.readonly = o->readonly;
	e.timeout = o->timeout;
	e.lineage = o->lineage;
	e.uid = o->uid ? (char *)o->uid : uid;
	e.allow = (char **)o->allow;
	e.n_allow = o->n_allow;
	q.verb = (char *)"export";
	q.export = &e;
	snprintf(doing, sizeof(doing), "cannot export %s", o->name);
	r = ask(&q, NULL, doing);
	if (!r)
		gnbd_print("created GNBD %s serving file %s", o->name, e.path);
	free(path);
	return r < 0 ? 1 : 0;
}

static int remove_one(const char *name, bool override)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	char doing[NAME_MAX + 32];
	int r;

	q.verb = (char *)"remove";
	q.name = (char *)name;
	q.override = override;
	snprintf(doing, sizeof(doing), "cannot remove %s", name);
	r = ask(&q, NULL, doing);
	if (!r)
		gnbd_print("removed GNBD %s", name);
	return r;
}

static Hawser__GnbdAnswer *get_list(void)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	Hawser__GnbdAnswer *a = NULL;

	q.verb = (char *)"list";
	return ask(&q, &a, "cannot list the exports") < 0 ? NULL : a;
}

static int remove_all(bool override)
{
	Hawser__GnbdAnswer *a = get_list();
	int code = a ? 0 : 1;

	for (size_t i = 0; a && i < a->n_exports; i++)
		if (remove_one(a->exports[i]->name, override) < 0)
			code = 1;
	hawser__gnbd_answer__free_unpacked(a, NULL);
	return code;
}

static bool resize(const Hawser__GnbdExport *e)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	const int fd = open(e->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const off_t bytes = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	const bool grown = bytes / 512 > (off_t)e->sectors;

	if (!grown)
		gnbd_error("cannot resize %s: %s: %s", e->name, e->path,
			bytes < 0 ? strerror(errno) : "it is no larger than the export; enlarge the disk first");
	if (fd >= 0)
		close(fd);
	q.verb = (char *)"resize";
	q.name = e->name;
	return grown && !ask(&q, NULL, "cannot resize the export");
}

static int do_resize(const char *name)
{
	Hawser__GnbdAnswer *a = get_list();
	bool done = false;
	size_t i = 0;

	if (!a)
		return 1;
	while (i < a->n_exports && strcmp(a->exports[i]->name, name))
		i++;
	if (i == a->n_exports)
		gnbd_error("cannot resize %s: there is no such export", name);
	else if ((done = resize(a->exports[i])))
		gnbd_print("resized GNBD %s; its imports get the new size as they reconnect", name);
	hawser__gnbd_answer__free_unpacked(a, NULL);
	return !done;
}

/* ---- lists ---- */

static void print_exports(const Hawser__GnbdAnswer *a)
{
	if (!a->n_exports)
		gnbd_print("no exported GNBDs");
	for (size_t i = 0; i < a->n_exports && !gnbd_quiet; i++) {
		const Hawser__GnbdExport *e = a->exports[i];

		printf("Server[%zu] : %s %s\n--------------------------\n", i + 1, e->name, e->invalid ? "(invalid)" : "");
		printf("      file : %s\n   sectors : %llu\n  readonly : %s\n    cached : %s\n", e->path,
			(unsigned long long)e->sectors,
			e->readonly ? "yes" : "no", e->cached ? "yes" : "no");
		if (e->timeout)
			printf("   timeout : %u\n", e->timeout);
		else
			printf("   timeout : no\n");
		if (*e->uid)
			printf("       uid : %s\n", e->uid);
		if (e->lineage)
			printf("   lineage : %llu\n", (unsigned long long)e->lineage);
		for (size_t j = 0; j < e->n_allow; j++)
			printf("     allow : %s\n", e->allow[j]);
		if (e->io_error)
			printf("     error : %s, within the last hour; see dmesg\n", strerror((int)e->io_error));
		if (e->outdated)
			printf("  outdated : it does not match cluster.conf; see clustat --problems\n");
		if (e->gone)
			printf("    failed : its disk is gone or was truncated; remove the export, and export the disk again\n");
		printf("\n");
	}
}

static void print_properties(const Hawser__GnbdAnswer *a, const char *name)
{
	const Hawser__GnbdExport *e = NULL;

	for (size_t i = 0; i < a->n_exports; i++)
		if (!strcmp(a->exports[i]->name, name) && (!e || e->invalid))
			e = a->exports[i];
	if (!e) {
		puts("state=absent");
		return;
	}
	printf("state=%s\npath=%s\nreadonly=%d\ncached=%d\ngone=%d\n", e->invalid ? "invalid" : "exported", e->path, e->readonly,
		e->cached, e->gone);
	if (e->lineage)
		printf("lineage=%llu\n", (unsigned long long)e->lineage);
	if (e->io_error)
		printf("io_error=%s\n", strerror((int)e->io_error));
	for (size_t i = 0; i < e->n_allow; i++)
		printf("allow=%s\n", e->allow[i]);
}

static void print_sessions(const Hawser__GnbdAnswer *a)
{
	if (!a->n_sessions)
		gnbd_print("no server processes");
	if (!a->n_sessions || gnbd_quiet)
		return;
	printf("  pid       client      device\n--------------------------------\n");
	for (size_t i = 0; i < a->n_sessions; i++) {
		const Hawser__GnbdSession *s = a->sessions[i];

		printf("%5u  %15s  %s\n", s->pid, *s->client ? s->client : s->address, s->export);
	}
}

static void print_json(const Hawser__GnbdAnswer *a)
{
	json_t *exports = json_array(), *sessions = json_array(), *fenced = json_array(), *all;

	for (size_t i = 0; i < a->n_exports; i++) {
		const Hawser__GnbdExport *e = a->exports[i];
		json_t *allow = json_array();

		for (size_t j = 0; j < e->n_allow; j++)
			(void)json_array_append_new(allow, json_string(e->allow[j]));
		(void)json_array_append_new(exports, json_pack("{s:s,s:s,s:I,s:b,s:b,s:i,s:s,s:o,s:b,s:b,s:i,s:I,s:I,s:b,s:b,s:s*}",
							     "name", e->name, "path", e->path,
							     "sectors", (json_int_t)e->sectors, "readonly", e->readonly,
							     "cached", e->cached, "timeout", (int)e->timeout,
							     "uid", e->uid, "allow", allow, "declared", e->declared,
							     "invalid", e->invalid, "connections", (int)e->sessions,
							     "read_bytes", (json_int_t)e->read_bytes, "written_bytes",
							     (json_int_t)e->written_bytes, "gone", e->gone,
							     "outdated", e->outdated, "io_error",
							     e->io_error ? strerror((int)e->io_error) : NULL));
	}
	for (size_t i = 0; i < a->n_sessions; i++) {
		const Hawser__GnbdSession *s = a->sessions[i];

		(void)json_array_append_new(sessions, json_pack("{s:i,s:s,s:s,s:s,s:I,s:I,s:i}", "pid", (int)s->pid,
							      "client", s->client,
							      "address", s->address, "export", s->export, "read_bytes",
							      (json_int_t)s->read_bytes, "written_bytes",
							      (json_int_t)s->written_bytes, "waiting", (int)s->waiting));
	}
	for (size_t i = 0; i < a->n_fenced; i++)
		(void)json_array_append_new(fenced, json_pack("{s:s,s:b,s:b}", "node", a->fenced[i]->node, "victim",
							    a->fenced[i]->victim,
							    "certain", a->fenced[i]->cut));
	all = json_pack("{s:s,s:b,s:o,s:o,s:o}", "server", a->server, "cluster", !a->standalone, "exports", exports,
		"connections", sessions, "fenced", fenced);
	clu_json_print(stdout, all);
	json_decref(all);
}

static int do_list(const struct options *o)
{
	Hawser__GnbdAnswer *a = get_list();

	if (!a)
		return 1;
	if (o->json)
		print_json(a);
	else if (o->action == 'p')
		print_properties(a, o->name);
	else if (o->action == 'L')
		print_sessions(a);
	else
		print_exports(a);
	hawser__gnbd_answer__free_unpacked(a, NULL);
	return 0;
}

/* ---- options ---- */

/* What fits together; said when not. */
static bool check(const struct options *o, int n_names)
{
	const char *flag = NULL;

	if (o->cached)
		flag = "c";
	else if (o->timeout)
		flag = "t";
	else if (o->path)
		flag = "d";
	else if (o->readonly)
		flag = "o";
	else if (o->uid || o->uid_command)
		flag = o->uid ? "u" : "U";
	else if (o->n_allow)
		flag = "-allow";
	else if (o->lineage)
		flag = "-lineage";
	if (gnbd_quiet && gnbd_verbose)
		gnbd_error("flags -q and -v are not compatible");
	else if (flag && o->action != 'e')
		gnbd_error("flag -%s can only be used with -e", flag);
	else if (o->override && o->action != 'r' && o->action != 'R')
		gnbd_error("flag -O can only be used with -r or -R");
	else if (o->json && o->action == 'p')
		gnbd_error("flags -p and --json are not compatible");
	else if (o->action == 'e' && !o->path)
		gnbd_error("flag -e needs -d: the block device or file to export");
	else if (o->cached && (o->timeout || o->uid || o->uid_command))
		gnbd_error("flags -c and -%c are not compatible: a cached export is reached through one server only",
			o->timeout ? 't' : o->uid ? 'u'
						  : 'U');
	else if (o->uid && o->uid_command)
		gnbd_error("flags -u and -U are not compatible");
	else if (o->action == 'r' && !n_names)
		gnbd_error("flag -r needs the names of exports");
	else if (o->action != 'r' && n_names)
		gnbd_error("a name was given that nothing is done with; see gnbd_export -h");
	else
		return true;
	return false;
}

static bool read_lineage(const char *text, uint64_t *ret)
{
	errno = 0;
	*ret = text[strspn(text, "0123456789")] ? 0 : strtoull(text, NULL, 10);
	if (*ret && !errno)
		return true;
	gnbd_error("--lineage takes a positive number of 64 bits, not \"%s\"", text);
	return false;
}

/* -1: go on; else end with this code. */
static int take(struct options *o, int c)
{
	bool ok = true;

	switch (c) {
	case 'e':
	case 'g':
	case 'p':
		o->name = optarg;
		ok = gnbd_action(&o->action, (char)c);
		break;
	case 'a':
	case 'l':
	case 'L':
	case 'r':
	case 'R':
		ok = gnbd_action(&o->action, (char)c);
		break;
	case 'c':
		o->cached = true;
		break;
	case 'd':
		o->path = optarg;
		break;
	case 'o':
		o->readonly = true;
		break;
	case 'O':
		o->override = true;
		break;
	case 't':
		ok = gnbd_number(optarg, 1, 1000000, &o->timeout);
		break;
	case 'u':
		o->uid = optarg;
		ok = strlen(optarg) <= UID_MAX;
		if (!ok)
			gnbd_error("a unique id has at most %d characters", UID_MAX);
		break;
	case 'U':
		o->uid_command = optarg ? optarg : DEFAULT_UID_COMMAND;
		break;
	case OPT_ALLOW:
		ok = o->n_allow < MAX_ALLOW;
		if (ok)
			o->allow[o->n_allow++] = optarg;
		else
			gnbd_error("at most %d addresses can be allowed; use ADDRESS/BITS for a whole network", MAX_ALLOW);
		break;
	case OPT_LINEAGE:
		ok = read_lineage(optarg, &o->lineage);
		break;
	case OPT_JSON:
		o->json = true;
		break;
	default:
		return gnbd_usual_option(c, usage);
	}
	return ok ? -1 : 1;
}

int main(int argc, char **argv)
{
	Hawser__GnbdRequest probe = HAWSER__GNBD_REQUEST__INIT;
	const struct clu_getopt_spec spec = clu_usage_spec(&table);
	struct options o = { 0 };
	int c, code = 0;

	gnbd_program = "gnbd_export";
	clu_stdout_watch(gnbd_program);
	while ((c = clu_getopt(argc, argv, spec.letters, spec.longs, "edgpuU", 1)) != -1) {
		code = take(&o, c);
		if (code >= 0)
			return code;
	}
	if (!check(&o, argc - optind))
		return 1;
	switch (o.action) {
	case 'e':
		return do_export(&o);
	case 'g':
		return do_resize(o.name);
	case 'r':
		for (code = 0; optind < argc; optind++)
			if (remove_one(argv[optind], o.override) < 0)
				code = 1;
		return code;
	case 'R':
		return remove_all(o.override);
	case 'a':
		probe.verb = (char *)"probe";
		code = ask(&probe, NULL, "cannot look for clients that are gone") < 0;
		if (!code)
			gnbd_print("removed invalid server processes");
		return code;
	default:
		return do_list(&o);
	}
}
