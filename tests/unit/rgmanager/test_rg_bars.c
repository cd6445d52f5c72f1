/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The bars that no node would repeat: what a node that has left had active, and a refused mount. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world_checks.h"

static struct world *checked_with_ledger(const char *conf)
{
	struct world *w = w_new(conf);

	w->with_preflight = w->keep_ledger = true;
	w_boot_all(w, 3);
	for (unsigned n = 1; n <= 3; n++)
		enable(w, n);
	check_again(w, NULL);
	return w;
}

static void a_refused_mount_is_not_made_at_a_start_of_all_nodes(void **state)
{
	struct world *w = checked_with_ledger(HEAD("1") DOMAINS "<service name='db' domain='d'/>" TAIL);

	assert_int_equal(move(w, "relocate", DB, 2), RG_ESUCCESS);
	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, "v");
	for (int boot = 0; boot < 2; boot++) {
		for (unsigned n = 1; n <= 3; n++)
			w_ends(w, n);
		w_boot_all(w, 3);
		check_again(w, NULL);
		assert_false(w_logged(w, "start fs:f"));
	}
	assert_non_null(strstr(w_told(w, 1, DB)->wait, "an operator on n2"));
	assert_int_equal(move(w, "enable", DB, 1), RG_ESUCCESS);
	for (unsigned n = 3; n >= 1; n--)
		w_ends(w, n);
	w_boot_all(w, 3);
	check_again(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void an_old_file_revives_no_refusal(void **state)
{
	for (unsigned first = 1; first <= 3; first += 2) {
		struct world *w = checked_with_ledger(HEAD("1") DOMAINS "<service name='db' domain='d'/>" TAIL);

		assert_int_equal(move(w, "relocate", DB, 2), RG_ESUCCESS);
		w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
		answer_all(w, "v");
		w_ends(w, 3);
		assert_int_equal(move(w, "disable", DB, 0), RG_ESUCCESS);
		check_again(w, NULL);
		assert_int_equal(move(w, "enable", DB, 1), RG_ESUCCESS);
		w_ends(w, 2);
		w_ends(w, 1);
		w_boot(w, first);
		w_run(w);
		w_up(w, 4 - first);
		w_up(w, 2);
		w_quorum(w, first, true);
		check_again(w, NULL);
		assert_int_equal(w_svc(w, 1, DB)->state, RG_STARTED);
		w_free(w);
	}
}

static void the_bar_of_a_node_that_has_left_outlasts_all_other_members(void **state)
{
	for (int returns = 0; returns < 2; returns++) {
		struct world *w = checked_with_ledger(HEAD("1") DOMAINS TAIL);

		w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
		answer_all(w, MISPLACED);
		w_ends(w, 2);
		w_ends(w, 1);
		w_ends(w, 3);
		w_up(w, 1);
		w_up(w, 3);
		check_again(w, NULL);
		assert_false(w_logged(w, "start fs:f"));
		if (returns)
			w_up(w, 2);
		else
			w_fenced(w, 2, "agent");
		check_again(w, NULL);
		w_expect(w, DB, RG_STARTED, 1);
		w_free(w);
	}
}

static void the_bar_of_a_node_that_has_left_follows_the_disk(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS TAIL, NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, MISPLACED);
	w_ends(w, 2);
	w_config(w, HEAD("3") DOMAINS "<service name='db'/><service name='web' domain='d'>"
				      "<fs name='f' mountpoint='/srv' device='/dev/sdb'/></service>" TAIL);
	check_again(w, NULL);
	assert_false(w_logged(w, "start fs:f"));
	assert_int_equal(w_svc(w, 1, DB)->state, RG_STARTED);
	w_fenced(w, 2, "agent");
	check_again(w, NULL);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void the_bar_of_a_node_that_has_left_returns_with_the_disk(void **state)
{
	for (int fenced = 0; fenced < 2; fenced++) {
		struct world *w = checked_with_ledger(HEAD("1") DOMAINS TAIL);

		w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
		answer_all(w, MISPLACED);
		w_ends(w, 2);
		w_config(w, HEAD("3") DOMAINS TAIL);
		w_ends(w, 1);
		w_ends(w, 3);
		w_up(w, 1);
		w_up(w, 3);
		w_same(w);
		if (fenced)
			w_fenced(w, 2, "agent");
		w_config(w, HEAD("4") DOMAINS WITH_DISK("") TAIL);
		check_again(w, NULL);
		assert_int_equal(w_logged(w, "start fs:f"), fenced);
		assert_true(fenced || strstr(w_told(w, 3, DB)->wait, "an operator on n2: fs:/dev/sdb was active"));
		w_up(w, 2);
		check_again(w, NULL);
		w_expect(w, DB, RG_STARTED, 1);
		w_free(w);
	}
}

static void a_node_that_has_left_bars_each_of_its_disks(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS TAIL, NULL);

	w_config(w, HEAD("2") DOMAINS "<service name='db' autostart='0'/>" TAIL);
	answer_all(w, NULL);
	w_config(w, HEAD("3") DOMAINS "<service name='db' autostart='0'><fs name='e' mountpoint='/e' device='/dev/sde'/>"
				      "<fs name='f' mountpoint='/srv' device='/dev/sdb'/></service>" TAIL);
	answer_all(w, "D");
	w_op(w, 1, "enable", DB, 1);
	answer_all(w, "D");
	w_ends(w, 2);
	w_config(w, HEAD("4") DOMAINS WITH_DISK("") TAIL);
	check_again(w, NULL);
	assert_false(w_logged(w, "start fs:f"));
	w_fenced(w, 2, "agent");
	check_again(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void a_start_waits_for_a_holder_that_has_left_until_it_is_known_to_be_down(void **state)
{
	for (int by_fencing = 0; by_fencing < 2; by_fencing++) {
		struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("autostart='0'") TAIL, NULL);

		w_op(w, 1, "enable", DB, 1);
		answer_all(w, "D");
		w_ends(w, 2);
		w_expect(w, DB, RG_STOPPED, 0);
		assert_int_equal(move(w, "disable", DB, 0), RG_ESUCCESS);
		w_op(w, 1, "enable", DB, 1);
		answer_all(w, NULL);
		w_expect(w, DB, RG_STOPPED, 0);
		if (by_fencing) {
			w_fenced(w, 2, "agent");
		} else {
			w->force = true;
			assert_int_equal(move(w, "disable", DB, 0), RG_ESUCCESS);
			w->force = false;
			w_op(w, 1, "enable", DB, 1);
		}
		answer_all(w, NULL);
		w_expect(w, DB, RG_STARTED, 1);
		w_free(w);
	}
}

static void a_node_reports_a_new_mount_before_it_leaves(void **state)
{
	for (int check_hangs = 0; check_hangs < 2; check_hangs++) {
		struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("autostart='0'") TAIL, NULL);

		w_step(w, 2, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device.what = RG_DEVICE_CHANGED });
		w_step(w, 2, &(struct clu_event){ .type = CLU_EV_SHUTDOWN });
		w_run(w);
		if (check_hangs)
			w_time(w, 3000);
		else
			answer_all(w, "D");
		assert_true(w->exited[2]);
		assert_int_equal(rg_obstacle_at(w_svc(w, 1, DB), 2, RG_ACTIVE_THERE) == NULL, check_hangs);
		w_free(w);
	}
}

