/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cman_tool tune: watches the running cluster, and says how short its token could be. The ring itself is measured: a
 * message that this node sends comes back when the token has been at every node, so the longest that one took is what
 * the token's time-out has to outlast. How late each node and link was tells what is behind it.
 */
#ifndef CMAN_TUNE_H
#define CMAN_TUNE_H

#include <stdbool.h>

#include "cman_tune_sum.h"

struct cman_tune_opts {
	unsigned seconds; /* 0: the default */
	unsigned margin; /* 0: the default */
	bool apply; /* write the values to cluster.conf, for all nodes */
	bool watch; /* go on, and warn before a margin is used up */
	bool json;
};

/* Exit code of the tool. */
int cman_tune(const struct cman_tune_opts *o);

/* cman_tune_ring.c: watches for so long, and fills s (its names point into the plan). 0, or negative errno, said on stderr. */
int cman_tune_ring(const struct cman_plan *plan, unsigned seconds, struct cman_tune_seen *s);

/*
 * cman_tune_apply.c: the document in force with these values, spread to all nodes and taken over by corosync. 0 or an
 * exit code.
 */
int cman_tune_apply(const struct clu_conf *conf, const struct cman_tune_advice *a);

#endif
