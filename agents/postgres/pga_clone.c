/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a new copy beside the old one, which stays in place until the new one is whole. */
#include "config.h"

#include "pga.h"

#define MB (UINT64_C(1) << 20)
#define RESERVE (16 * MB) /* a copy is given up when less is free */
#define WAL_ROOM (48 * MB)
#define MAX_PARTS 256
#define MEASURE_S 600

/* The data folder, its WAL, or a tablespace. */
struct part {
	char link[32]; /* below the data folder; "": the part is on the data folder's own disk */
	char folder[PATH_MAX];
	char option[PATH_MAX]; /* for pg_basebackup */
	uint64_t size;
	dev_t device;
};

struct layout {
	unsigned n;
	struct part part[MAX_PARTS];
};

/* pg_tablespace_size() would need further rights. */
static const char sizes[] =
	"WITH RECURSIVE tree(link, folder, path, isdir, size) AS ("
	" SELECT '', '', '.', true, 0::bigint UNION ALL "
	" SELECT 'pg_tblspc/' || oid, pg_tablespace_location(oid), 'pg_tblspc/' || oid, true, 0 FROM pg_tablespace "
	"  WHERE starts_with(pg_tablespace_location(oid), '/') UNION ALL "
	" SELECT link, folder, path || '/' || name, f.isdir, f.size FROM tree, "
	"  pg_ls_dir(CASE WHEN tree.isdir THEN path END, true, false) name, pg_stat_file(path || '/' || name, true) f "
	"  WHERE name NOT IN ('pg_wal', 'pg_tblspc', 'pg_replslot', 'pgsql_tmp', 'lost+found')) "
	"SELECT link, folder, sum(size), replace(folder, '=', '\\=') FROM tree GROUP BY 1, 2 ORDER BY 1";

static bool add_part(struct pga *a, struct layout *l, const char *link, const char *folder, uint64_t size, const char *option)
{
	struct part *p = &l->part[l->n];
	char parent[PATH_MAX];
	struct stat st;

	if (l->n == MAX_PARTS)
		return pga_fail(a, "the database has too many tablespaces: make this copy with pg_basebackup");
	if (pga_starts_with(folder, TEXT("%s/", a->data)))
		return pga_fail(a, "%s is inside the data folder, which a new copy replaces: move it", folder);
	snprintf(p->link, sizeof(p->link), "%s", *folder ? link : "");
	pga_format(p->folder, "%s", *folder ? folder : pga_parent(a->data, parent));
	pga_format(p->option, "%s", option);
	if (!pga_mkdir(a, p->folder) || stat(p->folder, &st) < 0)
		return pga_fail(a, "a new copy needs the folder %s: make it for the user %s", p->folder, a->user);
	p->size = size;
	p->device = st.st_dev;
	l->n++;
	return true;
}

static bool measure(struct pga *a, const struct pga_source *from, struct layout *ret)
{
	PGA_SESSION(s);
	PGA_BUF(file);
	const char *wal = pga_read(TEXT("%s.waldir", a->data), &file);

	if (!pga_source_connect(a, from, &s, MEASURE_S) || !pga_ask(&s, sizes))
		return false;
	for (int row = 0; row < pga_rows(&s); row++)
		if (!add_part(a, ret, pga_value(&s, row, 0), pga_value(&s, row, 1), pga_number(&s, row, 2),
			    TEXT("-T%s=%s/" PGA_STAGING, pga_value(&s, row, 3), pga_value(&s, row, 3))))
			return false;
	return add_part(a, ret, "pg_wal", wal, WAL_ROOM, TEXT("--waldir=%s/" PGA_STAGING, wal));
}

static bool has_room(struct pga *a, const struct layout *l)
{
	for (const struct part *p = l->part; p < l->part + l->n; p++) {
		uint64_t needed = RESERVE, available = pga_free_space(p->folder);

		for (unsigned i = 0; i < l->n; i++)
			needed += l->part[i].device == p->device ? l->part[i].size : 0;
		if (available < needed)
			return pga_fail(a, "a new copy needs %" PRIu64 " MB in %s, and %" PRIu64 " MB are free: make room, or disable this replica and remove its old data",
				needed / MB, p->folder, available / MB);
	}
	return true;
}

/* The database may grow during the copy, and others may write to the disk. */
static bool has_reserve(struct pga *a, const void *context)
{
	const struct layout *l = context;

	for (unsigned i = 0; i < l->n; i++)
		if (pga_free_space(l->part[i].folder) < RESERVE)
			return pga_fail(a, "the disk of %s is almost full: make room", l->part[i].folder);
	return true;
}

static bool clear_staging(struct pga *a, const struct layout *l)
{
	for (unsigned i = 0; i < l->n; i++)
		if (*l->part[i].link && !pga_remove_tree(a, TEXT("%s/" PGA_STAGING, l->part[i].folder)))
			return false;
	return pga_remove_tree(a, TEXT("%s.new", a->data));
}

