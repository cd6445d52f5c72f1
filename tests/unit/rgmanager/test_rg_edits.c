/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Updates of running services: claims, and the order of stops. The world fails a test whose resource is active twice. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define A "service:a"
#define B "service:b"
#define DISK "<fs name='data' device='/dev/data' mountpoint='/data'/>"
#define LOGS "<fs name='logs' device='/dev/logs' mountpoint='/logs'/>"
#define APP "<script name='app' file='/app'/>"
#define CONF(version, services) HEAD(version) DOMAINS services TAIL
#define ON_1(resources) "<service name='a' domain='nofb'>" resources "</service>"
#define ON_2(resources) "<service name='b' domain='only2'>" resources "</service>"
#define BEFORE CONF("1", ON_1(DISK) ON_2(""))
#define MOVED CONF("2", ON_1("") ON_2(DISK))

static struct world *running(const char *conf, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w_boot_all(w, 3);
	w_expect(w, A, RG_STARTED, 1);
	w_log_reset(w);
	return w;
}

static int ask(struct world *w, const char *op, const char *svc)
{
	return w_result(w, w_op(w, 2, op, svc, 0));
}

static void assert_order(const struct world *w, const char *first, const char *then)
{
	const char *at = strstr(clu_buf_text(&w->log), first);

	if (!at || strstr(clu_buf_text(&w->log), then) < at)
		fail_msg("no \"%s\" before \"%s\" in:\n%s", first, then, clu_buf_text(&w->log));
}

static void a_claim_outlives_a_failed_stop_and_a_new_member(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);

	w_fail(w, "1 stop fs:data");
	w_config(w, MOVED);
	w_expect(w, A, RG_FAILED, 0);
	w_ends(w, 3);
	w_up(w, 3);
	assert_string_equal(w_told(w, 3, B)->wait, "fs:/dev/data to be stopped on n1, where it was a part of service:a");
	assert_string_equal(w_told(w, 3, B)->remedy, "clusvcadm -d service:a");
	assert_int_equal(ask(w, "restart", B), RG_EAGAIN);
	assert_int_equal(ask(w, "disable", A), RG_EABORT);
	w_unfail(w);
	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

static void a_restarted_rgmanager_stops_a_failed_service_by_its_old_definition(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);

	w_fail(w, "1 stop fs:data");
	w_config(w, MOVED);
	w_ends(w, 1);
	w_up(w, 1);
	assert_int_equal(ask(w, "disable", A), RG_EABORT);
	assert_string_equal(w_told(w, 3, B)->remedy, "clusvcadm -d service:a");
	w_unfail(w);
	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

/* The script may lie on the disk, which an operator has unmounted since. */
static void a_restarted_rgmanager_knows_which_resources_have_stopped(void **state)
{
	for (unsigned has_stopped = 0; has_stopped <= 1; has_stopped++) {
		struct world *w = running(CONF("1", ON_1(DISK APP)), RG_PROTO_MAX);

		w_fail(w, has_stopped ? "1 stop fs:data" : "1 stop script:app");
		assert_int_not_equal(ask(w, "disable", A), RG_ESUCCESS);
		w_ends(w, 1);
		w_unfail(w);
		w->fail_code = 5;
		w_fail(w, "1 stop script:app");
		w_up(w, 1);
		assert_int_equal(ask(w, "disable", A), has_stopped ? RG_ESUCCESS : RG_EABORT);
		assert_int_equal(w_active(w, 1, "fs:data"), !has_stopped);
		w_free(w);
	}
}

/* Killed, the start could not say that the script is missing on this node. The stop says it. */
static void an_interrupted_start_of_what_is_not_installed_stops(void **state)
{
	struct world *w = running(CONF("1", ON_1(APP)), RG_PROTO_MAX);
	uint64_t disable;

	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	w->fail_code = 5;
	w_fail(w, "1 start script:app");
	w_fail(w, "1 stop script:app");
	w->hold_children = true;
	w_op(w, 1, "enable", A, 0);
	w_end_child(w);
	assert_string_equal(w->child[0].key, "script:app");
	disable = w_op(w, 1, "disable", A, 0);
	w_end_children(w);
	assert_int_equal(w_result(w, disable), RG_ESUCCESS);
	w_free(w);
}

