/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_identity.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <gnutls/crypto.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_random.h"
#include "gnbd_line.h"
#include "gnbd_self.h"
#include "serv_sysfs.h"

#define DRBD_MAJOR 147

void serv_identity_digest(const char *text, char ret[GNBD_ID_MAX + 1])
{
	uint8_t hash[32] = { 0 };

	(void)gnutls_hash_fast(GNUTLS_DIG_SHA256, text, strlen(text), hash);
	for (size_t i = 0; i < GNBD_ID_MAX / 2; i++)
		snprintf(ret + 2 * i, 3, "%02x", hash[i]);
}

uint64_t serv_identity_random(void)
{
	return clu_random() >> 1 | 1;
}

void serv_identity_record(const struct gnbd_disk_facts *facts, const char *name, const char *suffix, char ret[PATH_MAX])
{
	char key[GNBD_ID_MAX + 1], ids[2 * GNBD_ID_MAX + 1];

	snprintf(ids, sizeof(ids), "%s%s", facts->disk_id, facts->volume);
	serv_identity_digest(*facts->disk_id ? ids : name, key);
	snprintf(ret, PATH_MAX, "%s/gnbd", clu_path(CLU_PATH_STATE));
	(void)clu_path_mkdirs(ret, 1);
	snprintf(ret, PATH_MAX, "%s/gnbd/%s%s", clu_path(CLU_PATH_STATE), key, suffix);
}

/* A file system reuses inode numbers, but not with the same birth time and generation. */
static void file_id(int fd, struct clu_buf *ret)
{
	long generation = 0;
	struct statx sx;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &sx) < 0)
		return;
	clu_buf_printf(ret, "file %llu", (unsigned long long)sx.stx_ino);
	if (sx.stx_mask & STATX_BTIME)
		clu_buf_printf(ret, " born %lld.%u", (long long)sx.stx_btime.tv_sec, sx.stx_btime.tv_nsec);
	if (ioctl(fd, FS_IOC_GETVERSION, &generation) == 0)
		clu_buf_printf(ret, " generation %ld", generation);
}

static void loop_id(dev_t dev, int device_fd, struct clu_buf *ret)
{
	const int fd = serv_loop_open_file(dev, device_fd, O_RDONLY);
	char text[32];

	if (fd < 0)
		return;
	file_id(fd, ret);
	close(fd);
	if (ret->len && serv_sysfs_read(dev, "loop/offset", text, sizeof(text)))
		clu_buf_printf(ret, " offset %s", text);
}

/* device_fd may be -1. */
static void device_id(dev_t dev, int device_fd, struct clu_buf *ret)
{
	static const char *const names[] = { "dm/uuid", "md/uuid", "wwid", "device/wwid", "serial", "device/serial" };
	char text[512];

	for (unsigned i = 0; i < sizeof(names) / sizeof(*names) && !ret->len; i++)
		if (serv_sysfs_read(dev, names[i], text, sizeof(text)))
			clu_buf_printf(ret, "%s %s", names[i], text);
	if (!ret->len)
		loop_id(dev, device_fd, ret);
	if (ret->len && serv_sysfs_read(dev, "start", text, sizeof(text)))
		clu_buf_printf(ret, " partition at %s", text);
}

/* By what is on the disk. The f_fsid of statfs(2) may depend on the device number. */
static int subvolume_id(int fd, struct clu_buf *ret)
{
	struct btrfs_ioctl_ino_lookup_args root = { .objectid = BTRFS_FIRST_FREE_OBJECTID };
	struct btrfs_ioctl_fs_info_args info = { 0 };

	if (ioctl(fd, BTRFS_IOC_FS_INFO, &info) < 0 || ioctl(fd, BTRFS_IOC_INO_LOOKUP, &root) < 0)
		return -errno;
	clu_buf_printf(ret, "btrfs %llu ", (unsigned long long)root.treeid);
	for (size_t i = 0; i < sizeof(info.fsid); i++)
		clu_buf_printf(ret, "%02x", info.fsid[i]);
	return 0;
}

