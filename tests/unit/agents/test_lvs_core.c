/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_core.h"
#include "lvs_parse.h"

/* A world around one core: a clock, what was asked for, and a director that does as it is told. */
struct world {
	struct lvs_core *core;
	struct clu_out *notes;
	struct lvs_actions actions;
	uint64_t now;
	int refuse;		/* the director fails with this */
	unsigned applied;
};

#define TWO(a, b, more) \
	"network = nat\nvirtual web {\n active = 1\n address = 10.0.0.10 eth0:1\n port = 80\n scheduler = wrr\n" \
	" timeout = 10\n reentry = 30\n" more "\n" \
	" server a {\n address = 10.1.0.1\n active = 1\n weight = " a "\n }\n" \
	" server b {\n address = 10.1.0.2\n active = 1\n weight = " b "\n }\n}\n"

static struct lvs_conf *conf_of(const char *text)
{
	struct clu_buf errs = CLU_BUF_INIT, warns = CLU_BUF_INIT;
	struct lvs_conf *c = NULL;

	if (lvs_conf_parse("lvs.cf", text, strlen(text), false, &c, &errs, &warns) ||
		lvs_conf_check("lvs.cf", c, &errs, &warns))
		fail_msg("%s", clu_buf_text(&errs));
	clu_buf_free(&errs);
	clu_buf_free(&warns);
	return c;
}

static void step(struct world *w, struct lvs_event ev)
{
	unsigned from = w->actions.n;

	ev.now_ms = w->now;
	ev.wall_ms = w->now + 1000000;
	assert_int_equal(lvs_core_step(w->core, &ev, &w->actions, w->notes), 0);
	for (unsigned i = from; i < w->actions.n; i++) {
		if (w->actions.list[i].type == LVS_ACT_APPLY) {
			w->applied++;
			step(w, (struct lvs_event){ .type = LVS_EV_APPLIED,
				.u.applied = { w->refuse, "the kernel says no" } });
		}
	}
}

static void configure(struct world *w, const char *text)
{
	step(w, (struct lvs_event){ .type = LVS_EV_CONFIG, .u.conf = conf_of(text) });
}

/* Ends the newest check of this server that was started, if one was. */
static void check_ends(struct world *w, const char *rip, bool ok)
{
	struct lvs_addr a;

	assert_int_equal(lvs_addr_parse(rip, &a), 0);
	for (unsigned i = w->actions.n; i-- > 0; ) {
		struct lvs_action *x = &w->actions.list[i];

		if (x->type != LVS_ACT_CHECK || lvs_addr_cmp(&x->addr, &a))
			continue;
		step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { x->id, ok, ok ? "fine" : "refused" } });
		return;
	}
	fail_msg("no check of %s was started", rip);
}

/* Lets the interval pass and the due checks begin. */
static void next_round(struct world *w)
{
	unsigned before = w->actions.n;

	while (w->actions.n == before) {
		w->now = lvs_core_deadline(w->core);
		assert_true(w->now != UINT64_MAX);
		step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
	}
}

/* Weight in the kernel's table; -1 = not there. */
static int weight(const struct world *w, const char *rip)
{
	const struct lvs_table *t = lvs_core_have(w->core);
	struct lvs_addr a;

	assert_int_equal(lvs_addr_parse(rip, &a), 0);
	for (unsigned i = 0; i < t->n_svcs; i++) {
		for (unsigned k = 0; k < t->svcs[i].n_dests; k++) {
			if (!lvs_addr_cmp(&t->svcs[i].dests[k].addr, &a))
				return (int)t->svcs[i].dests[k].weight;
		}
	}
	return -1;
}

static unsigned count(const struct world *w, enum lvs_action_type type)
{
	unsigned n = 0;

	for (unsigned i = 0; i < w->actions.n; i++)
		n += w->actions.list[i].type == type;
	return n;
}

static int setup(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	w->core = lvs_core_new();
	w->notes = clu_out_new();
	w->now = 1000;
	*state = w;
	return 0;
}

static int teardown(void **state)
{
	struct world *w = *state;

	lvs_core_free(w->core);
	clu_out_free(w->notes);
	free(w->actions.list);
	free(w);
	return 0;
}

