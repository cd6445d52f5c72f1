/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The preflight check in the core, and what the loss of a node would do. The tests play hawser-preflight. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "rg_device.h"
#include "rg_preflight.h"
#include "rg_questions.h"
#include "rg_router_report.h"
#include "rg_world.h"

#define DB "service:db"
#define MISPLACED "D\t/dev/sdb\t/srv" /* the disk is mounted, but not there */
#define WITH_DISK(attrs) "<service name='db' domain='d' " attrs "><fs name='f' mountpoint='/srv' device='/dev/sdb'/></service>"

static void enable(struct world *w, unsigned node)
{
	w->core[node]->opt.preflight = "/preflight";
	w->core[node]->opt.libexec = "/agents";
	w_step(w, node, &(struct clu_event){ .type = CLU_EV_TIMER });
}

static void end(struct world *w, unsigned node, struct clu_child_end how)
{
	how.id = w->preflight[node].id;
	assert_true(how.id);
	w->preflight[node].id = 0;
	w_step(w, node, &(struct clu_event){ .type = CLU_EV_CHILD, .u.child = how });
	w_run(w);
}

static const char *fault_of(const char *line)
{
	char question = *line;

	if (!strcmp(line, MISPLACED))
		return "a00000001\n\tumount /mnt\n";
	if (strstr(line, "with="))
		return "R\n\tservice:lvs\n";
	if (question == 'O')
		return "R\n\t10.0.0.9 of service:db\n";
	if (question == 'A' || question == 'D' || question == 'V')
		return "a\n";
	if (question == 'F')
		return "b\n";
	return question == 'v' ? "u\n" : "m\n";
}

static const char *last_missing[W_NODES + 1];

/* missing: the line of the question that fails; NULL: none does. */
static void answer(struct world *w, unsigned node, const char *missing)
{
	const char *fault = missing ? fault_of(missing) : NULL;
	struct clu_buf out = CLU_BUF_INIT;

	last_missing[node] = missing;
	for (const char *line = w->preflight[node].input; *line; line += strcspn(line, "\n") + 1)
		if (clu_preflight_gets_answer((enum clu_question)line[0]))
			clu_buf_str(&out, missing && !strncmp(line, missing, strlen(missing)) ? fault : "+\n");
	end(w, node, (struct clu_child_end){ .tail = clu_buf_text(&out) });
	clu_buf_free(&out);
}

/* The checks before the move find what the last ones have found. */
static int move(struct world *w, const char *verb, const char *svc, unsigned target)
{
	uint64_t op = w_op(w, 1, verb, svc, target);

	for (unsigned round = 0; round < 3; round++)
		for (unsigned n = 1; n <= 3; n++)
			if (w->preflight[n].id && w_pending(w, op))
				answer(w, n, last_missing[n]);
	return w_result(w, op);
}

static struct world *checked(const char *conf, const char *missing_on_n2)
{
	struct world *w = w_new(conf);

	w_boot_all(w, 3);
	for (unsigned n = 1; n <= 3; n++)
		enable(w, n);
	w_time(w, 1000);
	for (unsigned n = 1; n <= 3; n++)
		if (w->preflight[n].id)
			answer(w, n, n == 2 ? missing_on_n2 : NULL);
	return w;
}

/* Ends the checks that run, and those that follow from them. */
static void answer_all(struct world *w, const char *missing_on_n2)
{
	for (unsigned round = 0; round < 4; round++)
		for (unsigned n = 1; n <= 3; n++)
			if (w->alive[n] && w->preflight[n].id)
				answer(w, n, n == 2 ? missing_on_n2 : NULL);
}

static void check_again(struct world *w, const char *missing_on_n2)
{
	w_time(w, 60000);
	answer_all(w, missing_on_n2);
}

static const Hawser__RgOutlook *outlook(struct world *w, unsigned node)
{
	return w_ask(w, node, "outlook", "")->outlook;
}

