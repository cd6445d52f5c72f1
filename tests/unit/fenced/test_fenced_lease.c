/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fencing by watchdog: who may feed, and when a victim counts as reset. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "fdom_world.h"
#include "fenced_lease.h"

#define LEASE_MS 20000
#define WAIT_MS 36210 /* (20 s + 3 x 5 s + 0.5 s) x 1.02 */
#define SLOW_WAIT_MS 51510 /* (20 s + 3 x 10 s + 0.5 s) x 1.02 */
#define HALF_WAIT_MS 97410 /* (26 s + 39 s + 3 x 10 s + 0.5 s) x 1.02 */
#define DOG "<method name='w'><device name='dog'/></method>"
#define BMC "<method name='b'><device name='bmc'/></method>"

static struct fw_world w;

static void configure(const char *more, const char *methods, const char *dog)
{
	struct clu_buf xml = CLU_BUF_INIT;

	clu_buf_printf(&xml, "<cluster name='t' config_version='1'>%s<clusternodes>", more);
	for (unsigned i = 1; i <= w.count; i++)
		clu_buf_printf(&xml, "<clusternode name='n%u' nodeid='%u'><fence>%s</fence></clusternode>", i, i, methods);
	clu_buf_printf(&xml,
		"</clusternodes><fencedevices><fencedevice name='bmc' agent='fence_one'/>"
		"<fencedevice name='dog' agent='fence_watchdog' %s/></fencedevices></cluster>",
		dog);
	fw_configure(&w, clu_buf_text(&xml));
	clu_buf_free(&xml);
}

static void answer_arm(uint32_t id, const char *error)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE,
		.u.device = { .what = FDOM_DEVICE_ARM, .result = *error ? -EBUSY : 0, .data = error, .len = strlen(error) } };

	assert_true(w.n[id].armed);
	w.n[id].armed = !*error;
	fw_event(&w, id, &ev);
	fw_pump(&w);
}

static void join(const char *methods)
{
	fw_init(&w, 3, "");
	w.opt.loan_file = "/loans";
	configure("", methods, "");
	fw_all_join(&w);
	fw_advance(&w, 2000);
}

static void armed(const char *methods)
{
	join(methods);
	for (uint32_t id = 1; id <= 3; id++)
		answer_arm(id, "");
	fw_advance(&w, 2000);
}

static void expect_fenced_after(uint32_t id, uint64_t ms)
{
	fw_advance(&w, ms - 1);
	assert_non_null(fw_victim(&w, 1, id));
	fw_advance(&w, 1500);
	assert_null(fw_victim(&w, 1, id));
	assert_string_equal(fw_last(&w, 1, id)->agent, "fence_watchdog");
}

static void test_a_minority_starves_and_the_majority_feeds_on(void **state)
{
	uint64_t split_ms;

	armed(DOG);
	split_ms = w.now_ms;
	fw_side(&w, 3, 1);
	fw_change(&w);
	assert_non_null(strstr(fw_victim(&w, 2, 3)->why, "within 37 s"));
	expect_fenced_after(3, WAIT_MS);
	assert_in_range(w.n[3].fed_ms, split_ms + LEASE_MS - 2000, split_ms + LEASE_MS);
	assert_true(fw_noted(&w, 3, "no majority has renewed"));
	assert_true(w.n[1].fed_ms + 500 >= w.now_ms && w.n[2].fed_ms + 500 >= w.now_ms);
	fw_done(&w);
}

static void test_the_wait_ends_a_run_at_a_dead_bmc(void **state)
{
	armed(BMC DOG);
	fw_crash(&w, 3);
	assert_non_null(fw_child(&w, 1, 3));
	expect_fenced_after(3, WAIT_MS);
	assert_null(fw_child(&w, 1, 3));
	fw_done(&w);
}

static void test_a_reboot_ends_the_wait(void **state)
{
	armed(DOG);
	fw_crash(&w, 3);
	fw_advance(&w, 1000);
	assert_non_null(fw_victim(&w, 1, 3));
	fw_start(&w, 3);
	assert_null(fw_victim(&w, 1, 3));
	fw_done(&w);
}

