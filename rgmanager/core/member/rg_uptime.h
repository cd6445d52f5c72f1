/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How long a service was up and down, by this node's clock. Nothing is decided by it. */
#ifndef RG_UPTIME_H
#define RG_UPTIME_H

#include "rg_cluster.h"
#include "rgmanager.pb-c.h"

enum rg_time {
	RG_T_PLANNED, /* not wanted, never started yet, or in maintenance mode */
	RG_T_UP,
	RG_T_DOWN,
	RG_NTIMES
};

struct rg_uptime {
	uint64_t since_us; /* time of day of the first count; 0: none yet */
	uint64_t ms[RG_NTIMES];
	uint64_t quorate_ms; /* of two records of a service, the one with more of this counts */
	uint32_t failures, repairs;
	uint64_t repair_ms; /* of all repairs */
	bool failed; /* it has not been started since its last failure, ... */
	uint64_t outage_ms; /* ... and has been down so long */
	uint64_t owed_ms; /* counted as up, and later as down; it comes off the next time up, since no counter may fall */
	struct rg_ids ran_on; /* the nodes on which it has been started */
	enum rg_time now; /* what the time since at_ms counts as */
	uint64_t at_ms;
};

struct rg;

/* Counts the time since the last call, and goes on by the present state of the service. */
void rg_uptime_count(struct rg_uptime *u, const struct rg *rg, const struct rg_svc *s);
/* Before a transition: counts a failure if the event is one. */
void rg_uptime_event(struct rg_uptime *u, const struct rg_cluster *c, const struct rg_svc *s, enum rg_life_event event);
/* The failure that was just counted happened so much earlier. */
void rg_uptime_backdate(struct rg_uptime *u, uint32_t ms);

void rg_uptime_save(const struct rg *rg, const struct rg_svc *s, Hawser__RgUptime *ret); /* up to this moment */
void rg_uptime_load(struct rg_uptime *u, const Hawser__RgUptime *o, uint64_t now_ms);

#endif
