/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A fencing and an expulsion count for one incarnation of a node. */
#include <string.h>

#include "fdom_world.h"

static struct fw_world w;

static const char *alarm_of(uint32_t id, uint32_t about)
{
	assert_int_equal(fw_ask(&w, id, "info", 0, false), 0);
	return w.n[id].news->nodes[about - 1]->alarm;
}

static void test_a_member_that_is_declared_fenced_ends_its_corosync(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	assert_int_equal(fw_ask(&w, 1, "external", 3, true), 0);
	assert_int_equal(w.n[3].killed_node, 3);
	assert_int_equal(w.n[1].killed_node, 0);
	assert_string_equal(alarm_of(1, 3), "");
	/* It stays all the same, as when its fenced hangs. */
	fw_advance(&w, 1000);
	assert_int_equal(w.n[1].killed_node, 3);
	assert_int_equal(w.n[2].killed_node, 0);
	fw_done(&w);
}

static void test_another_member_expels_the_master(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	assert_int_equal(fw_ask(&w, 3, "external", 1, true), 0);
	fw_advance(&w, 1000);
	assert_int_equal(w.n[2].killed_node, 1);
	fw_done(&w);
}

static void test_a_node_that_outlives_its_power_device_resets_itself(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	fw_ask(&w, 3, "hold", 0, true);
	w.power_devices = "pdu port 7";
	assert_int_equal(fw_ask(&w, 1, "external", 3, true), 0);
	assert_true(w.n[3].fatal);
	assert_non_null(strstr(alarm_of(2, 3), "pdu port 7"));
	assert_true(fw_noted(&w, 1, "fdom.wrong_outlet n3"));
	fw_crash(&w, 3);
	fw_start(&w, 3);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	assert_non_null(strstr(alarm_of(3, 3), "pdu port 7"));
	fw_crash(&w, 3);
	assert_int_equal(fw_ask(&w, 1, "external", 3, true), 0);
	assert_string_equal(alarm_of(1, 3), "");
	fw_done(&w);
}

static void fence_in_a_split(void)
{
	fw_three(&w, FW_DEFAULTS);
	fw_side(&w, 3, 1);
	fw_change(&w);
	w.power_devices = "pdu port 7";
	assert_int_equal(fw_ask(&w, 1, "external", 3, true), 0);
}

static void test_a_return_without_a_reboot_names_the_device(void **state)
{
	fence_in_a_split();
	fw_side(&w, 3, 0);
	fw_change(&w);
	assert_non_null(strstr(alarm_of(2, 3), "pdu port 7"));
	fw_done(&w);

	/* Only the cluster software was restarted. */
	fence_in_a_split();
	fw_kill_daemon(&w, 3);
	fw_side(&w, 3, 0);
	fw_start_daemon(&w, 3);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	assert_non_null(strstr(alarm_of(2, 3), "pdu port 7"));
	fw_done(&w);
}

static void test_a_reboot_raises_no_alarm(void **state)
{
	fence_in_a_split();
	fw_crash(&w, 3);
	fw_side(&w, 3, 0);
	fw_start(&w, 3);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	fw_advance(&w, 60000);
	assert_string_equal(alarm_of(2, 3), "");
	assert_int_equal(w.n[1].killed_node + w.n[3].killed_node, 0);
	fw_done(&w);
}

static void test_no_kill_request_follows_a_quick_reboot(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	fw_kill_daemon(&w, 3);
	fw_advance(&w, 5000);
	assert_non_null(fw_child(&w, 1, 3));
	/* The agent reboots it. The node is never seen missing. */
	fw_change(&w);
	fw_child_end(&w, 1, 3, 0, "");
	fw_advance(&w, 60000);
	assert_int_equal(w.n[1].killed_node, 0);
	fw_done(&w);
}

