/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fenced_life.h"

#define IN(state) (1u << FDOM_V_##state)

/* The diagram in doc/fencing.md is made from these rows by tests/cli/test_layout.py. */
static const struct {
	unsigned from;
	enum fdom_vstate to;
} life[FDOM_NLIFE_EVENTS] = {
	[FDOM_E_ADD] = { IN(NONE), FDOM_V_WAITING },
	[FDOM_E_START] = { IN(WAITING) | IN(FAILED), FDOM_V_FENCING },
	[FDOM_E_FAIL] = { IN(FENCING), FDOM_V_FAILED },
	[FDOM_E_ABORT] = { IN(FENCING), FDOM_V_WAITING },
	[FDOM_E_FENCER_LOST] = { IN(FENCING), FDOM_V_WAITING },
	[FDOM_E_FENCED] = { IN(WAITING) | IN(FENCING) | IN(FAILED), FDOM_V_NONE },
	[FDOM_E_RETURN] = { IN(WAITING) | IN(FENCING) | IN(FAILED), FDOM_V_NONE },
};

const char *const fdom_vstate_names[FDOM_NVSTATES] = {
	[FDOM_V_NONE] = "none",
	[FDOM_V_WAITING] = "waiting",
	[FDOM_V_FENCING] = "fencing",
	[FDOM_V_FAILED] = "failed",
};

bool fdom_life_next(enum fdom_vstate state, enum fdom_life_event event, enum fdom_vstate *ret)
{
	*ret = life[event].to;
	return life[event].from & 1u << state;
}