/* The witness that was away may have renewed the victim's lease meanwhile. */
static void test_the_wait_starts_again_with_a_new_majority(void **state)
{
	armed(DOG);
	w.votes_needed = 1; /* as after cman_tool expected */
	fw_crash(&w, 3);
	fw_crash(&w, 2);
	fw_advance(&w, 2 * WAIT_MS);
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "majority"));
	fw_start(&w, 2);
	expect_fenced_after(3, WAIT_MS);
	fw_done(&w);
}

static void test_a_node_runs_nothing_before_it_is_armed(void **state)
{
	join(DOG);
	assert_true(w.n[1].news->counting);
	answer_arm(1, "it is busy");
	assert_true(w.n[1].news->counting);
	assert_non_null(strstr(w.n[1].news->watchdog, "it is busy"));
	fw_advance(&w, 6000);
	answer_arm(1, "");
	assert_false(w.n[1].news->counting);
	fw_done(&w);
}

static void test_a_watchdog_that_is_added_counts_only_when_armed(void **state)
{
	join(BMC);
	configure("", DOG, "");
	fw_advance(&w, 2000);
	answer_arm(3, "no such device");
	assert_false(w.n[3].news->counting);
	fw_crash(&w, 3);
	fw_advance(&w, 4 * WAIT_MS);
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "has not armed its watchdog"));
	fw_done(&w);
}

static void test_a_lease_that_is_shortened_keeps_its_wait(void **state)
{
	armed(DOG);
	configure("<totem token='200'/>", DOG, "");
	fw_advance(&w, 1000);
	fw_crash(&w, 3);
	expect_fenced_after(3, WAIT_MS);
	fw_done(&w);
}

static void test_a_slow_watchdog_is_announced_before_anything_runs(void **state)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = FDOM_DEVICE_ARM, .result = FDOM_ARMED_SLOW } };

	join(DOG);
	fw_event(&w, 3, &ev);
	fw_pump(&w);
	assert_true(w.n[3].news->counting);
	fw_advance(&w, 2000);
	assert_false(w.n[3].news->counting);
	fw_crash(&w, 3);
	expect_fenced_after(3, SLOW_WAIT_MS);
	fw_done(&w);
}

static bool is_fed(uint32_t id)
{
	return w.n[id].armed && w.n[id].fed_ms + 500 >= w.now_ms;
}

static void four_armed(void)
{
	fw_init(&w, 4, "");
	w.opt.loan_file = "/loans";
	configure("", DOG, "");
	fw_all_join(&w);
	fw_advance(&w, 2000);
	for (uint32_t id = 1; id <= 4; id++)
		answer_arm(id, "");
	fw_advance(&w, 2000);
}

static void test_an_even_split_resets_and_fences_nobody(void **state)
{
	four_armed();
	w.votes_needed = 1; /* as after cman_tool expected */
	w.lax = true;
	fw_side(&w, 3, 1);
	fw_side(&w, 4, 1);
	fw_change(&w);
	fw_advance(&w, 2 * WAIT_MS);
	assert_true(is_fed(1) && is_fed(2) && is_fed(3) && is_fed(4));
	assert_non_null(fw_victim(&w, 1, 3));
	assert_non_null(fw_victim(&w, 3, 1));
	fw_done(&w);
}

static void test_a_newcomer_does_not_complete_half_of_the_votes(void **state)
{
	four_armed();
	for (uint32_t id = 2; id <= 4; id++)
		fw_crash(&w, id);
	fw_advance(&w, 1000);
	fw_start(&w, 2);
	fw_advance(&w, LEASE_MS + 1000);
	assert_false(is_fed(1));
	fw_done(&w);
}

/* n3 is down, and cluster.conf gets so many nodes. */
static void grow_to(unsigned nodes, const char *more)
{
	armed(BMC DOG);
	fw_crash(&w, 3);
	fw_child_end(&w, 1, 3, 0, "");
	w.count = nodes;
	configure(more, BMC DOG, "");
	w.count = 3;
	fw_advance(&w, 2 * WAIT_MS);
}

