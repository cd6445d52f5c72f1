/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two cores of pulse in virtual time, story by story. hasim_pair runs random histories. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "sim_pair.h"

static void begin(struct sim_pair *w, unsigned seed, unsigned flags)
{
	sim_pair_init(w, seed, flags);
	sim_pair_start(w, 1);
	sim_pair_start(w, 0);
	assert_int_equal(sim_pair_pass(w, 900), 0);
	assert_true(w->r[0].serving && !w->r[1].starts);
}

static void end(struct sim_pair *w)
{
	sim_pair_done(w);
	if (w->broken_promise)
		fail_msg("%s", w->broken_promise);
}

static bool status_has(const struct sim_pair *w, unsigned n, const char *text)
{
	struct clu_buf status = CLU_BUF_INIT;
	bool has;

	sim_pair_status(w, n, &status);
	has = strstr(clu_buf_text(&status), text) != NULL;
	clu_buf_free(&status);
	return has;
}

static void finds(struct sim_pair *w, unsigned n, struct pulse_reach reach)
{
	struct pulse_findings found = { .reach = reach };
	struct clu_device said = { .what = PULSE_DEVICE_FINDINGS, .data = &found };

	sim_pair_feed(w, n, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = said });
	sim_pair_pass(w, 20000);
}

#define assert_serves(w, n) assert_true((w).r[n].serving && !(w).r[!(n)].serving)

static void test_crash_return_and_orderly_end(void **state)
{
	struct sim_pair w;

	begin(&w, 1, SIM_PAIR_KEY);
	sim_pair_kill(&w, 0, true);
	sim_pair_pass(&w, SIM_PAIR_DEADTIME_MS - SIM_PAIR_KEEPALIVE_MS - 50);
	assert_int_equal(w.r[1].starts, 0);
	sim_pair_pass(&w, SIM_PAIR_KEEPALIVE_MS + 250);
	assert_serves(w, 1);
	sim_pair_start(&w, 0);
	assert_int_equal(sim_pair_pass(&w, 10000), 0);
	assert_serves(w, 1);
	sim_pair_feed(&w, 1, (struct clu_event){ .type = CLU_EV_SHUTDOWN });
	assert_int_equal(sim_pair_pass(&w, SIM_PAIR_DEADTIME_MS / 2), 0);
	assert_serves(w, 0);
	assert_null(w.r[1].core);
	end(&w);
}

static void test_failback_and_a_primary_that_cannot_start(void **state)
{
	struct sim_pair w;

	begin(&w, 2, SIM_PAIR_FAILBACK);
	sim_pair_kill(&w, 0, true);
	sim_pair_pass(&w, 2000);
	sim_pair_start(&w, 0);
	assert_int_equal(sim_pair_pass(&w, 3000), 0);
	assert_serves(w, 0);
	w.r[0].serving = false;
	w.r[0].broken = true;
	assert_int_equal(sim_pair_pass(&w, 60000), 0);
	assert_serves(w, 1);
	assert_int_equal(w.r[1].starts, 2);
	end(&w);
}

static void test_busy_lvsd_is_replaced_only_after_three_checks(void **state)
{
	struct sim_pair w;

	begin(&w, 7, 0);
	for (unsigned late = 2; late <= 3; late++) {
		w.r[0].late_checks = late;
		sim_pair_pass(&w, 10000);
		assert_int_equal(w.r[0].starts, late - 1);
	}
	end(&w);
}

static void test_restarted_pulse_adopts_a_busy_service(void **state)
{
	struct sim_pair w;

	begin(&w, 13, SIM_PAIR_FOS);
	for (unsigned late = 2; late <= 3; late++) {
		sim_pair_kill(&w, 0, false);
		w.r[0].late_checks = late;
		sim_pair_start(&w, 0);
		assert_int_equal(sim_pair_pass(&w, 10000), 0);
		assert_int_equal(w.r[0].starts + w.r[1].starts, late - 1);
	}
	end(&w);
}

