/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who fences first in a two_node cluster. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
	w.opt.ping_program = FW_PING;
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
	expect_split(0, DELAY_MS + 4000);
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

static void test_a_standby_that_cannot_fence_loses_the_merge(void **state)
{
	pair("", 0, 1);
	w.agent = FW_FAIL;
	fw_side(&w, 2, 1);
	fw_change(&w);
	fw_advance(&w, DELAY_MS - 1);
	fw_side(&w, 2, 0);
	fw_change(&w);
	assert_true(fw_noted(&w, 1, "fdom.merged") && !fw_noted(&w, 2, "fdom.merged"));
	fw_done(&w);
}

static void report(uint32_t id, enum clu_fitness fitness, uint32_t services)
{
	w.fitness = fitness;
	w.services = services;
	assert_int_equal(fw_ask(&w, id, "services", 0, true), 0);
}

static void test_an_unfit_node_fences_later_but_does(void **state)
{
	for (enum clu_fitness fitness = CLU_IMPAIRED; fitness <= CLU_UNAVAILABLE; fitness++) {
		pair("", 0, 1);
		report(1, fitness, 0);
		assert_int_equal(w.n[1].news->first, 2);
		fw_side(&w, 2, 1);
		fw_change(&w);
		assert_non_null(fw_child(&w, 2, 1));
		assert_non_null(strstr(fw_victim(&w, 1, 2)->why, fitness == CLU_IMPAIRED ? "unhealthy" : "drained"));
		fw_advance(&w, (1 + 4 * fitness) * DELAY_MS - 1);
		assert_int_equal(fw_started(&w, 1, 2), 0);
		fw_advance(&w, 1);
		assert_non_null(fw_child(&w, 1, 2));
		fw_done(&w);
	}
}

static void test_an_operator_may_fence_only_in_a_turn_of_the_node(void **state)
{
	static const struct {
		uint32_t n1_ms, n2_ms;
	} waits[] = { { DELAY_MS, 0 }, { DELAY_MS / 2, 3 * DELAY_MS / 2 }, { 0, DELAY_MS }, { 3 * DELAY_MS / 2, DELAY_MS / 2 } };

	pair("", 0, 1);
	report(1, CLU_UNAVAILABLE, 0);
	w.agent = FW_FAIL;
	fw_side(&w, 2, 1);
	fw_change(&w);
	for (size_t i = 0; i < sizeof(waits) / sizeof(waits[0]); i++) {
		assert_int_equal(fw_victim(&w, 1, 2)->turn_in_ms, waits[i].n1_ms);
		assert_int_equal(fw_victim(&w, 2, 1)->turn_in_ms, waits[i].n2_ms);
		fw_advance(&w, DELAY_MS / 2);
	}
	fw_done(&w);
}

static void test_a_node_that_stalled_loses_the_merge(void **state)
{
	pair("", 0, 1);
	w.now_ms += 12000;
	w.n[2].d->now_ms = w.now_ms; /* only n1 has missed its timer */
	fw_side(&w, 2, 1);
	fw_change(&w);
	assert_non_null(strstr(fw_victim(&w, 1, 2)->why, "stalled"));
	fw_side(&w, 2, 0);
	fw_change(&w);
	fw_advance(&w, DELAY_MS);
	assert_non_null(fw_child(&w, 2, 1));
	assert_int_equal(fw_started(&w, 1, 2), 0);
	fw_done(&w);
}

static void test_retries_stay_in_their_turns(void **state)
{
	unsigned before[3] = { 0 };

	pair("post_fail_delay='25'", 0, 1);
	w.agent = FW_FAIL;
	fw_side(&w, 2, 1);
	fw_change(&w);
	fw_advance(&w, 25000 - 1);
	for (unsigned half = 0; half < 24; half++) {
		fw_advance(&w, DELAY_MS / 2);
		for (uint32_t id = 1; id <= 2; id++) {
			unsigned now = fw_started(&w, id, 3 - id);

			if (half % 4 != 2 * (id - 1))
				assert_int_equal(now, before[id]);
			else if (id == 1 || half == 2)
				assert_true(now > before[id]);
			before[id] = now;
		}
	}
	assert_true(before[2] > 1);
	fw_done(&w);
}

