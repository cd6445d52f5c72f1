/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_devices.h"

#include <glob.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_udev.h"
#include "mount_hidden.h"
#include "mount_record.h"
#include "mount_source.h"
#include "mount_table.h"
#include "preflight_path.h"
#include "preflight_readers.h"
#include "preflight_restarts.h"
#include "resource_run.h"

#define DEADLINE_S 10
#define INITIAL_PID_NAMESPACE 0xEFFFFFFCu
#define VALUE_MAX 256

static struct mount_table mounts;

const char *preflight_tag_value(const char *name, char path[PATH_MAX])
{
	return strpbrk(name, "\"'") ? NULL : clu_udev_link(name, path);
}

/* 0: no block device has the name. */
static dev_t device_number(const char *name)
{
	char link[PATH_MAX], path[PATH_MAX];
	const char *argv[] = { path, "-c", "/dev/null", "-l", "-o", "device", "-t", name, NULL };
	struct clu_buf found = CLU_BUF_INIT;
	struct stat st;

	if (preflight_tag_value(name, link)) {
		/* udev knows nothing of a file system that another node has made. */
		if (access(link, F_OK) < 0 && *name != '-' && preflight_program("blkid", path) == CLU_A_PRESENT &&
			clu_capture(argv, DEADLINE_S, &found, NULL) == 0 && found.len)
			snprintf(link, sizeof(link), "%.*s", (int)strcspn(found.data, "\n"), found.data);
		clu_buf_free(&found);
		name = link;
	}
	if (*name != '/' || name[1] == '/' || preflight_file(name, path) != CLU_A_PRESENT || stat(path, &st) < 0)
		return 0;
	return S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

/* The first line of a file in the device's folder of sysfs; "": none. */
static const char *attribute(dev_t number, const char *name, char ret[VALUE_MAX])
{
	char path[PATH_MAX];
	FILE *f;

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/%s", major(number), minor(number), name);
	f = fopen(path, "re");
	if (!f || !fgets(ret, VALUE_MAX, f))
		*ret = '\0';
	if (f)
		fclose(f);
	ret[strcspn(ret, "\n")] = '\0';
	return ret;
}

/* ---- what the node is configured to mount ---- */

struct search {
	const char *device;
	dev_t number;
	preflight_mount_fn *fn; /* NULL: any match ends the search */
	void *ctx;
};

static bool visit(const struct search *s, const char *device, const char *folder, bool automatic)
{
	bool same = !strcmp(s->device, device) || (s->number && s->number == device_number(device));

	return same && (!s->fn || s->fn(s->ctx, folder, automatic));
}

static bool visit_unit(const struct search *s, const char *path)
{
	char line[PATH_MAX], what[1024] = "", where[1024] = "";
	FILE *f = fopen(path, "re");

	if (!f)
		return false;
	while (fgets(line, sizeof(line), f))
		if (sscanf(line, " What = %1023[^\n]", what) != 1)
			(void)sscanf(line, " Where = %1023[^\n]", where);
	fclose(f);
	return *what && visit(s, what, where, false);
}

static bool visit_all(const struct search *s)
{
	FILE *f = setmntent("/etc/fstab", "re");
	glob_t units = { 0 };
	bool found = false;

	for (const struct mntent *e; f && !found && (e = getmntent(f));)
		found = visit(s, e->mnt_fsname, e->mnt_dir, !hasmntopt(e, "noauto") || hasmntopt(e, "x-systemd.automount"));
	if (f)
		endmntent(f);
	if (!glob("/etc/systemd/system/*.mount", 0, NULL, &units))
		for (size_t i = 0; !found && i < units.gl_pathc; i++)
			found = visit_unit(s, units.gl_pathv[i]);
	globfree(&units);
	return found;
}

bool preflight_each_configured_mount(const char *device, preflight_mount_fn *fn, void *ctx)
{
	return visit_all(&(struct search){ device, device_number(device), fn, ctx });
}

/* For a name that may mean another disk on each node. A node lists its own disks, and a shared one is mounted by hand. */
static bool is_nodes_own(dev_t number)
{
	char value[VALUE_MAX];
	struct stat root;

	return (!stat("/", &root) && root.st_dev == number) || *attribute(number, "removable", value) == '1' ||
	       *attribute(number, "../removable", value) == '1' || visit_all(&(struct search){ "", .number = number });
}

/* ---- disks ---- */

static bool is_mounted_on(const struct mount_entry *e, const char *folder)
{
	char path[PATH_MAX], real[PATH_MAX];

	snprintf(path, sizeof(path), "%s", folder);
	mount_path_tidy(path);
	return !strcmp(path, e->dir) || (realpath(path, real) && !strcmp(real, e->dir));
}

static bool is_writable(const struct mount_entry *e)
{
	FILE *f = setmntent("/proc/self/mounts", "re");
	bool writable = !f;

	for (const struct mntent *m; !writable && (m = getmntent(f));)
		writable = !strcmp(m->mnt_dir, e->dir) && hasmntopt(m, "rw");
	if (f)
		endmntent(f);
	return writable;
}

/* A container or a lazy unmount keeps it out of the table. If this node is a container, the mount may be another node's. */
static bool kernel_has_file_system(dev_t number)
{
	char path[2 * PATH_MAX], device[PATH_MAX];
	glob_t found = { 0 };
	struct stat ns;
	bool has;

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(number), minor(number));
	if (stat("/proc/self/ns/pid", &ns) < 0 || ns.st_ino != INITIAL_PID_NAMESPACE || !realpath(path, device))
		return false;
	snprintf(path, sizeof(path), "/sys/fs/{ext4,xfs,f2fs,btrfs/*/devices}%s", strrchr(device, '/'));
	has = !glob(path, GLOB_BRACE, NULL, &found);
	globfree(&found);
	return has;
}

