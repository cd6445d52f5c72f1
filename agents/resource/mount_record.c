/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_record.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>

#define RECORD_MAX (3 * PATH_MAX + 128)

static void describe(const struct mount_entry *e, char ret[RECORD_MAX])
{
	snprintf(ret, RECORD_MAX, "%u:%u\n%s\n%s\n%s\n%s\n", major(e->dev), minor(e->dev), e->type, e->source, e->root, e->dir);
}

bool mount_is_recorded(const char *record, const struct mount_entry *e)
{
	char found[RECORD_MAX], expected[RECORD_MAX];
	FILE *f = fopen(record, "re");

	if (!f)
		return false;
	found[fread(found, 1, sizeof(found) - 1, f)] = '\0';
	fclose(f);
	describe(e, expected);
	return !strcmp(found, expected);
}

int mount_write_record(const char *record, const struct mount_entry *e)
{
	char text[RECORD_MAX];
	FILE *f;

	if (mount_is_recorded(record, e))
		return 0;
	describe(e, text);
	f = fopen(record, "we");
	if (!f)
		return -errno;
	fputs(text, f);
	return fclose(f) ? -errno : 0;
}

bool mount_has_record(const char *folder, const char *names, const struct mount_entry *e)
{
	char pattern[2 * PATH_MAX];
	bool found = false;
	glob_t g;

	snprintf(pattern, sizeof(pattern), "%s/%s", folder, names);
	if (glob(pattern, GLOB_BRACE, NULL, &g))
		return false;
	for (size_t i = 0; i < g.gl_pathc && !found; i++)
		found = mount_is_recorded(g.gl_pathv[i], e);
	globfree(&g);
	return found;
}
