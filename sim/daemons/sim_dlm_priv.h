/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What sim_dlm.c and sim_dlm_programs.c share. */
#ifndef SIM_DLM_PRIV_H
#define SIM_DLM_PRIV_H

#include "sim_dlm.h"

#define MS 1000u
#define LEFT_BEHIND 16 /* locks of programs that have died, on one node */

struct place {
	struct sim_dlm_program program[SIM_DLM_PROGRAMS];
	struct sim_dlm_lock orphan[LEFT_BEHIND];
	uint64_t last_us; /* what goes to its dlmd keeps its order */
	uint64_t back_us; /* ... and what comes from it */
	bool used; /* its dlmd has been in the lock space */
	bool idle; /* no program has a handle or a lock in it */
	uint64_t boot; /* of the machine, when its dlmd started */
	bool off; /* the machine has failed since */
	bool stops; /* dlmd has refused a program: it is to end */
	uint64_t left; /* boot of the machine in which it has died so: no other one starts there */
};

/* What one node says to another. */
struct link {
	bool wanted, up;
	uint64_t no, last_us;
};

struct sim_dlm {
	struct place at[SIM_MAX_NODES + 1];
	struct link link[SIM_MAX_NODES + 1][SIM_MAX_NODES + 1];
	struct sim_dlm_history *history;
	uint64_t ids, values;
	bool races; /* they have begun */
};

/* sim_dlm.c: a program says something to its node's dlmd. */
void sim_dlm_say(struct sim_world *w, unsigned node, enum dlm_said what, uint64_t id, const void *data, size_t len);

/* sim_dlm_programs.c */
void sim_dlm_programs_start(struct sim_world *w, unsigned node);
/* An answer or callbacks arrive. e->id: the program; e->value: enum dlm_ask. */
void sim_dlm_fire_callbacks(struct sim_world *w, struct sim_event *e);

#endif
