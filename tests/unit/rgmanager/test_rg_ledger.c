/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ledger: who acquires and releases, placement by its holders, and its file. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "rg_world.h"

#define A "service:a"
#define B "service:b"
#define CONF(version, services) HEAD(version) DOMAINS services TAIL
#define SVC(name, attrs, resources) "<service name='" name "' " attrs ">" resources "</service>"
#define DISK(name) "<fs name='" name "' device='/dev/data' mountpoint='/" name "'/>"
#define APP(name) "<script name='" name "' file='/" name "'/>"
#define SHARING(a, b) CONF("1", SVC("a", a, DISK("a")) SVC("b", b, DISK("b")))
#define APART(version, a, b) CONF(version, SVC("a", "domain='nofb'", a) SVC("b", "domain='only2'", b))
#define LOCAL_FS "<clusterfs name='data' device='/dev/data' fstype='xfs' mountpoint='/data'/>"

static struct world *running(const char *conf, uint32_t proto)
{
	struct world *w = w_new(conf);

	w->proto = proto;
	w->keep_ledger = true;
	w_boot_all(w, 3);
	w_log_reset(w);
	return w;
}

static int ask(struct world *w, const char *op, const char *svc, unsigned target)
{
	return w_result(w, w_op(w, 2, op, svc, target));
}

static void both_run_on(struct world *w, unsigned node)
{
	w_expect(w, A, RG_STARTED, node);
	w_expect(w, B, RG_STARTED, node);
}

static bool has_entry(struct world *w, const char *line)
{
	struct clu_buf dump = CLU_BUF_INIT;
	bool has;

	rg_ops.dump(w->core[2], &dump);
	has = strstr(clu_buf_text(&dump), line);
	clu_buf_free(&dump);
	return has;
}

static void only_a_stop_a_fencing_or_force_releases(void **state)
{
	struct world *w = running(CONF("1", SVC("a", "domain='nofb'", DISK("a"))), RG_PROTO_MAX);

	assert_true(has_entry(w, "ledger fs:/dev/data node=1 service=service:a owned"));
	w_crash(w, 1);
	assert_true(has_entry(w, "node=1 service=service:a uncertain"));
	w_fenced(w, 1, "agent");
	assert_false(has_entry(w, "node=1 service="));
	assert_int_equal(ask(w, "relocate", A, 3), RG_ESUCCESS);
	assert_false(has_entry(w, "node=2 service="));
	w_fail(w, "3 stop fs:a");
	assert_int_equal(ask(w, "disable", A, 0), RG_EABORT);
	w_quorum(w, 3, false);
	w_run(w);
	w_quorum(w, 3, true);
	w_run(w);
	w_ends(w, 3);
	assert_int_equal(ask(w, "disable", A, 0), RG_EABORT);
	assert_true(has_entry(w, "node=3 service=service:a unstopped"));
	w->force = true;
	assert_int_equal(ask(w, "disable", A, 0), RG_EWARNING);
	w->n_active[3] = 0;
	assert_int_equal(ask(w, "enable", A, 0), RG_ESUCCESS);
	w_free(w);
}

static void no_service_is_stopped_for_a_node_that_cannot_have_its_disk(void **state)
{
	struct world *w = running(SHARING("domain='d'", ""), RG_PROTO_MAX);

	both_run_on(w, 1);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	both_run_on(w, 2);
	w_log_reset(w);
	w_up(w, 1);
	assert_int_equal(ask(w, "relocate", A, 3), RG_ERELO);
	assert_false(w_logged(w, "n2 stop"));
	assert_string_equal(w_ask(w, 2, "why", A)->why_of->nodes[0]->why,
		"cannot have a resource that service:b holds on another node");
	assert_int_equal(ask(w, "disable", B, 0), RG_ESUCCESS);
	w_expect(w, A, RG_STARTED, 1);
	w_free(w);
}

static void services_of_one_disk_move_together(void **state)
{
	static const char *const confs[] = { SHARING("domain='d'", "domain='d'"), SHARING("domain='d'", "with='a'") };

	for (unsigned i = 0; i < 2; i++) {
		struct world *w = running(confs[i], RG_PROTO_MAX);

		w_ends(w, 1);
		both_run_on(w, 2);
		w_up(w, 1);
		both_run_on(w, 1);
		assert_int_equal(ask(w, "drain", "", 1), RG_ESUCCESS);
		both_run_on(w, 2);
		w_free(w);
	}
}

