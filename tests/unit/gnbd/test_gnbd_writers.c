/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who is told of lost writes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gnbd_writers.h"

static void assert_told_once(struct gnbd_writers *t, uint64_t client)
{
	assert_true(gnbd_writers_flush_fails(t, client));
	assert_false(gnbd_writers_flush_fails(t, client));
}

static void a_flush_covers_only_earlier_writes(void **state)
{
	struct gnbd_writers t = { 0 };

	gnbd_writers_wrote(&t, 1, false);
	gnbd_writers_flush_begins(&t);
	gnbd_writers_wrote(&t, 2, false);
	gnbd_writers_flushed(&t);
	assert_true(gnbd_writers_unflushed(&t));
	gnbd_writers_wrote(&t, 3, false);
	gnbd_writers_loss(&t);
	assert_told_once(&t, 3);
	assert_false(gnbd_writers_flush_fails(&t, 1));
	assert_told_once(&t, 2);
}

static void a_loss_outlives_a_good_flush_and_a_new_export(void **state)
{
	struct gnbd_writers t = { 0 };

	gnbd_writers_wrote(&t, 1, false);
	gnbd_writers_flush_begins(&t);
	gnbd_writers_loss(&t);
	gnbd_writers_wrote(&t, 2, true);
	gnbd_writers_flushed(&t);
	assert_true(gnbd_writers_unflushed(&t));
	gnbd_writers_open(&t);
	assert_false(gnbd_writers_close_fails(&t));
	assert_false(gnbd_writers_flush_fails(&t, GNBD_WRITER_IMPORT));
	assert_told_once(&t, 9); /* perhaps a writer with a new address */
	assert_told_once(&t, 1);
	assert_told_once(&t, 2);
}

static void a_full_table_displaces_nobody(void **state)
{
	struct gnbd_writers t = { 0 };

	for (uint64_t first = 1; first < 3000; first += 1000) {
		for (unsigned i = 0; i <= GNBD_MAX_WRITERS; i++)
			gnbd_writers_wrote(&t, first + i, false);
		gnbd_writers_loss(&t);
		for (unsigned i = 0; i <= GNBD_MAX_WRITERS; i++)
			assert_true(gnbd_writers_flush_fails(&t, first + i));
	}
}

static void a_removal_reports_what_it_loses(void **state)
{
	for (unsigned closing = 0; closing < 2; closing++) {
		struct gnbd_writers t = { 0 };

		gnbd_writers_wrote(&t, GNBD_WRITER_IMPORT, false);
		gnbd_writers_closing(&t, closing);
		gnbd_writers_loss(&t);
		assert_true(gnbd_writers_close_fails(&t));
		assert_false(gnbd_writers_flush_fails(&t, 1));
		assert_int_equal(gnbd_writers_close_fails(&t), closing);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_flush_covers_only_earlier_writes),
		cmocka_unit_test(a_loss_outlives_a_good_flush_and_a_new_export),
		cmocka_unit_test(a_full_table_displaces_nobody),
		cmocka_unit_test(a_removal_reports_what_it_loses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