static void test_table_is_whole_before_the_first_check(void **state)
{
	struct world *w = *state;

	configure(w, TWO("3", "2", ""));
	assert_int_equal(weight(w, "10.1.0.1"), 3);
	assert_int_equal(weight(w, "10.1.0.2"), 2);
	assert_int_equal(w->actions.list[0].type, LVS_ACT_APPLY);
	assert_int_equal(count(w, LVS_ACT_CHECK), 2);
}

static void test_first_good_check_keeps_the_weight(void **state)
{
	struct world *w = *state;
	struct lvs_real_info info;

	configure(w, TWO("64", "1", ""));
	check_ends(w, "10.1.0.1", true);
	assert_true(lvs_core_real(w->core, 0, 0, &info));
	assert_int_equal(info.state, LVS_RS_UP);
	assert_int_equal(weight(w, "10.1.0.1"), 64);
	assert_int_equal(w->applied, 1);
}

static void test_one_failure_takes_out(void **state)
{
	struct world *w = *state;
	struct lvs_real_info info;

	configure(w, TWO("1", "1", ""));
	check_ends(w, "10.1.0.1", true);
	check_ends(w, "10.1.0.2", true);
	next_round(w);
	check_ends(w, "10.1.0.2", false);
	assert_int_equal(weight(w, "10.1.0.2"), -1);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	/* Its connections are dropped, after it left the table, once. */
	assert_int_equal(count(w, LVS_ACT_FORGET), 1);
	assert_int_equal(w->actions.list[w->actions.n - 1].type, LVS_ACT_FORGET);
	assert_int_equal(w->actions.list[w->actions.n - 1].dest.port, 80);
	assert_true(lvs_core_real(w->core, 0, 1, &info));
	assert_string_equal(info.last_why, "refused");
	assert_false(info.in_table);
}

static void test_returns_after_reentry_with_a_ramp(void **state)
{
	struct world *w = *state;

	configure(w, TWO("96", "1", ""));
	check_ends(w, "10.1.0.1", false);
	/* reentry 30 / timeout 10: the third success in a row. */
	for (int i = 0; i < 2; i++) {
		next_round(w);
		check_ends(w, "10.1.0.1", true);
		assert_int_equal(weight(w, "10.1.0.1"), -1);
	}
	next_round(w);
	check_ends(w, "10.1.0.1", true);
	assert_int_equal(weight(w, "10.1.0.1"), 3);
	/* A step at every second success (20 s / 10 s), when the count of successes is even. */
	next_round(w);
	check_ends(w, "10.1.0.1", true);
	assert_int_equal(weight(w, "10.1.0.1"), 6);
	next_round(w);
	check_ends(w, "10.1.0.1", true);
	assert_int_equal(weight(w, "10.1.0.1"), 6);
	for (int i = 0; i < 12; i++) {
		next_round(w);
		check_ends(w, "10.1.0.1", true);
	}
	assert_int_equal(weight(w, "10.1.0.1"), 96);
}

static void test_a_failure_starts_the_count_anew(void **state)
{
	struct world *w = *state;
	static const bool results[] = { true, true, false, true, true };

	configure(w, TWO("1", "1", ""));
	check_ends(w, "10.1.0.1", false);
	for (unsigned i = 0; i < sizeof(results); i++) {
		next_round(w);
		check_ends(w, "10.1.0.1", results[i]);
		assert_int_equal(weight(w, "10.1.0.1"), -1);
	}
	next_round(w);
	check_ends(w, "10.1.0.1", true);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
}

static void test_quiesced_server_stays_with_weight_zero(void **state)
{
	struct world *w = *state;

	configure(w, TWO("4", "1", "quiesce_server = 1"));
	check_ends(w, "10.1.0.1", false);
	assert_int_equal(weight(w, "10.1.0.1"), 0);
	assert_int_equal(count(w, LVS_ACT_FORGET), 0);
}

