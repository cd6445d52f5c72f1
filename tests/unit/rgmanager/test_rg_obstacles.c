/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the members' answers decide on starts, moves and added resources. */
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
#include "rg_world_checks.h"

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

static void a_freeze_or_a_failover_lifts_no_bar_of_an_added_disk(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='d'/>" TAIL, NULL);

	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, "D");
	w_ends(w, 2);
	assert_int_equal(move(w, "freeze", DB, 0), RG_ESUCCESS);
	assert_int_equal(move(w, "unfreeze", DB, 0), RG_ESUCCESS);
	answer_all(w, NULL);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	answer_all(w, NULL);
	assert_false(w_logged(w, "start fs:f"));
	/* Without the disk nothing bars it. */
	w_config(w, HEAD("3") DOMAINS "<service name='db' domain='d'/>" TAIL);
	answer_all(w, NULL);
	w_expect(w, DB, RG_STARTED, 3);
	w_free(w);
}

static void an_added_disk_is_not_mounted_over_the_data_of_its_own_service(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='only2'/>" TAIL, NULL);

	w_config(w, HEAD("2") DOMAINS "<service name='db' domain='only2'><fs name='f' mountpoint='/srv' device='/dev/sdb'/>"
				      "</service>" TAIL);
	answer_all(w, "v");
	assert_false(w_logged(w, "start fs:f"));
	w_expect(w, DB, RG_STARTED, 2);
	for (unsigned n = 1; n <= 3; n++)
		assert_non_null(strstr(w_told(w, n, DB)->remedy, "copy the data"));
	/* The process may have crashed. */
	check_again(w, NULL);
	assert_int_equal(move(w, "restart", DB, 0), RG_EINVAL);
	w_ends(w, 2);
	w->with_preflight = true;
	w_up(w, 2);
	check_again(w, NULL);
	assert_false(w_logged(w, "start fs:f"));
	assert_non_null(strstr(w_told(w, 1, DB)->remedy, "copy the data"));
	assert_int_equal(move(w, "enable", DB, 2), RG_ESUCCESS);
	assert_true(w_active(w, 2, "fs:f"));
	w_free(w);
}

static void a_disk_that_was_swapped_by_hand_is_no_failure_at_the_unfreeze(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='d' recovery='disable'>"
						    "<fs name='e' mountpoint='/srv' device='/dev/sde'/></service>" TAIL,
		NULL);

	assert_int_equal(move(w, "freeze", DB, 0), RG_ESUCCESS);
	w_fail(w, "1 status fs:e");
	w_fail(w, "1 recover fs:e");
	w_config(w, HEAD("2") DOMAINS WITH_DISK("recovery='disable'") TAIL);
	answer_all(w, NULL);
	check_again(w, NULL);
	assert_int_equal(move(w, "unfreeze", DB, 0), RG_ESUCCESS);
	answer_all(w, NULL);
	w_expect(w, DB, RG_STARTED, 1);
	assert_true(w_active(w, 1, "fs:f"));
	w_free(w);
}

static void a_failed_failback_returns_to_the_second_best_node(void **state)
{
	struct world *w = w_new(ONE("domain='d'"));

	w_boot_all(w, 3);
	w_ends(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_fail(w, "1 start script:web");
	w_up(w, 1);
	w_expect(w, WEB, RG_STARTED, 2);
	w_free(w);
}

static void a_removed_disk_inside_the_mount_point_is_no_excuse(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='only2'>"
						    "<fs name='b' mountpoint='/srv/backup' device='/dev/sdc'/></service>" TAIL,
		NULL);

	answer_all(w, NULL);
	w_config(w, HEAD("2") DOMAINS "<service name='db' domain='only2'><fs name='f' mountpoint='/srv' device='/dev/sdb'/>"
				      "</service>" TAIL);
	answer_all(w, "v");
	assert_true(w_active(w, 2, "fs:b"));
	assert_false(w_logged(w, "start fs:f"));
	w_free(w);
}

