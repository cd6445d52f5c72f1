/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvsd's core: checks, and the weights that follow from them. */
#include "lvs_world.h"

static void test_table_is_whole_before_the_first_check(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("3", "2", ""));
	assert_int_equal(lw_weight(w, "10.1.0.1"), 3);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 2);
	assert_int_equal(w->actions.list[0].type, LVS_ACT_APPLY);
	assert_int_equal(lw_count(w, LVS_ACT_CHECK), 2);
}

static void test_first_good_check_keeps_the_weight(void **state)
{
	struct world *w = *state;
	struct lvs_real_info info;

	lw_configure(w, TWO("64", "1", ""));
	lw_check_ends(w, "10.1.0.1", true);
	assert_true(lvs_core_real(w->core, 0, 0, &info));
	assert_int_equal(info.state, LVS_RS_UP);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 64);
	assert_int_equal(w->applied, 1);
}

static void test_one_failure_takes_out(void **state)
{
	struct world *w = *state;
	struct lvs_real_info info;

	lw_configure(w, TWO("1", "1", ""));
	lw_check_ends(w, "10.1.0.1", true);
	lw_check_ends(w, "10.1.0.2", true);
	lw_next_round(w);
	lw_check_ends(w, "10.1.0.2", false);
	assert_int_equal(lw_weight(w, "10.1.0.2"), -1);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	/* Its connections are dropped, after it left the table, once. */
	assert_int_equal(lw_count(w, LVS_ACT_FORGET), 1);
	assert_int_equal(w->actions.list[w->actions.n - 1].type, LVS_ACT_FORGET);
	assert_int_equal(w->actions.list[w->actions.n - 1].dest.port, 80);
	assert_true(lvs_core_real(w->core, 0, 1, &info));
	assert_string_equal(info.last_why, "refused");
	assert_false(info.in_table);
}

static void test_returns_after_reentry_with_a_ramp(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("96", "1", ""));
	lw_check_ends(w, "10.1.0.1", false);
	/* reentry 30 / timeout 10: the third success in a row. */
	for (int i = 0; i < 2; i++) {
		lw_next_round(w);
		lw_check_ends(w, "10.1.0.1", true);
		assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
	}
	lw_next_round(w);
	lw_check_ends(w, "10.1.0.1", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 3);
	/* A step at every second success (20 s / 10 s), when the count of successes is even. */
	lw_next_round(w);
	lw_check_ends(w, "10.1.0.1", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 6);
	lw_next_round(w);
	lw_check_ends(w, "10.1.0.1", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 6);
	for (int i = 0; i < 12; i++) {
		lw_next_round(w);
		lw_check_ends(w, "10.1.0.1", true);
	}
	assert_int_equal(lw_weight(w, "10.1.0.1"), 96);
}

static void test_reconnected_router_discards_failures_only_if_no_server_is_up(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("1", "1", ""));
	lw_check_ends(w, "10.1.0.1", false);
	lw_check_ends(w, "10.1.0.2", true);
	lw_step(w, (struct lvs_event){ .type = LVS_EV_RECONNECTED });
	lw_next_round(w);
	lw_check_ends(w, "10.1.0.1", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
	lw_check_ends(w, "10.1.0.2", false);
	lw_step(w, (struct lvs_event){ .type = LVS_EV_RECONNECTED });
	lw_check_ends(w, "10.1.0.2", true);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 1);
}

static void test_a_failure_starts_the_count_anew(void **state)
{
	struct world *w = *state;
	static const bool results[] = { true, true, false, true, true };

	lw_configure(w, TWO("1", "1", ""));
	lw_check_ends(w, "10.1.0.1", false);
	for (unsigned i = 0; i < sizeof(results); i++) {
		lw_next_round(w);
		lw_check_ends(w, "10.1.0.1", results[i]);
		assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
	}
	lw_next_round(w);
	lw_check_ends(w, "10.1.0.1", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
}

static void test_quiesced_server_stays_with_weight_zero(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("4", "1", "quiesce_server = 1"));
	lw_check_ends(w, "10.1.0.1", false);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	assert_int_equal(lw_count(w, LVS_ACT_FORGET), 0);
}

static void test_sorry_server_only_while_none_serves(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("1", "1", "sorry_server = 10.1.0.9"));
	assert_int_equal(lw_weight(w, "10.1.0.9"), -1);
	lw_check_ends(w, "10.1.0.1", false);
	assert_int_equal(lw_weight(w, "10.1.0.9"), -1);
	lw_check_ends(w, "10.1.0.2", false);
	assert_int_equal(lw_weight(w, "10.1.0.9"), 1);
	for (int i = 0; i < 3; i++) {
		lw_next_round(w);
		lw_check_ends(w, "10.1.0.2", true);
	}
	assert_int_equal(lw_weight(w, "10.1.0.2"), 1);
	assert_int_equal(lw_weight(w, "10.1.0.9"), -1);
}

static void test_silent_server_gets_no_clients_while_another_is_up(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("1", "5", ""));
	w->now += LVS_TRUST_MS;
	lw_step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
	assert_int_equal(lw_weight(w, "10.1.0.2"), 5);
	lw_check_ends(w, "10.1.0.1", true);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 0);
	lw_check_ends(w, "10.1.0.2", true);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 5);
}