static void test_router_without_partner_is_repaired_unless_its_link_is_lost(void **state)
{
	struct pulse_findings found = { .no_link = "eth0" };
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = PULSE_DEVICE_FINDINGS, .data = &found } };
	struct sim_pair w;

	begin(&w, 8, 0);
	sim_pair_kill(&w, 1, true);
	w.r[0].fault = "the check fails";
	sim_pair_feed(&w, 0, ev);
	sim_pair_pass(&w, 20000);
	assert_int_equal(w.r[0].starts, 1);
	found.no_link[0] = '\0';
	sim_pair_feed(&w, 0, ev);
	sim_pair_pass(&w, 10000);
	assert_int_equal(w.r[0].starts, 2);
	assert_serves(w, 0);
	end(&w);
}

static void test_links(void **state)
{
	struct sim_pair w;

	begin(&w, 3, 0);
	w.cut[1] = true;
	sim_pair_links(&w, 0, PULSE_DEGRADED);
	sim_pair_pass(&w, 200);
	sim_pair_links(&w, 1, PULSE_DEGRADED);
	sim_pair_pass(&w, 3000);
	assert_int_equal(w.r[0].starts + w.r[1].starts, 1);
	sim_pair_links(&w, 1, PULSE_HEALTHY);
	assert_int_equal(sim_pair_pass(&w, 1000), 0);
	assert_serves(w, 1);
	sim_pair_links(&w, 1, PULSE_UNABLE);
	assert_int_equal(sim_pair_pass(&w, 500), 0);
	assert_serves(w, 0);
	end(&w);
}

static void test_split_heals_and_a_restart_of_pulse_stops_nothing(void **state)
{
	struct sim_pair w;

	begin(&w, 4, SIM_PAIR_KEY);
	sim_pair_kill(&w, 0, false);
	sim_pair_start(&w, 0);
	sim_pair_pass(&w, 3000);
	assert_int_equal(w.r[0].starts + w.r[1].starts, 1);
	w.cut[0] = w.cut[1] = true;
	assert_true(sim_pair_pass(&w, 3000) > 0);
	w.r[0].announcements = 0;
	w.cut[1] = false;
	sim_pair_pass(&w, 1000);
	assert_serves(w, 0);
	assert_true(w.r[0].announcements > 0);
	end(&w);
}

static void test_replayed_heartbeats_keep_no_dead_router_alive(void **state)
{
	struct sim_packet earlier, later;
	struct sim_pair w;

	begin(&w, 5, SIM_PAIR_KEY);
	earlier = w.r[0].last_sent;
	sim_pair_kill(&w, 0, false);
	sim_pair_start(&w, 0);
	sim_pair_pass(&w, 2000);
	later = w.r[0].last_sent;
	sim_pair_kill(&w, 0, true);
	for (unsigned i = 0; i < 15; i++) {
		sim_pair_deliver(&w, i % 2 ? earlier : later);
		sim_pair_pass(&w, 100);
	}
	assert_serves(w, 1);
	end(&w);
}

static void test_heartbeats_from_before_a_lost_link_stop_nothing(void **state)
{
	struct sim_packet queued;
	struct sim_pair w;

	begin(&w, 6, 0);
	w.cut[0] = w.cut[1] = true;
	sim_pair_pass(&w, SIM_PAIR_KEEPALIVE_MS + 50);
	queued = w.r[0].last_sent;
	sim_pair_links(&w, 0, PULSE_UNABLE);
	sim_pair_pass(&w, 3000);
	assert_serves(w, 1);
	sim_pair_deliver(&w, queued);
	sim_pair_deliver(&w, w.r[0].last_sent);
	sim_pair_pass(&w, 3000);
	assert_serves(w, 1);
	assert_int_equal(w.r[1].starts, 1);
	end(&w);
}