static void test_sorry_server_only_while_none_serves(void **state)
{
	struct world *w = *state;

	configure(w, TWO("1", "1", "sorry_server = 10.1.0.9"));
	assert_int_equal(weight(w, "10.1.0.9"), -1);
	check_ends(w, "10.1.0.1", false);
	assert_int_equal(weight(w, "10.1.0.9"), -1);
	check_ends(w, "10.1.0.2", false);
	assert_int_equal(weight(w, "10.1.0.9"), 1);
	for (int i = 0; i < 3; i++) {
		next_round(w);
		check_ends(w, "10.1.0.2", true);
	}
	assert_int_equal(weight(w, "10.1.0.2"), 1);
	assert_int_equal(weight(w, "10.1.0.9"), -1);
}

static void test_reload_keeps_states_and_changes_weights(void **state)
{
	struct world *w = *state;
	unsigned checks;

	configure(w, TWO("1", "1", ""));
	check_ends(w, "10.1.0.1", true);
	check_ends(w, "10.1.0.2", false);
	checks = count(w, LVS_ACT_CHECK);
	configure(w, TWO("5", "7", ""));
	assert_int_equal(weight(w, "10.1.0.1"), 5);
	assert_int_equal(weight(w, "10.1.0.2"), -1);
	assert_int_equal(count(w, LVS_ACT_CHECK), checks);
	assert_int_equal(count(w, LVS_ACT_CANCEL), 0);
}

static void test_reload_of_the_same_file_changes_nothing(void **state)
{
	struct world *w = *state;
	unsigned actions;

	configure(w, TWO("1", "1", ""));
	actions = w->actions.n;
	configure(w, TWO("1", "1", ""));
	assert_int_equal(w->actions.n, actions);
	assert_int_equal(w->applied, 1);
	/* The checks that run since before the reload still count. */
	check_ends(w, "10.1.0.1", false);
	assert_int_equal(weight(w, "10.1.0.1"), -1);
}

static void test_new_server_of_a_reload_waits_for_its_first_success(void **state)
{
	struct world *w = *state;
	char text[1024];

	configure(w, TWO("1", "1", ""));
	snprintf(text, sizeof(text), "%s", TWO("1", "1", ""));
	strcpy(strrchr(text, '}'), "server c {\n address = 10.1.0.3\n active = 1\n weight = 2\n }\n}\n");
	configure(w, text);
	assert_int_equal(weight(w, "10.1.0.3"), -1);
	check_ends(w, "10.1.0.3", true);
	assert_int_equal(weight(w, "10.1.0.3"), 1);
}

static void test_changed_check_is_cancelled_and_begun_anew(void **state)
{
	struct world *w = *state;

	configure(w, TWO("1", "1", ""));
	configure(w, TWO("1", "1", "send = \"x\""));
	assert_int_equal(count(w, LVS_ACT_CANCEL), 2);
	assert_int_equal(count(w, LVS_ACT_CHECK), 4);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	/* The end of a cancelled check is no result. */
	step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { 1, false, "late" } });
	assert_int_equal(weight(w, "10.1.0.1"), 1);
}

/* The kernel lists what was applied, with these connections at every destination. */
static void kernel_says(struct world *w, struct lvs_counts counts)
{
	struct lvs_table t;

	assert_int_equal(lvs_table_copy(lvs_core_have(w->core), &t), 0);
	for (unsigned i = 0; i < t.n_svcs; i++) {
		for (unsigned k = 0; k < t.svcs[i].n_dests; k++)
			t.svcs[i].dests[k].counts = counts;
	}
	step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .u.kernel = &t });
	lvs_table_done(&t);
}

static void test_removed_server_leaves_and_its_check_ends(void **state)
{
	struct world *w = *state;
	char text[1024];

	configure(w, TWO("1", "1", ""));
	snprintf(text, sizeof(text), "%s", TWO("1", "1", ""));
	strcpy(strstr(text, " server b"), "}\n");
	configure(w, text);
	assert_int_equal(weight(w, "10.1.0.2"), 0);
	assert_int_equal(count(w, LVS_ACT_CANCEL), 1);
	kernel_says(w, (struct lvs_counts){ .open = 1 });
	configure(w, text);
	/* A half-closed connection that still carries packets. */
	for (unsigned i = 1; i < 10; i++) {
		w->now += 1000;
		kernel_says(w, (struct lvs_counts){ .closing = 1, .packets = i });
		assert_int_equal(weight(w, "10.1.0.2"), 0);
	}
	kernel_says(w, (struct lvs_counts){ .open = 0 });
	assert_int_equal(weight(w, "10.1.0.2"), -1);
	assert_int_equal(count(w, LVS_ACT_FORGET), 0);
}

