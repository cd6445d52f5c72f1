/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * systemd reports every stop job as done, also when ExecStop fails and the daemon runs on. Only a job that is canceled while
 * it waits makes systemctl fail. So hawser-stop@NAME.service, which systemd stops just before NAME.service, ends the daemon.
 * If the daemon refuses, the guard cancels the waiting jobs, and NAME.service stays active.
 * hawser-stop.service does the same for hawser.target.
 */
#include "config.h"

#include <sys/param.h>
#include <sys/stat.h>

#include "unit_steps.h"

#define SHORTEST_PAUSE_MS 500u
#define LONGEST_PAUSE_MS 15000u
#define GUARD_MAX 64

/* In the order of their stop. */
#define ALL_UNITS                                                                                                           \
	"rgmanager.service", "lvmlocks.service", "lvmlockd.service", "dlmd.service", "dlm.service", "gnbd_import.service",  \
		"gnbd_serv.service", "fenced.service", "cmannotifyd.service", "qdiskd.service", "corosync-notifyd.service", \
		"hawser-alertd.service", "cman.service", "ccsd.service"

static bool is_stopping(const char *unit)
{
	return unit_is_stopping(WORDS(unit), NULL);
}

/* Up to seven guards ask systemd at once. On a slow node they pause longer, or they would starve the stop. */
static void await_stops(const char *const *units, bool unless_shutdown)
{
	for (;;) {
		uint64_t begun_ms = unit_now_ms(), pause_ms;

		if ((unless_shutdown && unit_is_shutdown()) || !unit_is_stopping(units, NULL))
			return;
		pause_ms = 10 * (unit_now_ms() - begun_ms);
		unit_sleep((unsigned)MIN(MAX(pause_ms, SHORTEST_PAUSE_MS), LONGEST_PAUSE_MS));
	}
}

/* Makes the stop of the units fail. An active upholder starts the guard again, so that a second stop is guarded too. */
static bool cancel(const char *guard, const char *upholder, const char *const *units)
{
	struct unit_words command = { { "systemctl", "cancel" }, 2 };
	bool upheld = unit_state_is(upholder, "active"), ok;
	struct clu_buf ids = CLU_BUF_INIT;
	unsigned n = 0;

	while (units[n])
		n++;
	/* The last unit first: a job runs as soon as the one that it waits for is canceled. */
	while (n--)
		(void)unit_is_stopping(WORDS(units[n]), &ids);
	/* Without an id, systemctl cancels every job. */
	if (!ids.len)
		return true;
	EACH_WORD(id, ids.data, " ")
		unit_words_add(&command, id);
	if (!upheld)
		(void)unit_run(UNIT_ASK_S, command.word);
	/* The next stop may follow at once, and finds no guard until this process has ended. */
	ok = unit_exec(upheld ? command.word : WORDS("systemctl", "--no-block", "start", guard));
	clu_buf_free(&ids);
	return ok;
}

/* ---- units of other packages ---- */

/* An lvmlockd on the kernel's lock manager outlasts a restart of dlmd. */
static bool lvmlockd_outlasts_dlmd(void)
{
	struct stat st;

	return lstat(unit_run_path("lvmlockd.config"), &st) && unit_state_is("dlm.service", "active") &&
	       !is_stopping("fenced.service");
}

/* Those that need this daemon. They have no PartOf=: a stop of our units must not reach them where they serve Pacemaker. */
static void find_clients(const char *name, struct unit_words *ret)
{
	bool is_fenced = !strcmp(name, "fenced"), takes_locks = is_fenced || (!strcmp(name, "dlmd") && !lvmlockd_outlasts_dlmd());

	if (!strcmp(name, "cman"))
		unit_words_add(ret, "corosync-notifyd.service");
	/* With sanlock, lvmlockd needs no cluster. */
	if (takes_locks && !strstr(unit_lvm_locks(), "lock_type=sanlock")) {
		unit_words_add(ret, "lvmlocks.service");
		unit_words_add(ret, "lvmlockd.service");
	}
	if (is_fenced)
		unit_words_add(ret, "dlm.service");
}

/* unit_start_clients() starts them again, by the files in RUN/stopped. */
static bool stop_clients(const char *name, struct unit_words *stopped)
{
	struct unit_words clients = { 0 };

	find_clients(name, &clients);
	for (const char **unit = clients.word; *unit; unit++) {
		const char *state = unit_property(*unit, "ActiveState");

		if (!strcmp(state, "inactive") || !strcmp(state, "failed"))
			continue;
		if (!unit_run(UNIT_OWN_LIMIT, WORDS("systemctl", "stop", *unit)))
			return false;
		unit_words_add(stopped, *unit);
		/* A full /run must not keep the node from stopping. */
		(void)unit_write(unit_run_path("stopped/%s", *unit), "");
	}
	return true;
}

static const char *guard_of(const char *unit, char ret[GUARD_MAX])
{
	snprintf(ret, GUARD_MAX, "hawser-stop@%s", unit);
	return ret;
}

/* Their guards have ended while our unit had a job, so Upholds= has not started them again. */
static void restore_clients(const char *const *units)
{
	char guard[GUARD_MAX];

	for (; *units; units++) {
		if (SYSTEMCTL("--no-block", "start", *units))
			(void)unlink(unit_run_path("stopped/%s", *units));
		if (strcmp(*units, "corosync-notifyd.service") != 0)
			(void)SYSTEMCTL("--no-block", "start", guard_of(*units, guard));
	}
}

