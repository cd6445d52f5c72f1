/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out the core's orders to corosync's membership protocol (fenced_totem.h). Every call blocks while corosync does. */
#ifndef FENCED_GATHER_H
#define FENCED_GATHER_H

#include "cman_knet.h"
#include "fenced_totem.h"

#define FENCED_TOKENS_KEY "stats.srp.orf_token_rx"

struct fenced_gather {
	const struct cman_knet *knet;
	struct fdom_totem_times times; /* as configured */
	bool can_force;
	uint64_t extended_until_ms; /* 0: corosync has its configured consensus time */
	uint64_t joins;
	bool was_derived; /* corosync.conf has no consensus time */
};

/* At the start, and after each reload. false: corosync has gone. */
bool fenced_gather_configure(struct fenced_gather *g);
void fenced_gather_obey(struct fenced_gather *g, const struct fdom_totem_order *order, struct fdom_totem *ret);
void fenced_gather_tick(struct fenced_gather *g); /* ends FDOM_TOTEM_EXTEND in time */

#endif
