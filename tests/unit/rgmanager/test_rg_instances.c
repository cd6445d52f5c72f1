/* SPDX-License-Identifier: GPL-2.0-or-later */
/* instances=. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define DATA "service:data"
#define CONF(version, data, web) HEAD(version) DOMAINS "<service name='data' " data "><script name='data' file='/d'/></service>" \
						       "<service name='web' depend='service:data' " web ">" RES "</service>" TAIL
#define ALL(version) CONF(version, "instances='all'", "domain='d'")
#define TWO(version) CONF(version, "instances='2'", "domain='d'")
#define SINGLE(version) CONF(version, "", "domain='d'")

static struct world *running(const char *conf, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w->shared = "data";
	w_boot_all(w, 3);
	w_log_reset(w);
	return w;
}

/* nodes: where the script really runs, such as "13". */
static void expect_data(struct world *w, const char *nodes)
{
	char found[4] = "";

	for (unsigned n = 1; n <= 3; n++)
		if (w->alive[n] && w_active(w, n, "script:data"))
			found[strlen(found)] = (char)('0' + n);
	assert_string_equal(found, nodes);
	w_same(w);
}

static void expect_order(struct world *w, const char *first, const char *then)
{
	const char *a = strstr(clu_buf_text(&w->log), first), *b = strstr(clu_buf_text(&w->log), then);

	if (!a || !b || b < a)
		fail_msg("\"%s\" does not come before \"%s\":\n%s", first, then, clu_buf_text(&w->log));
}

static int command(struct world *w, const char *op, const char *svc, unsigned node)
{
	return w_result(w, w_op(w, 2, op, svc, node));
}

