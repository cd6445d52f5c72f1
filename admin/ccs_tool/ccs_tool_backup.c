/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ccs_tool backup and restore. A backup is a gzipped tar archive with paths from /, so that tar alone can read and make one.
 */
#include "config.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ccs_rehearsal.h"
#include "ccs_tool.h"
#include "ccs_tool_desk.h"
#include "ccs_tool_doc.h"
#include "ccs_tool_options.h"
#include "ccsd_history.h"
#include "clu_args.h"
#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"

#define TAR_SECONDS 120
#define MAX_FILE (256u << 20)
#define OPEN_FOLDERS 16
#define LONG_PATH (2 * PATH_MAX)

enum part { FOLDER,
	KEY,
	DEFAULTS,
	LVS,
	QDEVICE,
	HISTORY,
	N_PARTS };

/* Absolute paths; "" for a key that lies in the folder. */
static void list_parts(const struct clu_conf *conf, char ret[N_PARTS][PATH_MAX])
{
	const char *key = clu_conf_keyfile(conf, clu_path(CLU_PATH_KEYS));
	char copy[PATH_MAX];
	const char *etc;
	size_t len;

	snprintf(copy, sizeof(copy), "%s", clu_path(CLU_PATH_CONF));
	len = (size_t)snprintf(ret[FOLDER], PATH_MAX, "%s", dirname(copy));
	snprintf(ret[KEY], PATH_MAX, "%s", *key != '/' || (!strncmp(key, ret[FOLDER], len) && key[len] == '/') ? "" : key);
	etc = dirname(copy);
	snprintf(ret[DEFAULTS], PATH_MAX, "%.4000s/default/hawser", etc);
	snprintf(ret[LVS], PATH_MAX, "%.4000s/sysconfig/ha/lvs.cf", etc);
	snprintf(ret[QDEVICE], PATH_MAX, "%.4000s/corosync/qdevice/net/nssdb", etc);
	snprintf(ret[HISTORY], PATH_MAX, "%s/" CCSD_HISTORY_FOLDER, clu_path(CLU_PATH_STATE));
}

/* tar prints its own errors. */
static int run_tar(const char *const *argv)
{
	int status = -1;
	pid_t pid = fork();

	if (!pid) {
		alarm(TAR_SECONDS);
		(void)unsetenv("TAR_OPTIONS");
		execvp(argv[0], (char *const *)argv);
		perror("ccs_tool: tar");
		_exit(127);
	}
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return status == 0 ? 0 : -EIO;
}

static void wipe(struct clu_buf *b)
{
	if (b->data)
		explicit_bzero(b->data, b->len);
	clu_buf_free(b);
}

/* With its folders. Prints what fails. */
static int write_file(const char *path, const void *data, size_t len, mode_t mode)
{
	char folder[LONG_PATH];
	int r;

	snprintf(folder, sizeof(folder), "%s", path);
	r = clu_path_mkdirs(dirname(folder), 0);
	if (r == 0)
		r = clu_store_write(path, data, len, mode);
	return r < 0 ? ccs_fail("%s cannot be written: %s; run this as root, and check the space there", path, strerror(-r)) : 0;
}

/* ---- backup ---- */

/* The version in force comes last, and so replaces a file that was edited and not sent. */
static int pack(const struct ccs_desk *d, const struct clu_conf *conf)
{
	const char *argv[N_PARTS + 10] = { "tar", "-czf", d->file, "-C", "/" };
	char parts[N_PARTS][PATH_MAX], in_force[LONG_PATH];
	unsigned n = 5;
	size_t len;
	const void *data = clu_conf_bytes(conf, &len);

	list_parts(conf, parts);
	for (unsigned i = 0; i < N_PARTS; i++)
		if (*parts[i] && (access(parts[i], F_OK) == 0 || errno != ENOENT))
			argv[n++] = parts[i] + 1;
	argv[n++] = "-C";
	argv[n++] = d->folder;
	argv[n] = clu_path(CLU_PATH_CONF) + 1;
	snprintf(in_force, sizeof(in_force), "%s%s", d->folder, clu_path(CLU_PATH_CONF));
	if (write_file(in_force, data, len, 0640) < 0)
		return -EIO;
	return run_tar(argv) < 0 ? ccs_fail("tar has failed, so no backup was made; remove the cause and repeat") : 0;
}

