/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "mount_hidden.h"
#include "mount_readers.h"
#include "mount_table.h"
#include "query.h"

#define MAX_CGROUPS 64

static bool any_leads_to(const json_t *paths, const char *folder)
{
	char real[PATH_MAX];

	FOR_EACH(path, paths)
		if (json_is_string(path) && realpath(json_string_value(path), real) && !strcmp(real, folder))
			return true;
	return false;
}

json_t *query_writer(const json_t *arguments)
{
	const char *folder = task_string(arguments, "folder");
	struct mount_table mounts = { 0 };
	const char *cgroups[MAX_CGROUPS + 1] = { NULL };
	char real[PATH_MAX];
	unsigned n = 0;
	bool examined;
	int r = mount_table_read("/proc/self/mountinfo", &mounts);

	FOR_EACH(name, json_object_get(arguments, "except"))
		if (json_string_length(name) && n < MAX_CGROUPS)
			cgroups[n++] = json_string_value(name);
	examined = r == 0 && realpath(folder, real) &&
		   (mount_table_top(&mounts, real) != NULL) == task_flag(arguments, "mounted") &&
		   !any_leads_to(json_object_get(arguments, "unless"), real);
	if (examined)
		r = mount_hidden_writer_outside(real, cgroups, task_flag(arguments, "mounted") ? mount_is_served_by : NULL);
	mount_table_free(&mounts);
	if (r < 0)
		return task_error(502, "%s could not be examined: %s", folder, strerror(-r));
	return json_pack("{s:i, s:b}", "pid", r, "examined", examined);
}
