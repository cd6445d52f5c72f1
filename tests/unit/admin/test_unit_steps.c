/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The decisions of the units' helpers, on a machine that answers from a table. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "unit_steps.h"

#define STATE(unit, state) "ActiveState " unit ".service", state
#define JOBS "list-jobs", "1 dlmd.service stop waiting\n2 cman.service restart waiting\n3 ssh.service stop waiting"
#define FAILS "!"

static char folder[32];
static struct {
	const char *const *answers; /* part of a command, its output, ... */
	const char *codes; /* of the next programs, a digit each */
	struct clu_buf done, said;
	Hawser__DlmSpaceInfo space, *spaces[1];
	Hawser__DlmAnswer dlmd;
	bool dlmd_hangs, dlmd_ended;
	uint64_t now_ms;
	unsigned signals, ends_at; /* after so many signals, no command has an answer */
} m;

static void join(const char *const *argv, struct clu_buf *ret)
{
	for (; *argv; argv++)
		clu_buf_printf(ret, "%s%s", *argv, argv[1] ? " " : ";");
}

char *unit_output(unsigned deadline_s, const char *const *argv, bool *ret_ok)
{
	const char *const *row = m.answers;

	clu_buf_free(&m.said);
	join(argv, &m.said);
	while (*row && !strstr(m.said.data, *row))
		row += 2;
	clu_buf_free(&m.said);
	clu_buf_append(&m.said, *row ? row[1] : "", (*row ? strlen(row[1]) : 0) + 1);
	if (ret_ok)
		*ret_ok = strcmp(m.said.data, FAILS) != 0;
	return m.said.data;
}

bool unit_run(unsigned deadline_s, const char *const *argv)
{
	join(argv, &m.done);
	return true;
}

int unit_exit_code(const char *const *argv, bool quiet)
{
	clu_buf_str(&m.done, strrchr(*argv, '/') + 1);
	clu_buf_str(&m.done, argv[1] ? " " : ";");
	join(argv + 1, &m.done);
	assert_true(*m.codes);
	return *m.codes++ - '0';
}

void unit_await_end(const char *daemon)
{
	clu_buf_printf(&m.done, "end of %s;", daemon);
}

bool unit_exec(const char *const *argv)
{
	return unit_run(0, argv);
}

char *unit_folder(const char *path)
{
	return unit_output(0, WORDS(path), NULL);
}

pid_t unit_daemon_pid(const char *daemon)
{
	return !strcmp(daemon, "dlmd") && m.dlmd_ended ? 0 : 7;
}

void unit_signal(pid_t pid, int signal)
{
	static const char *const nothing[] = { NULL };

	m.dlmd_ended = true;
	if (++m.signals == m.ends_at)
		m.answers = nothing;
}

bool unit_signal_cgroup(const char *path, int signal)
{
	return false;
}

const Hawser__DlmAnswer *unit_lock_spaces(void)
{
	return m.dlmd_hangs ? NULL : &m.dlmd;
}

uint64_t unit_now_ms(void)
{
	return m.now_ms;
}

void unit_sleep(unsigned ms)
{
	m.now_ms += ms;
}

static void begin(const char *const *answers)
{
	m.answers = answers;
	m.space.name = (char *)"app";
	m.spaces[0] = &m.space;
	m.dlmd = (Hawser__DlmAnswer){ .spaces = m.spaces, .n_spaces = 1, .names_clients = true };
	strcpy(folder, "/tmp/unit_steps.XXXXXX");
	setenv("HAWSER_RUN_DIR", mkdtemp(folder), 1);
}

static int end(void **state)
{
	for (const char *const *name = WORDS("lvmlockd.env", "lvmlockd.config", "stopped", "start-waits.pid"); *name; name++)
		remove(unit_run_path("%s", *name));
	clu_buf_free(&m.done);
	clu_buf_free(&m.said);
	memset(&m, 0, sizeof(m));
	return rmdir(folder);
}

static void dlmd_gets_its_signal_only_when_it_is_known_to_be_unused(void **state)
{
	static uint32_t client = 5;

	begin(WORDS("dlm_tool dump", "client 1 pid 5 space - slot 0\nclient 2 pid 6 space app slot 0"));
	m.space.client_pids = &client;
	for (int obstacle = 0; obstacle <= 4; obstacle++) {
		m.space.locks = obstacle == 0;
		m.space.n_client_pids = obstacle == 1;
		m.dlmd_hangs = obstacle == 2;
		m.dlmd.names_clients = obstacle != 3;
		assert_int_equal(unit_daemon("dlmd")->end(), obstacle == 4);
		assert_int_equal(m.dlmd_ended, obstacle == 4);
	}
}

static void lvmlockd_gets_its_signal_until_it_has_ended(void **state)
{
	begin(WORDS("MainPID lvmlockd.service", "41"));
	m.ends_at = 3;
	assert_true(unit_daemon("lvmlockd")->end());
	assert_int_equal(m.signals, 3);
	m.answers = WORDS("MainPID lvmlockd.service", "41");
	assert_false(unit_daemon("lvmlockd")->end());
}

static void a_refusal_restores_the_clients_and_cancels_our_jobs_from_below(void **state)
{
	begin(WORDS(JOBS, STATE("dlmd", "active"), STATE("lvmlocks", "inactive")));
	m.space.locks = 1;
	assert_true(unit_guard(unit_daemon("dlmd")));
	assert_string_equal(m.done.data, "systemctl stop lvmlockd.service;systemctl --no-block start lvmlockd.service;"
					 "systemctl --no-block start hawser-stop@lvmlockd.service;systemctl cancel 2 1;");
}

