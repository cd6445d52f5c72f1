/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the takeover makes of Pacemaker's reports and of the probes. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "takeover.h"

#define NODE(name, more) "<node name='" name "' online='true' unclean='false' pending='false' shutdown='false' " more "/>"
#define NODES NODE("n1", "") NODE("n2", "")
#define RUNS(id, node, more) "<resource id='" id "' resource_agent='ocf:heartbeat:x' " more "><node name='" node "'/></resource>"
#define WEB "<group id='web'>" RUNS("ip", "n1", "") RUNS("server", "n1", "") "</group>"
#define PRIMITIVE(id, service) "{'id': '" id "', 'kind': 'plain', 'service': '" service "', 'resource': 'ocf:" id "'}"
#define PRIMITIVES "[" PRIMITIVE("ip", "web") "," PRIMITIVE("server", "web") "," PRIMITIVE("mail", "mail") "]"
#define FOUND(ip, server) "{'resources': {'ocf:ip': '" ip "', 'ocf:server': '" server "'}}"
#define PROBES(n1, n2) "{'n1': " n1 ", 'n2': " n2 "}"

static json_t *json(const char *quoted)
{
	char *text = task_format("%s", quoted);

	for (char *quote; (quote = strchr(text, '\''));)
		*quote = '"';
	return json_loads(text, 0, NULL);
}

static json_t *status(const char *maintenance, const char *nodes, const char *resources)
{
	return takeover_read_status(task_format("<r><summary><current_dc present='true' with_quorum='true'/>"
						"<cluster_options maintenance-mode='%s'/></summary><nodes>%s</nodes>"
						"<resources>%s</resources><status code='0'/></r>",
		maintenance, nodes, resources));
}

static void assert_says(const json_t *sentences, const char *wanted)
{
	const char *said = task_join(sentences, "\n");

	if (*wanted ? !strstr(said, wanted) : *said)
		fail_msg("\"%s\" was wanted in \"%s\"", wanted, said);
}

static void clones_count_by_their_primitive_and_fence_devices_do_not(void **state)
{
	const json_t *s = status("false", NODES,
		"<clone>" RUNS("db:0", "n1", "role='Unpromoted'") RUNS("db:1", "n2", "role='Promoted'") "</clone>"
													"<resource id='bmc' resource_agent='stonith:fence_x' failed='true'><node name='n1'/></resource>");

	assert_true(json_equal(json_object_get(s, "active"), json("{'db': ['n1', 'n2']}")));
	assert_true(json_equal(json_object_get(s, "promoted"), json("{'db': 'n2'}")));
	assert_says(json_object_get(s, "obstacles"), "");
}