#define ONE(last, more) \
	"drain_timeout = 60\nvirtual web {\n active = 1\n address = 10.0.0.10 eth0:1\n scheduler = wrr\n" more "\n" \
	" server s {\n address = 10.1.0." last "\n active = 1\n }\n}\n"

static void test_old_server_serves_until_a_new_one_is_up_and_drains_within_the_limit(void **state)
{
	struct world *w = *state;

	configure(w, ONE("1", "rise = 1"));
	configure(w, ONE("2", "rise = 1"));
	kernel_says(w, (struct lvs_counts){ .open = 0 });
	check_ends(w, "10.1.0.2", false);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	w->now += 100000;
	step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
	check_ends(w, "10.1.0.2", true);
	assert_int_equal(weight(w, "10.1.0.1"), 0);
	assert_int_equal(weight(w, "10.1.0.2"), 1);
	w->now += 59000;
	kernel_says(w, (struct lvs_counts){ .open = 1 });
	check_ends(w, "10.1.0.2", false);
	assert_int_equal(weight(w, "10.1.0.1"), 0);
	w->now += 1000;
	kernel_says(w, (struct lvs_counts){ .open = 1 });
	assert_int_equal(weight(w, "10.1.0.1"), -1);
}

static void test_server_that_returns_to_the_file_never_leaves_the_table(void **state)
{
	struct world *w = *state;

	configure(w, ONE("1", ""));
	configure(w, ONE("2", ""));
	configure(w, ONE("1", ""));
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	configure(w, ONE("2", ""));
	check_ends(w, "10.1.0.2", true);
	configure(w, ONE("1", ""));
	assert_int_equal(weight(w, "10.1.0.1"), 0);
	assert_int_equal(weight(w, "10.1.0.2"), 1);
	check_ends(w, "10.1.0.1", true);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	assert_int_equal(weight(w, "10.1.0.2"), 0);
}

static void test_table_that_somebody_emptied_is_restored(void **state)
{
	struct world *w = *state;
	struct lvs_table none = { NULL, 0 };

	configure(w, TWO("3", "1", ""));
	kernel_says(w, (struct lvs_counts){ .open = 7 });
	assert_int_equal(w->applied, 1);
	step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .u.kernel = &none });
	assert_int_equal(w->applied, 2);
	assert_int_equal(weight(w, "10.1.0.1"), 3);
}

static void test_start_adopts_the_table_and_drains_what_the_file_lacks(void **state)
{
	struct world *w = *state;
	struct lvs_conf *before = conf_of(TWO("1", "1", ""));
	struct lvs_table t;

	assert_int_equal(lvs_conf_table(before, &t), 0);
	step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .u.kernel = &t });
	configure(w, ONE("1", ""));
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	assert_int_equal(weight(w, "10.1.0.2"), 0);
	lvs_table_done(&t);
	lvs_conf_free(before);
}

static void test_silent_server_gets_no_clients_while_another_is_up(void **state)
{
	struct world *w = *state;

	configure(w, TWO("1", "5", ""));
	w->now += LVS_TRUST_MS;
	step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
	assert_int_equal(weight(w, "10.1.0.2"), 5);
	check_ends(w, "10.1.0.1", true);
	assert_int_equal(weight(w, "10.1.0.2"), 0);
	check_ends(w, "10.1.0.2", true);
	assert_int_equal(weight(w, "10.1.0.2"), 5);
}

static void test_rise_and_fall(void **state)
{
	struct world *w = *state;
	static const struct { bool ok; int weight; } steps[] = { { true, 1 }, { false, 1 }, { true, 1 }, { false, 1 }, { false, -1 },
		{ true, -1 }, { true, 1 } };

	configure(w, ONE("1", "rise = 2\nfall = 2"));
	for (unsigned i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		check_ends(w, "10.1.0.1", steps[i].ok);
		assert_int_equal(weight(w, "10.1.0.1"), steps[i].weight);
		next_round(w);
	}
}