static void test_partner_that_runs_piranha(void **state)
{
	struct sim_packet running = { .to = 1, .len = 4 };
	struct sim_pair w;

	begin(&w, 6, 0);
	sim_pair_kill(&w, 0, true);
	memcpy(running.bytes, &(uint32_t){ 0xbdaddbda }, 4);
	for (unsigned i = 0; i < 10; i++) {
		sim_pair_deliver(&w, running);
		sim_pair_pass(&w, 500);
	}
	assert_int_equal(w.r[1].starts, 0);
	assert_int_equal(w.r[1].last_sent.len, 4);
	assert_memory_equal(w.r[1].last_sent.bytes, &(uint32_t){ 0xadbddabd }, 4);
	end(&w);
}

static void test_partner_that_runs_piranhas_fos(void **state)
{
	struct sim_packet word = { .to = 0, .len = 4 };
	struct sim_pair w;

	begin(&w, 9, SIM_PAIR_FOS);
	sim_pair_kill(&w, 1, true);
	sim_pair_pass(&w, 100);
	memcpy(word.bytes, &(uint32_t){ 0xdeadbeef }, 4);
	sim_pair_deliver(&w, word);
	sim_pair_pass(&w, 500);
	assert_memory_equal(w.r[0].last_sent.bytes, &(uint32_t){ 0xbeefbabe }, 4);
	memcpy(word.bytes, &(uint32_t){ 0xdeaddada }, 4);
	sim_pair_deliver(&w, word);
	sim_pair_pass(&w, 500);
	assert_false(w.r[0].serving);
	end(&w);
}

static void test_failed_service_of_fos_moves_after_its_stop(void **state)
{
	struct sim_pair w;

	begin(&w, 10, SIM_PAIR_FOS);
	w.r[0].fault = "service web fails its check";
	w.r[0].stuck = true;
	sim_pair_pass(&w, 30000);
	assert_true(status_has(&w, 0, "stop: has failed"));
	assert_true(status_has(&w, 0, "failure: fos --check: service web fails its check"));
	assert_int_equal(w.r[1].starts, 0);
	w.r[0].stuck = false;
	w.r[0].slow_stop_ms = 3 * SIM_PAIR_DEADTIME_MS;
	assert_int_equal(sim_pair_pass(&w, 10000), 0);
	assert_serves(w, 1);
	assert_int_equal(w.r[0].starts, 1);
	assert_false(status_has(&w, 0, "stop: has failed"));
	end(&w);
}

static void test_standby_of_fos_stops_a_stray_service_and_is_not_forced(void **state)
{
	struct sim_pair w;

	begin(&w, 11, SIM_PAIR_FOS);
	w.r[1].serving = true;
	sim_pair_pass(&w, 3000);
	assert_serves(w, 0);
	sim_pair_kill(&w, 1, true);
	w.setup.force_active = true;
	sim_pair_start(&w, 1);
	sim_pair_pass(&w, 3000);
	assert_int_equal(w.r[1].starts, 0);
	end(&w);
}

static void test_files_that_differ(void **state)
{
	struct sim_pair w;

	begin(&w, 12, 0);
	for (unsigned i = 0; i < 3; i++) {
		struct clu_device digest = { .what = PULSE_DEVICE_DIGEST, .id = i ? 7 : 8 };

		sim_pair_feed(&w, i % 2, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = digest });
		sim_pair_pass(&w, 500);
		assert_int_equal(status_has(&w, 0, "lvs.cf: differs") + status_has(&w, 1, "lvs.cf: differs"), i == 1 ? 2 : 0);
	}
	end(&w);
}

static void test_active_cmd_does_not_run_for_a_start_that_fails(void **state)
{
	struct sim_pair w;

	sim_pair_init(&w, 14, 0);
	strcpy(w.setup.pair.commands[LVS_CMD_ACTIVE], "true");
	w.r[1].broken = true;
	sim_pair_start(&w, 1);
	sim_pair_pass(&w, 5000);
	assert_true(w.r[1].starts > 1);
	assert_int_equal(w.r[1].active_cmds, 0);
	w.r[1].broken = false;
	sim_pair_pass(&w, 3000);
	assert_int_equal(w.r[1].active_cmds, 1);
	end(&w);
}

