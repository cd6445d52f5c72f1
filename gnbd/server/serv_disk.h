/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The file or block device behind an export: opening it, what it can do, and the calls that never wait for long. */
#ifndef SERV_DISK_H
#define SERV_DISK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "clu_buf.h"
#include "serv_loop.h"

struct serv_disk {
	int fd;
	uint64_t size; /* whole sectors of 512 bytes */
	dev_t dev; /* which disk it is: of the device itself, or of the file's file system ... */
	ino_t ino; /* ... and the file, 0 for a device */
	struct serv_loop loop;
	bool block_device, readonly, rotational;
	bool direct; /* past the page cache: buffers, offsets and lengths in steps of `align` */
	bool native_fua; /* an asynchronous write with RWF_DSYNC is durable without a flush */
	bool in_memory; /* reading and writing never wait for a device */
	bool local_file; /* on a file system that no other machine changes, and on which serv_canary.h works */
	bool on_btrfs;
	bool write_through; /* cached, but only a flush would show a write-back error: every write gets one */
	uint32_t align; /* the sector size for clients; 1: any */
	uint32_t zero_align; /* of a range that the kernel zeroes or discards */
	bool zeroes_fast; /* without writing them */
	uint32_t preferred; /* size of a good request */
};

/* direct: as an uncached export needs it. 0, or negative errno and the sentence in why. */
int serv_disk_open(const char *path, bool readonly, bool direct, struct serv_disk *ret, struct clu_buf *why);
void serv_disk_close(struct serv_disk *d);
/* The same disk, whatever has become of its path. A descriptor, or negative errno. */
int serv_disk_reopen(const struct serv_disk *d, int flags);
/*
 * It is smaller than it was, or the device was removed, or the file deleted. Only a loop device is looked through. An idle
 * connection asks once a second, so a device that shrinks and grows again meanwhile passes as unchanged.
 */
bool serv_disk_gone(const struct serv_disk *d);
/* The file was deleted with its btrfs subvolume, which serv_disk_gone() does not see. May wait for the disk. */
bool serv_disk_subvolume_deleted(const struct serv_disk *d);
/* The device takes FUA writes, or has no write cache. An administrator can change that at any time. */
bool serv_disk_has_fua(dev_t dev);
/* Frees the blocks of a device that lie wholly in the range; waits for it. 0 or negative errno. */
int serv_disk_discard(const struct serv_disk *d, uint64_t offset, uint64_t length);

/*
 * Where what stands at `at` ends, at the latest at `end`; *ret_hole: it is a hole, that reads as zeroes. Disks without
 * holes say that all is data.
 */
uint64_t serv_disk_extent(const struct serv_disk *d, uint64_t at, uint64_t end, bool *ret_hole);

#endif
