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

static bool is_listed(const char *unit, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, BOOT_FORMER "/%s", unit);
	return !access(path, F_OK);
}

int boot_former_add(const struct boot_units *units)
{
	char path[PATH_MAX];

	for (const struct boot_unit *u = units->list; u < units->list + units->n; u++) {
		if (*u->guard || is_listed(u->name, path))
			continue;
		if ((mkdir(BOOT_FORMER, 0755) < 0 && errno != EEXIST) || (mknod(path, S_IFREG | 0644, 0) < 0 && errno != EEXIST))
			return -errno;
	}
	return 0;
}

int boot_former_hold(struct boot_units *units)
{
	struct boot_units all;
	char path[PATH_MAX];
	int r = boot_units_read_all(&all);

	for (const struct boot_unit *u = all.list; r == 0 && u < all.list + all.n; u++)
		if (!*u->guard && !boot_units_has(units, u->name) && is_listed(u->name, path))
			boot_units_add(units, u->name, "");
	boot_units_free(&all);
	return r ?: units->error;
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
	DIR *dir = opendir(BOOT_FORMER);
	size_t n = 0;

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
