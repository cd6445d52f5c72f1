/* SPDX-License-Identifier: GPL-2.0-or-later */
/* with= and apart=. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define DB "service:db"
#define PAIR(version, web, db) HEAD(version) DOMAINS "<service name='db' " db "><ip address='10.0.0.2'/></service>" \
						     "<service name='web' " web ">" RES "</service>" TAIL

static struct world *running(const char *conf, unsigned nodes, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w_boot_all(w, nodes);
	return w;
}

static void a_service_follows_the_one_that_it_runs_with(void **state)
{
	struct world *w = running(PAIR("1", "with='db'", "domain='d'"), 3, RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 1);
	assert_string_equal(w_ask(w, 2, "why", WEB)->why_of->nodes[2]->why, "does not run service:db (with=)");
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 2)), RG_EDEPEND);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", DB, 3)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 3);
	w_crash(w, 3);
	w_fenced(w, 3, "agent");
	w_expect(w, WEB, RG_STARTED, 1);
	assert_int_equal(w_result(w, w_op(w, 1, "disable", DB, 0)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STOPPED, 0);
	w_free(w);
}

static void an_exclusive_service_does_not_evict_the_one_that_it_runs_with(void **state)
{
	struct world *w = running(PAIR("1", "with='db' exclusive='1'", "exclusive='2'"), 1, RG_PROTO_MAX);

	w_expect(w, DB, RG_STARTED, 1);
	w_expect(w, WEB, RG_STOPPED, 0);
	w_free(w);
}

static void apart_binds_both_services(void **state)
{
	struct world *w = running(PAIR("1", "domain='d'", "domain='d' apart='web'"), 2, RG_PROTO_MAX);

	w_expect(w, DB, RG_STARTED, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_string_equal(w_ask(w, 2, "why", WEB)->why_of->nodes[0]->why, "has service:db (apart=)");
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", DB, 2)), RG_EDEPEND);
	w_ends(w, 2);
	w_expect(w, WEB, RG_STOPPED, 0);
	w_free(w);
}

static void a_preference_gives_way(void **state)
{
	struct world *w = running(PAIR("1", "with='db' with_mode='soft'", "domain='d'"), 2, RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 1);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", DB, 2)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
	w = running(PAIR("1", "apart='db' apart_mode='soft'", ""), 1, RG_PROTO_MAX);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_new_rule_parts_them(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = running(PAIR("1", "domain='d'", "domain='d'"), 2, proto);

		w_expect(w, WEB, RG_STARTED, 1);
		w_config(w, PAIR("2", "domain='d' apart='db'", "domain='d'"));
		w_expect(w, WEB, RG_STARTED, 2);
		w_expect(w, DB, RG_STARTED, 1);
		w_free(w);
	}
}

#define SVC(name, attrs) "<service name='" name "' " attrs "><script name='" name "' file='/" name "'/></service>"
#define CONF(version, services) HEAD(version) DOMAINS services TAIL

static void a_leader_starts_where_its_followers_may_run(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		const char *conf =
			CONF("1", SVC("db", "domain='d'") SVC("app", "with='db'") SVC("web", "with='app' domain='only2'"));
		struct world *w = running(conf, 3, proto);

		w_expect(w, DB, RG_STARTED, 2);
		w_expect(w, WEB, RG_STARTED, 2);
		w_free(w);
	}
}

static void a_leader_runs_alone_until_a_node_for_both_returns(void **state)
{
	struct world *w = running(PAIR("1", "with='db' domain='only2'", "domain='d'"), 3, RG_PROTO_MAX);

	assert_string_equal(w_ask(w, 2, "why", DB)->why_of->nodes[0]->why,
		"cannot run service:web, which must run with it (with=)");
	w_ends(w, 1);
	w_up(w, 1);
	w_expect(w, DB, RG_STARTED, 2);
	w_ends(w, 2);
	w_expect(w, DB, RG_STARTED, 1);
	w_up(w, 2);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", DB, 3)), RG_ESUCCESS);
	w_expect(w, DB, RG_STARTED, 3);
	assert_int_equal(w_result(w, w_op(w, 1, "restart", DB, 0)), RG_ESUCCESS);
	w_expect(w, DB, RG_STARTED, 3);
	w_free(w);
}

static void a_disabled_follower_has_no_say(void **state)
{
	struct world *w = running(PAIR("1", "with='db' domain='only2' autostart='0'", "domain='d'"), 3, RG_PROTO_MAX);

	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void the_worse_priority_gives_way(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = running(PAIR("1", "apart='db' priority='9'", "domain='d' priority='1'"), 2, proto);

		w_crash(w, 1);
		w_log_reset(w);
		w_fenced(w, 1, "agent");
		w_expect(w, DB, RG_STARTED, 2);
		w_expect(w, WEB, RG_STOPPED, 0);
		w_log_reset(w);
		w_up(w, 1);
		w_expect(w, DB, RG_STARTED, 1);
		w_expect(w, WEB, RG_STARTED, 2);
		assert_false(w_logged(w, "n1 start script:web"));
		w_free(w);
	}
}

static void a_free_node_comes_first_unless_an_operator_names_another(void **state)
{
	struct world *w = running(PAIR("1", "domain='d' apart='db' priority='9'", "domain='d' priority='1'"), 3, RG_PROTO_MAX);

	w_ends(w, 1);
	w_expect(w, DB, RG_STARTED, 3);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_int_equal(w_result(w, w_op(w, 2, "relocate", WEB, 3)), RG_EDEPEND);
	assert_int_equal(w_result(w, w_op(w, 2, "relocate", DB, 2)), RG_ESUCCESS);
	w_expect(w, DB, RG_STARTED, 2);
	w_expect(w, WEB, RG_STARTED, 3);
	w_free(w);
}

static void several_give_way_and_none_returns_in_between(void **state)
{
	struct world *w = running(
		CONF("1", SVC("db", "domain='d' apart='a,b'") SVC("a", "priority='5'") SVC("b", "priority='5'")), 2,
		RG_PROTO_MAX);

	w_crash(w, 1);
	w_log_reset(w);
	w_fenced(w, 1, "agent");
	w_expect(w, DB, RG_STARTED, 2);
	assert_false(w_logged(w, "start script:a") || w_logged(w, "start script:b"));
	w_free(w);
}

static void what_is_frozen_or_relied_on_does_not_give_way(void **state)
{
	struct world *w = running(PAIR("1", "apart='db' priority='9'", "domain='d'"), 2, RG_PROTO_MAX);

	assert_int_equal(w_result(w, w_op(w, 2, "freeze", WEB, 0)), RG_ESUCCESS);
	w_ends(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
	w = running(PAIR("1", "apart='db' priority='9'", "depend='service:web' depend_mode='soft'"), 1, RG_PROTO_MAX);
	w_expect(w, WEB, RG_STARTED, 1);
	w_expect(w, DB, RG_STOPPED, 0);
	w_free(w);
}

static void a_new_rule_moves_the_worse_priority(void **state)
{
	struct world *w = running(PAIR("1", "domain='d' priority='9'", "domain='d'"), 2, RG_PROTO_MAX);

	w_config(w, PAIR("2", "domain='d' priority='9'", "domain='d' apart='web'"));
	w_expect(w, DB, RG_STARTED, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_list_of_leaders_meets_on_one_node(void **state)
{
	struct world *w = running(CONF("1", SVC("a", "") SVC("b", "") SVC("web", "with='a service:b'")), 3, RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 1);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 2);
	assert_int_equal(w_result(w, w_op(w, 2, "disable", "service:b", 0)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STOPPED, 0);
	w_free(w);
}

static void each_dependency_of_a_list_counts(void **state)
{
	const char *conf = CONF("1", SVC("a", "") SVC("b", "") SVC("web", "depend='service:a, b'"));
	struct world *w = running(conf, 1, RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 1);
	w_log_reset(w);
	assert_int_equal(w_result(w, w_op(w, 1, "disable", "service:b", 0)), RG_ESUCCESS);
	assert_non_null(strstr(strstr(clu_buf_text(&w->log), "stop script:web"), "stop script:b"));
	assert_string_equal(w_told(w, 1, WEB)->wait, "service:b to be started");
	assert_int_equal(w_result(w, w_op(w, 1, "enable", "service:b", 0)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_list_of_instances_needs_all_on_one_node(void **state)
{
	const char *conf =
		CONF("1", SVC("a", "instances='all'") SVC("b", "instances='all' domain='only2'") SVC("web", "depend='a b'"));
	struct world *w = running(conf, 1, RG_PROTO_MAX);

	w_expect(w, WEB, RG_STOPPED, 0);
	assert_string_equal(w_ask(w, 1, "why", WEB)->why_of->nodes[0]->why, "has no started instance of service:b (depend=)");
	w_free(w);
}

static void a_name_with_a_blank_is_no_list(void **state)
{
	const char *conf =
		CONF("1", SVC("a", "domain='only2'") SVC("b", "domain='only2'") SVC("a b", "domain='d'")
				  SVC("web", "with='a b'"));
	struct world *w = running(conf, 3, RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_service_follows_the_one_that_it_runs_with),
		cmocka_unit_test(an_exclusive_service_does_not_evict_the_one_that_it_runs_with),
		cmocka_unit_test(apart_binds_both_services),
		cmocka_unit_test(a_preference_gives_way),
		cmocka_unit_test(a_new_rule_parts_them),
		cmocka_unit_test(a_leader_starts_where_its_followers_may_run),
		cmocka_unit_test(a_leader_runs_alone_until_a_node_for_both_returns),
		cmocka_unit_test(a_disabled_follower_has_no_say),
		cmocka_unit_test(the_worse_priority_gives_way),
		cmocka_unit_test(a_free_node_comes_first_unless_an_operator_names_another),
		cmocka_unit_test(several_give_way_and_none_returns_in_between),
		cmocka_unit_test(what_is_frozen_or_relied_on_does_not_give_way),
		cmocka_unit_test(a_new_rule_moves_the_worse_priority),
		cmocka_unit_test(a_list_of_leaders_meets_on_one_node),
		cmocka_unit_test(each_dependency_of_a_list_counts),
		cmocka_unit_test(a_list_of_instances_needs_all_on_one_node),
		cmocka_unit_test(a_name_with_a_blank_is_no_list),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
