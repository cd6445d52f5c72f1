/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disabled or frozen service stays so. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define PERSISTENT "<cluster name='alpha' config_version='1'><clusternodes><clusternode name='n1' nodeid='1'/>" \
		   "<clusternode name='n2' nodeid='2'/></clusternodes><rm persistent_states='1'><service name='web'>" RES "</service>" TAIL

static void ask(struct world *w, const char *op)
{
	assert_int_equal(w_result(w, w_op(w, 1, op, WEB, 0)), RG_ESUCCESS);
	w_log_reset(w);
}

static void set_quorum(struct world *w, bool quorate)
{
	for (unsigned n = 1; n <= 2; n++)
		w_quorum(w, n, quorate);
	w_run(w);
}

static void power_cycle(struct world *w)
{
	w_crash(w, 1);
	w_crash(w, 2);
	w->n_active[1] = w->n_active[2] = 0;
	w_log_reset(w);
	w_boot_all(w, 2);
}

static struct world *running(const char *conf, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w_boot_all(w, 2);
	return w;
}

static void disabled_through_a_loss_of_quorum(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = running(ONE("domain='d'"), proto);

		ask(w, "disable");
		set_quorum(w, false);
		set_quorum(w, true);
		assert_false(w_logged(w, " start "));
		w_free(w);
	}
}

static void disabled_when_quorum_is_lost_during_the_stop(void **state)
{
	struct world *w = running(ONE(""), RG_PROTO_MAX);

	w->hold_children = true;
	(void)w_op(w, 1, "disable", WEB, 0);
	set_quorum(w, false);
	w->hold_children = false;
	set_quorum(w, true);
	w_expect(w, WEB, RG_DISABLED, 0);
	w_free(w);
}

/* After a split, both members are given a state from before the command. */
static void an_older_state_undoes_no_command(void **state)
{
	static const struct {
		const char *before, *after;
		enum rg_state state;
		uint32_t flags;
	} cases[] = {
		{ "stop", "disable", RG_DISABLED, 0 },
		{ "stop", "freeze", RG_STOPPED, RG_FLAG_FROZEN },
		{ "disable", "enable", RG_STARTED, 0 },
	};

	for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct world *w = running(ONE("domain='d'"), RG_PROTO_MAX);
		struct clu_buf old = CLU_BUF_INIT;
		struct clu_event ev = { .type = CLU_EV_STATE };

		ask(w, cases[i].before);
		set_quorum(w, false);
		assert_int_equal(rg_ops.snapshot(w->core[1], &old), 0);
		set_quorum(w, true);
		ask(w, cases[i].before);
		ask(w, cases[i].after);
		set_quorum(w, false);
		ev.u.state.data = old.data;
		ev.u.state.len = old.len;
		w_step(w, 1, &ev);
		w_step(w, 2, &ev);
		set_quorum(w, true);
		w_expect(w, WEB, cases[i].state, cases[i].state == RG_STARTED);
		assert_int_equal(w_svc(w, 1, WEB)->flags, cases[i].flags);
		clu_buf_free(&old);
		w_free(w);
	}
}

