/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "cman_confirm.h"

#include "clu_running.h"

/* By bit. ccsd, cmand and rgmanager confirm in their own groups. */
static const char *const daemons[] = { "fenced", "dlmd", "qdiskd", "gnbd_serv", "cmannotifyd" };

#define N_DAEMONS (sizeof(daemons) / sizeof(daemons[0]))

uint8_t cman_daemons_behind(uint64_t version)
{
	unsigned behind = 0;

	for (unsigned i = 0; i < N_DAEMONS; i++) {
		uint64_t has = clu_running_version(daemons[i]);

		behind |= (unsigned)(has && has < version) << i;
	}
	return (uint8_t)behind;
}
