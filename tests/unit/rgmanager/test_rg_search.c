/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A guest that moves without rgmanager. The world fails a test in which a guest starts twice. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define G "vm:g"
#define CHECKED "<action name='status' depth='*' interval='10'/>"
#define GUEST(attrs) HEAD("1") DOMAINS "<vm name='g' domain='d' " attrs ">" CHECKED "</vm>" TAIL

static struct world *moved_to_n3(const char *conf)
{
	struct world *w = w_new(conf);

	w_boot_all(w, 3);
	assert_true(w_active(w, 1, G));
	w->n_active[1] = 0;
	strcpy(w->active[3][w->n_active[3]++], G);
	w_log_reset(w);
	return w;
}

static void expect_adopted(struct world *w)
{
	w_expect(w, G, RG_STARTED, 3);
	assert_false(w_logged(w, " start ") || w_logged(w, "n3 stop"));
}

static void it_is_adopted_after_a_failed_check_whatever_the_policy(void **state)
{
	static const char *const confs[] = { GUEST(""), GUEST("recovery='relocate'"), GUEST("recovery='disable'") };

	for (unsigned i = 0; i < sizeof(confs) / sizeof(confs[0]); i++) {
		struct world *w = moved_to_n3(confs[i]);

		w_time(w, 30000);
		expect_adopted(w);
		assert_true(w_logged(w, "n3 status vm:g\nn3 status vm:g"));
		w_free(w);
	}
}

static void it_is_adopted_when_its_former_node_is_fenced(void **state)
{
	struct world *w = moved_to_n3(GUEST(""));

	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	expect_adopted(w);
	w_free(w);
}

static void a_relocation_says_where_it_was_found(void **state)
{
	struct world *w = moved_to_n3(GUEST(""));

	assert_int_equal(w_result(w, w_op(w, 1, "relocate", G, 2)), RG_ERELO);
	expect_adopted(w);
	w_free(w);
}

static void disable_stops_it_where_it_runs(void **state)
{
	struct world *w = moved_to_n3(GUEST(""));

	assert_int_equal(w_result(w, w_op(w, 1, "disable", G, 0)), RG_ESUCCESS);
	w_expect(w, G, RG_DISABLED, 0);
	assert_false(w_active(w, 3, G));
	w_free(w);
}

static void a_node_that_cannot_tell_holds_the_start_back(void **state)
{
	for (int drain = 0; drain < 2; drain++) {
		struct world *w = w_new(GUEST("autostart='0'"));

		w_boot_all(w, 3);
		w_fail(w, "2 status vm:g");
		assert_int_equal(w_result(w, w_op(w, 1, "enable", G, 0)), RG_EAGAIN);
		w_time(w, 20000);
		w_expect(w, G, RG_STOPPED, 0);
		assert_non_null(strstr(w_told(w, 3, G)->wait, "n2 cannot tell whether the guest runs there: status of vm:g returned 1"));
		if (drain)
			assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 2)), RG_ESUCCESS);
		else
			w_unfail(w);
		w_time(w, 5000);
		w_expect(w, G, RG_STARTED, 1);
		w_free(w);
	}
}

static void a_guest_inside_a_service_fails_it_and_runs_on(void **state)
{
	struct world *w = moved_to_n3(HEAD("1") DOMAINS "<service name='web' domain='d'><vm name='g'>" CHECKED "</vm></service>" TAIL);

	w_time(w, 30000);
	w_expect(w, WEB, RG_FAILED, 0);
	assert_true(w_active(w, 3, G));
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_ESUCCESS);
	assert_false(w_active(w, 3, G));
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_is_adopted_after_a_failed_check_whatever_the_policy),
		cmocka_unit_test(it_is_adopted_when_its_former_node_is_fenced),
		cmocka_unit_test(a_relocation_says_where_it_was_found),
		cmocka_unit_test(disable_stops_it_where_it_runs),
		cmocka_unit_test(a_node_that_cannot_tell_holds_the_start_back),
		cmocka_unit_test(a_guest_inside_a_service_fails_it_and_runs_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
