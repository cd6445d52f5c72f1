/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The preflight check in the core, and what the loss of a node would do. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "rg_preflight.h"
#include "rg_questions.h"
#include "rg_world_checks.h"

static void a_fault_reaches_every_member_and_goes_when_it_is_fixed(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");

	assert_int_equal(outlook(w, 3)->n_findings, 1);
	assert_int_equal(outlook(w, 3)->findings[0]->nodeid, 2);
	assert_string_equal(outlook(w, 3)->findings[0]->why, "script:web: the program /w is missing");
	w_time(w, 10000);
	assert_false(w->preflight[1].id);
	answer(w, 2, NULL);
	assert_int_equal(outlook(w, 1)->n_findings, 0);
	w_time(w, 50000);
	assert_true(w->preflight[1].id);
	w_free(w);
}

static void a_wrong_verdict_bars_no_failover(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");

	w_time(w, 10000);
	assert_true(w->preflight[2].id);
	w_fail(w, "3 start script:web");
	w_crash(w, 1);
	assert_null(w_request(w, "loss", 2, false));
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void the_loss_goes_as_it_was_foretold(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");
	const Hawser__RgAnswer *a = w_request(w, "loss", 1, false);

	assert_int_equal(a->n_fates, 1);
	assert_int_equal(a->fates[0]->to, 3);
	assert_string_equal(a->fates[0]->why, "its start would fail on n2: script:web: the program /w is missing");
	assert_int_equal(w_request(w, "loss", 2, false)->n_fates, 0);
	w_expect(w, WEB, RG_STARTED, 1);
	w_fail(w, "2 start script:web");
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 3);
	/* The asked node may be the one that is lost. */
	a = w_request(w, "loss", 3, false);
	assert_int_equal(a->fates[0]->to, 0);
	assert_false(a->fates[0]->expected);
	w_free(w);
}

static void an_address_is_a_stray_only_while_its_service_stays_elsewhere(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "A");
	uint64_t op;

	assert_int_equal(outlook(w, 3)->n_findings, 1);
	assert_string_equal(outlook(w, 3)->findings[0]->file, "the address 10.0.0.1");
	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 2);
	w_time(w, 60000);
	op = w_op(w, 1, "relocate", WEB, 2);
	w_time(w, 3000);
	assert_int_equal(w_result(w, op), RG_ESUCCESS);
	answer(w, 1, "A");
	answer(w, 2, "A");
	assert_int_equal(outlook(w, 3)->n_findings, 0);
	w_free(w);
}

static void an_answer_follows_a_change(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 2);
	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 2)), RG_ESUCCESS);
	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 3);
	w_free(w);
}

static void the_last_rgmanager_has_no_standby(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	for (unsigned n = 1; n <= 2; n++) {
		w_crash(w, n);
		w_fenced(w, n, "agent");
	}
	w_expect(w, WEB, RG_STARTED, 3);
	assert_string_equal(w_request(w, "loss", 3, false)->fates[0]->why, "no other node runs rgmanager");
	w_free(w);
}

static void a_service_of_one_node_is_expected_to_end_with_it(void **state)
{
	struct world *w = checked(ONE("domain='only2'"), NULL);

	assert_true(w_request(w, "loss", 2, false)->fates[0]->expected);
	assert_non_null(strstr(w->preflight[2].input, "/w"));
	assert_null(strstr(w->preflight[1].input, "/w"));
	w_free(w);
}

static void an_update_and_a_request_each_begin_a_check(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	w_time(w, 1000);
	assert_non_null(strstr(w->preflight[2].input, "m\t/srv\n"));
	assert_non_null(strstr(w->preflight[2].input, "d\t/dev/sdb\n"));
	assert_non_null(strstr(w->preflight[2].input, "v\t/srv\n"));
	answer_all(w, NULL);
	assert_false(w_request(w, "preflight", 0, false)->outlook->pending);
	assert_true(w_request(w, "preflight", 0, true)->outlook->pending);
	w_run(w);
	for (unsigned n = 1; n <= 3; n++) {
		assert_true(outlook(w, 3)->pending);
		answer(w, n, NULL);
	}
	assert_false(outlook(w, 3)->pending);
	w_free(w);
}

static void a_device_that_another_resource_may_provide_is_not_required(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='a'><script name='s' file='/s'>"
						    "<fs name='g' mountpoint='/a' device='/dev/sda'/></script></service>" WITH_DISK("depend='service:a'") TAIL,
		NULL);

	assert_non_null(strstr(w->preflight[2].input, "x\t/s\n"));
	assert_null(strstr(w->preflight[2].input, "d\t/dev/"));
	w_free(w);
}

static void a_question_that_hangs_is_named_and_the_rest_is_asked(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("") "<service name='web'>" RES "</service>" TAIL, NULL);

	w_time(w, 60000);
	end(w, 2, (struct clu_child_end){ .timed_out = true, .exit_code = -1, .tail = "+\n+\n" });
	answer(w, 2, "x\t/w");
	assert_int_equal(outlook(w, 1)->n_findings, 2);
	assert_string_equal(outlook(w, 1)->findings[0]->why, "fs:f: the device /dev/sdb could not be read in time");
	end(w, 3, (struct clu_child_end){ .start_error = -ENOENT, .exit_code = -1, .tail = "" });
	assert_non_null(strstr(outlook(w, 1)->findings[2]->why, "/preflight gave no answer"));
	w_free(w);
}

static void a_newcomer_gets_the_results_and_the_age_of_maintenance(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");
	uint64_t since;

	w_config(w, "<cluster name='alpha' config_version='2'><clusternodes><clusternode name='n1' nodeid='1'/>"
		    "<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes><rm maintenance='1'>" DOMAINS
		    "<service name='web' domain='d'>" RES "</service>" TAIL);
	since = outlook(w, 1)->maintenance_us;
	assert_true(since);
	w_ends(w, 3);
	w_time(w, 500);
	w->with_preflight = true;
	w_up(w, 3);
	assert_int_equal(outlook(w, 3)->n_findings, 1);
	assert_int_equal(outlook(w, 3)->maintenance_us, since);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_fault_reaches_every_member_and_goes_when_it_is_fixed),
		cmocka_unit_test(a_wrong_verdict_bars_no_failover),
		cmocka_unit_test(the_loss_goes_as_it_was_foretold),
		cmocka_unit_test(an_address_is_a_stray_only_while_its_service_stays_elsewhere),
		cmocka_unit_test(an_answer_follows_a_change),
		cmocka_unit_test(the_last_rgmanager_has_no_standby),
		cmocka_unit_test(a_service_of_one_node_is_expected_to_end_with_it),
		cmocka_unit_test(an_update_and_a_request_each_begin_a_check),
		cmocka_unit_test(a_device_that_another_resource_may_provide_is_not_required),
		cmocka_unit_test(a_question_that_hangs_is_named_and_the_rest_is_asked),
		cmocka_unit_test(a_newcomer_gets_the_results_and_the_age_of_maintenance),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
