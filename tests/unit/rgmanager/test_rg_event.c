/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Programs on events: who runs them, when, and that nothing waits for them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define MANUAL ONE("domain=\"d\" recovery=\"manual\"")

static void one_member_runs_them_in_order(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w->programs[0] = "/a";
	w->programs[1] = "/b";
	w_boot_all(w, 3);
	assert_true(w_logged(w, "n1 event /a node n1 up 1\n"));
	assert_true(strstr(strstr(clu_buf_text(&w->log), "event /a node n1 up"), "n1 event /b node n1 up 1\n") != NULL);
	assert_true(w_logged(w, "n1 event /a service service:web started n1\n"));
	w_log_reset(w);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 2);
	assert_true(w_logged(w, "n2 event /a node n1 down 0\n"));
	assert_true(w_logged(w, "n2 event /a service service:web recovering\n"));
	assert_true(w_logged(w, "n2 event /a node n1 down 1\n"));
	assert_true(w_logged(w, "n2 event /b service service:web started n2\n"));
	assert_false(w_logged(w, "n3 event"));
	w_log_reset(w);
	w_config(w, HEAD("2") DOMAINS "<service name=\"web\" domain=\"d\">" RES "</service>" TAIL);
	assert_true(w_logged(w, "n2 event /a config 2\n"));
	w_free(w);
}

/* A service on its way between two nodes is told of when it has arrived; and who asked for it. */
static void an_operators_wish_can_be_told_from_a_failure(void **state)
{
	struct world *w = w_new(MANUAL);

	w->programs[0] = "/a";
	w_boot_all(w, 3);
	w_log_reset(w);
	assert_int_equal(w_result(w, w_op(w, 3, "relocate", WEB, 2)), RG_ESUCCESS);
	assert_false(w_logged(w, "event /a service service:web stopped"));
	assert_true(w_logged(w, "n1 event /a service service:web started n2 relocate\n"));
	assert_int_equal(w_result(w, w_op(w, 3, "disable", WEB, 2)), RG_ESUCCESS);
	assert_true(w_logged(w, "n1 event /a service service:web disabled disable\n"));
	assert_int_equal(w_result(w, w_op(w, 3, "enable", WEB, 3)), RG_ESUCCESS);
	w_crash(w, 3);
	w_fenced(w, 3, "agent");
	w_expect(w, WEB, RG_DISABLED, 0);
	assert_true(w_logged(w, "n1 event /a service service:web disabled\n"));
	w_free(w);
}

/* A program that hangs holds up the next ones, and nothing else; what waits for it is bounded. */
static void nothing_waits_for_a_program(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	assert_int_equal(w_result(w, w_op(w, 2, "relocate", WEB, 2)), RG_ESUCCESS);
	w->programs[0] = "/a";
	w->hold_nodes = 1u << 1;
	for (unsigned i = 0; i < RG_MAX_EVENTS / 2 + 10; i++) {
		assert_int_equal(w_result(w, w_op(w, 2, "disable", WEB, 0)), RG_ESUCCESS);
		assert_int_equal(w_result(w, w_op(w, 2, "enable", WEB, 2)), RG_ESUCCESS);
	}
	assert_int_equal(w->n_child, 1);
	assert_int_equal(w->core[1]->events.n, RG_MAX_EVENTS);
	w_log_reset(w);
	w->hold_nodes = 0;
	w_run(w);
	assert_int_equal(w->core[1]->events.n, 0);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_member_runs_them_in_order),
		cmocka_unit_test(an_operators_wish_can_be_told_from_a_failure),
		cmocka_unit_test(nothing_waits_for_a_program),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