/* Both nodes have a BMC that can be asked. */
static void init_with_bmcs(const char *cman, const char *daemon)
{
	char xml[1024];

	init("", "", "");
	snprintf(xml, sizeof(xml),
		"<cluster name='t' config_version='1'><cman two_node='1' expected_votes='1' %s/><fence_daemon %s/><clusternodes>"
		"<clusternode name='n1' nodeid='1'><fence><method name='1'><device name='d1'/></method></fence></clusternode>"
		"<clusternode name='n2' nodeid='2'><altname name='other'/><fence><method name='1'><device name='d2'/></method>"
		"</fence></clusternode></clusternodes><fencedevices><fencedevice name='d1' agent='fence_ilo'/>"
		"<fencedevice name='d2' agent='fence_ilo'/></fencedevices>"
		"<rm><service name='s'><ip address='192.0.2.1/24'/><ip address='2001:db8::1'/></service></rm></cluster>",
		cman, daemon);
	fw_configure(&w, xml);
}

static bool runs(uint32_t id, const char *action)
{
	const struct fw_child *c = fw_child(&w, id, 3 - id);

	return c && strstr(c->input, action);
}

/* Every probe of the device ends with this exit code. */
static void pass(uint32_t id, unsigned seconds, int status)
{
	for (unsigned i = 0; i < seconds; i++) {
		if (runs(id, "action=status"))
			fw_child_end(&w, id, 3 - id, status, "no route");
		fw_advance(&w, 1000);
	}
}

static void test_an_outage_of_the_devices_does_not_use_up_the_lead(void **state)
{
	init_with_bmcs("", "");
	fw_all_join(&w);
	fw_side(&w, 2, 1);
	fw_change(&w);
	pass(2, 58, 1);
	assert_non_null(strstr(fw_victim(&w, 2, 1)->why, "none of its fence methods answers: device d1"));
	pass(2, 41, 0);
	assert_false(runs(2, "action=off"));
	pass(2, 2, 0);
	assert_true(runs(2, "action=off"));
	fw_done(&w);
}

static void tell_networks(uint32_t id, const struct fdom_networks *all)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { FDOM_DEVICE_NETWORKS, .data = all, .len = sizeof(*all) } };

	fw_event(&w, id, &ev);
}

/* n1 misses the token each second for a minute, and n2's BMC says "on". Returns how often that was asked. */
static unsigned inquiries(const char *daemon, bool proven, bool can_force)
{
	struct fdom_totem totem = { .done = can_force, .n_peers = 1, .peers = { { .nodeid = 2 } } };
	struct fdom_overdue overdue = { .times = { 3000, 3600, 561, 50 } };
	struct clu_event ev = { .type = CLU_EV_DEVICE };
	unsigned asked;

	init_with_bmcs("", daemon);
	w.opt.no_scheduled_check = true;
	w.opt.devices_are_proven = proven;
	w.agent = FW_OK;
	fw_all_join(&w);
	for (unsigned i = 0; i < 60; i++) {
		overdue.token_at_ms = w.now_ms;
		ev.u.device = (struct clu_device){ .what = FDOM_DEVICE_OVERDUE, .data = &overdue, .len = sizeof(overdue) };
		fw_event(&w, 1, &ev);
		totem.id = w.n[1].d->exec->early.round;
		ev.u.device = (struct clu_device){ .what = FDOM_DEVICE_TOTEM, .data = &totem, .len = sizeof(totem) };
		fw_event(&w, 1, &ev);
		fw_advance(&w, 1000);
	}
	assert_int_equal(w.n[2].n_child, 0);
	asked = w.n[1].n_child;
	fw_done(&w);
	return asked;
}

static void test_devices_are_asked_seldom_and_only_where_that_helps(void **state)
{
	assert_int_equal(inquiries("", true, true), 7);
	assert_int_equal(inquiries("", false, true), 0);
	assert_int_equal(inquiries("", true, false), 0);
	assert_int_equal(inquiries("early_ring='0'", true, true), 0);
}