/* Lock spaces wait for a member that stands as fenced, and dlm_fence would take its next failure for fenced. */
static void test_a_node_that_joins_after_a_quick_reboot_is_back(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	fw_kill_daemon(&w, 3);
	w.n[3].boot++;
	fw_change(&w);
	fw_start_daemon(&w, 3);
	assert_int_equal(fw_ask(&w, 1, "ack", 3, true), 0);
	assert_int_equal(fw_ask(&w, 3, "join", 0, true), 0);
	assert_false(fw_last(&w, 2, 3)->standing);
	fw_done(&w);
}

/* corosync reports the members of a group before the ring that has brought them. */
static void test_a_new_fenced_in_the_old_ring_is_told_apart_by_its_boot(void **state)
{
	for (int rebooted = 0; rebooted < 2; rebooted++) {
		fw_three(&w, FW_DEFAULTS);
		fw_kill_daemon(&w, 3);
		w.n[3].boot += (uint64_t)rebooted;
		w.ring -= 4;
		fw_start_daemon(&w, 3);
		fw_ask(&w, 3, "join", 0, true);
		assert_int_equal(w.n[3].killed_node, rebooted ? 0 : 3);
		fw_done(&w);
	}
}

static void test_a_node_without_fenced_is_expelled_after_its_agent(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	fw_kill_daemon(&w, 3);
	fw_advance(&w, 5000);
	assert_int_equal(w.n[1].killed_node, 0);
	fw_child_end(&w, 1, 3, 0, "");
	fw_advance(&w, 1000);
	assert_int_equal(w.n[1].killed_node, 3);
	assert_int_equal(w.n[2].killed_node, 0);
	fw_done(&w);
}

/* After a three-way split the master has quorum only with its victims' votes. */
static void test_a_merged_victim_is_expelled_after_the_first_attempt(void **state)
{
	fw_three(&w, FW_DEFAULTS);
	fw_side(&w, 2, 1);
	fw_side(&w, 3, 2);
	fw_change(&w);
	fw_side(&w, 2, 0);
	fw_side(&w, 3, 0);
	fw_change(&w);
	fw_advance(&w, 5000);
	assert_non_null(fw_child(&w, 1, 3));
	assert_int_equal(w.n[1].killed_node + w.n[2].killed_node + w.n[3].killed_node, 0);
	while (fw_child(&w, 1, 3))
		fw_child_end(&w, 1, 3, 1, "no answer");
	assert_int_equal(w.n[3].killed_node, 3);
	fw_done(&w);
}

static void test_an_order_for_an_earlier_incarnation_is_ignored(void **state)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;
	uint8_t bytes[64];

	fw_three(&w, FW_DEFAULTS);
	m.kind = HAWSER__FDOM_KIND__FDOM_EXPEL;
	m.nodeid = 3;
	m.incarnation = w.n[3].incarnation;
	fw_crash(&w, 3);
	fw_start(&w, 3);
	assert_int_equal(clu_group_send(w.n[1].g, bytes, hawser__fdom_message__pack(&m, bytes)), 0);
	fw_pump(&w);
	assert_int_equal(w.n[3].killed_node, 0);
	fw_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_member_that_is_declared_fenced_ends_its_corosync),
		cmocka_unit_test(test_another_member_expels_the_master),
		cmocka_unit_test(test_a_node_that_outlives_its_power_device_resets_itself),
		cmocka_unit_test(test_a_return_without_a_reboot_names_the_device),
		cmocka_unit_test(test_a_reboot_raises_no_alarm),
		cmocka_unit_test(test_no_kill_request_follows_a_quick_reboot),
		cmocka_unit_test(test_a_node_that_joins_after_a_quick_reboot_is_back),
		cmocka_unit_test(test_a_new_fenced_in_the_old_ring_is_told_apart_by_its_boot),
		cmocka_unit_test(test_a_node_without_fenced_is_expelled_after_its_agent),
		cmocka_unit_test(test_a_merged_victim_is_expelled_after_the_first_attempt),
		cmocka_unit_test(test_an_order_for_an_earlier_incarnation_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
