/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The decisions of the PostgreSQL agent, without a server. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "pga_core.h"

#define PAGE 8192
#define SEGMENT (16 << 20)

static void assert_text(struct clu_buf *b, const char *expected)
{
	assert_string_equal(clu_buf_text(b), expected);
	clu_buf_free(b);
}

static struct pga_policy policy(enum pga_mode mode, const char *standbys)
{
	struct pga_policy p = { .mode = mode, .max_lag = 50 };

	assert_true(pga_names_parse("n2 db-3.example", &p.peers) && pga_names_parse(standbys, &p.standbys));
	return p;
}

/* n2 streams, and is synchronous. */
static struct pga_primary primary(const char *awaited)
{
	struct pga_primary seen = { .flushed = 1000, .commits_flush = true, .sender = { { 7, 900, .synchronous = true } } };

	snprintf(seen.awaited, sizeof(seen.awaited), "%s", awaited);
	return seen;
}

static void names_that_need_quotes_are_refused(void **state)
{
	struct clu_buf many = CLU_BUF_INIT;
	struct pga_names names;

	assert_true(pga_names_parse("  a  fd00::1 ", &names) && names.n == 2 && pga_names_have(&names, "fd00::1"));
	assert_false(pga_names_parse("a b'c", &names));
	clu_buf_printf(&many, "%064d", 0);
	assert_false(pga_names_parse(many.data, &names));
	for (int i = 0; i <= PGA_MAX_NODES; i++)
		clu_buf_str(&many, " n");
	assert_false(pga_names_parse(many.data + 64, &names));
	clu_buf_free(&many);
}

static void an_edit_replaces_each_spelling_and_nothing_else(void **state)
{
	const struct pga_setting settings[] = { { "port", "it's\\\n" }, { "gone", NULL }, { 0 } };
	struct clu_buf b = CLU_BUF_INIT;

	pga_conf_edit("# port\n\tPORT=1\nport 2\ngone = 1\nport.x = 3\nports = 4", settings, &b);
	assert_text(&b, "# port\nport.x = 3\nports = 4\nport = 'it''s\\\\\\n'\n");
}

static void placeholders_work_inside_quotes(void **state)
{
	struct clu_buf b = CLU_BUF_INIT;

	pga_command_word("a && cp '%p' %f %%f %x %", &b);
	assert_text(&b, "'a && cp '\\'''\"$2\"''\\'' '\"$1\"' %f %x %'");
}

static void control_data_may_lack_a_value(void **state)
{
	assert_string_equal(pga_control_value("old state: 1\nstates: 2\nstate:   3", "state"), "3");
	assert_string_equal(pga_control_value("WARNING", "state"), "");
}

static void a_failure_is_told_from_its_first_error(void **state)
{
	assert_string_equal(pga_failure_text("INFO: begin\nP00 ASSERT: path\ntrace\nERROR: end", 4), "P00 ASSERT: path\ntrace\nERROR: end");
	assert_string_equal(pga_failure_text("tool: error: full", 4), "tool: error: full");
	assert_string_equal(pga_failure_text("copying\nfull", 4), "full");
	assert_string_equal(pga_failure_text("no", 4), "no");
}

static void a_node_keeps_its_configuration_and_keys(void **state)
{
	assert_true(pga_is_node_file("pg_hba.conf") && pga_is_node_file("conf.d") && pga_is_node_file("server.key"));
	assert_false(pga_is_node_file("postgresql.auto.conf") || pga_is_node_file("base") || pga_is_node_file("postmaster.pid"));
}

static void positions_and_files_of_the_wal(void **state)
{
	const char *history = "1\t0/30\tno target\n\n# 2\t0/35\n12\tA/40\tbefore 2\t0/50\n";
	char name[25];

	assert_int_equal(pga_fork_point(history, 1), 0x30);
	assert_int_equal(pga_fork_point(history, 12), 0xA00000040);
	assert_int_equal(pga_fork_point(history, 2), 0);
	pga_segment_name(10, 0x2FF000001, 4 * SEGMENT, name);
	assert_string_equal(name, "0000000A000000020000003F");
	assert_true(pga_is_segment(name) && !pga_is_segment("0000000A000000020000003F.partial"));
	assert_int_equal(pga_next_record(PAGE + 80, PAGE, SEGMENT), PAGE + 80);
	assert_int_equal(pga_next_record(PAGE, PAGE, SEGMENT), PAGE + 24);
	assert_int_equal(pga_next_record(SEGMENT, PAGE, SEGMENT), SEGMENT + 40);
}

static bool is_ancestor(uint32_t timeline, uint64_t lsn)
{
	const struct pga_history backup = { 7, timeline, lsn }, now = { 7, 5, 0x90 };

	return pga_is_ancestor(&backup, &now, "1\t0/30\n3\t0/50\n");
}

