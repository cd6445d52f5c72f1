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
	struct sim_pair w;

	begin(&w, 8, 0);
	sim_pair_kill(&w, 1, true);
	w.r[0].fault = "lvsd: \"lvs\" runs, but: device eth0 of address 192.0.2.10/24 has no link";
	sim_pair_pass(&w, 20000);
	assert_int_equal(w.r[0].starts, 1);
	w.r[0].fault = "lvsd: \"lvs\" runs, but: 192.0.2.10/24: is on no device of this machine";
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
		cmocka_unit_test(test_partner_that_runs_piranha),
		cmocka_unit_test(test_partner_that_runs_piranhas_fos),
		cmocka_unit_test(test_failed_service_of_fos_moves_after_its_stop),
		cmocka_unit_test(test_standby_of_fos_stops_a_stray_service_and_is_not_forced),
		cmocka_unit_test(test_files_that_differ),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
