/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a file's timestamps say about other writers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gnbd_stamp.h"

#define S 1000000000ull

static void only_another_writer_counts(void **state)
{
	static const struct {
		const char *what;
		struct gnbd_stamp was, now;
		bool changed;
	} cases[] = {
		{ "no record", { "", 0, 0 }, { "b", 150 * S, 150 * S }, false },
		{ "stat fails", { "b", 5, 5 }, { "b", 0, 0 }, false },
		{ "chmod", { "b", 5, 5 }, { "b", 5, 6 }, false },
		{ "cp", { "b", 5, 5 }, { "b", 6, 6 }, true },
		{ "rollback", { "b", 5, 5 }, { "b", 4, 4 }, true },
		{ "power loss after a stop", { "a", 5, 5 }, { "b", 4, 4 }, false },
		{ "cp -p after a reboot", { "a", 5, 5 }, { "b", 4, 6 }, true },
		{ "kill", { "b", 0, 0 }, { "b", 150 * S, 150 * S }, false },
		{ "power loss", { "a", 0, 0 }, { "b", 101 * S, 101 * S }, false },
		{ "power loss resets the clock", { "a", 0, 0 }, { "b", 900 * S, 900 * S }, false },
		{ "cp after a power loss", { "a", 0, 0 }, { "b", 150 * S, 150 * S }, true },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		if (gnbd_stamp_changed(&cases[i].was, &cases[i].now, 100 * S, 200 * S) != cases[i].changed)
			fail_msg("%s", cases[i].what);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(only_another_writer_counts) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