static void test_a_change_of_votes_resets_nobody(void **state)
{
	grow_to(4, "");
	assert_true(is_fed(1) && is_fed(2));
	fw_done(&w);
	/* The method does not count under this version. */
	grow_to(5, "<cman expected_votes='3'/>");
	assert_false(w.n[1].armed || w.n[2].armed);
	fw_done(&w);
}

static void stop(uint32_t id)
{
	struct clu_event ev = { .type = CLU_EV_SHUTDOWN };

	fw_event(&w, id, &ev);
	fw_pump(&w);
	assert_false(w.n[id].daemon);
	fw_crash(&w, id);
}

static void boot(uint32_t id)
{
	fw_start(&w, id);
	assert_int_equal(fw_ask(&w, id, "join", 0, true), 0);
}

static void leave_n1_alone(void)
{
	for (uint32_t id = w.count; id > 1; id--)
		stop(id);
	fw_advance(&w, 2 * WAIT_MS);
	assert_true(is_fed(1));
}

static void test_orderly_leaves_reset_nobody(void **state)
{
	armed(DOG);
	leave_n1_alone();
	assert_string_equal(w.n[3].stored, "");
	assert_string_equal(w.n[2].stored, "hawser loans 1\n1\n");
	/* The vote goes back, and a real fault counts again. */
	boot(2);
	boot(3);
	fw_advance(&w, 2000);
	assert_string_equal(w.n[2].stored, "hawser loans 1\n");
	fw_side(&w, 2, 1);
	fw_side(&w, 3, 1);
	fw_change(&w);
	fw_advance(&w, WAIT_MS + 2000);
	assert_false(is_fed(1));
	assert_null(fw_victim(&w, 2, 1));
	fw_done(&w);

	four_armed();
	leave_n1_alone();
	boot(2);
	fw_advance(&w, 2 * WAIT_MS);
	assert_true(is_fed(1));
	fw_done(&w);
}

static void test_a_lender_that_boots_apart_counts_no_reset(void **state)
{
	armed(DOG);
	leave_n1_alone();
	fw_side(&w, 2, 1);
	fw_side(&w, 3, 1);
	fw_start(&w, 3);
	boot(2);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	fw_advance(&w, 4 * SLOW_WAIT_MS);
	assert_true(is_fed(1));
	assert_non_null(strstr(fw_victim(&w, 2, 1)->why, "may still be serving"));
	assert_non_null(strstr(fw_victim(&w, 3, 1)->why, "lent"));
	fw_crash(&w, 1);
	assert_int_equal(fw_ask(&w, 2, "ack", 1, true), 0);
	fw_advance(&w, 2000);
	assert_true(w.n[2].armed && w.n[3].armed);
	assert_false(fdom_remember_loans(w.n[2].d, "hawser loans 1\n1"));
	fw_done(&w);
}

static void test_a_vote_is_not_lent_without_its_record(void **state)
{
	armed(DOG);
	w.store_result = -EIO;
	stop(3);
	stop(2);
	fw_advance(&w, WAIT_MS);
	assert_false(is_fed(1));
	fw_done(&w);
}

static void test_a_watchdog_that_cannot_be_fed_does_not_count(void **state)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = FDOM_DEVICE_FEED, .result = -EIO } };

	armed(DOG);
	fw_event(&w, 3, &ev);
	fw_advance(&w, 1000);
	assert_non_null(strstr(w.n[3].news->watchdog, "cannot be fed"));
	fw_crash(&w, 3);
	fw_advance(&w, 2 * WAIT_MS);
	assert_non_null(fw_victim(&w, 1, 3));
	fw_done(&w);
}

static void test_disarming(void **state)
{
	armed(DOG);
	w.services = 1;
	fw_ask(&w, 3, "services", 0, true);
	assert_int_equal(fw_ask(&w, 3, "leave", 0, true), -EPERM);
	assert_true(w.n[3].armed);
	w.services = 0;
	fw_ask(&w, 3, "services", 0, true);
	assert_int_equal(fw_ask(&w, 3, "leave", 0, true), 0);
	assert_false(w.n[3].armed);
	/* Not before a majority knows it. */
	configure("", BMC, "");
	assert_true(w.n[1].armed);
	fw_advance(&w, 2000);
	assert_false(w.n[1].armed || w.n[2].armed);
	fw_done(&w);
}

