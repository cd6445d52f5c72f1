/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Binary search that also finds the place of an absent element, which bsearch(3) does not. */
#ifndef CLU_SEARCH_H
#define CLU_SEARCH_H

#include <stddef.h>

/* The index of the first element that is not below key, or n. The arguments are those of bsearch(3). */
static inline unsigned clu_lower_bound(const void *key, const void *sorted, unsigned n, size_t size,
	int (*compare)(const void *key, const void *element))
{
	unsigned low = 0;

	while (low < n) {
		unsigned mid = low + (n - low) / 2;

		if (compare(key, (const char *)sorted + mid * size) > 0)
			low = mid + 1;
		else
			n = mid;
	}
	return low;
}

#endif
