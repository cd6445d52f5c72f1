/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The layouts that scripts have read for years, byte by byte. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "clustat_print.h"
#include "rg_core.h"

static const struct clustat_node nodes[] = {
	{ 1, "node1", true, true, false, true, false }, { 2, "node2", true, false, false, true, false },
	{ 3, "node3", false, false, false, false, false },
	{ 9, "Node9", true, false, true, false, false },
};

static const struct clustat_service services[] = {
	{ "service:db", RG_STARTED, 1, 2, 0, RG_FLAG_FROZEN, 1700000000, "", "", "", .decision = NULL },
	{ "service:mail", RG_DISABLED, 0, 0, 0, 0, 0, "", "", "", .decision = NULL },
	{ "service:web", RG_STOPPED, 0, 2, 0, 0, 0, "", "a node", "", .decision = NULL },
	{ "service:x", RG_RECOVERING, 0, 2, 0, 0, 0, "", "node3 to be fenced: no answer", "fence_ack_manual node3", .decision = NULL },
	{ "vm:guest1", RG_STARTED, 2, 0, 3, RG_FLAG_FROZEN | RG_FLAG_PARTIAL, 0, "", "", "", .decision = NULL },
};

static struct clustat_report report(void)
{
	return (struct clustat_report){ .cluster = "alpha", .cluster_id = 3201, .generation = 24, .quorate = true,
		.groupmember = true, .nodes = nodes, .n_nodes = 4, .services = services, .n_services = 5, .have_services = true,
		.with_nodes = true, .with_services = true };
}

static void expect_text(const struct clustat_report *r, const char *want)
{
	struct clu_buf b = CLU_BUF_INIT;

	clustat_text(r, 1700000000, 80, &b);
	assert_string_equal(clu_buf_text(&b), want);
	clu_buf_free(&b);
}

static void text(void **state)
{
	struct clustat_report r = report();

	expect_text(&r,
		"Cluster Status for alpha @ Tue Nov 14 22:13:20 2023\n"
		"Member Status: Quorate\n"
		"\n"
		" Member Name                             ID   Status\n"
		" ------ ----                             ---- ------\n"
		" node1                                       1 Online, Local, rgmanager\n"
		" node2                                       2 Online, rgmanager\n"
		" node3                                       3 Offline\n"
		" Node9                                       9 Online, Estranged\n"
		"\n"
		" Service Name                   Owner (Last)                   State         \n"
		" ------- ----                   ----- ------                   -----         \n"
		" service:db                     node1                          started    [Z]\n"
		" service:mail                   (none)                         disabled      \n"
		" service:web                    (node2)                        stopped       \n"
		" service:x                      none                           recovering    \n"
		" vm:guest1                      node2                          started   [ZP]\n"
		"\n"
		" mail is disabled\n"
		"   to start it: clusvcadm -e mail\n"
		" web is stopped\n"
		"   waits for a node\n"
		" service:x waits for node3 to be fenced: no answer\n"
		"   to end the wait: fence_ack_manual node3 (only if you know that the machine is off)\n");
}

static void parts(void **state)
{
	struct clustat_report r = report();

	r.only_service = "service:web";
	r.with_nodes = false;
	r.terse = true;
	expect_text(&r, " Service Name                   Owner (Last)                   State         \n"
		" ------- ----                   ----- ------                   -----         \n"
		" service:web                    (node2)                        stopped       \n");
	r.only_service = NULL;
	r.only_node = "node3";
	r.with_nodes = true;
	r.with_services = false;
	expect_text(&r, " node3                                       3 Offline\n");
	r.only_node = NULL;
	r.have_services = false;
	r.n_nodes = 0;
	r.with_services = true;
	r.quorate = false;
	expect_text(&r, "Cluster Status for alpha @ Tue Nov 14 22:13:20 2023\nMember Status: Inquorate\n\n"
		" Member Name                             ID   Status\n ------ ----                             ---- ------\n\n");
}

/* Why it is down, and what an administrator types next. */
static void reasons(void **state)
{
	static const struct clustat_service down[] = {
		{ "service:db", RG_FAILED, 0, 1, 0, 0, 0, "stop of script db failed: exit status 1", "an operator: stop of script db"
			" failed: exit status 1", "clusvcadm -d service:db", .decision = NULL },
		{ "service:web", RG_STOPPED, 0, 2, 0, 0, 0, "it does not start anywhere", "", "", .decision = NULL },
		{ "vm:guest", RG_STOPPED, 0, 2, 0, RG_FLAG_FROZEN, 0, "", "it to be unfrozen", "clusvcadm -U vm:guest",
			.decision = "frozen by ann on node1 at noon: backup" },
	};
	struct clustat_report r = report();

	r.services = down;
	r.n_services = 3;
	r.with_nodes = false;
	r.only_node = "node1";		/* no head */
	expect_text(&r, " Service Name                   Owner (Last)                   State         \n"
		" ------- ----                   ----- ------                   -----         \n"
		" service:db                     (node1)                        failed        \n"
		" service:web                    (node2)                        stopped       \n"
		" vm:guest                       (node2)                        stopped    [Z]\n"
		"\n"
		" db has failed: stop of script db failed: exit status 1\n"
		"   to start it: clusvcadm -d db, then clusvcadm -e db\n"
		" web is stopped: it does not start anywhere\n"
		"   to start it: clusvcadm -e web\n"
		" vm:guest is stopped\n"
		"   waits for it to be unfrozen\n"
		"   to start it: clusvcadm -U vm:guest\n"
		" vm:guest was frozen by ann on node1 at noon: backup\n");
}