static int save(const struct clu_conf *conf, const char *file)
{
	struct clu_buf archive = CLU_BUF_INIT;
	struct ccs_desk d;
	int r = ccs_desk_make(&d, "backup", "archive");

	if (r < 0)
		return r;
	r = pack(&d, conf);
	if (r == 0 && (r = clu_store_read(d.file, MAX_FILE, &archive)) < 0)
		(void)ccs_fail("the archive cannot be read: %s; move large files out of the configuration's folder", strerror(-r));
	if (r == 0 && (r = clu_store_write(file, archive.data, archive.len, 0600)) < 0)
		(void)ccs_fail("%s cannot be written: %s; name another file", file, strerror(-r));
	wipe(&archive);
	ccs_desk_remove(&d);
	return r;
}

int ccs_tool_backup(int argc, char **argv)
{
	static const struct clu_usage usage = CCS_USAGE(
		"Usage: ccs_tool backup FILE\n"
		"Saves the configuration in force, the keys and the history in a tar archive of mode 0600.\n",
		CCS_OPTION_HELP);
	const int c = ccs_tool_getopt(&usage, argc, argv, "");
	const bool help = c == 'h' && argc == 2;
	struct clu_conf *conf = NULL;
	struct stat st;
	int r;

	if (c >= 0 || argc < 2 || argv[1][0] == '-') {
		clu_usage_write(help ? stdout : stderr, &usage);
		return !help;
	}
	clu_args_end(argc, argv, 2);
	if (lstat(argv[1], &st) == 0 && !S_ISREG(st.st_mode))
		return ccs_fail("%s is no regular file, and would be replaced; name another one", argv[1]) < 0;
	r = ccs_tool_in_force(&conf);
	if (r == 0)
		r = save(conf, argv[1]);
	if (r == 0)
		printf("Saved version %" PRIu64 " in %s. It holds the keys and all passwords.\n", clu_conf_version(conf), argv[1]);
	clu_conf_unref(conf);
	return r < 0;
}

/* ---- restore ---- */

/* nftw() passes no context. */
static struct {
	size_t prefix; /* of the unpacked paths */
	bool replace; /* a file that differs; else it is kept */
} copying;

static int keep_former(const char *path, const struct clu_buf *former, mode_t mode)
{
	char old[LONG_PATH];

	snprintf(old, sizeof(old), "%s.old", path);
	return write_file(old, clu_buf_text(former), former->len, mode);
}

static int copy_file(const char *from, const char *to, const struct stat *st)
{
	struct clu_buf saved = CLU_BUF_INIT, here = CLU_BUF_INIT;
	int r = clu_store_read(from, MAX_FILE, &saved), found = clu_store_read(to, MAX_FILE, &here);
	bool same = found == 0 && here.len == saved.len && !memcmp(clu_buf_text(&here), clu_buf_text(&saved), here.len);

	if (r < 0 || (found < 0 && found != -ENOENT)) {
		r = ccs_fail("%s cannot be read: %s", r < 0 ? from : to, strerror(r < 0 ? -r : -found));
	} else if (found == 0 && !same && !copying.replace) {
		printf("Kept %s: it differs from the backup, but the running node uses it.\n", to);
	} else if (!same) {
		r = found == 0 ? keep_former(to, &here, 0600) : 0;
		if (r == 0)
			r = write_file(to, clu_buf_text(&saved), saved.len, st->st_mode & 0777);
		if (r == 0 && !getuid() && chown(to, st->st_uid, st->st_gid) < 0)
			r = ccs_fail("%s cannot get its owner: %s", to, strerror(errno));
		if (r == 0)
			printf("Restored %s%s\n", to, found == 0 ? "; the former file ends in .old" : "");
	}
	wipe(&saved);
	wipe(&here);
	return r;
}

static int copy_link(const char *from, const char *to)
{
	char target[PATH_MAX] = "";

	if (readlink(from, target, sizeof(target) - 1) < 0 || (symlink(target, to) < 0 && errno != EEXIST))
		return ccs_fail("the link %s cannot be made: %s", to, strerror(errno));
	return 0;
}

