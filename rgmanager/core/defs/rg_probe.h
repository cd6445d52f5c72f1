/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A probe is a program that each node runs at intervals for a placement rule. Whether a node fails it is replicated state.
 * The other layers run, send and keep all probes alike.
 */
#ifndef RG_PROBE_H
#define RG_PROBE_H

#include "clu_conf.h"

/* The numbers are in messages and snapshots. */
enum rg_probe_id { RG_PROBE_HEALTH,
	RG_NPROBES };

#define RG_PROBE_ARGS 3

/* What cluster.conf makes of a probe. */
struct rg_probe {
	const char *helper; /* a program in libexec; NULL: the shell */
	const char *args[RG_PROBE_ARGS]; /* in conf. Without the first one the probe is not run. */
	uint32_t interval_s; /* also its deadline */
};

struct rg_probe_type {
	void (*read)(const struct clu_node *rm, struct rg_probe *ret);
	const char *name; /* clu_run.name of its program */
	const char *title, *interval_attr; /* for the reason of a failure */
	const char *event, *passing, *failing; /* the log's event, and the node's two states in it */
	const char *passes_again; /* the reason of the change to `passing` */
	const char *retry; /* the reason why a service that could start nowhere is tried again then */
};

extern const struct rg_probe_type rg_probe_types[RG_NPROBES];

enum rg_probe_id rg_probe_find(const char *name); /* by clu_run.name, which may be NULL; RG_NPROBES: it is no probe */
bool rg_probe_same(const struct rg_probe *a, const struct rg_probe *b);

#endif