static void a_first_stop_that_holds_a_claim_is_repeated(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);

	w_fail(w, "1 stop fs:data");
	w_config(w, MOVED);
	w_ends_as_earlier_release(w, 1);
	w_up(w, 1);
	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	assert_false(w_active(w, 2, "fs:data"));
	assert_string_equal(w_told(w, 3, B)->remedy, "remove the cause that the log of n1 names; its rgmanager repeats the stop");
	w_unfail(w);
	w_time(w, 15000);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

static void a_claim_of_a_node_without_rgmanager_ends_with_its_fencing(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_ends(w, 1);
	w_config(w, MOVED);
	assert_false(w_active(w, 2, "fs:data"));
	assert_string_equal(w_told(w, 2, B)->remedy, "start rgmanager on n1; if that fails, fence that node");
	w->n_active[1] = 0;
	w_fenced(w, 1, "agent");
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

static void restart_all(struct world *w, const char *conf)
{
	for (unsigned n = 1; n <= 3; n++)
		w_ends(w, n);
	w->conf_text = conf;
	w_boot_all(w, 3);
}

static void a_frozen_service_keeps_a_moved_disk_through_a_restart(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK APP) ON_2("")), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_ends(w, 1);
	w_config(w, CONF("2", ON_1(APP) ON_2(DISK)));
	w_up(w, 1);
	assert_false(w_logged(w, "n1 stop fs:data"));
	assert_string_equal(w_told(w, 3, B)->remedy, "clusvcadm -U service:a");
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	assert_order(w, "n1 stop script:app", "n1 stop fs:data");
	assert_order(w, "n1 stop fs:data", "n2 start fs:data");
	w_free(w);
}

static void a_disk_that_left_the_file_is_still_claimed_after_a_restart(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_ends(w, 1);
	w_config(w, CONF("2", ON_1("") ON_2("")));
	w_up(w, 1);
	w_config(w, CONF("3", ON_1("") ON_2(DISK)));
	assert_true(w_active(w, 1, "fs:data"));
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

static void a_service_that_was_removed_while_no_rgmanager_ran_is_stopped(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK APP) ON_2("")), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_fail(w, "1 stop fs:data");
	restart_all(w, CONF("2", ON_2("")));
	assert_order(w, "n1 stop script:app", "n1 stop fs:data");
	w_config(w, CONF("3", ON_2(DISK)));
	assert_false(w_active(w, 2, "fs:data"));
	w_unfail(w);
	w_time(w, 15000);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

#define NAMED(name, resources) "<service name='" name "' domain='nofb'>" resources "</service>"
#define C "service:c"

static void a_renamed_service_runs_on(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK APP)), RG_PROTO_MAX);

	assert_int_equal(w_result(w, w_op(w, 2, "relocate", A, 2)), RG_ESUCCESS);
	w_log_reset(w);
	w_config(w, CONF("2", NAMED("c", DISK APP)));
	w_expect(w, C, RG_STARTED, 2);
	assert_false(w_logged(w, "stop"));
	assert_int_equal(ask(w, "disable", A), RG_ENOSERVICE);
	assert_int_equal(ask(w, "disable", C), RG_ESUCCESS);
	assert_false(w_active(w, 2, "fs:data"));
	w_config(w, CONF("3", NAMED("a", DISK)));
	w_expect(w, A, RG_DISABLED, 0);
	w_free(w);
}

static void the_dependent_of_a_renamed_service_runs_on(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) "<service name='b' depend='service:a'>" APP "</service>"), RG_PROTO_MAX);

	w_config(w, CONF("2", NAMED("c", DISK) "<service name='b' depend='service:c'>" APP "</service>"));
	assert_false(w_logged(w, "stop"));
	w_free(w);
}

static void a_service_that_is_split_is_not_renamed(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK APP)), RG_PROTO_MAX);

	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	w_config(w, CONF("2", NAMED("b", DISK) NAMED("c", APP)));
	w_expect(w, B, RG_STARTED, 1);
	w_expect(w, C, RG_STARTED, 1);
	w_free(w);
}

static void a_frozen_service_runs_on_through_a_rename_and_a_restart(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK APP)), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_config(w, CONF("2", NAMED("c", DISK APP)));
	w_ends(w, 1);
	w_up(w, 1);
	assert_int_equal(ask(w, "unfreeze", C), RG_ESUCCESS);
	w_expect(w, C, RG_STARTED, 1);
	assert_false(w_logged(w, "n1 stop"));
	w_free(w);
}

#define BY_UUID "<fs name='data' device='UUID=17' mountpoint='/data'/>"

