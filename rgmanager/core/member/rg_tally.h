/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counters for metrics, since this daemon began. Nothing is decided by them. */
#ifndef RG_TALLY_H
#define RG_TALLY_H

#include <stdint.h>

#include "rgmanager.pb-c.h"

/* Why a service went to another node. The order is that of RgAvailability.moves. */
enum rg_cause {
	RG_CAUSE_LOST,
	RG_CAUSE_FAILED,
	RG_CAUSE_MIGRATED,
	RG_CAUSE_RELOCATED, /* by an operator, a drain or a placement rule */
	RG_NCAUSES
};

enum rg_stage {
	RG_STAGE_FENCE,
	RG_STAGE_DECIDE,
	RG_STAGE_START,
	RG_NSTAGES
};

#define RG_NBOUNDS 11

struct rg_stage_times {
	uint32_t within[RG_NBOUNDS], count;
	uint64_t sum_ms;
};

extern const char *const rg_cause_names[RG_NCAUSES];

struct rg;
struct rg_svc;

/* After each move: counts the trip, if that move has ended it with the service running. */
void rg_tally_move(struct rg *rg, struct rg_svc *s);
/* *ret points into *t. */
void rg_stage_times_save(struct rg_stage_times *t, enum rg_stage stage, Hawser__RgStageTimes *ret);

#endif