static void test_unsafe_settings_are_flaws(void **state)
{
	static const struct {
		unsigned nodes;
		const char *more, *methods, *dog, *flaw;
	} rows[] = {
		{ 2, "<cman two_node='1' expected_votes='1'/>", DOG, "", "two_node" },
		{ 2, "", DOG, "", "three or more" },
		{ 3, "<cman expected_votes='1'/>", DOG, "", "expected_votes" },
		{ 3, "<cman last_man_standing='yes'/>", DOG, "", "last_man_standing" },
		{ 4, "<qdevice host='q' algorithm='lms'/>", DOG, "", "lms" },
		{ 2, "<qdevice host='q'/>", DOG, "lease='24'", "from 25 to" },
		{ 3, "<quorumd label='q'/>", DOG, "", "<quorumd>" },
		{ 3, "", DOG, "lease='14'", "from 15 to" },
		{ 3, "", DOG, "lease='soon'", "from 15 to" },
		{ 3, "", DOG, "timeout='0'", "timeout" },
		{ 3, "", DOG, "device='watchdog0'", "absolute" },
		{ 3, "", "<method name='w'><device name='bmc'/><device name='dog'/></method>", "", "of its own" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct fence_plan *plan;

		fw_init(&w, rows[i].nodes, "");
		configure(rows[i].more, rows[i].methods, rows[i].dog);
		assert_int_equal(fence_plan_build(w.conf, "n1", FENCE_PLAN_FENCE, 60, &plan), 0);
		assert_non_null(strstr(plan->methods[0].flaw, rows[i].flaw));
		fence_plan_free(plan);
		fw_done(&w);
	}
}

static void vote(uint32_t id, bool cast)
{
	fw_event(&w, id, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device = { .what = FDOM_DEVICE_ARBITER, .id = cast } });
}

/* Both sides have quorum, as if it was lowered by hand. Only n1 has the vote. */
static void split_rooms(void)
{
	fw_init(&w, 2, "");
	w.votes_needed = 1;
	configure("<qdevice host='q'/>", DOG, "");
	fw_all_join(&w);
	fw_advance(&w, 2000);
	answer_arm(1, "");
	answer_arm(2, "");
	fw_advance(&w, 60000);
	vote(1, true);
	fw_side(&w, 2, 1);
	fw_change(&w);
}

static void test_only_the_half_with_the_vote_feeds_and_fences(void **state)
{
	split_rooms();
	expect_fenced_after(2, HALF_WAIT_MS);
	assert_false(fw_noted(&w, 1, "starving"));
	assert_true(fw_noted(&w, 2, "starving"));
	assert_non_null(strstr(fw_victim(&w, 2, 1)->why, "vote of qnetd"));
	fw_done(&w);
}

static void test_a_break_in_the_vote_begins_the_wait_anew(void **state)
{
	split_rooms();
	fw_advance(&w, 50000);
	vote(1, false);
	vote(1, true);
	expect_fenced_after(2, HALF_WAIT_MS);
	fw_done(&w);
}

static void test_a_late_vote_renews_no_lease(void **state)
{
	split_rooms();
	fw_advance(&w, 14000);
	vote(2, true);
	fw_advance(&w, 60000);
	assert_true(w.n[2].fed_ms + 35000 <= w.now_ms);
	fw_done(&w);
}

static void test_the_last_node_gets_a_lease_from_the_operator(void **state)
{
	fw_init(&w, 3, "");
	w.votes_needed = 1;
	configure("", DOG, "");
	fw_start(&w, 1);
	assert_int_equal(fw_ask(&w, 1, "join", 0, true), 0);
	for (uint32_t id = 2; id <= 3; id++) {
		assert_false(w.n[1].armed);
		assert_int_equal(fw_ask(&w, 1, "ack", id, true), 0);
		fw_advance(&w, 2000);
	}
	answer_arm(1, "");
	fw_advance(&w, 2 * LEASE_MS);
	assert_false(w.n[1].news->counting);
	w.votes_needed = 2;
	fw_change(&w);
	fw_advance(&w, 2 * LEASE_MS);
	assert_true(fw_noted(&w, 1, "starving"));
	fw_done(&w);
}

