/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A fencing is confirmed when the agent has succeeded and every storage server has cut the victim off. */
#include <errno.h>
#include <string.h>

#include "fdom_world.h"

#define SERVER 2
#define VICTIM 5

static struct fw_world w;
static uint64_t open_request;

/* Returns its client. */
static uint64_t request(uint32_t node, const Hawser__FencedRequest *q)
{
	const uint64_t client = ++w.next_client;
	struct clu_event ev = { .type = CLU_EV_REQUEST };
	uint8_t bytes[64];

	ev.u.request = (struct clu_request){ .client = client, .admin = true, .data = bytes };
	ev.u.request.len = hawser__fenced_request__pack(q, bytes);
	fw_feed(&w.n[node], &ev);
	fw_pump(&w);
	return client;
}

static void report(uint64_t cut_seq, uint64_t origin)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;

	q.verb = (char *)"storage";
	q.cut_seq = cut_seq;
	q.origin = origin;
	open_request = request(SERVER, &q);
}

static void cut_off(uint32_t victim)
{
	report(fw_victim(&w, SERVER, victim)->seq, w.n[SERVER].news->origin);
}

static int the_victim_crashes(void **state)
{
	fw_init(&w, 5, FW_DEFAULTS);
	fw_all_join(&w);
	report(0, 0);
	fw_crash(&w, VICTIM);
	return 0;
}

static int fencing_is_delayed(void **state)
{
	fw_init(&w, 5, "post_fail_delay='30'");
	fw_all_join(&w);
	report(0, 0);
	return 0;
}

static int end(void **state)
{
	fw_done(&w);
	return 0;
}

static void power_is_off_and_the_server_is_waited_for(void)
{
	fw_child_end(&w, 1, VICTIM, 0, "");
	assert_non_null(fw_victim(&w, 3, VICTIM));
	assert_non_null(strstr(fw_victim(&w, 3, VICTIM)->why, "gnbd_serv on n2"));
}

static void a_slow_server_is_waited_for(void **state)
{
	power_is_off_and_the_server_is_waited_for();
	fw_advance(&w, 120000);
	assert_int_equal(fw_started(&w, 1, VICTIM), 1);
	cut_off(VICTIM);
	assert_null(fw_victim(&w, 3, VICTIM));
	assert_string_equal(fw_last(&w, 3, VICTIM)->how, "agent");
}

static void each_member_learns_that_the_victim_is_off(void **state)
{
	assert_false(fw_victim(&w, SERVER, VICTIM)->off);
	power_is_off_and_the_server_is_waited_for();
	assert_true(fw_victim(&w, SERVER, VICTIM)->off);
	cut_off(VICTIM);
	fw_start(&w, VICTIM);
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), 0);
	fw_crash(&w, VICTIM);
	assert_false(fw_victim(&w, SERVER, VICTIM)->off);
}

static void a_report_counts_for_one_failure(void **state)
{
	cut_off(VICTIM);
	assert_non_null(fw_victim(&w, 3, VICTIM));
	fw_child_end(&w, 1, VICTIM, 0, "");
	assert_null(fw_victim(&w, 3, VICTIM));
	fw_start(&w, VICTIM);
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), 0);
	fw_crash(&w, VICTIM);
	power_is_off_and_the_server_is_waited_for();
}

static void numbers_of_another_state_do_not_count(void **state)
{
	report(1000, w.n[SERVER].news->origin - 1);
	power_is_off_and_the_server_is_waited_for();
}

static void the_server_ends(void **state)
{
	struct clu_event ev = { .type = CLU_EV_CLIENT_GONE, .u.client = open_request };

	power_is_off_and_the_server_is_waited_for();
	fw_feed(&w.n[SERVER], &ev);
	fw_pump(&w);
	assert_null(fw_victim(&w, 3, VICTIM));
}

static bool is_set(void *flag)
{
	return *(bool *)flag;
}

