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

#include "clu_store.h"
#include "preflight_listing.h"

#define BACKUPS "/etc/lvm/backup/"
#define DEVICES_FILE "/etc/lvm/devices/system.devices"
/* Prints a row "GROUP,DISK,UUID" for each physical volume. A search for an absent one would write what it finds to that file. */
#define PVS "lvm", "pvs", "--foreign", "--shared", "--nolocking", "--noheadings", "--separator=,", PVS_COLUMNS, PVS_CONFIG
#define PVS_COLUMNS "--options=vg_name,pv_name,pv_uuid"
#define PVS_CONFIG "--config=devices/search_for_devnames=\"none\" devices/filter=[\"r@" STOPPED_BY_SERVICES "@\"]"
/*
 * These devices cannot be stopped while they are open, and a scan that waits for one disk keeps the others open.
 * The filter counts only without the devices file. With it, LVM opens the disks that each of its commands opens.
 */
#define STOPPED_BY_SERVICES "^/dev/(drbd|md|disk/by-id/dm-uuid-(CRYPT|VDO)-)"
#define NO_DISK "[unknown]"
#define BLANKS " \n"

/* A physical volume that is the logical volume /dev/GROUP/NAME appears only when that group starts. */
static bool lies_on_group(const char *backup)
{
	char path[PATH_MAX], group[NAME_MAX + 1], slash;

	for (const char *p = backup; (p = strstr(p, "\tdevice = \"")); p++) {
		if (sscanf(p, "\tdevice = \"/dev/%255[^/\"]%c", group, &slash) != 2 || slash != '/')
			continue;
		snprintf(path, sizeof(path), BACKUPS "%s", group);
		if (!access(path, F_OK))
			return true;
	}
	return false;
}

/* From LVM's backup of the metadata and udev's links. LVM itself would open every disk, and could make the stop of one fail. */
static enum clu_answer by_backup(const char *name)
{
	struct clu_buf backup = CLU_BUF_INIT;
	enum clu_answer answer = CLU_A_UNKNOWN;
	char path[PATH_MAX];
	const char *p = NULL, *end = NULL;

	snprintf(path, sizeof(path), BACKUPS "%s", name);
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
	if (answer == CLU_A_MISSING && (strstr(clu_buf_text(&backup), "\tlock_args = ") || lies_on_group(clu_buf_text(&backup))))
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

/* The next row of a listing at or after *at that begins with the prefix. */
static bool next_row(const char **at, const char *prefix, char row[PATH_MAX])
{
	while (*(*at += strspn(*at, BLANKS))) {
		const size_t len = strcspn(*at, BLANKS);

		snprintf(row, PATH_MAX, "%.*s", (int)len, *at);
		*at += len;
		if (!strncmp(row, prefix, strlen(prefix)))
			return true;
	}
	return false;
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

/*
 * With a devices file, which is RHEL's default, LVM uses only the disks that it names. vgcreate and vgextend add a disk on their
 * own node alone, and the other nodes have no record of that. So LVM is asked, and it opens other disks only for a group that it
 * finds incomplete.
 */
static enum clu_answer by_lvm(const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	static struct listing waiting, listed, all;
	char prefix[NAME_MAX + 2], missing[sizeof(prefix) + sizeof(NO_DISK)], row[PATH_MAX];
	const char *at;

	/* A scan that waits for a disk cannot be killed, so each check would add one. */
	if (listing_of_tool(&waiting, (const char *[]){ "pgrep", "-x", "-r", "D", "lvm", NULL }, 1)->text.len ||
		!listing_of_tool(&listed, (const char *[]){ PVS, NULL }, 0)->known)
		return CLU_A_UNKNOWN;
	snprintf(prefix, sizeof(prefix), "%s,", name);
	snprintf(missing, sizeof(missing), "%s" NO_DISK, prefix);
	at = clu_buf_text(&listed.text);
	if (next_row(&at, prefix, row) && listing_find(&listed, missing, BLANKS ",") == CLU_A_MISSING)
		return CLU_A_PRESENT;
	at = clu_buf_text(&listing_of_tool(&all, (const char *[]){ PVS, "--devicesfile", "", NULL }, 0)->text);
	while (all.known && next_row(&at, prefix, row)) {
		const bool is_used = listing_find(&listed, row, BLANKS) == CLU_A_PRESENT;
		char *uuid = row + strlen(prefix);
		const char *disk = strsep(&uuid, ",");

		if (!is_used && *disk == '/' && uuid && !is_listed(uuid) && !is_part_of_another(disk)) {
			snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%s", disk);
			return CLU_A_UNLISTED;
		}
	}
	return CLU_A_UNKNOWN;
}

enum clu_answer preflight_volume_group(const char *name, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	const enum clu_answer answer = access(DEVICES_FILE, F_OK) ? CLU_A_UNKNOWN : by_lvm(name, detail);

	return answer == CLU_A_UNKNOWN ? by_backup(name) : answer;
}
