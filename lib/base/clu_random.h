/* SPDX-License-Identifier: LGPL-2.1-or-later */
#ifndef CLU_RANDOM_H
#define CLU_RANDOM_H

#include <stdint.h>
#include <sys/random.h>

/* Never 0. Waits until the kernel's pool is filled. */
static inline uint64_t clu_random(void)
{
	uint64_t v = 0;

	while (getrandom(&v, sizeof(v), 0) != (ssize_t)sizeof(v) || !v)
		;
	return v;
}

#endif
