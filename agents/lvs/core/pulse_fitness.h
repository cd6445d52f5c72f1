/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How well a router can serve, and which of two is the fitter one. Pure. */
#ifndef PULSE_FITNESS_H
#define PULSE_FITNESS_H

#include "lvs_conf.h"

/*
 * DEGRADED: the private link is down, or the router is isolated.
 * The link also goes down when the partner at the other end of a cable loses its power.
 */
enum pulse_health { PULSE_UNABLE,
	PULSE_DEGRADED,
	PULSE_HEALTHY,
	PULSE_NHEALTHS };

#define PULSE_PLAN_NO_SERVERS (1u << 31) /* in a plan: no real server is asked */

/* What answers a router's ARP requests and neighbour solicitations. */
struct pulse_reach {
	uint32_t plan; /* hash of what is asked and counted. 0: nothing is known */
	uint8_t lost_networks; /* public networks on which nothing answers */
	uint8_t servers; /* real servers that answer */
	uint8_t failed_tracks; /* with fitness_program */
};

/* What a router finds out about its networks. */
struct pulse_findings {
	char no_link[LVS_DEV_MAX]; /* a device of a floating address that is missing or has no carrier; "" = none */
	bool isolated; /* the partner's silence is this router's own fault, and it cannot serve all clients */
	bool connected; /* a host on the heartbeat's network has answered in the last round */
	bool has_other_clients; /* another public network than that of the heartbeat works */
	bool program_fails; /* fitness_program is among the failed tracks */
	bool required_fails;
	bool tracks_pending; /* a track has no verdict yet, or the partner cannot compare its failure yet */
	char track_fault[128]; /* which tracks fail */
	struct pulse_reach reach;
};

/* What routers that miss each other's heartbeats send on their other public networks. */
enum pulse_beacon {
	PULSE_BEACON_CLAIM, /* a probe for a floating address: the sender can serve all clients */
	PULSE_BEACON_HOLD, /* its announcement: the sender serves those that it reaches */
	PULSE_NBEACONS
};

/* What a heartbeat tells. */
struct pulse_fitness {
	enum pulse_health health;
	struct pulse_reach reach;
	bool was_cut_off; /* now or within the last deadtime */
};

/* Completes the findings of a round of the survey. */
void pulse_findings_add_tracks(struct pulse_findings *f, const struct clu_tracks *all);
/* Above 0: a is fitter than b. 0: neither is. */
int pulse_fitness_compare(const struct pulse_fitness *a, const struct pulse_fitness *b);
/* The same for two routers that both serve: of equally fit ones, the one that clients have reached all along stays. */
int pulse_fitness_compare_active(const struct pulse_fitness *a, const struct pulse_fitness *b);
bool pulse_fitness_equal(const struct pulse_fitness *a, const struct pulse_fitness *b);

#endif
