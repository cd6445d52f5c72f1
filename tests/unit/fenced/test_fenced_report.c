/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A victim that is back: only its own report of a new boot or of a stop releases it. */
#include <string.h>

#include "fdom_world.h"

static struct fw_world w;
static unsigned held[FW_NODES + 1];

static unsigned holdings(void *ctx)
{
	return held[((struct fw_node *)ctx)->id];
}

static void begin(unsigned nodes, uint32_t proto)
{
	memset(held, 0, sizeof(held));
	fw_init(&w, nodes, FW_DEFAULTS);
	w.opt.holdings = holdings;
	w.proto = proto;
	fw_all_join(&w);
	for (uint32_t id = 1; id <= nodes; id++)
		(void)fw_ask(&w, id, "hold", 0, true);
}

/* The nodes up to `last` hear each other, and each of the others is alone. */
static void connect_up_to(uint32_t last)
{
	for (uint32_t id = 1; id <= w.count; id++)
		fw_side(&w, id, id <= last ? 0 : (int)id);
	fw_change(&w);
}

static void outage(void)
{
	connect_up_to(1);
	fw_advance(&w, 14000);
	connect_up_to(w.count);
}

static void expect_all_back(void)
{
	fw_advance(&w, 200000);
	for (uint32_t id = 1; id <= w.count; id++) {
		assert_int_equal(w.n[id].news->n_members, w.count);
		assert_int_equal(w.n[id].n_child, 0);
		assert_int_equal(w.n[id].killed_node, 0);
	}
}

static bool resets_without_corosync(uint32_t id)
{
	const struct clu_event gone = { .type = CLU_EV_PEER, .now_ms = w.now_ms, .u.peer.kind = CLU_PEER_COROSYNC };
	struct clu_out *out = clu_out_new();
	bool resets = false;

	assert_int_equal(fdom_ops.step(w.n[id].d, &gone, out), 0);
	for (unsigned i = 0; i < clu_out_count(out); i++)
		resets |= clu_out_get(out, i)->type == CLU_ACT_FATAL && clu_out_get(out, i)->u.fatal.code == CLU_FATAL_RESET;
	clu_out_free(out);
	return resets;
}

static void test_kernel_locks_without_corosync_need_a_boot_after_a_split(void **state)
{
	begin(3, 0);
	held[1] = held[2] = FDOM_HOLDS_KERNEL_LOCKS;
	assert_false(resets_without_corosync(1));
	connect_up_to(1);
	assert_true(resets_without_corosync(2));
	assert_false(resets_without_corosync(3));
	fw_done(&w);
}

static void test_stopped_nodes_rejoin(void **state)
{
	begin(5, 0);
	for (unsigned i = 0; i < 20; i++) {
		connect_up_to(1);
		for (uint32_t last = 2; last <= 5; last++) {
			fw_advance(&w, 1500 * i);
			connect_up_to(last);
		}
		expect_all_back();
	}
	assert_string_equal(fw_last(&w, 1, 5)->how, "member");
	assert_true(fw_last(&w, 1, 5)->stopped);
	fw_done(&w);
}

static void test_a_node_that_stays_away_is_fenced(void **state)
{
	begin(3, 0);
	connect_up_to(1);
	connect_up_to(2);
	fw_advance(&w, 29999);
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "the network has failed"));
	fw_advance(&w, 1);
	assert_non_null(fw_child(&w, 1, 3));
	fw_done(&w);
}

static void test_silence_shows_an_outage_that_cost_no_quorum(void **state)
{
	static const uint32_t silent[] = { 2, 3 };

	for (unsigned ms = 500; ms <= 4000; ms += 3500) {
		struct clu_event ev = { .type = CLU_EV_DEVICE };

		begin(3, 0);
		ev.u.device = (struct clu_device){ .what = FDOM_DEVICE_SILENT, .data = silent, .len = sizeof(silent) };
		fw_event(&w, 1, &ev);
		fw_advance(&w, ms);
		ev.u.device.len = 0;
		fw_event(&w, 1, &ev);
		connect_up_to(2);
		assert_int_equal(fw_started(&w, 1, 3), ms == 500);
		fw_done(&w);
	}
}

