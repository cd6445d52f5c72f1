/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "boot_units.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_resource_needs.h"
#include "mount_table.h"
#include "rg_domain.h"
#include "rg_identity.h"

#define UNIT_NAME_MAX 255 /* systemd's */
#define N_INSTALLED 4 /* of the folders */

const char *const boot_targets[] = { "multi-user.target", "graphical.target", "default.target", "basic.target", "sysinit.target",
	"sockets.target", "timers.target", "paths.target", "local-fs.target", "remote-fs.target", NULL };

static const char *const folders[] = { "/etc/systemd/system", "/usr/local/lib/systemd/system", "/lib/systemd/system",
	"/usr/lib/systemd/system", "/run/systemd/generator", "/run/systemd/generator.late" };

static bool is_one_of(const char *word, const char *const *list)
{
	while (word && *list && strcmp(word, *list) != 0)
		list++;
	return word && *list;
}

static void follow_alias(char name[BOOT_NAME_MAX])
{
	char path[PATH_MAX], real[PATH_MAX];

	for (unsigned i = 0; i < N_INSTALLED; i++) {
		snprintf(path, sizeof(path), "%s/%s", folders[i], name);
		if (!realpath(path, real))
			continue;
		if (strstr(real, "/systemd/system/") && !strchr(real, '@') && strchr(strrchr(real, '/'), '.'))
			snprintf(name, BOOT_NAME_MAX, "%.255s", strrchr(real, '/') + 1);
		return;
	}
}

/* As the agent chooses its configuration. */
static bool usual_postgres(char ret[BOOT_NAME_MAX])
{
	glob_t found = { 0 };
	char version[16];
	bool exists = !access("/var/lib/pgsql", F_OK);

	snprintf(ret, BOOT_NAME_MAX, "postgresql.service");
	if (!glob("/etc/postgresql/*/main/postgresql.conf", 0, NULL, &found) &&
		sscanf(found.gl_pathv[0], "/etc/postgresql/%15[0-9.]", version) == 1) {
		snprintf(ret, BOOT_NAME_MAX, "postgresql@%s-main.service", version);
		exists = true;
	}
	globfree(&found);
	return exists;
}

bool boot_unit_name(const char *written, char ret[BOOT_NAME_MAX])
{
	static const char *const suffixes[] = { ".service", ".socket", ".target", ".timer", ".path", ".mount", ".automount",
		".swap", ".slice", ".scope", ".device", NULL };
	bool has_suffix = is_one_of(strrchr(written, '.'), suffixes);

	if (!strcmp(written, CLU_PREFLIGHT_USUAL_POSTGRES))
		return usual_postgres(ret);
	for (const char *c = written; *c; c++)
		if (!isalnum((unsigned char)*c) && !strchr(":-_.\\@", *c))
			return false;
	if (snprintf(ret, BOOT_NAME_MAX, "%s%s", written, has_suffix ? "" : ".service") > UNIT_NAME_MAX || strchr(".@", *ret) ||
		strstr(ret, "@."))
		return false;
	follow_alias(ret);
	return true;
}

/* As systemd-escape --path. */
bool boot_mount_unit(const char *folder, const char *suffix, char ret[BOOT_NAME_MAX])
{
	char path[PATH_MAX];
	size_t n = 0;

	snprintf(path, sizeof(path), "%s", folder);
	mount_path_tidy(path);
	if (*path != '/' || !path[1])
		return false;
	for (const char *c = path + 1; *c && n <= UNIT_NAME_MAX; c++)
		if (*c == '/')
			ret[n++] = '-';
		else if (isalnum((unsigned char)*c) || strchr(n ? ":_." : ":_", *c))
			ret[n++] = *c;
		else
			n += (size_t)snprintf(ret + n, BOOT_NAME_MAX - n, "\\x%02x", (unsigned char)*c);
	return n + (size_t)snprintf(ret + n, BOOT_NAME_MAX - n, "%s", suffix) <= UNIT_NAME_MAX;
}

bool boot_umbrella(const char *unit, char ret[BOOT_NAME_MAX])
{
	snprintf(ret, BOOT_NAME_MAX, "%.*s.service", (int)strcspn(unit, "@"), unit);
	return strchr(unit, '@');
}

bool boot_has_link(const char *parent, const char *kind, const char *unit, bool generated)
{
	char path[PATH_MAX];
	struct stat st;

	for (unsigned i = 0; i < (generated ? sizeof(folders) / sizeof(folders[0]) : N_INSTALLED); i++) {
		snprintf(path, sizeof(path), "%s/%s.%s/%s", folders[i], parent, kind, unit);
		if (!lstat(path, &st))
			return true;
	}
	return false;
}

bool boot_units_has(const struct boot_units *units, const char *name)
{
	for (size_t i = 0; i < units->n; i++)
		if (!strcmp(units->list[i].name, name))
			return true;
	return false;
}