static void a_fencing_is_not_offered_as_the_start_of_a_service(void **state)
{
	static const struct clustat_service db = { "service:db", RG_DISABLED, 0, 2, 0, 0, 0, "", "node2 to be fenced",
		"fence_ack_manual node2", .decision = NULL };
	struct clustat_report r = report();

	r.services = &db;
	r.n_services = 1;
	r.with_nodes = false;
	r.only_node = "node1";
	expect_text(&r, " Service Name                   Owner (Last)                   State         \n"
		" ------- ----                   ----- ------                   -----         \n"
		" service:db                     (node2)                        disabled      \n"
		"\n"
		" db is disabled\n"
		"   waits for node2 to be fenced\n"
		"   to end the wait: fence_ack_manual node2 (only if you know that the machine is off)\n");
}

static void a_failed_service_that_is_frozen_needs_three_commands(void **state)
{
	static const struct clustat_service db = { "service:db", RG_FAILED, 0, 2, 0, RG_FLAG_FROZEN, 0, "", "an operator",
		"clusvcadm -U service:db", .decision = NULL };
	struct clustat_report r = report();
	struct clu_buf b = CLU_BUF_INIT;

	r.services = &db;
	r.n_services = 1;
	clustat_text(&r, 0, 80, &b);
	assert_non_null(strstr(clu_buf_text(&b), "to start it: clusvcadm -U db, then clusvcadm -d db, then clusvcadm -e db\n"));
	clu_buf_free(&b);
}

static void a_removed_service_cannot_be_started(void **state)
{
	static const struct clustat_service db = { "service:db", RG_FAILED, 0, 2, 0, 0, 0, "", "", "clusvcadm -d service:db",
		.removed = true };
	struct clustat_report r = report();
	struct clu_buf b = CLU_BUF_INIT;

	r.services = &db;
	r.n_services = 1;
	clustat_text(&r, 0, 80, &b);
	assert_non_null(strstr(clu_buf_text(&b), "to clear it: clusvcadm -d db\n"));
	clu_buf_free(&b);
}

static void letters_of_several_bytes(void **state)
{
	static const struct clustat_service books = { "service:B\xc3\xbc" "cher", RG_STARTED, 1, 0, 0, 0, 0, "", "", "", .decision = NULL };
	struct clustat_report r = report();
	struct clu_buf b = CLU_BUF_INIT;

	r.services = &books;
	r.n_services = 1;
	r.with_nodes = false;
	r.only_node = "node1";
	clustat_text(&r, 0, 40, &b);
	assert_string_equal(strstr(clu_buf_text(&b), " service:"), " service:B\xc3\xbc node1      started       \n");
	clu_buf_free(&b);
}

static void long_form(void **state)
{
	struct clustat_report r = report();

	r.n_services = 1;
	r.long_form = true;
	r.only_service = "service:db";
	r.with_nodes = false;
	expect_text(&r, "Service Information\n------- -----------\n\n"
		" Service Name                   Owner (Last)                   State         \n"
		" ------- ----                   ----- ------                   -----         \n"
		"Service Name      : service:db\n"
		"  Current State   : started (112)\n"
		"  Flags           : frozen (1)\n"
		"  Owner           : node1\n"
		"  Last Owner      : node2\n"
		"  Last Transition : Tue Nov 14 22:13:20 2023\n\n");
}

static void xml(void **state)
{
	struct clustat_report r = report();
	struct clu_buf b = CLU_BUF_INIT;

	r.n_nodes = 1;
	r.n_services = 1;
	r.cluster = "a&\"<b";
	clustat_xml(&r, &b);
	assert_string_equal(clu_buf_text(&b),
		"<?xml version=\"1.0\"?>\n"
		"<clustat version=\"4.1.1\">\n"
		"  <cluster name=\"a&amp;&quot;&lt;b\" id=\"3201\" generation=\"24\"/>\n"
		"  <quorum quorate=\"1\" groupmember=\"1\"/>\n"
		"  <nodes>\n"
		"    <node name=\"node1\" state=\"1\" local=\"1\" estranged=\"0\" rgmanager=\"1\" rgmanager_master=\"0\" qdisk=\"0\" "
		"nodeid=\"0x00000001\"/>\n"
		"  </nodes>\n"
		"  <groups>\n"
		"    <group name=\"service:db\" state=\"112\" state_str=\"started\" flags=\"1\" flags_str=\"frozen\" owner=\"node1\" "
		"last_owner=\"unknown\" restarts=\"0\" last_transition=\"1700000000\" last_transition_str=\"Tue Nov 14 22:13:20 2023\"/>\n"
		"  </groups>\n"
		"</clustat>\n");
	clu_buf_free(&b);
}

