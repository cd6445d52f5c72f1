/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dlm_fence takes no earlier fencing for this one, and has no node fenced twice for one failure. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "dlm_fence_judge.h"

static Hawser__FencedDone done, *dones[] = { &done };
static Hawser__FencedVictim victim = { .nodeid = 2 }, *victims[] = { &victim };
static Hawser__FencedNews news;
static struct dlm_failure failure;

static int fenced_long_ago(void **state)
{
	done = (Hawser__FencedDone){ .nodeid = 2, .seq = 4, .detected_us = 900000000 };
	news = (Hawser__FencedNews){ .joined = true, .origin = 1, .done = dones, .n_done = 1, .victims = victims };
	failure = (struct dlm_failure){ .nodeid = 2, .time_s = 1000 };
	return 0;
}

static void asks_waits_and_ends(void **state)
{
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_ASK);
	news.n_victims = 1;
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_WAIT);
	news.n_victims = 0;
	done.seq = 6;
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_DONE);
}

static void a_node_that_is_off_counts_with_quorum(void **state)
{
	done.standing = news.counting = true;
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_WAIT);
	news.counting = false;
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_DONE);
}

static void a_node_that_is_back_is_left_alone(void **state)
{
	done.detected_us = 999900000;
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_DONE);
}

static void another_state_proves_nothing(void **state)
{
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_ASK);
	news.origin = 2;
	done.seq = 9;
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_ASK);
}

static void a_stop_is_no_fencing(void **state)
{
	done.detected_us = 999900000;
	done.stopped = true;
	assert_int_equal(dlm_fence_judge(&failure, &news), DLM_FENCE_ASK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_stop_is_no_fencing, fenced_long_ago),
		cmocka_unit_test_setup(asks_waits_and_ends, fenced_long_ago),
		cmocka_unit_test_setup(a_node_that_is_off_counts_with_quorum, fenced_long_ago),
		cmocka_unit_test_setup(a_node_that_is_back_is_left_alone, fenced_long_ago),
		cmocka_unit_test_setup(another_state_proves_nothing, fenced_long_ago),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
