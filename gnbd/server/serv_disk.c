/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "serv_sysfs.h"

#define SECTOR 512u
#define PREFERRED 4096u

bool serv_disk_has_fua(dev_t dev)
{
	char mode[32];

	return serv_sysfs_number(dev, "queue/fua") ||
	       (serv_sysfs_read(dev, "queue/write_cache", mode, sizeof(mode)) && !strcmp(mode, "write through"));
}

/* What O_DIRECT asks for: the file system's word where the kernel has one, else the smallest step that reads. */
static uint32_t direct_align(const struct serv_disk *d)
{
	static uint8_t probe[2 * 4096] __attribute__((aligned(4096)));
	int logical = 0;

	if (d->block_device)
		return ioctl(d->fd, BLKSSZGET, &logical) == 0 && logical >= (int)SECTOR ? (uint32_t)logical : SECTOR;
#ifdef STATX_DIOALIGN
	struct statx sx;

	if (statx(d->fd, "", AT_EMPTY_PATH, STATX_DIOALIGN, &sx) == 0 && (sx.stx_mask & STATX_DIOALIGN) &&
		sx.stx_dio_offset_align)
		return sx.stx_dio_offset_align < SECTOR ? SECTOR : sx.stx_dio_offset_align;
#endif
	return d->size >= SECTOR && pread(d->fd, probe, SECTOR, 0) == (ssize_t)SECTOR ? SECTOR : 4096;
}

static bool is_local(uint32_t type)
{
	return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC || type == TMPFS_MAGIC ||
	       type == OVERLAYFS_SUPER_MAGIC;
}

static int fail(struct serv_disk *d, int error, struct clu_buf *why, const char *path, const char *what)
{
	clu_buf_printf(why, "%s: %s", path, what);
	serv_disk_close(d);
	return error;
}

int serv_disk_open(const char *path, bool readonly, bool direct, struct serv_disk *ret, struct clu_buf *why)
{
	struct serv_disk d = { .fd = -1, .readonly = readonly, .align = 1, .preferred = PREFERRED };
	struct statfs fs;
	struct stat st;

	if (path[0] != '/')
		return fail(&d, -EINVAL, why, path, "is no full path; give one that begins with /");
	/* Not blocking: a FIFO would wait for its other end. */
	d.fd = open(path, (readonly ? O_RDONLY : O_RDWR) | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (d.fd < 0) {
		int r = -errno;

		clu_buf_printf(why, "%s: cannot be opened (%s)%s", path, strerror(-r),
			r == -EROFS || r == -EACCES ? "; export it read-only with -o" : "");
		return r;
	}
	if (fstat(d.fd, &st) < 0 || (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)))
		return fail(&d, -EINVAL, why, path, "is neither a block device nor a regular file");
	d.block_device = S_ISBLK(st.st_mode);
	if (d.block_device) {
		if (ioctl(d.fd, BLKGETSIZE64, &d.size) < 0)
			return fail(&d, -EIO, why, path, "its size cannot be read");
		d.dev = st.st_rdev;
	} else {
		d.size = (uint64_t)st.st_size;
		d.dev = st.st_dev;
		d.ino = st.st_ino;
		if (fstatfs(d.fd, &fs) == 0) {
			d.in_memory = fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC;
			d.on_btrfs = (uint32_t)fs.f_type == BTRFS_SUPER_MAGIC;
			/* mmap(2) would update the access time, and wait for the disk with every other thread locked out. */
			d.local_file = is_local((uint32_t)fs.f_type) && fcntl(d.fd, F_SETFL, O_NOATIME) == 0;
			/* The pages belong to the upper layer's file, which sync_file_range(2) does not reach. */
			d.write_through = fs.f_type == OVERLAYFS_SUPER_MAGIC && !direct && !readonly;
		}
	}
	d.size -= d.size % SECTOR;
	if (!d.size)
		return fail(&d, -EINVAL, why, path, "is smaller than 512 bytes");
	d.rotational = !d.in_memory && serv_sysfs_number(d.dev, "queue/rotational");
	d.zeroes_fast = !d.block_device || serv_sysfs_number(d.dev, "queue/write_zeroes_max_bytes");
	d.zero_align = 1;
	if (d.block_device) {
		/* The kernel drops the cached pages of such a range, so with a cache it must consist of whole ones. */
		uint32_t page = direct ? SECTOR : (uint32_t)sysconf(_SC_PAGESIZE), sector = direct_align(&d);

		d.zero_align = sector > page ? sector : page;
		d.align = sector > SECTOR ? sector : 1; /* a partition table counts in sectors */
	}
	(void)fcntl(d.fd, F_SETFL, fcntl(d.fd, F_GETFL) & ~O_NONBLOCK);
	if (direct && !d.in_memory) {
		if (fcntl(d.fd, F_SETFL, fcntl(d.fd, F_GETFL) | O_DIRECT) < 0)
			return fail(&d, -EINVAL, why, path,
				"its file system cannot go past the page cache (no O_DIRECT), as an uncached export has "
				"to; export it "
				"cached with -c, or use a block device");
		d.direct = true;
		d.native_fua = d.block_device && serv_disk_has_fua(d.dev);
		d.align = direct_align(&d);
		d.size -= d.size % d.align;
	}
	if (d.preferred < d.align)
		d.preferred = d.align;
	serv_loop_open(&d.loop, d.fd, d.size);
	if (serv_loop_truncated(&d.loop))
		return fail(&d, -ENXIO, why, path,
			"its backing file was truncated, so it would read zeroes; restore the file, or run 'losetup -c'");
	*ret = d;
	return 0;
}

