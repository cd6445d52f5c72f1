/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replication=: commands, their answers, updates and mixed versions. The simulator checks the record under faults. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define DB "service:db"
#define STORE(attrs) "<store name='main' " attrs "><ip address='10.0.0.1'/></store>"
#define CONF(version, attrs, body) HEAD(version) "<service " attrs ">" body "</service>" TAIL
#define SYNC(version) CONF(version, "name='db' replication='sync'", STORE(""))
#define PLAIN(version) CONF(version, "name='db'", STORE(""))
#define PRIMARY "copy: a 100\nrole: primary\n"

static void assert_has(const char *text, const char *part)
{
	if (!strstr(text, part))
		fail_msg("\"%s\" is not in:\n%s", part, text);
}

static void assert_op(struct world *w, unsigned node, const char *op, unsigned target, int code, const char *why)
{
	uint64_t request = w_op(w, node, op, DB, target);

	assert_int_equal(w_result(w, request), code);
	assert_has(w_why(w, request), why);
}

static void assert_order(const struct world *w, const char *first, const char *then)
{
	assert_has(clu_buf_text(&w->log), first);
	assert_has(strstr(w->log.data, first), then);
}

/* n3 has an empty copy. */
static struct world *booted(const char *conf, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w->shared = "store:";
	w->position[1] = w->position[2] = "copy: a 100";
	w->position[3] = "copy: empty";
	w_boot_all(w, 3);
	return w;
}

/* n1 is the primary, and n2 is in sync. */
static struct world *serving(const char *conf)
{
	struct world *w = booted(conf, RG_PROTO_MAX);

	assert_op(w, 1, "accept_loss", 1, RG_ESUCCESS, "");
	w->position[1] = PRIMARY "standby: n2 7\nwarning: fsync is off";
	w_time(w, 12000);
	w_log_reset(w);
	return w;
}

static void an_operator_names_the_first_primary(void **state)
{
	struct world *w = booted(SYNC("1"), RG_PROTO_MAX);

	assert_has(w_told(w, 2, DB)->wait, "name the first primary");
	assert_has(w_told(w, 2, DB)->remedy, "--accept-loss");
	assert_op(w, 1, "enable", 1, RG_EDOMAIN, "n1 was not named");
	assert_op(w, 1, "accept_loss", 3, RG_EINVAL, "n3 has an empty");
	assert_op(w, 1, "accept_loss", 0, RG_EINVAL, "a node");
	assert_op(w, 1, "accept_loss", 2, RG_ESUCCESS, "");
	w_expect(w, DB, RG_STARTED, 2);
	assert_order(w, "n2 promote store:main", "n2 start ip:");
	w_free(w);
}

static void the_only_copy_needs_no_accepted_loss(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = booted(SYNC("1"), proto);

		w->position[1] = "copy: unsafe";
		w_time(w, 2000);
		assert_op(w, 1, "enable", 2, RG_EDOMAIN, "n2 was not named");
		w->position[1] = "copy: empty";
		w_time(w, 2000);
		assert_op(w, 1, "enable", 3, RG_EDOMAIN, "n2 was not named");
		assert_op(w, 1, "enable", 0, proto >= 8 ? RG_ESUCCESS : RG_EDOMAIN, "");
		assert_int_equal(w_logged(w, "n2 promote"), proto >= 8);
		w_free(w);
	}
}

static void a_standby_is_in_sync_only_on_its_own_proof(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->position[1] = "copy: a 500\nrole: primary\nstandby: n2 0";
	w_time(w, 6000);
	assert_has(w_told(w, 1, "replica:db@2")->agent_warning, "confirmed in its name");
	assert_int_equal(w_svc(w, 1, DB)->sync->record.set.n, 1);
	w->position[1] = "copy: a 500\nrole: primary";
	w_time(w, 6000);
	w->position[1] = "copy: a 500\nrole: primary\nstandby: n2 0";
	w->position[2] = "";
	w_time(w, 6000);
	assert_int_equal(w_svc(w, 1, DB)->sync->record.set.n, 1);
	w->position[2] = "copy: a 500";
	w_time(w, 4000);
	assert_string_equal(w_told(w, 1, "replica:db@2")->sync_fault, "");
	w_free(w);
}

