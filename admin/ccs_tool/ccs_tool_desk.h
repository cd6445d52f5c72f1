/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A private folder below the run folder, for files that hold passwords: an editor's copies, an unpacked backup. */
#ifndef CCS_TOOL_DESK_H
#define CCS_TOOL_DESK_H

#include <limits.h>

struct ccs_desk {
	char folder[PATH_MAX - 32];
	char file[PATH_MAX];
};

/* PURPOSE.XXXXXX, and the path of `file` in it. 0, or a negative errno, printed. */
int ccs_desk_make(struct ccs_desk *d, const char *purpose, const char *file);
/* With all that is in it. */
void ccs_desk_remove(const struct ccs_desk *d);

#endif
