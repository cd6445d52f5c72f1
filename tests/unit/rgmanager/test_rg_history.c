/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record of what became of the services: what rgmanager keeps, and what clustat --history makes of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "clustat_history.h"
#include "rg_world.h"

static const Hawser__RgTrip *last_trip(struct world *w, unsigned node)
{
	const Hawser__RgAnswer *a = w_ask(w, node, "history", "");

	assert_true(a->n_history > 0);
	return a->history[a->n_history - 1];
}

static void expect_stage(const Hawser__RgTrip *t, unsigned i, const char *name, uint64_t after_ms, const char *why)
{
	assert_true(i < t->n_stages);
	assert_string_equal(t->stages[i]->stage, name);
	assert_int_equal(t->stages[i]->after_ms, after_ms);
	assert_non_null(strstr(t->stages[i]->why, why));
}

static void expect_failover(const Hawser__RgTrip *t)
{
	assert_string_equal(t->from, "n1");
	assert_string_equal(t->to, "n2");
	assert_string_equal(t->state, "started");
	assert_int_equal(t->n_stages, 5);
	expect_stage(t, 0, "lost", 0, "n1 is gone");
	expect_stage(t, 1, "fenced", 1200, "");
	expect_stage(t, 2, "decided", 1200, "priority 2 in ordered failover domain d");
	expect_stage(t, 3, "started", 1200, "");
	assert_string_equal(t->stages[4]->stage, "answered");
	assert_true(t->stages[4]->after_ms > 1200);
}

/* Also the node that was lost tells it, once it is back. */
static void a_failover_has_its_stages(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\" recovery=\"relocate\""));

	w_boot_all(w, 3);
	w_crash(w, 1);
	w_time(w, 1200);
	w_fenced(w, 1, "agent");
	w_time(w, 70000);
	expect_failover(last_trip(w, 2));
	w_up(w, 1);
	w_expect(w, WEB, RG_STARTED, 1);
	expect_failover(w_ask(w, 1, "history", WEB)->history[w_ask(w, 1, "history", WEB)->n_history - 2]);
	assert_non_null(strstr(last_trip(w, 1)->stages[0]->why, "relocating to better node n1"));
	w_free(w);
}

static void a_service_that_waits_for_fencing_is_on_its_way(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));
	const Hawser__RgTrip *t;

	w_boot_all(w, 3);
	w_crash(w, 1);
	t = last_trip(w, 3);
	assert_string_equal(t->state, "recovering");
	assert_string_equal(t->to, "");
	assert_int_equal(t->n_stages, 1);
	w_free(w);
}

/* What an operator stopped, and starts hours later, are two things. */
static void what_rests_ends_a_trip(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));
	const Hawser__RgAnswer *a;

	w_boot_all(w, 3);
	assert_int_equal(w_result(w, w_op(w, 1, "stop", WEB, 0)), RG_ESUCCESS);
	w_time(w, 3600000);
	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 3)), RG_ESUCCESS);
	a = w_ask(w, 1, "history", WEB);
	assert_int_equal(a->n_history, 3);
	assert_string_equal(a->history[1]->state, "stopped");
	expect_stage(a->history[1], 0, "stopping", 0, "stopped by an operator");
	assert_string_equal(a->history[2]->from, "");
	assert_string_equal(a->history[2]->to, "n3");
	expect_stage(a->history[2], 0, "decided", 0, "asked for");
	assert_int_equal(w_ask(w, 1, "history", "service:none")->code, RG_ENOSERVICE);
	w_free(w);
}

static void the_record_is_bounded(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));

	w_boot_all(w, 3);
	for (unsigned i = 0; i < 20; i++)
		assert_int_equal(w_result(w, w_op(w, 1, "relocate", WEB, 1 + i % 2)), RG_ESUCCESS);
	assert_int_equal(w_svc(w, 3, WEB)->local->n_moves, RG_MAX_MOVES);
	assert_in_range(w_ask(w, 3, "history", "")->n_history, 3, RG_MAX_MOVES);
	assert_string_equal(last_trip(w, 3)->to, "n2");
	w_free(w);
}

static void people_and_programs_can_read_it(void **state)
{
	struct world *w = w_new(ONE("domain=\"d\""));
	struct clu_buf b = CLU_BUF_INIT;
	json_t *j;

	w_boot_all(w, 3);
	w_crash(w, 1);
	w_time(w, 1200);
	w_fenced(w, 1, "agent");
	clustat_history_text(w_ask(w, 2, "history", WEB), &b);
	assert_non_null(strstr(clu_buf_text(&b), "  service:web  n1 -> n2  started after 1.200 s\n"
						 "       0.000 s  lost          n1: n1 is gone\n"
						 "       1.200 s  fenced        n1: nothing runs there any more\n"
						 "       1.200 s  decided       n2: "));
	j = clustat_history_json(w_ask(w, 2, "history", WEB));
	assert_int_equal(json_integer_value(json_object_get(json_array_get(json_object_get(json_array_get(json_object_get(j,
														  "history"),
												   1),
										   "stages"),
								    1),
				 "after_ms")),
		1200);
	json_decref(j);
	clu_buf_free(&b);
	w_free(w);
}

static void the_rest_of_a_forgotten_trip_is_not_listed(void **state)
{
	struct world *w = w_new(ONE("domain=\"nofb\""));

	w_boot_all(w, 3);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	for (unsigned i = 0; i < 6; i++) {
		const Hawser__RgAnswer *a;

		assert_int_equal(w_result(w, w_op(w, 2, "relocate", WEB, 3 - i % 2)), RG_ESUCCESS);
		a = w_ask(w, 2, "history", WEB);
		for (size_t k = 0; k < a->n_history; k++) {
			assert_string_not_equal(a->history[k]->from, a->history[k]->to);
			assert_true(*a->history[k]->from || !strcmp(a->history[k]->to, "n1"));
		}
	}
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_rest_of_a_forgotten_trip_is_not_listed),
		cmocka_unit_test(a_failover_has_its_stages),
		cmocka_unit_test(a_service_that_waits_for_fencing_is_on_its_way),
		cmocka_unit_test(what_rests_ends_a_trip),
		cmocka_unit_test(the_record_is_bounded),
		cmocka_unit_test(people_and_programs_can_read_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
