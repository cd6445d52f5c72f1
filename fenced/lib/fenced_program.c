/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "fenced_program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_path.h"

#define DISTRIBUTION "/usr/sbin/fence_"

static bool hides_suspension(const char *path)
{
	static const char *const agents[] = { "aws", "azure_arm", "pve", "skalar", "vbox", "virsh", "vmware",
		"vmware_rest", "vmware_soap", "vmware_vcloud", NULL };

	if (strncmp(path, DISTRIBUTION, strlen(DISTRIBUTION)) != 0)
		return false;
	for (const char *const *agent = agents; *agent; agent++)
		if (!strcmp(path + strlen(DISTRIBUTION), *agent))
			return true;
	return false;
}

int fenced_program_find(const char *name, const char *prefer, char *ret, unsigned size)
{
	int r = clu_path_agent("fence", name, prefer, ret, size);

	if (r < 0 || !hides_suspension(ret))
		return r;
	return (unsigned)snprintf(ret, size, "%s/fenced_guest", clu_path(CLU_PATH_LIBEXEC)) < size ? 0 : -ENAMETOOLONG;
}
