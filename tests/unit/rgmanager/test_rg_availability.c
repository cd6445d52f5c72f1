/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Times up and down, the record on disk, and the states of resources. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "clustat_availability.h"
#include "rg_world.h"

static struct world *running(const char *conf)
{
	struct world *w = w_new(conf);

	w->keep_history = true;
	w_boot_all(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	return w;
}

/* Up for 90 s, down for 10 s, up for 100 s. */
static struct world *failed_over(void)
{
	struct world *w = running(ONE("domain='d'"));

	w_time(w, 90000);
	w_crash(w, 1);
	w_time(w, 10000);
	w_fenced(w, 1, "agent");
	w_time(w, 100000);
	return w;
}

static const Hawser__RgUptime *uptime(struct world *w, unsigned node)
{
	return w_ask(w, node, "availability", WEB)->availability[0]->uptime;
}

static void assert_printed(struct world *w, unsigned node, const char *verb, bool json, const char *expected)
{
	char *text = NULL;
	size_t len;
	FILE *f = open_memstream(&text, &len);

	(strcmp(verb, "resources") ? clustat_availability_print : clustat_resources_print)(f, w_ask(w, node, verb, ""), json);
	assert_int_equal(fclose(f), 0);
	if (!strstr(text, expected))
		fail_msg("\"%s\" is not in:\n%s", expected, text);
	free(text);
}

static void a_failover_is_a_failure_and_a_repair(void **state)
{
	struct world *w = failed_over();

	assert_printed(w, 2, "availability", false, "service:web  95.000%  10.0s  1         3m10s  10.0s  0.0s     0.0s");
	assert_printed(w, 2, "availability", true, "\"mttf_ms\": 190000,");
	assert_int_equal(w_ask(w, 2, "availability", "service:none")->code, RG_ENOSERVICE);
	w_free(w);
}

static void an_outage_counts_from_the_last_token(void **state)
{
	struct world *w = running(ONE("domain='d'"));
	Hawser__FencedNews news = *w->core[2]->fence;
	uint8_t bytes[1024];
	struct clu_event ev = { CLU_EV_PEER, .u.peer = { CLU_PEER_FENCED, true, bytes, 0 } };

	news.silent = (uint32_t[]){ 1 };
	news.n_silent = 1;
	news.token_ms = w->core[2]->now_ms + 1000;
	ev.u.peer.len = hawser__fenced_news__pack(&news, bytes);
	w_time(w, 3000);
	w_step(w, 2, &ev);
	w_time(w, 4000);
	w_crash(w, 1);
	w_time(w, 1300);
	w_fenced(w, 1, "agent");
	assert_int_equal(w_ask(w, 2, "history", WEB)->history[1]->silent_ms, 6000);
	assert_int_equal(uptime(w, 2)->down_ms, 7300);
	assert_int_equal(uptime(w, 2)->up_ms, 7000);
	w_time(w, 10000);
	assert_int_equal(uptime(w, 2)->up_ms, 11000);
	w_free(w);
}

static void a_node_that_joins_learns_where_a_service_has_run(void **state)
{
	struct world *w = running(ONE("domain='d'"));

	assert_int_equal(uptime(w, 2)->n_ran_on, 1);
	w_op(w, 1, "relocate", WEB, 2);
	w_up(w, 3);
	assert_int_equal(uptime(w, 3)->n_ran_on, 2);
	w_free(w);
}

static void a_remedy_has_its_verb(void **state)
{
	struct world *w = running(ONE("domain='d'"));

	w_fail(w, "1 stop ip:10.0.0.1");
	w_op(w, 1, "stop", WEB, 0);
	assert_string_equal(w_told(w, 2, WEB)->remedy_verb, "disable");
	assert_string_equal(w_told(w, 2, WEB)->remedy_first, WEB);
	w_free(w);
}

static void what_an_operator_does_is_no_failure(void **state)
{
	struct world *w = running(ONE("domain='d'"));

	w_time(w, 20000);
	w_op(w, 1, "disable", WEB, 0);
	w_time(w, 30000);
	w_op(w, 1, "enable", WEB, 0);
	w->hold_children = true;
	w_op(w, 1, "relocate", WEB, 2);
	w_time(w, 2000);
	w_end_children(w);
	assert_int_equal(uptime(w, 1)->planned_ms, 30000);
	assert_int_equal(uptime(w, 1)->down_ms, 2000);
	assert_printed(w, 1, "availability", true, "\"mttf_ms\": null,");
	w_free(w);
}

static void moves_are_counted_by_cause_and_failovers_by_stage(void **state)
{
	struct world *w = running(ONE("domain='d' recovery='relocate'"));
	const uint32_t by_cause[] = { 1, 1, 0, 3 };
	const Hawser__RgAnswer *a;

	w_op(w, 1, "restart", WEB, 0);
	w_op(w, 1, "disable", WEB, 0);
	w_op(w, 1, "enable", WEB, 2);
	for (unsigned i = 1; i <= 3; i++)
		w_op(w, 1, "relocate", WEB, 2 - i % 2);
	w_fail(w, "1 status ip:10.0.0.1");
	w_time(w, 60000);
	w_expect(w, WEB, RG_STARTED, 2);
	w_crash(w, 2);
	w_time(w, 3000);
	w->hold_children = true;
	w_fenced(w, 2, "agent");
	w_time(w, 400);
	w_end_children(w);
	w_expect(w, WEB, RG_STARTED, 1);
	a = w_ask(w, 1, "availability", WEB);
	assert_memory_equal(a->availability[0]->moves, by_cause, sizeof(by_cause));
	assert_int_equal(a->failover_stages[0]->sum_ms, 3000);
	assert_int_equal(a->failover_stages[1]->sum_ms, 0);
	assert_int_equal(a->failover_stages[2]->sum_ms, 400);
	assert_printed(w, 1, "availability", true, "\"within_ms\": 2500,\n          \"count\": 0");
	assert_printed(w, 1, "availability", true, "\"relocated\": 3");
	w_free(w);
}

static void what_a_policy_disables_is_down(void **state)
{
	struct world *w = running(ONE("domain='d' recovery='disable'"));

	w_fail(w, "1 status ip:10.0.0.1");
	w_time(w, 60000);
	w_expect(w, WEB, RG_DISABLED, 0);
	assert_int_equal(uptime(w, 2)->down_ms, 40000);
	assert_int_equal(uptime(w, 2)->failures, 1);
	assert_int_equal(uptime(w, 2)->repairs, 0);
	w_free(w);
}

static void a_loss_of_quorum_is_a_failure(void **state)
{
	struct world *w = running(ONE("domain='d'"));

	w_time(w, 1000);
	w_quorum(w, 1, false);
	w_quorum(w, 2, false);
	w_run(w);
	w_time(w, 7000);
	assert_int_equal(uptime(w, 2)->failures, 1);
	assert_int_equal(uptime(w, 2)->down_ms, 7000);
	w_free(w);
}

static void a_member_that_returns_takes_the_longer_record(void **state)
{
	struct world *w = failed_over();

	w_up(w, 1);
	w_time(w, 10000);
	assert_int_equal(uptime(w, 1)->failures, 1);
	assert_int_equal(uptime(w, 1)->up_ms, 200000);
	w_free(w);
}

/* n1 founds the group with its outdated file. */
static void the_record_outlives_all_daemons(void **state)
{
	struct world *w = failed_over();
	const Hawser__RgAnswer *a;

	w_ends(w, 2);
	w_time(w, 50000);
	w_up(w, 1);
	w_up(w, 2);
	assert_int_equal(uptime(w, 2)->up_ms, 190000);
	assert_printed(w, 2, "availability", true, "\"unseen_ms\": 50000,");
	assert_true(uptime(w, 1)->up_ms > 0);
	a = w_ask(w, 2, "history", WEB);
	assert_int_equal(a->n_history, 3);
	assert_string_equal(a->history[1]->stages[0]->stage, "lost");
	assert_string_equal(a->history[2]->to, "n1");
	w_free(w);
}

static void a_disk_that_hangs_does_not_keep_the_daemon(void **state)
{
	struct world *w = running(ONE("domain='d'"));
	struct clu_event ev = { .type = CLU_EV_SHUTDOWN };

	w->hold_disks = 1u << 2;
	w_step(w, 2, &ev);
	w_run(w);
	assert_false(w->exited[2]);
	w_time(w, 2000);
	assert_true(w->exited[2]);
	assert_int_equal(rg_record_check(w->history[2].data, w->history[2].len), 0);
	assert_int_equal(rg_record_check(w->history[2].data, w->history[2].len - 1), -EBADMSG);
	w_free(w);
}

static void every_member_shows_the_resource_that_is_off_or_failed(void **state)
{
	struct world *w = running(HEAD("1") "<service name='web'><ip address='10.0.0.1'/>"
					    "<script name='b' file='/b' __independent_subtree='2'/></service>" TAIL);

	assert_printed(w, 2, "resources", false, "  script:b     started  n1");
	w_fail(w, "1 status script:b");
	w_time(w, 40000);
	for (unsigned n = 1; n <= 2; n++)
		assert_printed(w, n, "resources", false, "  ip:10.0.0.1  started   n1\n  script:b     disabled  n1");
	w_fail(w, "1 stop ip:10.0.0.1");
	w_op(w, 1, "disable", WEB, 0);
	assert_printed(w, 2, "resources", false, "  ip:10.0.0.1  unknown");
	w_time(w, 5000);
	assert_printed(w, 2, "resources", false, "  ip:10.0.0.1  failed");
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_failover_is_a_failure_and_a_repair),
		cmocka_unit_test(an_outage_counts_from_the_last_token),
		cmocka_unit_test(a_node_that_joins_learns_where_a_service_has_run),
		cmocka_unit_test(a_remedy_has_its_verb),
		cmocka_unit_test(what_an_operator_does_is_no_failure),
		cmocka_unit_test(moves_are_counted_by_cause_and_failovers_by_stage),
		cmocka_unit_test(what_a_policy_disables_is_down),
		cmocka_unit_test(a_loss_of_quorum_is_a_failure),
		cmocka_unit_test(a_member_that_returns_takes_the_longer_record),
		cmocka_unit_test(the_record_outlives_all_daemons),
		cmocka_unit_test(a_disk_that_hangs_does_not_keep_the_daemon),
		cmocka_unit_test(every_member_shows_the_resource_that_is_off_or_failed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
