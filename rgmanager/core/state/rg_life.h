/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The life of a service: its states, and the events that change them. rg_life.c has the table. */
#ifndef RG_LIFE_H
#define RG_LIFE_H

#include <stdbool.h>
#include <stdint.h>

/* Service states by their historical numbers. */
enum rg_state {
	RG_STOPPED = 110,
	RG_STARTING,
	RG_STARTED,
	RG_STOPPING,
	RG_FAILED,
	RG_UNINITIALIZED,
	RG_CHECKING,
	RG_RECOVERABLE,
	RG_RECOVERING,
	RG_DISABLED,
	RG_MIGRATING
};

#define RG_FLAG_FROZEN 1u
#define RG_FLAG_PARTIAL 2u

enum rg_life_event {
	RG_E_START, /* placement has chosen a node */
	RG_E_START_DONE,
	RG_E_START_FAILED,
	RG_E_CHECK_FAILED,
	RG_E_TASK, /* the owner is to migrate the service, or to start its disabled parts */
	RG_E_MIGRATED,
	RG_E_STOP,
	RG_E_STOP_AGAIN, /* an operator disables a service that is disabled or failed */
	RG_E_STOP_ELSEWHERE, /* a guest may be on another node than the one that stopped it */
	RG_E_STOP_DONE,
	RG_E_STOP_FAILED,
	RG_E_CLEANED_UP, /* the stop after a failure has ended, and a start follows */
	RG_E_OWNER_LOST,
	RG_E_HOLD, /* no node fits, a dependency is missing, or an operator stops a service that waits */
	RG_E_DISABLE,
	RG_E_ENABLE,
	RG_E_RESET, /* the service is treated as at the start of the cluster */
	RG_E_FOUND, /* a check or a state file says that the service runs on a node */
	RG_E_MAY_BE_ACTIVE, /* the service could not be stopped on a node that does not own it */
	RG_NLIFE_EVENTS
};

/* The state that the event leads to. false: the table does not allow the event in this state. */
bool rg_life_next(enum rg_state state, enum rg_life_event event, enum rg_state *ret);

bool rg_state_active(enum rg_state s); /* starting, started, stopping, recoverable */
const char *rg_state_name(uint32_t state); /* "started", or "unknown" */

#endif
