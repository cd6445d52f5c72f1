/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The system's clocks as numbers. CLOCK_BOOTTIME also counts the time in which the machine was suspended. */
#ifndef CLU_CLOCK_H
#define CLU_CLOCK_H

#include <stdint.h>
#include <time.h>

static inline uint64_t clu_clock_to_ns(struct timespec t)
{
	return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static inline uint64_t clu_clock_ns(clockid_t clock)
{
	struct timespec t;

	(void)clock_gettime(clock, &t);
	return clu_clock_to_ns(t);
}

static inline uint64_t clu_clock_us(clockid_t clock)
{
	return clu_clock_ns(clock) / 1000u;
}

static inline uint64_t clu_clock_ms(clockid_t clock)
{
	return clu_clock_ns(clock) / 1000000u;
}

/* The time so many milliseconds from now, for a wait with a deadline. */
static inline struct timespec clu_clock_after(clockid_t clock, uint64_t ms)
{
	const uint64_t ns = clu_clock_ns(clock) + ms * 1000000u;

	return (struct timespec){ .tv_sec = (time_t)(ns / 1000000000u), .tv_nsec = (long)(ns % 1000000000u) };
}

#endif
