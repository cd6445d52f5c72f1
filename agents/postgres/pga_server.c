/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the server, always as a standby. */
#include "config.h"

#include "pga.h"

#include "clu_path.h"

#define PATH_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-"

/* A standby needs the values that its WAL was written with, at least. */
static const struct limit {
	const char *name, *label;
} limits[] = {
	{ "max_connections", "max_connections setting" },
	{ "max_worker_processes", "max_worker_processes setting" },
	{ "max_wal_senders", "max_wal_senders setting" },
	{ "max_prepared_transactions", "max_prepared_xacts setting" },
	{ "max_locks_per_transaction", "max_locks_per_xact setting" },
};

/* A restore may have left a recovery target behind. A promotion would discard all WAL after it. */
static const char fixed_options[] =
	"-c hawser.replicated=on -c hot_standby=on -c wal_log_hints=on -c recovery_target_timeline=latest "
	"-c recovery_min_apply_delay=0 -c recovery_target= -c recovery_target_time= -c recovery_target_lsn= "
	"-c recovery_target_xid= -c recovery_target_name=";

static bool call_script(struct pga *a, const char *verb, const char *argument, struct pga_command how)
{
	int code;

	how.argv = ARGV(a->script, verb, argument);
	how.seconds = PGA_LONG_S;
	how.as_root = true;
	code = pga_execute(a, &how);
	if (code > 0 && code <= PGA_NOT_RUNNING)
		a->code = (enum pga_exit)code;
	return code == 0;
}

bool pga_script(struct pga *a, const char *verb)
{
	return call_script(a, verb, NULL, (struct pga_command){ 0 });
}

bool pga_site_setting(struct pga *a, const char *name, struct clu_buf *ret)
{
	return call_script(a, "server-setting", name, (struct pga_command){ .out = ret });
}

bool pga_control_data(struct pga *a, struct clu_buf *ret)
{
	return pga_run(a, 20, ARGV(TEXT("%s/pg_controldata", a->bin), "-D", a->data), ret);
}

bool pga_postmaster(const struct pga *a, struct pga_process *ret)
{
	PGA_BUF(record);

	pga_act_as_root(a, true);
	pga_read(TEXT("%s/main.pid", a->run), &record);
	pga_act_as_root(a, false);
	return pga_process_recorded(clu_buf_text(&record), ret);
}

/* current_logfiles exists while logging_collector is on. Its lines are "FORMAT PATH". */
const char *pga_server_log(const struct pga *a, char ret[PATH_MAX])
{
	char path[1024];
	PGA_BUF(files);

	if (sscanf(pga_read(TEXT("%s/current_logfiles", a->data), &files), "%*s %1023[^\n]", path) != 1)
		return a->log;
	return *path == '/' ? pga_format(ret, "%s", path) : pga_format(ret, "%s/%s", a->data, path);
}

bool pga_watch(const struct pga *a)
{
	printf("rgmanager-watch-pid: %s/main.pid\n", a->run);
	return true;
}

bool pga_is_standby(const struct pga *a)
{
	return pga_in_data(a, "standby.signal") && !pga_has_flag(a, "promoted");
}

static bool is_plain_path(const char *path)
{
	return *path == '/' && !path[strspn(path, PATH_CHARACTERS)];
}

/* COMPAT: release 1.0 has started copies without pga.conf. */
static bool make_folders(struct pga *a)
{
	int r;

	pga_act_as_root(a, true);
	r = clu_path_mkdirs(a->state, false);
	if (r == 0 && ((mkdir(a->conf, 0700) < 0 && errno != EEXIST) || chown(a->conf, a->uid, a->gid) < 0))
		r = -errno;
	pga_act_as_root(a, false);
	return r == 0 || pga_fail(a, "the folder %s cannot be made: %s", a->conf, strerror(-r));
}

bool pga_check_setup(struct pga *a)
{
	const char *lack = NULL;
	char text[PATH_MAX];

	if (!a->names_are_valid)
		return pga_fail_as(a, PGA_ERR_CONFIGURED, "PostgreSQL cannot name a standby after each node: use host names of up to 63 characters");
	if (!pga_exists(a->config))
		lack = pga_format(text, "%s cannot be read on this node: write it there, or correct config_file", a->config);
	else if (!is_plain_path(a->config) || !is_plain_path(a->passfile))
		lack = "replication needs a full path of letters, digits and /._- as config_file: rename its folder";
	else if (!pga_exists(TEXT("%s/postgres", a->bin)))
		lack = pga_format(text, "the PostgreSQL version of %s is not on this node: install its server package", a->config);
	else if (!pga_exists(a->passfile))
		lack = pga_format(text, "%s is missing: run hawser-postgres primary or hawser-postgres standby on this node", a->passfile);
	return lack ? pga_fail_as(a, PGA_ERR_INSTALLED, lack) : make_folders(a);
}

