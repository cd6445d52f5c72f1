/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where services really run in maintenance mode, as a part of the preflight check. */
#ifndef RG_PRESENCE_H
#define RG_PRESENCE_H

#include "rg_member.h"
#include "rg_require.h"

bool rg_shows_presence(const struct rg *rg);
void rg_presence_probe(const struct rg *rg, const struct rg_svc *s, struct rg_requirements *all); /* asks its agents too */
/*
 * Of the service whose requirements begin at `first`: CLU_FOUND_ALL, _PART or _NOTHING, and what is active in words.
 * A remedy is given for an exclusive resource. NULL: this node has what the group's record says, and nothing is appended.
 */
const char *rg_presence(const struct rg *rg, const struct rg_requirements *all, unsigned first, struct clu_buf *why,
	struct clu_buf *remedy);

#endif
