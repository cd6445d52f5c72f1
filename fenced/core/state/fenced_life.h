/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The life of a victim: its states, and the events that change them. fenced_life.c has the table. */
#ifndef FENCED_LIFE_H
#define FENCED_LIFE_H

#include <stdbool.h>

enum fdom_vstate {
	FDOM_V_NONE,
	FDOM_V_WAITING,
	FDOM_V_FENCING,
	FDOM_V_FAILED,
	FDOM_NVSTATES
};

enum fdom_life_event {
	FDOM_E_ADD, /* for one of enum fdom_reason */
	FDOM_E_START, /* the master begins an attempt */
	FDOM_E_FAIL,
	FDOM_E_ABORT, /* the master has stopped its attempt, which does not count */
	FDOM_E_FENCER_LOST,
	FDOM_E_FENCED, /* by an agent, a watchdog or fence_node, or an operator has confirmed it */
	FDOM_E_RETURN, /* the node is back after a restart or a verified stop */
	FDOM_NLIFE_EVENTS
};

extern const char *const fdom_vstate_names[FDOM_NVSTATES];

/* The state that the event leads to. false: the table does not allow the event in this state. */
bool fdom_life_next(enum fdom_vstate state, enum fdom_life_event event, enum fdom_vstate *ret);

#endif
