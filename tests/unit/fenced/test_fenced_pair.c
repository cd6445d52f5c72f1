/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who fences first in a two_node cluster. */
#include <stdio.h>
#include <stdlib.h>

#include "fdom_world.h"

#define DELAY_MS 20000

static struct fw_world w;

/* before: methods in front of the one that switches. */
static void init_behind(const char *before, const char *daemon, const char *device1, const char *device2)
{
	char xml[1024];

	fw_init(&w, 2, "");
	snprintf(xml, sizeof(xml),
		"<cluster name='t' config_version='1'><cman two_node='1' expected_votes='1'/><fence_daemon %s/><clusternodes>"
		"<clusternode name='n1' nodeid='1'><fence>%s<method name='1'><device name='d1' %s/></method></fence></clusternode>"
		"<clusternode name='n2' nodeid='2'><fence>%s<method name='1'><device name='d2'/></method></fence></clusternode>"
		"</clusternodes><fencedevices><fencedevice name='d1' agent='fence_one'/>"
		"<fencedevice name='d2' agent='fence_one' %s/><fencedevice name='dump' agent='fence_kdump'/>"
		"</fencedevices></cluster>",
		daemon, before, device1, before, device2);
	fw_configure(&w, xml);
	w.votes_needed = 1;
	w.lax = true;
}

static void init(const char *daemon, const char *device1, const char *device2)
{
	init_behind("", daemon, device1, device2);
}

static void pair(const char *daemon, uint32_t services1, uint32_t services2)
{
	init(daemon, "", "");
	fw_all_join(&w);
	w.services = services1;
	assert_int_equal(fw_ask(&w, 1, "services", 0, true), 0);
	w.services = services2;
	assert_int_equal(fw_ask(&w, 2, "services", 0, true), 0);
}

/* Splits the pair, and measures when each node starts its agent. */
static void split(uint64_t ret_ms[3])
{
	fw_side(&w, 2, 1);
	fw_change(&w);
	ret_ms[1] = ret_ms[2] = CLU_NEVER;
	for (uint64_t ms = 0; ms <= 3 * DELAY_MS; ms += 1000) {
		for (uint32_t id = 1; id <= 2; id++)
			if (ret_ms[id] == CLU_NEVER && fw_started(&w, id, 3 - id))
				ret_ms[id] = ms;
		fw_advance(&w, 1000);
	}
	fw_done(&w);
}

static void expect_split(uint64_t n1_ms, uint64_t n2_ms)
{
	uint64_t ms[3];

	split(ms);
	assert_int_equal(ms[1], n1_ms);
	assert_int_equal(ms[2], n2_ms);
}

static void test_the_idle_node_fences_first(void **state)
{
	pair("", 0, 1);
	expect_split(0, DELAY_MS);
	pair("", 1, 0);
	assert_int_equal(w.n[2].news->first, 2);
	expect_split(DELAY_MS, 0);
	pair("", 0, 0);
	expect_split(0, DELAY_MS);
}

static void test_a_setting_lets_the_busy_node_win(void **state)
{
	pair("two_node_winner='busy' two_node_delay='5'", 1, 2);
	expect_split(5000, 0);
}

static void test_a_delay_in_the_file_decides_unless_both_are_equal(void **state)
{
	init("", "delay='4'", "");
	fw_all_join(&w);
	expect_split(0, 0);
	init("", "delay='4'", "delay='4'");
	fw_all_join(&w);
	expect_split(0, DELAY_MS);
}

/* A wait of n2 would cancel the delay with which n1 switches it off. */
static void test_a_delay_behind_kdump_decides(void **state)
{
	const char *kdump = "<method name='0'><device name='dump'/></method>";

	init_behind(kdump, "", "", "delay='20'");
	fw_all_join(&w);
	expect_split(0, 0);
	init_behind(kdump, "", "", "");
	fw_all_join(&w);
	expect_split(0, DELAY_MS);
}

/* If both first methods fail, n1 switches n2 off after 20 s: just when the plain wait of n2 would end. */
static void test_a_delay_of_a_backup_method_lengthens_the_wait(void **state)
{
	init_behind("<method name='0'><device name='d1'/></method>", "", "", "delay='20'");
	fw_all_join(&w);
	expect_split(0, DELAY_MS + 20000);
}

static void test_a_peer_of_an_earlier_release_fences_first(void **state)
{
	init("", "", "");
	fw_start(&w, 1);
	w.n[2].up = true;
	fw_start_daemon(&w, 2); /* reports no boot */
	assert_int_equal(fw_ask(&w, 1, "join", 0, true), 0);
	assert_int_equal(fw_ask(&w, 2, "join", 0, true), 0);
	fw_crash(&w, 2);
	fw_advance(&w, DELAY_MS - 1);
	assert_int_equal(fw_started(&w, 1, 2), 0);
	fw_advance(&w, 1);
	assert_int_equal(fw_started(&w, 1, 2), 1);
	fw_done(&w);
}

/* The services move there and back, and the network splits after each number of messages. */
static void test_a_split_within_a_handover_has_one_winner(void **state)
{
	for (int delivered = 0; delivered < 12; delivered++) {
		uint64_t ms[3];

		pair("", 0, 1);
		w.deliveries = 1 + delivered;
		w.services = 2;
		fw_ask(&w, 1, "services", 0, true);
		w.services = 3;
		fw_ask(&w, 2, "services", 0, true);
		split(ms);
		assert_true(ms[1] != CLU_NEVER && ms[2] != CLU_NEVER);
		assert_true(llabs((long long)ms[1] - (long long)ms[2]) >= DELAY_MS);
	}
}

static void test_the_first_keeps_its_state_when_the_split_heals(void **state)
{
	pair("", 1, 0);
	fw_side(&w, 2, 1);
	fw_change(&w);
	fw_side(&w, 2, 0);
	fw_change(&w);
	fw_advance(&w, 3 * DELAY_MS);
	assert_non_null(fw_child(&w, 2, 1));
	assert_int_equal(fw_started(&w, 1, 2), 0);
	fw_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_idle_node_fences_first),
		cmocka_unit_test(test_a_setting_lets_the_busy_node_win),
		cmocka_unit_test(test_a_delay_in_the_file_decides_unless_both_are_equal),
		cmocka_unit_test(test_a_delay_behind_kdump_decides),
		cmocka_unit_test(test_a_delay_of_a_backup_method_lengthens_the_wait),
		cmocka_unit_test(test_a_peer_of_an_earlier_release_fences_first),
		cmocka_unit_test(test_a_split_within_a_handover_has_one_winner),
		cmocka_unit_test(test_the_first_keeps_its_state_when_the_split_heals),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
