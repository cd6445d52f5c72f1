/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_source.h"

#include <fnmatch.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

static bool matches(const char *pattern, const char *text)
{
	return !fnmatch(pattern, text, FNM_EXTMATCH);
}

/* The device's folder in sysfs. false: the kernel no longer has the device. */
static bool sysfs_folder(dev_t device, char ret[PATH_MAX])
{
	char link[64];

	snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major(device), minor(device));
	return realpath(link, ret) != NULL;
}

/* Btrfs and FUSE show an anonymous number, and the device by its name. Any other name may lead to a server that is down. */
static dev_t disk_of(const struct mount_entry *e)
{
	struct stat st;

	if (major(e->dev))
		return e->dev;
	if (!matches(strcmp(e->type, "btrfs") ? "/dev/*" : "/*", e->source))
		return 0;
	return !stat(e->source, &st) && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

static bool in_same_btrfs(dev_t a, dev_t b)
{
	char first[PATH_MAX], second[PATH_MAX], path[2 * PATH_MAX];
	glob_t members = { 0 };
	bool same = false;

	if (!sysfs_folder(a, first) || !sysfs_folder(b, second))
		return false;
	snprintf(path, sizeof(path), "/sys/fs/btrfs/*/devices%s", strrchr(first, '/'));
	if (!glob(path, 0, NULL, &members))
		for (char **member = members.gl_pathv; *member && !same; member++) {
			snprintf(path, sizeof(path), "%.*s%s", (int)(strrchr(*member, '/') - *member), *member,
				strrchr(second, '/'));
			same = !access(path, F_OK);
		}
	globfree(&members);
	return same;
}

bool mount_shows_device(const struct mount_entry *e, dev_t device)
{
	const dev_t disk = disk_of(e);

	return disk && (disk == device || (!strcmp(e->type, "btrfs") && in_same_btrfs(disk, device)));
}

/* HOST:PATH and //HOST/NAME */
static bool names_share(const char *source)
{
	return *source == '/' ? source[1] == '/' : strchr(source, ':') && !strchr(source, '=');
}

/* Any other path may be the folder of a bind mount. */
static bool names_device(const char *source)
{
	return matches("/dev/!(shm/*)", source) || matches("?(PART)@(UUID|LABEL)=*", source);
}

/* A driver that is not listed may be on a disk without saying so. */
static bool needs_no_device(const struct mount_entry *e)
{
	return names_share(e->source) || matches("@(tmpfs|ramfs|overlay|zfs|ceph|cifs|nfs*|virtiofs|9p|fuse.mergerfs)", e->type);
}

bool mount_is_other_disk(const struct mount_entry *e, const char *source, dev_t device)
{
	const dev_t disk = disk_of(e);
	char folder[PATH_MAX];

	if (!disk)
		return (device || names_device(source)) && needs_no_device(e);
	if (device)
		return !mount_shows_device(e, device);
	/* The source may have been lost under its mount, or may be the renamed folder of a bind mount. */
	return sysfs_folder(disk, folder) && (names_device(source) || names_share(source) || !strcmp(e->root, "/"));
}
