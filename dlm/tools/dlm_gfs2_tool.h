/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlm_tool why, for GFS2. Its locks are with the kernel, so the facts come from sysfs. Nothing here touches the disk. */
#ifndef DLM_GFS2_TOOL_H
#define DLM_GFS2_TOOL_H

#include <stdbool.h>
#include <stdio.h>

#include "fenced.pb-c.h"

struct dlm_gfs2_facts {
	const char *sysfs; /* its mount point */
	const Hawser__FencedNews *fenced; /* NULL: it does not answer */
	const char *run; /* the run directory, with the state files of GNBD imports */
};

/* Prints what each mounted GFS2 waits for. name: only the one with this lock space, unless NULL. False: there is none. */
bool dlm_gfs2_why(FILE *f, const struct dlm_gfs2_facts *facts, const char *name);

#endif
