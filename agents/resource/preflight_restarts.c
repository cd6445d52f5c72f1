/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_restarts.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_clock.h"
#include "preflight_listing.h"

#define OPENS_FILES_MS 30000 /* a unit may be active long before its server has opened a file */

static struct clu_buf writers; /* "\nMOUNTPOINT\tUNIT" for each */

int preflight_add_writer(const char *arguments)
{
	clu_buf_printf(&writers, "\n%s", arguments);
	return writers.error;
}

/* A name that is cut short could mean another unit. */
static void describe(pid_t pid, const char *unit, size_t len, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	if (!len || snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%d %.*s", (int)pid, (int)len, unit) >= CLU_PREFLIGHT_DETAIL_MAX)
		snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%d", (int)pid);
}

void preflight_name_writer(pid_t pid, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	struct listing groups = { 0 };
	const char *name, *found = "";
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
	name = strstr(clu_buf_text(&listing_of_file(&groups, path)->text), "/system.slice/");
	for (size_t len; name && *name++ == '/' && !*found; name += len) {
		len = strcspn(name, "/\n");
		if (len > strlen(".service") && !strncmp(name + len - strlen(".service"), ".service", strlen(".service")))
			found = name;
	}
	describe(pid, found, strcspn(found, "/\n"), detail);
	clu_buf_free(&groups.text);
}

/* "systemctl restart" sets NRestarts to 0, so a server that was given another folder does not count. */
static bool is_restarting(const char *shown)
{
	const char *since = strstr(shown, "ActiveEnterTimestampMonotonic=");

	if (listing_has_word(shown, "Restart=no", "\n"))
		return false;
	if (listing_has_word(shown, "ActiveState=activating", "\n") || listing_has_word(shown, "ActiveState=deactivating", "\n"))
		return true;
	return since && listing_has_word(shown, "ActiveState=active", "\n") && !listing_has_word(shown, "NRestarts=0", "\n") &&
	       strtoull(strchr(since, '=') + 1, NULL, 10) / 1000 + OPENS_FILES_MS > clu_clock_ms(CLOCK_MONOTONIC);
}

bool preflight_writer_restarts(const char *mountpoint, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	char key[PATH_MAX + 2], unit[CLU_PREFLIGHT_DETAIL_MAX];
	const char *argv[] = { "systemctl", "show", "-pRestart,NRestarts,ActiveState,ActiveEnterTimestampMonotonic", "--", unit,
		NULL };
	struct listing shown = { 0 };
	const char *name;
	bool restarts;

	snprintf(key, sizeof(key), "\n%s\t", mountpoint);
	name = strstr(clu_buf_text(&writers), key);
	if (!name)
		return false;
	name += strlen(key);
	snprintf(unit, sizeof(unit), "%.*s", (int)strcspn(name, "\n"), name);
	/* Only an answer of systemd ends the finding. */
	restarts = !listing_of_tool(&shown, argv, 0)->known || is_restarting(clu_buf_text(&shown.text));
	if (restarts)
		describe(0, unit, strlen(unit), detail);
	clu_buf_free(&shown.text);
	return restarts;
}