static void command(struct world *w, const char *server, int mode, int to)
{
	step(w, (struct lvs_event){ .type = LVS_EV_COMMAND, .u.command = { NULL, server, mode, to } });
}

static void test_commands_and_dead_servers_reach_the_next_router(void **state)
{
	static const char text[] = "virtual web {\n active = 1\n address = 10.0.0.10 eth0\n scheduler = dh\n"
		" server a {\n address = 10.1.0.1\n active = 1\n }\n server b {\n address = 10.1.0.2\n active = 1\n }\n"
		" server c {\n address = 10.1.0.3\n active = 1\n }\n server d {\n address = 10.1.0.4\n active = 1\n }\n}\n";
	struct world *w = *state;
	struct clu_buf states = CLU_BUF_INIT;

	configure(w, text);
	command(w, "a", LVS_DRAINED, LVS_KEEP);
	command(w, "10.1.0.2", LVS_KEEP, 9);
	command(w, "d", LVS_DISABLED, LVS_KEEP);
	assert_int_equal(count(w, LVS_ACT_FORGET), 1);
	check_ends(w, "10.1.0.3", false);
	configure(w, text);
	lvs_core_states(w->core, &states);
	lvs_core_free(w->core);
	w->core = lvs_core_new();
	step(w, (struct lvs_event){ .type = LVS_EV_INHERIT, .u.states = { states.data, true } });
	configure(w, text);
	assert_int_equal(weight(w, "10.1.0.1"), 0);
	assert_int_equal(weight(w, "10.1.0.2"), 9);
	assert_int_equal(weight(w, "10.1.0.3"), -1);
	assert_int_equal(weight(w, "10.1.0.4"), -1);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].sched, LVS_LBLC);
	check_ends(w, "10.1.0.3", true);
	command(w, "a", LVS_ENABLED, LVS_KEEP);
	command(w, "b", LVS_KEEP, LVS_CONFIGURED);
	for (char rip[] = "10.1.0.1"; rip[7] < '4'; rip[7]++)
		assert_int_equal(weight(w, rip), 1);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].sched, LVS_DH);
	clu_buf_free(&states);
}

/* A graceful stop closes the listening socket first. */
static void test_drained_server_keeps_its_connections_when_its_check_fails(void **state)
{
	struct world *w = *state;

	configure(w, TWO("1", "1", ""));
	command(w, "b", LVS_DRAINED, LVS_KEEP);
	check_ends(w, "10.1.0.2", false);
	assert_int_equal(weight(w, "10.1.0.2"), 0);
	assert_int_equal(count(w, LVS_ACT_FORGET), 0);
	command(w, "b", LVS_ENABLED, LVS_KEEP);
	assert_int_equal(weight(w, "10.1.0.2"), -1);
	assert_int_equal(count(w, LVS_ACT_FORGET), 1);
}

static void test_drain_survives_a_reload_that_changes_mark_or_port(void **state)
{
	struct world *w = *state;

	configure(w, TWO("1", "1", ""));
	check_ends(w, "10.1.0.1", true);
	check_ends(w, "10.1.0.2", true);
	command(w, "a", LVS_KEEP, 9);
	command(w, "b", LVS_DRAINED, LVS_KEEP);
	configure(w, TWO("1", "1\n port = 8080", ""));
	check_ends(w, "10.1.0.2", true);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[2].port, 8080);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[2].weight, 0);
	configure(w, TWO("1", "1", "fwmark = 7"));
	for (unsigned i = 0; i < 2; i++) {
		struct lvs_real_info info;

		assert_true(lvs_core_real(w->core, 0, i, &info));
		assert_int_equal(info.mode, i ? LVS_DRAINED : LVS_ENABLED);
		assert_int_equal(info.set_weight, i ? LVS_CONFIGURED : 9);
	}
}

