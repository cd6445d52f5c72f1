/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "clu_capture.h"

#define SHELL(script) ((const char *const[]){ "/bin/sh", "-c", script, NULL })

static void both_inputs_reach_the_program(void **state)
{
	const struct clu_capture_input in[2] = { { "one ", 4 }, { "two", 3 } };
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT;

	assert_int_equal(
		clu_capture_with_input(SHELL("cat - " CLU_CAPTURE_SECOND "; echo bad >&2; exit 3"), in, 60, &out, &err), 3);
	assert_string_equal(clu_buf_text(&out), "one two");
	assert_string_equal(clu_buf_text(&err), "bad\n");
	clu_buf_free(&out);
	clu_buf_free(&err);
}

static void output_that_is_cut_is_an_error(void **state)
{
	struct clu_buf out = CLU_BUF_INIT;

	assert_int_equal(clu_capture(SHELL("head -c 16777216 /dev/zero"), 60, &out, NULL), 0);
	assert_int_equal(out.len, 16777216);
	clu_buf_free(&out);
	assert_int_equal(clu_capture(SHELL("head -c 16777217 /dev/zero"), 60, &out, NULL), -EFBIG);
	clu_buf_free(&out);
}

static void a_crash_and_a_timeout_are_told_apart(void **state)
{
	assert_string_equal(clu_capture_why(clu_capture(SHELL("kill -KILL $$"), 60, NULL, NULL)),
		"it was ended by signal 9 (Killed)");
	assert_string_equal(clu_capture_why(clu_capture(SHELL("kill -ALRM $$"), 60, NULL, NULL)), "it has run out of time");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_inputs_reach_the_program),
		cmocka_unit_test(output_that_is_cut_is_an_error),
		cmocka_unit_test(a_crash_and_a_timeout_are_told_apart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
