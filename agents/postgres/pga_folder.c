/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The data folder and its neighbours:
 *
 *   DATA.incomplete   exists while DATA is no consistent database
 *   DATA.origin       identifies the files that the service has last written; a restore makes other ones
 *   DATA.waldir       names the folder that pg_wal links to
 *   DATA.node-files   the configuration from inside DATA, during a rewind
 *   DATA.new          a copy in progress
 *   DATA.kept-TIME    old data; only the operator removes it
 */
#include "config.h"

#include "pga.h"

#include <fcntl.h>
#include <time.h>

#include "clu_clock.h"

bool pga_has_database(const struct pga *a)
{
	struct stat st;

	return stat(TEXT("%s/global/pg_control", a->data), &st) == 0 && st.st_size && !pga_exists(TEXT("%s.incomplete", a->data));
}

bool pga_mark_complete(struct pga *a, bool complete)
{
	const char *path = TEXT("%s.incomplete", a->data);

	return complete ? pga_unlink(a, path) : pga_write(a, path, "");
}

/* The inode of pg_control and its birth time. */
static const char *origin(const struct pga *a, char ret[PATH_MAX])
{
	struct statx st = { 0 };

	if (statx(AT_FDCWD, TEXT("%s/global/pg_control", a->data), 0, STATX_INO | STATX_BTIME, &st) < 0 ||
		!(st.stx_mask & STATX_BTIME))
		memset(&st.stx_btime, 0, sizeof(st.stx_btime));
	return pga_format(ret, "%" PRIu64 " %" PRId64 ".%09u\n", (uint64_t)st.stx_ino, (int64_t)st.stx_btime.tv_sec,
		st.stx_btime.tv_nsec);
}

bool pga_note_origin(struct pga *a)
{
	char text[PATH_MAX];

	return pga_write(a, TEXT("%s.origin", a->data), origin(a, text));
}

bool pga_is_restored(const struct pga *a)
{
	return !pga_exists(TEXT("%s.origin", a->data));
}

/* A restore in place keeps the inode, but sets its modification time back. */
bool pga_detect_restore(struct pga *a)
{
	const char *path = TEXT("%s.origin", a->data);
	char text[PATH_MAX];
	struct stat st;
	PGA_BUF(noted);

	if (!strcmp(pga_read(path, &noted), origin(a, text)) && !pga_in_data(a, "backup_label") &&
		stat(TEXT("%s/global/pg_control", a->data), &st) == 0 &&
		clu_clock_to_ns(st.st_mtim) == clu_clock_to_ns(st.st_ctim))
		return true;
	return pga_unlink(a, path);
}

static bool link_target(const char *link, char ret[PATH_MAX])
{
	struct stat st;

	return lstat(link, &st) == 0 && S_ISLNK(st.st_mode) && realpath(link, ret);
}

bool pga_note_wal_link(struct pga *a)
{
	const char *path = TEXT("%s.waldir", a->data);
	char target[PATH_MAX];

	if (link_target(TEXT("%s/pg_wal", a->data), target))
		return pga_write(a, path, target);
	return !pga_in_data(a, "pg_wal") || pga_unlink(a, path);
}

/* ---- a configuration inside the data folder ---- */

static bool holds_configuration(const struct pga *a)
{
	return pga_starts_with(a->config, TEXT("%s/", a->data));
}

bool pga_copy_node_files(struct pga *a, const char *from, const char *to)
{
	PGA_LISTING(files, from);

	for (int i = 0; holds_configuration(a) && i < files.n; i++) {
		const char *name = files.entry[i]->d_name, *copy = TEXT("%s/%s", to, name);

		if (!pga_is_node_file(name))
			continue;
		if (!pga_mkdir(a, to) || (files.entry[i]->d_type == DT_DIR && !pga_remove_tree(a, copy)) ||
			!pga_run(a, 60, ARGV("cp", "-aT", "--remove-destination", "--", TEXT("%s/%s", from, name), copy), NULL) ||
			!pga_run(a, 60, ARGV("find", copy, "!", "-type", "l", "-exec", "sync", "--", to, "{}", "+"), NULL))
			return false;
	}
	return true;
}