static void a_backup_of_an_abandoned_branch_is_no_ancestor(void **state)
{
	assert_true(is_ancestor(1, 0x28) && is_ancestor(3, 0x48) && is_ancestor(5, 0x88));
	assert_false(is_ancestor(3, 0x50) || is_ancestor(2, 0x40) || is_ancestor(5, 0x98) || is_ancestor(6, 0x60));
}

static bool is_torn(uint64_t lsn, uint32_t length, uint64_t previous)
{
	uint8_t head[PGA_RECORD_HEAD] = { 0 };

	memcpy(head, &length, sizeof(length));
	memcpy(head + 8, &previous, sizeof(previous));
	return pga_record_is_torn(head, lsn, PAGE);
}

static void only_a_record_that_leaves_its_page_is_torn(void **state)
{
	assert_true(is_torn(8000, 193, 7900) && is_torn(PAGE - 8, 30, 0));
	assert_false(is_torn(8000, 192, 7900) || is_torn(8000, 0, 0) || is_torn(8000, 500, 9000));
}

static void each_history_gets_the_mildest_repair(void **state)
{
	static const struct {
		struct pga_comparison facts;
		enum pga_verdict verdict;
	} rows[] = {
		{ { .own = { 0 } }, PGA_CLONE },
		{ { .own = { 8, 3, 100 }, .has_segment = true, .same_tail = true }, PGA_FOREIGN },
		{ { .own = { 7, 3, 100 }, .has_segment = true, .same_tail = true, .torn = true }, PGA_STREAM },
		{ { .own = { 7, 3, 100 }, .has_segment = true }, PGA_CLONE },
		{ { .own = { 7, 3, 100 } }, PGA_FETCH },
		{ { .own = { 7, 3, 500 } }, PGA_STREAM },
		{ { .own = { 7, 3, 501 } }, PGA_CLONE },
		{ { .own = { 7, 2, 200 }, .fork = 200, .has_segment = true, .same_tail = true }, PGA_STREAM },
		{ { .own = { 7, 2, 200 }, .fork = 200, .has_segment = true, .same_tail = true, .torn = true }, PGA_TRIM },
		{ { .own = { 7, 2, 100 }, .fork = 200, .has_segment = true, .same_tail = true, .torn = true }, PGA_STREAM },
		{ { .own = { 7, 2, 201 }, .fork = 200 }, PGA_REWIND },
		{ { .own = { 7, 2, 100 }, .has_segment = true, .same_tail = true }, PGA_REWIND },
		{ { .own = { 7, 2, 201 }, .fork = 200, .fork_is_gone = true }, PGA_CLONE },
		{ { .own = { 7, 3, 100 }, .target = 4, .has_segment = true, .same_tail = true }, PGA_RETARGET },
		{ { .own = { 7, 4, 100 } }, PGA_REWIND },
	};

	for (size_t i = 0; i < PGA_COUNT(rows); i++) {
		struct pga_comparison c = rows[i].facts;

		c.primary = (struct pga_history){ 7, 3, 500 };
		if (pga_judge(&c) != rows[i].verdict)
			fail_msg("row %zu has the verdict %d", i, pga_judge(&c));
	}
}

static void commits_wait_for_all_standbys(void **state)
{
	struct pga_policy both = policy(PGA_SYNC, "n2 db-3.example"), alone = policy(PGA_SYNC, "");
	struct pga_policy strict = policy(PGA_STRICT, "");
	struct clu_buf b = CLU_BUF_INIT;

	pga_awaited_names(&both, &b);
	assert_false(pga_is_unguarded(&alone, b.data));
	assert_text(&b, "FIRST 2 (\"n2\",\"db-3.example\")");
	pga_awaited_names(&strict, &b);
	assert_text(&b, PGA_NOBODY);
	assert_true(pga_is_unguarded(&strict, "") && pga_is_unguarded(&strict, "*") && pga_is_unguarded(&alone, "other"));
	assert_false(pga_is_unguarded(&alone, "") || pga_is_unguarded(&both, ""));
}

static void a_standby_that_another_could_replace_does_not_count(void **state)
{
	static const char *const loose[] = { "", "*", "ANY 1 (\"n2\")", "FIRST 1 (\"n2\",\"db-3.example\")",
		"FIRST 2 (\"n2\",\"x\")", "FIRST 1 (\"n2\",*)", "FIRST 1", PGA_LAG_PREFIX };
	struct pga_policy p = policy(PGA_SYNC, "n2");
	struct pga_primary seen = primary("FIRST 1 (\"n2\")");

	assert_true(pga_standbys_confirm(&p, &seen, 900));
	assert_false(pga_standbys_confirm(&p, &seen, 901) || pga_peer_replicates(&p, &seen, 1));
	seen.sender[0].namesake = true;
	assert_false(pga_standbys_confirm(&p, &seen, 900));
	for (size_t i = 0; i < PGA_COUNT(loose); i++) {
		seen = primary(loose[i]);
		assert_false(pga_peer_replicates(&p, &seen, 0));
	}
}

