/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "serv_coalesce.h"

static struct serv_coalesce c;
static uint64_t now_ns;

/* A client that sends a request every 10 us, `depth` at most. Returns the ms of one second in which the server coalesces. */
static uint64_t coalesced_ms(unsigned depth)
{
	uint64_t end = now_ns + 1000000000, on_ns = 0;

	while (now_ns < end) {
		unsigned round_ns = 20000 + (c.on ? SERV_COALESCE_NS : 0), sent = round_ns / 10000;

		on_ns += c.on ? round_ns : 0;
		now_ns += round_ns;
		serv_coalesce_round(&c, now_ns, sent < depth ? sent : depth);
	}
	return on_ns / 1000000;
}

static void it_follows_the_depth_of_the_client(void **state)
{
	assert_int_equal(coalesced_ms(1), 0);
	assert_in_range(coalesced_ms(32), 900, 1000);
	assert_in_range(coalesced_ms(4), 0, 100);
	assert_in_range(coalesced_ms(32), 900, 1000);
	assert_in_range(coalesced_ms(1), 0, 4);
}

static void only_a_large_write_is_slept_for_and_briefly(void **state)
{
	assert_int_equal(serv_coalesce_data_ns(4096), 0);
	assert_int_equal(serv_coalesce_data_ns(1 << 17), 0);
	assert_in_range(serv_coalesce_data_ns(1 << 18), 1, 100000);
	assert_in_range(serv_coalesce_data_ns(1 << 25), 100000, 200000);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(it_follows_the_depth_of_the_client),
		cmocka_unit_test(only_a_large_write_is_slept_for_and_briefly) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