static void a_new_device_waits_for_one_that_has_left_the_file(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) ON_2(LOGS)), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_config(w, CONF("2", ON_1("") ON_2(LOGS)));
	w_config(w, CONF("3", ON_1("") ON_2(LOGS) "<service name='c' domain='only2'>" BY_UUID "</service>"));
	w_ends(w, 3);
	w_up(w, 3);
	assert_string_equal(w_told(w, 3, C)->wait, "fs:/dev/data to be stopped on n1, where it was a part of service:a; "
						   "a new device of this service may be the same disk");
	assert_false(w_logged(w, "n1 stop fs:data"));
	assert_int_equal(ask(w, "restart", B), RG_ESUCCESS);
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

static void a_new_device_still_waits_after_every_rgmanager_has_restarted(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) ON_2("")), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_config(w, CONF("2", ON_1("") ON_2("") "<service name='c' domain='only2'>" BY_UUID "</service>"));
	for (unsigned node = 1; node <= 3; node++)
		w_ends(w, node);
	for (unsigned node = 3; node; node--)
		w_boot(w, node);
	for (unsigned node = 1; node <= 3; node++)
		w_quorum(w, node, true);
	w_run(w);
	assert_true(w_active(w, 1, "fs:data"));
	assert_false(w_active(w, 2, "fs:data"));
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

static void a_volume_overlaps_its_group_only(void **state)
{
	assert_true(clu_res_identities_overlap("lvm:vg", "lvm:vg/data") && clu_res_identities_overlap("lvm:vg/data", "lvm:vg"));
	assert_false(clu_res_identities_overlap("lvm:vg/logs", "lvm:vg/data"));
	assert_false(clu_res_identities_overlap("lvm:vg", "lvm:vg2/data"));
	assert_false(clu_res_identities_overlap("fs:/dev/md", "fs:/dev/md/1"));
}

static void an_address_is_claimed_in_any_spelling(void **state)
{
	struct world *w = running(CONF("1", ON_1("<ip address='FD00:0::1/64'/>") ON_2("")), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_config(w, CONF("2", ON_1("") ON_2("<ip address='fd00::1'/>")));
	assert_false(w_active(w, 2, "ip:fd00::1"));
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	assert_true(w_active(w, 2, "ip:fd00::1"));
	w_free(w);
}

static void a_disk_with_two_names_is_mounted_on_one_node(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);

	w_config(w, CONF("2", ON_1(DISK) ON_2("<fs name='alias' device='UUID=data' mountpoint='/alias'/>")));
	assert_false(w_logged(w, "n2 start fs:alias"));
	assert_true(w_active(w, 1, "fs:data"));
	w_free(w);
}

static void a_refused_definition_is_not_started_by_a_move(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK)), RG_PROTO_MAX);
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

	m.kind = RG_M_RESULT;
	m.svc = (char *)A;
	m.txn = w_svc(w, 1, A)->txn;
	m.code = RG_O_REFUSED;
	m.why = (char *)"no such device";
	w_say(w, 1, &m);
	w_run(w);
	assert_int_equal(ask(w, "relocate", A), RG_EINVAL);
	assert_int_equal(ask(w, "restart", A), RG_EINVAL);
	assert_false(w_logged(w, "stop"));
	w_free(w);
}

static void a_refused_definition_is_tried_again_when_the_machine_changes(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK)), RG_PROTO_MAX);
	struct clu_event unmounted = { .type = CLU_EV_DEVICE, .u.device = { .what = RG_DEVICE_CHANGED } };

	w->fail_code = 5;
	w_fail(w, "1 validate-all picky:p");
	w_config(w, CONF("2", ON_1(DISK "<picky name='p'/>")));
	w_log_reset(w);
	for (unsigned i = 0; i < 3; i++) {
		w_step(w, 1, &unmounted);
		w_time(w, 500);
	}
	assert_false(w_logged(w, "validate-all"));
	w_time(w, 500);
	assert_true(w_logged(w, "validate-all"));
	w_time(w, 3000);
	w_unfail(w);
	w_step(w, 1, &unmounted);
	w_time(w, 100);
	assert_true(w_active(w, 1, "picky:p"));
	w_free(w);
}