static bool copy_primary(struct pga *a, struct pga_source *from, const struct layout *l)
{
	const char *argv[MAX_PARTS + 16] = { TEXT("%s/pg_basebackup", a->bin), "-w", "-cfast", "--no-manifest", "-S", from->slot,
		"-D", TEXT("%s.new", a->data), "-d", TEXT("%s application_name=%s", from->conninfo, from->slot) };
	unsigned n = 0;

	while (argv[n])
		n++;
	for (unsigned i = 0; i < l->n; i++)
		if (*l->part[i].link)
			argv[n++] = l->part[i].option;
	from->sent_all_wal = true;
	pga_log(a, TEXT("the database is copied from %s", a->primary));
	return pga_execute(a, &(struct pga_command){ argv, PGA_LONG_S, .may_go_on = has_reserve, .context = l }) == 0 ||
	       pga_fail(a, "the primary cannot be copied: %s", a->why);
}

/* After a recovery to an earlier time, the latest backup is on a branch that the primary has left. */
static bool is_backup_of(struct pga *a, const struct pga_source *from, const char *folder)
{
	struct pga_history backup, primary;
	const char *text;
	PGA_SESSION(s);
	PGA_BUF(control);

	if (!pga_run(a, 20, ARGV(TEXT("%s/pg_controldata", a->bin), folder), &control) || !pga_source_connect(a, from, &s, 20) ||
		!pga_source_history(&s, &primary))
		return false;
	text = clu_buf_text(&control);
	backup = (struct pga_history){
		.system = strtoull(pga_control_value(text, "Database system identifier"), NULL, 10),
		.timeline = (uint32_t)strtoul(pga_control_value(text, "Latest checkpoint's TimeLineID"), NULL, 10),
		.lsn = pga_lsn_parse(pga_control_value(text, "Latest checkpoint location")),
	};
	if (backup.system != primary.system)
		return pga_fail(a, "it has restored another database");
	return pga_is_ancestor(&backup, &primary, pga_value(&s, 0, 0)) ||
	       pga_fail(a, "its backup, of timeline %" PRIu32 ", is no part of the primary's history: take a new backup",
		       backup.timeline);
}

/* The command gets one attempt: its backup may be too old to catch up. */
static bool restore_backup(struct pga *a, const struct pga_source *from, const struct layout *l)
{
	const struct pga_command how = { .seconds = PGA_LONG_S, .may_go_on = has_reserve, .context = l };
	const char *staging = TEXT("%s.new", a->data);
	PGA_BUF(command);

	if (pga_has_flag(a, "command-tried") || !pga_site_setting(a, "hawser.clone_command", &command) || !command.len)
		return false;
	pga_log(a, "the database is restored by hawser.clone_command");
	if (pga_set_flag(a, "command-tried", "") && pga_mkdir(a, staging) && pga_run_hook(a, how, command.data, "", staging) &&
		is_backup_of(a, from, staging) && pga_unlink(a, TEXT("%s/recovery.signal", staging)))
		return true;
	pga_log(a, TEXT("hawser.clone_command failed: %s", a->why));
	return false;
}

static bool install(struct pga *a, const struct layout *l)
{
	if (!pga_script(a, "server-stop") || !pga_set_aside(a) || !pga_mark_complete(a, false))
		return false;
	for (unsigned i = 0; i < l->n; i++)
		if (*l->part[i].link && !pga_install_linked(a, l->part[i].link, l->part[i].folder))
			return false;
	return pga_install_folder(a);
}

/* The state file "cloning" has the size of the database. */
static bool transfer(struct pga *a, struct pga_source *from, const struct layout *l)
{
	uint64_t total = 0;
	bool ok;

	for (unsigned i = 0; i < l->n; i++)
		total += l->part[i].size;
	ok = pga_set_flag(a, "cloning", TEXT("%" PRIu64, total - WAL_ROOM)) &&
	     (restore_backup(a, from, l) || (clear_staging(a, l) && copy_primary(a, from, l)));
	return pga_set_flag(a, "cloning", NULL) && ok;
}

bool pga_clone(struct pga *a, struct pga_source *from)
{
	struct layout *l = calloc(1, sizeof(*l));
	bool ok;

	if (!l)
		return pga_fail(a, "out of memory");
	ok = pga_note_wal_link(a) && measure(a, from, l) && clear_staging(a, l) && has_room(a, l) && transfer(a, from, l) &&
	     install(a, l);
	ok = clear_staging(a, l) && ok;
	free(l);
	return ok;
}

void pga_clone_progress(struct pga *a)
{
	const char *staging = TEXT("%s.new", a->data);
	PGA_BUF(total);
	PGA_BUF(done);

	if (!*pga_read(TEXT("%s/cloning", a->state), &total) || !pga_job_runs(a, PGA_SERVER_LANE, NULL))
		return;
	/* du fails when a file is renamed meanwhile, and still prints its sum. */
	(void)pga_run(a, 2, ARGV("du", "-sLm", "--exclude=pg_wal", "--", staging), &done);
	pga_warn("a new copy is being made: %ld of %llu MB", atol(clu_buf_text(&done)), strtoull(total.data, NULL, 10) / MB + 1);
}
