/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The clocks of the router's programs. Cores get the time with their events. */
#ifndef LVS_CLOCK_H
#define LVS_CLOCK_H

#include <stdint.h>
#include <time.h>

static inline uint64_t lvs_clock_us(clockid_t id)
{
	struct timespec ts;

	clock_gettime(id, &ts);
	return (uint64_t)ts.tv_sec * 1000000 + (uint64_t)ts.tv_nsec / 1000;
}

static inline uint64_t lvs_now_ms(void)
{
	return lvs_clock_us(CLOCK_MONOTONIC) / 1000;
}

static inline uint64_t lvs_wall_ms(void)
{
	return lvs_clock_us(CLOCK_REALTIME) / 1000;
}

#endif