static void the_remedy_begins_with_the_service_that_is_in_the_way(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) "<service name='b' with='a'>" APP "</service>"), RG_PROTO_MAX);

	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	assert_string_equal(w_told(w, 3, B)->remedy, "clusvcadm -e " A);
	assert_int_equal(w_result(w, w_op(w, 1, "enable", A, 1)), RG_ESUCCESS);
	w_expect(w, B, RG_STARTED, 1);
	w_fail(w, "1 stop script:app");
	assert_int_not_equal(ask(w, "relocate", A), RG_ESUCCESS);
	w_unfail(w);
	assert_string_equal(w_told(w, 3, A)->remedy, "clusvcadm -d " B ", then clusvcadm -d " A);
	assert_int_equal(ask(w, "disable", B), RG_ESUCCESS);
	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	w_free(w);
}

static void protocol_7_searches_for_a_disk_that_was_mounted_by_hand(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK)), RG_PROTO_MIN);

	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	w_fail(w, "1 unmounted fs:data");
	assert_int_equal(ask(w, "enable", A), RG_EAGAIN);
	assert_false(w_active(w, 2, "fs:data"));
	assert_non_null(strstr(w_told(w, 3, A)->wait, "when its disk is free on n1"));
	assert_int_equal(w_result(w, w_op(w, 2, "enable", A, 1)), RG_ESUCCESS);

	/* A service that has run under rgmanager's checks moves without the search. */
	w_log_reset(w);
	assert_int_equal(w_result(w, w_op(w, 2, "relocate", A, 2)), RG_ESUCCESS);
	assert_false(w_logged(w, "unmounted"));

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	assert_int_equal(ask(w, "restart", A), RG_EAGAIN);
	w_unfail(w);
	w_time(w, 5000);
	w_expect(w, A, RG_STARTED, 2);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	w_fail(w, "3 unmounted fs:data");
	w_crash(w, 2);
	w_fenced(w, 2, "agent");
	w_expect(w, A, RG_STARTED, 1);
	w_free(w);
}

static void a_frozen_service_holds_what_it_got_while_frozen(void **state)
{
	struct world *w = running(CONF("1", ON_1(APP) ON_2("")), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_config(w, CONF("2", ON_1(DISK APP) ON_2("")));
	w_config(w, CONF("3", ON_1(APP) ON_2(DISK)));
	assert_false(w_active(w, 2, "fs:data"));
	assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
	assert_true(w_active(w, 2, "fs:data"));
	w_free(w);
}

static void a_corrected_update_starts_what_no_node_could_start(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK)), RG_PROTO_MAX);

	w_fail(w, "1 start fs:logs");
	w_fail(w, "2 start fs:logs");
	w_fail(w, "3 start fs:logs");
	w_config(w, CONF("2", ON_1(LOGS)));
	w_expect(w, A, RG_STOPPED, 0);
	w_config(w, CONF("3", ON_1(DISK)));
	w_expect(w, A, RG_STARTED, 1);
	w_free(w);
}

static void a_script_is_stopped_with_the_name_that_started_it(void **state)
{
	struct world *w = running(CONF("1", ON_1(APP)), RG_PROTO_MAX);

	w_config(w, CONF("2", NAMED("c", APP)));
	w_config(w, CONF("3", NAMED("c", APP) ON_2("")));
	assert_string_equal(rg_inst_value(w_svc(w, 1, C)->local->tree->child, "service_name"), "a");
	assert_int_equal(ask(w, "freeze", C), RG_ESUCCESS);
	w_ends(w, 1);
	w_up(w, 1);
	assert_int_equal(ask(w, "unfreeze", C), RG_ESUCCESS);
	assert_string_equal(rg_inst_value(w_svc(w, 1, C)->local->tree->child, "service_name"), "a");
	assert_int_equal(ask(w, "restart", C), RG_ESUCCESS);
	assert_string_equal(rg_inst_value(w_svc(w, 1, C)->local->tree->child, "service_name"), "c");
	w_free(w);
}

static void the_first_stop_of_a_copy_spares_the_original(void **state)
{
	struct world *w = running(CONF("1", ON_1(APP)), RG_PROTO_MAX);

	w_config(w, CONF("2", ON_1(APP) "<service name='c' autostart='0'><script name='copy' file='/app'/></service>"));
	assert_false(w_logged(w, "n1 stop script"));
	assert_true(w_logged(w, "n2 stop script:copy"));
	w_free(w);
}

