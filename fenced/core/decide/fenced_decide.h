/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who fences a victim, when, and why not earlier. fdom_decide() is a pure function of the facts below, and the only place that
 * turns a delay into a time. doc/fencing.md has the rules in prose.
 */
#ifndef FENCED_DECIDE_H
#define FENCED_DECIDE_H

#include "clu_core.h"

#define FDOM_RETRY_FIRST_MS 1000
#define FDOM_RETRY_MAX_MS 30000
#define FDOM_SWITCH_BOOT_MS 60000 /* a switch that got its power with this node forwards by then */

/* Settings of cluster.conf. A delay of -1 never ends. */
struct fdom_timing {
	int64_t post_join_s, post_fail_s;
	int64_t boot_wait_s;
	uint32_t agent_timeout_s;
};

/* The delay that a victim is in. A new one replaces it. */
struct fdom_delay {
	enum fdom_delay_kind {
		FDOM_DELAY_NONE,
		FDOM_DELAY_JOIN,
		FDOM_DELAY_FAIL,
		FDOM_DELAY_RETRY,
	} kind;
	uint64_t since_ms;
};

/* Both nodes of a pair have quorum when they do not hear each other. */
struct fdom_race {
	enum fdom_race_kind {
		FDOM_RACE_NONE,
		FDOM_RACE_SPLIT, /* the victim was a member, and may be fencing this node */
		FDOM_RACE_BOOT, /* this node has not met the victim, which may be serving */
	} kind;
	uint64_t since_ms;
	unsigned order; /* 0 is first; below FDOM_ORDERS */
	bool by_file; /* the order comes from delay attributes, which the agents apply */
	bool stalled; /* this node has stood still for long enough to have caused the split */
	bool unplugged; /* this node had lost its uplink (fenced_uplink.h) */
	bool yielded; /* this node has granted the peer's claim to the first turn (fenced_paths.c) */
	bool unopposed; /* the peer has granted this node's claim, or is dead by evidence */
	uint64_t lead_ms; /* 0: the nodes take no turns */
	uint64_t agent_delays_ms; /* the sum of the delay attributes, of the node that has more */
};

#define FDOM_ORDERS 4

/* What the probes have found out about the peer since the last attempt. */
struct fdom_peer_signs {
	uint64_t since_ms;
	bool reachable; /* one of its fence methods answers ... */
	uint64_t reachable_ms; /* ... and has done so in every probe since then */
	uint64_t answered_ms; /* the end of the first of those probes */
	bool off; /* says a method that has reported the running peer as on */
	bool deserted; /* it is silent even in the network of the fence devices */
	bool may_miss_us; /* it may take this node for deserted */
	bool fences; /* it has said that it is fencing this node */
	uint64_t inquired_ms; /* its device first answered while the token was away; 0: it has not */
	uint64_t back_ms; /* since then it is back, knows that it is a victim, and runs no fence agent; 0: it is not */
	enum fdom_addresses {
		FDOM_ADDRESSES_UNKNOWN,
		FDOM_ADDRESSES_ANSWER,
		FDOM_ADDRESSES_SILENT,
	} addresses;
};

enum fdom_stage {
	FDOM_STAGE_ATTEMPT, /* no attempt is under way */
	FDOM_STAGE_METHOD, /* the next agent is the first of a method */
	FDOM_STAGE_DEVICE, /* a method has begun */
};

struct fdom_facts {
	uint64_t now_ms, wall_ms;
	struct fdom_timing timing;
	/* The domain. */
	uint32_t master;
	bool quorum; /* in the present ring */
	bool configured;
	bool other_fencer; /* a former master may still run agents */
	/* This node. */
	uint64_t hung_until_ms; /* its news of quorum may be outdated until then */
	enum clu_fitness fitness;
	/* The victim. */
	enum fdom_stage stage;
	uint32_t attempts;
	struct fdom_delay delay;
	bool passes_on; /* the master has failed, and another member is to try */
	uint64_t history_until_ms; /* it is back, and may still report that it was restarted */
	uint64_t stopping_until_ms; /* it is back, and stops its services */
	uint64_t outage_until_ms; /* it was lost in an outage of the network */
	uint64_t expelled_until_ms; /* a kill request may be on its way to it */
	struct fdom_race race;
	struct fdom_peer_signs peer;
};

enum fdom_wait {
	FDOM_WAIT_NONE,
	/* These pause an attempt that is under way. */
	FDOM_WAIT_MASTER,
	FDOM_WAIT_QUORUM,
	FDOM_WAIT_CONFIG,
	FDOM_WAIT_HUNG,
	FDOM_WAIT_TURN,
	/* These end it. */
	FDOM_WAIT_OTHER_FENCER,
	FDOM_WAIT_HISTORY,
	FDOM_WAIT_EXPULSION,
	FDOM_WAIT_DELAY,
	FDOM_WAIT_NEXT_MEMBER,
	FDOM_WAIT_DEVICES,
	FDOM_WAIT_BOOT,
	FDOM_WAIT_ADDRESSES,
	FDOM_WAIT_SWITCH,
	FDOM_WAIT_STOP,
	FDOM_WAIT_OUTAGE,
};

struct fdom_verdict {
	uint32_t by; /* 0: nobody */
	uint64_t at_ms; /* not before; CLU_NEVER: time alone does not end the wait */
	enum fdom_wait wait; /* FDOM_WAIT_NONE: the next agent starts now */
	uint64_t own_turn_ms; /* an operator skips every other wait, but not the one for this time */
	bool probe_devices, probe_addresses; /* their answers may change the verdict */
	bool leave_off; /* the victim is not switched on again */
};

struct fdom_verdict fdom_decide(const struct fdom_facts *f);

/* Does the wait keep an attempt that has begun, to go on with it later? */
bool fdom_wait_pauses(enum fdom_wait wait);
/* When post_join_delay or post_fail_delay ends; 0 for any other kind of delay. */
uint64_t fdom_delay_end(const struct fdom_timing *t, struct fdom_delay delay);
uint64_t fdom_retry_pause(uint32_t attempts);
/* The number of the first turn in which this node may fence its peer; below FDOM_TURNS. */
unsigned fdom_first_turn(const struct fdom_race *r, enum clu_fitness fitness);
#define FDOM_TURNS (3 * FDOM_ORDERS)

#endif
