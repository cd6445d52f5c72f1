/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two cores of pulse in virtual time, over links that lose, delay and reorder. SEED=N runs one history. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "clu_out.h"
#include "pulse_core.h"

#define TICK_MS 10
#define KEEPALIVE_MS 200
#define DEADTIME_MS 1000
#define MAX_PACKETS 256

struct packet {
	uint64_t at_ms; /* 0 = free */
	unsigned to, channel;
	char bytes[64];
	size_t len;
};

struct router {
	struct pulse *core; /* NULL: pulse does not run */
	bool serving, broken;
	unsigned late_checks; /* so many checks fail although lvsd serves */
	const char *fault; /* what checks say until the next start */
	uint64_t child, child_ends_ms;
	char job[16];
	unsigned starts, announcements;
	struct packet last_sent;
};

struct world {
	struct router r[2]; /* primary, backup */
	struct pulse_setup setup;
	struct packet wire[MAX_PACKETS];
	unsigned seed, loss_percent;
	bool cut[PULSE_CHANNELS];
	uint64_t now, incarnations;
};

static unsigned chance(struct world *w, unsigned n)
{
	return (unsigned)rand_r(&w->seed) % n;
}

static void transmit(struct world *w, unsigned from, const struct clu_action *a)
{
	struct packet p = { .to = !from, .len = a->u.device.len };

	memcpy(p.bytes, a->u.device.data, p.len);
	w->r[from].last_sent = p;
	for (unsigned i = 0; p.channel < PULSE_CHANNELS; p.channel++) {
		if (w->cut[p.channel] || chance(w, 100) < w->loss_percent)
			continue;
		while (w->wire[i].at_ms)
			assert_true(++i < MAX_PACKETS);
		p.at_ms = w->now + 1 + chance(w, 40);
		w->wire[i] = p;
	}
}

static void feed(struct world *w, unsigned n, struct clu_event ev)
{
	struct router *r = &w->r[n];
	struct clu_out *out = clu_out_new();

	ev.now_ms = w->now;
	if (r->core)
		assert_int_equal(pulse_ops.step(r->core, &ev, out), 0);
	for (unsigned i = 0; i < clu_out_count(out); i++) {
		const struct clu_action *a = clu_out_get(out, i);

		if (a->type == CLU_ACT_DEVICE) {
			transmit(w, n, a);
		} else if (a->type == CLU_ACT_RUN) {
			assert_int_equal(r->child, 0);
			r->child = a->u.run.id;
			r->child_ends_ms = w->now + 10 + chance(w, 100);
			strncpy(r->job, a->u.run.argv[1], sizeof(r->job) - 1);
		} else if (a->type == CLU_ACT_EXIT) {
			assert_false(r->serving);
			free(r->core);
			r->core = NULL;
		}
	}
	clu_out_free(out);
}

static void end_child(struct world *w, unsigned n)
{
	struct router *r = &w->r[n];
	struct clu_child_end e = { .id = r->child, .tail = "" };

	if (!strcmp(r->job, "--ensure")) {
		r->serving = !r->broken;
		r->starts++;
		r->fault = NULL;
		e.exit_code = r->broken;
	}
	if (!strcmp(r->job, "--check") && !r->serving)
		e.exit_code = 3;
	if (!strcmp(r->job, "--check") && r->late_checks) {
		r->late_checks--;
		e.exit_code = 1;
	}
	if (!strcmp(r->job, "--check") && r->fault) {
		e.tail = r->fault;
		e.exit_code = 1;
	}
	r->serving &= strcmp(r->job, "--stop") != 0;
	r->announcements += !strcmp(r->job, "--announce");
	r->child = 0;
	feed(w, n, (struct clu_event){ .type = CLU_EV_CHILD, .u.child = e });
}

static void deliver(struct world *w, struct packet p)
{
	struct clu_device d = { PULSE_DEVICE_HEARTBEAT, p.channel, 0, p.bytes, p.len };

	feed(w, p.to, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = d });
}

/* Returns for how long both served. */
static unsigned pass(struct world *w, unsigned ms)
{
	unsigned both = 0;

	for (uint64_t end = w->now + ms; w->now < end; w->now += TICK_MS) {
		for (unsigned i = 0; i < MAX_PACKETS; i++) {
			struct packet p = w->wire[i];

			if (p.at_ms && p.at_ms <= w->now) {
				w->wire[i].at_ms = 0;
				deliver(w, p);
			}
		}
		for (unsigned n = 0; n < 2; n++) {
			if (w->r[n].child && w->r[n].child_ends_ms <= w->now)
				end_child(w, n);
			if (w->r[n].core && pulse_ops.deadline(w->r[n].core) <= w->now)
				feed(w, n, (struct clu_event){ .type = CLU_EV_TIMER });
		}
		both += w->r[0].serving && w->r[1].serving ? TICK_MS : 0;
	}
	return both;
}

