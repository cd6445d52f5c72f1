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
dev_t mount_disk(const struct mount_entry *e)
{
	struct stat st;

	if (major(e->dev))
		return e->dev;
	if (!matches(strcmp(e->type, "btrfs") ? "/dev/*" : "/*", e->source))
		return 0;
	return !stat(e->source, &st) && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

static bool btrfs_uuid(dev_t device, char ret[MOUNT_UUID_MAX])
{
	char folder[PATH_MAX], pattern[2 * PATH_MAX];
	glob_t found = { 0 };
	bool known;

	if (!device || !sysfs_folder(device, folder))
		return false;
	snprintf(pattern, sizeof(pattern), "/sys/fs/btrfs/*/devices%s", strrchr(folder, '/'));
	known = !glob(pattern, 0, NULL, &found) && sscanf(found.gl_pathv[0], "/sys/fs/btrfs/%36[^/]", ret) == 1;
	globfree(&found);
	return known;
}

bool mount_btrfs_uuid(const struct mount_entry *e, char ret[MOUNT_UUID_MAX])
{
	return !strcmp(e->type, "btrfs") && btrfs_uuid(mount_disk(e), ret);
}

bool mount_shows_device(const struct mount_entry *e, dev_t device)
{
	char mounted[MOUNT_UUID_MAX], wanted[MOUNT_UUID_MAX];

	if (device && mount_disk(e) == device)
		return true;
	return mount_btrfs_uuid(e, mounted) && btrfs_uuid(device, wanted) && !strcmp(mounted, wanted);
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
	const dev_t disk = mount_disk(e);
	char folder[PATH_MAX];

	if (!disk)
		return (device || names_device(source)) && needs_no_device(e);
	if (device)
		return !mount_shows_device(e, device);
	/* The source may have been lost under its mount, or may be the renamed folder of a bind mount. */
	return sysfs_folder(disk, folder) && (names_device(source) || names_share(source) || !strcmp(e->root, "/"));
}
