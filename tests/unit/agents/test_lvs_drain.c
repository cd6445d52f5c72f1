/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvsd's core: drained servers, and what the next router inherits. */
#include "lvs_world.h"

static void command(struct world *w, const char *server, int mode, int to)
{
	lw_step(w, (struct lvs_event){ .type = LVS_EV_COMMAND, .u.command = { NULL, server, mode, to } });
}

static void test_commands_and_dead_servers_reach_the_next_router(void **state)
{
	static const char text[] = "virtual web {\n active = 1\n address = 10.0.0.10 eth0\n scheduler = dh\n"
				   " server a {\n address = 10.1.0.1\n active = 1\n }\n server b {\n address = 10.1.0.2\n active = 1\n }\n"
				   " server c {\n address = 10.1.0.3\n active = 1\n }\n server d {\n address = 10.1.0.4\n active = 1\n }\n}\n";
	struct world *w = *state;
	struct clu_buf states = CLU_BUF_INIT;

	lw_configure(w, text);
	command(w, "a", LVS_DRAINED, LVS_KEEP);
	command(w, "10.1.0.2", LVS_KEEP, 9);
	command(w, "d", LVS_DISABLED, LVS_KEEP);
	assert_int_equal(lw_count(w, LVS_ACT_FORGET), 1);
	lw_check_ends(w, "10.1.0.3", false);
	lw_configure(w, text);
	lvs_core_states(w->core, &states);
	lvs_core_free(w->core);
	w->core = lvs_core_new();
	lw_step(w, (struct lvs_event){ .type = LVS_EV_INHERIT, .u.states = { states.data, true } });
	lw_configure(w, text);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 9);
	assert_int_equal(lw_weight(w, "10.1.0.3"), -1);
	assert_int_equal(lw_weight(w, "10.1.0.4"), -1);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].sched, LVS_LBLC);
	lw_check_ends(w, "10.1.0.3", true);
	command(w, "a", LVS_ENABLED, LVS_KEEP);
	command(w, "b", LVS_KEEP, LVS_CONFIGURED);
	for (char rip[] = "10.1.0.1"; rip[7] < '4'; rip[7]++)
		assert_int_equal(lw_weight(w, rip), 1);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].sched, LVS_DH);
	clu_buf_free(&states);
}

/* A graceful stop closes the listening socket first. */
static void test_drained_server_keeps_its_connections_when_its_check_fails(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("1", "1", ""));
	command(w, "b", LVS_DRAINED, LVS_KEEP);
	lw_check_ends(w, "10.1.0.2", false);
	assert_int_equal(lw_weight(w, "10.1.0.2"), 0);
	assert_int_equal(lw_count(w, LVS_ACT_FORGET), 0);
	command(w, "b", LVS_ENABLED, LVS_KEEP);
	assert_int_equal(lw_weight(w, "10.1.0.2"), -1);
	assert_int_equal(lw_count(w, LVS_ACT_FORGET), 1);
}

static void test_drain_survives_a_reload_that_changes_mark_or_port(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("1", "1", ""));
	lw_check_ends(w, "10.1.0.1", true);
	lw_check_ends(w, "10.1.0.2", true);
	command(w, "a", LVS_KEEP, 9);
	command(w, "b", LVS_DRAINED, LVS_KEEP);
	lw_configure(w, TWO("1", "1\n port = 8080", ""));
	lw_check_ends(w, "10.1.0.2", true);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[2].port, 8080);
	assert_int_equal(lvs_core_have(w->core)->svcs[0].dests[2].weight, 0);
	lw_configure(w, TWO("1", "1", "fwmark = 7"));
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
	lw_step(w, (struct lvs_event){ .type = LVS_EV_INHERIT, .u.states = { clu_buf_text(&states), recent } });
	lw_configure(w, text);
	clu_buf_free(&states);
}

static void test_removed_server_drains_on_the_next_router(void **state)
{
	struct world *w = *state;
	const struct lvs_leaver *leaver;
	uint64_t version;

	lw_configure(w, ONE("1", "network = direct"));
	lw_configure(w, ONE("2", "network = direct"));
	lw_check_ends(w, "10.1.0.2", true);
	move(w, ONE("2", ""), true);
	move(w, ONE("2", ""), true);
	assert_int_equal(lvs_core_leavers(w->core, &leaver), 1);
	assert_string_equal(leaver->dest.name, "s");
	assert_int_equal(leaver->dest.method, LVS_DIRECT);
	/* The kernel has not bound the synced connections to it yet. */
	w->now += 30000;
	lw_step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .binding = true, .u.kernel = lvs_core_have(w->core) });
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	version = lvs_core_states_version(w->core);
	lw_kernel_says(w, (struct lvs_counts){ .open = 0 });
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
	assert_true(lvs_core_states_version(w->core) > version);
}

static void test_drain_timeout_counts_while_connections_are_not_bound(void **state)
{
	struct world *w = *state;

	lw_configure(w, ONE("1", ""));
	lw_configure(w, ONE("2", ""));
	lw_check_ends(w, "10.1.0.2", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	w->now += 60000;
	lw_step(w, (struct lvs_event){ .type = LVS_EV_KERNEL, .binding = true, .u.kernel = lvs_core_have(w->core) });
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
}

static void test_old_server_serves_on_the_next_router_until_a_new_one_is_up(void **state)
{
	struct world *w = *state;

	lw_configure(w, ONE("1", ""));
	lw_configure(w, ONE("2", ""));
	lw_check_ends(w, "10.1.0.2", false);
	move(w, ONE("2", "rise = 1"), true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 1);
	assert_int_equal(lw_weight(w, "10.1.0.2"), -1);
	lw_check_ends(w, "10.1.0.2", true);
	assert_int_equal(lw_weight(w, "10.1.0.1"), 0);
	move(w, ONE("2", ""), false);
	assert_int_equal(lw_weight(w, "10.1.0.1"), -1);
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

	lw_step(w, (struct lvs_event){ .type = LVS_EV_INHERIT, .u.states = { lines, true } });
	lw_configure(w, ONE("1", ""));
	assert_int_equal(lvs_core_leavers(w->core, &leaver), 1);
	assert_string_equal(leaver->dest.name, "good one");
}

static void test_udp_clients_leave_a_drained_server(void **state)
{
	struct world *w = *state;

	lw_configure(w, TWO("1", "1", "protocol = udp\ncheck = dns"));
	command(w, "b", LVS_DRAINED, LVS_KEEP);
	assert_int_equal(lw_weight(w, "10.1.0.2"), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(test_commands_and_dead_servers_reach_the_next_router),
		T(test_drained_server_keeps_its_connections_when_its_check_fails),
		T(test_drain_survives_a_reload_that_changes_mark_or_port),
		T(test_removed_server_drains_on_the_next_router),
		T(test_drain_timeout_counts_while_connections_are_not_bound),
		T(test_old_server_serves_on_the_next_router_until_a_new_one_is_up),
		T(test_faulty_lines_of_removed_servers_are_ignored),
		T(test_udp_clients_leave_a_drained_server),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