bool boot_units_guard(const struct boot_units *units, const char *name)
{
	for (size_t i = 0; i < units->n; i++)
		if (*units->list[i].guard && !strcmp(units->list[i].name, name))
			return true;
	return false;
}

void boot_units_add(struct boot_units *units, const char name[BOOT_NAME_MAX], const char *guard)
{
	struct boot_unit *more = reallocarray(units->list, units->n + 1, sizeof(*more));

	if (!more) {
		units->error = -ENOMEM;
		return;
	}
	units->list = more;
	snprintf(more[units->n].name, BOOT_NAME_MAX, "%s", name);
	snprintf(more[units->n++].guard, BOOT_NAME_MAX, "%.255s", guard);
}

struct visit {
	struct boot_units *units;
	const struct clu_res *res;
};

static const char *attr_of(const void *ctx, const char *name)
{
	const struct visit *v = ctx;

	return clu_res_attr(v->res, name);
}

/* An enabled socket, timer or path of the same name would start a service too. */
static void take_need(const void *ctx, const struct clu_need *need)
{
	static const char *const triggers[] = { "socket", "timer", "path" };
	const struct visit *v = ctx;
	char name[BOOT_NAME_MAX], target[32], *suffix;

	if (need->question != CLU_Q_BOOT_UNIT || !boot_unit_name(need->arguments, name))
		return;
	boot_units_add(v->units, name, "");
	suffix = strrchr(name, '.') + 1;
	for (unsigned i = 0, n = strcmp(suffix, "service") ? 0 : sizeof(triggers) / sizeof(triggers[0]); i < n; i++) {
		memcpy(suffix, triggers[i], strlen(triggers[i]) + 1);
		snprintf(target, sizeof(target), "%ss.target", triggers[i]);
		if (boot_has_link(target, "wants", name, false))
			boot_units_add(v->units, name, "");
	}
}

/* A slip in cluster.conf must not keep the node from booting. */
static bool add_mount(struct boot_units *units, const char *folder, const char *guard)
{
	static const char *const vital[] = { "usr.mount", "etc.mount", "boot.mount", "boot-efi.mount", "tmp.mount", "var.mount",
		"var-lib.mount", "var-log.mount", NULL };
	char name[BOOT_NAME_MAX];

	if (!boot_mount_unit(folder, ".mount", name) || is_one_of(name, vital))
		return false;
	boot_units_add(units, name, guard);
	if (boot_mount_unit(folder, ".automount", name))
		boot_units_add(units, name, guard);
	return true;
}

static void add_source(struct boot_units *units, const struct boot_disk *disk, const char *source, const char *folder)
{
	struct boot_disk *more;

	for (size_t i = 0; i < units->n_disks; i++)
		if (!strcmp(units->disks[i].source, source) && !strcmp(units->disks[i].folder, folder))
			return;
	more = reallocarray(units->disks, units->n_disks + 1, sizeof(*more));
	if (!more) {
		units->error = -ENOMEM;
		return;
	}
	units->disks = more;
	more[units->n_disks] = *disk;
	snprintf(more[units->n_disks].folder, BOOT_NAME_MAX, "%s", folder);
	snprintf(more[units->n_disks++].source, BOOT_NAME_MAX, "%s", source);
}

static bool has_mount(const struct boot_units *units, const char *folder, const char *guard)
{
	char name[BOOT_NAME_MAX];

	if (!boot_mount_unit(folder, ".mount", name))
		return false;
	for (size_t i = 0; i < units->n; i++)
		if (!strcmp(units->list[i].name, name) && !strncmp(units->list[i].guard, guard, UNIT_NAME_MAX))
			return true;
	return false;
}

/* Also those that fstab has in or from the folder: a boot fails if one of them does. */
static bool add_mounts(struct boot_units *units, const char *folder, const char *guard)
{
	char line[PATH_MAX];
	struct mntent e;
	FILE *f;

	if (has_mount(units, folder, guard))
		return true;
	if (!add_mount(units, folder, guard) || units->error)
		return false;
	f = setmntent("/etc/fstab", "re");
	while (f && getmntent_r(f, &e, line, sizeof(line))) {
		mount_path_tidy(e.mnt_dir);
		if (!strcmp(e.mnt_fsname, folder) || mount_path_below(e.mnt_fsname, folder) ||
			mount_path_below(e.mnt_dir, folder))
			(void)add_mounts(units, e.mnt_dir, guard);
	}
	if (f)
		endmntent(f);
	return true;
}