/* A command with a name that is cut short or unquoted could hit something else. */
static void advise(const char *command, const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._+:-";

	if (name[strspn(name, plain)] ||
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%s %s", command, name) >= CLU_PREFLIGHT_DETAIL_MAX)
		*detail = '\0';
}

enum clu_answer preflight_idle_device(const char *const *arguments, uint32_t *misplaced, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	const char *folder = arguments[1] && *arguments[1] == '/' ? arguments[1] : NULL;
	bool ambiguous = arguments[2] && !strcmp(arguments[2], CLU_PREFLIGHT_AMBIGUOUS);
	bool only_writers = arguments[2 + ambiguous] && !strcmp(arguments[2 + ambiguous], CLU_PREFLIGHT_WRITERS);
	dev_t number = device_number(arguments[0]);

	if (!number || (ambiguous && is_nodes_own(number)) ||
		(!mounts.n && mount_table_read("/proc/self/mountinfo", &mounts) < 0))
		return CLU_A_UNKNOWN;
	for (const struct mount_entry *e = mounts.entries; e < mounts.entries + mounts.n; e++) {
		if (!mount_shows_device(e, number))
			continue;
		if (only_writers && !is_writable(e))
			continue;
		advise(ambiguous ? "if it is this node's own disk, list it in /etc/fstab; else umount" : "umount", e->dir, detail);
		*misplaced = folder && !is_mounted_on(e, folder);
		if (!*misplaced)
			return CLU_A_ACTIVE;
	}
	if (!*misplaced && only_writers)
		return CLU_A_UNKNOWN;
	if (!*misplaced && folder && !ambiguous && kernel_has_file_system(number)) {
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "end the container that has it, or its users after a lazy unmount");
		*misplaced = true;
	}
	return *misplaced ? CLU_A_ACTIVE : CLU_A_PRESENT;
}

/* A folder with a mount on it is not touched. */
enum clu_answer preflight_vacant_folder(const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	char path[PATH_MAX], real[PATH_MAX];
	enum clu_answer answer;
	pid_t writer;

	if (!mounts.n && mount_table_read("/proc/self/mountinfo", &mounts) < 0)
		return CLU_A_UNKNOWN;
	snprintf(path, sizeof(path), "%s", name);
	mount_path_tidy(path);
	if (mount_table_top(&mounts, path))
		return preflight_unread_folder(name, path, true, detail);
	if (!realpath(path, real))
		return CLU_A_PRESENT;
	if (mount_table_top(&mounts, real))
		return preflight_unread_folder(name, real, true, detail);
	writer = mount_hidden_writer(real);
	if (writer < 0)
		return CLU_A_UNKNOWN;
	if (writer)
		preflight_name_writer(writer, detail);
	if (writer || preflight_writer_restarts(name, detail))
		answer = CLU_A_IN_USE;
	else
		answer = preflight_unread_folder(name, real, false, detail);
	if (answer == CLU_A_PRESENT)
		return answer;
	/* The service may have started here since the table was read. */
	mount_table_free(&mounts);
	if (mount_table_read("/proc/self/mountinfo", &mounts) < 0 || mount_table_top(&mounts, real))
		return CLU_A_UNKNOWN;
	return answer;
}

/* The source may be a folder or an image, whose mount shows the device that it lies on. */
static bool is_other_source(const struct mount_entry *e, const char *source)
{
	char path[PATH_MAX];
	dev_t number = device_number(source);

	if (!number && *source == '/' && source[1] != '/' && preflight_file(source, path) != CLU_A_MISSING)
		return false;
	return mount_is_other_disk(e, source, number);
}

static bool is_of_resource(const struct mount_entry *e)
{
	return mount_has_record(resource_run_folder(), MOUNT_RECORDS_ALL, e);
}