static void test_the_last_node_keeps_its_lease_beside_a_fenced_one(void **state)
{
	split_rooms();
	expect_fenced_after(2, HALF_WAIT_MS);
	assert_string_equal(w.n[1].news->watchdog, "");
	vote(1, false);
	assert_non_null(strstr(fdom_lease_trouble(w.n[1].d), "fence_ack_manual"));
	assert_int_equal(fw_ask(&w, 1, "ack", 1, true), -ENOENT);
	assert_int_equal(fw_ask(&w, 1, "ack", 2, true), 0);
	fw_advance(&w, HALF_WAIT_MS);
	assert_true(is_fed(1));
	assert_string_equal(w.n[1].news->watchdog, "");
	assert_string_equal(fw_last(&w, 1, 2)->agent, "fence_watchdog");
	/* The word ends when the node has been back. */
	fw_crash(&w, 2);
	fw_side(&w, 2, 0);
	fw_start(&w, 2);
	fw_crash(&w, 2);
	fw_advance(&w, HALF_WAIT_MS);
	assert_false(is_fed(1));
	fw_done(&w);
}

static void test_the_wait_names_a_member_that_has_lent_its_vote(void **state)
{
	fw_init(&w, 4, "");
	w.opt.loan_file = "/loans";
	w.votes_needed = 2;
	configure("<qdevice host='q'/>", DOG, "");
	fw_start(&w, 1);
	fw_start(&w, 2);
	assert_true(fdom_remember_loans(w.n[2].d, "hawser loans 1\n3\n4\n"));
	for (uint32_t id = 1; id <= 2; id++) {
		vote(id, true);
		assert_int_equal(fw_ask(&w, id, "join", 0, true), 0);
	}
	fw_advance(&w, 30000);
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "n2 has lent its vote"));
	fw_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_only_the_half_with_the_vote_feeds_and_fences),
		cmocka_unit_test(test_a_break_in_the_vote_begins_the_wait_anew),
		cmocka_unit_test(test_a_late_vote_renews_no_lease),
		cmocka_unit_test(test_the_last_node_keeps_its_lease_beside_a_fenced_one),
		cmocka_unit_test(test_the_wait_names_a_member_that_has_lent_its_vote),
		cmocka_unit_test(test_the_last_node_gets_a_lease_from_the_operator),
		cmocka_unit_test(test_a_minority_starves_and_the_majority_feeds_on),
		cmocka_unit_test(test_the_wait_ends_a_run_at_a_dead_bmc),
		cmocka_unit_test(test_a_reboot_ends_the_wait),
		cmocka_unit_test(test_the_wait_starts_again_with_a_new_majority),
		cmocka_unit_test(test_a_node_runs_nothing_before_it_is_armed),
		cmocka_unit_test(test_a_watchdog_that_is_added_counts_only_when_armed),
		cmocka_unit_test(test_a_lease_that_is_shortened_keeps_its_wait),
		cmocka_unit_test(test_a_slow_watchdog_is_announced_before_anything_runs),
		cmocka_unit_test(test_an_even_split_resets_and_fences_nobody),
		cmocka_unit_test(test_a_newcomer_does_not_complete_half_of_the_votes),
		cmocka_unit_test(test_a_change_of_votes_resets_nobody),
		cmocka_unit_test(test_orderly_leaves_reset_nobody),
		cmocka_unit_test(test_a_lender_that_boots_apart_counts_no_reset),
		cmocka_unit_test(test_a_vote_is_not_lent_without_its_record),
		cmocka_unit_test(test_a_watchdog_that_cannot_be_fed_does_not_count),
		cmocka_unit_test(test_disarming),
		cmocka_unit_test(test_unsafe_settings_are_flaws),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