static void a_follower_of_two_names_the_move_that_joins_them(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) NAMED("b", LOGS) "<service name='c' with='a b'>" APP "</service>"),
		RG_PROTO_MAX);

	assert_int_equal(w_result(w, w_op(w, 2, "relocate", A, 2)), RG_ESUCCESS);
	assert_string_equal(w_told(w, 3, C)->remedy, "clusvcadm -r service:b -m n2");
	w_free(w);
}

static void a_shared_script_is_claimed_for_its_node(void **state)
{
	const char *next = CONF("2",
		ON_1("") ON_2("<script name='b' file='/app'/>") NAMED("c", "<script name='c' file='/app'/>"));

	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = running(CONF("1", ON_1(APP)), proto);

		assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
		w_config(w, next);
		assert_false(w_active(w, 1, "script:c"));
		assert_int_equal(w_active(w, 2, "script:c"), proto > 7);
		assert_int_equal(ask(w, "unfreeze", A), RG_ESUCCESS);
		if (proto == 7)
			assert_order(w, "n1 stop script:app", "n1 start script:c");
		w_free(w);
	}
}

static void a_new_group_does_not_trust_a_state_file_of_other_resources(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);
	uint64_t told;

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_ends(w, 1);
	told = rg_left_digest(w->core[2], 1);
	assert_true(rg_left_digest(w->core[2], 1) == told);
	w_config(w, MOVED);
	w_process_dies(w, 2);
	w_process_dies(w, 3);
	w_up(w, 3);
	assert_true(rg_left_by(w->core[3], 1));
	assert_false(rg_left_digest(w->core[3], 1) == told);
	w_free(w);
}

static void two_services_exchange_their_disks(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) ON_2(LOGS)), RG_PROTO_MAX);

	w_config(w, CONF("2", ON_1(LOGS) ON_2(DISK)));
	assert_true(w_active(w, 1, "fs:logs"));
	assert_true(w_active(w, 2, "fs:data"));
	assert_int_equal(w->core[3]->cluster.claims.n, 0);
	w_free(w);
}

static void a_script_that_the_file_names_twice_waits_for_no_claim(void **state)
{
	struct world *w = running(CONF("1", ON_1(APP) ON_2("")), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A), RG_ESUCCESS);
	w_config(w, CONF("2", ON_1("") ON_2("<script name='b' file='/app'/>") "<service name='c' domain='only2'>"
									      "<script name='c' file='/app'/></service>"));
	assert_true(w_active(w, 2, "script:b"));
	w_free(w);
}

static void only_force_disables_a_service_whose_stop_fails_again(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = running(BEFORE, proto);

		w_fail(w, "1 stop fs:data");
		assert_int_equal(ask(w, "stop", A), RG_EABORT);
		assert_int_equal(ask(w, "disable", A), RG_EABORT);
		w_expect(w, A, RG_FAILED, 0);
		w->force = true;
		assert_int_equal(ask(w, "disable", A), RG_EWARNING);
		w_expect(w, A, RG_DISABLED, 0);
		w_free(w);
	}
}

static void a_failed_service_stays_so_while_its_node_cannot_stop_it(void **state)
{
	struct world *w = running(BEFORE, RG_PROTO_MAX);

	w_fail(w, "1 stop fs:data");
	assert_int_equal(ask(w, "stop", A), RG_EABORT);
	w_ends(w, 1);
	assert_int_equal(ask(w, "disable", A), RG_EABORT);
	w_expect(w, A, RG_FAILED, 0);
	w_fenced(w, 1, "agent");
	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	w_free(w);
}

static void a_follower_stops_first(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = running(CONF("1", ON_1(DISK) "<service name='b' with='a'>" APP "</service>"), proto);

		assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
		assert_order(w, "n1 stop service:b", "n1 stop fs:data");
		w_free(w);
	}
}

static void a_disk_stays_under_a_follower_that_cannot_stop(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) "<service name='b' with='a'>" APP "</service>"), RG_PROTO_MAX);

	w_fail(w, "1 stop script:app");
	assert_int_equal(ask(w, "disable", A), RG_EABORT);
	assert_true(w_active(w, 1, "fs:data"));
	w_unfail(w);
	assert_int_equal(ask(w, "disable", A), RG_EDEPEND);
	assert_int_equal(ask(w, "disable", B), RG_ESUCCESS);
	assert_int_equal(ask(w, "disable", A), RG_ESUCCESS);
	assert_false(w_active(w, 1, "fs:data"));
	w_free(w);
}