/* ---- the guards ---- */

/* Cuts the next word off a list as systemctl shows it: with double quotes and backslashes. */
static char *next_quoted(char **list)
{
	char *word = *list, *from = word, *to = word;
	bool quoted = false;

	for (; *from && (quoted || *from != ' '); from++) {
		if (*from == '"')
			quoted = !quoted;
		else
			*to++ = *from == '\\' && from[1] ? *++from : *from;
	}
	*list = from + (*from == ' ');
	*to = '\0';
	return word;
}

/* Takes the unit's Environment=. As in the unit, the environment files win. */
static void import_environment(const char *unit)
{
	for (char *list = unit_property(unit, "Environment"); *list;) {
		char *value = next_quoted(&list);
		const char *name = strsep(&value, "=");

		if (value)
			setenv(name, value, 0);
	}
}

/* Returns when systemd would begin to stop the unit. false: it is not to be stopped, or not any more. */
static bool await_turn(const char *unit)
{
	struct clu_buf names = CLU_BUF_INIT;
	const char **above;
	unsigned n = 0;

	if (!is_stopping(unit))
		return false;
	clu_buf_str(&names, unit_property(unit, "Before"));
	above = calloc(names.len + 1, sizeof(*above));
	for (char *list = names.data; above && list && *list;) {
		const char *name = next_quoted(&list);

		if (!unit_begins(name, "hawser-stop") && strcmp(name, "hawser.target") != 0)
			above[n++] = name;
	}
	if (n)
		await_stops(above, false);
	free(above);
	clu_buf_free(&names);
	return is_stopping(unit);
}

bool unit_guard(const struct unit_daemon *d)
{
	struct unit_words stopped = { 0 };
	char guard[GUARD_MAX];
	bool starting;

	/* With Requires=fenced.service in a site's drop-in, systemd stops dlm.service itself. */
	if (!strcmp(d->name, "fenced") && is_stopping("dlm.service"))
		unit_words_add(&stopped, "dlm.service");
	if (!await_turn(d->unit))
		return true;
	starting = unit_state_is(d->unit, "activating");
	/* Without our corosync there is nothing to refuse, and the units of other packages are not ours to stop. */
	if (!starting && !unit_daemon_pid("corosync"))
		return true;
	import_environment(d->unit);
	if (stop_clients(d->name, &stopped) && d->end()) {
		/* A start may wait for a link or for quorum without end, and the unit's KillSignal ends nothing. */
		if (starting && !strcmp(d->unit, d->upholder))
			(void)SYSTEMCTL("kill", d->unit);
		return true;
	}
	if (unit_is_shutdown())
		return false;
	printf("%s is not stopped, and the units below it run on. Remove the cause, then repeat the command\n", d->unit);
	restore_clients(stopped.word);
	return cancel(guard_of(d->unit, guard), d->upholder, WORDS(ALL_UNITS));
}

static const char *const daemons[] = { "rgmanager", "dlmd", "fenced", "qdiskd", "corosync" };
#define N_DAEMONS (sizeof(daemons) / sizeof(daemons[0]))

/* In a restart, new daemons may run already. */
static bool report_daemons(const pid_t before[N_DAEMONS])
{
	bool any = false;

	for (size_t i = 0; i < N_DAEMONS; i++) {
		if (!before[i] || unit_daemon_pid(daemons[i]) != before[i])
			continue;
		printf("%s %s (process %d)", any ? "," : "hawser.target is not stopped. These still run:", daemons[i],
			(int)before[i]);
		any = true;
	}
	if (any)
		puts(". The reason is in: journalctl -u 'hawser-stop*'. "
		     "systemctl does not stop a daemon that was started by hand");
	return any;
}

static bool report_services(void)
{
	bool any = false;

	EACH_WORD(service, unit_read(unit_run_path("rgmanager.unstopped")), "\n") {
		printf("%s%s", any ? "," : "the stop of ", service);
		any = true;
	}
	if (any)
		puts(" has failed, so it may still run on this node. Remove the cause that rgmanager.log names, start "
		     "hawser.target, and follow the advice of clustat");
	return any;
}

/*
 * The job of an interrupted start would run after the stop, and the next start would take its verdict. PartOf= cannot end that
 * job: the stop of hawser-start.service would wait for this one.
 */
static void cancel_verdict_of_start(void)
{
	struct clu_buf id = CLU_BUF_INIT;

	if (unit_has_job(WORDS("hawser.target"), "stop", NULL))
		(void)unit_has_job(WORDS("hawser-start.service"), "start", &id);
	if (id.len)
		(void)SYSTEMCTL("cancel", id.data + 1);
	clu_buf_free(&id);
}

bool unit_guard_target(void)
{
	pid_t before[N_DAEMONS];

	for (size_t i = 0; i < N_DAEMONS; i++)
		before[i] = unit_daemon_pid(daemons[i]);
	cancel_verdict_of_start();
	/* A shutdown waits for the units by itself. If it has interrupted their start, their stops wait for this one. */
	await_stops(WORDS(ALL_UNITS, "hawser-stop@*"), true);
	if (!is_stopping("hawser.target") || unit_is_shutdown() || !(report_daemons(before) || report_services()))
		return true;
	return cancel("hawser-stop.service", "cman.service", WORDS("hawser.target"));
}
