/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "boot_fsck.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "boot_units.h"
#include "clu_store.h"
#include "clu_udev.h"

#define PREFIX "systemd-fsck@"
#define UNIT_FILE_MAX 65536

static void search_unit_file(const char *path, void (*take)(const char *unit))
{
	struct clu_buf text = CLU_BUF_INIT;
	char word[BOOT_NAME_MAX], name[BOOT_NAME_MAX];

	if (clu_store_read(path, UNIT_FILE_MAX, &text) == 0)
		for (const char *at = clu_buf_text(&text); (at = strstr(at, PREFIX)); at++)
			if (sscanf(at, "%255s", word) == 1 && boot_unit_name(word, name))
				take(name);
	clu_buf_free(&text);
}

void boot_fsck_each_unit(const char *source, void (*take)(const char *unit))
{
	char path[PATH_MAX], instance[BOOT_NAME_MAX], name[sizeof(PREFIX) + BOOT_NAME_MAX];

	clu_udev_link(source, path);
	if (!strncmp(path, "/dev/", strlen("/dev/")) && boot_mount_unit(path, ".service", instance)) {
		snprintf(name, sizeof(name), PREFIX "%s", instance);
		take(name);
	} else if (!strcmp(strrchr(source, '.') ?: "", ".mount")) {
		search_unit_file(source, take);
	}
}
