/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_boot.h"

#include <glob.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* The targets that every boot reaches. A site's own target may be a resource itself. */
#define ENABLED "/etc/systemd/system/{multi-user,graphical,default,basic,sysinit,sockets,timers,paths,local-fs,remote-fs}" \
		".target.{wants,requires}/*"

/* Returns the links by which units are enabled, and NULL behind the last. */
static const char *enabled_link(size_t at)
{
	static glob_t links;
	static bool tried;

	if (!tried && glob(ENABLED, GLOB_BRACE, NULL, &links) != 0)
		links.gl_pathc = 0;
	tried = true;
	return at < links.gl_pathc ? links.gl_pathv[at] : NULL;
}

/* A link to /dev/null masks the dependency. */
static bool is_masked(const char *link)
{
	struct stat st;

	return stat(link, &st) == 0 && S_ISCHR(st.st_mode);
}

bool preflight_unit_is_enabled(const char *unit)
{
	const char *link;

	for (size_t i = 0; (link = enabled_link(i)); i++) {
		const char *name = strrchr(link, '/') + 1;
		size_t len = strlen(unit);

		if (!strncmp(name, unit, len) && (!name[len] || !strcmp(name + len, ".service")) && !is_masked(link))
			return true;
	}
	return false;
}

static bool unit_mounts(const char *link, const char *device, bool (*same)(const char *a, const char *b))
{
	FILE *f = strcmp(strrchr(link, '.'), ".mount") ? NULL : fopen(link, "re");
	char line[PATH_MAX], what[1024];
	bool found = false;

	while (f && !found && fgets(line, sizeof(line), f))
		found = sscanf(line, " What = %1023s", what) == 1 && same(device, what);
	if (f)
		fclose(f);
	return found;
}

bool preflight_in_fstab(const char *device, bool only_auto, bool (*same)(const char *a, const char *b))
{
	FILE *f = setmntent("/etc/fstab", "re");
	bool found = false;

	for (const struct mntent *e; f && !found && (e = getmntent(f));)
		if (!only_auto || !hasmntopt(e, "noauto") || hasmntopt(e, "x-systemd.automount"))
			found = same(device, e->mnt_fsname);
	if (f)
		endmntent(f);
	return found;
}

bool preflight_mounts_at_boot(const char *device, bool (*same)(const char *a, const char *b))
{
	bool found = preflight_in_fstab(device, true, same);
	const char *link;

	for (size_t i = 0; !found && (link = enabled_link(i)); i++)
		found = unit_mounts(link, device, same);
	return found;
}
