/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A sign prepares a fencing. Only the decision carries it out. */
#include "fdom_world.h"
#include "fenced_silence.h"

static struct fw_world w;
static bool ours;

static bool can_prepare(const char *path)
{
	return ours;
}

static int begin(void **state)
{
	ours = true;
	fw_init(&w, 3, FW_DEFAULTS);
	w.opt.can_prepare = can_prepare;
	fw_all_join(&w);
	return 0;
}

static int end(void **state)
{
	fw_done(&w);
	return 0;
}

/* n2 and n3 miss these nodes; 0 is none. */
static void silent(uint32_t one, uint32_t other)
{
	uint32_t ids[] = { one, other };
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .data = ids, .len = sizeof(ids) } };

	fw_event(&w, 2, &ev);
	fw_event(&w, 3, &ev);
	fw_pump(&w);
}

static void crash_needs_a_new_agent(void)
{
	fw_crash(&w, 1);
	assert_ptr_equal(fw_child(&w, 2, 1), &w.n[2].child[1]);
}

static void the_next_master_prepares_and_the_decision_opens_the_gate(void **state)
{
	silent(1, 0);
	assert_true(w.n[2].child[0].gated);
	assert_int_equal(w.n[3].n_child, 0);
	assert_int_equal(w.n[3].news->silent[0], 1);
	assert_null(fw_child(&w, 2, 1));
	silent(0, 0);
	fw_crash(&w, 1);
	assert_ptr_equal(fw_child(&w, 2, 1), &w.n[2].child[0]);
	fw_child_end(&w, 2, 1, 0, "");
	assert_non_null(fw_last(&w, 3, 1));
}

static void a_sign_that_lasts_switches_nothing(void **state)
{
	silent(1, 0);
	fw_advance(&w, 600000);
	assert_true(fw_noted(&w, 2, "prepared>dismissed"));
	assert_null(fw_child(&w, 2, 1));
	assert_null(fw_victim(&w, 2, 1));
	crash_needs_a_new_agent();
}

static void without_quorum_the_gate_stays_shut(void **state)
{
	silent(1, 0);
	fw_side(&w, 2, 1);
	fw_change(&w);
	assert_non_null(fw_victim(&w, 2, 1));
	assert_true(w.n[2].child[0].gated);
}

static void a_node_that_hears_nobody_prepares_nothing(void **state)
{
	silent(1, 3);
	assert_int_equal(w.n[2].n_child, 0);
}

static void a_foreign_agent_is_not_started_on_a_sign(void **state)
{
	ours = false;
	silent(1, 0);
	assert_int_equal(w.n[2].n_child, 0);
}

static void a_new_configuration_dismisses_the_agent(void **state)
{
	struct clu_event ev = { .type = CLU_EV_CONFIG, .u.config = { w.conf, 2 } };

	silent(1, 0);
	fw_event(&w, 2, &ev);
	crash_needs_a_new_agent();
}

static void an_agent_that_ends_before_the_decision_has_fenced_nobody(void **state)
{
	struct clu_event ev = { .type = CLU_EV_CHILD, .u.child.tail = "" };

	silent(1, 0);
	ev.u.child.id = w.n[2].child[0].id;
	fw_event(&w, 2, &ev);
	crash_needs_a_new_agent();
	assert_non_null(fw_victim(&w, 3, 1));
}

static void the_counters_name_the_node_that_does_not_answer(void **state)
{
	struct silence_peers peers = { 3, { { 1, 50, true }, { 3, 70, true }, { 4, 90, true } } };
	struct silence s = { 0 };
	uint32_t ids[CLU_MAX_NODES];

	assert_false(silence_token_is_late(&s, 1000, 400, 7));
	assert_false(silence_token_is_late(&s, 1100, 400, 7));
	assert_true(silence_token_is_late(&s, 1200, 400, 7));
	assert_int_equal(silence_judge(&s, 1200, 400, &peers, ids), 0);
	peers.peer[2].connected = false;
	assert_int_equal(silence_judge(&s, 1300, 400, &peers, ids), 1);
	assert_int_equal(ids[0], 4);
	peers.peer[0].packets++;
	assert_int_equal(silence_judge(&s, 1500, 400, &peers, ids), 2);
	assert_int_equal(ids[0], 3);
	assert_false(silence_token_is_late(&s, 1600, 400, 8));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_next_master_prepares_and_the_decision_opens_the_gate, begin, end),
		cmocka_unit_test_setup_teardown(a_sign_that_lasts_switches_nothing, begin, end),
		cmocka_unit_test_setup_teardown(without_quorum_the_gate_stays_shut, begin, end),
		cmocka_unit_test_setup_teardown(a_node_that_hears_nobody_prepares_nothing, begin, end),
		cmocka_unit_test_setup_teardown(a_foreign_agent_is_not_started_on_a_sign, begin, end),
		cmocka_unit_test_setup_teardown(a_new_configuration_dismisses_the_agent, begin, end),
		cmocka_unit_test_setup_teardown(an_agent_that_ends_before_the_decision_has_fenced_nobody, begin, end),
		cmocka_unit_test_setup_teardown(the_counters_name_the_node_that_does_not_answer, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
