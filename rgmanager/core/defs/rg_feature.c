/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_feature.h"

#include "rg_rm.h"

static const uint32_t feature_since[RG_NFEATURES] = {
	[RG_F_HEARTBEAT] = 2,
	[RG_F_LACKS] = 2,
	[RG_F_RM_DISABLED] = 2,
	[RG_F_DOMAIN_EVICTS] = 2,
	[RG_F_RECOVERY_NAMES] = 2,
	[RG_F_RANKS] = 2,
	[RG_F_DRAIN] = 2,
	[RG_F_AUTO_MIGRATE] = 2,
	[RG_F_ADOPT_NEW_GUEST] = 2,
	[RG_F_FROZEN_RECOVERING] = 2,
	[RG_F_RUN_INCOMPLETE] = 6,
	[RG_F_GUEST_SEARCH] = 6,
	[RG_F_DECISIONS] = 6,
	[RG_F_FAILBACK] = 6,
	[RG_F_COLOCATION] = 6,
	[RG_F_HEALTH] = 6,
	[RG_F_FENCED_MEMBER] = 6,
	[RG_F_RETRY] = 6,
	[RG_F_MAINTENANCE] = 6,
	[RG_F_INSTANCES] = RG_INSTANCES_SINCE,
	[RG_F_REMOVED_RUNS_ON] = 6,
	[RG_F_WAVERING] = 6,
	[RG_F_TWO_STAMPS] = 6,
	[RG_F_HELD_UP_ANSWERS] = 6,
	[RG_F_MIGRATION_TRACKED] = 6,
	[RG_F_STOP_EVERYWHERE] = 6,
	[RG_F_UNFREEZE_FAILED] = 6,
	[RG_F_LISTS] = 7,
	[RG_F_FOLLOWERS] = 7,
	[RG_F_GIVE_WAY] = 7,
	[RG_F_PREFLIGHT] = 7,
	[RG_F_PAUSES] = 7,
	[RG_F_STOP_FAILURE_FENCES] = 7,
	[RG_F_STOP_ORDER] = 7,
	[RG_F_REFUSALS] = 7,
	[RG_F_CLAIMS] = 7,
	[RG_F_DISK_SEARCH] = 7,
	[RG_F_RENAME] = 7,
	[RG_F_PROVEN_STOP] = 7,
	[RG_F_REPLICATION] = RG_REPLICATION_SINCE,
};

uint32_t rg_feature_since(enum rg_feature f)
{
	return feature_since[f];
}