static void a_restored_copy_follows_even_if_the_primary_lists_it(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->position[2] = "copy: a 100\nrestored: yes";
	w_time(w, 10000);
	assert_true(w_logged(w, "n2 follow"));
	w->position[2] = "copy: a 100";
	w_time(w, 4000);
	w_log_reset(w);
	w_time(w, 10000);
	assert_false(w_logged(w, "n2 follow"));
	assert_string_equal(w_told(w, 1, "replica:db@2")->sync_fault, "");
	w_free(w);
}

static void a_silent_primary_is_checked_and_keeps_its_standby(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->position[1] = "";
	w_time(w, 4000);
	assert_true(w_logged(w, "n1 status store:") && !w_logged(w, "n2 status store:"));
	w_time(w, 60000);
	assert_string_equal(w_told(w, 1, "replica:db@2")->sync_fault, "");
	w_free(w);
}

static void a_switchover_begins_with_a_checkpoint_that_may_fail(void **state)
{
	struct world *w = serving(SYNC("1"));

	w_fail(w, "1 checkpoint store:main");
	assert_op(w, 1, "relocate", 2, RG_ESUCCESS, "");
	assert_order(w, "n1 checkpoint", "n1 stop ip:");
	w_free(w);
}

static void status_has_role_and_lag(void **state)
{
	struct world *w = serving(SYNC("1"));

	assert_string_equal(w_told(w, 3, "replica:db@1")->role, "primary");
	assert_string_equal(w_told(w, 3, "replica:db@1")->agent_warning, "fsync is off");
	assert_string_equal(w_told(w, 3, "replica:db@2")->sync_fault, "");
	assert_int_equal(w_told(w, 3, "replica:db@2")->lag, 7);
	assert_has(w_told(w, 3, "replica:db@3")->sync_fault, "empty");
	assert_int_equal(rg_ops.services(w->core[2]).fitness, CLU_FIT);
	assert_int_equal(rg_ops.services(w->core[3]).fitness, CLU_UNAVAILABLE);
	w_free(w);
}

/* The clock of this world stands still. */
static void failover_waits_for_no_timer(void **state)
{
	struct world *w = serving(SYNC("1"));

	w_crash(w, 1);
	assert_false(w_logged(w, "promote"));
	w_fenced(w, 1, "agent");
	w_expect(w, DB, RG_STARTED, 2);
	assert_true(strstr(w->log.data, "n2 promote") < strstr(w->log.data, "position"));
	w_free(w);
}

static void switchover_needs_a_standby_in_sync(void **state)
{
	struct world *w = serving(SYNC("1"));

	assert_op(w, 1, "relocate", 3, RG_ERELO, "in sync");
	assert_false(w_logged(w, "demote"));
	w_fail(w, "2 promote store:main");
	assert_op(w, 1, "relocate", 2, RG_ERELO, "");
	w_expect(w, DB, RG_STARTED, 1);
	w_unfail(w);
	w_log_reset(w);
	assert_op(w, 1, "relocate", 2, RG_ESUCCESS, "");
	assert_order(w, "n1 demote", "n2 promote");
	assert_order(w, "n2 promote", "n1 follow");
	w_free(w);
}

static void why_names_the_awaited_node(void **state)
{
	struct world *w = serving(SYNC("1"));

	for (unsigned n = 3; n; n--)
		w_crash(w, n);
	memset(w->n_active, 0, sizeof(w->n_active));
	w_up(w, 2);
	w_up(w, 3);
	assert_has(w_ask(w, 3, "why", DB)->why_of->service->wait, "n1 to return");
	assert_op(w, 3, "accept_loss", 2, RG_ESUCCESS, "");
	w_up(w, 1);
	w_expect(w, DB, RG_STARTED, 2);
	assert_string_equal(w_told(w, 1, "replica:db@1")->sync_fault, "is not in sync");
	assert_op(w, 1, "disable", 0, RG_ESUCCESS, "");
	assert_op(w, 1, "accept_loss", 1, RG_EINVAL, "n2 has all acknowledged writes");
	w_free(w);
}