static void a_fault_reaches_every_member_and_goes_when_it_is_fixed(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");

	assert_int_equal(outlook(w, 3)->n_findings, 1);
	assert_int_equal(outlook(w, 3)->findings[0]->nodeid, 2);
	assert_string_equal(outlook(w, 3)->findings[0]->why, "script:web: the program /w is missing");
	w_time(w, 10000);
	assert_false(w->preflight[1].id);
	answer(w, 2, NULL);
	assert_int_equal(outlook(w, 1)->n_findings, 0);
	w_time(w, 50000);
	assert_true(w->preflight[1].id);
	w_free(w);
}

static void a_wrong_verdict_bars_no_failover(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");

	w_time(w, 10000);
	assert_true(w->preflight[2].id);
	w_fail(w, "3 start script:web");
	w_crash(w, 1);
	assert_null(w_request(w, "loss", 2, false));
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void the_loss_goes_as_it_was_foretold(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");
	const Hawser__RgAnswer *a = w_request(w, "loss", 1, false);

	assert_int_equal(a->n_fates, 1);
	assert_int_equal(a->fates[0]->to, 3);
	assert_string_equal(a->fates[0]->why, "its start would fail on n2: script:web: the program /w is missing");
	assert_int_equal(w_request(w, "loss", 2, false)->n_fates, 0);
	w_expect(w, WEB, RG_STARTED, 1);
	w_fail(w, "2 start script:web");
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, WEB, RG_STARTED, 3);
	/* The asked node may be the one that is lost. */
	a = w_request(w, "loss", 3, false);
	assert_int_equal(a->fates[0]->to, 0);
	assert_false(a->fates[0]->expected);
	w_free(w);
}

static void an_address_is_a_stray_only_while_its_service_stays_elsewhere(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "A");
	uint64_t op;

	assert_int_equal(outlook(w, 3)->n_findings, 1);
	assert_string_equal(outlook(w, 3)->findings[0]->file, "the address 10.0.0.1");
	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 2);
	w_time(w, 60000);
	op = w_op(w, 1, "relocate", WEB, 2);
	w_time(w, 3000);
	assert_int_equal(w_result(w, op), RG_ESUCCESS);
	answer(w, 1, "A");
	answer(w, 2, "A");
	assert_int_equal(outlook(w, 3)->n_findings, 0);
	w_free(w);
}

static void an_answer_follows_a_change(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 2);
	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 2)), RG_ESUCCESS);
	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 3);
	w_free(w);
}

static void the_last_rgmanager_has_no_standby(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	for (unsigned n = 1; n <= 2; n++) {
		w_crash(w, n);
		w_fenced(w, n, "agent");
	}
	w_expect(w, WEB, RG_STARTED, 3);
	assert_string_equal(w_request(w, "loss", 3, false)->fates[0]->why, "no other node runs rgmanager");
	w_free(w);
}

static void a_service_of_one_node_is_expected_to_end_with_it(void **state)
{
	struct world *w = checked(ONE("domain='only2'"), NULL);

	assert_true(w_request(w, "loss", 2, false)->fates[0]->expected);
	assert_non_null(strstr(w->preflight[2].input, "/w"));
	assert_null(strstr(w->preflight[1].input, "/w"));
	w_free(w);
}

static void an_update_and_a_request_each_begin_a_check(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	w_time(w, 1000);
	assert_non_null(strstr(w->preflight[2].input, "m\t/srv\n"));
	assert_non_null(strstr(w->preflight[2].input, "d\t/dev/sdb\n"));
	assert_non_null(strstr(w->preflight[2].input, "v\t/srv\n"));
	answer_all(w, NULL);
	assert_false(w_request(w, "preflight", 0, false)->outlook->pending);
	assert_true(w_request(w, "preflight", 0, true)->outlook->pending);
	w_run(w);
	for (unsigned n = 1; n <= 3; n++) {
		assert_true(outlook(w, 3)->pending);
		answer(w, n, NULL);
	}
	assert_false(outlook(w, 3)->pending);
	w_free(w);
}

