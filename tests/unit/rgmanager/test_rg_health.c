/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An unhealthy node hands its services over. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define CONF "<cluster name='alpha' config_version='1'><clusternodes><clusternode name='n1' nodeid='1'/>" \
	     "<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes>"      \
	     "<rm health_program='ping' health_interval='10'>" DOMAINS "<service name='web' domain='d'>" RES "</service>" TAIL

static struct world *running(uint32_t proto)
{
	struct world *w = w_new(CONF);

	w->proto = proto;
	w_boot_all(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	w_log_reset(w);
	return w;
}

static void checks(struct world *w, unsigned n)
{
	while (n--)
		w_time(w, 10000);
}

static void three_failures_move_it_and_three_successes_bring_it_back(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_fail(w, "1 health ping");
	checks(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	checks(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	assert_string_equal(w_ask(w, 2, "why", WEB)->why_of->nodes[0]->why, "fails its health check");
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 1)), RG_ERELO);
	w_up(w, 3);
	w_expect(w, WEB, RG_STARTED, 2);
	w_unfail(w);
	checks(w, 3);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void nothing_moves_when_all_are_as_bad(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_fail(w, "2 health ping");
	checks(w, 3);
	w_fail(w, "1 health ping");
	checks(w, 5);
	assert_false(w_logged(w, " stop "));
	w_ends(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_node_that_joins_unhealthy_gets_nothing(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_ends(w, 1);
	w_fail(w, "1 health ping");
	w_log_reset(w);
	w_up(w, 1);
	assert_true(rg_takes_part(rg_node_find(&w->core[2]->cluster, 1)));
	assert_false(w_logged(w, " start "));
	w_free(w);
}

static void it_returns_once_if_the_healthy_node_cannot_start_it(void **state)
{
	struct world *w = running(RG_PROTO_MAX);

	w_fail(w, "1 health ping");
	w_fail(w, "2 start script:web");
	checks(w, 3);
	assert_true(w_logged(w, "n2 start script:web"));
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void not_while_an_older_member_is_there(void **state)
{
	struct world *w = running(3);

	w_fail(w, "1 health ping");
	checks(w, 5);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(three_failures_move_it_and_three_successes_bring_it_back),
		cmocka_unit_test(nothing_moves_when_all_are_as_bad),
		cmocka_unit_test(a_node_that_joins_unhealthy_gets_nothing),
		cmocka_unit_test(it_returns_once_if_the_healthy_node_cannot_start_it),
		cmocka_unit_test(not_while_an_older_member_is_there),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
