/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Failback on request, and in a time window. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define MINUTE 60000u
#define CONF(window) HEAD("1") "<failoverdomains><failoverdomain name='d' ordered='1' nofailback='1' " window ">"                          \
			       "<failoverdomainnode name='n1' priority='1'/><failoverdomainnode name='n2' priority='2'/></failoverdomain>" \
			       "</failoverdomains><service name='web' domain='d'>" RES "</service>" TAIL

/* The service runs on n2, and n1 is better. It is a few seconds after midnight. */
static struct world *displaced(const char *conf, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w_boot_all(w, 2);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 2)), RG_ESUCCESS);
	w_log_reset(w);
	return w;
}

static void on_request(void **state)
{
	struct world *w = displaced(CONF(""), RG_PROTO_MAX);

	assert_int_equal(w_result(w, w_op(w, 2, "failback", WEB, 0)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 1);
	w_log_reset(w);
	assert_int_equal(w_result(w, w_op(w, 2, "failback", WEB, 0)), RG_ESUCCESS);
	assert_false(w_logged(w, " stop "));
	w_free(w);
}

static void only_inside_the_window(void **state)
{
	struct world *w = displaced(CONF("failback_window='00:05-00:10'"), RG_PROTO_MAX);

	w_time(w, 4 * MINUTE);
	w_expect(w, WEB, RG_STARTED, 2);
	w_time(w, 2 * MINUTE);
	w_expect(w, WEB, RG_STARTED, 1);
	w_time(w, 5 * MINUTE);
	assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 2)), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_failed_start_is_not_repeated_in_the_same_window(void **state)
{
	struct world *w = displaced(CONF("failback_window='00:05-01:00'"), RG_PROTO_MAX);

	w_fail(w, "1 start script:web");
	w_time(w, 6 * MINUTE);
	assert_true(w_logged(w, "1 start script:web"));
	w_log_reset(w);
	w_time(w, 6 * MINUTE);
	assert_false(w_logged(w, " stop "));
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_window_may_span_midnight(void **state)
{
	struct world *w = displaced(CONF("failback_window='23:00-01:00'"), RG_PROTO_MAX);

	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void it_takes_the_second_best_node_after_a_failure_on_the_best(void **state)
{
	struct world *w = w_new(ONE("domain='d'"));

	w_fail(w, "1 start script:web");
	w_up(w, 1);
	w_up(w, 3);
	w_expect(w, WEB, RG_STARTED, 3);
	w_up(w, 2);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_takes_the_second_best_node_after_a_failure_on_the_best),
		cmocka_unit_test(on_request),
		cmocka_unit_test(only_inside_the_window),
		cmocka_unit_test(a_failed_start_is_not_repeated_in_the_same_window),
		cmocka_unit_test(a_window_may_span_midnight),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
