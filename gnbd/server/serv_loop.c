/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_loop.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "serv_sysfs.h"

static bool is_backing_file(int device_fd, const struct stat *st)
{
	struct loop_info64 info;

	if (!S_ISREG(st->st_mode))
		return false;
	return device_fd < 0 ||
	       (ioctl(device_fd, LOOP_GET_STATUS64, &info) == 0 && st->st_dev == info.lo_device && st->st_ino == info.lo_inode);
}

int serv_loop_open_file(dev_t dev, int device_fd, int flags)
{
	char path[PATH_MAX];
	struct stat st;

	if (!serv_sysfs_read(dev, "loop/backing_file", path, sizeof(path)) || stat(path, &st) < 0 ||
		!is_backing_file(device_fd, &st))
		return -1;
	return open(path, flags | O_CLOEXEC | O_NONBLOCK);
}

void serv_loop_open(struct serv_loop *l, int disk_fd, uint64_t size)
{
	struct stat st;

	*l = (struct serv_loop){ .fd = -1 };
	if (fstat(disk_fd, &st) < 0 || !S_ISBLK(st.st_mode))
		return;
	l->fd = serv_loop_open_file(st.st_rdev, disk_fd, O_PATH);
	if (l->fd >= 0)
		l->end = serv_sysfs_number(st.st_rdev, "loop/offset") + serv_sysfs_start(st.st_rdev) + size;
}

/* By the cached size, so a network file system is not asked. */
bool serv_loop_truncated(const struct serv_loop *l)
{
	struct statx sx;

	return l->end && statx(l->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_SIZE, &sx) == 0 && sx.stx_size < l->end;
}

void serv_loop_close(struct serv_loop *l)
{
	if (l->end)
		close(l->fd);
	l->end = 0;
}