static int exit_of(const char *node, const char *service, bool as_xml)
{
	struct clustat_report r = report();

	r.only_node = node;
	r.only_service = service;
	return clustat_exit(&r, as_xml);
}

static void exit_codes(void **state)
{
	struct clustat_report down = report();

	assert_int_equal(exit_of(NULL, NULL, false), 0);
	assert_int_equal(exit_of("node1", NULL, false), 0);
	assert_int_equal(exit_of("node3", NULL, false), 1);
	assert_int_equal(exit_of("nobody", NULL, false), 255);
	assert_int_equal(exit_of("nobody", NULL, true), 0);
	assert_int_equal(exit_of(NULL, "service:db", false), 0);
	assert_int_equal(exit_of(NULL, "service:web", false), 110);
	assert_int_equal(exit_of(NULL, "service:x", false), 118);
	assert_int_equal(exit_of(NULL, "service:nix", false), 255);
	assert_int_equal(exit_of(NULL, "service:nix", true), 0);
	assert_int_equal(exit_of("node3", "service:web", false), 1);
	down.only_service = "service:db";
	down.have_services = false;
	assert_int_equal(clustat_exit(&down, false), 255);
}

static void a_drained_node_is_named(void **state)
{
	const struct clustat_node one = { 1, "node1", true, false, false, true, true };
	const struct clustat_report r = { .cluster = "a", .nodes = &one, .n_nodes = 1, .with_nodes = true };
	struct clu_buf b = CLU_BUF_INIT;
	json_t *j = clustat_json(&r);

	clustat_text(&r, 0, 80, &b);
	clustat_xml(&r, &b);
	assert_non_null(strstr(clu_buf_text(&b), " 1 Online, rgmanager, drained\n"));
	assert_non_null(strstr(clu_buf_text(&b), " nodeid=\"0x00000001\" drained=\"1\"/>"));
	assert_true(json_is_true(json_object_get(json_array_get(json_object_get(j, "nodes"), 0), "drained")));
	json_decref(j);
	clu_buf_free(&b);
}

static void json(void **state)
{
	struct clustat_report r = report();
	json_t *j = clustat_json(&r);
	const json_t *s = json_array_get(json_object_get(j, "services"), 3);

	assert_string_equal(json_string_value(json_object_get(s, "remedy")), "fence_ack_manual node3");
	assert_int_equal(json_array_size(json_object_get(j, "nodes")), 4);
	json_decref(j);
}

static void a_reason_that_is_not_utf8_hides_no_service(void **state)
{
	const struct clustat_service cut = { "service:db", RG_FAILED, .why = "kein Ger\xc3", .wait = "", .remedy = "" };
	const struct clustat_report r = { .cluster = "a", .services = &cut, .n_services = 1, .have_services = true,
		.with_services = true };
	json_t *j = clustat_json(&r);
	const char *why;

	assert_int_equal(json_unpack(j, "{s:[{s:s}]}", "services", "why", &why), 0);
	assert_string_equal(why, "kein Ger?");
	json_decref(j);
}

static void a_service_that_keeps_failing_is_called_unstable(void **state)
{
	const struct clustat_service db = { "service:db", RG_STARTED, 1, .why = "", .wait = "", .remedy = "",
		.failures_in_a_row = 4 };
	struct clustat_report r = report();
	struct clu_buf b = CLU_BUF_INIT;
	json_t *j;
	int failures;

	r.services = &db;
	r.n_services = 1;
	clustat_text(&r, 0, 80, &b);
	assert_non_null(strstr(clu_buf_text(&b), "started       \n\n db is unstable: it has failed 4 times in a row"));
	j = clustat_json(&r);
	assert_int_equal(json_unpack(j, "{s:[{s:i}]}", "services", "failures_in_a_row", &failures), 0);
	assert_int_equal(failures, 4);
	json_decref(j);
	clu_buf_free(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(text), cmocka_unit_test(parts), cmocka_unit_test(reasons),
		cmocka_unit_test(a_fencing_is_not_offered_as_the_start_of_a_service),
		cmocka_unit_test(a_failed_service_that_is_frozen_needs_three_commands),
		cmocka_unit_test(a_removed_service_cannot_be_started),
		cmocka_unit_test(a_service_that_keeps_failing_is_called_unstable),
		cmocka_unit_test(letters_of_several_bytes), cmocka_unit_test(long_form), cmocka_unit_test(xml),
		cmocka_unit_test(exit_codes), cmocka_unit_test(json), cmocka_unit_test(a_drained_node_is_named),
		cmocka_unit_test(a_reason_that_is_not_utf8_hides_no_service),
	};

	setenv("TZ", "UTC", 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