static void a_new_group_awaits_a_copy_outside_the_set(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->position[1] = PRIMARY;
	w_time(w, 2000);
	for (unsigned n = 3; n; n--)
		w_crash(w, n);
	memset(w->n_active, 0, sizeof(w->n_active));
	w_up(w, 1);
	w_up(w, 2);
	assert_has(w_told(w, 2, DB)->wait, "n3 to return");
	assert_op(w, 2, "accept_loss", 2, RG_EINVAL, "n1 was in sync more recently");
	assert_op(w, 2, "accept_loss", 1, RG_ESUCCESS, "");
	w_free(w);
}

static void a_new_max_lag_reaches_the_agent(void **state)
{
	struct world *w = serving(CONF("1", "name='db' replication='async'", STORE("")));

	w_config(w, CONF("2", "name='db' replication='async' max_lag='50'", STORE("")));
	assert_true(w_logged(w, "n1 sync") && !w_logged(w, "demote"));
	w_free(w);
}

static void a_failing_agent_bars_a_switchover_but_no_failover(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->position[2] = "";
	w_time(w, 2000);
	assert_op(w, 1, "relocate", 2, RG_ERELO, "n2 has a copy whose agent fails");
	assert_false(w_logged(w, "demote"));
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, DB, RG_STARTED, 2);
	w_free(w);
}

static void drop_waits_for_the_fencing_and_for_no_agent(void **state)
{
	struct world *w = serving(SYNC("1"));
	uint64_t request;

	assert_op(w, 2, "drop_standbys", 0, RG_EINVAL, "not the primary");
	w->hold_children = true;
	w_crash(w, 2);
	request = w_op(w, 1, "drop_standbys", DB, 0);
	assert_true(w_pending(w, request));
	w_fenced(w, 2, "agent");
	assert_int_equal(w_result(w, request), RG_ESUCCESS);
	w_free(w);
}

/* The stop of a nested resource may hang in a commit. */
static void a_stopping_primary_gives_up_a_lost_standby(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->hold_children = true;
	(void)w_op(w, 1, "disable", DB, 0);
	w_crash(w, 2);
	w_fenced(w, 2, "agent");
	assert_true(w_logged(w, "n1 sync"));
	w_free(w);
}

static void a_full_disk_bars_a_node_until_it_is_repaired(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->full_disks = 1u << 2;
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	assert_has(w_told(w, 3, DB)->wait, "n2 cannot write");
	assert_false(w_logged(w, "promote"));
	w->full_disks = 0;
	w_time(w, 6000);
	w_expect(w, DB, RG_STARTED, 2);
	w_free(w);
}

static void malformed_positions_count_for_nothing(void **state)
{
	static const char *const outputs[] = { "", "copy: a", "copy: a -1", "copy: a 1x", "copy: a 99999999999999999999",
		"copy: a 1\nstandby: n2" };
	struct world *w = serving(SYNC("1"));

	for (size_t i = 0; i < sizeof(outputs) / sizeof(outputs[0]); i++) {
		w->position[3] = outputs[i];
		w_time(w, 2000);
		assert_has(w_told(w, 1, "replica:db@3")->sync_fault, "empty");
		assert_has(w_told(w, 1, "replica:db@3")->agent_error, "malformed");
	}
	assert_int_equal(rg_sync_file_check(w->sync[1].data, w->sync[1].len - 1), -EBADMSG);
	w_free(w);
}

static void nothing_starts_without_the_election(void **state)
{
	struct world *w = booted(CONF("1", "name='db' replication='sync'", STORE("") "<ip address='10.0.0.2'/>"), RG_PROTO_MAX);

	assert_false(w_logged(w, "start store:"));
	w_free(w);
	w = booted(CONF("1", "name='db' replication='sync'", "<script name='x' file='/x'/>"), RG_PROTO_MAX);
	assert_false(w_logged(w, "start script:"));
	assert_has(w_told(w, 1, DB)->wait, "without the action position");
	w_free(w);
}

