/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node that boots while fence_node runs against it. */
#include "fdom_world.h"

#include <errno.h>

static struct fw_world w;

static uint64_t begin_fence_node(uint32_t id, uint32_t about)
{
	assert_int_equal(fw_ask(&w, id, "manual", about, true), -EINPROGRESS);
	return w.next_client;
}

static void end_fence_node(uint32_t id, uint64_t client)
{
	fw_event(&w, id, &(struct clu_event){ .type = CLU_EV_CLIENT_GONE, .u.client = client });
	fw_pump(&w);
}

static bool is_member(uint32_t id)
{
	assert_int_equal(fw_ask(&w, id, "info", 0, false), 0);
	return w.n[id].news->joined;
}

/* Node 3 has crashed, and the domain waits before it fences. */
static void lose_third(void)
{
	fw_three(&w, "post_join_delay='6' post_fail_delay='600'");
	fw_crash(&w, 3);
}

static void test_no_join_until_the_agent_has_ended(void **state)
{
	uint64_t client;

	lose_third();
	client = begin_fence_node(2, 3);
	fw_start(&w, 3);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), -EINPROGRESS);
	assert_false(is_member(3));
	fw_crash(&w, 3);
	end_fence_node(2, client);
	assert_null(fw_victim(&w, 1, 3));
	fw_start(&w, 3);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	fw_done(&w);
}

static void test_the_last_of_two_runs_frees_the_node(void **state)
{
	uint64_t first, second;

	lose_third();
	first = begin_fence_node(1, 3);
	second = begin_fence_node(2, 3);
	fw_start(&w, 3);
	end_fence_node(1, first);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), -EINPROGRESS);
	end_fence_node(2, second);
	assert_true(is_member(3));
	fw_done(&w);
}

static void test_a_lost_fencer_frees_the_node(void **state)
{
	lose_third();
	(void)begin_fence_node(2, 3);
	fw_start(&w, 3);
	fw_crash(&w, 2);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	fw_done(&w);
}

static void test_a_member_stays_one(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	(void)begin_fence_node(1, 3);
	assert_true(is_member(3));
	assert_int_equal(fw_ask(&w, 1, "manual", 9, true), -ENOENT);
	assert_int_equal(fw_ask(&w, 1, "manual", 2, false), -EPERM);
	fw_done(&w);
}

/* The lower id wins the merge of two nodes that have booted alone. Here the fencing fails. */
static void test_either_side_of_a_merge(void **state)
{
	for (uint32_t fencer = 1, target = 2; fencer <= 2; fencer++, target--) {
		uint64_t client;

		fw_init(&w, 2, "post_join_delay='600'");
		w.votes_needed = 1;
		w.lax = true;
		for (uint32_t id = 1; id <= 2; id++) {
			fw_side(&w, id, (int)id);
			fw_start(&w, id);
			assert_int_equal(fw_ask(&w, id, "join", 0, true), 0);
		}
		client = begin_fence_node(fencer, target);
		fw_side(&w, 2, 1);
		fw_change(&w);
		assert_false(is_member(target));
		assert_true(is_member(fencer));
		assert_true(w.n[fencer].news->complete);
		end_fence_node(fencer, client);
		assert_true(is_member(target));
		fw_done(&w);
	}
}

/* COMPAT: a member of release 1.0.0 would let the node join, and the states would differ. */
static void test_nothing_is_announced_beside_the_last_release(void **state)
{
	fw_init(&w, 3, "post_join_delay='6' post_fail_delay='600'");
	w.proto = FDOM_PROTO_MIN;
	fw_all_join(&w);
	fw_crash(&w, 3);
	(void)begin_fence_node(2, 3);
	fw_start(&w, 3);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	fw_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_join_until_the_agent_has_ended),
		cmocka_unit_test(test_the_last_of_two_runs_frees_the_node),
		cmocka_unit_test(test_a_lost_fencer_frees_the_node),
		cmocka_unit_test(test_a_member_stays_one),
		cmocka_unit_test(test_either_side_of_a_merge),
		cmocka_unit_test(test_nothing_is_announced_beside_the_last_release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