static void test_routers_with_different_servers_are_compared(void **state)
{
	struct sim_pair w;

	begin(&w, 18, 0);
	finds(&w, 0, (struct pulse_reach){ .plan = 1, .servers = 2 });
	finds(&w, 1, (struct pulse_reach){ .plan = 3, .servers = 3 });
	finds(&w, 0, (struct pulse_reach){ .plan = 1 | PULSE_PLAN_NO_SERVERS });
	assert_serves(w, 0);
	finds(&w, 0, (struct pulse_reach){ .plan = 1 });
	assert_serves(w, 1);
	finds(&w, 1, (struct pulse_reach){ .plan = 3, .servers = 3, .lost_networks = 1 });
	assert_serves(w, 0);
	end(&w);
}

static void test_partner_whose_start_has_failed_is_tried_again_only_in_need(void **state)
{
	struct sim_pair w;

	begin(&w, 19, 0);
	w.r[1].broken = true;
	finds(&w, 1, (struct pulse_reach){ .plan = 1, .servers = 2 });
	finds(&w, 0, (struct pulse_reach){ .plan = 1, .servers = 2, .failed_tracks = 1 });
	assert_int_equal(w.r[1].starts, 1);
	assert_true(status_has(&w, 1, "partner: active, degraded"));
	w.r[1].broken = false;
	finds(&w, 0, (struct pulse_reach){ .plan = 1 });
	assert_serves(w, 1);
	end(&w);
}

static void test_short_failure_of_fitness_program_moves_nothing(void **state)
{
	struct pulse_findings found = { .program_fails = true, .reach = { .plan = 1, .failed_tracks = 1 } };
	struct clu_device said = { .what = PULSE_DEVICE_FINDINGS, .data = &found };
	struct sim_pair w;

	begin(&w, 19, 0);
	finds(&w, 1, (struct pulse_reach){ .plan = 1 });
	sim_pair_feed(&w, 0, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = said });
	sim_pair_pass(&w, SIM_PAIR_DEADTIME_MS * 2 / 5);
	finds(&w, 0, (struct pulse_reach){ .plan = 1 });
	assert_int_equal(w.r[1].starts, 0);
	end(&w);
}

static void test_fault_of_both_routers_moves_nothing(void **state)
{
	struct sim_pair w;

	begin(&w, 15, SIM_PAIR_NETWORK);
	for (unsigned i = 0; i < 4; i++) {
		w.r[0].ports[i % 2] = w.r[1].ports[i % 2] = i < 2 ? SIM_PORT_DEAD : SIM_PORT_UNPLUGGED;
		sim_pair_pass(&w, 5000);
		w.r[0].ports[i % 2] = w.r[1].ports[i % 2] = SIM_PORT_WORKS;
		sim_pair_pass(&w, 2000);
		assert_true(sim_pair_served(&w));
		assert_int_equal(w.r[0].starts + w.r[1].starts, 1);
	}
	end(&w);
}

static void test_isolated_router_keeps_its_inside_clients_until_the_partner_can_serve(void **state)
{
	struct sim_pair w;

	for (unsigned i = 0; i < 4; i++) {
		begin(&w, 20, SIM_PAIR_NETWORK | SIM_PAIR_INSIDE_CLIENTS);
		w.cut[1] = true;
		if (i % 2)
			sim_pair_kill(&w, 1, true);
		w.r[0].ports[0] = w.r[1].ports[0] = i < 2 ? SIM_PORT_DEAD : SIM_PORT_UNPLUGGED;
		sim_pair_pass(&w, 20000);
		assert_serves(w, 0);
		assert_int_equal(w.r[0].starts + w.r[1].starts, 1);
		w.r[1].ports[0] = SIM_PORT_WORKS;
		sim_pair_start(&w, 1);
		assert_int_equal(sim_pair_pass(&w, 2 * SIM_PAIR_DEADTIME_MS), 0);
		assert_serves(w, 1);
		end(&w);
	}
}