static void services_of_one_disk_take_a_node_that_suits_both(void **state)
{
	struct world *w = running(SHARING("domain='d'", "domain='only2'"), RG_PROTO_MAX);

	both_run_on(w, 2);
	w_free(w);
}

static void a_failed_stop_holds_the_disk_until_the_fencing(void **state)
{
	struct world *w = running(SHARING("domain='d'", "domain='d'"), RG_PROTO_MAX);

	w_fail(w, "1 stop fs:a");
	w_ends(w, 1);
	w_expect(w, B, RG_STOPPED, 0);
	assert_false(w_logged(w, " start "));
	w_fenced(w, 1, "agent");
	w_expect(w, B, RG_STARTED, 2);
	w_free(w);
}

#define USES(name) "<lvm name='" name "' vg_name='vg'><systemd name='" name "' unit='cache'>" APP(name) "</systemd></lvm>"

static void a_shared_resource_stops_with_the_last_service(void **state)
{
	struct world *w = running(CONF("1", SVC("a", "", USES("a")) SVC("b", "", USES("b"))), RG_PROTO_MAX);

	both_run_on(w, 1);
	assert_int_equal(ask(w, "disable", A, 0), RG_ESUCCESS);
	assert_true(w_logged(w, "n1 stop script:a"));
	assert_false(w_logged(w, "stop lvm") || w_logged(w, "stop systemd"));
	assert_int_equal(ask(w, "disable", B, 0), RG_ESUCCESS);
	assert_true(w_logged(w, "n1 stop lvm:b") && w_logged(w, "n1 stop systemd:b"));
	w_free(w);
}

static void a_new_daemon_spares_what_a_frozen_service_shares(void **state)
{
	struct world *w = running(CONF("1", SVC("a", "", USES("a")) SVC("b", "", USES("b"))), RG_PROTO_MAX);

	assert_int_equal(ask(w, "disable", A, 0), RG_ESUCCESS);
	assert_int_equal(ask(w, "freeze", B, 0), RG_ESUCCESS);
	w_ends(w, 1);
	w_up(w, 1);
	assert_false(w_logged(w, "n1 stop lvm") || w_logged(w, "n1 stop systemd"));
	w_free(w);
}

static void a_shared_volume_stays_under_a_service_that_cannot_stop(void **state)
{
	struct world *w = running(CONF("1", SVC("a", "", USES("a")) SVC("b", "", USES("b"))), RG_PROTO_MAX);

	w_fail(w, "1 stop script:b");
	w_ends(w, 1);
	assert_false(w_logged(w, "stop lvm") || w_logged(w, "start lvm"));
	w_free(w);
}

static void an_upgrade_acquires_what_runs(void **state)
{
	struct world *w = running(APART("1", LOCAL_FS, ""), RG_PROTO_MIN);

	assert_int_equal(ask(w, "freeze", A, 0), RG_ESUCCESS);
	w_ends(w, 1);
	w_ends(w, 2);
	w_up(w, 2);
	w->proto = RG_PROTO_MAX;
	w_ends(w, 3);
	w_config(w, APART("2", "", DISK("b")));
	assert_false(w_active(w, 2, "fs:b"));
	w->proto = RG_PROTO_MIN;
	w_up(w, 3);
	assert_false(w_active(w, 2, "fs:b"));
	w_fenced(w, 1, "agent");
	assert_true(w_active(w, 2, "fs:b"));
	w_free(w);
}

/* The disk stays mounted on n1, and no rgmanager runs. */
static struct world *left_on_1(void)
{
	struct world *w = running(APART("1", DISK("a"), ""), RG_PROTO_MAX);

	assert_int_equal(ask(w, "freeze", A, 0), RG_ESUCCESS);
	for (unsigned node = 1; node <= 3; node++)
		w_ends(w, node);
	return w;
}

#define MOVED CONF("2", SVC("b", "domain='only2'", DISK("b")) SVC("c", "", APP("c")))

