/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clu_metadata.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAX_BYTES (1024u * 1024)

bool clu_program_has_metadata(const char *path)
{
	static const char *const marks[] = { "<resource-agent", "from fencing import", NULL };
	FILE *f = fopen(path, "re");
	char *text = f ? malloc(MAX_BYTES) : NULL;
	size_t len = text ? fread(text, 1, MAX_BYTES, f) : 0;
	bool found = false;

	for (const char *const *mark = marks; len && *mark && !found; mark++)
		found = memmem(text, len, *mark, strlen(*mark));
	free(text);
	if (f)
		fclose(f);
	return found;
}

bool clu_is_fence_agent_name(const char *name)
{
	static const char *const tools[] = { "fence_ack_manual", "fence_check", "fence_node", "fence_tool", NULL };

	for (const char *const *tool = tools; *tool; tool++)
		if (!strcmp(name, *tool))
			return false;
	return !strncmp(name, CLU_FENCE_PREFIX, strlen(CLU_FENCE_PREFIX));
}
