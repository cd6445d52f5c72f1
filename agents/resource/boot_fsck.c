/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "boot_fsck.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "boot_units.h"
#include "clu_store.h"

#define PREFIX "systemd-fsck@"
#define UNIT_FILE_MAX 65536

/* udev's link for a tag such as LABEL="my data", or the source as it is. */
static void device_path(const char *source, char ret[PATH_MAX])
{
	static const char *const tags[] = { "UUID=", "LABEL=", "PARTUUID=", "PARTLABEL=" };

	snprintf(ret, PATH_MAX, "%s", source);
	for (unsigned i = 0; i < sizeof(tags) / sizeof(tags[0]); i++) {
		const char *c = source;
		char *to;

		if (strncmp(source, tags[i], strlen(tags[i])) != 0)
			continue;
		for (to = stpcpy(ret, "/dev/disk/by-"); *c != '='; c++)
			*to++ = (char)tolower((unsigned char)*c);
		to = stpcpy(to, "/");
		for (c++; *c; c++)
			if (isalnum((unsigned char)*c) || !isascii(*c) || strchr("#+-.:=@_", *c))
				to += snprintf(to, 2, "%c", *c);
			else if (!strchr("\"'", *c))
				to += snprintf(to, 5, "\\x%02x", (unsigned char)*c);
	}
}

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

	_Static_assert(4 * BOOT_NAME_MAX + 32 < PATH_MAX, "a path holds a source whose every byte is escaped");
	device_path(source, path);
	if (!strncmp(path, "/dev/", strlen("/dev/")) && boot_mount_unit(path, ".service", instance)) {
		snprintf(name, sizeof(name), PREFIX "%s", instance);
		take(name);
	} else if (!strcmp(strrchr(source, '.') ?: "", ".mount")) {
		search_unit_file(source, take);
	}
}
