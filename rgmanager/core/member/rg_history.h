/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What became of each service, and how long it was up. Nothing is decided by it. */
#ifndef RG_HISTORY_H
#define RG_HISTORY_H

#include "clu_buf.h"
#include "rg_uptime.h"

/*
 * A change of a service's state, kept for whoever asks why it is where it is. The time of day is for people; how long a
 * stage took is told from this node's own clock, which nobody sets.
 */
struct rg_move {
	uint64_t when_us;
	int64_t when_ms;
	uint32_t marked_ms; /* so much later + 1 the lost node was known to be off, or the service answered; 0: not yet */
	uint32_t silent_ms; /* of a loss: so long before it the node gave its last sign of life */
	enum rg_state from, to;
	uint32_t from_node, node; /* where it was and is active; 0 = nowhere */
	bool goes_on; /* stopped in order to be started again */
	char why[RG_WHY_MAX];
};

#define RG_MAX_MOVES 12
#define RG_MAX_TOLD_MOVES 512 /* of all services, for a member that joins */

struct rg;

bool rg_move_is_loss(const struct rg_move *m); /* its owner was lost, and nobody had stopped it */
bool rg_move_is_wish(const struct rg_move *m); /* asked to migrate; the end of that is a move of its own */
bool rg_move_is_rest(const struct rg_move *m); /* it ends a trip */
void rg_move_note(struct rg *rg, struct rg_svc *s, enum rg_state from, uint32_t from_node);
/* Signs of life: a node's messages, and corosync's last token before fenced calls it silent. */
void rg_heard_from(struct rg *rg, const struct rg_node *n);
void rg_note_silence(struct rg *rg);
void rg_move_stages(const struct rg_svc *s, struct clu_buf *ret); /* of the start that has just ended, for the log */
void rg_move_settled(struct rg *rg, uint32_t nodeid); /* nothing runs any more on that lost node */
/* The first check of a service went well: the next word of this node (rg_alive.c) tells it. */
void rg_answered(struct rg *rg, struct rg_svc *s);
void rg_answered_here(struct rg *rg, struct clu_buf *ret); /* appends to an RgMessage */
void rg_apply_answered(struct rg *rg, uint32_t from, const Hawser__RgMessage *m);

/* The newest RG_MAX_TOLD_MOVES of all services. */
struct rg_told_moves {
	int64_t since_ms;
	unsigned n; /* so many have been packed */
};

struct rg_told_moves rg_moves_to_tell(const struct rg *rg);
/* Appends the service's moves and times, as fields of an RgServiceState. */
void rg_record_pack(const struct rg *rg, const struct rg_svc *s, struct rg_told_moves *told, struct clu_buf *ret);
void rg_moves_load(struct rg *rg, struct rg_svc *s, const Hawser__RgServiceState *o);
/* Moves that were saved age_ms ago go before the later ones of the present list. */
void rg_moves_restore(struct rg *rg, struct rg_svc *s, const Hawser__RgServiceState *o, uint64_t age_ms);

#endif
