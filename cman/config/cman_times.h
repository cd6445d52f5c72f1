/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The times that corosync derives from the token. At a reload it derives knet's ping times from the former token, so the file
 * for a reload spells them out. Pure.
 */
#ifndef CMAN_TIMES_H
#define CMAN_TIMES_H

#include "cman_plan.h"

/* Below this token, knet's link monitor would take links down on a short hiccup, so it gets fixed times. */
#define CMAN_SHORT_TOKEN_MS 1000

/* 0: the time is not derived. */
struct cman_pings {
	uint32_t interval_ms, timeout_ms;
};

uint32_t cman_times_token(const struct cman_plan *plan); /* with token_coefficient */
bool cman_times_has_fixed_pings(const struct cman_plan *plan, unsigned link);
struct cman_pings cman_times_derived_pings(const struct cman_plan *plan, unsigned link);

/* Appends `text`, which was made from the plan, with the derived times. Its digest stays. */
void cman_times_spell_out(const struct cman_plan *plan, const char *text, struct clu_buf *ret);

#endif