static void test_a_half_without_its_uplink_may_only_be_the_first_to_reach_qnetd(void **state)
{
	static const char node[] =
		"<clusternode name='n%u' nodeid='%u'><fence><method name='m'><device name='d' port='%u'/></method></fence></clusternode>";
	static const struct {
		uint32_t nodes, left;
		unsigned before_ms, vote_ms; /* from the news of the link to the loss, and from there to the quorum */
		bool carrier, waits;
	} rows[] = {
		{ 2, 1, 6000, 0, false, true },
		{ 2, 1, 6000, 20000, false, true },
		{ 2, 1, 60000, 0, false, false },
		{ 2, 1, 6000, 0, true, false },
		{ 4, 2, 6000, 0, false, true },
		{ 4, 3, 6000, 0, false, false },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct fdom_networks all = { .n = 1, .of[0].carrier = rows[i].carrier };
		const struct clu_device said = { FDOM_DEVICE_NETWORKS, .data = &all, .len = sizeof(all) };
		struct clu_buf xml = CLU_BUF_INIT;

		fw_init(&w, rows[i].nodes, "");
		w.votes_needed = rows[i].nodes / 2;
		clu_buf_str(&xml, "<cluster name='t' config_version='1'><qdevice host='q'/><clusternodes>");
		for (unsigned id = 1; id <= w.count; id++)
			clu_buf_printf(&xml, node, id, id, id);
		clu_buf_str(&xml, "</clusternodes><fencedevices><fencedevice name='d' agent='fence_test'/></fencedevices></cluster>");
		fw_configure(&w, clu_buf_text(&xml));
		clu_buf_free(&xml);
		fw_all_join(&w);
		fw_event(&w, 1, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device = said });
		fw_advance(&w, rows[i].before_ms);
		w.no_quorum_event = true;
		connect_up_to(rows[i].left);
		fw_advance(&w, rows[i].vote_ms);
		fw_quorum(&w);
		fw_pump(&w);
		fw_advance(&w, 29999);
		assert_int_equal(fw_started(&w, 1, rows[i].left + 1), !rows[i].waits);
		fw_advance(&w, 1);
		assert_int_equal(fw_started(&w, 1, rows[i].left + 1), 1);
		fw_done(&w);
	}
}

static void test_locks_and_imports_are_fenced_at_once(void **state)
{
	for (unsigned what = FDOM_HOLDS_LOCKSPACE; what <= FDOM_HOLDS_KERNEL_LOCKS; what *= 2) {
		begin(3, 0);
		held[3] = what;
		outage();
		assert_null(fw_victim(&w, 1, 2));
		assert_non_null(fw_child(&w, 1, 3));
		fw_done(&w);
	}
}

static void test_a_slow_stop_is_waited_for(void **state)
{
	begin(3, 0);
	held[3] = FDOM_HOLDS_SERVICE;
	outage();
	fw_advance(&w, FDOM_STOP_MS - 1000);
	assert_non_null(strstr(fw_victim(&w, 1, 3)->why, "stops its services"));
	assert_string_equal(fw_victim(&w, 1, 3)->remedy, "");
	held[3] = 0;
	expect_all_back();
	held[3] = FDOM_HOLDS_SERVICE;
	outage();
	fw_advance(&w, FDOM_STOP_MS);
	assert_non_null(fw_child(&w, 1, 3));
	fw_done(&w);
}

static void test_a_frozen_service_is_not_waited_for(void **state)
{
	begin(3, 0);
	w.services = w.left = 1;
	assert_int_equal(fw_ask(&w, 3, "services", 0, true), 0);
	outage();
	assert_non_null(fw_child(&w, 1, 3));
	fw_done(&w);
}

static void test_a_new_corosync_is_no_new_boot(void **state)
{
	begin(3, 0);
	w.agent = FW_FAIL;
	held[3] = FDOM_HOLDS_SERVICE;
	fw_crash(&w, 3);
	w.n[3].up = true;
	fw_start_daemon(&w, 3);
	fw_advance(&w, 5000);
	assert_non_null(fw_victim(&w, 1, 3));
	fw_crash(&w, 3);
	fw_start(&w, 3);
	assert_null(fw_victim(&w, 1, 3));
	assert_false(fw_last(&w, 1, 3)->stopped);
	fw_done(&w);
}

