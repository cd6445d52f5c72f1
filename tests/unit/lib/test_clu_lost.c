/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "clu_lost.h"

struct outbox {
	bool refuses;
	unsigned n;
	struct clu_lost_report last;
};

static bool send_report(void *core, const struct clu_lost_report *report)
{
	struct outbox *box = core;

	if (box->refuses)
		return false;
	box->n++;
	box->last = *report;
	return true;
}

static void test_each_entry_is_reported_once_and_history_as_past(void **state)
{
	Hawser__FencedDone done = { .nodeid = 2, .seq = 4, .how = (char *)"agent", .standing = true }, *list = &done;
	Hawser__FencedNews news = { .joined = true, .origin = 1, .done = &list, .n_done = 1 };
	struct clu_lost t = { 0 };
	struct outbox box = { 0 };

	(void)state;
	clu_lost_feed(&t, &news, send_report, &box);
	clu_lost_feed(&t, &news, send_report, &box);
	assert_int_equal(box.n, 1);
	assert_true(box.last.past);

	done.seq = 6;
	box.refuses = true;
	clu_lost_feed(&t, &news, send_report, &box);
	box.refuses = false;
	clu_lost_feed(&t, &news, send_report, &box);
	assert_int_equal(box.n, 2);
	assert_false(box.last.past);
	assert_true(clu_lost_is_off(&news, 2));

	done.seq = 8;
	done.standing = false;
	clu_lost_feed(&t, &news, send_report, &box);
	assert_true(box.last.past);
	assert_false(clu_lost_is_off(&news, 2));

	done.seq = 10;
	done.standing = true;
	news.origin = 2;
	clu_lost_feed(&t, &news, send_report, &box);
	assert_int_equal(box.last.seq, 10);
	assert_true(box.last.past);
}

static void test_a_fencing_counts_for_the_incarnation_that_it_hit(void **state)
{
	static const struct {
		struct clu_lost_report report;
		struct clu_lost_node node;
		enum clu_lost_verdict verdict;
	} rows[] = {
		{ { 2, 6, "agent", false, 7 }, { false, true, 7 }, CLU_LOST_FENCED },
		{ { 2, 5, "agent", false, 7 }, { false, true, 7 }, CLU_LOST_IGNORED },
		{ { 2, 6, "agent", true, 7 }, { false, true, 7 }, CLU_LOST_IGNORED },
		{ { 2, 6, "agent", true, 7 }, { true, false, 7 }, CLU_LOST_PAST },
		{ { 2, 6, "agent", false, 7 }, { false, true, 8 }, CLU_LOST_PAST },
		{ { 2, 6, "member", false, 7 }, { true, true, 7 }, CLU_LOST_RETURNED },
		{ { 2, 6, "external", false, 7 }, { true, false, 7 }, CLU_LOST_EXPELLED },
		{ { 2, 6, "override", false, 7 }, { false, false, 7 }, CLU_LOST_ABSENT },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		uint64_t delivered = 5;

		assert_int_equal(clu_lost_judge(&rows[i].report, rows[i].node, &delivered), rows[i].verdict);
		assert_int_equal(delivered, rows[i].verdict == CLU_LOST_IGNORED ? 5 : 6);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_entry_is_reported_once_and_history_as_past),
		cmocka_unit_test(test_a_fencing_counts_for_the_incarnation_that_it_hit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
