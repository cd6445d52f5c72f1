/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_loop.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/loop.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "serv_disk.h"

#define SECTOR 512u

void serv_loop_open(struct serv_loop *l, const struct serv_disk *d)
{
	char path[PATH_MAX], start[32];
	struct loop_info64 info;
	struct stat st;

	if (!serv_disk_attribute(d->dev, "loop/backing_file", path, sizeof(path)) || ioctl(d->fd, LOOP_GET_STATUS64, &info) < 0)
		return;
	l->fd = open(path, O_PATH | O_CLOEXEC);
	if (l->fd < 0)
		return;
	if (fstat(l->fd, &st) < 0 || !S_ISREG(st.st_mode) || st.st_dev != info.lo_device || st.st_ino != info.lo_inode) {
		close(l->fd);
		return;
	}
	l->end = info.lo_offset + d->size;
	if (serv_disk_attribute(d->dev, "start", start, sizeof(start))) /* of a partition */
		l->end += strtoull(start, NULL, 10) * SECTOR;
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
