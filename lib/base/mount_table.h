/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The mounts of one mount namespace, from /proc/PID/mountinfo. */
#ifndef MOUNT_TABLE_H
#define MOUNT_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct mount_entry {
	uint64_t id, parent;
	dev_t dev;
	unsigned shared, master; /* its peer group, and the one that propagates to it; 0: none */
	const char *root; /* the folder of the file system that is mounted */
	const char *dir, *type, *source;
	char *line; /* holds the texts above */
};

struct mount_table {
	struct mount_entry *entries;
	size_t n;
};

/* 0, or a negative errno and an empty table. A line that cannot be parsed is -EBADMSG: it could be the one that matters. */
int mount_table_read(const char *path, struct mount_table *ret);
void mount_table_free(struct mount_table *t);

/* The uppermost mount on dir, or NULL. */
const struct mount_entry *mount_table_top(const struct mount_table *t, const char *dir);

/* Is path inside dir, and not dir itself? */
bool mount_path_below(const char *path, const char *dir);

/* Removes doubled and trailing slashes, in place. */
void mount_path_tidy(char *path);

#endif