static void a_slow_standby_is_not_stalled(void **state)
{
	struct pga_primary before = primary(""), now = before;

	now.waiting = 1;
	pga_mark_stalled(&before, &now);
	assert_true(now.sender[0].stalled);
	now.sender[0].flushed++;
	pga_mark_stalled(&before, &now);
	assert_false(now.sender[0].stalled);
}

static void the_allowance_follows_the_slowest_standby(void **state)
{
	struct pga_policy p = policy(PGA_ASYNC, "n2 db-3.example");
	struct pga_primary seen = primary("");

	assert_int_equal(pga_lag_allowance(&p, &seen), 1);
	seen.sender[1] = (struct pga_sender){ .pid = 8, .flushed = 800 };
	assert_int_equal(pga_lag_allowance(&p, &seen), 850);
	p.max_lag = UINT64_MAX;
	assert_int_equal(pga_lag_allowance(&p, &seen), 1000 + PGA_MAX_ADVANCE);
}

static void a_busy_primary_does_not_hang(void **state)
{
	assert_true(pga_is_hung(&(struct pga_vitals){ .cpu_ms = 20, .elapsed_ms = 15000 }));
	assert_true(pga_is_hung(&(struct pga_vitals){ .connects = true, .cpu_ms = 9000, .elapsed_ms = 15000 }));
	assert_true(pga_is_hung(&(struct pga_vitals){ .suspended = true, .wrote_wal = true, .elapsed_ms = 15000 }));
	assert_false(pga_is_hung(&(struct pga_vitals){ .cpu_ms = 9000, .elapsed_ms = 15000 }));
	assert_false(pga_is_hung(&(struct pga_vitals){ .connects = true, .wrote_wal = true, .elapsed_ms = 15000 }));
}

static void a_replay_stalls_only_when_it_sleeps_at_one_segment(void **state)
{
	struct pga_replay r = { 0 };

	(void)state;
	for (int look = 0; look < PGA_STALL_LOOKS; look++)
		assert_false(pga_replay_stalls(&r, "postgres: startup recovering 0000000100000000000000FF", true));
	for (int look = 0; look < 2 * PGA_STALL_LOOKS - 1; look++)
		assert_false(pga_replay_stalls(&r, "postgres: startup recovering 000000010000000100000000", look % 2));
	assert_true(pga_replay_stalls(&r, "postgres: startup waiting for 000000020000000100000000", true));
}

static void a_wider_rule_covers_a_client(void **state)
{
	const struct pga_rule client = { "hostssl", "shop,mail", "app", "192.0.2.64", "255.255.255.192", "md5" };
	const struct pga_rule local = { "local", "all", "postgres", "", "", "peer" };
	const struct {
		struct pga_rule own;
		bool covers;
	} cases[] = {
		{ client, true },
		{ { "host", "all", "web,app", "192.0.2.0", "255.255.255.0", "md5" }, true },
		{ { "host", "mail,shop", "all", "all", "", "md5" }, true },
		{ { "hostnossl", "all", "all", "all", "", "md5" }, false },
		{ { "host", "shop,mailbox", "all", "all", "", "md5" }, false },
		{ { "host", "all", "all", "all", "", "cert" }, false },
		{ { "host", "all", "all", "192.0.2.64", "255.255.255.255", "md5" }, false },
		{ { "host", "all", "all", "192.0.2.0", "255.255.255.192", "md5" }, false },
		{ { "host", "all", "all", "::", "::", "md5" }, false },
		{ local, false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(pga_rule_covers(cases[i].own, client), cases[i].covers);
	assert_true(pga_rule_covers(local, local));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_replay_stalls_only_when_it_sleeps_at_one_segment),
		cmocka_unit_test(names_that_need_quotes_are_refused),
		cmocka_unit_test(an_edit_replaces_each_spelling_and_nothing_else),
		cmocka_unit_test(placeholders_work_inside_quotes),
		cmocka_unit_test(control_data_may_lack_a_value),
		cmocka_unit_test(a_failure_is_told_from_its_first_error),
		cmocka_unit_test(a_node_keeps_its_configuration_and_keys),
		cmocka_unit_test(positions_and_files_of_the_wal),
		cmocka_unit_test(a_backup_of_an_abandoned_branch_is_no_ancestor),
		cmocka_unit_test(only_a_record_that_leaves_its_page_is_torn),
		cmocka_unit_test(each_history_gets_the_mildest_repair),
		cmocka_unit_test(commits_wait_for_all_standbys),
		cmocka_unit_test(a_standby_that_another_could_replace_does_not_count),
		cmocka_unit_test(a_slow_standby_is_not_stalled),
		cmocka_unit_test(the_allowance_follows_the_slowest_standby),
		cmocka_unit_test(a_busy_primary_does_not_hang),
		cmocka_unit_test(a_wider_rule_covers_a_client),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