static void an_unsteady_cluster_has_obstacles(void **state)
{
	static const char *const rows[][4] = {
		{ "false", "<node name='n1' online='false'/>", "", "n1 is not online" },
		{ "false", NODE("n1", "standby='true'"), "", "n1 is in standby" },
		{ "false", NODE("n1", "maintenance='true'"), "", "n1 is in maintenance" },
		{ "false", NODES, RUNS("ip", "n1", "failed='true'"), "ip has failed" },
		{ "false", NODES, RUNS("ip", "n1", "pending='Starting'"), "ip is changing" },
		{ "false", NODES, RUNS("ip", "n1", "managed='false'"), "ip is not managed" },
		{ "true", NODE("n1", "maintenance='true'"), RUNS("ip", "n1", "managed='false'"), "" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_says(json_object_get(status(rows[i][0], rows[i][1], rows[i][2]), "obstacles"), rows[i][3]);
	assert_says(json_object_get(status("true", NODES "<node name='n3' online='false'/>", ""), "absent"), "n3");
	assert_says(json_object_get(status("true", NODES, ""), "absent"), "");
	assert_says(json_object_get(takeover_read_status("<r><status code='0'/></r>"), "obstacles"), "no leader");
	assert_non_null(task_failure(takeover_read_status("<r><status code='102' message='Not connected'/></r>")));
	assert_non_null(task_failure(takeover_read_status("<r><summary>")));
}

static void each_difference_between_the_probes_and_pacemaker_is_named(void **state)
{
	static const char *const rows[][3] = {
		{ WEB, PROBES(FOUND("active", "active"), FOUND("idle", "idle")), "" },
		{ WEB, PROBES(FOUND("active", "active"), "{}"), "" },
		{ WEB, PROBES(FOUND("active", "idle"), FOUND("idle", "idle")), "runs server on n1, but the probe" },
		{ WEB, PROBES(FOUND("active", "active"), FOUND("active", "idle")), "ip is active on n2 without" },
		{ WEB, PROBES(FOUND("active", "active"), FOUND("unknown", "idle")), "ip cannot tell whether it runs on n2" },
		{ WEB, PROBES("{}", FOUND("idle", "idle")), "has no ocf:ip for that node" },
		{ RUNS("ip", "n1", ""), PROBES(FOUND("active", "idle"), "{}"), "only a part of web runs on n1, without server" },
		{ RUNS("new", "n2", ""), PROBES("{}", "{}"), "runs new, which was not" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_says(takeover_differences(json(PRIMITIVES), status("false", NODES, rows[i][0]), json(rows[i][1])),
			rows[i][2]);
}

static void a_service_restarts_whole(void **state)
{
	const json_t *actions = takeover_read_actions("<r><actions><rsc_action action='stop' resource='server:1' node='n1'/>"
						      "<rsc_action action='start' resource='mail' node='n1'/>"
						      "<rsc_action action='move' resource='x' source='n1' dest='n2'/>"
						      "</actions><status code='0'/></r>");
	json_t *ids = json_object_get(actions, "stops");

	takeover_add_siblings(json(PRIMITIVES), ids);
	assert_string_equal(task_join(ids, " "), "server ip");
	assert_string_equal(task_join(json_object_get(actions, "moves"), "; "), "x moves to n2");
}

static const xmlNode *parse(const char *xml)
{
	const char *why;

	return task_parse(xml, strlen(xml), "cluster.conf", &why);
}

static void the_interim_file_fences_no_late_node_and_is_undone_exactly(void **state)
{
	const xmlNode *wanted = parse("<cluster><cman two_node='1'/><fence_daemon post_join_delay='60'/><rm/></cluster>");
	const xmlNode *interim = parse(takeover_interim_conf(wanted));

	assert_non_null(task_first(interim, "fence_daemon[@post_join_delay = -1 and @two_node_boot_wait = -1]"));
	assert_non_null(task_first(interim, "rm[@maintenance = 1]"));
	assert_true(task_same(parse(takeover_final_conf(interim, wanted)), wanted));
}

static void a_start_that_pacemaker_does_not_make_is_foreseen(void **state)
{
	const json_t *all = json("[" PRIMITIVE("ip", "service:web") "," PRIMITIVE("mail", "service:mail") "]");
	const xmlNode *eager = parse("<cluster><rm><service name='web'/><service name='mail'/></rm></cluster>");
	const xmlNode *calm = parse("<cluster><rm><service name='web'/><service name='mail' autostart='0'/></rm></cluster>");
	const json_t *changes = takeover_changes(eager, all, status("false", NODES, WEB));

	assert_int_equal(json_object_size(changes), 1);
	assert_non_null(strstr(task_string(changes, "service:mail"), "will try to start"));
	assert_int_equal(json_object_size(takeover_changes(calm, all, status("false", NODES, WEB))), 0);
}

static void a_resource_that_pacemaker_lacks_is_found(void **state)
{
	const xmlNode *before = parse("<cluster><rm><service name='a'><ocf name='x'/></service></rm></cluster>");
	const xmlNode *more = parse("<cluster><rm><service name='a'><ocf name='x'/><ip address='::1'/></service></rm></cluster>");

	assert_null(takeover_added_resource(before,
		parse("<cluster><rm><service name='a'><ocf name='x' p='1'><action name='stop'/></ocf></service>"
		      "<service name='b'><ocf name='y'/></service></rm></cluster>")));
	assert_string_equal(takeover_added_resource(before, more), "service:a has ip:::1, which Pacemaker does not know");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(clones_count_by_their_primitive_and_fence_devices_do_not),
		cmocka_unit_test(an_unsteady_cluster_has_obstacles),
		cmocka_unit_test(each_difference_between_the_probes_and_pacemaker_is_named),
		cmocka_unit_test(a_service_restarts_whole),
		cmocka_unit_test(a_start_that_pacemaker_does_not_make_is_foreseen),
		cmocka_unit_test(a_resource_that_pacemaker_lacks_is_found),
		cmocka_unit_test(the_interim_file_fences_no_late_node_and_is_undone_exactly),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);

	/* A task frees nothing, so no search for leaks may follow. */
	fflush(NULL);
	_exit(failed);
}
