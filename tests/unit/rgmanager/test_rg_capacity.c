/* SPDX-License-Identifier: GPL-2.0-or-later */
/* demand= against capacity=. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define NODE(n, capacity) "<clusternode name='n" n "' nodeid='" n "' capacity='" capacity "'/>"
#define NODES(c1, c2) "<clusternodes>" NODE("1", c1) NODE("2", c2) NODE("3", "") "</clusternodes>"
#define CLUSTER(v, c1, c2, rm) "<cluster name='alpha' config_version='" v "'>" NODES(c1, c2) "<rm>" DOMAINS rm TAIL
#define PAIR(rm) CLUSTER("1", "cpu=4 ram=8", "cpu=4 ram=8", rm)
#define SVC(name, demand, attrs) \
	"<service name='" name "' demand='" demand "' " attrs "><script name='" name "' file='/" name "'/></service>"
#define A "service:a"
#define B "service:b"
#define C "service:c"
#define D "service:d"

static struct world *running(const char *conf)
{
	struct world *w = w_new(conf);

	w->proto = RG_PROTO_MAX;
	w_boot_all(w, 3);
	return w;
}

static void lose(struct world *w, unsigned node)
{
	w_crash(w, node);
	w_fenced(w, node, "agent");
}

static void assert_has(const char *text, const char *part)
{
	if (!strstr(text, part))
		fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void each_quantity_is_a_limit(void **state)
{
	struct world *w = running(PAIR(SVC("a", "cpu=1 ram=6", "domain='d'") SVC("b", "cpu=1 ram=6", "domain='d'")
			SVC("c", "cpu=3", "domain='d'") SVC("d", "ram=3", "domain='d'")));

	w_expect(w, A, RG_STARTED, 1);
	w_expect(w, B, RG_STARTED, 2);
	w_expect(w, C, RG_STARTED, 1);
	w_expect(w, D, RG_STOPPED, 0);
	assert_has(w_told(w, 1, D)->wait, "n1 has ram=2 free, and it needs 3 (demand=)");
	assert_has(w_told(w, 1, D)->wait, "n3 has ram=0 free");
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", B, 1)), RG_EDEPEND);
	w_expect(w, B, RG_STARTED, 2);
	assert_int_equal(w_result(w, w_op(w, 1, "disable", B, 0)), RG_ESUCCESS);
	w_expect(w, D, RG_STARTED, 2);
	w_free(w);
}

static void an_older_member_ignores_demands_and_so_do_all(void **state)
{
	struct world *w = w_new(PAIR(SVC("a", "cpu=4", "domain='d'") SVC("b", "cpu=4", "domain='d'")));

	w->proto = 7;
	w_boot_all(w, 3);
	w_expect(w, B, RG_STARTED, 1);
	w_free(w);
}

#define RANKED                                                                                         \
	PAIR(SVC("a", "cpu=3", "domain='d' priority='1'") SVC("b", "cpu=2", "domain='d' priority='2'") \
			SVC("c", "cpu=1", "domain='only2' priority='3'") SVC("d", "cpu=1", "domain='only2' priority='4'"))

static void only_as_many_give_way_as_must(void **state)
{
	struct world *w = running(RANKED);

	w_expect(w, A, RG_STARTED, 1);
	w_expect(w, B, RG_STARTED, 2);
	w_log_reset(w);
	lose(w, 1);
	w_expect(w, A, RG_STARTED, 2);
	w_expect(w, B, RG_STOPPED, 0);
	w_expect(w, C, RG_STARTED, 2);
	w_expect(w, D, RG_STOPPED, 0);
	assert_false(w_logged(w, "stop script:c"));
	assert_has(w_svc(w, 2, B)->why, "gives way to service:a, which needs its room");
	w_free(w);
}

static void the_room_of_those_that_have_stopped_is_kept(void **state)
{
	struct world *w = running(RANKED);

	w->hold_children = true;
	lose(w, 1);
	assert_has(w_told(w, 2, A)->wait, "to give way on n2 (demand=)");
	w_log_reset(w);
	for (unsigned i = 0; i < 20 && w->n_child; i++)
		w_end_child(w);
	w_expect(w, A, RG_STARTED, 2);
	assert_false(w_logged(w, "start script:b"));
	assert_false(w_logged(w, "start script:d"));
	w_free(w);
}

static void a_frozen_service_or_an_equal_one_keeps_its_room(void **state)
{
	struct world *w = running(RANKED);

	assert_int_equal(w_result(w, w_op(w, 2, "freeze", B, 0)), RG_ESUCCESS);
	lose(w, 1);
	w_expect(w, A, RG_STOPPED, 0);
	w_expect(w, C, RG_STARTED, 2);
	w_expect(w, D, RG_STARTED, 2);
	w_free(w);

	w = running(PAIR(SVC("a", "cpu=3", "") SVC("b", "cpu=3", "")));
	lose(w, 1);
	for (unsigned i = 0; i < 2; i++) {
		w_expect(w, A, RG_STOPPED, 0);
		w_expect(w, B, RG_STARTED, 2);
		(void)w_result(w, w_op(w, 2, i ? "restart" : "relocate", B, 0));
	}
	w_expect(w, B, RG_STARTED, 2);
	w_free(w);
}

static void survival_counts_demands(void **state)
{
	struct world *w = running(RANKED);
	const Hawser__RgAnswer *a = w_request(w, "loss", 1, false);

	assert_int_equal(a->n_fates, 3);
	assert_int_equal(a->fates[0]->to, 2);
	assert_string_equal(a->fates[1]->svc, B);
	assert_int_equal(a->fates[1]->to, 0);
	assert_false(a->fates[1]->expected);
	assert_has(a->fates[1]->why, "demand=");
	w_expect(w, B, RG_STARTED, 2);
	w_free(w);
}

static void a_drain_stops_only_what_has_room_elsewhere(void **state)
{
	struct world *w = running(CLUSTER("1", "cpu=4", "cpu=2",
		SVC("a", "cpu=2", "domain='d'") SVC("b", "cpu=2", "domain='d'")));

	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 1)), RG_ESUCCESS);
	w_expect(w, A, RG_STARTED, 2);
	w_expect(w, B, RG_STARTED, 1);
	w_free(w);
}

static void an_overloaded_node_gives_services_away_and_stops_none(void **state)
{
#define THREE SVC("a", "cpu=1", "domain='d'") SVC("b", "cpu=1", "domain='d'") SVC("c", "cpu=1", "domain='d'")
	struct world *w = running(CLUSTER("1", "cpu=3", "cpu=1", THREE));

	w_config(w, CLUSTER("2", "cpu=1", "cpu=1", THREE));
	w_expect(w, A, RG_STARTED, 1);
	w_expect(w, B, RG_STARTED, 2);
	w_expect(w, C, RG_STARTED, 1);
	w_free(w);
}

static void a_leader_goes_where_its_follower_has_room(void **state)
{
	struct world *w = running(CLUSTER("1", "cpu=3", "cpu=4", SVC("a", "cpu=2", "domain='d'") SVC("b", "cpu=2", "with='a'")));

	w_expect(w, A, RG_STARTED, 2);
	w_expect(w, B, RG_STARTED, 2);
	w_free(w);
}

static void instances_run_where_there_is_room(void **state)
{
	struct world *w = w_new(CLUSTER("1", "cpu=1", "cpu=4", SVC("a", "cpu=2", "instances='1'")));

	w->proto = RG_PROTO_MAX;
	w_boot_all(w, 3);
	w_expect(w, A "@1", RG_STOPPED, 0);
	w_expect(w, A "@2", RG_STARTED, 2);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_quantity_is_a_limit),
		cmocka_unit_test(an_older_member_ignores_demands_and_so_do_all),
		cmocka_unit_test(only_as_many_give_way_as_must),
		cmocka_unit_test(the_room_of_those_that_have_stopped_is_kept),
		cmocka_unit_test(a_frozen_service_or_an_equal_one_keeps_its_room),
		cmocka_unit_test(survival_counts_demands),
		cmocka_unit_test(a_drain_stops_only_what_has_room_elsewhere),
		cmocka_unit_test(an_overloaded_node_gives_services_away_and_stops_none),
		cmocka_unit_test(a_leader_goes_where_its_follower_has_room),
		cmocka_unit_test(instances_run_where_there_is_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
