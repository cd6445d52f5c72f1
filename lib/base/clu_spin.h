/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Busy polling, for an answer that usually comes sooner than a sleeping thread is woken. The poller gives its processor to
 * whoever else can run. Where that often costs a whole time slice the machine is busy, and polling pauses for a while.
 */
#ifndef CLU_SPIN_H
#define CLU_SPIN_H

#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "clu_clock.h"

#define CLU_SPIN_SLICE_NS 1000000u
#define CLU_SPIN_PAUSE 20u /* times what was lost: polling costs a busy machine's thread 5 % of its time at most */
#define CLU_SPIN_BURST_NS 25000000u /* may be lost without a pause: a quiet machine runs other programs too */

static inline uint64_t clu_spin_now(void)
{
	return clu_clock_ns(CLOCK_MONOTONIC);
}

/* Between two looks. true: look again; false: sleep instead. until_ns: by clu_spin_now(). */
static inline bool clu_spin(uint64_t until_ns)
{
	static _Thread_local uint64_t repaid_ns; /* when the lost time is down to its share */
	uint64_t now = clu_spin_now(), away;

	if (now >= until_ns || repaid_ns > now + (uint64_t)CLU_SPIN_BURST_NS * CLU_SPIN_PAUSE)
		return false;
	sched_yield();
	away = clu_spin_now() - now;
	if (away > CLU_SPIN_SLICE_NS)
		repaid_ns = (repaid_ns > now ? repaid_ns : now) + away * CLU_SPIN_PAUSE;
	return true;
}

#endif
