/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ledger: which resource may be active on which node, for which service, and how that is known. A start, a migration and an
 * adoption acquire entries. Only a proven stop, a fencing or force releases them. rg_ledger_bars() is S1 on this table.
 *
 * The entries of one service on one node change together, so they are stored as one holding. It stands for all resources of
 * the definition in force. When an update takes a resource out of that definition, its entry stays behind by itself, as a claim.
 *
 * What an operator starts has no holding. Where that must be known, a node gets a second entry, a sighting (rg_sighting.c).
 */
#ifndef RG_LEDGER_H
#define RG_LEDGER_H

#include "rg_identity.h"

/* The numbers are in snapshots. */
enum rg_certainty {
	RG_NO_ENTRY,
	/* These hold the resource. */
	RG_OWNED, /* it was started or adopted there */
	RG_UNCERTAIN, /* its node was lost, or has left without reporting the stop */
	RG_UNSTOPPED, /* its stop has failed */
	RG_RECORDED, /* a state file says that it was left running */
	RG_CLAIMED, /* the service's definition no longer has it */
	/* These are released, and stay for the operator. */
	RG_CLEARED, /* it is down, but the failed service still needs its disable */
	RG_WAIVED, /* it was released by force */
	/* Sightings. */
	RG_UNCHECKED, /* it may have been started there by hand, and the node is to look */
	RG_SEEN, /* it runs there with all its resources */
	RG_SEEN_IN_PART, /* on its owner: a part runs, or a check has timed out */
	RG_NCERTAINTIES
};

enum rg_ledger_event {
	RG_L_ACQUIRE,
	RG_L_NODE_LOST,
	RG_L_STOP_FAILED,
	RG_L_RECORD,
	RG_L_DOWN, /* by a stop or a fencing */
	RG_L_ELSEWHERE, /* a migration has ended with the guest on the other node */
	RG_L_ATTENDED, /* the service no longer waits for this node */
	RG_L_FORCE,
	RG_NLEDGER_EVENTS
};

/* Sets of certainties. */
#define RG_HOLDS (1u << RG_OWNED | 1u << RG_UNCERTAIN | 1u << RG_UNSTOPPED | 1u << RG_RECORDED)
#define RG_UNATTENDED (1u << RG_UNSTOPPED | 1u << RG_RECORDED | 1u << RG_CLEARED) /* the service waits for these nodes */
#define RG_UNPROVEN (1u << RG_UNCERTAIN | 1u << RG_UNSTOPPED | 1u << RG_WAIVED) /* the tools warn of these */
#define RG_SIGHTINGS (1u << RG_UNCHECKED | 1u << RG_SEEN | 1u << RG_SEEN_IN_PART)

struct rg_entry {
	char identity[RG_IDENTITY_MAX];
	char svc[RG_NAME_MAX];
	uint32_t nodeid;
	uint32_t stem_hash; /* of a claim: clu_res_stem_hash() of its identity */
	enum rg_certainty certainty;
	uint64_t since; /* of a claim: the version of cluster.conf at which it was made */
};

struct rg_entries {
	struct rg_entry *list;
	unsigned n;
};

#define RG_MAX_HOLDINGS (2 * CLU_MAX_NODES) /* a holding and a sighting for each node */

struct rg_holdings {
	unsigned n;
	uint32_t nodeid[RG_MAX_HOLDINGS], certainty[RG_MAX_HOLDINGS];
};

struct rg_svc;
struct rg_ids;

void rg_ledger_apply(struct rg_svc *s, uint32_t nodeid, enum rg_ledger_event event); /* nodeid 0 changes nothing */
void rg_ledger_sight(struct rg_svc *s, uint32_t nodeid, enum rg_certainty sighting); /* RG_NO_ENTRY: nothing runs there */
void rg_ledger_forget(struct rg_svc *s, uint32_t nodeid, unsigned sightings); /* nodeid 0: on all nodes */
bool rg_ledger_has(const struct rg_svc *s, uint32_t nodeid, unsigned set);
uint32_t rg_ledger_first(const struct rg_svc *s, unsigned set, uint32_t except); /* a node; 0: none */
struct rg_ids rg_ledger_nodes(const struct rg_svc *s, unsigned set); /* unattended ones in the order in which they became so */
struct rg_entry rg_ledger_entry(const struct rg_svc *s, uint32_t nodeid, const char *identity);
const char *rg_certainty_name(enum rg_certainty certainty);

const struct rg_entry *rg_claims_find(const struct rg_entries *claims, const char *identity, const char *svc, uint32_t nodeid);
unsigned rg_claims_on(const struct rg_entries *claims, uint32_t nodeid);
/* A claim that exists stays as it is. 0 or -ENOMEM. */
int rg_claims_add(struct rg_entries *claims, const char *identity, const char *svc, uint32_t nodeid, uint64_t since);
void rg_claims_release(struct rg_entries *claims, const char *svc, uint32_t nodeid); /* NULL and 0 stand for all */

#endif
