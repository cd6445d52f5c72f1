/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Piranha's rules for the weight of a real server (doc/original/lvs.md 9), for lvsd and nanny. */
#ifndef LVS_WEIGHT_H
#define LVS_WEIGHT_H

#include <math.h>
#include <stdbool.h>
#include <stdint.h>

#define LVS_RAMP_S 20 /* a weight step about every 20 s */
#define LVS_LOAD_SCALE 10 /* an idle server gets at most so many times its weight */
#define LVS_WEIGHT_MAX 65535

static inline uint32_t lvs_weight_first(uint32_t full)
{
	return full / 32 > 1 || !full ? full / 32 : 1;
}

static inline bool lvs_weight_step_due(unsigned good_checks, unsigned interval_s)
{
	return interval_s > LVS_RAMP_S || good_checks % (LVS_RAMP_S / interval_s) == 0;
}

static inline uint32_t lvs_weight_ramp(uint32_t now, uint32_t full)
{
	return now * 2 > full ? full : now * 2 + !now;
}

/* A change of less than a quarter of the full weight is not made. */
static inline uint32_t lvs_weight_for_load(uint32_t now, double full, unsigned scale, double load)
{
	double weight = floor(fmax(full, fmin(fmin(scale * full, LVS_WEIGHT_MAX), now + full / 2 * cbrt(1 - load))));

	return fabs(weight - now) >= floor(full / 4) ? (uint32_t)weight : now;
}

#endif
