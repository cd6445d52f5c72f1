/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cmand_behind.h"

#include <stdio.h>
#include <string.h>

#include "clu_running.h"

/* ccsd, cmand and rgmanager confirm in their own groups. */
static const char *const daemons[] = { "fenced", "dlmd", "qdiskd", "gnbd_serv", "cmannotifyd" };

void cmand_find_behind(uint64_t version, char ret[CMAND_BEHIND_MAX])
{
	*ret = '\0';
	for (size_t i = 0; i < sizeof(daemons) / sizeof(daemons[0]); i++) {
		uint64_t has = clu_running_version(daemons[i]);
		size_t len = strlen(ret);

		if (has && has < version)
			snprintf(ret + len, CMAND_BEHIND_MAX - len, "%s%s", len ? " " : "", daemons[i]);
	}
}