static void start(struct world *w, unsigned n)
{
	if (w->r[n].core)
		return;
	w->setup.primary = n == 0;
	w->r[n].core = pulse_new(&w->setup);
	feed(w, n, (struct clu_event){ .type = CLU_EV_START, .u.start.incarnation = ++w->incarnations });
}

static void kill_pulse(struct world *w, unsigned n, bool with_its_machine)
{
	free(w->r[n].core);
	w->r[n].core = NULL;
	w->r[n].child = 0;
	w->r[n].serving &= !with_its_machine;
}

static void links(struct world *w, unsigned n, enum pulse_health health)
{
	feed(w, n, (struct clu_event){ .type = CLU_EV_DEVICE, .u.device = { .what = PULSE_DEVICE_LINKS, .result = health } });
}

static void begin(struct world *w, unsigned seed, bool failback, bool authenticated)
{
	*w = (struct world){ .seed = seed, .now = 1000, .setup = { .lvsd = "lvsd", .file = "lvs.cf", .director = "auto" } };
	w->setup.authenticated = authenticated;
	w->setup.pair = (struct lvs_pair){ .keepalive_ms = KEEPALIVE_MS, .deadtime_ms = DEADTIME_MS, .failback = failback };
	start(w, 1);
	start(w, 0);
	assert_int_equal(pass(w, 900), 0);
	assert_true(w->r[0].serving && !w->r[1].starts);
}

static void end(struct world *w)
{
	kill_pulse(w, 0, true);
	kill_pulse(w, 1, true);
}

#define assert_serves(w, n) assert_true((w).r[n].serving && !(w).r[!(n)].serving)

static void test_crash_return_and_orderly_end(void **state)
{
	struct world w;

	begin(&w, 1, false, true);
	kill_pulse(&w, 0, true);
	pass(&w, DEADTIME_MS - KEEPALIVE_MS - 50);
	assert_int_equal(w.r[1].starts, 0);
	pass(&w, KEEPALIVE_MS + 250);
	assert_serves(w, 1);
	start(&w, 0);
	assert_int_equal(pass(&w, 10000), 0);
	assert_serves(w, 1);
	feed(&w, 1, (struct clu_event){ .type = CLU_EV_SHUTDOWN });
	assert_int_equal(pass(&w, DEADTIME_MS / 2), 0);
	assert_serves(w, 0);
	assert_null(w.r[1].core);
	end(&w);
}

static void test_failback_and_a_primary_that_cannot_start(void **state)
{
	struct world w;

	begin(&w, 2, true, false);
	kill_pulse(&w, 0, true);
	pass(&w, 2000);
	start(&w, 0);
	assert_int_equal(pass(&w, 3000), 0);
	assert_serves(w, 0);
	w.r[0].serving = false;
	w.r[0].broken = true;
	assert_int_equal(pass(&w, 60000), 0);
	assert_serves(w, 1);
	assert_int_equal(w.r[1].starts, 2);
	end(&w);
}

static void test_busy_lvsd_is_replaced_only_after_three_checks(void **state)
{
	struct world w;

	begin(&w, 7, false, false);
	for (unsigned late = 2; late <= 3; late++) {
		w.r[0].late_checks = late;
		pass(&w, 10000);
		assert_int_equal(w.r[0].starts, late - 1);
	}
	end(&w);
}

static void test_router_without_partner_is_repaired_unless_its_link_is_lost(void **state)
{
	struct world w;

	begin(&w, 8, false, false);
	kill_pulse(&w, 1, true);
	w.r[0].fault = "lvsd: \"lvs\" runs, but: device eth0 of address 192.0.2.10/24 has no link";
	pass(&w, 20000);
	assert_int_equal(w.r[0].starts, 1);
	w.r[0].fault = "lvsd: \"lvs\" runs, but: 192.0.2.10/24: is on no device of this machine";
	pass(&w, 10000);
	assert_int_equal(w.r[0].starts, 2);
	assert_serves(w, 0);
	end(&w);
}

static void test_links(void **state)
{
	struct world w;

	begin(&w, 3, false, false);
	w.cut[1] = true;
	links(&w, 0, PULSE_DEGRADED);
	pass(&w, 200);
	links(&w, 1, PULSE_DEGRADED);
	pass(&w, 3000);
	assert_int_equal(w.r[0].starts + w.r[1].starts, 1);
	links(&w, 1, PULSE_HEALTHY);
	assert_int_equal(pass(&w, 1000), 0);
	assert_serves(w, 1);
	links(&w, 1, PULSE_UNABLE);
	assert_int_equal(pass(&w, 500), 0);
	assert_serves(w, 0);
	end(&w);
}