static void test_track_changes_its_verdict_by_fall_and_rise(void **state)
{
	static const char results[] = "+--+---+-++", verdicts[] = "++++++----+";
	const struct clu_track_spec specs[] = {
		{ "uplink", "", "eth1", 1, 1, 2, 1, false, false },
		{ "proxy", "true", "", 1, 1, 3, 2, false, false },
	};
	struct clu_tracks all = { .n = 0 };

	for (unsigned i = 0; results[i]; i++) {
		clu_tracks_configure(&all, specs + i % 2, 2 - i % 2);
		(void)clu_track_ended(&all.at[all.n - 1],
			&(struct clu_child_end){ .exit_code = results[i] == '-', .tail = "" }, i);
		assert_int_equal(all.at[all.n - 1].fails, verdicts[i] == '-');
	}
	assert_false(clu_tracks_known(&all));
	assert_true(clu_track_link(&all.at[0], false, 0));
	assert_true(clu_track_link(&all.at[0], true, 1));
	assert_false(clu_track_link(&all.at[0], false, 2));
	assert_false(clu_track_link(&all.at[0], false, 1001));
	assert_true(clu_track_link(&all.at[0], false, 1002));
}

static void test_router_starts_and_fails_back_only_with_a_verdict_of_its_tracks(void **state)
{
	struct sim_pair w;

	sim_pair_init(&w, 16, SIM_PAIR_NETWORK | SIM_PAIR_FAILBACK);
	w.setup.pair.failback_delay_ms = 20000;
	w.r[0].tracks.n = 1;
	sim_pair_start(&w, 0);
	sim_pair_start(&w, 1);
	sim_pair_pass(&w, 3000);
	w.r[0].tracks.at[0] = (struct clu_track){ .known = true, .fails = true };
	sim_pair_pass(&w, 3000);
	w.r[0].tracks.at[0] = (struct clu_track){ .known = false };
	sim_pair_pass(&w, 30000);
	w.r[0].tracks.at[0].known = true;
	sim_pair_pass(&w, 19000);
	assert_serves(w, 1);
	assert_int_equal(w.r[0].starts, 0);
	sim_pair_pass(&w, 3000);
	assert_serves(w, 0);
	end(&w);
}

static void test_last_router_stops_only_for_a_required_track(void **state)
{
	struct sim_pair w;

	begin(&w, 16, SIM_PAIR_NETWORK);
	sim_pair_kill(&w, 1, true);
	w.r[0].tracks = (struct clu_tracks){ .at[0] = { .known = true, .fails = true }, .n = 1 };
	sim_pair_pass(&w, 3000);
	assert_serves(w, 0);
	w.r[0].tracks.at[0].spec.required = true;
	sim_pair_pass(&w, 3000);
	assert_false(w.r[0].serving);
	w.r[0].tracks.at[0].fails = false;
	sim_pair_pass(&w, 3000);
	assert_serves(w, 0);
	end(&w);
}

static void test_of_two_active_routers_the_one_that_was_cut_off_stops(void **state)
{
	struct sim_pair w;
	struct pulse_findings found = { .reach = { .plan = 1 } };
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { .what = PULSE_DEVICE_FINDINGS, .data = &found } };

	begin(&w, 17, 0);
	sim_pair_feed(&w, 1, ev);
	w.cut[0] = w.cut[1] = true;
	found.reach.lost_networks = 1;
	sim_pair_feed(&w, 0, ev);
	assert_true(sim_pair_pass(&w, 3000) > 0);
	found.reach.lost_networks = 0;
	sim_pair_feed(&w, 0, ev);
	w.cut[0] = w.cut[1] = false;
	sim_pair_pass(&w, 3000);
	assert_serves(w, 1);
	assert_int_equal(w.r[1].starts, 1);
	end(&w);
}