static void a_disk_stays_under_an_application_that_cannot_stop(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK APP)), RG_PROTO_MAX);

	w_fail(w, "1 stop script:app");
	assert_int_equal(ask(w, "stop", A), RG_EABORT);
	assert_int_equal(ask(w, "disable", A), RG_EABORT);
	assert_true(w_active(w, 1, "fs:data"));
	w->force = true;
	assert_int_equal(ask(w, "disable", A), RG_EWARNING);
	assert_false(w_active(w, 1, "fs:data"));
	w_free(w);
}

#define APP_2 "<script name='app2' file='/app'/>"
#define DISABLED_APP "<service name='c' autostart='0'><script name='app3' file='/app'/></service>"

static void a_move_that_meets_a_lasting_claim_goes_back(void **state)
{
	struct world *w = running(CONF("1", ON_1(APP) ON_2(APP_2) DISABLED_APP), RG_PROTO_MAX);

	w_ends(w, 3);
	w->hold_children = true;
	w_fail(w, "2 stop script:app2");
	(void)w_op(w, 2, "relocate", A, 0);
	w_config(w, CONF("2", ON_1(APP) DISABLED_APP));
	w_expect(w, A, RG_STOPPING, 1);
	w->hold_children = false;
	w_time(w, 5000);
	w_expect(w, B, RG_FAILED, 0);
	w_expect(w, A, RG_STARTED, 1);
	w_free(w);
}