static void a_device_that_another_resource_may_provide_is_not_required(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='a'><script name='s' file='/s'>"
						    "<fs name='g' mountpoint='/a' device='/dev/sda'/></script></service>" WITH_DISK("depend='service:a'") TAIL,
		NULL);

	assert_non_null(strstr(w->preflight[2].input, "x\t/s\n"));
	assert_null(strstr(w->preflight[2].input, "d\t/dev/"));
	w_free(w);
}

static void a_question_that_hangs_is_named_and_the_rest_is_asked(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("") "<service name='web'>" RES "</service>" TAIL, NULL);

	w_time(w, 60000);
	end(w, 2, (struct clu_child_end){ .timed_out = true, .exit_code = -1, .tail = "+\n+\n" });
	answer(w, 2, "x\t/w");
	assert_int_equal(outlook(w, 1)->n_findings, 2);
	assert_string_equal(outlook(w, 1)->findings[0]->why, "fs:f: the device /dev/sdb could not be read in time");
	end(w, 3, (struct clu_child_end){ .start_error = -ENOENT, .exit_code = -1, .tail = "" });
	assert_non_null(strstr(outlook(w, 1)->findings[2]->why, "/preflight gave no answer"));
	w_free(w);
}

static void a_newcomer_gets_the_results_and_the_age_of_maintenance(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");
	uint64_t since;

	w_config(w, "<cluster name='alpha' config_version='2'><clusternodes><clusternode name='n1' nodeid='1'/>"
		    "<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes><rm maintenance='1'>" DOMAINS
		    "<service name='web' domain='d'>" RES "</service>" TAIL);
	since = outlook(w, 1)->maintenance_us;
	assert_true(since);
	w_ends(w, 3);
	w_time(w, 500);
	w->with_preflight = true;
	w_up(w, 3);
	assert_int_equal(outlook(w, 3)->n_findings, 1);
	assert_int_equal(outlook(w, 3)->maintenance_us, since);
	w_free(w);
}

static void a_start_waits_for_fresh_answers_and_for_a_disk_that_is_mounted_by_hand(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("autostart='0'") TAIL, NULL);
	uint64_t op;

	/* These checks begin before the mount, and do not count. */
	w_time(w, 60000);
	op = w_op(w, 1, "enable", DB, 1);
	for (unsigned n = 1; n <= 3; n++)
		answer(w, n, NULL);
	w_expect(w, DB, RG_STOPPED, 0);
	answer_all(w, "D");
	assert_int_equal(w_result(w, op), RG_EAGAIN);
	assert_non_null(strstr(w_told(w, 3, DB)->wait, "/dev/sdb is mounted on n2"));
	assert_non_null(strstr(w_told(w, 3, DB)->remedy, "on n2, unmount"));
	check_again(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void a_relocation_stops_nothing_before_fresh_answers(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("") TAIL, NULL);
	uint64_t op = w_op(w, 1, "relocate", DB, 3);

	w_expect(w, DB, RG_STARTED, 1);
	answer_all(w, "D");
	assert_int_equal(w_result(w, op), RG_ERELO);
	check_again(w, NULL);

	/* No check ends. */
	op = w_op(w, 1, "relocate", DB, 3);
	w_time(w, 3000);
	assert_int_equal(w_result(w, op), RG_ESUCCESS);
	w_free(w);
}

static void without_an_interval_the_members_still_say_what_is_active(void **state)
{
	struct world *w = checked("<cluster name='alpha' config_version='1'><clusternodes><clusternode name='n1' nodeid='1'/>"
				  "<clusternode name='n2' nodeid='2'/><clusternode name='n3' nodeid='3'/></clusternodes>"
				  "<rm preflight_interval='0'>" DOMAINS WITH_DISK("autostart='0'") TAIL,
		NULL);
	uint64_t op;

	w_time(w, 120000);
	assert_int_equal(w->preflight[2].id, 0);
	op = w_op(w, 1, "enable", DB, 1);
	assert_null(strstr(w->preflight[2].input, "/agents"));
	answer_all(w, "D");
	assert_int_equal(w_result(w, op), RG_EAGAIN);
	w_free(w);
}

