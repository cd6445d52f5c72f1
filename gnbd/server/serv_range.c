/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_range.h"

#include <linux/loop.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>

#include "serv_sysfs.h"

static void resolve_partition(struct serv_range *r)
{
	char text[32], *colon;
	unsigned major_no;

	if (r->ino || !serv_sysfs_number(r->dev, "partition") || !serv_sysfs_read(r->dev, "../dev", text, sizeof(text)))
		return;
	major_no = (unsigned)strtoul(text, &colon, 10);
	r->start += serv_sysfs_start(r->dev);
	r->dev = makedev(major_no, (unsigned)strtoul(colon + 1, NULL, 10));
}

static void resolve_loop(struct serv_range *r, int fd)
{
	struct loop_info64 info;
	char text[32];

	if (r->ino || !serv_sysfs_read(r->dev, "loop/offset", text, sizeof(text)) || ioctl(fd, LOOP_GET_STATUS64, &info) < 0)
		return;
	r->start += info.lo_offset;
	r->dev = info.lo_rdevice ? info.lo_rdevice : info.lo_device;
	r->ino = info.lo_rdevice ? 0 : info.lo_inode;
	resolve_partition(r);
}

struct serv_range serv_range_of(const struct serv_disk *d)
{
	struct serv_range r = { .dev = d->dev, .ino = d->ino, .size = d->size };

	resolve_partition(&r);
	resolve_loop(&r, d->fd);
	return r;
}

bool serv_range_overlap(const struct serv_range *a, const struct serv_range *b)
{
	return a->dev == b->dev && a->ino == b->ino && a->start < b->start + b->size && b->start < a->start + a->size;
}