static void test_only_the_link_to_the_clients_costs_the_lead(void **state)
{
	static const struct {
		bool waits;
		struct fdom_networks all;
	} rows[] = {
		{ true, { 1, { { 1, 4, false, false, 25, { 192, 0, 2, 127 } } } } },
		{ false, { 1, { { 1, 4, false, false, 25, { 192, 0, 2, 129 } } } } },
		{ false, { 1, { { 1, 16, false, false, 24, { 192, 0, 2 } } } } },
		{ false, { 2, { { 1, 4, false, false, 24, { 192, 0, 2, 7 } }, { 2, 4, true, false, 24, { 192, 0, 2, 8 } } } } },
		{ true, { 1, { { 1, 16, false, false, 64, { 0x20, 1, 0xd, 0xb8 } } } } },
		{ false, { 2, { { 1, 16, false, 0, 64, { 0x20, 1, 0xd, 0xb8 } }, { 2, 4, true, 0, 24, { 192, 0, 2, 8 } } } } },
		{ true, { 1, { { .carrier = false } } } },
		{ false, { 2, { { .carrier = false }, { .carrier = true } } } },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		init_with_bmcs("", "");
		fw_all_join(&w);
		tell_networks(1, &rows[i].all);
		fw_crash(&w, 2);
		assert_int_equal(w.n[1].news->fitness, rows[i].waits ? CLU_IMPAIRED : CLU_FIT);
		assert_int_equal(runs(1, "action=off"), !rows[i].waits);
		fw_done(&w);
	}
}

static void test_a_token_after_the_return_of_the_link_restores_the_lead(void **state)
{
	const uint32_t silent = 2;

	for (unsigned token_ms = 500; token_ms <= 2000; token_ms += 1500) {
		struct clu_event ev = { .type = CLU_EV_DEVICE };

		pair("", 0, 1);
		tell_networks(1, &(struct fdom_networks){ .n = 1 });
		tell_networks(1, &(struct fdom_networks){ .n = 1, .of[0].carrier = true });
		ev.u.device = (struct clu_device){ FDOM_DEVICE_SILENT, .id = w.now_ms + token_ms, .data = &silent, .len = 4 };
		fw_advance(&w, 5000);
		fw_event(&w, 1, &ev);
		expect_split(token_ms == 500 ? CLU_NEVER : 0, DELAY_MS);
	}
}

static void test_a_link_that_has_just_returned_counts_as_lost(void **state)
{
	for (unsigned ago_s = 5; ago_s <= 15; ago_s += 10) {
		pair("", 0, 1);
		tell_networks(1, &(struct fdom_networks){ .n = 1 });
		tell_networks(1, &(struct fdom_networks){ .n = 1, .of[0].carrier = true });
		fw_advance(&w, ago_s * 1000);
		expect_split(ago_s == 5 ? CLU_NEVER : 0, DELAY_MS);
	}
}

static void test_the_return_of_the_switch_ends_the_longer_wait(void **state)
{
	pair("", 0, 1);
	for (uint32_t id = 1; id <= 2; id++)
		tell_networks(id, &(struct fdom_networks){ .n = 1 });
	fw_side(&w, 2, 1);
	fw_change(&w);
	assert_non_null(strstr(fw_victim(&w, 1, 2)->why, "lost the link"));
	fw_side(&w, 2, 0);
	fw_change(&w);
	fw_advance(&w, 2 * DELAY_MS);
	assert_non_null(fw_child(&w, 1, 2));
	assert_int_equal(fw_started(&w, 2, 1), 0);
	fw_done(&w);
}

static void boot_alone(const char *cman, const char *daemon)
{
	init_with_bmcs(cman, daemon);
	fw_start(&w, 1);
	assert_int_equal(fw_ask(&w, 1, "join", 0, true), 0);
}

static void test_a_node_that_boots_fences_only_a_silent_peer_and_leaves_it_off(void **state)
{
	boot_alone("", "");
	assert_null(strstr(fw_victim(&w, 1, 2)->why, "fence_node"));
	pass(1, 599, 2);
	assert_true(!runs(1, "action=off") && !fw_child(&w, 1, 0));
	assert_non_null(strstr(fw_victim(&w, 1, 2)->why, "may be serving"));
	assert_non_null(strstr(fw_victim(&w, 1, 2)->why, "fence_node n2"));
	pass(1, 2, 0);
	assert_string_equal(fw_child(&w, 1, 0)->input, " n2 other 192.0.2.1/24 2001:db8::1");
	fw_child_end(&w, 1, 0, 0, "other answers\n");
	assert_non_null(strstr(fw_victim(&w, 1, 2)->why, "while other answers"));
	pass(1, 50, 0);
	fw_child_end(&w, 1, 0, 1, "n2 cannot be resolved");
	pass(1, 50, 0);
	assert_false(runs(1, "action=off"));
	fw_child_end(&w, 1, 0, 2, "no address answers\n");
	pass(1, 40, 0);
	assert_true(runs(1, "action=off"));
	fw_child_end(&w, 1, 2, 0, "");
	assert_true(fw_last(&w, 1, 2)->standing && !runs(1, "action=on") && fw_noted(&w, 1, "fdom.left_off"));
	fw_done(&w);
}

