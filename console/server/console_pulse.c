/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pulse that runs on this machine: its file, its status, and whether it would start again. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <regex.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"
#include "clu_table.h"
#include "console_verbs.h"

#define DEFAULT_FILE "/etc/sysconfig/ha/lvs.cf"
#define MAX_ARGUMENTS 64

/* Or a negative errno. */
static pid_t pulse_pid(void)
{
	struct clu_buf number = CLU_BUF_INIT;
	char path[PATH_MAX];
	long pid;
	int r;

	snprintf(path, sizeof(path), "%s/pulse.pid", clu_path(CLU_PATH_RUN));
	r = clu_store_read(path, 32, &number);
	pid = strtol(clu_buf_text(&number), NULL, 10);
	if (r < 0 || pid < 2)
		return r < 0 ? r : -ESRCH;
	return (pid_t)pid;
}

int console_pulse_reload(void)
{
	pid_t pid = pulse_pid();

	if (pid < 0)
		return pid;
	return kill(pid, SIGHUP) ? -errno : 0;
}

const char *console_pulse_file(void)
{
	static const struct option options[] = { { "configfile", required_argument, NULL, 'c' }, { 0 } };
	static struct clu_buf line;
	char path[64], *argv[MAX_ARGUMENTS + 1] = { NULL };
	const char *file = DEFAULT_FILE;
	int argc = 0, option;

	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pulse_pid());
	clu_buf_free(&line);
	if (!clu_running("pulse") || clu_store_read(path, 1u << 16, &line) < 0)
		return file;
	for (size_t at = 0; at < line.len && argc < MAX_ARGUMENTS; at += strlen(line.data + at) + 1)
		argv[argc++] = line.data + at;
	optind = opterr = 0;
	while ((option = getopt_long(argc, argv, "c:", options, NULL)) != -1)
		file = option == 'c' && *optarg == '/' ? optarg : file;
	return file;
}

bool console_wants_fos(const char *text)
{
	regex_t line;

	return !regcomp(&line, "^[ \t]*service[ \t]*=[ \t]*[\"']?fos", REG_EXTENDED | REG_NEWLINE | REG_NOSUB | REG_ICASE) &&
	       !regexec(&line, text, 0, NULL, 0);
}

struct console_answer console_pulse_judge_restart(const struct console_call *c)
{
	struct clu_buf said = CLU_BUF_INIT;

	if (!clu_running("pulse"))
		return console_error(409, "pulse does not run on this machine. Nothing was done.");
	if (CONSOLE_RUN(&said, &said, "pulse", "-t", "-c", console_pulse_file()))
		return console_error(409, "%spulse would not start again, so it was not stopped. Correct the file.",
			clu_buf_text(&said));
	if (CONSOLE_RUN(&said, &said, CONSOLE_SYSTEMCTL, "is-active", "--quiet", "pulse.service"))
		return console_error(409, "pulse was not started by systemd, or is starting or stopping. Nothing was done. "
					  "See \"systemctl status pulse\".");
	return (struct console_answer){ 200, NULL };
}

/* Those that are started here, else those of the file. NULL: it has none. */
static json_t *failover_services(void)
{
	struct clu_buf text = CLU_BUF_INIT, out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	char started[PATH_MAX];
	const char *file;

	snprintf(started, sizeof(started), "%s/fos.started", clu_path(CLU_PATH_RUN));
	file = access(started, F_OK) ? console_pulse_file() : started;
	if (clu_store_read(file, CONSOLE_MAX_LVS_FILE, &text) < 0 || !console_wants_fos(clu_buf_text(&text)))
		return NULL;
	return clu_json_text(CONSOLE_RUN(&out, &err, "fos", "-t", "-c", file) ? "" : clu_buf_text(&out));
}

struct console_answer console_pulse(void)
{
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	json_t *all = json_object(), *services = failover_services();
	char *rest;

	if (CONSOLE_RUN(&out, &err, "pulse", "--status") || !out.len)
		return console_error(502, "%s", clu_buf_text(&err));
	for (char *line = strtok_r(out.data, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
		static const char *const keys[][2] = { { "role", "role" }, { "state", "state" }, { "health", "health" },
			{ "failure", "failure" }, { "stop", "stop" }, { "partner", "partner" }, { "heard on", "heard_on" },
			{ "last heartbeat", "last_heartbeat" }, { "lvs.cf", "file" } };
		const char *key = strsep(&line, ":");

		for (size_t i = 0; line && i < sizeof(keys) / sizeof(keys[0]); i++)
			if (!strcmp(key, keys[i][0]))
				json_object_set_new(all, keys[i][1], clu_json_text(line + (*line == ' ')));
	}
	if (services)
		json_object_set_new(all, "failover", services);
	return console_ok(all);
}
