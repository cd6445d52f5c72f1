/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pauses between restarts, on_stop_failure="fence" and __on_failure="fence". */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define DB "service:db"
#define CHECKED "<script name='web' file='/w'><action name='status' interval='1'/></script>"
#define WITH(attrs, others) HEAD("1") DOMAINS "<service name='web' domain='d' " attrs ">" CHECKED "</service>" others TAIL
#define FENCES "on_stop_failure='fence'"
#define NODE(n) "<clusternode name='n" n "' nodeid='" n "'><fence><method name='a'><device name='x'/></method></fence></clusternode>"
#define TWO(version, rm) "<cluster name='alpha' config_version='" version "'><cman two_node='1' expected_votes='1'/><clusternodes>" NODE("1") NODE("2") "</clusternodes>" rm TAIL
#define SVC(name, attrs) "<service name='" name "' " attrs "><script name='" name "' file='/" name "'/></service>"

static struct world *running(const char *conf, unsigned nodes, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w_boot_all(w, nodes);
	return w;
}

static unsigned starts(const struct world *w)
{
	unsigned n = 0;

	for (const char *at = clu_buf_text(&w->log); (at = strstr(at, " start script:web")); at++)
		n++;
	return n;
}

static struct world *crashing(const char *conf, unsigned nodes, uint32_t proto)
{
	struct world *w = running(conf, nodes, proto);

	w_fail(w, "1 status script:web");
	w_log_reset(w);
	return w;
}

static void pauses_double_up_to_half_a_minute(void **state)
{
	static const unsigned pauses[] = { 0, 1, 2, 4, 8, 16, 30, 30 };
	struct world *w = crashing(WITH("", ""), 2, RG_PROTO_MAX);

	for (unsigned i = 0; i < sizeof(pauses) / sizeof(pauses[0]); i++) {
		w_time(w, 1000 + pauses[i] * 1000 - 1);
		assert_int_equal(starts(w), i);
		w_time(w, 1);
		assert_int_equal(starts(w), i + 1);
		w_expect(w, WEB, RG_STARTED, 1);
		assert_int_equal(w_told(w, 2, WEB)->failures_in_a_row, i ? i + 1 : 0);
	}
	w_unfail(w);
	w_time(w, RG_STABLE_MS);
	assert_int_equal(w_told(w, 2, WEB)->failures_in_a_row, 0);
	w_fail(w, "1 status script:web");
	w_time(w, 1000);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void an_independent_subtree_has_the_same_pauses(void **state)
{
	struct world *w = crashing(HEAD("1") "<service name='web'><script name='web' file='/w' __independent_subtree='1'>"
					     "<action name='status' interval='1'/></script></service>" TAIL,
		2, RG_PROTO_MAX);

	w_time(w, 1000 + 1000 + 2000 + 4000 + 8000);
	assert_int_equal(starts(w), 5);
	w_expect(w, WEB, RG_STARTED, 1);
	w_time(w, 16000);
	assert_int_equal(starts(w), 6);
	w_unfail(w);
	w_time(w, RG_STABLE_MS);
	w_fail(w, "1 status script:web");
	w_time(w, 2000);
	assert_int_equal(starts(w), 8);
	w_free(w);
}

static void a_service_that_fails_everywhere_pauses_between_its_moves(void **state)
{
	struct world *w = crashing(WITH("recovery='relocate'", ""), 2, RG_PROTO_MAX);

	w_fail(w, "2 status script:web");
	w_time(w, 12000);
	assert_int_equal(starts(w), 4);
	w_free(w);
}

static void an_operator_or_the_end_of_its_node_ends_the_pause(void **state)
{
	struct world *w = crashing(WITH("", ""), 2, RG_PROTO_MAX);

	w_time(w, 12000);
	w_up(w, 3);
	w_expect(w, WEB, RG_RECOVERING, 0);
	assert_string_equal(w_told(w, 3, WEB)->wait, "the end of a pause of 8 s, since it has failed 5 times in a row");
	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 0)), RG_ESUCCESS);
	assert_int_equal(w_told(w, 3, WEB)->failures_in_a_row, 0);
	w_time(w, 12000);
	w_expect(w, WEB, RG_RECOVERING, 0);
	w_ends(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void pauses_do_not_let_restarts_expire(void **state)
{
	struct world *w = crashing(WITH("max_restarts='5' restart_expire_time='8'", ""), 2, RG_PROTO_MAX);

	w_time(w, 6000 + 15000);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_service_keeps_its_node_through_a_pause(void **state)
{
	static const char *const confs[] = { WITH("apart='db'", SVC("db", "")), WITH("exclusive='1'", SVC("db", "")) };

	for (unsigned i = 0; i < sizeof(confs) / sizeof(confs[0]); i++) {
		struct world *w = crashing(confs[i], 1, RG_PROTO_MAX);

		w_time(w, 12000);
		w_expect(w, WEB, RG_RECOVERING, 0);
		w_expect(w, DB, RG_STOPPED, 0);
		w_free(w);
	}
}

#define SERVER(attrs, own) HEAD("1") DOMAINS "<service name='web' domain='d' " attrs "><program name='p' " own "/></service>" TAIL

/* The server on n1 dies, and the pause before its restart passes. */
static void kill_server(struct world *w)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = RG_DEVICE_DIED, .id = w->watched } };

	w_fail(w, "1 status program:p");
	w_step(w, 1, &ev);
	w_run(w);
	for (unsigned s = 0; s < 30 && !w_active(w, 2, "program:p") && !w_logged(w, "start program:p"); s++)
		w_time(w, 1000);
	w_unfail(w);
	w_log_reset(w);
}

