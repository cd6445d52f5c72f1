/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef RESOURCE_RUN_H
#define RESOURCE_RUN_H

#include <stdlib.h>

/* The folder in which the agents keep their records, as in agent_shell.sh. */
static inline const char *resource_run_folder(void)
{
	const char *given = getenv("HAWSER_RESOURCE_RUN");

	return given && *given ? given : "/run/hawser-resources";
}

#endif