/* fstab may have the disk on another folder. */
static void add_fstab_lines(struct boot_units *units, const struct boot_disk *disk)
{
	FILE *f = setmntent("/etc/fstab", "re");

	for (const struct mntent *e; f && (e = getmntent(f));) {
		mount_path_tidy(e->mnt_dir);
		if ((strcmp(e->mnt_fsname, disk->source) != 0 && strcmp(e->mnt_dir, disk->folder) != 0) ||
			!add_mounts(units, e->mnt_dir, disk->folder))
			continue;
		if (!*units->in_fstab)
			snprintf(units->in_fstab, sizeof(units->in_fstab), "%.255s", e->mnt_dir);
		/* A source such as "tmpfs" is no disk, and other lines have it too. */
		if (strpbrk(e->mnt_fsname, "/=:"))
			add_source(units, disk, e->mnt_fsname, e->mnt_dir);
	}
	if (f)
		endmntent(f);
}

static void add_mount_unit(struct boot_units *units, const struct boot_disk *disk)
{
	char name[BOOT_NAME_MAX], file[PATH_MAX];
	struct stat st;

	for (unsigned i = 0; i < N_INSTALLED && boot_mount_unit(disk->folder, ".mount", name); i++) {
		snprintf(file, sizeof(file), "%s/%s", folders[i], name);
		if (stat(file, &st) < 0)
			continue;
		if (S_ISREG(st.st_mode)) /* or it is masked */
			add_source(units, disk, file, disk->folder);
		return;
	}
}

void boot_units_add_disk(struct boot_units *units, const struct boot_disk *disk)
{
	if (!add_mounts(units, disk->folder, disk->folder))
		return;
	add_fstab_lines(units, disk);
	add_mount_unit(units, disk);
}

static bool add_resource(void *units, const struct rg_resource *r)
{
	const char *folder = clu_res_is_exclusive(&r->res) ? clu_res_value(&r->res, CLU_RES_MOUNTPOINT) : NULL;
	struct visit v = { units, &r->res };
	struct clu_needs needs = { r->res.type, !strcmp(clu_node_name(r->res.def), CLU_RES_OCF), .attr = attr_of,
		.take = take_need, .ctx = &v };
	struct boot_disk disk = { 0 };

	clu_res_needs(&needs);
	if (needs.error)
		v.units->error = needs.error;
	if (!folder)
		return false;
	snprintf(disk.source, sizeof(disk.source), "%s", clu_res_value(&r->res, CLU_RES_SUBJECT) ?: "");
	snprintf(disk.folder, sizeof(disk.folder), "%s", folder);
	memcpy(disk.cluster, v.units->cluster, sizeof(disk.cluster));
	mount_path_tidy(disk.folder);
	boot_units_add_disk(units, &disk);
	return false;
}

/* No address is up at boot, so only the host's name tells which node this is. If it fits none, it may be any. */
static unsigned possible_nodes(const struct clu_conf *conf, struct clu_conf_node ret[CLU_MAX_NODES])
{
	unsigned all = clu_conf_nodes(conf, ret, CLU_MAX_NODES), named = 0;
	char host[HOST_NAME_MAX + 1] = "";
	size_t len = gethostname(host, HOST_NAME_MAX) ? 0 : strcspn(host, ".");

	for (unsigned i = 0; i < all; i++)
		if (strcspn(ret[i].name, ".") == len && !strncasecmp(ret[i].name, host, len))
			ret[named++] = ret[i];
	return named ? named : all;
}

static void add_services(struct boot_units *units, const struct rg_rm *rm, bool all)
{
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = all ? 0 : possible_nodes(rm->conf, nodes);

	for (unsigned i = 0; i < rm->n_policies; i++) {
		bool may_run = true;

		for (unsigned k = 0; k < n; k++)
			may_run = may_run && !rg_domain_forbids(rm, &rm->policies[i], nodes[k].nodeid);
		if (may_run)
			(void)rg_each_resource(&rm->policies[i], add_resource, units);
	}
}

bool boot_holds_units(void)
{
	return !access(BOOT_EARLY "/" BOOT_MARK, F_OK);
}

/* ccsd and rgmanager report the faults of the file. */
static int read_units(struct boot_units *ret, bool all)
{
	struct clu_buf faults = CLU_BUF_INIT;
	struct clu_conf *conf = NULL;
	struct rg_rm *rm = NULL;

	*ret = (struct boot_units){ .error = clu_conf_load(clu_path(CLU_PATH_CONF), &conf, &faults) };
	if (!ret->error) {
		snprintf(ret->cluster, sizeof(ret->cluster), "%s", clu_conf_cluster_name(conf) ?: "");
		ret->version = clu_conf_version(conf);
		ret->error = rg_rm_read(conf, &rm, &faults);
	}
	if (!ret->error && !rm->disabled)
		add_services(ret, rm, all);
	ret->n_configured = ret->n_disks;
	rg_rm_free(rm);
	clu_conf_unref(conf);
	clu_buf_free(&faults);
	return ret->error;
}

int boot_units_read(struct boot_units *ret)
{
	return read_units(ret, false);
}

int boot_units_read_all(struct boot_units *ret)
{
	return read_units(ret, true);
}

void boot_units_free(struct boot_units *units)
{
	free(units->list);
	free(units->disks);
	*units = (struct boot_units){ 0 };
}
