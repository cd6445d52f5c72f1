/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When polling pauses, on a clock and a scheduler that are played here. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <sched.h>
#include <time.h>

#define MS UINT64_C(1000000)
#define SECOND (1000 * MS)

static uint64_t now_ns = SECOND, yield_ns, lost_ns;

#define clock_gettime(clock, ts) (*(ts) = (struct timespec){ (time_t)(now_ns / SECOND), (long)(now_ns % SECOND) })
#define sched_yield() (now_ns += yield_ns, lost_ns += yield_ns)
#include "clu_spin.h"

static void test_a_rare_loss_pauses_nothing(void **state)
{
	for (unsigned i = 0; i < 100; i++) {
		now_ns += 100 * MS;
		yield_ns = 3 * MS;
		assert_true(clu_spin(now_ns + 1));
		yield_ns = 0;
		assert_true(clu_spin(now_ns + 1));
	}
	assert_false(clu_spin(now_ns));
}

static void test_a_busy_machine_costs_a_twentieth(void **state)
{
	const uint64_t end_ns = now_ns + 10 * SECOND;

	lost_ns = 0;
	yield_ns = 3 * MS;
	while (now_ns < end_ns)
		if (!clu_spin(now_ns + 1))
			now_ns += MS / 10;
	assert_in_range(lost_ns, 450 * MS, 550 * MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_rare_loss_pauses_nothing),
		cmocka_unit_test(test_a_busy_machine_costs_a_twentieth),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
