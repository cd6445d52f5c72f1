/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-stop-server UNIT/UNIT/ AGENT ARGUMENT...: runs the stop or demotion of a server that the packages' UNITs can run too,
 * and exits as the agent does. systemd must not bring that server back: it would open the disk before the unmount, or the folder
 * below it.
 *
 * A unit with Restart= comes back in two ways. It has failed beside the cluster's server, and tries again and again.
 * Or it had started the server that the agent ends. Any other unit is left alone.
 */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "boot_units.h"
#include "clu_capture.h"
#include "preflight_path.h"

#define MAX_UNITS 8
#define SHOW_S 3
#define STOP_S 10 /* systemd finishes a longer stop by itself */
#define NOT_INSTALLED 5 /* of OCF */

static char systemctl[PATH_MAX];

struct unit {
	char name[BOOT_NAME_MAX];
	bool restarts; /* it has Restart=, and is not stopped */
	bool is_active;
	long main_pid;
};

/* rgmanager logs an agent's output only if the agent fails. severity: of syslog. */
static void say(const char *severity, const struct unit *u, const char *text)
{
	char line[BOOT_NAME_MAX + 128];
	const char *resource = getenv("OCF_RESOURCE_INSTANCE") ?: "stop";
	const char *const argv[] = { HAWSER_SBIN_DIR "/clulog", "-m", resource, "-s", severity, "--", line, NULL };
	struct clu_buf out = CLU_BUF_INIT;

	snprintf(line, sizeof(line), "%s %s", u->name, text);
	if (clu_capture(argv, SHOW_S, &out, NULL) != 0)
		fprintf(stderr, "%s\n", line);
	clu_buf_free(&out);
}

static void look(struct unit *u)
{
	const char *const argv[] = { systemctl, "show", "-pRestart,ActiveState,MainPID", "--", u->name, NULL };
	struct clu_buf out = CLU_BUF_INIT;
	const bool answered = clu_capture(argv, SHOW_S, &out, NULL) == 0;
	const char *shown = clu_buf_text(&out), *pid = strstr(shown, "MainPID=");

	if (!answered)
		say("4", u, "may restart the server, since systemctl has not told its state; stop it if it has Restart=");
	u->restarts = answered && !strstr(shown, "Restart=no\n") && !strstr(shown, "=inactive\n") && !strstr(shown, "=failed\n");
	u->is_active = strstr(shown, "=active\n") || strstr(shown, "=reloading\n");
	u->main_pid = pid ? strtol(strchr(pid, '=') + 1, NULL, 10) : 0;
	clu_buf_free(&out);
}

static void stop(const struct unit *u)
{
	const char *const argv[] = { systemctl, "stop", "--", u->name, NULL };
	struct clu_buf out = CLU_BUF_INIT;

	if (clu_capture(argv, STOP_S, &out, NULL) == 0)
		say("5", u, "is stopped, since systemd would have restarted the server");
	else
		say("4", u, "may restart the server, since systemctl has failed to stop it in time; see its journal");
	clu_buf_free(&out);
}

/* systemd may not have seen the end of the process yet. */
static bool has_lost_its_server(const struct unit *before)
{
	struct unit now = *before;

	look(&now);
	return now.restarts && (!now.is_active || now.main_pid != before->main_pid ||
				       (now.main_pid > 0 && kill((pid_t)now.main_pid, 0) < 0 && errno == ESRCH));
}

static int cannot_run(const char *program, int error)
{
	fprintf(stderr, "%s cannot be run: %s\n", program, strerror(error));
	return error == ENOENT ? NOT_INSTALLED : 1;
}

/* A signal that has ended the agent gives a shell's exit code. */
static int run(char **argv)
{
	int status = 0;
	pid_t pid;
	int r = posix_spawn(&pid, argv[0], NULL, NULL, argv, environ);

	if (r == 0 && waitpid(pid, &status, 0) < 0)
		r = errno;
	if (r)
		return cannot_run(argv[0], r);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int main(int argc, char **argv)
{
	struct unit units[MAX_UNITS];
	bool watches = false;
	unsigned n = 0;
	int code;

	if (argc < 3) {
		fputs("hawser-stop-server: only rgmanager runs this program\n", stderr);
		return 2;
	}
	if (preflight_program("systemctl", systemctl) == CLU_A_PRESENT)
		for (const char *name; n < MAX_UNITS && (name = strsep(&argv[1], "/")) && *name;)
			n += boot_unit_name(name, units[n].name);
	for (struct unit *u = units; u < units + n; u++) {
		look(u);
		if (u->restarts && !u->is_active)
			stop(u);
		watches |= u->restarts && u->is_active;
	}
	/* After a demotion the agent's own server runs, and the unit's ExecStop= would end it. */
	if (!watches || strcmp(argv[argc - 1], "stop") != 0) {
		execv(argv[2], argv + 2);
		return cannot_run(argv[2], errno);
	}
	code = run(argv + 2);
	for (const struct unit *u = units; u < units + n; u++)
		if (u->restarts && u->is_active && has_lost_its_server(u))
			stop(u);
	return code;
}
