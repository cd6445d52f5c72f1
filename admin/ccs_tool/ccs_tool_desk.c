/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_tool_desk.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ccs_tool_doc.h"
#include "clu_path.h"

#define OPEN_FOLDERS 16

int ccs_desk_make(struct ccs_desk *d, const char *purpose, const char *file)
{
	const char *run = clu_path(CLU_PATH_RUN);
	int r = clu_path_mkdirs(run, 0);

	if (r == 0 && (size_t)snprintf(d->folder, sizeof(d->folder), "%s/%s.XXXXXX", run, purpose) >= sizeof(d->folder))
		r = -ENAMETOOLONG;
	if (r == 0 && !mkdtemp(d->folder))
		r = -errno;
	if (r < 0)
		return ccs_fail("no folder can be made in %s: %s; run this as root", run, strerror(-r));
	snprintf(d->file, sizeof(d->file), "%s/%.30s", d->folder, file);
	return 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	if (remove(path) < 0)
		(void)ccs_fail("%s cannot be removed: %s; it may hold passwords", path, strerror(errno));
	return 0;
}

void ccs_desk_remove(const struct ccs_desk *d)
{
	(void)nftw(d->folder, remove_entry, OPEN_FOLDERS, FTW_DEPTH | FTW_PHYS);
}
