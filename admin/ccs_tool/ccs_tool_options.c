/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_tool_options.h"

#include "clu_args.h"

int ccs_tool_getopt(const struct clu_usage *u, int argc, char **argv, const char *names)
{
	static struct clu_getopt_spec spec; /* clu_getopt() keeps pointers to it */

	spec = clu_usage_spec(u);
	return clu_getopt(argc, argv, spec.letters, spec.longs, names, 1);
}