static int copy_entry(const char *from, const struct stat *st, int type, struct FTW *at)
{
	const char *to = from + copying.prefix, *conf = clu_path(CLU_PATH_CONF);
	int r;

	/* cluster.conf gets a new number, and its former copies are of no use. */
	if (!strncmp(to, conf, strlen(conf)))
		return 0;
	if (type == FTW_SL)
		return copy_link(from, to) < 0;
	if (type != FTW_D)
		return S_ISREG(st->st_mode) && copy_file(from, to, st) < 0;
	r = clu_path_mkdirs(to, !(st->st_mode & 077));
	return r < 0 && ccs_fail("the folder %s cannot be made: %s", to, strerror(-r)) < 0;
}

/* Only the known parts leave the archive, whatever else it holds. */
static int copy_parts(const struct ccs_desk *d, const struct clu_conf *saved, bool replace, bool with_history)
{
	char parts[N_PARTS][PATH_MAX], from[LONG_PATH];
	struct stat st;

	list_parts(saved, parts);
	copying.prefix = strlen(d->folder);
	copying.replace = replace;
	for (unsigned i = 0; i < (with_history ? N_PARTS : HISTORY); i++) {
		snprintf(from, sizeof(from), "%s%.4000s", d->folder, parts[i]);
		if (*parts[i] && lstat(from, &st) == 0 && nftw(from, copy_entry, OPEN_FOLDERS, FTW_PHYS) != 0)
			return ccs_fail("%s is not restored completely, and cluster.conf is unchanged; remove the cause and repeat", parts[i]);
	}
	return 0;
}

/* What a stopped node knows of the cluster's versions. */
struct stored {
	struct clu_conf *file; /* NULL: none that can be read */
	uint64_t ballot, newest;
	bool has_history;
	char record[PATH_MAX];
};

static void see_version(void *stored, const struct ccsd_history_entry *e)
{
	struct stored *s = stored;

	s->has_history = true;
	s->newest = e->doc->version > s->newest ? e->doc->version : s->newest;
}

/* Any of it may be missing or damaged: that is what a backup is for. */
static void read_stored(struct stored *ret)
{
	struct clu_buf record = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct ccsd_doc *agreed = NULL;
	char history[PATH_MAX];

	snprintf(ret->record, sizeof(ret->record), "%s/" CCSD_RECORD_FILE, clu_path(CLU_PATH_STATE));
	snprintf(history, sizeof(history), "%s/" CCSD_HISTORY_FOLDER, clu_path(CLU_PATH_STATE));
	if (clu_store_read(ret->record, MAX_FILE, &record) == 0)
		(void)ccsd_record_parse(record.data, record.len, &ret->ballot, &agreed);
	ret->newest = ccsd_doc_version(agreed);
	if (clu_conf_load(clu_path(CLU_PATH_CONF), &ret->file, &errs) == 0 && clu_conf_version(ret->file) > ret->newest)
		ret->newest = clu_conf_version(ret->file);
	(void)ccsd_history_each(history, see_version, ret);
	ccsd_doc_unref(agreed);
	wipe(&record);
	clu_buf_free(&errs);
}

/* ccsd agrees by its record when all nodes start (ccsd_core.h), so the record gets the document too. */
static int write_stored(const struct stored *s, const struct clu_buf *text, uint64_t version)
{
	static const struct ccsd_origin origin = { .who = "root (restore)" };
	struct ccsd_doc *doc = ccsd_doc_new(text->data, text->len, version, &origin);
	struct clu_buf record = CLU_BUF_INIT, former = CLU_BUF_INIT;
	const char *path = clu_path(CLU_PATH_CONF);
	int r = doc && ccsd_record_pack(s->ballot + 1, doc, &record) == 0 ? 0 : ccs_fail("out of memory: free some and repeat");

	if (r == 0 && clu_store_read(path, MAX_FILE, &former) == 0)
		r = keep_former(path, &former, 0640);
	if (r == 0 && s->ballot)
		r = write_file(s->record, record.data, record.len, 0600);
	if (r == 0)
		r = write_file(path, text->data, text->len, 0640);
	ccsd_doc_unref(doc);
	wipe(&record);
	wipe(&former);
	return r;
}