static bool is_on_disk_of_service(const struct mount_entry *inner, const char *folder)
{
	for (const struct mount_entry *e = mounts.entries; e < mounts.entries + mounts.n; e++)
		if ((e == inner || mount_path_below(inner->dir, e->dir)) && mount_path_below(e->dir, folder) &&
			(preflight_is_mountpoint(e->dir) || is_of_resource(e)))
			return true;
	return false;
}

static const struct mount_entry *foreign_mount_below(const char *folder)
{
	for (const struct mount_entry *e = mounts.entries; e < mounts.entries + mounts.n; e++)
		if (mount_path_below(e->dir, folder) && !is_on_disk_of_service(e, folder))
			return e;
	return NULL;
}

/* The mounts of other services come and go with them, so the dry runs judge those. */
enum clu_answer preflight_unoccupied_folder(const char *name, const char *source, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	char path[PATH_MAX], real[PATH_MAX];
	const struct mount_entry *e;

	if (!mounts.n && mount_table_read("/proc/self/mountinfo", &mounts) < 0)
		return CLU_A_UNKNOWN;
	snprintf(path, sizeof(path), "%s", name);
	mount_path_tidy(path);
	e = mount_table_top(&mounts, path);
	if (!e && !realpath(path, real))
		return CLU_A_PRESENT;
	e = e ?: mount_table_top(&mounts, real);
	if (e && (!is_other_source(e, source) || is_of_resource(e)))
		return CLU_A_PRESENT;
	e = e ?: foreign_mount_below(real);
	if (!e)
		return CLU_A_PRESENT;
	if (snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%s", e->dir) >= CLU_PREFLIGHT_DETAIL_MAX || strchr(e->dir, '\n'))
		*detail = '\0';
	return CLU_A_OCCUPIED;
}

/* ---- volumes ---- */

/* "GROUP/VOLUME" from the device mapper's GROUP-VOLUME[-LAYER], in which the dashes of each name are doubled. */
static bool logical_volume(dev_t number, char ret[VALUE_MAX])
{
	char value[VALUE_MAX];
	unsigned parts = 1;

	if (strncmp(attribute(number, "dm/uuid", value), "LVM-", strlen("LVM-")) != 0)
		return false;
	for (const char *c = attribute(number, "dm/name", value); *c; c++)
		if (*c != '-')
			*ret++ = *c;
		else if (c[1] == '-')
			*ret++ = *c++;
		else
			*ret++ = ++parts == 2 ? '/' : '\0';
	*ret = '\0';
	return parts > 1;
}

/* From sysfs: LVM would open every disk. Each node of a group under sanlock has the volume lvmlock active. */
static bool lvm_is_active(const char *name, bool ambiguous)
{
	size_t group = strcspn(name, "/");
	bool active = false, own = false;
	glob_t found = { 0 };

	if (glob("/sys/dev/block/*/dm", 0, NULL, &found) != 0)
		found.gl_pathc = 0;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char volume[VALUE_MAX], *end;
		unsigned long high = strtoul(found.gl_pathv[i] + strlen("/sys/dev/block/"), &end, 10);
		dev_t number = makedev(high, strtoul(end + 1, NULL, 10));

		if (!logical_volume(number, volume) || strncmp(volume, name, group) != 0 || volume[group] != '/')
			continue;
		own = own || (ambiguous && is_nodes_own(number));
		active = active || (name[group] ? !strcmp(volume, name) : strcmp(volume + group, "/lvmlock") != 0);
	}
	globfree(&found);
	return active && !own;
}

/* udev assembles an array as read-auto, and that writes nothing. */
static bool array_is_active(const char *device, bool ambiguous)
{
	dev_t number = device_number(device);
	char state[VALUE_MAX];

	attribute(number, "md/array_state", state);
	return (!strcmp(state, "clean") || !strcmp(state, "write-pending") || !strncmp(state, "active", strlen("active"))) &&
	       !(ambiguous && is_nodes_own(number));
}

enum clu_answer preflight_idle_volume(const char *const *arguments, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	const char *identity = arguments[0];

	if (!strncmp(identity, "lvm:", strlen("lvm:"))) {
		if (!lvm_is_active(identity + strlen("lvm:"), arguments[1]))
			return CLU_A_PRESENT;
		advise("lvchange -an", identity + strlen("lvm:"), detail);
		return CLU_A_ACTIVE;
	}
	if (strncmp(identity, "mdraid:", strlen("mdraid:")) != 0 || !array_is_active(identity + strlen("mdraid:"), arguments[1]))
		return CLU_A_UNKNOWN;
	advise("mdadm --stop", identity + strlen("mdraid:"), detail);
	return CLU_A_ACTIVE;
}