/* A new core starts with the states of the old one. */
static void move(struct world *w, const char *text, bool recent)
{
	struct clu_buf states = CLU_BUF_INIT;

	lvs_core_states(w->core, &states);
	lvs_core_free(w->core);
	w->core = lvs_core_new();
	step(w, (struct lvs_event){ .type = LVS_EV_INHERIT, .u.states = { clu_buf_text(&states), recent } });
	configure(w, text);
	clu_buf_free(&states);
}

static void test_removed_server_drains_on_the_next_router(void **state)
{
	struct world *w = *state;
	const struct lvs_leaver *leaver;
	uint64_t version;

	configure(w, ONE("1", "network = direct"));
	configure(w, ONE("2", "network = direct"));
	check_ends(w, "10.1.0.2", true);
	move(w, ONE("2", ""), true);
	move(w, ONE("2", ""), true);
	assert_int_equal(lvs_core_leavers(w->core, &leaver), 1);
	assert_string_equal(leaver->dest.name, "s");
	assert_int_equal(leaver->dest.method, LVS_DIRECT);
	/* The kernel has not bound the synced connections to it yet. */
	kernel_says(w, (struct lvs_counts){ .open = 0 });
	assert_int_equal(weight(w, "10.1.0.1"), 0);
	version = lvs_core_states_version(w->core);
	w->now += 10000;
	kernel_says(w, (struct lvs_counts){ .open = 0 });
	assert_int_equal(weight(w, "10.1.0.1"), -1);
	assert_true(lvs_core_states_version(w->core) > version);
}

static void test_old_server_serves_on_the_next_router_until_a_new_one_is_up(void **state)
{
	struct world *w = *state;

	configure(w, ONE("1", ""));
	configure(w, ONE("2", ""));
	check_ends(w, "10.1.0.2", false);
	move(w, ONE("2", "rise = 1"), true);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	assert_int_equal(weight(w, "10.1.0.2"), -1);
	check_ends(w, "10.1.0.2", true);
	assert_int_equal(weight(w, "10.1.0.1"), 0);
	move(w, ONE("2", ""), false);
	assert_int_equal(weight(w, "10.1.0.1"), -1);
}

static void test_faulty_lines_of_removed_servers_are_ignored(void **state)
{
	static const char lines[] = "removed 10.0.0.10:80/tcp fd00::1 80 nat 0 x\n"
				    "removed 10.0.0.10:80/tcp 10.1.0.7 65536 nat 0 x\n"
				    "removed 10.0.0.10:80/tcp 10.1.0.7 80 air 0 x\nremoved 10.0.0.10:81/tcp 10.1.0.7 80 nat 0 x\n"
				    "removed 10.0.0.10:80/tcp 10.1.0.7\n80 nat 0 x\n"
				    "removed 10.0.0.10:80/tcp 10.1.0.7 80 nat 65536 x\n"
				    "removed 10.0.0.10:80/tcp 10.1.0.8 80 nat 0 good one\nremoved ";
	struct world *w = *state;
	const struct lvs_leaver *leaver;

	step(w, (struct lvs_event){ .type = LVS_EV_INHERIT, .u.states = { lines, true } });
	configure(w, ONE("1", ""));
	assert_int_equal(lvs_core_leavers(w->core, &leaver), 1);
	assert_string_equal(leaver->dest.name, "good one");
}

static void test_udp_clients_leave_a_drained_server(void **state)
{
	struct world *w = *state;

	configure(w, TWO("1", "1", "protocol = udp\ncheck = dns"));
	command(w, "b", LVS_DRAINED, LVS_KEEP);
	assert_int_equal(weight(w, "10.1.0.2"), -1);
}

static void test_weight_follows_the_load(void **state)
{
	static const struct { const char *load; int weight; } steps[] = { { "load 0.00", 12 }, { "load 1.00", 12 },
		{ "load 0.99", 12 }, { "load 0.00", 16 }, { "load 9.00", 8 }, { "load 9.00", 8 } };
	struct world *w = *state;
	uint64_t id;

	configure(w, ONE("1\n weight = 8", "load_monitor = rup"));
	assert_string_equal(w->actions.list[2].spec->program, "rup %h");
	id = w->actions.list[2].id;
	step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { w->actions.list[1].id, true, "fine" } });
	for (unsigned i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { id, true, steps[i].load } });
		assert_int_equal(weight(w, "10.1.0.1"), steps[i].weight);
		w->now += 20000;
		step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
	}
}