static void test_a_new_boot_that_has_worked_elsewhere_must_stop(void **state)
{
	begin(3, 0);
	w.agent = FW_FAIL;
	fw_crash(&w, 3);
	held[3] = FDOM_HOLDS_SERVICE;
	w.opt.abandoned = true;
	fw_start(&w, 3);
	assert_non_null(fw_victim(&w, 1, 3));
	held[3] = 0;
	fw_advance(&w, 1000);
	assert_true(fw_last(&w, 1, 3)->stopped);
	fw_done(&w);
}

static void test_a_stop_undoes_no_request_and_no_fencing(void **state)
{
	begin(5, 0);
	connect_up_to(4);
	fw_child_end(&w, 1, 5, 0, "");
	w.agent = FW_FAIL;
	assert_int_equal(fw_ask(&w, 1, "victim", 4, true), 0);
	connect_up_to(5);
	fw_advance(&w, 5000);
	assert_non_null(fw_victim(&w, 1, 4));
	assert_non_null(fw_victim(&w, 1, 5));
	fw_done(&w);
}

static void test_numbers_grow_for_the_side_that_loses(void **state)
{
	begin(3, 0);
	connect_up_to(1);
	w.n[3].d->domain.seq = 100;
	connect_up_to(3);
	assert_true(fw_last(&w, 3, 3)->seq > 100);
	fw_done(&w);
}

/* corosync tells of the joins before it tells the new ring's id and nodes. */
static void test_an_old_list_of_nodes_releases_nobody(void **state)
{
	for (uint32_t proto = FDOM_PROTO_MIN; proto <= FDOM_PROTO_REPORT; proto++) {
		begin(3, proto);
		held[2] = held[3] = FDOM_HOLDS_KERNEL_LOCKS;
		connect_up_to(1);
		w.ring -= 4;
		w.no_quorum_event = true;
		connect_up_to(3);
		assert_null(fw_last(&w, 1, 2));
		assert_null(fw_last(&w, 1, 3));
		fw_done(&w);
	}
}

static void test_the_previous_release_knows_only_restarts(void **state)
{
	begin(3, FDOM_PROTO_MIN);
	w.agent = FW_FAIL;
	outage();
	assert_non_null(fw_victim(&w, 1, 3));
	fw_crash(&w, 3);
	w.proto = 0;
	fw_start(&w, 3);
	assert_null(fw_victim(&w, 1, 3));
	fw_done(&w);
}

static void test_an_outage_is_not_taken_for_a_closed_port(void **state)
{
	const struct fdom_overdue overdue = { .token_at_ms = 1 };
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { FDOM_DEVICE_OVERDUE, 1, 0, &overdue, sizeof(overdue) } };

	begin(3, 0);
	fw_event(&w, 1, &ev);
	fw_event(&w, 1, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device = { .what = FDOM_DEVICE_CHANNEL, .id = 1 } });
	fw_advance(&w, 60000);
	assert_false(fw_noted(&w, 1, "fdom.channel"));
	ev.u.device.len = 0;
	fw_event(&w, 1, &ev);
	fw_advance(&w, 60000);
	assert_true(fw_noted(&w, 1, "fdom.channel"));
	fw_done(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_stopped_nodes_rejoin),
		cmocka_unit_test(test_a_node_that_stays_away_is_fenced),
		cmocka_unit_test(test_silence_shows_an_outage_that_cost_no_quorum),
		cmocka_unit_test(test_a_half_without_its_uplink_may_only_be_the_first_to_reach_qnetd),
		cmocka_unit_test(test_locks_and_imports_are_fenced_at_once),
		cmocka_unit_test(test_kernel_locks_without_corosync_need_a_boot_after_a_split),
		cmocka_unit_test(test_a_slow_stop_is_waited_for),
		cmocka_unit_test(test_a_frozen_service_is_not_waited_for),
		cmocka_unit_test(test_a_new_corosync_is_no_new_boot),
		cmocka_unit_test(test_a_new_boot_that_has_worked_elsewhere_must_stop),
		cmocka_unit_test(test_a_stop_undoes_no_request_and_no_fencing),
		cmocka_unit_test(test_numbers_grow_for_the_side_that_loses),
		cmocka_unit_test(test_an_old_list_of_nodes_releases_nobody),
		cmocka_unit_test(test_the_previous_release_knows_only_restarts),
		cmocka_unit_test(test_an_outage_is_not_taken_for_a_closed_port),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