void serv_disk_close(struct serv_disk *d)
{
	serv_loop_close(&d->loop);
	if (d->fd >= 0)
		close(d->fd);
	d->fd = -1;
}

int serv_disk_reopen(const struct serv_disk *d, int flags)
{
	char path[32];
	int fd;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", d->fd);
	fd = open(path, flags | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

bool serv_disk_gone(const struct serv_disk *d)
{
	uint64_t size = 0;
	struct statx sx;

	if (d->block_device)
		return ioctl(d->fd, BLKGETSIZE64, &size) < 0 || size < d->size || serv_loop_truncated(&d->loop);
	/* Not fstat(): once a file's times were asked for, the next write has to update its inode (Linux 6.13). */
	return statx(d->fd, "", AT_EMPTY_PATH, STATX_SIZE | STATX_NLINK, &sx) < 0 || sx.stx_size < d->size || !sx.stx_nlink;
}

static bool subvolume_has_name(int fd)
{
	struct btrfs_ioctl_get_subvol_info_args info;

	return ioctl(fd, BTRFS_IOC_GET_SUBVOL_INFO, &info) == 0 || errno != ENOENT;
}

bool serv_disk_subvolume_deleted(const struct serv_disk *d)
{
	if (!d->on_btrfs || subvolume_has_name(d->fd))
		return false;
	(void)syncfs(d->fd); /* waits for the end of a rename, during which it has no name either */
	return !subvolume_has_name(d->fd);
}

int serv_disk_discard(const struct serv_disk *d, uint64_t offset, uint64_t length)
{
	const uint64_t mask = d->zero_align - 1, first = (offset + mask) & ~mask, end = (offset + length) & ~mask;
	uint64_t range[2] = { first, end - first };

	return end <= first || ioctl(d->fd, BLKDISCARD, range) == 0 || errno == EOPNOTSUPP ? 0 : -errno;
}

uint64_t serv_disk_extent(const struct serv_disk *d, uint64_t at, uint64_t end, bool *ret_hole)
{
	off_t next;

	*ret_hole = false;
	if (d->block_device)
		return end;
	next = lseek(d->fd, (off_t)at, SEEK_DATA);
	if (next < 0 && (errno != ENXIO || serv_disk_gone(d)))
		return end;
	if (next < 0 || (uint64_t)next > at) {
		*ret_hole = true;
		return next < 0 || (uint64_t)next > end ? end : (uint64_t)next;
	}
	next = lseek(d->fd, (off_t)at, SEEK_HOLE);
	return next <= (off_t)at || (uint64_t)next > end ? end : (uint64_t)next;
}