static void a_restart_of_all_nodes_forgets_without_the_setting(void **state)
{
	struct world *w = running(ONE("domain='d'"), RG_PROTO_MAX);

	ask(w, "disable");
	assert_int_equal(w->decisions[1].len, 0);
	w_ends(w, 1);
	w_ends(w, 2);
	w_boot_all(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void persistent_states_outlive_a_power_failure(void **state)
{
	struct world *w = running(PERSISTENT, RG_PROTO_MAX);

	w->reason = "disk is replaced";
	ask(w, "disable");
	w->reason = NULL;
	power_cycle(w);
	w_expect(w, WEB, RG_DISABLED, 0);
	assert_false(w_logged(w, " start "));
	assert_string_equal(w_told(w, 2, WEB)->decision, "disabled by uid 0 on n1 at 1970-01-01 00:00:01 UTC: disk is replaced");
	ask(w, "enable");
	ask(w, "freeze");
	power_cycle(w);
	w_expect(w, WEB, RG_STOPPED, 0);
	ask(w, "unfreeze");
	power_cycle(w);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void the_answer_waits_for_the_disk(void **state)
{
	struct world *w = running(PERSISTENT, RG_PROTO_MAX);
	uint64_t op;

	w->hold_disks = 1u << 1;
	op = w_op(w, 1, "disable", WEB, 0);
	w_expect(w, WEB, RG_DISABLED, 0);
	assert_false(w->core[1]->tickets[0].done);
	w->hold_disks = 0;
	w_run(w);
	assert_int_equal(w_result(w, op), RG_ESUCCESS);
	w->hold_disks = 1u << 1;
	op = w_op(w, 1, "freeze", WEB, 0);
	w_time(w, RG_KEEP_MS);
	assert_int_equal(w_result(w, op), RG_EWARNING);
	w_free(w);
}

static void subscribers_get_one_notice_after_each_reading(void **state)
{
	struct world *w = running(ONE(""), RG_PROTO_MAX);

	(void)w_told(w, 2, WEB);
	w_time(w, 6000);
	assert_int_equal(w->notices[2], 0);
	ask(w, "disable");
	assert_int_equal(w->notices[2], 1);
	(void)w_told(w, 2, WEB);
	ask(w, "enable");
	assert_int_equal(w->notices[2], 2);
	w_free(w);
}

static void the_newer_file_counts_and_a_failed_write_is_repeated(void **state)
{
	struct world *w = running(PERSISTENT, RG_PROTO_MAX);

	w->full_disks = 1u << 1 | 1u << 2;
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_EWARNING);
	w->full_disks = 0;
	w_time(w, 10000);
	power_cycle(w);
	w_expect(w, WEB, RG_DISABLED, 0);
	w->full_disks = 1u << 1;
	assert_int_equal(w_result(w, w_op(w, 1, "enable", WEB, 0)), RG_EWARNING);
	power_cycle(w);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void a_late_member_stops_nothing(void **state)
{
	struct world *w = running(PERSISTENT, RG_PROTO_MAX);

	w->full_disks = 1u << 1;
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_EWARNING);
	w_crash(w, 1);
	w_crash(w, 2);
	w_up(w, 1);
	w_up(w, 2);
	w_expect(w, WEB, RG_STARTED, 1);
	ask(w, "restart");
	w_free(w);
}

/* n1 has missed a disable. n2 gives it quorum, but has no rgmanager yet. */
static struct world *stale_node_starts_first(void)
{
	struct world *w = running(PERSISTENT, RG_PROTO_MAX);

	w_ends(w, 1);
	assert_int_equal(w_result(w, w_op(w, 2, "disable", WEB, 0)), RG_ESUCCESS);
	w_ends(w, 2);
	w_log_reset(w);
	w_boot(w, 1);
	w->alive[2] = true;
	w_quorum(w, 1, true);
	w->alive[2] = false;
	w_run(w);
	w_time(w, 10000);
	assert_int_equal(w_logged(w, " start "), 0);
	return w;
}

static void a_new_cluster_waits_for_the_records_of_its_members(void **state)
{
	struct world *w = stale_node_starts_first();

	w_up(w, 2);
	w_time(w, 30000);
	w_expect(w, WEB, RG_DISABLED, 0);
	w_free(w);
}

static void a_member_without_rgmanager_delays_the_start_only(void **state)
{
	struct world *w = stale_node_starts_first();

	w_time(w, 11000);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void bad_input_is_refused(void **state)
{
	struct world *w = running(ONE("domain='d'"), RG_PROTO_MAX);

	w->reason = "two\nlines";
	assert_int_equal(w_result(w, w_op(w, 1, "disable", WEB, 0)), RG_EINVAL);
	w_expect(w, WEB, RG_STARTED, 1);
	assert_int_equal(rg_decisions_check("hawser decisions 1\n", 19), 0);
	assert_true(rg_decisions_check("hawser decisions 2\n", 19) < 0);
	assert_true(rg_decisions_check("hawser decisions 1\n\n\x09x", 22) < 0);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(disabled_through_a_loss_of_quorum),
		cmocka_unit_test(disabled_when_quorum_is_lost_during_the_stop),
		cmocka_unit_test(an_older_state_undoes_no_command),
		cmocka_unit_test(a_restart_of_all_nodes_forgets_without_the_setting),
		cmocka_unit_test(persistent_states_outlive_a_power_failure),
		cmocka_unit_test(the_answer_waits_for_the_disk),
		cmocka_unit_test(subscribers_get_one_notice_after_each_reading),
		cmocka_unit_test(the_newer_file_counts_and_a_failed_write_is_repeated),
		cmocka_unit_test(a_late_member_stops_nothing),
		cmocka_unit_test(a_new_cluster_waits_for_the_records_of_its_members),
		cmocka_unit_test(a_member_without_rgmanager_delays_the_start_only),
		cmocka_unit_test(bad_input_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
