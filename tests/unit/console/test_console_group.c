/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two brokers, joined by a group that the test can hold up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "console_group.h"

static struct console_group one, two;
static uint8_t sent[CONSOLE_GROUP_MAX_MESSAGE];
static size_t sent_len;
static struct console_group_request got;

static void keep(const Hawser__ConsoleGroupMessage *m)
{
	assert_true(hawser__console_group_message__get_packed_size(m) <= sizeof(sent));
	sent_len = hawser__console_group_message__pack(m, sent);
}

static void set_members(struct console_group *p, uint32_t self, size_t n)
{
	Hawser__ConsoleLinkEvent e = HAWSER__CONSOLE_LINK_EVENT__INIT;
	uint32_t ids[] = { 1, 2 };

	e.self = self;
	e.members = ids;
	e.n_members = n;
	p->send = keep;
	assert_false(console_group_event(p, &e, 100000, &got));
}

/* The last message reaches `to`. */
static bool deliver(struct console_group *to, uint64_t now_ms)
{
	Hawser__ConsoleLinkEvent e = HAWSER__CONSOLE_LINK_EVENT__INIT;

	assert_true(sent_len);
	e.from = to == &one ? 2 : 1;
	e.message = (ProtobufCBinaryData){ sent_len, sent };
	sent_len = 0;
	json_decref(got.body);
	got.body = NULL;
	return console_group_event(to, &e, now_ms, &got);
}

static void report(json_t *routers, uint64_t now_ms)
{
	json_t *j = json_pack("{s:o, s:{s:s}, s:i, s:{}}", "routers", routers, "daemons", "ccsd", "up", "links", 7, "errors");

	console_group_report(&two, j, now_ms);
	json_decref(j);
	assert_false(deliver(&one, now_ms));
}

static void assert_shown(const char *expected)
{
	json_t *members = json_pack("[{s:i, s:s}, {s:i, s:s}]", "id", 1, "name", "n1", "id", 2, "name", "n2");
	json_t *peers = console_group_json(&one, members, 1);
	char *text = json_dumps(peers, JSON_COMPACT);

	assert_int_equal(json_array_size(peers), 1);
	if (!strstr(text, expected))
		fail_msg("%s is not in %s", expected, text);
	free(text);
	json_decref(peers);
	json_decref(members);
}

/* n1 has begun to watch at 100 s, and n2 has heard of it. */
static int watching(void **state)
{
	set_members(&one, 1, 2);
	set_members(&two, 2, 2);
	console_group_step(&one, 100000);
	assert_false(sent_len || console_group_report_due(&two, true, 100000));
	console_group_watch(&one, 100000);
	console_group_step(&one, 100000);
	assert_false(deliver(&two, 100000));
	return 0;
}

static int forget(void **state)
{
	set_members(&one, 0, 0);
	set_members(&two, 0, 0);
	json_decref(got.body);
	got.body = NULL;
	one = two = (struct console_group){ 0 };
	sent_len = 0;
	return 0;
}

static void reports_come_only_while_somebody_watches(void **state)
{
	assert_false(console_group_ready(&one, 100000));
	assert_false(console_group_report_due(&two, false, 100000));
	assert_true(console_group_report_due(&two, false, 101200));
	report(json_array(), 101200);
	assert_true(console_group_ready(&one, 101200));
	assert_shown("\"console\":\"up\",\"errors\":{},\"version\":null,\"daemons\":{\"ccsd\":\"up\"},\"links\":null");
	assert_false(console_group_report_due(&two, true, 103199));
	assert_true(console_group_report_due(&two, true, 103200));
	assert_false(console_group_report_due(&two, true, 106000));
}

static void a_peer_that_stops_reporting_has_no_old_values(void **state)
{
	report(json_array(), 100000);
	console_group_step(&one, 104999);
	assert_shown("\"console\":\"up\"");
	console_group_step(&one, 105000);
	assert_shown("\"console\":\"silent\",\"errors\":{},\"version\":null,\"daemons\":null");
	set_members(&one, 1, 1);
	assert_shown("\"console\":\"absent\"");
}

static void a_part_that_is_too_large_costs_only_itself(void **state)
{
	json_t *routers = json_array();

	for (uint64_t i = 0, x = 1; i < 30000; i++, x = x * 6364136223846793005u + 1)
		json_array_append_new(routers, json_integer((json_int_t)(x >> 16)));
	report(routers, 100000);
	assert_shown("\"errors\":{\"routers\":\"This is too large");
	assert_shown("\"daemons\":{\"ccsd\":\"up\"}");
}

static bool call(const char *user, uint64_t arrives_ms)
{
	struct console_group_request q = { .id = 5, .address = "::1", .role = CONSOLE_OPERATOR, .body = json_object() };

	strcpy(q.user, user);
	assert_true(console_group_call(&one, console_group_find(&one, 2), &q));
	json_decref(q.body);
	return deliver(&two, arrives_ms);
}

static void a_late_or_malformed_call_is_refused(void **state)
{
	report(json_array(), 100000);
	assert_true(call("anna", 110000));
	assert_true(!got.is_answer && got.from == 1 && got.id == 5 && got.role == CONSOLE_OPERATOR);
	assert_false(call("anna", 110001));
	assert_true(deliver(&one, 110001));
	assert_int_equal(got.status, 503);
	assert_false(call("\xff", 100000));
	assert_true(deliver(&one, 100000));
	assert_int_equal(got.status, 400);
}

static void a_peer_cannot_end_a_session_or_answer_for_a_third_node(void **state)
{
	json_t *body = json_object();

	console_group_answer(&two, 3, 5, 200, body);
	assert_false(deliver(&one, 100000));
	console_group_answer(&two, 1, 5, 401, body);
	assert_true(deliver(&one, 100000));
	assert_int_equal(got.status, 502);
	json_decref(body);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(reports_come_only_while_somebody_watches, watching, forget),
		cmocka_unit_test_setup_teardown(a_peer_that_stops_reporting_has_no_old_values, watching, forget),
		cmocka_unit_test_setup_teardown(a_part_that_is_too_large_costs_only_itself, watching, forget),
		cmocka_unit_test_setup_teardown(a_late_or_malformed_call_is_refused, watching, forget),
		cmocka_unit_test_setup_teardown(a_peer_cannot_end_a_session_or_answer_for_a_third_node, watching, forget),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
