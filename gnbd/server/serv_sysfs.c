/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_sysfs.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "gnbd_line.h"

#define SECTOR 512u

static bool read_attribute(dev_t dev, const char *folder, const char *name, char *ret, size_t size)
{
	char path[128];

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/%s%s", major(dev), minor(dev), folder, name);
	return gnbd_line(path, ret, size) && *ret;
}

bool serv_sysfs_read(dev_t dev, const char *name, char *ret, size_t size)
{
	char number[16];

	return read_attribute(dev, "", name, ret, size) ||
	       (read_attribute(dev, "", "partition", number, sizeof(number)) && read_attribute(dev, "../", name, ret, size));
}

uint64_t serv_sysfs_number(dev_t dev, const char *name)
{
	char text[32];

	return serv_sysfs_read(dev, name, text, sizeof(text)) ? strtoull(text, NULL, 10) : 0;
}

uint64_t serv_sysfs_start(dev_t dev)
{
	return serv_sysfs_number(dev, "start") * SECTOR;
}

int serv_sysfs_open(dev_t dev)
{
	char path[PATH_MAX], folder[PATH_MAX];
	struct stat st;
	int fd;

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(dev), minor(dev));
	if (!realpath(path, folder))
		return errno == ENOENT ? -ENXIO : -errno;
	snprintf(path, sizeof(path), "/dev%s", strrchr(folder, '/'));
	for (char *slash = path; (slash = strchr(slash, '!')) != NULL;) /* as in cciss!c0d0 */
		*slash = '/';
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) == 0 && S_ISBLK(st.st_mode) && st.st_rdev == dev)
		return fd;
	close(fd);
	return -ENODEV;
}