static void a_dead_servers_last_write_is_waited_for(void **state)
{
	struct clu_event ev = { .type = CLU_EV_CLIENT_GONE, .u.client = open_request };
	bool at_the_disk = true;

	w.n[SERVER].d->opt.storage_busy = is_set;
	w.n[SERVER].d->opt.storage_ctx = &at_the_disk;
	fw_feed(&w.n[SERVER], &ev);
	fw_pump(&w);
	power_is_off_and_the_server_is_waited_for();
	fw_advance(&w, 5000);
	assert_non_null(fw_victim(&w, 3, VICTIM));
	assert_false(w.n[3].news->nodes[SERVER - 1]->storage_stopped);
	assert_false(w.n[3].news->nodes[VICTIM - 1]->storage_stopped);
	assert_true(w.n[3].news->nodes[0]->storage_stopped);
	at_the_disk = false;
	fw_advance(&w, 100);
	assert_null(fw_victim(&w, 3, VICTIM));
	assert_in_range(w.n[3].news->nodes[SERVER - 1]->heard_ms, w.now_ms - 100, w.now_ms);
	assert_in_range(w.n[3].news->nodes[VICTIM - 1]->heard_ms, w.now_ms - 100, w.now_ms);
	assert_int_equal(w.n[3].news->nodes[3]->heard_ms, 1);
	assert_int_equal(fw_ask(&w, SERVER, "leave", 0, true), 0);
	fw_crash(&w, SERVER);
	assert_true(w.n[3].news->nodes[SERVER - 1]->storage_stopped);
}

static void ask_to_fence(uint64_t seen_ms)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;

	q.verb = (char *)"victim";
	q.nodeid = VICTIM;
	q.seen_ms = seen_ms;
	(void)request(3, &q);
}

static void a_node_that_was_seen_after_its_fencing_is_fenced_again(void **state)
{
	uint64_t fenced_ms;

	power_is_off_and_the_server_is_waited_for();
	cut_off(VICTIM);
	fenced_ms = w.now_ms;
	fw_advance(&w, 5000);
	ask_to_fence(fenced_ms - 1);
	assert_null(fw_victim(&w, 3, VICTIM));
	assert_int_equal(fw_ask(&w, 1, "external", VICTIM, true), 0);
	assert_int_equal(fw_ask(&w, 3, "info", 0, true), 0);
	assert_int_equal(w.n[3].news->nodes[VICTIM - 1]->heard_ms, w.now_ms);
	fw_advance(&w, 5000);
	ask_to_fence(w.now_ms);
	assert_non_null(fw_victim(&w, 3, VICTIM));
}

static void the_servers_machine_fails(void **state)
{
	power_is_off_and_the_server_is_waited_for();
	fw_crash(&w, SERVER);
	assert_non_null(fw_victim(&w, 3, VICTIM));
	fw_child_end(&w, 1, SERVER, 0, "");
	assert_int_equal(w.n[3].news->n_victims, 0);
}

static void two_lost_servers_do_not_wait_for_each_other(void **state)
{
	Hawser__FencedRequest q = HAWSER__FENCED_REQUEST__INIT;

	assert_int_equal(fw_ask(&w, 3, "ack", VICTIM, true), 0);
	fw_start(&w, VICTIM);
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), 0);
	q.verb = (char *)"storage";
	(void)request(VICTIM, &q);
	fw_crash(&w, VICTIM);
	the_servers_machine_fails(state);
}

static void the_next_master_waits_too(void **state)
{
	power_is_off_and_the_server_is_waited_for();
	w.agent = FW_OK;
	fw_crash(&w, 1);
	assert_non_null(fw_victim(&w, 3, VICTIM));
	cut_off(1);
	assert_int_equal(w.n[3].news->n_victims, 0);
}

static void an_operator_ends_the_wait(void **state)
{
	power_is_off_and_the_server_is_waited_for();
	assert_int_equal(fw_ask(&w, 3, "ack", VICTIM, true), 0);
	assert_null(fw_victim(&w, 3, VICTIM));
}

static void is_held_by_the_server(void)
{
	fw_advance(&w, 20000);
	assert_non_null(fw_victim(&w, 3, VICTIM));
	assert_true(fw_victim(&w, 3, VICTIM)->proven);
	assert_non_null(strstr(fw_victim(&w, 3, VICTIM)->why, "gnbd_serv on n2"));
}

static void the_victim_reboots(void)
{
	fw_crash(&w, VICTIM);
	fw_start(&w, VICTIM);
	is_held_by_the_server();
}

static void is_released_as(const char *how)
{
	assert_null(fw_victim(&w, 3, VICTIM));
	assert_string_equal(fw_last(&w, 3, VICTIM)->how, how);
}

static void a_return_waits_for_the_server(void **state)
{
	the_victim_reboots();
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), -EINPROGRESS);
	fw_advance(&w, 120000);
	assert_int_equal(fw_started(&w, 1, VICTIM), 0);
	cut_off(VICTIM);
	is_released_as("member");
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), 0);
}

