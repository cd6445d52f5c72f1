/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_volumes.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_store.h"
#include "preflight_listing.h"

#define DEVICES_FILE "/etc/lvm/devices/system.devices"
/* Prints a row for each part of a physical volume. */
#define PVS                                                                                                  \
	"lvm", "pvs", "--foreign", "--shared", "--nolocking", "--noheadings", "--segments", "--separator=,", \
		"--reportformat=basic", "--options=vg_name,pv_name,pv_uuid,lv_name,vg_lock_type,vg_systemid"
/* LVM's hints lack a disk that another node has prepared. A search for an absent disk would write to the devices file. */
#define PVS_CONFIG "--config=devices/hints=\"none\" devices/search_for_devnames=\"none\" " PLAIN_ROWS
#define PLAIN_ROWS "report{compact_output=0 compact_output_cols=\"\" prefixes=0 columns_as_rows=0}"
/* The devices that a service may have to stop. */
#define PVS_FILTER " devices/filter=[\"r@^/dev/(drbd|md|nbd|disk/by-id/dm-uuid-(CRYPT|VDO)-)@\"]"
#define LVM_FAILED 5
#define NO_DISK "[unknown]"
#define BLANKS " \n"

struct row {
	char text[PATH_MAX];
	const char *disk, *uuid, *volume;
	const char *guard; /* "LOCK TYPE,SYSTEM ID" */
};

/* A volume group as this node's LVM sees it. */
struct group {
	bool is_seen, lacks_disk, lacks_data, has_tags_only;
};

/* With this setting a group may lie on a volume of another, and then appears only when that one starts. */
static bool may_be_nested(void)
{
	static struct listing setting;

	listing_of_tool(&setting, (const char *[]){ "lvm", "lvmconfig", "devices/scan_lvs", NULL }, LVM_FAILED);
	return listing_find(&setting, "scan_lvs=1", BLANKS) == CLU_A_PRESENT;
}

/* From LVM's backup of the metadata and udev's links. It opens no disk. */
static enum clu_answer by_backup(const char *name)
{
	struct clu_buf backup = CLU_BUF_INIT;
	enum clu_answer answer = CLU_A_UNKNOWN;
	char path[PATH_MAX];
	const char *p = NULL, *end = NULL;

	snprintf(path, sizeof(path), "/etc/lvm/backup/%s", name);
	if (!access("/dev/disk/by-id", F_OK) && clu_store_read(path, PREFLIGHT_MAX_FILE, &backup) == 0)
		p = strstr(clu_buf_text(&backup), "physical_volumes {");
	if (p)
		end = strstr(p, "logical_volumes {");
	while (p && answer != CLU_A_PRESENT) {
		const char *line = strstr(p, "\tid = \"");
		char uuid[64];

		if (!line || (end && line > end) || sscanf(line, "\tid = \"%63[^\"]", uuid) != 1)
			break;
		p = line + 1;
		snprintf(path, sizeof(path), "/dev/disk/by-id/lvm-pv-uuid-%s", uuid);
		answer = access(path, F_OK) ? CLU_A_MISSING : CLU_A_PRESENT;
	}
	/* udev has no link for a disk that another node has added to a shared group. */
	if (answer == CLU_A_MISSING && (strstr(clu_buf_text(&backup), "\tlock_args = ") || may_be_nested()))
		answer = CLU_A_UNKNOWN;
	clu_buf_free(&backup);
	return answer;
}

/* Such as the disk below DRBD, which shows the same group. */
static bool is_part_of_another(const char *disk)
{
	char pattern[64];
	struct stat st;
	glob_t found;
	bool held;

	if (stat(disk, &st) < 0)
		return false;
	snprintf(pattern, sizeof(pattern), "/sys/dev/block/%u:%u/holders/*", major(st.st_rdev), minor(st.st_rdev));
	held = !glob(pattern, 0, NULL, &found);
	globfree(&found);
	return held;
}

/* Reads the group's next row at or after *at. */
static bool next_row(const char **at, const char *group, struct row *ret)
{
	while (*(*at += strspn(*at, BLANKS))) {
		const size_t len = strcspn(*at, BLANKS);
		char *rest = ret->text;

		snprintf(ret->text, sizeof(ret->text), "%.*s", (int)len, *at);
		*at += len;
		if (strcmp(strsep(&rest, ","), group) != 0)
			continue;
		ret->disk = strsep(&rest, ",");
		ret->uuid = strsep(&rest, ",");
		ret->volume = strsep(&rest, ",");
		ret->guard = rest;
		if (rest)
			return true;
	}
	return false;
}

static struct group read_group(const struct listing *volumes, const char *name)
{
	const char *at = clu_buf_text(&volumes->text);
	struct group g = { 0 };
	struct row row;

