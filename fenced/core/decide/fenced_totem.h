/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the core learns of corosync's membership protocol, and what it asks of it (doc/corosync.md 16). */
#ifndef FENCED_TOTEM_H
#define FENCED_TOTEM_H

#include "clu_core.h"

#define FDOM_EARLY_TOKEN_MS 1000 /* a shorter token leaves no safe moment to force a ring */
#define FDOM_EXTEND_MS 500 /* the least that FDOM_TOTEM_EXTEND lasts */

/* Why a node is known to be dead. The numbers are sent between nodes. */
enum fdom_cause {
	FDOM_CAUSE_NONE,
	FDOM_CAUSE_OFF,
	FDOM_CAUSE_COROSYNC,
	FDOM_CAUSE_DUMP,
	FDOM_CAUSE_BOOT,
	FDOM_NCAUSES
};

struct fdom_totem_times {
	uint32_t token_ms, consensus_ms, hold_ms, join_ms;
};

/* The token has been away for longer than an idle ring holds it. */
struct fdom_overdue {
	uint64_t token_at_ms; /* it was here then, or a little later */
	struct fdom_totem_times times;
};

struct fdom_totem_order {
	uint64_t id;
	enum fdom_totem_verb {
		FDOM_TOTEM_LOOK,
		FDOM_TOTEM_EXTEND, /* also add the token's time to the consensus time, until the next ring has formed */
		FDOM_TOTEM_GATHER, /* end the wait for the token, if `epoch` and `joins` are unchanged */
		FDOM_TOTEM_EXCLUDE, /* end the wait for consensus, if `epoch` is unchanged */
	} verb;
	bool wants_peers;
	uint64_t epoch, joins;
	uint64_t until_ms; /* the order is void after that */
};

struct fdom_totem {
	uint64_t id; /* of the order */
	bool done; /* false: it was void, its condition did not hold, or corosync cannot do it */
	uint64_t at_ms;
	uint64_t epoch; /* grows whenever corosync begins to gather or to commit */
	uint64_t joins; /* sent; grows only while corosync gathers */
	uint64_t tokens; /* received */
	unsigned n_peers; /* the other members of the ring */
	struct fdom_totem_peer {
		uint32_t nodeid;
		uint64_t packets; /* received from it on all links */
		uint64_t messages; /* the same without knet's pings */
	} peers[CLU_MAX_NODES];
};

#endif
