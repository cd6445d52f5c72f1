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
		if (!strcmp(strrchr(u->name, '.'), ".service") && mknod(path, S_IFREG | 0644, 0) < 0 && errno != EEXIST)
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

static bool starts_at_boot(const struct boot_units *units, const char *unit, char enabled[BOOT_NAME_MAX])
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "/etc/systemd/system/%s", unit);
	if (stat(path, &st) == 0 && S_ISCHR(st.st_mode)) /* masked */
		return false;
	if (boot_umbrella(unit, enabled) && boot_has_link(enabled, "wants", unit, true) && is_wanted(enabled) &&
		!boot_units_has(units, enabled))
		return true;
	snprintf(enabled, BOOT_NAME_MAX, "%s", unit);
	return is_wanted(unit);
}

bool boot_former_find(const struct boot_units *units, char ret[BOOT_NAME_MAX], char enabled[BOOT_NAME_MAX])
{
	char path[PATH_MAX];
	bool found = false;
	DIR *dir;

	snprintf(path, sizeof(path), FOLDER, clu_path(CLU_PATH_RUN));
	dir = opendir(path);
	for (const struct dirent *e; dir && !found && (e = readdir(dir));) {
		if (*e->d_name == '.' || boot_units_has(units, e->d_name))
			continue;
		snprintf(ret, BOOT_NAME_MAX, "%s", e->d_name);
		found = !boot_is_active(ret) && starts_at_boot(units, ret, enabled);
		if (!found)
			(void)unlinkat(dirfd(dir), ret, 0); /* or the next check tries again */
	}
	if (dir)
		closedir(dir);
	return found;
}