static struct pulse_findings after_rounds(struct pulse_survey *s, unsigned rounds)
{
	while (--rounds)
		(void)pulse_survey_round(s, "");
	return pulse_survey_round(s, "");
}

static void test_silence_isolates_only_where_another_host_than_the_partner_should_answer(void **state)
{
	static const uint8_t macs[2][PULSE_MAC_LEN] = { { 2 }, { 4 } };
	const struct lvs_addr partner = { AF_INET, { 10, 0, 0, 2 } }, other = { AF_INET, { 10, 0, 0, 3 } };
	struct lvs_virtual web = { .active = true, .vip.dev = "eth0" };
	struct lvs_conf conf = { .pair.deadtime_ms = 8000, .virtuals = &web, .n_virtuals = 1 };
	struct pulse_survey s;

	for (unsigned is_stranger = 0; is_stranger < 2; is_stranger++) {
		pulse_survey_init(&s, &conf, "eth0", &partner);
		pulse_survey_add(&s, 0, PULSE_HOST_NEIGHBOUR, &other);
		pulse_survey_answered(&s, 0, &partner, macs[0]);
		pulse_survey_answered(&s, 0, &other, macs[is_stranger]);
		assert_false(after_rounds(&s, 3).isolated);
		assert_int_equal(after_rounds(&s, 1).isolated, is_stranger);
		assert_false(after_rounds(&s, 60).isolated);
	}
	pulse_survey_add(&s, 0, PULSE_HOST_GATEWAY, &other);
	assert_true(after_rounds(&s, 1000).isolated);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_crash_return_and_orderly_end),
		cmocka_unit_test(test_failback_and_a_primary_that_cannot_start),
		cmocka_unit_test(test_busy_lvsd_is_replaced_only_after_three_checks),
		cmocka_unit_test(test_restarted_pulse_adopts_a_busy_service),
		cmocka_unit_test(test_router_without_partner_is_repaired_unless_its_link_is_lost),
		cmocka_unit_test(test_links),
		cmocka_unit_test(test_split_heals_and_a_restart_of_pulse_stops_nothing),
		cmocka_unit_test(test_replayed_heartbeats_keep_no_dead_router_alive),
		cmocka_unit_test(test_heartbeats_from_before_a_lost_link_stop_nothing),
		cmocka_unit_test(test_partner_that_runs_piranha),
		cmocka_unit_test(test_partner_that_runs_piranhas_fos),
		cmocka_unit_test(test_failed_service_of_fos_moves_after_its_stop),
		cmocka_unit_test(test_standby_of_fos_stops_a_stray_service_and_is_not_forced),
		cmocka_unit_test(test_files_that_differ),
		cmocka_unit_test(test_active_cmd_does_not_run_for_a_start_that_fails),
		cmocka_unit_test(test_routers_with_different_servers_are_compared),
		cmocka_unit_test(test_partner_whose_start_has_failed_is_tried_again_only_in_need),
		cmocka_unit_test(test_short_failure_of_fitness_program_moves_nothing),
		cmocka_unit_test(test_fault_of_both_routers_moves_nothing),
		cmocka_unit_test(test_isolated_router_keeps_its_inside_clients_until_the_partner_can_serve),
		cmocka_unit_test(test_track_changes_its_verdict_by_fall_and_rise),
		cmocka_unit_test(test_router_starts_and_fails_back_only_with_a_verdict_of_its_tracks),
		cmocka_unit_test(test_last_router_stops_only_for_a_required_track),
		cmocka_unit_test(test_of_two_active_routers_the_one_that_was_cut_off_stops),
		cmocka_unit_test(test_silence_isolates_only_where_another_host_than_the_partner_should_answer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
