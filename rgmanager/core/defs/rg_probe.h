/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The health check that each node runs at intervals. Whether a node fails it is replicated state. */
#ifndef RG_PROBE_H
#define RG_PROBE_H

#include "clu_conf.h"

#define RG_PROBE_NAME "health" /* clu_run.name of its program */
#define RG_PROBE_ARGS 3

/* What cluster.conf makes of a probe. */
struct rg_probe {
	const char *helper; /* a program in libexec; NULL: the shell */
	const char *args[RG_PROBE_ARGS]; /* in conf. Without the first one the probe is not run. */
	uint32_t interval_s; /* also its deadline */
};

void rg_probe_read(const struct clu_node *rm, struct rg_probe *ret);
bool rg_probe_same(const struct rg_probe *a, const struct rg_probe *b);

#endif
