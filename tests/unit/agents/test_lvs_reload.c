/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvsd's core: a new lvs.cf. */
#include "lvs_world.h"

static void test_reload_keeps_states_and_changes_weights(void **state)
{
	struct world *w = *state;
	unsigned checks;

	lw_configure(w, TWO("1", "1", ""));
	lw_check_ends(w, "10.1.0.1", true);
	lw_check_ends(w, "10.1.0.2", false);
	checks = lw_count(w, LVS_ACT_CHECK);
	lw_configure(w, TWO("5", "7", ""));
	assert_int_equal(lw_weight(w, "10.1.0.1"), 5);
	assert_int_equal(lw_weight(w, "10.1.0.2"), -1);
	assert_int_equal(lw_count(w, LVS_ACT_CHECK), checks);
	assert_int_equal(lw_count(w, LVS_ACT_CANCEL), 0);
}

static void test_reload_of_the_same_file_changes_nothing(void **state)
{
	struct world *w = *state;
	unsigned actions;

	lw_configure(w, TWO("1", "1", ""));
	actions = w->actions.n;
	lw_configure(w, TWO("1", "1", ""));
	assert_int_equal(w->actions.n, actions);
	assert_int_equal(w->applied, 1);
	/* The checks that run since before the reload still count. */
	lw_check_ends(w, "10.1.0.1", false);
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
}

static void test_new_server_of_a_reload_waits_for_its_first_success(void **state)
{
	struct world *w = *state;
	char text[1024];

	lw_configure(w, TWO("1", "1", ""));
	snprintf(text, sizeof(text), "%s", TWO("1", "1", ""));
	strcpy(strrchr(text, '}'), "server c {\n address = 10.1.0.3\n active = 1\n weight = 2\n }\n}\n");
	lw_configure(w, text);
	assert_int_equal(lw_weight(w, "10.1.0.3"), -1);
	lw_check_ends(w, "10.1.0.3", true);
	assert_int_equal(lw_weight(w, "10.1.0.3"), 1);
}

static void test_changed_check_is_cancelled_and_begun_anew(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("1", "1", ""));
	lw_configure(w, TWO("1", "1", "send = \"x\""));
	assert_int_equal(lw_count(w, LVS_ACT_CANCEL), 2);
	assert_int_equal(lw_count(w, LVS_ACT_CHECK), 4);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	/* The end of a cancelled check is no result. */
	lw_step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { 1, false, "late" } });
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
}

static void test_removed_server_leaves_and_its_check_ends(void **state)
{
	struct world *w = *state;
	char text[1024];

	lw_configure(w, TWO("1", "1", ""));
	snprintf(text, sizeof(text), "%s", TWO("1", "1", ""));
	strcpy(strstr(text, " server b"), "}\n");
	lw_configure(w, text);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 0);
	assert_int_equal(lw_count(w, LVS_ACT_CANCEL), 1);
	lw_kernel_says(w, (struct lvs_counts){ .open = 1 });
	lw_configure(w, text);
	/* A half-closed connection that still carries packets. */
	for (unsigned i = 1; i < 10; i++) {
		w->now += 1000;
		lw_kernel_says(w, (struct lvs_counts){ .closing = 1, .packets = i });
		assert_int_equal(lw_weight(w, "10.1.0.2"), 0);
	}
	lw_kernel_says(w, (struct lvs_counts){ .open = 0 });
	assert_int_equal(lw_weight(w, "10.1.0.2"), -1);
	assert_int_equal(lw_count(w, LVS_ACT_FORGET), 0);
}

static void test_old_server_serves_until_a_new_one_is_up_and_drains_within_the_limit(void **state)
{
	struct world *w = *state;

	lw_configure(w, ONE("1", "rise = 1"));
	lw_configure(w, ONE("2", "rise = 1"));
	lw_kernel_says(w, (struct lvs_counts){ .open = 0 });
	lw_check_ends(w, "10.1.0.2", false);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	w->now += 100000;
	lw_step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
	lw_check_ends(w, "10.1.0.2", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 1);
	w->now += 59000;
	lw_kernel_says(w, (struct lvs_counts){ .open = 1 });
	lw_check_ends(w, "10.1.0.2", false);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	w->now += 1000;
	lw_kernel_says(w, (struct lvs_counts){ .open = 1 });
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
}

static void test_server_that_returns_to_the_file_never_leaves_the_table(void **state)
{
	struct world *w = *state;

	lw_configure(w, ONE("1", ""));
	lw_configure(w, ONE("2", ""));
	lw_configure(w, ONE("1", ""));
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	lw_configure(w, ONE("2", ""));
	lw_check_ends(w, "10.1.0.2", true);
	lw_configure(w, ONE("1", ""));
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 1);
	lw_check_ends(w, "10.1.0.1", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(test_reload_keeps_states_and_changes_weights),
		T(test_reload_of_the_same_file_changes_nothing),
		T(test_new_server_of_a_reload_waits_for_its_first_success),
		T(test_changed_check_is_cancelled_and_begun_anew),
		T(test_removed_server_leaves_and_its_check_ends),
		T(test_old_server_serves_until_a_new_one_is_up_and_drains_within_the_limit),
		T(test_server_that_returns_to_the_file_never_leaves_the_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