static void a_shutdown_is_never_canceled(void **state)
{
	begin(WORDS(JOBS, "is-system-running", "stopping", "lvmlockctl", "VG a lock_type=sanlock"));
	m.space.locks = 1;
	assert_false(unit_guard(unit_daemon("dlmd")));
	assert_int_equal(m.done.len, 0);
}

static void a_guard_that_stops_alone_ends_nothing(void **state)
{
	begin(WORDS("list-jobs", "1 dlmd.service start waiting"));
	assert_true(unit_guard(unit_daemon("dlmd")));
	assert_false(m.dlmd_ended);
}

static void the_environment_file_wins_over_the_unit(void **state)
{
	begin(WORDS(JOBS, "ActiveState", "inactive", "Environment", "CMAN_SHUTDOWN_TIMEOUT=60 \"CMAN_LEAVE_OPTS=remove force\""));
	setenv("CMAN_SHUTDOWN_TIMEOUT", "9", 1);
	assert_true(unit_guard(unit_daemon("cman")));
	assert_string_equal(m.done.data, "cman_tool leave -w -t 9 remove force;");
}

static void lvmlockd_takes_the_lock_manager_that_is_in_use(void **state)
{
	static const struct {
		const char *groups, *space, *kernel;
		bool starts, on_dlmd;
	} rows[] = {
		{ "", "app", "disabled", true, true },
		{ "", "app", "enabled", true, false },
		{ "", "lvm_data", "enabled", true, true },
		{ "x\ndlm:ls:lvm_data", "app", "disabled", true, false },
		{ FAILS, "app", "disabled", false, false },
	};

	begin(NULL);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		m.answers = WORDS(STATE("dlmd", "active"), "cpgtool", rows[i].groups, "is-enabled dlm.", rows[i].kernel);
		m.space.name = (char *)rows[i].space;
		assert_int_equal(unit_prepare_lvmlockd(), rows[i].starts);
		assert_int_equal(!access(unit_run_path("lvmlockd.env"), F_OK), rows[i].on_dlmd);
	}
}

static void the_corosync_of_the_package_is_stopped_only_if_it_runs_without_pacemaker(void **state)
{
	begin(WORDS(STATE("corosync", "inactive")));
	assert_true(unit_stop_idle_corosync());
	m.answers = WORDS(STATE("corosync", "active"), STATE("pacemaker", "active"));
	assert_true(unit_stop_idle_corosync());
	assert_int_equal(m.done.len, 0);
	m.answers = WORDS(STATE("corosync", "active"));
	assert_true(unit_stop_idle_corosync());
	assert_string_equal(m.done.data, "systemctl -q stop corosync.service;");
}

static void a_failed_daemon_fails_the_start(void **state)
{
	begin(WORDS(STATE("qdiskd", "inactive"), STATE("cmannotifyd", "failed")));
	assert_true(unit_have_all_started());
	m.answers = WORDS(STATE("rgmanager", "failed"));
	assert_false(unit_have_all_started());
}

static void only_a_failed_unfencing_fails_the_start(void **state)
{
	begin(NULL);
	m.codes = "021";
	assert_true(unit_unfence("-1"));
	assert_string_equal(m.done.data, "fence_node -U -w -1;");
	assert_true(unit_unfence("-1"));
	assert_false(unit_unfence("-1"));
}

static void the_join_is_repeated_only_for_a_storage_server(void **state)
{
	begin(NULL);
	m.codes = "303312";
	assert_true(unit_join_fence_domain("45", "20"));
	assert_string_equal(m.done.data, "fence_tool join -q 45 -w 20;fence_tool join -q 45 -w 20;");
	assert_false(unit_join_fence_domain("45", "20"));
	assert_string_equal(m.codes, "2");
	assert_false(unit_join_fence_domain("45", "20"));
}

static void a_reload_starts_cmand_or_signals_it(void **state)
{
	begin(NULL);
	m.codes = "014";
	assert_true(unit_reload_cmand());
	assert_false(unit_reload_cmand());
	assert_int_equal(m.signals, 0);
	assert_true(unit_reload_cmand());
	assert_int_equal(m.signals, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(dlmd_gets_its_signal_only_when_it_is_known_to_be_unused, end),
		cmocka_unit_test_teardown(lvmlockd_gets_its_signal_until_it_has_ended, end),
		cmocka_unit_test_teardown(a_refusal_restores_the_clients_and_cancels_our_jobs_from_below, end),
		cmocka_unit_test_teardown(a_shutdown_is_never_canceled, end),
		cmocka_unit_test_teardown(a_guard_that_stops_alone_ends_nothing, end),
		cmocka_unit_test_teardown(the_environment_file_wins_over_the_unit, end),
		cmocka_unit_test_teardown(lvmlockd_takes_the_lock_manager_that_is_in_use, end),
		cmocka_unit_test_teardown(the_corosync_of_the_package_is_stopped_only_if_it_runs_without_pacemaker, end),
		cmocka_unit_test_teardown(a_failed_daemon_fails_the_start, end),
		cmocka_unit_test_teardown(only_a_failed_unfencing_fails_the_start, end),
		cmocka_unit_test_teardown(the_join_is_repeated_only_for_a_storage_server, end),
		cmocka_unit_test_teardown(a_reload_starts_cmand_or_signals_it, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
