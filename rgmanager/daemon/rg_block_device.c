/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_block_device.h"

#include <limits.h>
#include <sys/stat.h>

#include "clu_udev.h"

uint64_t rg_block_device_number(const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	clu_udev_link(name, path);
	return *path == '/' && stat(path, &st) == 0 && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}