static void test_rise_and_fall(void **state)
{
	struct world *w = *state;
	static const struct {
		bool ok;
		int weight;
	} steps[] = { { true, 1 }, { false, 1 }, { true, 1 }, { false, 1 }, { false, -1 },
		{ true, -1 }, { true, 1 } };

	lw_configure(w, ONE("1", "rise = 2\nfall = 2"));
	for (unsigned i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		lw_check_ends(w, "10.1.0.1", steps[i].ok);
		assert_int_equal(lw_weight(w, "10.1.0.1"), steps[i].weight);
		lw_next_round(w);
	}
}

static void test_weight_follows_the_load(void **state)
{
	static const struct {
		const char *load;
		int weight;
	} steps[] = { { "load 0.00", 12 }, { "load 1.00", 12 },
		{ "load 0.99", 12 }, { "load 0.00", 16 }, { "load 9.00", 8 }, { "load 9.00", 8 } };
	struct world *w = *state;
	uint64_t id;

	lw_configure(w, ONE("1\n weight = 8", "load_monitor = rup"));
	assert_string_equal(w->actions.list[2].spec->program, "rup %h");
	id = w->actions.list[2].id;
	lw_step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { w->actions.list[1].id, true, "fine" } });
	for (unsigned i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		lw_step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { id, true, steps[i].load } });
		assert_int_equal(lw_weight(w, "10.1.0.1"), steps[i].weight);
		w->now += 20000;
		lw_step(w, (struct lvs_event){ .type = LVS_EV_TIMER });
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
	lw_configure(w, text.data);
	clu_buf_free(&text);
}

static void test_equal_checks_are_shared(void **state)
{
	struct world *w = *state;

	configure_many(w, "check_port = 80");
	assert_int_equal(lw_count(w, LVS_ACT_CHECK), 25);
	assert_int_equal(w->actions.list[1].port, 80);
	lw_check_ends(w, "10.1.0.7", false);
	assert_int_equal(lw_weight(w, "10.1.0.7"), -1);
	assert_int_equal(lw_count(w, LVS_ACT_FORGET), 60);
}

static void test_checks_that_hang_starve_nothing_and_later_rounds_are_spread(void **state)
{
	struct world *w = *state;
	uint64_t begin = w->now;

	configure_many(w, "");
	assert_int_equal(lw_count(w, LVS_ACT_CHECK), LVS_MAX_STARTS);
	while (lw_count(w, LVS_ACT_CHECK) < 1500 && w->now < begin + LVS_TRUST_MS)
		lw_next_round(w);
	assert_int_equal(lw_count(w, LVS_ACT_CHECK), 1500);
	for (unsigned i = 0, n = w->actions.n; i < n; i++)
		lw_step(w, (struct lvs_event){ .type = LVS_EV_CHECK, .u.check = { w->actions.list[i].id, true, "fine" } });
	for (begin = w->now; lw_count(w, LVS_ACT_CHECK) < 3000;) {
		unsigned before = lw_count(w, LVS_ACT_CHECK);

		lw_next_round(w);
		assert_in_range(lw_count(w, LVS_ACT_CHECK) - before, 0, 20);
	}
	assert_in_range(w->now - begin, 9000, 10000);
}

/* A server by name without an address: the others serve, and it joins them when it is found. */
static void test_unknown_host_is_down_until_it_is_found(void **state)
{
	static const char text[] = "virtual web {\n active = 1\n address = 10.0.0.10 eth0:1\n scheduler = rr\n quiesce_server = 1\n"
				   " server a {\n address = 10.1.0.1\n active = 1\n }\n server b {\n address = b.shop\n active = 1\n weight = 64\n }\n}\n";
	struct world *w = *state;
	struct lvs_real_info info;
	struct lvs_conf *c;

	lw_configure(w, text);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].n_dests, 1);
	assert_int_equal(lw_count(w, LVS_ACT_CHECK), 1);
	assert_true(lvs_core_real(w->core, 0, 1, &info));
	assert_int_equal(info.state, LVS_RS_DOWN);
	lw_check_ends(w, "10.1.0.1", true);
	lw_next_round(w);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].n_dests, 1);

	assert_int_equal(lvs_conf_copy(lvs_core_conf(w->core), &c), 0);
	assert_int_equal(lvs_addr_parse("10.1.0.2", &c->virtuals[0].servers[1].addr), 0);
	lw_step(w, (struct lvs_event){ .type = LVS_EV_NAMES, .u.conf = c });
	assert_int_equal(lw_weight(w, "10.1.0.2"), -1);
	lw_check_ends(w, "10.1.0.2", true);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 2);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(test_table_is_whole_before_the_first_check),
		T(test_first_good_check_keeps_the_weight),
		T(test_one_failure_takes_out),
		T(test_returns_after_reentry_with_a_ramp),
		T(test_reconnected_router_discards_failures_only_if_no_server_is_up),
		T(test_a_failure_starts_the_count_anew),
		T(test_quiesced_server_stays_with_weight_zero),
		T(test_sorry_server_only_while_none_serves),
		T(test_silent_server_gets_no_clients_while_another_is_up),
		T(test_rise_and_fall),
		T(test_weight_follows_the_load),
		T(test_equal_checks_are_shared),
		T(test_checks_that_hang_starve_nothing_and_later_rounds_are_spread),
		T(test_unknown_host_is_down_until_it_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