static void a_disk_stays_under_a_frozen_follower(void **state)
{
	struct world *w = running(CONF("1", ON_1(DISK) "<service name='b' with='a'>" APP "</service>"), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", B), RG_ESUCCESS);
	assert_int_equal(ask(w, "disable", A), RG_EFROZEN);
	assert_int_equal(ask(w, "relocate", A), RG_EFROZEN);
	w_config(w, CONF("2", ON_1(LOGS) "<service name='b' with='a'>" APP "</service>"));
	assert_false(w_logged(w, "stop"));
	w_fail(w, "1 status fs:data");
	w_fail(w, "1 recover fs:data");
	w_time(w, 61000);
	assert_order(w, "n1 stop script:app", "n1 stop fs:data");
	w_free(w);
}

#define FOLLOWER "<service name='b' with='a'>" APP "</service>"

static void defer_for_follower(uint32_t protocol)
{
	struct world *w = running(CONF("1", ON_1(DISK) FOLLOWER), protocol);

	assert_int_equal(ask(w, "freeze", B), RG_ESUCCESS);
	w_config(w, CONF("2", ON_1(LOGS) FOLLOWER));
	w_ends(w, 3);
	w_up(w, 3);
	for (unsigned n = 1; n <= 3; n++) {
		assert_non_null(strstr(w_told(w, n, A)->wait, "service:b to be unfrozen"));
		assert_string_equal(w_told(w, n, A)->remedy, "clusvcadm -U service:b");
		assert_string_equal(w_told(w, n, B)->wait, "");
	}
	w_config(w, CONF("3", ON_1(DISK) FOLLOWER));
	assert_string_equal(w_told(w, 2, A)->wait, "");
	w_config(w, CONF("4", ON_1(LOGS) FOLLOWER));
	assert_int_equal(ask(w, "unfreeze", B), RG_ESUCCESS);
	assert_true(w_active(w, 1, "fs:logs"));
	assert_false(w_told(w, 2, A)->deferred);
	w_free(w);
}

static void every_member_shows_an_update_that_waits_for_a_frozen_follower(void **state)
{
	defer_for_follower(RG_PROTO_MAX);
	defer_for_follower(RG_PROTO_MIN);
}

static void a_follower_that_gets_the_disk_stops_before_the_unmount(void **state)
{
	static const char *const merged[] = { CONF("2", "<service name='b' domain='nofb'>" DISK APP "</service>"),
		CONF("2", ON_1("") "<service name='b' domain='nofb'>" DISK APP "</service>") };

	for (unsigned i = 0; i < 2; i++) {
		struct world *w = running(CONF("1", ON_1(DISK) FOLLOWER), RG_PROTO_MAX);

		w_config(w, merged[i]);
		assert_order(w, "n1 stop script:app", "n1 stop fs:data");
		assert_order(w, "n1 start fs:data", "n1 start script:app");
		w_expect(w, B, RG_STARTED, 1);
		w_free(w);
	}
}

static void a_service_without_storage_stops_beside_a_frozen_follower(void **state)
{
	struct world *w = running(CONF("1", ON_1(RES) "<service name='b' with='a'>" APP "</service>"), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", B), RG_ESUCCESS);
	assert_int_equal(ask(w, "restart", A), RG_ESUCCESS);
	assert_false(w_logged(w, "stop script:app"));
	w_free(w);
}

static void a_changed_independent_subtree_restarts_alone(void **state)
{
	struct world *w = running(CONF("1", ON_1("<fs name='x' mountpoint='/x' __independent_subtree='1'/>" APP)), RG_PROTO_MAX);

	w_config(w, CONF("2", ON_1("<fs name='x' mountpoint='/y' __independent_subtree='1'/>" APP)));
	assert_order(w, "n1 stop fs:x", "n1 start fs:x");
	assert_false(w_logged(w, "stop script:app"));
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_claim_outlives_a_failed_stop_and_a_new_member),
		cmocka_unit_test(a_restarted_rgmanager_stops_a_failed_service_by_its_old_definition),
		cmocka_unit_test(a_restarted_rgmanager_knows_which_resources_have_stopped),
		cmocka_unit_test(an_interrupted_start_of_what_is_not_installed_stops),
		cmocka_unit_test(a_first_stop_that_holds_a_claim_is_repeated),
		cmocka_unit_test(a_claim_of_a_node_without_rgmanager_ends_with_its_fencing),
		cmocka_unit_test(a_frozen_service_keeps_a_moved_disk_through_a_restart),
		cmocka_unit_test(a_disk_that_left_the_file_is_still_claimed_after_a_restart),
		cmocka_unit_test(a_service_that_was_removed_while_no_rgmanager_ran_is_stopped),
		cmocka_unit_test(a_renamed_service_runs_on),
		cmocka_unit_test(the_dependent_of_a_renamed_service_runs_on),
		cmocka_unit_test(a_service_that_is_split_is_not_renamed),
		cmocka_unit_test(a_frozen_service_runs_on_through_a_rename_and_a_restart),
		cmocka_unit_test(a_new_device_waits_for_one_that_has_left_the_file),
		cmocka_unit_test(a_new_device_still_waits_after_every_rgmanager_has_restarted),
		cmocka_unit_test(a_volume_overlaps_its_group_only),
		cmocka_unit_test(an_address_is_claimed_in_any_spelling),
		cmocka_unit_test(a_disk_with_two_names_is_mounted_on_one_node),
		cmocka_unit_test(a_refused_definition_is_not_started_by_a_move),
		cmocka_unit_test(a_refused_definition_is_tried_again_when_the_machine_changes),
		cmocka_unit_test(the_remedy_begins_with_the_service_that_is_in_the_way),
		cmocka_unit_test(protocol_7_searches_for_a_disk_that_was_mounted_by_hand),
		cmocka_unit_test(a_frozen_service_holds_what_it_got_while_frozen),
		cmocka_unit_test(a_corrected_update_starts_what_no_node_could_start),
		cmocka_unit_test(a_script_is_stopped_with_the_name_that_started_it),
		cmocka_unit_test(the_first_stop_of_a_copy_spares_the_original),
		cmocka_unit_test(a_follower_of_two_names_the_move_that_joins_them),
		cmocka_unit_test(a_shared_script_is_claimed_for_its_node),
		cmocka_unit_test(a_new_group_does_not_trust_a_state_file_of_other_resources),
		cmocka_unit_test(two_services_exchange_their_disks),
		cmocka_unit_test(a_script_that_the_file_names_twice_waits_for_no_claim),
		cmocka_unit_test(only_force_disables_a_service_whose_stop_fails_again),
		cmocka_unit_test(a_failed_service_stays_so_while_its_node_cannot_stop_it),
		cmocka_unit_test(a_follower_stops_first),
		cmocka_unit_test(a_disk_stays_under_a_follower_that_cannot_stop),
		cmocka_unit_test(a_disk_stays_under_an_application_that_cannot_stop),
		cmocka_unit_test(a_move_that_meets_a_lasting_claim_goes_back),
		cmocka_unit_test(a_disk_stays_under_a_frozen_follower),
		cmocka_unit_test(a_follower_that_gets_the_disk_stops_before_the_unmount),
		cmocka_unit_test(every_member_shows_an_update_that_waits_for_a_frozen_follower),
		cmocka_unit_test(a_service_without_storage_stops_beside_a_frozen_follower),
		cmocka_unit_test(a_changed_independent_subtree_restarts_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