static void an_added_disk_waits_until_the_node_that_has_it_is_fenced(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='d'/>" TAIL, NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, "D");
	w_crash(w, 2);
	assert_false(w_active(w, 1, "fs:f"));
	w_fenced(w, 2, "agent");
	assert_true(w_active(w, 1, "fs:f"));
	w_free(w);
}

static void an_added_disk_is_not_mounted_because_its_holder_shuts_down(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='d'/>" TAIL, NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, "D");
	w_ends(w, 2);
	assert_false(w_active(w, 1, "fs:f"));
	assert_non_null(strstr(w_told(w, 1, DB)->remedy, "start hawser.target on n2"));
	w->with_preflight = true;
	w_up(w, 2);
	answer_all(w, NULL);
	assert_true(w_active(w, 1, "fs:f"));
	w_free(w);
}

static void a_disk_of_a_refused_update_does_not_follow_the_shutdown_of_its_holder(void **state)
{
	static const char *const mounts[] = { MISPLACED, "D" };

	for (unsigned i = 0; i < 2; i++) {
		struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='nofb'/>" TAIL, NULL);

		assert_int_equal(move(w, "relocate", DB, 2), RG_ESUCCESS);
		w_expect(w, DB, RG_STARTED, 2);
		w->fail_code = 5;
		w_fail(w, "2 validate-all picky:p");
		w_config(w, HEAD("2") DOMAINS "<service name='db' domain='nofb'><picky name='p'>"
					      "<fs name='f' mountpoint='/srv' device='/dev/sdb'/></picky></service>" TAIL);
		answer_all(w, mounts[i]);
		check_again(w, mounts[i]);
		assert_true(w_logged(w, "n2 validate-all picky:p"));
		w_ends(w, 2);
		answer_all(w, NULL);
		assert_false(w_logged(w, "start fs:f"));
		w_free(w);
	}
}

static void a_start_waits_for_a_holder_that_has_left_until_it_is_known_to_be_down(void **state)
{
	for (int by_fencing = 0; by_fencing < 2; by_fencing++) {
		struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("autostart='0'") TAIL, NULL);

		w_op(w, 1, "enable", DB, 1);
		answer_all(w, "D");
		w_ends(w, 2);
		w_expect(w, DB, RG_STOPPED, 0);
		if (by_fencing)
			w_fenced(w, 2, "agent");
		else
			w_op(w, 1, "enable", DB, 1);
		answer_all(w, NULL);
		w_expect(w, DB, RG_STARTED, 1);
		w_free(w);
	}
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

static void a_service_that_took_over_a_mount_follows_the_shutdown_of_its_node(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("autostart='0'") TAIL, "D");

	w_op(w, 1, "enable", DB, 2);
	answer_all(w, "D");
	w_expect(w, DB, RG_STARTED, 2);
	w_ends(w, 2);
	answer_all(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void a_failover_knows_of_a_mount_from_the_kernels_event(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("") TAIL, NULL);

	w_step(w, 3, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device = { .what = RG_DEVICE_CHANGED } });
	w_time(w, 1000);
	answer(w, 3, "D");
	w->force = true;
	assert_int_equal(move(w, "relocate", DB, 2), RG_ERELO);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, DB, RG_STARTED, 3);
	w_free(w);
}

static void a_failover_waits_for_a_disk_that_is_mounted_in_the_wrong_place(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("") TAIL, MISPLACED);

	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 0);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	w_expect(w, DB, RG_RECOVERING, 0);
	check_again(w, NULL);
	w_expect(w, DB, RG_STARTED, 2);
	w_free(w);
}

static void a_member_outside_of_the_domain_is_told_which_names_may_be_its_own(void **state)
{
	const char *conf = HEAD("1") DOMAINS
		"<service name='db' domain='only2'><fs name='f' mountpoint='/f' device='/dev/vg/f'/>"
		"<fs name='g' mountpoint='/g' device='UUID=1'/></service>" TAIL;
	struct world *w = checked(conf, NULL);

	assert_non_null(strstr(w->preflight[3].input, "D\tUUID=1\t/g\n"));
	assert_non_null(strstr(w->preflight[3].input, "D\t/dev/vg/f\t/f\tambiguous\n"));
	w_free(w);
}

