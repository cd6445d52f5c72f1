/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Free space of a file system. */
#ifndef CLU_ROOM_H
#define CLU_ROOM_H

#include <stdbool.h>

/*
 * The file system of `path` is writable, but a user other than root has no inode left, or less than both 16 MiB and 1 %.
 * A database needs that much for one more file of its log. false also if the file system does not tell.
 */
bool clu_is_full(const char *path);

#endif