static void test_a_peer_whose_fenced_died_is_not_waited_for(void **state)
{
	boot_alone("", "two_node_boot_wait='-1'");
	w.opt.abandoned = true;
	fw_start(&w, 2);
	pass(1, 7, 0);
	assert_true(runs(1, "action=off"));
	fw_done(&w);
}

static void test_the_file_sets_the_boot_wait(void **state)
{
	boot_alone("", "two_node_boot_wait='-1'");
	pass(1, 900, 0);
	assert_true(!runs(1, "action=off") && !fw_child(&w, 1, 0));
	assert_int_equal(fw_ask(&w, 1, "leave", 0, true), 0);
	fw_advance(&w, 900000);
	assert_null(fw_child(&w, 1, 2));
	fw_done(&w);
	boot_alone("wait_for_all='0'", "");
	assert_non_null(fw_child(&w, 1, 0));
	fw_done(&w);
}

static void test_a_node_starts_alone_if_a_proven_device_says_off(void **state)
{
	init_with_bmcs("", "");
	w.opt.evidence_file = "/devices";
	fw_all_join(&w);
	fw_ask(&w, 2, "check", 0, true);
	fw_child_end(&w, 2, 1, 0, "");
	fw_child_end(&w, 2, 2, 0, "");
	fw_crash(&w, 1);
	fw_crash(&w, 2);
	fw_start(&w, 1);
	assert_true(fdom_remember(w.n[1].d, w.n[1].stored));
	assert_int_equal(fw_ask(&w, 1, "join", 0, true), 0);
	pass(1, 20, 0);
	assert_false(runs(1, "action=off"));
	pass(1, 39, 2);
	assert_true(!runs(1, "action=off") && !fw_child(&w, 1, 0));
	assert_non_null(strstr(fw_victim(&w, 1, 2)->why, "which counts in 1 s"));
	pass(1, 2, 2);
	fw_child_end(&w, 1, 0, 0, "192.0.2.1 answers\n");
	pass(1, 8, 2);
	assert_false(runs(1, "action=off"));
	fw_child_end(&w, 1, 0, 2, "no address answers\n");
	assert_true(runs(1, "action=off"));
	assert_false(fdom_remember(w.n[1].d, "hawser devices 1\n12 o"));
	fw_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_devices_are_asked_seldom_and_only_where_that_helps),
		cmocka_unit_test(test_the_idle_node_fences_first),
		cmocka_unit_test(test_a_setting_lets_the_busy_node_win),
		cmocka_unit_test(test_a_delay_in_the_file_decides_unless_both_are_equal),
		cmocka_unit_test(test_a_delay_behind_kdump_decides),
		cmocka_unit_test(test_a_delay_of_a_backup_method_lengthens_the_wait),
		cmocka_unit_test(test_a_split_within_a_handover_has_one_winner),
		cmocka_unit_test(test_the_first_keeps_its_state_when_the_split_heals),
		cmocka_unit_test(test_a_standby_that_cannot_fence_loses_the_merge),
		cmocka_unit_test(test_an_unfit_node_fences_later_but_does),
		cmocka_unit_test(test_an_operator_may_fence_only_in_a_turn_of_the_node),
		cmocka_unit_test(test_a_node_that_stalled_loses_the_merge),
		cmocka_unit_test(test_retries_stay_in_their_turns),
		cmocka_unit_test(test_an_outage_of_the_devices_does_not_use_up_the_lead),
		cmocka_unit_test(test_a_node_that_boots_fences_only_a_silent_peer_and_leaves_it_off),
		cmocka_unit_test(test_only_the_link_to_the_clients_costs_the_lead),
		cmocka_unit_test(test_a_link_that_has_just_returned_counts_as_lost),
		cmocka_unit_test(test_a_token_after_the_return_of_the_link_restores_the_lead),
		cmocka_unit_test(test_the_return_of_the_switch_ends_the_longer_wait),
		cmocka_unit_test(test_a_peer_whose_fenced_died_is_not_waited_for),
		cmocka_unit_test(test_the_file_sets_the_boot_wait),
		cmocka_unit_test(test_a_node_starts_alone_if_a_proven_device_says_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
