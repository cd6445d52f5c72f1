/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Protocol 7 has no answers (rg_answers.c). An operator may have mounted the disk of a disabled, stopped or frozen service, so
 * its members search for the disks before the next start, as they do for a guest (rg_sighting.c). That start waits while another
 * node than its own has one mounted. A failover does not wait for this.
 */
#include <stdio.h>

#include "rg_place.h"
#include "rg_v7.h"

void rg_v7_hand_back(const struct rg_cluster *c, struct rg_svc *s)
{
	s->was_unmanaged = rg_gains_disk(NULL, s->policy, rg_has(c, RG_F_LEDGER));
}

bool rg_v7_searches_disks(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s->was_unmanaged && s->policy && !s->policy->has_guest && !rg_has(c, RG_F_ANSWERS);
}

bool rg_v7_disk_is_held(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, const char *found,
	char why[RG_WHY_MAX])
{
	if (!rg_v7_searches_disks(c, s))
		return false;
	*why = '\0';
	if (nodeid != (s->target ? s->target : rg_choose(c, s, NULL, NULL)))
		snprintf(why, RG_WHY_MAX, "it starts when its disk is free on %s: %s", rg_cluster_node_name(c, nodeid), found);
	return true;
}
