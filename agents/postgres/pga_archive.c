/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the WAL archive whole when the primary changes. PostgreSQL archives only what it has written as a primary, and only
 * while it is one. So the rest goes into the spool DATA.unarchived, and the job "archive" passes it to archive_command:
 *
 * - A former primary spools its own backlog, as hard links. spool.conf keeps the server from recycling those files.
 * - A standby notes where the primary's backlog begins. At its promotion it spools its copies from there on,
 *   since the old primary may never return.
 */
#include "config.h"

#include "pga.h"

#include <poll.h>
#include <time.h>

#define SPOOL "%s.unarchived"
#define FETCHED SPOOL "/fetched"
#define BACKLOG "%s.backlog" /* has "FILE PRIMARY": the first WAL file that this primary may not have archived */
#define INHERITED "%s.inherited" /* the same after a promotion, until those files are spooled */
#define READY ".ready"
#define COMMAND_S 600
#define PATIENCE_S 30 /* a spool that changes is no problem */
#define HEAD_START_MS 1000 /* of the old primary's archiver */
#define RETRY_MS 3000
#define SPARE_BYTES (UINT64_C(64) << 20)

/* The WAL file that an entry of archive_status waits for. */
static bool is_ready(const struct dirent *e, char ret[PATH_MAX])
{
	return pga_ends_with(e->d_name, READY) && pga_format(ret, "%.*s", (int)(strlen(e->d_name) - strlen(READY)), e->d_name);
}

static unsigned count_ready(const char *wal_folder)
{
	PGA_LISTING(status, TEXT("%s/archive_status", wal_folder));
	unsigned n = 0;

	for (int i = 0; i < status.n; i++)
		n += pga_ends_with(status.entry[i]->d_name, READY);
	return n;
}

static bool mark_done(struct pga *a, const char *name)
{
	const char *status = TEXT("%s/pg_wal/archive_status/%s", a->data, name);

	return pga_rename(a, TEXT("%s" READY, status), TEXT("%s.done", status));
}

static bool copy_file(struct pga *a, const char *from, const char *to)
{
	char parent[PATH_MAX];

	if (pga_free_space(pga_parent(to, parent)) < SPARE_BYTES)
		return pga_fail(a, "there is no room for WAL that is not archived yet: make room in %s", parent);
	return pga_copy_tree(a, from, TEXT("%s.tmp", to)) && pga_rename(a, TEXT("%s.tmp", to), to);
}

/* The spool has the form of pg_wal, since archivers that work ahead read archive_status. */
static bool spool(struct pga *a, const char *name, bool may_link)
{
	const char *from = TEXT("%s/pg_wal/%s", a->data, name), *to = TEXT(SPOOL "/%s", a->data, name);

	if (!pga_exists(from))
		return true;
	return pga_mkdir(a, TEXT(SPOOL, a->data)) && pga_mkdir(a, TEXT(SPOOL "/archive_status", a->data)) &&
	       (pga_exists(to) || (may_link && link(from, to) == 0) || copy_file(a, from, to)) && pga_sync_parent(a, to) &&
	       pga_write(a, TEXT(SPOOL "/archive_status/%s" READY, a->data, name), "");
}

/* With archive_mode=always a standby archives by itself. Only the server can call an archive_library. */
static bool uses_command(struct pga *a)
{
	PGA_BUF(value);

	return pga_site_setting(a, "archive_mode", &value) && !strcmp(clu_buf_text(&value), "on") &&
	       pga_site_setting(a, "archive_library", &value) && !value.len;
}

static bool spool_ready(struct pga *a)
{
	PGA_LISTING(status, TEXT("%s/pg_wal/archive_status", a->data));
	char name[PATH_MAX];

	for (int i = 0; i < status.n; i++)
		if (is_ready(status.entry[i], name) && !(spool(a, name, true) && mark_done(a, name)))
			return false;
	return true;
}

/* The database comes first: what cannot be spooled stays marked in pg_wal, and `position` warns of it. */
bool pga_spool_own(struct pga *a)
{
	if (count_ready(TEXT("%s/pg_wal", a->data)) && uses_command(a) && !spool_ready(a))
		pga_log(a, TEXT("the archive may get a hole: %s", a->why));
	return pga_write(a, TEXT("%s/spool.conf", a->conf), count_ready(TEXT(SPOOL, a->data)) ? "wal_recycle = off\n" : "");
}

bool pga_spool_unshare(struct pga *a)
{
	PGA_LISTING(files, TEXT(SPOOL, a->data));
	struct stat st;

	for (int i = 0; i < files.n; i++) {
		const char *path = TEXT("%s/pg_wal/%s", a->data, files.entry[i]->d_name);

		if (stat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink > 1 && !copy_file(a, path, path))
			return false;
	}
	return true;
}

