/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Files and programs of this node, for hawser-preflight. Nothing at or below a mount point of a service is touched: a standby
 * does not have those files yet, and on the owner a look at them could make an unmount fail.
 */
#ifndef PREFLIGHT_PATH_H
#define PREFLIGHT_PATH_H

#include <limits.h>

#include "clu_preflight.h"

/* All of them first, as they are written; then each once more, to follow the links that lead to it. 0 or -ENOMEM. */
int preflight_add_mountpoint(const char *path);
int preflight_resolve_mountpoint(const char *path);
bool preflight_is_mountpoint(const char *path);
/*
 * Until the next call, this mount point may be entered under both of its names; NULL: none. If it is mounted, each path that
 * leads into it ends there, and counts as present.
 */
void preflight_allow_folder(const char *name, const char *real, bool mounted);

/* A path or a pattern. ret gets the path without links. CLU_A_UNKNOWN: it is on a disk of a service. */
enum clu_answer preflight_file(const char *path, char ret[PATH_MAX]);
/* The same for a program, which may also be a name in PATH. A script needs its interpreter. */
enum clu_answer preflight_program(const char *name, char ret[PATH_MAX]);

#endif