static void a_returned_victim_that_fails_again_is_fenced(void **state)
{
	the_victim_reboots();
	fw_crash(&w, VICTIM);
	cut_off(VICTIM);
	assert_non_null(fw_victim(&w, 3, VICTIM));
	fw_advance(&w, 31000);
	fw_child_end(&w, 1, VICTIM, 0, "");
	is_released_as("agent");
}

static void a_return_waits_for_the_fencing_of_a_lost_server(void **state)
{
	fw_crash(&w, SERVER);
	the_victim_reboots();
	assert_non_null(strstr(fw_victim(&w, VICTIM, VICTIM)->why, "gnbd_serv on n2")); /* by the snapshot */
	fw_advance(&w, 31000);
	fw_child_end(&w, 1, SERVER, 0, "");
	is_released_as("member");
}

static void a_return_waits_for_the_report_of_a_returned_server(void **state)
{
	bool at_the_disk = true;

	the_victim_reboots();
	fw_crash(&w, SERVER);
	w.opt.storage_busy = is_set;
	w.opt.storage_ctx = &at_the_disk;
	fw_start(&w, SERVER);
	assert_null(fw_victim(&w, 3, SERVER));
	is_held_by_the_server();
	at_the_disk = false;
	fw_advance(&w, 100);
	is_released_as("member");
}

static void fence_node_of_a_member_waits_for_the_server(void **state)
{
	assert_int_equal(fw_ask(&w, 3, "external", VICTIM, true), 0);
	fw_crash(&w, VICTIM);
	is_held_by_the_server();
	cut_off(VICTIM);
	is_released_as("external");
	assert_true(fw_last(&w, 3, VICTIM)->standing);
	assert_int_equal(fw_started(&w, 1, VICTIM), 0);
}

static void fence_node_ends_the_agent_but_not_the_wait(void **state)
{
	fw_crash(&w, VICTIM);
	fw_advance(&w, 31000);
	assert_int_equal(fw_ask(&w, 3, "external", VICTIM, true), 0);
	assert_null(fw_child(&w, 1, VICTIM));
	fw_start(&w, VICTIM);
	fw_crash(&w, 1);
	is_held_by_the_server();
	assert_int_equal(fw_ask(&w, 3, "external", SERVER, true), 0);
	fw_crash(&w, SERVER);
	is_released_as("external");
}

/* Its fenced starts before corosync's links are up. */
static void a_victim_that_reboots_alone_is_not_left_marked_as_fenced(void **state)
{
	assert_int_equal(fw_ask(&w, 3, "external", VICTIM, true), 0);
	fw_crash(&w, VICTIM);
	fw_side(&w, VICTIM, 1);
	fw_start(&w, VICTIM);
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), 0);
	fw_side(&w, VICTIM, 0);
	fw_change(&w);
	is_held_by_the_server();
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), -EINPROGRESS);
	cut_off(VICTIM);
	is_released_as("external");
	assert_false(fw_last(&w, 3, VICTIM)->standing);
	assert_int_equal(fw_ask(&w, VICTIM, "join", 0, true), 0);
}

static void an_operator_overrides_a_proof(void **state)
{
	the_victim_reboots();
	assert_int_equal(fw_ask(&w, 3, "ack", VICTIM, true), 0);
	is_released_as("override");
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, the_victim_crashes, end)
#define PROOF(name) cmocka_unit_test_setup_teardown(name, fencing_is_delayed, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(a_slow_server_is_waited_for),
		CASE(each_member_learns_that_the_victim_is_off),
		CASE(a_report_counts_for_one_failure),
		CASE(numbers_of_another_state_do_not_count),
		CASE(the_server_ends),
		CASE(a_dead_servers_last_write_is_waited_for),
		CASE(a_node_that_was_seen_after_its_fencing_is_fenced_again),
		CASE(the_servers_machine_fails),
		CASE(two_lost_servers_do_not_wait_for_each_other),
		CASE(the_next_master_waits_too),
		CASE(an_operator_ends_the_wait),
		PROOF(a_return_waits_for_the_server),
		PROOF(a_returned_victim_that_fails_again_is_fenced),
		PROOF(a_return_waits_for_the_fencing_of_a_lost_server),
		PROOF(a_return_waits_for_the_report_of_a_returned_server),
		PROOF(fence_node_of_a_member_waits_for_the_server),
		PROOF(a_victim_that_reboots_alone_is_not_left_marked_as_fenced),
		PROOF(fence_node_ends_the_agent_but_not_the_wait),
		PROOF(an_operator_overrides_a_proof),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
