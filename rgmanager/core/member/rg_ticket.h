/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands that were given on this node, until their clients have the result. */
#ifndef RG_TICKET_H
#define RG_TICKET_H

#include "rg_cluster.h"

#define RG_MAX_TICKETS 256
#define RG_KEEP_MS 10000u /* at its end: how long an rgmanager waits for the others' disks */

struct rg;

struct rg_ticket {
	uint64_t ticket, client; /* client: waits for an answer right now, 0 = none */
	uint64_t deadline_ms, wait_until_ms;
	char svc[RG_NAME_MAX];
	enum rg_verb held; /* the command is not sent yet: the members check first; RG_V_NONE: it is ... */
	uint64_t held_until_ms;
	uint32_t target; /* ... and its arguments */
	bool force;
	bool done;
	bool decides; /* the operation changes the record of rg_decision.c */
	bool drops; /* it ends when this node is the only one in sync (rg_election.c) */
	bool drains; /* it changes the set of drained nodes, which rg_ledger_file.c keeps */
	bool storing; /* it was carried out, and the answer waits for the state file */
	unsigned parts; /* results that are still to come, if the command is for a pool of services; else 0 */
	struct rg_ids owners; /* of these services */
	int code;
	uint32_t owner;
	char why[RG_WHY_MAX];
	char warning[RG_WHY_MAX]; /* the first error that did not end the command */
};

struct rg_ticket *rg_ticket_find(struct rg *rg, uint64_t ticket);
void rg_ticket_answer(struct rg *rg, struct rg_ticket *t, const char *why); /* to the client that waits */
void rg_ticket_finish(struct rg *rg, struct rg_ticket *t); /* with the result that it holds */
/* The ticket ends with that many results, and the first failure counts. */
void rg_ticket_split(struct rg *rg, uint64_t ticket, unsigned parts);
void rg_ticket_warn(struct rg *rg, uint64_t ticket, const char *why); /* a later success counts as a warning */
void rg_ticket_end(struct rg *rg, uint64_t ticket, int code, uint32_t owner, const char *why);
void rg_ticket_abort(struct rg *rg, struct rg_ticket *t, int code, const char *why); /* whatever results are still to come */
void rg_tickets_abort(struct rg *rg, int code, const char *why);

#endif
