/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_life.h"

#define IN(state) (1u << (RG_##state - RG_STOPPED))

/* The diagram in doc/rgmanager.md is made from these rows by tests/cli/test_layout.py. */
static const struct {
	unsigned from;
	enum rg_state to;
} life[RG_NLIFE_EVENTS] = {
	[RG_E_START] = { IN(STOPPED) | IN(RECOVERING), RG_STARTING },
	[RG_E_START_DONE] = { IN(STARTING), RG_STARTED },
	[RG_E_START_FAILED] = { IN(STARTING), RG_RECOVERABLE },
	[RG_E_CHECK_FAILED] = { IN(STARTED), RG_RECOVERABLE },
	[RG_E_TASK] = { IN(STARTED), RG_STARTED },
	[RG_E_MIGRATED] = { IN(STARTED), RG_STARTED },
	[RG_E_STOP] = { IN(STARTING) | IN(STARTED) | IN(STOPPING) | IN(RECOVERABLE), RG_STOPPING },
	[RG_E_STOP_AGAIN] = { IN(DISABLED) | IN(FAILED), RG_STOPPING },
	[RG_E_STOP_ELSEWHERE] = { IN(STOPPING) | IN(RECOVERABLE) | IN(RECOVERING), RG_STOPPING },
	[RG_E_STOP_DONE] = { IN(STOPPING) | IN(RECOVERABLE) | IN(RECOVERING), RG_STOPPED },
	[RG_E_STOP_FAILED] = { IN(STOPPING) | IN(RECOVERABLE), RG_FAILED },
	[RG_E_CLEANED_UP] = { IN(RECOVERABLE), RG_RECOVERING },
	[RG_E_OWNER_LOST] = { IN(STARTING) | IN(STARTED) | IN(STOPPING) | IN(RECOVERABLE), RG_RECOVERING },
	[RG_E_HOLD] = { IN(STOPPED) | IN(RECOVERING), RG_STOPPED },
	[RG_E_DISABLE] = { IN(STOPPED) | IN(STOPPING) | IN(RECOVERABLE) | IN(RECOVERING), RG_DISABLED },
	[RG_E_ENABLE] = { IN(DISABLED), RG_STOPPED },
	[RG_E_RESET] = { IN(STOPPING) | IN(RECOVERABLE) | IN(RECOVERING) | IN(DISABLED) | IN(FAILED), RG_STOPPED },
	[RG_E_FOUND] = { IN(STOPPED) | IN(STARTED) | IN(RECOVERABLE) | IN(RECOVERING) | IN(DISABLED), RG_STARTED },
	[RG_E_MAY_BE_ACTIVE] = { IN(STOPPED) | IN(RECOVERABLE) | IN(RECOVERING) | IN(DISABLED) | IN(FAILED), RG_FAILED },
};

bool rg_life_next(enum rg_state state, enum rg_life_event event, enum rg_state *ret)
{
	*ret = life[event].to;
	return life[event].from & 1u << (state - RG_STOPPED);
}

bool rg_state_active(enum rg_state s)
{
	return s == RG_STARTING || s == RG_STARTED || s == RG_STOPPING || s == RG_RECOVERABLE;
}

const char *rg_state_name(uint32_t state)
{
	static const char *const names[] = { "stopped", "starting", "started", "stopping", "failed", "uninitialized", "checking",
		"recoverable", "recovering", "disabled", "migrating" };

	return state >= RG_STOPPED && state <= RG_MIGRATING ? names[state - RG_STOPPED] : "unknown";
}