/* The device or the btrfs subvolume under a file, or under the file of a loop device. */
static int volume_id(const struct serv_disk *d, char ret[GNBD_ID_MAX + 1])
{
	const int fd = d->block_device ? serv_loop_open_file(d->dev, d->fd, O_RDONLY) : d->fd;
	struct clu_buf id = CLU_BUF_INIT;
	struct statfs fs;
	struct stat st;
	int r = 0;

	if (fd < 0)
		return 0;
	if (fstatfs(fd, &fs) == 0 && (uint32_t)fs.f_type == BTRFS_SUPER_MAGIC)
		r = subvolume_id(fd, &id);
	else if (fstat(fd, &st) == 0)
		device_id(st.st_dev, -1, &id);
	if (d->block_device)
		close(fd);
	if (id.len)
		serv_identity_digest(clu_buf_text(&id), ret);
	clu_buf_free(&id);
	return r;
}

int serv_identity(const struct serv_disk *d, struct gnbd_disk_facts *ret)
{
	struct clu_buf id = CLU_BUF_INIT;
	char sequence[32] = "", text[256];

	gnbd_self_boot(ret->boot, sizeof(ret->boot));
	if (d->block_device) {
		device_id(d->dev, d->fd, &id);
		/* A partition has no id of its own, so a larger one at the same start may be a new one. */
		if (id.len && serv_sysfs_read(d->dev, "partition", text, sizeof(text)) &&
			serv_sysfs_read(d->dev, "size", text, sizeof(text)))
			clu_buf_printf(&id, " size %s", text);
		/* The kernel reuses device numbers, but not this number. */
		(void)serv_sysfs_read(d->dev, "diskseq", sequence, sizeof(sequence));
	} else {
		file_id(d->fd, &id);
	}
	if (id.len)
		serv_identity_digest(clu_buf_text(&id), ret->disk_id);
	clu_buf_free(&id);
	snprintf(text, sizeof(text), "%s %u:%u %llu %s", ret->boot, major(d->dev), minor(d->dev), (unsigned long long)d->ino,
		sequence);
	serv_identity_digest(text, ret->attachment);
	return volume_id(d, ret->volume);
}

/* The disks below a device, as they are attached in this boot. */
static void lower_disks(dev_t dev, const char *boot, struct clu_buf *ret)
{
	char pattern[64], number[32];
	unsigned high, low;
	glob_t lower = { 0 };

	snprintf(pattern, sizeof(pattern), "/sys/dev/block/%u:%u/slaves/*/dev", major(dev), minor(dev));
	(void)glob(pattern, 0, NULL, &lower);
	for (size_t i = 0; i < lower.gl_pathc; i++)
		if (gnbd_line(lower.gl_pathv[i], number, sizeof(number)) && sscanf(number, "%u:%u", &high, &low) == 2)
			clu_buf_printf(ret, "%s %s %ju ", boot, number, (uintmax_t)serv_sysfs_number(makedev(high, low), "diskseq"));
	globfree(&lower);
}

/*
 * A DRBD device has no id, and is attached anew at each start. A lineage stands for the data of a replicated service on every
 * node, so the path only has to tell that service's volumes apart. Without one, the disk below is all that is known.
 */
void serv_identity_mirror(const struct serv_disk *d, const struct gnbd_spec *spec, struct gnbd_disk_facts *ret)
{
	struct clu_buf id = CLU_BUF_INIT;

	ret->lineage = spec->lineage;
	if (!d->block_device || major(d->dev) != DRBD_MAJOR)
		return;
	if (spec->lineage)
		clu_buf_str(&id, spec->path);
	else
		lower_disks(d->dev, ret->boot, &id);
	if (id.len)
		serv_identity_digest(clu_buf_text(&id), ret->mirror);
	clu_buf_free(&id);
}
