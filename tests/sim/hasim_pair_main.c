/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hasim_pair: histories of a pair of routers under pulse (doc/simulator.md). */
#include <stdio.h>
#include <stdlib.h>

#include "sim_pair.h"

static bool read_seed(const char *text, unsigned long *ret)
{
	char *end;

	*ret = strtoul(text, &end, 10);
	return *text >= '0' && *text <= '9' && !*end;
}

int main(int argc, char **argv)
{
	unsigned long first, last;

	if (argc < 2 || argc > 3 || !read_seed(argv[1], &first) || !read_seed(argv[argc - 1], &last) || last < first) {
		fputs("usage: hasim_pair SEED        print one history\n"
		      "       hasim_pair FIRST LAST  run these seeds until one breaks a promise\n",
			stderr);
		return 2;
	}
	for (unsigned long seed = first; seed <= last; seed++) {
		const char *broken = sim_pair_history(seed, argc == 2);

		if (broken) {
			printf("seed %lu: %s\n", seed, broken);
			return 1;
		}
	}
	printf("seeds %lu to %lu keep every promise\n", first, last);
	return 0;
}
