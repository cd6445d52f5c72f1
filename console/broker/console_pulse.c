/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pulse that runs on this machine: its file, its status, and whether it would start again. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_path.h"
#include "clu_running.h"
#include "clu_store.h"
#include "clu_table.h"
#include "console_effect.h"
#include "status_parts.h"
#include "status_pulse.h"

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

static const char *fos_started(char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/fos.started", clu_path(CLU_PATH_RUN));
	return ret;
}

bool console_fos_serves(void)
{
	char path[PATH_MAX];

	return !access(fos_started(path), F_OK);
}

/* Adds the failover services that are started here, else those of the file, if it has any. */
static void add_failover_services(json_t *to)
{
	struct clu_buf text = CLU_BUF_INIT, out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	char started[PATH_MAX];
	const char *file = console_fos_serves() ? fos_started(started) : console_pulse_file();
	json_t *services;

	if (clu_store_read(file, CONSOLE_MAX_LVS_FILE, &text) < 0 || !console_wants_fos(clu_buf_text(&text)))
		return;
	services = console_run_json((const char *[]){ "fos", "-t", "--json", "-c", file, NULL }).body;
	json_object_set_new(to, "failover_services", json_is_array(services) ? services : json_array());
	/* COMPAT: the text of "fos -t". */
	json_object_set_new(to, "failover", clu_json_text(CONSOLE_RUN(&out, &err, "fos", "-t", "-c", file) ? "" : clu_buf_text(&out)));
}

struct console_answer console_pulse(void)
{
	struct clu_buf why = CLU_BUF_INIT;
	json_t *all = status_pulse(&why);

	if (!all)
		return console_error(502, "%s", clu_buf_text(&why));
	add_failover_services(all);
	return console_ok(all);
}

static json_t *before_restart(void)
{
	return json_pack("{s:i, s:o, s:b}", "pid", (int)pulse_pid(), "file", clu_json_text(console_pulse_file()), "heard",
		json_object_get(console_pulse().body, "heard_on") != NULL);
}

static enum console_progress settled_in(struct console_finding *f, const json_t *status)
{
	const char *state = console_string(status, "state"), *partner = console_string(status, "partner_state");
	bool active = !strcmp(state, "active"), partner_active = !strcmp(partner, "active");
	bool lost = json_is_true(json_object_get(f->before, "heard")) && !strcmp(partner, "silent");

	clu_buf_printf(&f->effect, "A new pulse runs with %s. Its state: %s. Its partner: %s.\n", console_pulse_file(), state,
		console_string(status, "partner"));
	if (lost)
		clu_buf_str(&f->effect, "It no longer hears its partner, so both may serve. The keys of the pair must be equal on "
					"both machines: copy the file, and restart pulse there too.\n");
	if (json_object_get(status, "failure"))
		clu_buf_printf(&f->effect, "This router cannot serve: %s\n", console_string(status, "failure"));
	if (json_object_get(status, "stop"))
		clu_buf_printf(&f->effect, "Its stop %s.\n", console_string(status, "stop"));
	if (!strcmp(console_string(status, "file_state"), "differs"))
		clu_buf_str(&f->warning, "The partner has another lvs.cf, and serves by its own. Copy the right one.\n");
	if (json_object_get(status, "failure") || json_object_get(status, "stop") || (lost && active))
		return CONSOLE_MISSED;
	return (active && !partner_active) || (!strcmp(state, "standby") && partner_active) ? CONSOLE_REACHED : CONSOLE_PENDING;
}

/* systemd takes pulse for started before it has heard its partner or started anything. */
static enum console_progress look_restarted(struct console_finding *f)
{
	struct console_answer status = console_pulse();
	enum console_progress progress = CONSOLE_MISSED;

	if (status.status != 200)
		clu_buf_printf(&f->effect, "pulse is not back. See \"systemctl status pulse\".\n%s\n", console_string(status.body, "error"));
	else if (pulse_pid() == json_integer_value(json_object_get(f->before, "pid")))
		clu_buf_str(&f->effect, "The former pulse still runs. See \"systemctl status pulse\".\n");
	else if (strcmp(console_pulse_file(), console_string(f->before, "file")) != 0)
		clu_buf_printf(&f->effect, "The new pulse runs with %s, not with %s. See PULSE_OPTS in /etc/default/hawser.\n",
			console_pulse_file(), console_string(f->before, "file"));
	else
		progress = settled_in(f, status.body);
	json_decref(status.body);
	return progress;
}

const struct console_effect console_pulse_restarted = { before_restart, look_restarted, 120 };

/* fos.started ends with the file by which the services run. fos writes it after the stops, and before the starts. */
static enum console_progress look_reloaded(struct console_finding *f)
{
	const char *text = console_string(f->arguments, "text"), *kept;
	struct clu_buf started = CLU_BUF_INIT, said = CLU_BUF_INIT;
	enum console_progress progress = CONSOLE_PENDING;
	char path[PATH_MAX];

	if (clu_store_read(fos_started(path), 2 * (size_t)CONSOLE_MAX_LVS_FILE, &started) < 0) {
		clu_buf_str(&f->effect, "The failover services no longer run on this machine. See fos.log.\n");
		return CONSOLE_MISSED;
	}
	/* Lines with looked-up addresses and devices come first, then an empty one. */
	for (kept = clu_buf_text(&started); *kept && *kept != '\n'; kept += *kept == '\n')
		kept += strcspn(kept, "\n");
	if (!*kept || strcmp(kept + 1, text) != 0)
		clu_buf_str(&f->effect, "The failover services still run by the former file. See fos.log.\n");
	else if (CONSOLE_RUN(&said, &said, "fos", "--check"))
		clu_buf_printf(&f->effect, "The failover services fail their check: %s", clu_buf_text(&said));
	else
		progress = CONSOLE_REACHED;
	clu_buf_free(&started);
	clu_buf_free(&said);
	return progress;
}

/* The job of a file from another console has 27 s. */
const struct console_effect console_fos_reloaded = { NULL, look_reloaded, 15 };