static int restore_stopped(const struct ccs_desk *d, const struct clu_conf *saved, const struct ccs_tool_change *c)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	struct clu_conf *new = NULL;
	struct stored s = { 0 };
	int r;

	if (c->wait)
		return ccs_fail("--wait needs a running cluster, and ccsd does not run here; leave it out");
	read_stored(&s);
	r = ccs_tool_change_text(c, s.file, s.newest, &text);
	if (r == 0)
		r = ccs_tool_check(text.data, text.len, c->file, saved, true);
	if (r == 0)
		r = clu_conf_parse(text.data, text.len, c->file, &new, &errs);
	if (r == 0 && s.file)
		r = ccs_tool_print_diff(s.file, new, ccs_no_members);
	if (r == 0 && !c->yes && !ccs_tool_ask("Restore the files of this node?")) {
		puts("Nothing was changed.");
		r = 1;
	}
	if (r == 0)
		r = copy_parts(d, saved, true, !s.has_history);
	if (r == 0)
		r = write_stored(&s, &text, clu_conf_version(new));
	if (r == 0)
		printf("Restored %s as version %" PRIu64 ". Restore the other nodes too, then start them all.\n"
		       "If other nodes still run, their version stays in force: run this command on one of them.\n",
			clu_path(CLU_PATH_CONF), clu_conf_version(new));
	wipe(&text);
	clu_buf_free(&errs);
	clu_conf_unref(new);
	clu_conf_unref(s.file);
	return r;
}

struct unpacked {
	const struct ccs_desk *desk;
	const struct clu_conf *saved;
};

/* The version may name a key or a script that is gone. */
static int restore_missing(const void *ctx)
{
	const struct unpacked *u = ctx;

	return copy_parts(u->desk, u->saved, false, false);
}

static int restore_running(const struct ccs_desk *d, const struct clu_conf *saved, const struct ccs_tool_change *c)
{
	const struct unpacked u = { d, saved };
	struct ccs_tool_change change = *c;

	if (!ccs_tool_members().n)
		return ccs_fail("ccsd runs here, but tells of no members; to restore this node's files, stop hawser.target first");
	change.prepare = restore_missing;
	change.ctx = &u;
	return ccs_tool_change(&change);
}

static int restore_from(const struct ccs_desk *d, const char *archive, struct ccs_tool_change *c)
{
	const char *argv[] = { "tar", "--force-local", "--no-overwrite-dir", "-xpzf", archive, "-C", d->folder, NULL };
	struct clu_conf *saved = NULL;
	char path[LONG_PATH], note[64];
	struct stat st;
	int r;

	snprintf(path, sizeof(path), "%s%s", d->folder, clu_path(CLU_PATH_CONF));
	if (run_tar(argv) < 0)
		return ccs_fail("%s cannot be unpacked, so nothing was changed; name a file of \"ccs_tool backup\"", archive);
	if (lstat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return ccs_fail("%s holds no %s, so nothing was changed; name a file of \"ccs_tool backup\"", archive,
			clu_path(CLU_PATH_CONF));
	r = ccs_tool_load(path, &saved);
	if (r < 0)
		return r;
	snprintf(note, sizeof(note), "restore of %" PRIu64, clu_conf_version(saved));
	c->note = note;
	c->data = clu_conf_bytes(saved, &c->len);
	r = (clu_running("ccsd") ? restore_running : restore_stopped)(d, saved, c);
	c->note = NULL;
	clu_conf_unref(saved);
	return r;
}

int ccs_tool_restore(int argc, char **argv)
{
	struct ccs_tool_change change = { .file = "cluster.conf", .lax = true, .earlier = true };
	bool help = argc == 2 && (!strcmp(argv[1], "-h") || !strcmp(argv[1], "--help"));
	struct ccs_desk d;
	int r;

	if (!ccs_tool_change_options(argc, argv, &change) || optind == argc) {
		ccs_tool_change_usage(help ? stdout : stderr,
			"Usage: ccs_tool restore [-y] [--force] [--wait] FILE\n"
			"Puts a backup in force under a new number: on all members if ccsd runs, else in this node's files.\n");
		return !help;
	}
	clu_args_end(argc, argv, optind + 1);
	if (ccs_desk_make(&d, "restore", "") < 0)
		return 1;
	r = restore_from(&d, argv[optind], &change);
	ccs_desk_remove(&d);
	return r == CCS_UNCONFIRMED ? r : r != 0;
}
