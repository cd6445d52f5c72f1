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

static void a_new_rule_parts_them_only_when_all_members_know_it(void **state)
{
	for (uint32_t proto = 3; proto <= 4; proto++) {
		struct world *w = running(PAIR("1", "domain='d'", "domain='d'"), 2, proto);

		w_expect(w, WEB, RG_STARTED, 1);
		w_config(w, PAIR("2", "domain='d' apart='db'", "domain='d'"));
		w_expect(w, WEB, RG_STARTED, proto == 4 ? 2 : 1);
		w_expect(w, DB, RG_STARTED, 1);
		w_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_service_follows_the_one_that_it_runs_with),
		cmocka_unit_test(an_exclusive_service_does_not_evict_the_one_that_it_runs_with),
		cmocka_unit_test(apart_binds_both_services),
		cmocka_unit_test(a_preference_gives_way),
		cmocka_unit_test(a_new_rule_parts_them_only_when_all_members_know_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