static void a_disk_that_was_added_during_a_freeze_keeps_a_later_bar(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='d'/>" TAIL, NULL);

	assert_int_equal(move(w, "freeze", DB, 0), RG_ESUCCESS);
	w_config(w, HEAD("2") DOMAINS WITH_DISK("") TAIL);
	answer_all(w, NULL);
	check_again(w, "D");
	w_ends(w, 2);
	assert_int_equal(move(w, "unfreeze", DB, 0), RG_ESUCCESS);
	answer_all(w, NULL);
	w_crash(w, 1);
	w_fenced(w, 1, "agent");
	answer_all(w, NULL);
	assert_false(w_logged(w, "start fs:f"));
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

static void a_full_disk_keeps_a_service_in_place_until_its_node_fails(void **state)
{
	struct world *w = checked(HEAD("1") DOMAINS "<service name='db' domain='d'><fs name='f' mountpoint='/srv' "
						    "device='/dev/sdb'/><script name='s' file='/s'/></service>" TAIL,
		NULL);

	w_time(w, 60000);
	answer(w, 1, "z");
	answer_all(w, NULL);
	assert_null(strstr(w->preflight[2].input, "z\t/srv"));
	assert_non_null(strstr(outlook(w, 3)->findings[0]->why, "the disk on /srv is full"));
	w_log_reset(w);
	assert_int_equal(move(w, "relocate", DB, 2), RG_ERELO);
	assert_int_equal(move(w, "relocate", DB, 0), RG_ERELO);
	assert_false(w_logged(w, " stop "));
	w_crash(w, 1);
	w_fenced(w, 1, "fenced");
	w_expect(w, DB, RG_STARTED, 2);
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

static void each_volume_group_is_checked_unless_the_service_provides_its_disks(void **state)
{
	struct world *w = checked(ONE("domain='d'"), NULL);

	w_config(w, HEAD("2") DOMAINS "<service name='db'><lvm name='v' vg_name='data'/><lvm name='w' vg_name='wal'/></service>"
				      "<service name='mail'><mdraid name='r' md_dev='/dev/md0'><lvm name='x' vg_name='spool'/>"
				      "</mdraid></service>" TAIL);
	assert_non_null(strstr(w->preflight[3].input, "g\tdata\tl\n"));
	assert_non_null(strstr(w->preflight[3].input, "g\twal\tl\n"));
	assert_null(strstr(w->preflight[3].input, "g\tspool"));
	answer_all(w, NULL);
	/* Without the array, LVM may open every disk. */
	w_config(w, HEAD("3") DOMAINS "<service name='db'><lvm name='w' vg_name='wal' lv_name='log'/></service>" TAIL);
	check_again(w, NULL);
	assert_non_null(strstr(w->preflight[3].input, "g\twal\tsl\tlog\n"));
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
		cmocka_unit_test(a_start_waits_for_fresh_answers_and_for_a_disk_that_is_mounted_by_hand),
		cmocka_unit_test(a_relocation_stops_nothing_before_fresh_answers),
		cmocka_unit_test(without_an_interval_the_members_still_say_what_is_active),
		cmocka_unit_test(an_added_disk_waits_until_the_node_that_has_it_is_fenced),
		cmocka_unit_test(an_added_disk_is_not_mounted_because_its_holder_shuts_down),
		cmocka_unit_test(a_freeze_or_a_failover_lifts_no_bar_of_an_added_disk),
		cmocka_unit_test(an_added_disk_is_not_mounted_over_the_data_of_its_own_service),
		cmocka_unit_test(a_disk_that_was_swapped_by_hand_is_no_failure_at_the_unfreeze),
		cmocka_unit_test(a_removed_disk_inside_the_mount_point_is_no_excuse),
		cmocka_unit_test(a_failed_failback_returns_to_the_second_best_node),
		cmocka_unit_test(a_disk_that_was_added_during_a_freeze_keeps_a_later_bar),
		cmocka_unit_test(a_disk_of_a_refused_update_does_not_follow_the_shutdown_of_its_holder),
		cmocka_unit_test(a_service_that_took_over_a_mount_follows_the_shutdown_of_its_node),
		cmocka_unit_test(a_failover_knows_of_a_mount_from_the_kernels_event),
		cmocka_unit_test(a_failover_waits_for_a_disk_that_is_mounted_in_the_wrong_place),
		cmocka_unit_test(a_member_outside_of_the_domain_is_told_which_names_may_be_its_own),
		cmocka_unit_test(a_working_service_is_not_stopped_for_a_node_that_would_fail),
		cmocka_unit_test(a_full_disk_keeps_a_service_in_place_until_its_node_fails),
		cmocka_unit_test(a_failed_start_counts_until_one_succeeds_there),
		cmocka_unit_test(a_service_that_is_down_is_tried_again_when_the_answer_changes),
		cmocka_unit_test(a_new_service_ends_no_server_that_has_data_below_its_mount_point),
		cmocka_unit_test(a_new_service_names_a_disk_that_is_mounted_in_the_wrong_place),
		cmocka_unit_test(each_volume_group_is_checked_unless_the_service_provides_its_disks),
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
		cmocka_unit_test(beside_the_last_release_the_answers_are_advice),
		cmocka_unit_test(a_failback_window_stops_nothing_before_the_members_have_checked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
