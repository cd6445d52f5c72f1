/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the tests of lvsd's core share. */
#ifndef LVS_WORLD_H
#define LVS_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_core.h"
#include "lvs_parse.h"

/* A world around one core: a clock, what was asked for, and a director that does as it is told. */
struct world {
	struct lvs_core *core;
	struct clu_out *notes;
	struct lvs_actions actions;
	uint64_t now;
	int refuse; /* the director fails with this */
	unsigned applied;
};

#define TWO(a, b, more)                                                                                          \
	"network = nat\nvirtual web {\n active = 1\n address = 10.0.0.10 eth0:1\n port = 80\n scheduler = wrr\n" \
	" timeout = 10\n reentry = 30\n" more "\n"                                                               \
	" server a {\n address = 10.1.0.1\n active = 1\n weight = " a "\n }\n"                                   \
	" server b {\n address = 10.1.0.2\n active = 1\n weight = " b "\n }\n}\n"

#define ONE(last, more)                                                                                             \
	"drain_timeout = 60\nvirtual web {\n active = 1\n address = 10.0.0.10 eth0:1\n scheduler = wrr\n" more "\n" \
	" server s {\n address = 10.1.0." last "\n active = 1\n }\n}\n"

#define T(f) cmocka_unit_test_setup_teardown(f, lw_setup, lw_teardown)

struct lvs_conf *lw_conf_of(const char *text);
void lw_step(struct world *w, struct lvs_event ev);
void lw_configure(struct world *w, const char *text);
/* Ends the newest check of this server that was started, if one was. */
void lw_check_ends(struct world *w, const char *rip, bool ok);
/* Lets the interval pass and the due checks begin. */
void lw_next_round(struct world *w);
/* Weight in the kernel's table; -1 = not there. */
int lw_weight(const struct world *w, const char *rip);
unsigned lw_count(const struct world *w, enum lvs_action_type type);
int lw_setup(void **state);
int lw_teardown(void **state);
/* The kernel lists what was applied, with these connections at every destination. */
void lw_kernel_says(struct world *w, struct lvs_counts counts);

#endif