/* 60 virtual servers on the same 25 machines, each on a port of its own or all on one. */
static void configure_many(struct world *w, const char *more)
{
	struct clu_buf text = CLU_BUF_INIT;

	for (unsigned v = 0; v < 60; v++) {
		clu_buf_printf(&text, "virtual v%u {\nactive = 1\naddress = 10.0.0.10 eth0\nport = %u\n%s\n", v, 9000 + v, more);
		for (unsigned s = 1; s <= 25; s++)
			clu_buf_printf(&text, "server s%u {\naddress = 10.1.0.%u\nactive = 1\n}\n", s, s);
		clu_buf_str(&text, "}\n");
	}
	configure(w, text.data);
	clu_buf_free(&text);
}

static void test_equal_checks_are_shared(void **state)
{
	struct world *w = *state;

	configure_many(w, "check_port = 80");
	assert_int_equal(count(w, LVS_ACT_CHECK), 25);
	assert_int_equal(w->actions.list[1].port, 80);
	check_ends(w, "10.1.0.7", false);
	assert_int_equal(weight(w, "10.1.0.7"), -1);
	assert_int_equal(count(w, LVS_ACT_FORGET), 60);
}

static void test_checks_that_hang_starve_nothing_and_later_rounds_are_spread(void **state)
{
	struct world *w = *state;
	uint64_t begin = w->now;

	configure_many(w, "");
	assert_int_equal(count(w, LVS_ACT_CHECK), LVS_MAX_STARTS);
	while (count(w, LVS_ACT_CHECK) < 1500 && w->now < begin + LVS_TRUST_MS)
		next_round(w);
	assert_int_equal(count(w, LVS_ACT_CHECK), 1500);
	for (unsigned i = 0, n = w->actions.n; i < n; i++)
		step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { w->actions.list[i].id, true, "fine" } });
	for (begin = w->now; count(w, LVS_ACT_CHECK) < 3000;) {
		unsigned before = count(w, LVS_ACT_CHECK);

		next_round(w);
		assert_in_range(count(w, LVS_ACT_CHECK) - before, 0, 20);
	}
	assert_in_range(w->now - begin, 9000, 10000);
}

static void test_refused_table_is_tried_again_and_not_taken_for_done(void **state)
{
	struct world *w = *state;

	w->refuse = -5;
	configure(w, TWO("1", "1", ""));
	assert_int_equal(weight(w, "10.1.0.1"), -1);
	assert_int_equal(w->applied, 1);
	assert_int_equal(lvs_core_deadline(w->core), 2000);
	next_round(w);
	assert_int_equal(w->applied, 2);
	assert_int_equal(lvs_core_deadline(w->core), 4000);
	w->refuse = 0;
	next_round(w);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	assert_true(lvs_core_deadline(w->core) == UINT64_MAX);
}

#define MARK(port, more) \
	"virtual m" port " {\n active = 1\n address = 10.0.0.10 eth0:1\n port = " port "\n fwmark = 9\n persistent = 60\n" \
	" scheduler = wrr\n server a {\n address = 10.1.0.1\n active = 1\n weight = 2\n }\n" more "}\n"

static void test_blocks_of_one_mark_are_one_service(void **state)
{
	struct world *w = *state;
	const struct lvs_table *t;

	configure(w, MARK("80", "") MARK("443", " server b {\n address = 10.1.0.2\n active = 1\n }\n"));
	t = lvs_core_have(w->core);
	assert_int_equal(t->n_svcs, 1);
	assert_int_equal(t->svcs[0].n_dests, 2);
	assert_int_equal(t->svcs[0].dests[0].port, 0);
	/* Server a has two checks; either takes it out. */
	check_ends(w, "10.1.0.1", false);
	assert_int_equal(weight(w, "10.1.0.1"), -1);
	assert_int_equal(weight(w, "10.1.0.2"), 1);
}

