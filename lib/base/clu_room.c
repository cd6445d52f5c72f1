/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_room.h"

#include <stdint.h>
#include <sys/statvfs.h>

#define ENOUGH_BYTES (16u << 20)

bool clu_is_full(const char *path)
{
	struct statvfs fs;

	if (statvfs(path, &fs) < 0 || fs.f_flag & ST_RDONLY)
		return false;
	return (fs.f_files && !fs.f_favail) ||
	       ((uint64_t)fs.f_bavail * fs.f_frsize < ENOUGH_BYTES && (uint64_t)fs.f_bavail * 100 < fs.f_blocks);
}