bool pga_launch(struct pga *a, const char *raised, bool may_lack_wal)
{
	const struct pga_command how = { .may_go_on = may_lack_wal ? pga_replay_goes_on : NULL };
	const char *options = TEXT("%s%s -c 'config_file=%s/postgresql.conf' -c 'restore_command=exec sh %s/restore %%f %%p %%r'",
		fixed_options, raised, a->conf, a->conf);

	a->replay = (struct pga_replay){ 0 };
	return pga_set_flag(a, "raised", *raised ? "" : NULL) && call_script(a, "server-start", options, how);
}

static long needed(const struct clu_buf *control, const struct limit *l)
{
	return atol(pga_control_value(clu_buf_text(control), l->label));
}

/* Appends options for the limits that are too low. Returns whether there was one. */
static bool raise_limits(struct pga *a, long *values, struct clu_buf *options)
{
	size_t before = options->len;
	PGA_BUF(control);
	PGA_BUF(site);

	if (!pga_control_data(a, &control))
		return false;
	for (size_t i = 0; i < PGA_COUNT(limits); i++) {
		if (!pga_site_setting(a, limits[i].name, &site))
			return false;
		if (needed(&control, &limits[i]) <= (values[i] ? values[i] : atol(clu_buf_text(&site))))
			continue;
		values[i] = needed(&control, &limits[i]);
		clu_buf_printf(options, " -c %s=%ld", limits[i].name, values[i]);
	}
	return options->len > before;
}

/* A backup or a rewound copy may need the archive to become consistent. */
static bool choose_restore(struct pga *a, const struct pga_source *from)
{
	if (!pga_in_data(a, "backup_label") || (from && from->sent_all_wal))
		return pga_restore_nothing(a);
	return pga_restore_up_to(a, from ? from->timeline : UINT32_MAX);
}

/* Commits wait from the first moment, whoever promotes the server. */
bool pga_start_standby(struct pga *a, const struct pga_source *from)
{
	long values[PGA_COUNT(limits)] = { 0 };
	PGA_BUF(raised);

	if (pga_in_data(a, "recovery.signal"))
		return pga_fail(a, "%s holds an unfinished restore (recovery.signal): finish it with pg_ctlcluster or pg_ctl first", a->data);
	if (!make_folders(a) || !pga_spool_own(a) || !pga_write(a, TEXT("%s/standby.signal", a->data), "") ||
		!pga_conf_prepare(a, from ? from->streaming : "") || !choose_restore(a, from) || !pga_set_flag(a, "promoted", NULL) ||
		!pga_set_flag(a, "hung", NULL))
		return false;
	while (!pga_launch(a, clu_buf_text(&raised), from && !from->sent_all_wal))
		if (!raise_limits(a, values, &raised))
			return false;
	return pga_archive_resume(a);
}

bool pga_await_restart(struct pga *a, unsigned seconds)
{
	return !pga_job_runs(a, PGA_SERVER_LANE, "restart") || pga_job_ends(a, PGA_SERVER_LANE, seconds * 1000) ||
	       pga_fail(a, "the former primary is still restarting as a standby");
}

/* A standby pauses for good when its primary raises a limit. Its next start raises that too. */
bool pga_check_limits(struct pga *a)
{
	PGA_SESSION(s);
	PGA_BUF(control);

	if (!pga_connect(a, &s, 5) || !pga_holds(&s, "pg_is_wal_replay_paused()") || !pga_control_data(a, &control))
		return true;
	for (const struct limit *l = limits; l < limits + PGA_COUNT(limits); l++)
		if (pga_holds(&s, TEXT("current_setting('%s')::int < %ld", l->name, needed(&control, l))))
			return pga_fail(a, "the primary has raised %s to %ld, so this standby must restart: set it here too", l->name,
				needed(&control, l));
	return true;
}
