/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_record.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "mount_source.h"

#define TEXT_MAX (3 * PATH_MAX + 128)
#define RECORD_MAX (2 * TEXT_MAX)

/* A record is by_source, then by_uuid. Btrfs shows another source after a device of it was replaced. */
struct description {
	char by_source[TEXT_MAX], by_uuid[TEXT_MAX]; /* by_uuid is "" unless a UUID of Btrfs is known */
};

static void format(const struct mount_entry *e, const char *source, char ret[TEXT_MAX])
{
	snprintf(ret, TEXT_MAX, "%u:%u\n%s\n%s\n%s\n%s\n", major(e->dev), minor(e->dev), e->type, source, e->root, e->dir);
}

static void describe(const struct mount_entry *e, struct description *ret)
{
	char uuid[MOUNT_UUID_MAX];

	format(e, e->source, ret->by_source);
	*ret->by_uuid = '\0';
	if (mount_btrfs_uuid(e, uuid))
		format(e, uuid, ret->by_uuid);
}

static void read_record(const char *record, char ret[RECORD_MAX])
{
	FILE *f = fopen(record, "re");

	ret[f ? fread(ret, 1, RECORD_MAX - 1, f) : 0] = '\0';
	if (f)
		fclose(f);
}

static bool has_source(const char *found, const struct description *d)
{
	return !strncmp(found, d->by_source, strlen(d->by_source));
}

bool mount_is_recorded(const char *record, const struct mount_entry *e)
{
	char found[RECORD_MAX];
	struct description d;

	read_record(record, found);
	describe(e, &d);
	if (*d.by_uuid && strstr(found, d.by_uuid))
		return true;
	/* Another UUID under the same name is another file system. */
	return has_source(found, &d) && (!*d.by_uuid || !found[strlen(d.by_source)]);
}

int mount_write_record(const char *record, const struct mount_entry *e)
{
	char found[RECORD_MAX];
	struct description d;
	FILE *f;

	read_record(record, found);
	describe(e, &d);
	if (has_source(found, &d) && strstr(found, d.by_uuid))
		return 0;
	f = fopen(record, "we");
	if (!f)
		return -errno;
	fprintf(f, "%s%s", d.by_source, d.by_uuid);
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