static void test_direct_keeps_the_port_and_nat_maps_it(void **state)
{
	struct world *w = *state;
	char text[1024];
	char *at;

	configure(w, TWO("1", "1\n port = 8080", ""));
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[1].port, 8080);
	snprintf(text, sizeof(text), "%s", TWO("1", "1\n port = 8080", ""));
	at = strstr(text, "network = nat");
	memmove(at, at + 14, strlen(at + 14) + 1);
	memmove(at + 17, at, strlen(at) + 1);
	memcpy(at, "network = direct\n", 17);
	configure(w, text);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[1].port, 80);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[1].method, LVS_DIRECT);
}

/* A server by name without an address: the others serve, and it joins them when it is found. */
static void test_unknown_host_is_down_until_it_is_found(void **state)
{
	static const char text[] = "virtual web {\n active = 1\n address = 10.0.0.10 eth0:1\n scheduler = rr\n quiesce_server = 1\n"
		" server a {\n address = 10.1.0.1\n active = 1\n }\n server b {\n address = b.shop\n active = 1\n weight = 64\n }\n}\n";
	struct world *w = *state;
	struct lvs_real_info info;
	struct lvs_conf *c;

	configure(w, text);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].n_dests, 1);
	assert_int_equal(count(w, LVS_ACT_CHECK), 1);
	assert_true(lvs_core_real(w->core, 0, 1, &info));
	assert_int_equal(info.state, LVS_RS_DOWN);
	check_ends(w, "10.1.0.1", true);
	next_round(w);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].n_dests, 1);

	assert_int_equal(lvs_conf_copy(lvs_core_conf(w->core), &c), 0);
	assert_int_equal(lvs_addr_parse("10.1.0.2", &c->virtuals[0].servers[1].addr), 0);
	step(w, (struct lvs_event){ .type = LVS_EV_NAMES, .u.conf = c });
	assert_int_equal(weight(w, "10.1.0.2"), -1);
	check_ends(w, "10.1.0.2", true);
	assert_int_equal(weight(w, "10.1.0.2"), 2);
	assert_int_equal(weight(w, "10.1.0.1"), 1);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(test_table_is_whole_before_the_first_check),
		T(test_first_good_check_keeps_the_weight),
		T(test_one_failure_takes_out),
		T(test_returns_after_reentry_with_a_ramp),
		T(test_a_failure_starts_the_count_anew),
		T(test_quiesced_server_stays_with_weight_zero),
		T(test_sorry_server_only_while_none_serves),
		T(test_reload_keeps_states_and_changes_weights),
		T(test_reload_of_the_same_file_changes_nothing),
		T(test_new_server_of_a_reload_waits_for_its_first_success),
		T(test_changed_check_is_cancelled_and_begun_anew),
		T(test_removed_server_leaves_and_its_check_ends),
		T(test_old_server_serves_until_a_new_one_is_up_and_drains_within_the_limit),
		T(test_server_that_returns_to_the_file_never_leaves_the_table),
		T(test_table_that_somebody_emptied_is_restored),
		T(test_start_adopts_the_table_and_drains_what_the_file_lacks),
		T(test_silent_server_gets_no_clients_while_another_is_up),
		T(test_rise_and_fall),
		T(test_commands_and_dead_servers_reach_the_next_router),
		T(test_drained_server_keeps_its_connections_when_its_check_fails),
		T(test_drain_survives_a_reload_that_changes_mark_or_port),
		T(test_removed_server_drains_on_the_next_router),
		T(test_old_server_serves_on_the_next_router_until_a_new_one_is_up),
		T(test_faulty_lines_of_removed_servers_are_ignored),
		T(test_udp_clients_leave_a_drained_server),
		T(test_weight_follows_the_load),
		T(test_equal_checks_are_shared),
		T(test_checks_that_hang_starve_nothing_and_later_rounds_are_spread),
		T(test_refused_table_is_tried_again_and_not_taken_for_done),
		T(test_blocks_of_one_mark_are_one_service),
		T(test_direct_keeps_the_port_and_nat_maps_it),
		T(test_unknown_host_is_down_until_it_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
