/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "boot_former.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_path.h"

#define FOLDER "%s/units"

int boot_former_add(const struct boot_units *units)
{
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), FOLDER, clu_path(CLU_PATH_RUN));
	r = clu_path_mkdirs(path, 0);
	for (const struct boot_unit *u = units->list; r == 0 && u < units->list + units->n; u++) {
		snprintf(path, sizeof(path), FOLDER "/%s", clu_path(CLU_PATH_RUN), u->name);
		if (!*u->guard && mknod(path, S_IFREG | 0644, 0) < 0 && errno != EEXIST)
			r = -errno;
	}
	return r;
}

/* By the links, since systemd sees the generator's masks until its next reload. */
static bool is_wanted(const char *unit)
{
	for (const char *const *target = boot_targets; *target; target++)
		if (boot_has_link(*target, "wants", unit, true) || boot_has_link(*target, "requires", unit, true))
			return true;
	return false;
}

static bool starts_at_boot(const struct boot_units *units, const char *unit)
{
	char umbrella[BOOT_NAME_MAX];

	return is_wanted(unit) || (boot_umbrella(unit, umbrella) && boot_has_link(umbrella, "wants", unit, true) &&
					  is_wanted(umbrella) && !boot_units_has(units, umbrella));
}

size_t boot_former_find(const struct boot_units *units, enum boot_state (*state_of)(const char *unit), char first[BOOT_NAME_MAX])
{
	char path[PATH_MAX];
	size_t n = 0;
	DIR *dir;

	snprintf(path, sizeof(path), FOLDER, clu_path(CLU_PATH_RUN));
	dir = opendir(path);
	for (const struct dirent *e; dir && (e = readdir(dir));) {
		enum boot_state state;

		if (*e->d_name == '.' || boot_units_has(units, e->d_name))
			continue;
		state = starts_at_boot(units, e->d_name) ? state_of(e->d_name) : BOOT_SETTLED;
		if (state == BOOT_SETTLED)
			(void)unlinkat(dirfd(dir), e->d_name, 0); /* or the next check tries again */
		else if (state == BOOT_DOWN && (!n++ || strcmp(e->d_name, first) < 0))
			snprintf(first, BOOT_NAME_MAX, "%s", e->d_name);
	}
	if (dir)
		closedir(dir);
	return n;
}