static void a_dependent_stops_first_and_follows_the_instances(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	expect_data(w, "123");
	w_expect(w, WEB, RG_STARTED, 1);
	assert_int_equal(command(w, "disable", DATA, 1), RG_ESUCCESS);
	expect_order(w, "n1 stop ip:10.0.0.1", "n1 stop script:data");
	w_expect(w, WEB, RG_STARTED, 2);
	assert_string_equal(w_ask(w, 3, "why", WEB)->why_of->nodes[0]->why, "has no started instance of service:data (depend=)");
	assert_string_equal(w_ask(w, 3, "why", DATA)->why_of->nodes[0]->why, "disabled there: disabled by an operator");
	assert_int_equal(command(w, "relocate", WEB, 1), RG_EDEPEND);
	assert_int_equal(command(w, "enable", DATA "@1", 0), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_node_that_returns_stops_only_its_own_instance(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	w_ends(w, 1);
	expect_order(w, "n1 stop ip:10.0.0.1", "n1 stop script:data");
	w_log_reset(w);
	w_up(w, 1);
	expect_data(w, "123");
	w_expect(w, WEB, RG_STARTED, 1);
	assert_null(strstr(strstr(clu_buf_text(&w->log), "n1 stop script:data") + 1, "n1 stop script:data"));
	w_free(w);
}

static void the_first_member_stops_its_instance_once(void **state)
{
	struct world *w = w_new(ALL("1"));

	w_up(w, 1);
	expect_order(w, "n1 stop script:data", "n1 start script:data");
	w_free(w);
}

static void a_spare_takes_over(void **state)
{
	struct world *w = running(TWO("1"), RG_PROTO_MAX);

	expect_data(w, "12");
	assert_true(w_told(w, 1, DATA "@3")->spare);
	assert_int_equal(command(w, "enable", DATA, 3), RG_EWARNING);
	assert_int_equal(command(w, "restart", DATA, 0), RG_ESUCCESS);
	expect_data(w, "12");
	w_crash(w, 1);
	expect_data(w, "2");
	w_fenced(w, 1, "agent");
	expect_data(w, "23");
	w_up(w, 1);
	expect_data(w, "23");
	w_free(w);
}

static void commands_act_on_all_instances(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	assert_int_equal(command(w, "relocate", DATA "@1", 0), RG_EINVAL);
	assert_int_equal(command(w, "freeze", DATA, 3), RG_ESUCCESS);
	assert_int_equal(command(w, "disable", DATA, 0), RG_EFROZEN);
	expect_data(w, "123");
	assert_int_equal(command(w, "unfreeze", DATA, 0), RG_ESUCCESS);
	assert_int_equal(command(w, "disable", DATA, 0), RG_ESUCCESS);
	expect_data(w, "");
	assert_false(w_logged(w, "n2 start script:web"));
	w_ends(w, 3);
	w_fail(w, "1 start script:data");
	assert_int_equal(command(w, "enable", DATA, 0), RG_EFAIL);
	w_unfail(w);
	w_up(w, 3);
	expect_data(w, "123");
	assert_int_equal(command(w, "enable", DATA, 0), RG_ERUN);
	w_free(w);
}

static void another_number_restarts_nothing(void **state)
{
	struct world *w = running(TWO("1"), RG_PROTO_MAX);

	w_config(w, ALL("2"));
	expect_data(w, "123");
	assert_int_equal(command(w, "relocate", WEB, 3), RG_ESUCCESS);
	w_config(w, CONF("3", "instances='1'", "domain='d'"));
	expect_data(w, "3");
	w_config(w, CONF("4", "instances='all' domain='only2'", "domain='d'"));
	expect_data(w, "2");
	expect_order(w, "n3 stop ip:10.0.0.1", "n3 stop script:data");
	w_log_reset(w);
	w_config(w, ALL("5"));
	expect_data(w, "123");
	assert_false(w_logged(w, "n2 stop script:data"));
	w_free(w);
}

static void the_old_form_stops_before_the_new_one_starts(void **state)
{
	struct world *w = running(SINGLE("1"), RG_PROTO_MAX);

	w->hold_nodes = 1u << 1;
	w_config(w, ALL("2"));
	/* The resources of its dependent come first. */
	for (unsigned i = 0; i < 8 && !w_logged(w, "n1 stop script:data"); i++)
		w_end_child(w);
	expect_order(w, "n1 stop ip:10.0.0.1", "n1 stop script:data");
	assert_false(w_logged(w, "start script:data"));
	assert_null(strstr(strstr(clu_buf_text(&w->log), "n1 stop script:data") + 1, "n1 stop script:data"));
	w->hold_nodes = 0;
	w_run(w);
	expect_data(w, "123");
	w_fail(w, "3 stop script:data");
	w_config(w, SINGLE("3"));
	expect_data(w, "3");
	w_free(w);
}

static void a_disabled_service_stays_so_in_its_new_form(void **state)
{
	struct world *w = running(SINGLE("1"), RG_PROTO_MAX);

	assert_int_equal(command(w, "disable", DATA, 0), RG_ESUCCESS);
	w_config(w, CONF("2", "instances='all' domain='only2'", ""));
	w_config(w, ALL("3"));
	w_config(w, SINGLE("4"));
	assert_false(w_logged(w, "start script:data"));
	w_expect(w, DATA, RG_DISABLED, 0);
	w_free(w);
}

static void a_drained_node_keeps_the_instance_while_it_is_needed(void **state)
{
	struct world *w = running(CONF("1", "instances='all'", "domain='only2' exclusive='1'"), RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 2);
	assert_int_equal(command(w, "drain", "", 1), RG_ESUCCESS);
	assert_int_equal(command(w, "drain", "", 2), RG_ESUCCESS);
	expect_data(w, "23");
	assert_non_null(strstr(w_told(w, 1, DATA "@2")->wait, "it stops when service:web has left"));
	assert_int_equal(command(w, "undrain", "", 1), RG_ESUCCESS);
	expect_data(w, "123");
	w_free(w);
}

static void a_service_with_an_address_stays_single(void **state)
{
	struct world *w = running(ONE("instances='all'"), RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static struct world *with_frozen_dependent(const char *conf)
{
	struct world *w = running(conf, RG_PROTO_MAX);

	assert_int_equal(command(w, "freeze", WEB, 0), RG_ESUCCESS);
	return w;
}

static void no_command_stops_the_instance_of_a_frozen_dependent(void **state)
{
	struct world *w = with_frozen_dependent(ALL("1"));

	assert_int_equal(command(w, "disable", DATA, 0), RG_EFROZEN);
	assert_int_equal(command(w, "stop", DATA, 1), RG_EFROZEN);
	assert_int_equal(command(w, "restart", DATA "@1", 0), RG_EFROZEN);
	assert_int_equal(command(w, "disable", DATA, 2), RG_ESUCCESS);
	expect_data(w, "13");
	w_free(w);
}

static void a_frozen_dependent_keeps_its_instance_when_rgmanager_restarts(void **state)
{
	struct world *w = with_frozen_dependent(ALL("1"));

	w_ends(w, 1);
	w_up(w, 1);
	assert_false(w_logged(w, "n1 stop"));
	w_expect(w, WEB, RG_STARTED, 1);
	assert_int_equal(command(w, "unfreeze", DATA, 0), RG_ESUCCESS);
	expect_data(w, "123");
	w_free(w);
}

static void a_frozen_dependent_stops_before_an_instance_that_has_failed(void **state)
{
	struct world *w = with_frozen_dependent(ALL("1"));

	w_fail(w, "1 status script:data");
	w_time(w, 60000);
	expect_order(w, "n1 stop ip:10.0.0.1", "n1 stop script:data");
	assert_false(w_logged(w, "start script:web"));
	w_free(w);
}

static void instances_wait_for_a_frozen_dependent(void **state)
{
	struct world *w = with_frozen_dependent(SINGLE("1"));

	w_config(w, ALL("2"));
	assert_false(w_logged(w, " stop "));
	w->hold_nodes = 1u << 1;
	assert_int_equal(command(w, "unfreeze", WEB, 0), RG_ESUCCESS);
	assert_false(w_logged(w, "n1 stop script:data"));
	w->hold_nodes = 0;
	w_run(w);
	expect_order(w, "n1 stop ip:10.0.0.1", "n1 stop script:data");
	expect_data(w, "123");
	w_free(w);
}

/* Puts conf in force, with attr added to its <rm>. */
static void configure(struct world *w, const char *conf, const char *attr)
{
	static char text[4096];
	const char *rm = strstr(conf, "<rm>");

	snprintf(text, sizeof(text), "%.*s<rm %s%s", (int)(rm - conf), conf, attr, rm + strlen("<rm"));
	w_config(w, text);
}

static void instances_outlast_maintenance_and_a_restart_of_all_daemons(void **state)
{
	struct world *w = running(TWO("1"), RG_PROTO_MAX);

	configure(w, TWO("2"), "maintenance='1'");
	for (unsigned n = 1; n <= 3; n++)
		w_ends(w, n);
	w_boot_all(w, 3);
	w_config(w, TWO("3"));
	expect_data(w, "12");
	w_expect(w, WEB, RG_STARTED, 1);
	assert_false(w_logged(w, " start "));
	assert_false(w_logged(w, "n1 stop"));
	assert_false(w_logged(w, "n2 stop script:data"));
	w_free(w);
}

static void an_instance_that_was_removed_in_maintenance_stops_after_its_dependent(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	configure(w, CONF("2", "instances='all' domain='only2'", "domain='d'"), "maintenance='1'");
	assert_false(w_logged(w, "n1 stop"));
	w_config(w, CONF("3", "instances='all' domain='only2'", "domain='d'"));
	expect_order(w, "n1 stop ip:10.0.0.1", "n1 stop script:data");
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void an_instance_stays_under_a_dependent_that_failed_to_stop(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	w_fail(w, "1 stop script:web");
	assert_int_equal(command(w, "disable", DATA, 1), RG_EABORT);
	expect_data(w, "123");
	w_expect(w, DATA "@1", RG_FAILED, 0);
	assert_non_null(strstr(w_svc(w, 2, DATA "@1")->why, "service:web needs it and could not be stopped"));
	assert_int_equal(command(w, "disable", DATA, 1), RG_EDEPEND);
	assert_int_equal(command(w, "disable", DATA, 2), RG_ESUCCESS);
	expect_data(w, "13");
	w->force = true;
	assert_int_equal(command(w, "disable", WEB, 0), RG_EWARNING);
	assert_int_equal(command(w, "disable", DATA, 1), RG_ESUCCESS);
	expect_data(w, "3");
	w_free(w);
}

static void an_instance_stays_under_a_failed_dependent_without_quorum(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	w_fail(w, "1 stop script:web");
	for (unsigned n = 1; n <= 3; n++)
		w_quorum(w, n, false);
	w_run(w);
	expect_data(w, "1");
	w_free(w);
}

static void an_instance_stays_under_a_failed_dependent_through_a_restart_of_the_daemon(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	w_fail(w, "1 stop script:web");
	w_ends(w, 1);
	w_up(w, 1);
	expect_data(w, "123");
	w_unfail(w);
	w_ends(w, 1);
	w_up(w, 1);
	expect_data(w, "23");
	assert_int_equal(command(w, "disable", WEB, 0), RG_ESUCCESS);
	assert_int_equal(command(w, "disable", DATA, 1), RG_ESUCCESS);
	assert_int_equal(command(w, "enable", DATA, 1), RG_ESUCCESS);
	expect_data(w, "123");
	w_free(w);
}

/* The migration of a dependent guest from n1 to n2 is under way, and the instance of n2 has to stop. */
static struct world *migrating_to_a_stopping_instance(void)
{
	struct world *w = running(HEAD("1") "<service name='data' instances='all'><script name='data' file='/d'/></service>"
					    "<vm name='g' depend='service:data'/>" TAIL,
		RG_PROTO_MAX);

	w_expect(w, "vm:g", RG_STARTED, 1);
	w->hold_nodes = 1u << 1;
	(void)w_op(w, 3, "migrate", "vm:g", 2);
	(void)w_op(w, 3, "disable", DATA, 2);
	w_run(w);
	expect_data(w, "123");
	return w;
}

static void an_instance_waits_for_a_guest_that_migrates_to_its_node(void **state)
{
	struct world *w = migrating_to_a_stopping_instance();

	w->hold_nodes = 0;
	w_run(w);
	expect_order(w, "n2 stop vm:g", "n2 stop script:data");
	w_free(w);

	w = migrating_to_a_stopping_instance();
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	expect_order(w, "n2 stop vm:g", "n2 stop script:data");
	w_free(w);

	w = migrating_to_a_stopping_instance();
	w_quorum(w, 2, false);
	w_run(w);
	assert_false(w_active(w, 2, "script:data"));
	w_free(w);
}

static void an_instance_stops_once_its_failed_dependent_is_disabled(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	w_fail(w, "1 stop script:web");
	assert_int_equal(command(w, "stop", WEB, 0), RG_EABORT);
	assert_int_equal(command(w, "restart", DATA, 0), RG_EDEPEND);
	w->force = true;
	assert_int_equal(command(w, "disable", WEB, 0), RG_EWARNING);
	assert_int_equal(command(w, "stop", DATA, 0), RG_ESUCCESS);
	expect_data(w, "");
	w_free(w);
}

static void change_while_all_are_down(struct world *w, const char *conf)
{
	for (unsigned n = 1; n <= 3; n++)
		if (w->alive[n])
			w_ends(w, n);
	configure(w, conf, "persistent_states='1'");
	w_log_reset(w);
	w_boot_all(w, 3);
}

static void a_disabled_service_stays_so_through_a_change_while_no_daemon_runs(void **state)
{
	static const char *const confs[] = { CONF("3", "instances='all' domain='only2'", ""), ALL("4"), SINGLE("5") };
	struct world *w = running(SINGLE("1"), RG_PROTO_MAX);

	configure(w, SINGLE("2"), "persistent_states='1'");
	assert_int_equal(command(w, "disable", DATA, 0), RG_ESUCCESS);
	for (unsigned i = 0; i < 3; i++) {
		change_while_all_are_down(w, confs[i]);
		assert_false(w_logged(w, "start script:data"));
	}
	w_expect(w, DATA, RG_DISABLED, 0);
	w_free(w);
}

static void one_disabled_instance_does_not_disable_the_others(void **state)
{
	struct world *w = running(ALL("1"), RG_PROTO_MAX);

	configure(w, ALL("2"), "persistent_states='1'");
	assert_int_equal(command(w, "disable", DATA, 2), RG_ESUCCESS);
	change_while_all_are_down(w, ALL("3"));
	expect_data(w, "13");
	change_while_all_are_down(w, SINGLE("4"));
	w_expect(w, DATA, RG_STARTED, 1);
	w_free(w);
}

/* n1 has missed the enable, and its file is read first. */
static void an_outdated_file_does_not_disable_the_new_form(void **state)
{
	static const char *const confs[][3] = { { SINGLE("2"), ALL("3"), ALL("4") }, { ALL("2"), SINGLE("3"), SINGLE("4") } };

	for (unsigned i = 0; i < 4; i++) {
		struct world *w = running(SINGLE("1"), RG_PROTO_MAX);

		configure(w, confs[i % 2][0], "persistent_states='1'");
		assert_int_equal(command(w, "disable", DATA, 0), RG_ESUCCESS);
		w_ends(w, 1);
		assert_int_equal(command(w, "enable", DATA, 0), RG_ESUCCESS);
		if (i >= 2)
			configure(w, confs[i % 2][1], "persistent_states='1'");
		change_while_all_are_down(w, confs[i % 2][2]);
		assert_true(w_logged(w, "start script:web"));
		w_free(w);
	}
}

#define STACK(version, attr)                                                                              \
	HEAD(version)                                                                                     \
	DOMAINS "<service name='data' instances='all' " attr "><script name='data' file='/d'/></service>" \
		"<service name='on-data' instances='all' depend='data' " attr "><script name='on-data' file='/t'/></service>" TAIL

static void removed_instances_stop_in_the_order_of_their_services(void **state)
{
	struct world *w = running(STACK("1", ""), RG_PROTO_MAX);

	w->hold_nodes = 1u << 1;
	w_config(w, STACK("2", "domain='only2'"));
	assert_false(w_logged(w, "n1 stop script:data"));
	w->hold_nodes = 0;
	w_run(w);
	expect_order(w, "n1 stop script:on-data", "n1 stop script:data");
	w_free(w);
}

static void a_failure_of_one_instance_touches_no_other_node(void **state)
{
	struct world *w = running(CONF("1", "instances='all'", "domain='d'"), RG_PROTO_MAX);

	w_fail(w, "2 status script:data");
	w_time(w, 60000);
	assert_true(w_logged(w, "n2 stop script:data"));
	assert_false(w_logged(w, "n1 stop"));
	assert_false(w_logged(w, "n3 stop"));
	w_free(w);
}

static void a_spare_is_not_down(void **state)
{
	struct world *w = running(TWO("1"), RG_PROTO_MAX);
	const Hawser__RgAnswer *a;

	w_time(w, 20000);
	w_crash(w, 1);
	w_time(w, 10000);
	w_fenced(w, 1, "agent");
	w_time(w, 100000);
	a = w_ask(w, 2, "availability", DATA "@1");
	assert_in_range(a->availability[0]->uptime->down_ms, 10000, 15000);
	assert_int_equal(a->availability[0]->uptime->repairs, 1);
	assert_int_equal(w_ask(w, 2, "availability", DATA)->n_availability, 3);
	w_free(w);
}

/* The world has no such agents, so nothing starts. */
static void node_local_resources_get_instances_when_all_members_allow_them(void **state)
{
	for (uint32_t proto = 7; proto <= 8; proto++) {
		struct world *w = running(HEAD("1") "<service name='data' instances='all'><ocf name='a' type='IPaddr2' ip='10.0.0.9' "
						    "nic='lo'/><ocf name='b' type='Filesystem' device='/a' options='ro,bind'/></service>" TAIL,
			proto);
		const struct rg_cluster *c = &w->core[2]->cluster;

		assert_int_equal(rg_rm_policy(c->rm, DATA "@3") != NULL, proto == 8);
		assert_int_equal(c->required_version, proto == 8 ? 8 : 0);
		w_same(w);
		w_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(node_local_resources_get_instances_when_all_members_allow_them),
		cmocka_unit_test(a_dependent_stops_first_and_follows_the_instances),
		cmocka_unit_test(a_node_that_returns_stops_only_its_own_instance),
		cmocka_unit_test(the_first_member_stops_its_instance_once),
		cmocka_unit_test(a_spare_takes_over),
		cmocka_unit_test(commands_act_on_all_instances),
		cmocka_unit_test(another_number_restarts_nothing),
		cmocka_unit_test(the_old_form_stops_before_the_new_one_starts),
		cmocka_unit_test(a_disabled_service_stays_so_in_its_new_form),
		cmocka_unit_test(a_drained_node_keeps_the_instance_while_it_is_needed),
		cmocka_unit_test(a_service_with_an_address_stays_single),
		cmocka_unit_test(no_command_stops_the_instance_of_a_frozen_dependent),
		cmocka_unit_test(a_frozen_dependent_keeps_its_instance_when_rgmanager_restarts),
		cmocka_unit_test(a_frozen_dependent_stops_before_an_instance_that_has_failed),
		cmocka_unit_test(instances_wait_for_a_frozen_dependent),
		cmocka_unit_test(instances_outlast_maintenance_and_a_restart_of_all_daemons),
		cmocka_unit_test(an_instance_that_was_removed_in_maintenance_stops_after_its_dependent),
		cmocka_unit_test(an_instance_stays_under_a_dependent_that_failed_to_stop),
		cmocka_unit_test(an_instance_stays_under_a_failed_dependent_without_quorum),
		cmocka_unit_test(an_instance_stays_under_a_failed_dependent_through_a_restart_of_the_daemon),
		cmocka_unit_test(an_instance_waits_for_a_guest_that_migrates_to_its_node),
		cmocka_unit_test(an_instance_stops_once_its_failed_dependent_is_disabled),
		cmocka_unit_test(a_disabled_service_stays_so_through_a_change_while_no_daemon_runs),
		cmocka_unit_test(one_disabled_instance_does_not_disable_the_others),
		cmocka_unit_test(an_outdated_file_does_not_disable_the_new_form),
		cmocka_unit_test(removed_instances_stop_in_the_order_of_their_services),
		cmocka_unit_test(a_failure_of_one_instance_touches_no_other_node),
		cmocka_unit_test(a_spare_is_not_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
