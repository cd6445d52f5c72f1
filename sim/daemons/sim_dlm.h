/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The lock manager in a history: some plans have it. On each node a few programs take, convert and give up locks in one
 * lock space, by chance; now and then one dies. In a race many of them ask for one name within milliseconds, about
 * when its master forgets it. Lock managers talk over connections that break by chance and with the network, else
 * through their group.
 *
 * A program uses what it has locked until it gives it up, also when its own dlmd has died: only the end of its machine
 * ends that (sim_promise_dlm.c looks).
 */
#ifndef SIM_DLM_H
#define SIM_DLM_H

#include "dlm_core.h"
#include "sim_world.h"

#define SIM_DLM_PROGRAMS 3 /* on each node */
#define SIM_DLM_LOCKS 6 /* of each; the last two are for races */
#define SIM_DLM_NAMES 6 /* likewise */

extern const struct sim_daemon_type sim_dlm_type;

void sim_dlm_setup(struct sim_world *w);
void sim_dlm_free(struct sim_world *w);
void sim_dlm_act(struct sim_world *w, unsigned node, const struct clu_action *a);
void sim_dlm_started(struct sim_world *w, unsigned node);
void sim_dlm_ended(struct sim_world *w, unsigned node); /* dlmd has; its programs have not */
/* dlmd does not start where an earlier one has left programs with locks. */
bool sim_dlm_is_used(const struct sim_world *w, unsigned node); /* a program there may hold locks */
bool sim_dlm_may_start(const struct sim_world *w, unsigned node);
void sim_dlm_node_off(struct sim_world *w, unsigned node);
void sim_dlm_fenced(struct sim_world *w, unsigned node); /* or acknowledged, or it runs again */
void sim_dlm_at_rest(struct sim_world *w);

/* What a program has locked, as it knows it. */
struct sim_dlm_lock {
	bool used;
	uint32_t id;
	unsigned name;
	int8_t mode; /* may be used so; IV: not granted */
	int8_t asked; /* IV: no operation is under way, or it is an unlock */
	uint8_t op; /* enum dlm_request_op of what is under way; 0: nothing */
	bool cancelled, valblk, persistent;
	bool stubborn; /* given up only when it is in somebody's way */
	bool master_has_valblk; /* the master knows for certain that the lock uses the value block */
	bool in_the_way;
	bool overtaken; /* its unlock was asked for while something else was under way, which may still end before */
	uint32_t flags; /* of what is under way */
	uint64_t since_us; /* it was asked for */
	uint64_t writes; /* the value that it writes; 0: none */
};

struct sim_dlm_program {
	bool up, open, asked;
	bool leaves; /* an administrator's, who has the node leave the lock space */
	uint64_t id; /* for its dlmd */
	uint32_t base;
	struct sim_dlm_lock lock[SIM_DLM_LOCKS];
};

/* sim_promise_dlm.c: S4. What a program has been given, or is about to give up, is told before it counts. */
struct sim_dlm_history;
struct sim_dlm_history *sim_dlm_history_new(void);
void sim_promise_s4_granted(struct sim_world *w, unsigned node, unsigned program, const struct sim_dlm_lock *l);
/* An operation has ended well: l is as it was before that. */
void sim_promise_s4_read(struct sim_world *w, unsigned node, const struct sim_dlm_lock *l, const struct dlm_callback *cb);
void sim_promise_s4_quorum_first(struct sim_world *w, unsigned node, const void *callbacks, size_t len);
void sim_promise_s4_writes(struct sim_world *w, const struct sim_dlm_lock *l); /* it has asked for a write */
void sim_promise_s4_wrote(struct sim_world *w, const struct sim_dlm_lock *l); /* ... and it is done */
void sim_promise_s4_died(struct sim_world *w, const struct sim_dlm_lock *l); /* its program, or its machine */
void sim_promise_s4_unused(struct sim_world *w, unsigned name); /* perhaps nobody keeps its value */

/* As what a lock counts against others: what is about to be given up is given up. IV: as nothing. */
int sim_dlm_counts_as(const struct sim_dlm_lock *l);
/* All locks of a node, also those that programs have left behind, and of a machine that is not known to be off. */
const struct sim_dlm_lock *sim_dlm_next(const struct sim_world *w, unsigned node, unsigned *at);
struct sim_dlm_history *sim_dlm_history(const struct sim_world *w);

#endif