static bool save_node_files(struct pga *a)
{
	const char *staging = TEXT("%s.node-files.new", a->data);

	return !holds_configuration(a) || (pga_remove_tree(a, staging) && pga_copy_node_files(a, a->data, staging) &&
						  pga_rename(a, staging, TEXT("%s.node-files", a->data)));
}

bool pga_recover_node_files(struct pga *a)
{
	const char *saved = TEXT("%s.node-files", a->data);

	return pga_copy_node_files(a, saved, a->data) && pga_remove_tree(a, saved);
}

/* ---- keeping old data ---- */

static const char *kept_name(const char *folder, char ret[PATH_MAX])
{
	uint64_t ms = clu_clock_ms(CLOCK_REALTIME);
	time_t now = (time_t)(ms / 1000);
	char stamp[32];
	struct tm utc;

	strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%S", gmtime_r(&now, &utc));
	return pga_format(ret, "%s.kept-%s.%03uZ", folder, stamp, (unsigned)(ms % 1000));
}

static bool fits_beside_data(struct pga *a, const char *folder, unsigned times)
{
	char parent[PATH_MAX];
	uint64_t size;

	return pga_tree_size(a, folder, &size) && pga_free_space(pga_parent(a->data, parent)) > size * times;
}

/* The WAL holds each change that a rewind discards. The whole folder is easier to use, but must not fill the disk. */
bool pga_copy_aside(struct pga *a)
{
	const char *staging = TEXT("%s.new", a->data), *wal = TEXT("%s/pg_wal", a->data);
	bool whole = pga_remove_tree(a, staging) && fits_beside_data(a, a->data, 3);
	char name[PATH_MAX];
	const char *kept = TEXT("%s%s", kept_name(a->data, name), whole ? "" : ".wal");

	if (!whole && !fits_beside_data(a, wal, 2))
		return pga_fail(a, "this copy must be rewound, and there is no room to keep its WAL: make room beside %s", a->data);
	if (!pga_copy_tree(a, whole ? a->data : wal, staging) || !pga_rename(a, staging, kept)) {
		(void)pga_remove_tree(a, staging);
		return pga_fail(a, "this copy is not rewound, since its data cannot be kept: %s", a->why);
	}
	pga_log(a, TEXT("this copy has changes that the primary lacks, and is rewound; %s is kept in %s", whole ? a->data : wal, kept));
	return save_node_files(a);
}

static bool move_entries(struct pga *a, const char *from, const char *prefix, const char *to)
{
	PGA_LISTING(files, from);

	for (int i = 0; i < files.n; i++) {
		const char *name = files.entry[i]->d_name, *old = TEXT("%s/%s", from, name), *moved = TEXT("%s/%s", to, name);

		if (!pga_starts_with(name, prefix) || !strcmp(name, PGA_STAGING) || rename(old, moved) == 0)
			continue;
		if (!pga_copy_tree(a, old, moved) || !pga_sync_parent(a, moved) || !pga_remove_tree(a, old))
			return false;
	}
	return pga_sync_parent(a, TEXT("%s/.", to)) && pga_sync_parent(a, TEXT("%s/.", from));
}

static bool relink(struct pga *a, const char *link, const char *target)
{
	if (!pga_unlink(a, link))
		return false;
	if (symlink(target, link) < 0)
		return pga_fail(a, "%s cannot be made: %s", link, strerror(errno));
	return pga_sync_parent(a, link);
}

static bool has_entry(const char *folder, const char *prefix)
{
	PGA_LISTING(files, folder);

	for (int i = 0; i < files.n; i++)
		if (pga_starts_with(files.entry[i]->d_name, prefix) && strcmp(files.entry[i]->d_name, PGA_STAGING) != 0)
			return true;
	return false;
}

static bool is_mount_point(const char *folder)
{
	struct stat own, parent;

	return stat(folder, &own) == 0 && stat(TEXT("%s/..", folder), &parent) == 0 && own.st_dev != parent.st_dev;
}

