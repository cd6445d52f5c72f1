/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_mounted.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_room.h"
#include "mount_table.h"
#include "preflight_listing.h"
#include "preflight_path.h"

static struct mount_table mounts;

/* NULL: none. A name that is in the table is not resolved: that could block on a server that is down. */
static const struct mount_entry *mount_on(const char *mountpoint)
{
	char path[PATH_MAX], real[PATH_MAX];

	if (!mounts.n && mount_table_read("/proc/self/mountinfo", &mounts) < 0)
		return NULL;
	snprintf(path, sizeof(path), "%s", mountpoint);
	mount_path_tidy(path);
	return mount_table_top(&mounts, path) ?: (realpath(path, real) ? mount_table_top(&mounts, real) : NULL);
}

bool preflight_is_mounted(const char *mountpoint)
{
	return mount_on(mountpoint) != NULL;
}

/* These types answer from memory, even if the disk hangs. */
enum clu_answer preflight_room(const char *mountpoint)
{
	const struct mount_entry *own = mount_on(mountpoint);

	if (!own || !listing_has_word("ext2 ext3 ext4 xfs btrfs f2fs", own->type, " "))
		return CLU_A_UNKNOWN;
	return clu_is_full(own->dir) ? CLU_A_FULL : CLU_A_PRESENT;
}

static const struct mount_entry *parent_of(const struct mount_entry *e)
{
	for (const struct mount_entry *p = mounts.entries; p < mounts.entries + mounts.n; p++)
		if (p->id == e->parent)
			return p;
	return e;
}

/* A mount also appears below the shared bind mounts of its parent, and its unmount ends those copies. */
static bool may_be_copy(const struct mount_entry *e, const struct mount_entry *own)
{
	const struct mount_entry *from = parent_of(own), *to = parent_of(e);

	return to != from && to->dev == from->dev && from->shared && (to->shared == from->shared || to->master) &&
	       !strcmp(e->root, own->root);
}

enum clu_answer preflight_sole_mount(const char *mountpoint, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	const struct mount_entry *own = mount_on(mountpoint);

	if (!own)
		return CLU_A_UNKNOWN;
	/* The last one first: it may lie on another. */
	for (const struct mount_entry *e = mounts.entries + mounts.n; e-- > mounts.entries;) {
		bool is_in_the_way = e->parent == own->id || (e->dev == own->dev && !may_be_copy(e, own));

		if (e == own || !is_in_the_way || preflight_is_mountpoint(e->dir))
			continue;
		if (snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%s", e->dir) >= CLU_PREFLIGHT_DETAIL_MAX || strchr(e->dir, '\n'))
			*detail = '\0';
		return CLU_A_OTHER_MOUNT;
	}
	return CLU_A_PRESENT;
}
