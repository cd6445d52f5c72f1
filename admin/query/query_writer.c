/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "mount_hidden.h"
#include "mount_table.h"
#include "query.h"

json_t *query_writer(const json_t *arguments)
{
	const char *folder = task_string(arguments, "folder");
	struct mount_table mounts = { 0 };
	char real[PATH_MAX];
	int r = mount_table_read("/proc/self/mountinfo", &mounts);

	if (r == 0 && realpath(folder, real) && (mount_table_top(&mounts, real) != NULL) == task_flag(arguments, "mounted"))
		r = mount_hidden_writer(real);
	mount_table_free(&mounts);
	return r < 0 ? task_error(502, "%s could not be examined: %s", folder, strerror(-r)) : json_pack("{s:i}", "pid", r);
}