static struct world *killed(const char *conf, unsigned times)
{
	struct world *w = running(conf, 2, RG_PROTO_MAX);

	w_log_reset(w);
	while (times--)
		kill_server(w);
	return w;
}

static void the_fifth_death_in_a_row_moves_the_service(void **state)
{
	static const char *const confs[] = { SERVER("", ""), SERVER("", "__independent_subtree='1'"),
		SERVER("recovery='relocate'", "__independent_subtree='1'") };

	for (unsigned i = 0; i < sizeof(confs) / sizeof(confs[0]); i++) {
		struct world *w = killed(confs[i], 4);

		w_expect(w, WEB, RG_STARTED, 1);
		kill_server(w);
		w_expect(w, WEB, RG_STARTED, 2);
		w_free(w);
	}
}

static void a_stable_run_or_an_operator_ends_the_count_of_deaths(void **state)
{
	for (unsigned by_operator = 0; by_operator < 2; by_operator++) {
		struct world *w = killed(SERVER("", ""), 4);

		if (by_operator)
			assert_int_equal(w_result(w, w_op(w, 1, "restart", WEB, 0)), RG_ESUCCESS);
		else
			w_time(w, RG_STABLE_MS);
		kill_server(w);
		w_expect(w, WEB, RG_STARTED, 1);
		w_free(w);
	}
}

static void other_failures_move_it_later_and_those_of_an_init_script_as_soon(void **state)
{
	static const char *const confs[] = { WITH("", ""),
		HEAD("1") DOMAINS "<service name='web' domain='d'><script name='web' file='/etc/init.d/web'>"
				  "<action name='status' interval='90'/></script></service>" TAIL };

	for (unsigned i = 0; i < 2; i++) {
		struct world *w = crashing(confs[i], 2, RG_PROTO_MAX);

		for (unsigned s = 0; s < 1000 && !w_active(w, 2, "script:web"); s++)
			w_time(w, 1000);
		w_expect(w, WEB, RG_STARTED, 2);
		assert_int_equal(starts(w), i ? 5 : 10);
		w_free(w);
	}
}

static void without_a_standby_a_dying_subtree_leaves_the_rest_alone(void **state)
{
	struct world *w = running(SERVER("", "__independent_subtree='1'"), 1, RG_PROTO_MAX);
	uint64_t txn = w_svc(w, 1, WEB)->txn;

	w_log_reset(w);
	for (unsigned i = 0; i < 6; i++)
		kill_server(w);
	assert_int_equal(w_svc(w, 1, WEB)->txn, txn);
	w_free(w);
}

static void a_configured_limit_replaces_the_count_of_deaths(void **state)
{
	static const char *const confs[] = { SERVER("max_restarts='9' restart_expire_time='600'", ""),
		SERVER("recovery='restart-disable'", ""),
		SERVER("", "__independent_subtree='1' __max_restarts='9' __restart_expire_time='600'") };

	for (unsigned i = 0; i < sizeof(confs) / sizeof(confs[0]); i++) {
		struct world *w = killed(confs[i], 6);

		w_expect(w, WEB, RG_STARTED, 1);
		w_free(w);
	}
}

static void fail_to_stop(struct world *w, const char *op)
{
	w_fail(w, "1 stop script:web");
	assert_int_equal(w_result(w, w_op(w, 1, op, WEB, 0)), RG_EABORT);
	w_expect(w, WEB, RG_FAILED, 0);
}

