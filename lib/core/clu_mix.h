/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Spreads the bits of a number. Nodes of different releases compare the results, so the function cannot change. */
#ifndef CLU_MIX_H
#define CLU_MIX_H

#include <stdint.h>

/* The finalizer of SplitMix64. */
static inline uint64_t clu_mix64(uint64_t x)
{
	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	return x ^ x >> 31;
}

#endif
