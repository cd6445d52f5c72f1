/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ccsd_validate.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"

bool ccsd_agent_installed(const char *kind, const char *name, const char *prefer)
{
	char path[PATH_MAX];

	if (!strcmp(kind, "file"))
		return access(name, F_OK) == 0 || errno != ENOENT;
	return clu_path_agent(kind, name, prefer, path, sizeof(path)) == 0;
}
