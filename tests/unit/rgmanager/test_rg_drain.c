/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drained nodes: what moves away, what stays, who refuses, and what outlives the daemons. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

static int drain(struct world *w, unsigned by, unsigned node)
{
	return w_result(w, w_op(w, by, "drain", "", node));
}

static int undrain(struct world *w, unsigned by, unsigned node)
{
	return w_result(w, w_op(w, by, "undrain", "", node));
}

static void services_leave_and_come_back(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	assert_int_equal(drain(w, 3, 1), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_string_equal(w_svc(w, 1, WEB)->local->moves[w_svc(w, 1, WEB)->local->n_moves - 4].why, "n1 is drained");
	/* None comes: not by an operator's wish, not when the only other node is lost. */
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 1)), RG_ERELO);
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_ESUCCESS);
	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 1)), RG_ENODE);
	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 0)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_int_equal(drain(w, 3, 3), RG_ESUCCESS);
	w_crash(w, 2);
	w_fenced(w, 2, "agent");
	w_expect(w, WEB, RG_STOPPED, 0);
	assert_non_null(strstr(w_told(w, 3, WEB)->wait, "n1 is drained"));
	assert_int_equal(undrain(w, 1, 3), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 3);
	/* The better place is one again. */
	assert_int_equal(undrain(w, 1, 1), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void what_no_other_node_may_run_stays(void **state)
{
	struct world *w = w_new(ONE("domain=\"only2\""));

	w_boot_all(w, 3);
	w_log_reset(w);
	assert_int_equal(drain(w, 1, 2), RG_ESUCCESS);
	w_time(w, 60000);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_false(w_logged(w, " stop "));
	assert_non_null(strstr(w_told(w, 1, WEB)->wait, "a node to move to, since n2 is drained (n1 is not in its restricted"));
	assert_string_equal(w_told(w, 1, WEB)->remedy, "clusvcadm --undrain n2");
	/* It would not start again. */
	assert_int_equal(w_result(w, w_op(w, 1, "restart", WEB, 0)), RG_EDOMAIN);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 0)), RG_ERELO);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_frozen_service_stays(void **state)
{
	struct world *w = w_frozen(3);

	assert_int_equal(drain(w, 2, 1), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 1);
	assert_int_equal(w_result(w, w_op(w, 2, "unfreeze", WEB, 0)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

/* All were down, and the first one that is back has not seen the last change. */
static void it_outlives_all_daemons(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	assert_int_equal(drain(w, 1, 3), RG_ESUCCESS);
	assert_int_equal(drain(w, 1, 1), RG_ESUCCESS);
	w_ends(w, 3);
	assert_true(w_noted(w, 3, "drains 2\ndrained 1\ndrained 3\nend 3\n"));
	assert_int_equal(undrain(w, 1, 3), RG_ESUCCESS);
	w_ends(w, 2);
	w_ends(w, 1);
	w_log_reset(w);
	w_boot(w, 3);
	w_boot(w, 1);
	w_quorum(w, 3, true);
	w_quorum(w, 1, true);
	w_run(w);
	w_expect(w, WEB, RG_STARTED, 3);
	assert_false(w_logged(w, "n1 start"));
	assert_true(w_noted(w, 3, "drains 3\ndrained 1\nend 2\n"));
	w_free(w);
}

/* A guest is not ended for it, as long as it can migrate; nor when a better node comes back. */
static void guests_migrate(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS "<vm name=\"g\" domain=\"d\"/>" TAIL);

	w_boot_all(w, 3);
	w_log_reset(w);
	assert_int_equal(drain(w, 3, 1), RG_ESUCCESS);
	w_expect(w, "vm:g", RG_STARTED, 2);
	assert_int_equal(undrain(w, 3, 1), RG_ESUCCESS);
	w_expect(w, "vm:g", RG_STARTED, 1);
	assert_true(w_logged(w, "n1 migrate vm:g") && w_logged(w, "n2 migrate vm:g"));
	assert_false(w_logged(w, " stop "));
	/* One that does not is stopped only where it must leave. */
	w_fail(w, "1 migrate vm:g");
	w_fail(w, "2 migrate vm:g");
	assert_int_equal(drain(w, 3, 1), RG_ESUCCESS);
	w_expect(w, "vm:g", RG_STARTED, 2);
	assert_true(w_logged(w, "n1 stop vm:g"));
	assert_int_equal(undrain(w, 3, 1), RG_ESUCCESS);
	w_expect(w, "vm:g", RG_STARTED, 2);
	assert_false(w_logged(w, "n2 stop vm:g"));
	w_free(w);
}

static void a_better_node_comes_during_a_migration(void **state)
{
	struct world *w = w_new(HEAD("1") DOMAINS "<vm name=\"g\" domain=\"d\"/>" TAIL);

	w_boot_all(w, 3);
	assert_int_equal(drain(w, 3, 2), RG_ESUCCESS);
	assert_int_equal(drain(w, 3, 1), RG_ESUCCESS);
	w->hold_children = true;
	assert_int_equal(undrain(w, 3, 2), RG_ESUCCESS);
	assert_int_equal(undrain(w, 3, 1), RG_ESUCCESS);
	w_expect(w, "vm:g", RG_STARTED, 3);
	w->hold_children = false;
	w_run(w);
	w_expect(w, "vm:g", RG_STARTED, 1);
	w_free(w);
}

static void a_node_that_is_down_can_be_drained(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	assert_int_equal(drain(w, 2, 1), RG_ESUCCESS);
	w_up(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_int_equal(drain(w, 2, 4), RG_ENODE);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(services_leave_and_come_back),
		cmocka_unit_test(what_no_other_node_may_run_stays),
		cmocka_unit_test(a_frozen_service_stays),
		cmocka_unit_test(it_outlives_all_daemons),
		cmocka_unit_test(a_node_that_is_down_can_be_drained),
		cmocka_unit_test(guests_migrate),
		cmocka_unit_test(a_better_node_comes_during_a_migration),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