	while (next_row(&at, name, &row)) {
		const bool is_absent = !strcmp(row.disk, NO_DISK);

		g.is_seen = true;
		g.lacks_disk |= is_absent;
		/* A leg of a RAID volume counts too: nothing shows whether the other leg is current. */
		g.lacks_data |= is_absent && *row.volume;
		g.has_tags_only = !strcmp(row.guard, ",") || !strcmp(row.guard, "none,");
	}
	return g;
}

/* LVM's commands find a listed volume under a new name by themselves. Any other disk with its id is a second way to its data. */
static bool is_listed(const char *uuid)
{
	static struct listing file;
	char field[64] = "PVID=";

	for (size_t len = strlen(field); *uuid && len + 1 < sizeof(field); uuid++)
		if (*uuid != '-')
			field[len++] = *uuid;
	return listing_find(listing_of_file(&file, DEVICES_FILE), field, BLANKS) != CLU_A_MISSING;
}

/* With a devices file, which is RHEL's default, LVM uses only the disks in it. vgextend adds one on its own node alone. */
static bool find_unlisted(const struct listing *all, const struct listing *listed, const char *name,
	char ret[CLU_PREFLIGHT_DETAIL_MAX])
{
	const char *at = clu_buf_text(&all->text);
	struct row row;

	while (next_row(&at, name, &row)) {
		const bool is_used = listing_find(listed, row.disk, ",") == CLU_A_PRESENT;

		if (!is_used && *row.disk == '/' && !is_listed(row.uuid) && !is_part_of_another(row.disk)) {
			snprintf(ret, CLU_PREFLIGHT_DETAIL_MAX, "%s", row.disk);
			return true;
		}
	}
	return false;
}

/* Without a volume_list that leaves it out, the node activates the volume at boot. The agent refuses to start then. */
static bool is_activated_at_boot(const char *name, const char *volume)
{
	static struct listing list;
	char entry[PATH_MAX];

	/* A resource that names no volume has all of them. */
	snprintf(entry, sizeof(entry), "\"%s/%s%s", name, volume ? volume : "", volume && *volume ? "\"" : "");
	listing_of_tool(&list, (const char *[]){ "lvm", "lvmconfig", "activation/volume_list", NULL }, LVM_FAILED);
	return listing_find(&list, "volume_list", BLANKS "=") == CLU_A_MISSING ||
	       listing_find(&list, name, "\"") == CLU_A_PRESENT || (list.known && strstr(clu_buf_text(&list.text), entry));
}

static enum clu_answer by_lvm(const char *name, const char *volume, bool may_scan, bool needs_list,
	char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	static struct listing waiting, listed, all;
	const bool has_file = !access(DEVICES_FILE, F_OK);
	struct group g;

	/* A scan that waits for a disk cannot be killed, so each check would add one. A young scan merely reads. */
	if ((!may_scan && !has_file) ||
		listing_of_tool(&waiting, (const char *[]){ "pgrep", "-x", "-r", "D", "-O", "3", "lvm", NULL }, 1)->text.len ||
		!listing_of_tool(&listed, (const char *[]){ PVS, PVS_CONFIG, NULL }, 0)->known)
		return CLU_A_UNKNOWN;
	g = read_group(&listed, name);
	if (has_file && (!g.is_seen || g.lacks_disk)) {
		const char *argv[] = { PVS, may_scan ? PVS_CONFIG : PVS_CONFIG PVS_FILTER, "--devicesfile", "", NULL };
		struct group attached;

		if (!listing_of_tool(&all, argv, 0)->known)
			return CLU_A_UNKNOWN;
		if (find_unlisted(&all, &listed, name, detail))
			return CLU_A_UNLISTED;
		/* The start may find a listed disk under a new name. */
		attached = read_group(&all, name);
		if (attached.is_seen && !attached.lacks_data)
			return CLU_A_UNKNOWN;
	}
	if (!g.is_seen)
		return may_scan && !may_be_nested() ? CLU_A_MISSING : CLU_A_UNKNOWN;
	if (g.lacks_data)
		return may_be_nested() ? CLU_A_UNKNOWN : CLU_A_INCOMPLETE;
	return needs_list && g.has_tags_only && is_activated_at_boot(name, volume) ? CLU_A_NO_VOLUME_LIST : CLU_A_PRESENT;
}

/*
 * Only LVM knows a group that another node has made or changed. But a scan that waits for one disk keeps the others open, and
 * an open array, mirror or import cannot be stopped. Beside these, LVM is asked only if a devices file limits its scan.
 */
enum clu_answer preflight_volume_group(const char *const *arguments, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	const char *flags = arguments[1] ? arguments[1] : "";
	const bool may_scan = strchr(flags, CLU_GROUP_MAY_SCAN) && !clu_path_count_in_run("gnbd");
	enum clu_answer answer = by_lvm(arguments[0], arguments[2], may_scan, strchr(flags, CLU_GROUP_NEEDS_LIST), detail);

	if (answer != CLU_A_UNKNOWN)
		return answer;
	answer = by_backup(arguments[0]);
	if (answer == CLU_A_MISSING)
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "if vgs shows the group there, run vgcfgbackup");
	return answer;
}
