/* SPDX-License-Identifier: GPL-2.0-or-later */
/* COMPAT: after an upgrade of the package, the pulse of release 1.0.0 runs on. It has a dump, and answers no request. */
#include "config.h"

#include <string.h>

#include "status_pulse.h"

void status_compat_pulse(char *dump, Hawser__PulseStatus *ret)
{
	const struct {
		const char *label;
		char **field;
	} lines[] = { { "role", &ret->role }, { "state", &ret->state }, { "health", &ret->health }, { "failure", &ret->failure },
		{ "stop", &ret->stop }, { "unfit", &ret->unfit }, { "last heartbeat", &ret->last_heartbeat },
		{ "partner", &ret->partner_state }, { "heard on", &ret->heard_on }, { "lvs.cf", &ret->file_state } };
	char *rest, *comma;

	for (char *line = strtok_r(dump, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
		const char *label = strsep(&line, ":");

		for (size_t i = 0; line && i < sizeof(lines) / sizeof(lines[0]); i++)
			if (!strcmp(label, lines[i].label))
				*lines[i].field = line + (*line == ' ');
	}
	if ((comma = strstr(ret->partner_state, ", "))) {
		*comma = '\0';
		ret->partner_health = comma + 2;
	}
	if (*ret->file_state && strcmp(ret->file_state, "equal") != 0)
		ret->file_state = (char *)(strcmp(ret->file_state, "not compared") ? "differs" : "unknown");
}