static void a_working_service_is_not_stopped_for_a_node_that_would_fail(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w_log_reset(w);
	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 3)), RG_ESUCCESS);
	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 1)), RG_ESUCCESS);
	answer_all(w, "x\t/w");
	assert_int_equal(move(w, "relocate", WEB, 0), RG_ERELO);
	assert_int_equal(move(w, "relocate", WEB, 2), RG_ERELO);
	assert_false(w_logged(w, " stop "));
	assert_non_null(strstr(w_told(w, 3, WEB)->wait, "/w is missing"));
	w->force = true;
	assert_int_equal(move(w, "relocate", WEB, 2), RG_ESUCCESS);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_failed_start_counts_until_one_succeeds_there(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 3)), RG_ESUCCESS);
	w_fail(w, "2 start script:web");
	assert_int_equal(move(w, "relocate", WEB, 2), RG_ERELO);
	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 0);
	w_unfail(w);
	assert_int_equal(move(w, "relocate", WEB, 2), RG_ESUCCESS);
	assert_int_equal(w_svc(w, 3, WEB)->n_obstacles, 0);
	w_free(w);
}

static void a_service_that_is_down_is_tried_again_when_the_answer_changes(void **state)
{
	struct world *w = checked(ONE("domain='only2'"), "x\t/w");

	w_fail(w, "2 start script:web");
	assert_int_equal(move(w, "restart", WEB, 0), RG_EFAIL);
	w_unfail(w);
	check_again(w, "x\t/w");
	w_expect(w, WEB, RG_STOPPED, 0);
	check_again(w, NULL);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_new_service_ends_no_server_that_has_data_below_its_mount_point(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, "v");
	assert_false(w_logged(w, "n2 stop service:db"));
	w_expect(w, DB, RG_STOPPED, 0);
	assert_non_null(strstr(w_told(w, 3, DB)->wait, "holds the data of a running process"));
	check_again(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void a_new_service_names_a_disk_that_is_mounted_in_the_wrong_place(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, MISPLACED);
	assert_false(w_logged(w, "n2 stop fs:f"));
	assert_non_null(strstr(w_told(w, 3, DB)->remedy, "umount /mnt"));
	check_again(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	w_free(w);
}

static void a_member_outside_of_the_domain_keeps_its_volume(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w_config(w, HEAD("2") DOMAINS "<service name='db' domain='only2'><lvm name='v' vg_name='vg'/></service>" TAIL);
	answer_all(w, NULL);
	assert_true(w_logged(w, "n2 stop lvm:v"));
	assert_false(w_logged(w, "n3 stop lvm:v"));
	assert_non_null(strstr(w->preflight[3].input, "V\tlvm:vg\tambiguous\n"));
	w_free(w);
}

static void after_an_upgrade_a_member_outside_of_the_domain_keeps_its_servers(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w->core[3]->opt.after_earlier_release = true;
	w_config(w, HEAD("2") DOMAINS "<service name='db' domain='only2'><fs name='f' mountpoint='/srv' device='/dev/sdb'/>"
				      "<script name='server' file='/server'/></service>" TAIL);
	answer_all(w, NULL);
	assert_true(w_logged(w, "n2 stop script:server"));
	assert_true(w_logged(w, "n3 stop fs:f"));
	assert_false(w_logged(w, "n3 stop script:server"));
	w_free(w);
}

static void a_chain_of_with_is_followed_to_its_end(void **state)
{
	struct world *w = checked(HEAD("1") "<service name='lvs' with='service:a,service:b'><lvs name='r'/></service>"
					    "<service name='a' with='service:b'/><service name='b' with='service:c'/>"
					    "<service name='c' with='service:d'/><service name='d' with='service:e'/>"
					    "<service name='e' with='service:f'/><service name='f' with='service:g'/>"
					    "<service name='g'/>" TAIL,
		NULL);

	assert_non_null(strstr(w->preflight[2].input,
		"R\twith=service:lvs,service:a,service:b,service:c,service:d,service:e,service:f,service:g\t"));
	w_free(w);
}

static void an_address_of_a_router_starts_in_no_other_service(void **state)
{
	const char *conf = HEAD("1") "<service name='lvs'><lvs name='r'/></service>"
				     "<service name='db' autostart='0'><ip address='10.0.0.9'/></service>" TAIL;
	struct world *w = checked(conf, NULL);
	uint64_t op = w_op(w, 1, "enable", DB, 1);

	answer_all(w, "A\taddress=10.0.0.9\twith=service:db");
	assert_non_null(strstr(w->preflight[2].input, "R\twith=service:lvs\t/etc/sysconfig/ha/lvs.cf\n"));
	assert_int_equal(w_result(w, op), RG_EAGAIN);
	assert_non_null(strstr(w_told(w, 3, DB)->wait, "the address 10.0.0.9 also belongs to the router of service:lvs"));
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	answer_all(w, "A\taddress=10.0.0.9\twith=service:db");
	assert_false(w_logged(w, "start ip:10.0.0.9"));

	assert_int_equal(w_result(w, w_op(w, 2, "disable", "service:lvs", 0)), RG_ESUCCESS);
	check_again(w, "A\taddress=10.0.0.9\twith=service:db");
	assert_true(w_logged(w, "start ip:10.0.0.9"));

	/* Now the router is the later one. */
	op = w_op(w, 2, "enable", "service:lvs", 0);
	answer_all(w, "O");
	assert_non_null(strstr(w->preflight[2].input, "E\taddress=10.0.0.9\twith=service:db\n"));
	assert_int_equal(w_result(w, op), RG_EAGAIN);
	assert_non_null(strstr(w_told(w, 3, "service:lvs")->wait, "also has the address 10.0.0.9 of service:db"));
	w_free(w);
}

static void a_new_service_with_the_address_of_a_router_is_not_stopped_beside_it(void **state)
{
	struct world *w = checked(HEAD("1") "<service name='lvs'><lvs name='r'/></service>" TAIL, NULL);

	w_config(w, HEAD("2") "<service name='lvs'><lvs name='r'/></service><service name='db'><ip address='10.0.0.9'/></service>"
			      "<service name='a' with='b'><ip address='10.0.0.8'/></service><service name='b' with='lvs'/>" TAIL);
	answer_all(w, "A\taddress=10.0.0.9\twith=service:db");
	assert_non_null(strstr(w->preflight[2].input, "A\taddress=10.0.0.8\twith=service:a,service:b,service:lvs\n"));
	assert_false(w_logged(w, "n2 stop ip:10.0.0.9"));
	assert_false(w_logged(w, "start ip:10.0.0.9"));
	w_free(w);
}

static void the_detail_of_an_answer_is_no_answer(void **state)
{
	struct rg_requirements r = { 0 };

	rg_requirements_add(&r, CLU_Q_IDLE_DEVICE, "/dev/sdb");
	rg_requirements_add(&r, CLU_Q_FILE, "/f");
	rg_requirements_answer(&r, "a\n\tumount /mnt\nm\n");
	assert_string_equal(r.list[0].detail, "umount /mnt");
	assert_int_equal(r.list[1].answer, CLU_A_MISSING);
	rg_requirements_free(&r);
}

static void a_volume_that_is_active_elsewhere_blocks_the_start(void **state)
{
	const char *conf = HEAD("1") "<service name='db' autostart='0'><lvm name='v' vg_name='vg'/></service>" TAIL;
	struct world *w = checked(conf, NULL);
	uint64_t op = w_op(w, 1, "enable", DB, 1);

	answer_all(w, "V");
	assert_int_equal(w_result(w, op), RG_EAGAIN);
	assert_non_null(strstr(w_told(w, 3, DB)->wait, "the volume vg is active on n2"));
	w_free(w);
}

static void a_mount_at_boot_is_reported_and_bars_no_start(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS WITH_DISK("") TAIL, "F");

	assert_true(outlook(w, 1)->findings[0]->at_boot);
	assert_int_equal(w_request(w, "loss", 1, false)->fates[0]->to, 2);
	w_free(w);
}

static void track(struct world *w, unsigned node, enum rg_ability ability)
{
	rg_set_tracked(w->core[node], w_svc(w, node, WEB), ability, 0, "haproxy does not run");
	w_step(w, node, &(struct clu_event){ .type = CLU_EV_TIMER });
	w_run(w);
	answer_all(w, NULL);
}

static void a_service_leaves_only_for_an_abler_node(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	for (unsigned n = 3; n; n--)
		track(w, n, RG_UNABLE);
	w_expect(w, WEB, RG_STARTED, 1);
	track(w, 3, RG_IMPAIRED);
	w_expect(w, WEB, RG_STARTED, 3);
	track(w, 3, RG_ABLE);
	track(w, 1, RG_ABLE);
	w_expect(w, WEB, RG_STARTED, 1);
	w_free(w);
}

static void report_link(struct world *w, unsigned node, bool lost)
{
	const struct rg_router_report report = { .name = "r", .lacks_link = lost };
	const struct clu_device said = { .what = RG_DEVICE_SURVEY, .data = &report, .len = sizeof(report) };

	w_step(w, node, &(struct clu_event){ .type = CLU_EV_DEVICE, .u.device = said });
	w_run(w);
}

static void pass_time(struct world *w, uint64_t ms)
{
	w_time(w, ms);
	answer_all(w, NULL);
}

static void only_a_router_without_other_addresses_moves_for_a_blip(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='web' domain='d'><lvs name='r'/></service>" TAIL, NULL);

	report_link(w, 1, true);
	pass_time(w, 300);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);

	w = checked(HEAD("1") DOMAINS "<service name='web' domain='d'><lvs name='r'/>" RES "</service>" TAIL, NULL);
	report_link(w, 1, true);
	pass_time(w, 3000);
	report_link(w, 1, false);
	pass_time(w, 3000);
	assert_false(w_logged(w, "n2 start"));
	report_link(w, 1, true);
	pass_time(w, 3600);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_service_leaves_for_a_node_that_was_repaired_after_a_failed_start(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	assert_int_equal(w_result(w, w_op(w, 1, "drain", "", 3)), RG_ESUCCESS);
	w_fail(w, "2 start script:web");
	assert_int_equal(move(w, "relocate", WEB, 2), RG_ERELO);
	w_unfail(w);
	track(w, 2, RG_UNABLE);
	track(w, 2, RG_ABLE);
	w_expect(w, WEB, RG_STARTED, 1);
	track(w, 1, RG_UNABLE);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void beside_the_last_release_the_answers_are_advice(void **state)
{
	struct world *w = checked(ONE("domain='d'"), "x\t/w");

	w_ends(w, 3);
	w->proto = RG_PROTO_MIN;
	w_up(w, 3);
	check_again(w, "x\t/w");
	assert_int_equal(move(w, "relocate", WEB, 2), RG_ESUCCESS);
	assert_int_equal(move(w, "relocate", WEB, 1), RG_ESUCCESS);
	w->proto = RG_PROTO_MAX;
	w_ends(w, 3);
	answer_all(w, "x\t/w");
	assert_int_equal(move(w, "relocate", WEB, 2), RG_ERELO);
	w_free(w);
}

static void a_failback_window_stops_nothing_before_the_members_have_checked(void **state)
{
	struct world *w = checked(HEAD("1") "<failoverdomains><failoverdomain name='d' ordered='1' nofailback='1' "
					    "failback_window='00:01-00:10'><failoverdomainnode name='n2' priority='1'/>"
					    "<failoverdomainnode name='n1' priority='2'/></failoverdomain></failoverdomains>" WITH_DISK("") TAIL,
		NULL);

	assert_int_equal(move(w, "relocate", DB, 1), RG_ESUCCESS);
	w_log_reset(w);
	w_time(w, 63000 - w->now_ms % 60000);
	assert_false(w_logged(w, " stop "));
	answer_all(w, "d\t/dev/sdb");
	w_time(w, 30000);
	assert_false(w_logged(w, " stop "));
	for (unsigned i = 0; i < 6; i++) {
		answer_all(w, NULL);
		w_time(w, 5000);
	}
	w_expect(w, DB, RG_STARTED, 2);
	w_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_fault_reaches_every_member_and_goes_when_it_is_fixed),
		cmocka_unit_test(a_wrong_verdict_bars_no_failover),
		cmocka_unit_test(the_loss_goes_as_it_was_foretold),
		cmocka_unit_test(an_address_is_a_stray_only_while_its_service_stays_elsewhere),
		cmocka_unit_test(an_answer_follows_a_change),
		cmocka_unit_test(the_last_rgmanager_has_no_standby),
		cmocka_unit_test(a_service_of_one_node_is_expected_to_end_with_it),
		cmocka_unit_test(an_update_and_a_request_each_begin_a_check),
		cmocka_unit_test(a_device_that_another_resource_may_provide_is_not_required),
		cmocka_unit_test(a_question_that_hangs_is_named_and_the_rest_is_asked),
		cmocka_unit_test(a_newcomer_gets_the_results_and_the_age_of_maintenance),
		cmocka_unit_test(a_start_waits_for_fresh_answers_and_for_a_disk_that_is_mounted_by_hand),
		cmocka_unit_test(a_relocation_stops_nothing_before_fresh_answers),
		cmocka_unit_test(without_an_interval_the_members_still_say_what_is_active),
		cmocka_unit_test(an_added_disk_waits_until_the_node_that_has_it_is_fenced),
		cmocka_unit_test(an_added_disk_is_not_mounted_because_its_holder_shuts_down),
		cmocka_unit_test(a_disk_of_a_refused_update_does_not_follow_the_shutdown_of_its_holder),
		cmocka_unit_test(a_start_waits_for_a_holder_that_has_left_until_it_is_known_to_be_down),
		cmocka_unit_test(a_failover_waits_for_no_node_that_has_left),
		cmocka_unit_test(a_service_that_took_over_a_mount_follows_the_shutdown_of_its_node),
		cmocka_unit_test(a_failover_knows_of_a_mount_from_the_kernels_event),
		cmocka_unit_test(a_failover_waits_for_a_disk_that_is_mounted_in_the_wrong_place),
		cmocka_unit_test(a_member_outside_of_the_domain_is_told_which_names_may_be_its_own),
		cmocka_unit_test(a_working_service_is_not_stopped_for_a_node_that_would_fail),
		cmocka_unit_test(a_failed_start_counts_until_one_succeeds_there),
		cmocka_unit_test(a_service_that_is_down_is_tried_again_when_the_answer_changes),
		cmocka_unit_test(a_new_service_ends_no_server_that_has_data_below_its_mount_point),
		cmocka_unit_test(a_new_service_names_a_disk_that_is_mounted_in_the_wrong_place),
		cmocka_unit_test(a_member_outside_of_the_domain_keeps_its_volume),
		cmocka_unit_test(after_an_upgrade_a_member_outside_of_the_domain_keeps_its_servers),
		cmocka_unit_test(a_chain_of_with_is_followed_to_its_end),
		cmocka_unit_test(an_address_of_a_router_starts_in_no_other_service),
		cmocka_unit_test(a_new_service_with_the_address_of_a_router_is_not_stopped_beside_it),
		cmocka_unit_test(the_detail_of_an_answer_is_no_answer),
		cmocka_unit_test(a_volume_that_is_active_elsewhere_blocks_the_start),
		cmocka_unit_test(a_mount_at_boot_is_reported_and_bars_no_start),
		cmocka_unit_test(a_service_leaves_only_for_an_abler_node),
		cmocka_unit_test(only_a_router_without_other_addresses_moves_for_a_blip),
		cmocka_unit_test(a_service_leaves_for_a_node_that_was_repaired_after_a_failed_start),
		cmocka_unit_test(a_failback_window_stops_nothing_before_the_members_have_checked),
		cmocka_unit_test(beside_the_last_release_the_answers_are_advice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