static void a_new_group_with_another_file_knows_who_holds_the_disk(void **state)
{
	struct world *w = left_on_1();

	w->conf_text = MOVED;
	for (unsigned i = 0; i < 2; i++) {
		w_up(w, 2);
		w_expect(w, "service:c", RG_STARTED, 2);
		assert_string_equal(w_told(w, 2, B)->wait, "fs:/dev/data to be stopped on n1, where it was a part of service:a");
		assert_string_equal(w_told(w, 2, B)->remedy, "fence_node n1");
		w_ends(w, 2);
	}
	w_up(w, 2);
	w_up(w, 1);
	assert_false(w_active(w, 1, "fs:a"));
	w_expect(w, B, RG_STARTED, 2);
	w_free(w);
}

static void an_old_file_holds_nothing_in_a_working_group(void **state)
{
	struct world *w = left_on_1();

	w->conf_text = MOVED;
	w_boot_all(w, 2);
	w_ends(w, 1);
	w_up(w, 3);
	assert_int_equal(ask(w, "restart", B, 0), RG_ESUCCESS);
	w_free(w);
}

static void the_files_of_earlier_releases_become_the_ledger(void **state)
{
	static const char *const files[] = { "hawser left 1\nfailed 1 service:a\nend 1\n",
		"hawser left 2\nfailed 1 service:a\ndrains 4\ndrained 3\nend 3\n" };

	for (unsigned i = 0; i < 2; i++) {
		struct world *w = w_new(APART("1", DISK("a"), ""));

		w->keep_ledger = true;
		w_note(w, 2, files[i]);
		w_up(w, 2);
		w_ends(w, 2);
		assert_int_equal(rg_ledger_check(w->ledger[2].data, w->ledger[2].len), 0);
		assert_true(rg_ledger_check(w->ledger[2].data, w->ledger[2].len - 1) < 0);
		clu_buf_free(&w->left[2]);
		w_up(w, 2);
		assert_true(has_entry(w, "ledger fs:/dev/data node=1 service=service:a unstopped"));
		assert_string_equal(clu_buf_text(&w->left[2]), files[i]);
		w_free(w);
	}
}

static void what_an_earlier_release_has_released_since_stays_so(void **state)
{
	struct world *w = left_on_1();

	w->n_active[1] = 0;
	w_note(w, 2, "hawser left 2\ndrains 1\ndrained 3\nend 2\n");
	w_up(w, 2);
	w_expect(w, A, RG_STARTED, 2);
	assert_true(rg_is_drained(&w->core[2]->cluster, 3));
	w_free(w);
}

static void a_node_that_cannot_look_for_a_guest_keeps_its_entry(void **state)
{
	for (uint32_t proto = RG_PROTO_MIN; proto <= RG_PROTO_MAX; proto++) {
		struct world *w = running(CONF("1", "<vm name='g' autostart='0'/>"), proto);

		w_fail(w, "2 status vm:g");
		assert_int_equal(ask(w, "enable", "vm:g", 1), RG_EAGAIN);
		w_ends(w, 3);
		w_up(w, 3);
		assert_true(has_entry(w, "node=2 service=vm:g unchecked"));
		assert_false(has_entry(w, "node=1 service=vm:g"));
		w_unfail(w);
		w_time(w, 6000);
		assert_false(has_entry(w, "unchecked"));
		assert_true(has_entry(w, "node=1 service=vm:g owned"));
		w_free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_node_that_cannot_look_for_a_guest_keeps_its_entry),
		cmocka_unit_test(only_a_stop_a_fencing_or_force_releases),
		cmocka_unit_test(no_service_is_stopped_for_a_node_that_cannot_have_its_disk),
		cmocka_unit_test(services_of_one_disk_move_together),
		cmocka_unit_test(services_of_one_disk_take_a_node_that_suits_both),
		cmocka_unit_test(a_failed_stop_holds_the_disk_until_the_fencing),
		cmocka_unit_test(a_shared_resource_stops_with_the_last_service),
		cmocka_unit_test(a_new_daemon_spares_what_a_frozen_service_shares),
		cmocka_unit_test(a_shared_volume_stays_under_a_service_that_cannot_stop),
		cmocka_unit_test(an_upgrade_acquires_what_runs),
		cmocka_unit_test(a_new_group_with_another_file_knows_who_holds_the_disk),
		cmocka_unit_test(an_old_file_holds_nothing_in_a_working_group),
		cmocka_unit_test(the_files_of_earlier_releases_become_the_ledger),
		cmocka_unit_test(what_an_earlier_release_has_released_since_stays_so),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