/* A rewind brings the primary's marks along. The primary archives those files itself. */
bool pga_forget_ready(struct pga *a)
{
	PGA_LISTING(status, TEXT("%s/pg_wal/archive_status", a->data));
	char name[PATH_MAX];

	for (int i = 0; i < status.n; i++)
		if (is_ready(status.entry[i], name) && !mark_done(a, name))
			return false;
	return true;
}

/* A recovery finds no later timeline behind a missing history file. Its name sorts before the segments of its timeline. */
bool pga_note_backlog(struct pga_session *primary)
{
	struct pga *a = primary->agent;
	const char *path = TEXT(BACKLOG, a->data), *note;
	PGA_BUF(noted);

	if (!pga_ask(primary, "SELECT least(pg_walfile_name(pg_current_wal_flush_lsn() + 1), min(left(file, -6) COLLATE \"C\")) "
			      "FROM pg_ls_dir('pg_wal/archive_status', true, false) file "
			      "WHERE file ~ '^[0-9A-F]+([.]history)?[.]ready$' HAVING current_setting('archive_mode') = 'on'"))
		return false;
	if (!pga_rows(primary))
		return pga_unlink(a, path);
	note = TEXT("%s %s", pga_value(primary, 0, 0), a->primary);
	return !strcmp(pga_read(path, &noted), note) || pga_write(a, path, note);
}

/* An earlier inheritance includes this one. */
bool pga_inherit_backlog(struct pga *a)
{
	const char *noted = TEXT(BACKLOG, a->data), *inherited = TEXT(INHERITED, a->data);

	return (pga_exists(noted) && !pga_exists(inherited) ? pga_rename(a, noted, inherited) : pga_unlink(a, noted)) &&
	       pga_archive_resume(a);
}

/* The WAL receiver has marked each whole file as done. */
static bool spool_received(struct pga *a, const char *first)
{
	PGA_LISTING(wal, TEXT("%s/pg_wal", a->data));
	const char *own = TEXT("%08X", pga_newest_timeline(a));

	if (!pga_in_data(a, TEXT("pg_wal/%s", first)) && !pga_in_data(a, TEXT("pg_wal/%s.partial", first)))
		pga_log(a, TEXT("only the old primary can archive %s: take a new base backup if it does not return", first));
	for (int i = 0; i < wal.n; i++) {
		const char *name = wal.entry[i]->d_name;

		if ((pga_is_segment(name) || pga_ends_with(name, ".history")) && strcmp(name, first) >= 0 &&
			strcmp(name, own) < 0 && pga_in_data(a, TEXT("pg_wal/archive_status/%s.done", name)) &&
			!spool(a, name, false))
			return false;
	}
	return true;
}

/* An old primary that is a standby now archives its backlog too. Only restore_command can tell which node was first. */
static bool spool_inherited(struct pga *a)
{
	const char *path = TEXT(INHERITED, a->data);
	char first[25], node[PGA_NAME_MAX];
	PGA_BUF(noted);
	PGA_BUF(restore);

	if (sscanf(pga_read(path, &noted), "%24s %63s", first, node) != 2)
		return pga_unlink(a, path);
	(void)poll(NULL, 0, HEAD_START_MS);
	if (!pga_site_setting(a, "restore_command", &restore))
		return false;
	return (!uses_command(a) || (!restore.len && pga_names_have(&a->policy.standbys, node)) || spool_received(a, first)) &&
	       pga_unlink(a, path);
}

static bool has_work(const struct pga *a)
{
	return pga_exists(TEXT(INHERITED, a->data)) || count_ready(TEXT(SPOOL, a->data));
}

bool pga_archive_resume(struct pga *a)
{
	return !has_work(a) || pga_job_runs(a, PGA_ARCHIVE_LANE, NULL) || pga_job_begin(a, PGA_ARCHIVE_LANE, "archive");
}

/*
 * The server gives %p relative to the data folder, and commands rely on that: pgBackRest reads archive_status only by a path
 * that begins there. No such path is known if the data folder is a link.
 */
static const char *path_for_command(const struct pga *a, const char *path, char ret[PATH_MAX])
{
	const char *slash = strrchr(a->data, '/');

	pga_format(ret, "..%s", path + (slash ? slash - a->data : 0));
	return pga_exists(TEXT("%s/%s", a->data, ret)) ? ret : path;
}

/*
 * Both nodes may hold the file. Many commands refuse one that the archive has, and the others overwrite it. So the archive is
 * asked first. It may have the file's beginning, from a command that was killed.
 */