/*
 * Moves the old content out of the folder that `link` of the database in `root` stands for; ret is where to, or "". It cannot
 * stay inside, since pg_rewind would remove it. Other versions of PostgreSQL may share a tablespace's folder.
 */
static bool vacate(struct pga *a, const char *root, const char *link, const char *folder, char ret[PATH_MAX])
{
	PGA_BUF(version);
	const char *prefix = strcmp(link, "pg_wal") ? TEXT("PG_%d_", atoi(pga_read(TEXT("%s/PG_VERSION", root), &version))) : "";

	*ret = '\0';
	if (!has_entry(folder, prefix))
		return true;
	if (is_mount_point(folder) || !pga_mkdir(a, kept_name(folder, ret))) {
		if (!fits_beside_data(a, folder, 2))
			return pga_fail(a, "there is no room to keep the old content of %s: move or remove it", folder);
		if (!pga_mkdir(a, kept_name(a->data, ret)))
			return false;
	}
	pga_log(a, TEXT("the old content of %s is kept in %s", folder, ret));
	return move_entries(a, folder, prefix, ret);
}

static bool keep_linked(struct pga *a, const char *kept, const char *link)
{
	const char *path = TEXT("%s/%s", kept, link);
	char folder[PATH_MAX], moved[PATH_MAX];

	return !link_target(path, folder) || (vacate(a, kept, link, folder, moved) && (!*moved || relink(a, path, moved)));
}

static bool has_old_data(const struct pga *a)
{
	PGA_LISTING(files, a->data);

	for (int i = 0; i < files.n; i++)
		if (!holds_configuration(a) || !pga_is_node_file(files.entry[i]->d_name))
			return true;
	return false;
}

/* Only a configuration stays in the data folder. The kept folder's links lead to its own WAL and tablespaces. */
bool pga_set_aside(struct pga *a)
{
	PGA_LISTING(spaces, TEXT("%s/pg_tblspc", a->data));
	char kept[PATH_MAX];

	if (!has_old_data(a))
		return true;
	if (!pga_note_wal_link(a) || !pga_rename(a, a->data, kept_name(a->data, kept)))
		return pga_fail(a, "the old data cannot be kept: %s; the data folder must not be a mount point", a->why);
	if (!pga_copy_node_files(a, kept, a->data))
		return false;
	pga_log(a, TEXT("the old data is kept in %s: remove it when you do not need it", kept));
	for (int i = 0; i < spaces.n; i++)
		if (!keep_linked(a, kept, TEXT("pg_tblspc/%s", spaces.entry[i]->d_name)))
			return false;
	return keep_linked(a, kept, "pg_wal");
}

/* ---- installing DATA.new ---- */

bool pga_install_linked(struct pga *a, const char *link, const char *folder)
{
	const char *root = TEXT("%s.new", a->data), *path = TEXT("%s/%s", root, link);
	char moved[PATH_MAX];
	struct stat now, wanted;

	/* A backup may be older than the tablespace, or be restored straight into its folder. */
	if (stat(path, &now) < 0 || (stat(folder, &wanted) == 0 && now.st_dev == wanted.st_dev && now.st_ino == wanted.st_ino))
		return true;
	return vacate(a, root, link, folder, moved) && move_entries(a, path, "", folder) && relink(a, path, folder);
}

bool pga_install_folder(struct pga *a)
{
	const char *staging = TEXT("%s.new", a->data);

	if (!holds_configuration(a))
		return pga_rename(a, staging, a->data);
	if (!pga_copy_node_files(a, a->data, staging))
		return false;
	/* config_file must exist at each moment. Not every file system can exchange two folders. */
	if (renameat2(AT_FDCWD, staging, AT_FDCWD, a->data, RENAME_EXCHANGE) == 0)
		return pga_sync_parent(a, a->data);
	return save_node_files(a) && pga_remove_tree(a, a->data) && pga_rename(a, staging, a->data) && pga_recover_node_files(a);
}