static void the_advice_ends_the_bar_of_a_node_that_was_removed(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("autostart='0'") TAIL, NULL);

	w_op(w, 1, "enable", DB, 1);
	answer_all(w, "D");
	w_ends(w, 2);
	w_config(w, "<cluster name='alpha' config_version='2'><clusternodes><clusternode name='n1' nodeid='1'/>"
		    "<clusternode name='n3' nodeid='3'/></clusternodes><rm>" DOMAINS WITH_DISK("autostart='0'") TAIL);
	check_again(w, NULL);
	assert_false(w_logged(w, "start fs:f"));
	assert_non_null(strstr(w_told(w, 1, DB)->wait, "a node that was removed"));
	assert_non_null(strstr(w_told(w, 1, DB)->remedy, "clusvcadm --force -d " DB "; clusvcadm -e " DB));
	w->force = true;
	assert_int_equal(move(w, "disable", DB, 0), RG_ESUCCESS);
	w->force = false;
	w_op(w, 1, "enable", DB, 1);
	answer_all(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void a_failover_waits_for_no_node_that_has_left(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("") TAIL, NULL);

	check_again(w, "D");
	w_ends(w, 2);
	w_ends(w, 1);
	answer_all(w, NULL);
	w_expect(w, DB, RG_STARTED, 3);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_refused_mount_is_not_made_at_a_start_of_all_nodes),
		cmocka_unit_test(an_old_file_revives_no_refusal),
		cmocka_unit_test(the_bar_of_a_node_that_has_left_outlasts_all_other_members),
		cmocka_unit_test(the_bar_of_a_node_that_has_left_follows_the_disk),
		cmocka_unit_test(the_bar_of_a_node_that_has_left_returns_with_the_disk),
		cmocka_unit_test(a_node_that_has_left_bars_each_of_its_disks),
		cmocka_unit_test(a_start_waits_for_a_holder_that_has_left_until_it_is_known_to_be_down),
		cmocka_unit_test(a_node_reports_a_new_mount_before_it_leaves),
		cmocka_unit_test(the_advice_ends_the_bar_of_a_node_that_was_removed),
		cmocka_unit_test(a_failover_waits_for_no_node_that_has_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