static void the_attribute_comes_and_goes(void **state)
{
	struct world *w = booted(PLAIN("1"), RG_PROTO_MAX);

	assert_int_equal(w->sync[1].len, 0);
	w_log_reset(w);
	w_config(w, SYNC("2"));
	assert_true(strstr(w->log.data, "n1 stop ip:") < strstr(w->log.data, "n1 stop store:"));
	assert_true(w_active(w, 1, "store:main"));
	assert_op(w, 1, "accept_loss", 2, RG_ESUCCESS, "");
	w_log_reset(w);
	w_config(w, PLAIN("3"));
	assert_order(w, "n2 demote", "n2 stop store:");
	w_expect(w, DB, RG_STARTED, 2);
	assert_true(w_active(w, 2, "store:main") && !w_active(w, 1, "store:main"));
	w_config(w, SYNC("4"));
	assert_has(w_told(w, 2, DB)->wait, "name the first primary");
	w_free(w);
}

static void updates_keep_the_record(void **state)
{
	struct world *w = serving(SYNC("1"));

	w_config(w, CONF("2", "name='db' replication='strict'", STORE("")));
	assert_true(w_logged(w, "n1 sync") && !w_logged(w, "demote"));
	w_config(w, CONF("3", "name='db' replication='strict'", STORE("port='1'")));
	assert_int_equal(w_svc(w, 1, DB)->state, RG_STARTED);
	w_config(w, CONF("4", "name='shop' replication='strict'", STORE("port='1'")));
	assert_int_equal(w_svc(w, 1, "service:shop")->state, RG_STARTED);
	assert_true(w_active(w, 1, "store:main") && w_active(w, 2, "store:main"));
	w_free(w);
}

static void an_async_standby_joins_anew_under_sync(void **state)
{
	struct world *w = serving(CONF("1", "name='db' replication='async'", STORE("")));

	w_fail(w, "1 sync store:main");
	w_config(w, SYNC("2"));
	assert_string_equal(w_told(w, 1, "replica:db@2")->sync_fault, "is not in sync");
	w_free(w);
}

static void an_address_follows_the_standby(void **state)
{
	struct world *w = serving(CONF("1", "name='db' replication='sync'",
		STORE("") "</service><service name='ro' standby_of='db'><ip address='10.0.0.2'/>"));

	w_expect(w, "service:ro", RG_STARTED, 2);
	w->position[1] = PRIMARY;
	w_time(w, 2000);
	w_expect(w, "service:ro", RG_STARTED, 1);
	w_free(w);
}

static void a_freeze_leaves_the_copies_alone(void **state)
{
	struct world *w = serving(SYNC("1"));

	assert_op(w, 1, "freeze", 0, RG_ESUCCESS, "");
	w_fail(w, "1 status store:main");
	w_time(w, 60000);
	assert_false(w_logged(w, "stop") || w_logged(w, "follow"));
	assert_op(w, 1, "unfreeze", 0, RG_ESUCCESS, "");
	w_time(w, 30000);
	assert_true(w_logged(w, "n1 stop store:"));
	w_free(w);
}

static void a_running_copy_that_goes_back_is_old(void **state)
{
	struct world *w = serving(SYNC("1"));

	assert_op(w, 1, "disable", 0, RG_ESUCCESS, "");
	w->position[2] = "copy: a 5";
	w_time(w, 2000);
	assert_has(w_told(w, 1, "replica:db@2")->sync_fault, "older copy");
	w_free(w);
}

static void without_a_record_the_newest_copy_must_be_named(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->position[2] = "copy: a 5";
	w_config(w, HEAD("2") TAIL);
	w_config(w, SYNC("3"));
	assert_op(w, 1, "accept_loss", 2, RG_EINVAL, "n1 has a newer copy");
	assert_op(w, 1, "accept_loss", 1, RG_ESUCCESS, "");
	w_free(w);
}

static void a_refused_promotion_can_be_forced(void **state)
{
	struct world *w = serving(SYNC("1"));

	w_fail(w, "2 promote store:main");
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w->hold_children = true;
	(void)w_op(w, 2, "accept_loss", DB, 2);
	assert_true(w_svc(w, 2, DB)->sync->record.accepted);
	w_free(w);
}

static void the_last_copy_in_sync_is_tried_again(void **state)
{
	struct world *w = serving(SYNC("1"));

	w_fail(w, "2 promote store:main");
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_unfail(w);
	w_time(w, 30000);
	w_expect(w, DB, RG_STOPPED, 0);
	w_time(w, 40000);
	w_expect(w, DB, RG_STARTED, 2);
	w_free(w);
}