static void only_the_confirmed_fencing_recovers_the_service(void **state)
{
	struct world *w = running(TWO("1", "<rm>" SVC("web", FENCES " autostart='0'")), 2, RG_PROTO_MAX);

	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 1)), RG_ESUCCESS);
	fail_to_stop(w, "relocate");
	assert_int_equal(w->fence_asked, 1u << 1);
	assert_string_equal(w_told(w, 2, WEB)->wait, "n1 to be fenced");
	w->fence_asked = 0;
	w_time(w, RG_ASK_FENCE_MS);
	assert_int_equal(w->fence_asked, 1u << 1);
	w_crash(w, 1);
	w_expect(w, WEB, RG_FAILED, 0);
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void what_the_stuck_service_held_up_is_recovered_too(void **state)
{
	struct world *w = running(WITH(FENCES " with='db'", SVC("db", "domain='d'")), 3, RG_PROTO_MAX);

	w_fail(w, "1 stop script:web");
	assert_int_equal(w_result(w, w_op(w, 2, "relocate", DB, 2)), RG_EABORT);
	assert_int_equal(w->fence_asked, 1u << 1);
	w_fenced(w, 1, "agent");
	w_crash(w, 1);
	w_expect(w, DB, RG_STARTED, 2);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void nodes_of_a_pair_do_not_fence_each_other(void **state)
{
	struct world *w = running(TWO("1", "<rm>" SVC("web", FENCES) SVC("db", FENCES)), 2, RG_PROTO_MAX);

	fail_to_stop(w, "restart");
	w_fail(w, "2 stop script:db");
	assert_int_equal(w_result(w, w_op(w, 2, "restart", DB, 0)), RG_EABORT);
	w_time(w, RG_ASK_FENCE_MS);
	assert_int_equal(w->fence_asked, 1u << 1);
	w_free(w);
}

static void assert_not_fenced(struct world *w)
{
	w_time(w, 2 * RG_ASK_FENCE_MS);
	w_expect(w, WEB, RG_FAILED, 0);
	assert_int_equal(w->fence_asked, 0);
	w_free(w);
}

static void no_fencing_without_a_takeover(void **state)
{
	static const struct {
		const char *conf, *op;
		unsigned nodes, proto;
	} cases[] = {
		{ WITH("", ""), "relocate", 3, 7 },
		{ WITH(FENCES, ""), "disable", 3, 7 },
		{ WITH(FENCES, ""), "stop", 3, 7 },
		{ WITH(FENCES, ""), "relocate", 2, 7 }, /* one of three has no quorum */
		{ TWO("1", "<rm>" SVC("web", FENCES)), "restart", 1, 7 },
		{ TWO("1", "<rm>" SVC("web", FENCES) SVC("db", "exclusive='1'")), "restart", 2, 7 },
		{ TWO("1", "<rm>" SVC("web", FENCES) SVC("db", "apart='web'")), "restart", 2, 7 },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct world *w = running(cases[i].conf, cases[i].nodes, cases[i].proto);

		fail_to_stop(w, cases[i].op);
		assert_not_fenced(w);
	}
}

static void no_fencing_against_what_an_operator_has_said(void **state)
{
	static const struct {
		const char *op, *svc;
		unsigned node;
	} before[] = { { "drain", "", 2 }, { "freeze", DB, 0 } };

	for (unsigned i = 0; i < sizeof(before) / sizeof(before[0]); i++) {
		struct world *w = running(TWO("1", "<rm>" SVC("db", "") SVC("web", FENCES " with='db'")), 2, RG_PROTO_MAX);

		assert_int_equal(w_result(w, w_op(w, 1, before[i].op, before[i].svc, before[i].node)), RG_ESUCCESS);
		fail_to_stop(w, "restart");
		assert_not_fenced(w);
	}
}

static void no_fencing_when_the_needed_service_is_disabled(void **state)
{
	struct world *w = running(WITH(FENCES " depend='service:db'", SVC("db", "domain='only2'")), 3, RG_PROTO_MAX);

	w_fail(w, "1 stop script:web");
	(void)w_result(w, w_op(w, 1, "disable", DB, 0));
	assert_not_fenced(w);
}

static void no_fencing_after_a_failed_start(void **state)
{
	struct world *w = running(WITH(FENCES " autostart='0'", ""), 3, RG_PROTO_MAX);

	w_fail(w, "1 start script:web");
	fail_to_stop(w, "enable");
	assert_not_fenced(w);
}

static void no_fencing_in_maintenance_mode(void **state)
{
	struct world *w = running(TWO("1", "<rm>" SVC("web", FENCES)), 2, RG_PROTO_MAX);

	w_fail(w, "1 stop script:web");
	w->hold_children = true;
	(void)w_op(w, 1, "relocate", WEB, 2);
	w_config(w, TWO("2", "<rm maintenance='1'>" SVC("web", FENCES)));
	w->hold_children = false;
	w_end_children(w);
	assert_not_fenced(w);
}

#define VITAL "<script name='web' file='/w' __on_failure='fence'><action name='status' interval='1'/></script>"
#define SIDE "<script name='side' file='/s'><action name='status' interval='1'/></script>"
#define VITAL_PAIR(attrs, others) TWO("1", "<rm><service name='web' " attrs ">" VITAL SIDE "</service>" others)

static struct world *failed_check(const char *conf, unsigned nodes, uint32_t proto, const char *what)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w->shared = strstr(conf, "instances=") ? ":" : NULL;
	w_boot_all(w, nodes);
	w_fail(w, what);
	w_time(w, 1000);
	w_unfail(w);
	return w;
}