static bool deliver(struct pga *a, const char *archive, const char *restore, const char *name)
{
	const char *path = TEXT(SPOOL "/%s", a->data, name), *fetched = TEXT(FETCHED, a->data);
	const struct pga_command how = { .seconds = COMMAND_S, .folder = a->data };
	char relative[PATH_MAX];
	const char *given = path_for_command(a, path, relative);
	struct stat own, theirs;

	if (stat(path, &own) < 0)
		return true;
	if (!*restore)
		return pga_run_hook(a, how, archive, name, given) || pga_fail(a, "remove those that the archive has, or repair it: %s", a->why);
	if (pga_run_hook(a, how, restore, name, fetched) && stat(fetched, &theirs) == 0) {
		if (!pga_run(a, COMMAND_S, ARGV("cmp", "-s", "-n", TEXT("%jd", (intmax_t)theirs.st_size), path, fetched), NULL))
			return pga_fail(a, "the archive has another %s: remove the wrong one", name);
		if (theirs.st_size == own.st_size)
			return true;
	}
	return pga_run_hook(a, how, archive, name, given);
}

static bool archive_file(struct pga *a, const char *archive, const char *restore, const char *name)
{
	bool delivered = deliver(a, archive, restore, name);

	return pga_unlink(a, TEXT(FETCHED, a->data)) && delivered && pga_unlink(a, TEXT(SPOOL "/%s", a->data, name)) &&
	       pga_unlink(a, TEXT(SPOOL "/archive_status/%s" READY, a->data, name));
}

static bool archive_spool(struct pga *a)
{
	PGA_LISTING(status, TEXT(SPOOL "/archive_status", a->data));
	PGA_BUF(archive);
	PGA_BUF(restore);
	char name[PATH_MAX];
	bool ok = true;

	if (!pga_site_setting(a, "archive_command", &archive) || !pga_site_setting(a, "restore_command", &restore))
		return false;
	if (!archive.len)
		return pga_fail(a, "archive_command is not set");
	for (int i = 0; i < status.n; i++) {
		if (!is_ready(status.entry[i], name) || archive_file(a, archive.data, clu_buf_text(&restore), name))
			continue;
		const char *why = TEXT("%s", a->why);

		ok = false;
		if (!pga_has_flag(a, "archive-error"))
			pga_log(a, TEXT("archive_command fails for %s: %s", name, why));
		if (!pga_set_flag(a, "archive-error", why))
			break;
	}
	return ok;
}

bool pga_archive(struct pga *a)
{
	PGA_SESSION(s);

	/* pgBackRest has one queue for asynchronous work. Each of its users would discard the other's results. */
	if (setenv("PGBACKREST_ARCHIVE_ASYNC", "n", 1) < 0)
		return pga_fail(a, "out of memory");
	for (unsigned failures = 0; has_work(a);) {
		bool spooled = spool_inherited(a);

		if (archive_spool(a) && spooled)
			continue;
		(void)poll(NULL, 0, ++failures < 20 ? RETRY_MS : 10 * RETRY_MS);
	}
	(void)rmdir(TEXT(SPOOL "/archive_status", a->data));
	(void)rmdir(TEXT(SPOOL, a->data));
	return pga_set_flag(a, "archive-error", NULL) && pga_write(a, TEXT("%s/spool.conf", a->conf), "") &&
	       pga_connect(a, &s, 10) && pga_ask(&s, "SELECT pg_reload_conf() WHERE current_setting('wal_recycle') = 'off'");
}

void pga_archive_review(struct pga_session *s)
{
	const struct pga *a = s->agent;
	unsigned spooled = count_ready(TEXT(SPOOL, a->data));
	struct stat st;
	PGA_BUF(error);

	if (spooled && *pga_read(TEXT("%s/archive-error", a->state), &error))
		pga_warn("archive_command fails for %u WAL files in " SPOOL ": %s", spooled, a->data, error.data);
	else if (spooled && stat(TEXT(SPOOL "/archive_status", a->data), &st) == 0 && time(NULL) > st.st_mtime + PATIENCE_S)
		pga_warn("%u WAL files in " SPOOL " wait for archive_command", spooled, a->data);
	if (!pga_ask(s, "SELECT pg_is_in_recovery() AND current_setting('archive_mode') = 'on', "
			"last_failed_time > coalesce(last_archived_time, '-infinity') OR "
			"greatest(oldest, last_archived_time) < now() - interval '5 min', n FROM pg_stat_archiver, "
			"(SELECT count(*), min(modification) FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready') r(n, oldest) "
			"WHERE current_setting('archive_mode') <> 'off' AND n > 0"))
		return;
	if (pga_is_true(s, 0, 0))
		pga_warn("this former primary has not archived %s WAL files: archive those that pg_wal/archive_status marks as ready", pga_value(s, 0, 2));
	else if (pga_is_true(s, 0, 1))
		pga_warn("the archiver fails or hangs, and %s WAL files wait: see %s", pga_value(s, 0, 2), SERVER_LOG(a));
}