static void a_copy_that_still_recovers_is_awaited(void **state)
{
	struct world *w = serving(SYNC("1"));

	w->position[1] = "";
	w_config(w, CONF("2", "name='db' replication='sync'", STORE("port='1'")));
	assert_has(w_told(w, 1, DB)->wait, "n1 was in sync, but cannot tell");
	w->position[1] = "copy: a 101";
	w_time(w, 2000);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void strict_keeps_no_unlisted_standby(void **state)
{
	struct world *w = serving(SYNC("1"));

	w_config(w, CONF("2", "name='db' replication='strict'", STORE("")));
	w->position[1] = PRIMARY;
	w_time(w, 2000);
	assert_string_equal(w_told(w, 1, "replica:db@2")->sync_fault, "is not in sync");
	assert_has(w_told(w, 1, DB)->wait, "accepts no writes");
	w_log_reset(w);
	w->position[1] = "";
	w_time(w, 4000);
	assert_true(w_logged(w, "n1 sync"));
	w_free(w);
}

static void a_promotion_by_hand_needs_the_operator(void **state)
{
	struct world *w = serving(SYNC("1"));
	const char *conf = SYNC("2"), *rm = strstr(conf, "<rm>") + strlen("<rm");
	struct clu_buf on = CLU_BUF_INIT;

	clu_buf_printf(&on, "%.*s maintenance='1'%s", (int)(rm - conf), conf, rm);
	w_config(w, on.data);
	memcpy(w->active[2], w->active[1], sizeof(w->active[2]));
	w->n_active[2] = w->n_active[1];
	w->n_active[1] = 0;
	w_config(w, SYNC("3"));
	w_time(w, 5000);
	w_expect(w, DB, RG_STARTED, 2);
	assert_has(w_told(w, 1, DB)->wait, "promoted by hand");
	assert_false(w_logged(w, "n2 follow"));
	assert_op(w, 1, "accept_loss", 2, RG_ERUN, "");
	assert_true(w_logged(w, "n1 follow"));
	w_free(w);
	clu_buf_free(&on);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_operator_names_the_first_primary),
		cmocka_unit_test(the_only_copy_needs_no_accepted_loss),
		cmocka_unit_test(a_standby_is_in_sync_only_on_its_own_proof),
		cmocka_unit_test(a_restored_copy_follows_even_if_the_primary_lists_it),
		cmocka_unit_test(a_silent_primary_is_checked_and_keeps_its_standby),
		cmocka_unit_test(a_switchover_begins_with_a_checkpoint_that_may_fail),
		cmocka_unit_test(status_has_role_and_lag),
		cmocka_unit_test(failover_waits_for_no_timer),
		cmocka_unit_test(switchover_needs_a_standby_in_sync),
		cmocka_unit_test(why_names_the_awaited_node),
		cmocka_unit_test(a_new_group_awaits_a_copy_outside_the_set),
		cmocka_unit_test(a_new_max_lag_reaches_the_agent),
		cmocka_unit_test(a_failing_agent_bars_a_switchover_but_no_failover),
		cmocka_unit_test(drop_waits_for_the_fencing_and_for_no_agent),
		cmocka_unit_test(a_stopping_primary_gives_up_a_lost_standby),
		cmocka_unit_test(a_full_disk_bars_a_node_until_it_is_repaired),
		cmocka_unit_test(malformed_positions_count_for_nothing),
		cmocka_unit_test(nothing_starts_without_the_election),
		cmocka_unit_test(the_attribute_comes_and_goes),
		cmocka_unit_test(updates_keep_the_record),
		cmocka_unit_test(an_async_standby_joins_anew_under_sync),
		cmocka_unit_test(an_address_follows_the_standby),
		cmocka_unit_test(a_freeze_leaves_the_copies_alone),
		cmocka_unit_test(a_running_copy_that_goes_back_is_old),
		cmocka_unit_test(without_a_record_the_newest_copy_must_be_named),
		cmocka_unit_test(a_refused_promotion_can_be_forced),
		cmocka_unit_test(the_last_copy_in_sync_is_tried_again),
		cmocka_unit_test(a_copy_that_still_recovers_is_awaited),
		cmocka_unit_test(strict_keeps_no_unlisted_standby),
		cmocka_unit_test(a_promotion_by_hand_needs_the_operator),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
