/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_claim.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "gnbd_line.h"
#include "mount_table.h"
#include "serv_lvm.h"
#include "serv_sysfs.h"

/* Where the device is mounted; false: nowhere. */
static bool find_mount(dev_t dev, char where[256], char type[32])
{
	struct mount_table t;
	bool found = false;

	if (mount_table_read("/proc/self/mountinfo", &t) < 0)
		return false;
	for (size_t i = 0; i < t.n && !found; i++) {
		found = t.entries[i].dev == dev;
		snprintf(where, 256, "%s", t.entries[i].dir);
		snprintf(type, 32, "%s", t.entries[i].type);
	}
	mount_table_free(&t);
	return found;
}

/* What is built on the device: LVM, RAID, multipath. *ret_lvm: nothing but logical volumes. */
static bool find_holder(dev_t dev, char name[256], bool *ret_lvm)
{
	char path[300], uuid[8];
	struct dirent *e;
	bool found = false;
	DIR *d;

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/holders", major(dev), minor(dev));
	d = opendir(path);
	*ret_lvm = true;
	while (d && *ret_lvm && (e = readdir(d)) != NULL) {
		if (e->d_name[0] == '.')
			continue;
		found = true;
		snprintf(name, 256, "%s", e->d_name);
		snprintf(path, sizeof(path), "holders/%s/dm/uuid", e->d_name);
		*ret_lvm = serv_sysfs_read(dev, path, uuid, sizeof(uuid)) && !strncmp(uuid, "LVM-", 4);
	}
	if (d)
		closedir(d);
	return found;
}

static bool made_for_sharing(const char *type)
{
	return !strcmp(type, "gfs2") || !strcmp(type, "gfs") || !strcmp(type, "ocfs2");
}

/* A file that a loop device shows as a disk. */
static bool find_loop(const struct serv_disk *d, char name[256])
{
	glob_t loops = { 0 };
	bool found = false;
	char file[4096];
	struct stat st;

	(void)glob("/sys/block/loop*/loop/backing_file", GLOB_NOSORT, NULL, &loops);
	for (size_t i = 0; i < loops.gl_pathc && !found; i++)
		found = gnbd_line(loops.gl_pathv[i], file, sizeof(file)) && stat(file, &st) == 0 && st.st_dev == d->dev &&
			st.st_ino == d->ino && sscanf(loops.gl_pathv[i], "/sys/block/%255[^/]", name) == 1;
	globfree(&loops);
	return found;
}

int serv_claim(struct serv_disk *d, const char *path, bool cached, struct clu_buf *why)
{
	char who[256] = "", type[32] = "";
	bool lvm;
	int fd;

	if (!d->block_device) {
		if (!find_loop(d, who))
			return 0;
		clu_buf_printf(why, "%s is in use on this machine as /dev/%s; export that device, or detach it with "
				    "'losetup -d'",
			path, who);
		return -EBUSY;
	}
	fd = serv_disk_reopen(d, (cached && !d->readonly ? O_RDWR : O_RDONLY) | O_EXCL);
	if (fd >= 0) {
		close(cached ? d->fd : fd);
		if (cached)
			d->fd = fd;
		return 0;
	}
	if (fd != -EBUSY) {
		clu_buf_printf(why, "%s: cannot be opened exclusively (%s)", path, strerror(-fd));
		return fd;
	}
	if (find_mount(d->dev, who, type)) {
		if (!cached && made_for_sharing(type))
			return 0;
		clu_buf_printf(why, "%s is mounted on this machine at %s, with a file system (%s) that no other machine "
				    "may change; "
				    "unmount it first%s",
			path, who, type, made_for_sharing(type) ? ", or export it uncached" : "");
	} else if (find_holder(d->dev, who, &lvm)) {
		if (!cached && lvm && serv_lvm_shared(d->fd))
			return 0;
		clu_buf_printf(why, "%s is a part of %s on this machine; export what is built on it, or take it out of there%s",
			path, who, lvm ? ". Only a disk of a shared volume group can be exported while in use, and only uncached" : "");
	} else {
		clu_buf_printf(why, "%s is in use on this machine: it, or a partition of it, is mounted, or it is swap "
				    "space",
			path);
	}
	return -EBUSY;
}