static void test_split_heals_and_a_restart_of_pulse_stops_nothing(void **state)
{
	struct world w;

	begin(&w, 4, false, true);
	kill_pulse(&w, 0, false);
	start(&w, 0);
	pass(&w, 3000);
	assert_int_equal(w.r[0].starts + w.r[1].starts, 1);
	w.cut[0] = w.cut[1] = true;
	assert_true(pass(&w, 3000) > 0);
	w.r[0].announcements = 0;
	w.cut[1] = false;
	pass(&w, 1000);
	assert_serves(w, 0);
	assert_true(w.r[0].announcements > 0);
	end(&w);
}

static void test_replayed_heartbeats_keep_no_dead_router_alive(void **state)
{
	struct packet earlier, later;
	struct world w;

	begin(&w, 5, false, true);
	earlier = w.r[0].last_sent;
	kill_pulse(&w, 0, false);
	start(&w, 0);
	pass(&w, 2000);
	later = w.r[0].last_sent;
	kill_pulse(&w, 0, true);
	for (unsigned i = 0; i < 15; i++) {
		deliver(&w, i % 2 ? earlier : later);
		pass(&w, 100);
	}
	assert_serves(w, 1);
	end(&w);
}

static void test_partner_that_runs_piranha(void **state)
{
	struct packet running = { .to = 1, .len = 4 };
	struct world w;

	begin(&w, 6, false, false);
	kill_pulse(&w, 0, true);
	memcpy(running.bytes, &(uint32_t){ 0xbdaddbda }, 4);
	for (unsigned i = 0; i < 10; i++) {
		deliver(&w, running);
		pass(&w, 500);
	}
	assert_int_equal(w.r[1].starts, 0);
	assert_int_equal(w.r[1].last_sent.len, 4);
	assert_memory_equal(w.r[1].last_sent.bytes, &(uint32_t){ 0xadbddabd }, 4);
	end(&w);
}

static void fault(struct world *w, unsigned n)
{
	unsigned which = chance(w, 9);

	if (which == 0)
		kill_pulse(w, n, chance(w, 2));
	else if (which == 1)
		feed(w, n, (struct clu_event){ .type = CLU_EV_SHUTDOWN });
	else if (which == 2)
		w->cut[n] = !w->cut[n];
	else if (which == 3)
		links(w, n, chance(w, PULSE_NHEALTHS));
	else if (which == 4)
		w->loss_percent = chance(w, 90);
	else if (which == 5)
		w->r[n].broken = !w->r[n].broken;
	else if (which == 6)
		w->r[n].serving = false;
	else
		start(w, n);
}

/* When the faults end, exactly one router serves, and it stays the same one over links that go on losing a little. */
static void test_random_faults(void **state)
{
	unsigned first = getenv("SEED") ? (unsigned)atoi(getenv("SEED")) : 1;

	for (unsigned seed = first; seed < first + (getenv("SEED") ? 1 : 200); seed++) {
		struct world w;
		unsigned starts;

		begin(&w, seed, seed & 1, seed & 2);
		for (unsigned i = 0; i < 20; i++) {
			fault(&w, chance(&w, 2));
			pass(&w, chance(&w, 1500));
		}
		w.loss_percent = 10;
		pass(&w, 500);
		for (unsigned n = 0; n < 2; n++) {
			w.cut[n] = w.r[n].broken = false;
			start(&w, n);
			links(&w, n, PULSE_HEALTHY);
		}
		pass(&w, 6000);
		starts = w.r[0].starts + w.r[1].starts;
		if (pass(&w, 5000) || w.r[0].serving == w.r[1].serving || w.r[0].starts + w.r[1].starts != starts)
			fail_msg("SEED=%u", seed);
		end(&w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_crash_return_and_orderly_end),
		cmocka_unit_test(test_failback_and_a_primary_that_cannot_start),
		cmocka_unit_test(test_busy_lvsd_is_replaced_only_after_three_checks),
		cmocka_unit_test(test_router_without_partner_is_repaired_unless_its_link_is_lost),
		cmocka_unit_test(test_links),
		cmocka_unit_test(test_split_heals_and_a_restart_of_pulse_stops_nothing),
		cmocka_unit_test(test_replayed_heartbeats_keep_no_dead_router_alive),
		cmocka_unit_test(test_partner_that_runs_piranha),
		cmocka_unit_test(test_random_faults),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