static void a_failed_check_fences_once_in_a_series(void **state)
{
	struct world *w = failed_check(VITAL_PAIR("", ""), 2, RG_PROTO_MAX, "1 status script:web");

	assert_int_equal(w->fence_asked, 1u << 1);
	w_expect(w, WEB, RG_RECOVERABLE, 1);
	assert_string_equal(w_told(w, 2, WEB)->wait, "n1 to be fenced");
	w_crash(w, 1);
	w_expect(w, WEB, RG_RECOVERING, 0);
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 2);
	w_up(w, 1);
	w->fence_asked = 0;
	w_fail(w, "2 status script:web");
	w_time(w, 10000);
	assert_int_equal(w->fence_asked, 0);
	w_unfail(w);
	w_time(w, 30000);
	w_time(w, RG_STABLE_MS);
	w_fail(w, "2 status script:web");
	w_time(w, 1000);
	assert_int_equal(w->fence_asked, 1u << 2);
	w_free(w);
}

static void the_usual_recovery_follows_where_fencing_cannot_help(void **state)
{
	static const struct {
		const char *conf, *what;
		unsigned nodes, proto;
	} cases[] = {
		{ VITAL_PAIR("", ""), "1 status script:side", 2, RG_PROTO_MAX },
		{ VITAL_PAIR("", ""), "1 status script:web", 1, RG_PROTO_MAX },
		{ VITAL_PAIR("", ""), "1 status script:web", 2, 7 },
		{ VITAL_PAIR("", SVC("db", "apart='web'")), "1 status script:web", 2, RG_PROTO_MAX },
		{ HEAD("1") "<service name='web'>" VITAL "</service>" TAIL, "1 status script:web", 2, RG_PROTO_MAX },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct world *w = failed_check(cases[i].conf, cases[i].nodes, cases[i].proto, cases[i].what);

		assert_int_equal(w->fence_asked, 0);
		w_expect(w, WEB, RG_STARTED, 1);
		assert_int_equal(w_svc(w, 1, WEB)->restarts, 1);
		w_free(w);
	}
}

static void the_attribute_of_a_service_holds_for_its_resources_and_instances(void **state)
{
	struct world *w = failed_check(VITAL_PAIR("instances='all' __on_failure='fence'", ""), 2, RG_PROTO_MAX,
		"1 status script:side");

	assert_int_equal(w->fence_asked, 1u << 1);
	w_free(w);
}

static void a_service_restarts_if_its_standby_goes_before_the_fencing(void **state)
{
	struct world *w = failed_check(VITAL_PAIR("", ""), 2, RG_PROTO_MAX, "1 status script:web");

	w_ends(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pauses_double_up_to_half_a_minute),
		cmocka_unit_test(the_fifth_death_in_a_row_moves_the_service),
		cmocka_unit_test(a_stable_run_or_an_operator_ends_the_count_of_deaths),
		cmocka_unit_test(other_failures_move_it_later_and_those_of_an_init_script_as_soon),
		cmocka_unit_test(without_a_standby_a_dying_subtree_leaves_the_rest_alone),
		cmocka_unit_test(a_configured_limit_replaces_the_count_of_deaths),
		cmocka_unit_test(a_failed_check_fences_once_in_a_series),
		cmocka_unit_test(the_usual_recovery_follows_where_fencing_cannot_help),
		cmocka_unit_test(the_attribute_of_a_service_holds_for_its_resources_and_instances),
		cmocka_unit_test(a_service_restarts_if_its_standby_goes_before_the_fencing),
		cmocka_unit_test(an_independent_subtree_has_the_same_pauses),
		cmocka_unit_test(a_service_that_fails_everywhere_pauses_between_its_moves),
		cmocka_unit_test(an_operator_or_the_end_of_its_node_ends_the_pause),
		cmocka_unit_test(pauses_do_not_let_restarts_expire),
		cmocka_unit_test(a_service_keeps_its_node_through_a_pause),
		cmocka_unit_test(only_the_confirmed_fencing_recovers_the_service),
		cmocka_unit_test(what_the_stuck_service_held_up_is_recovered_too),
		cmocka_unit_test(nodes_of_a_pair_do_not_fence_each_other),
		cmocka_unit_test(no_fencing_without_a_takeover),
		cmocka_unit_test(no_fencing_against_what_an_operator_has_said),
		cmocka_unit_test(no_fencing_when_the_needed_service_is_disabled),
		cmocka_unit_test(no_fencing_after_a_failed_start),
		cmocka_unit_test(no_fencing_in_maintenance_mode),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
