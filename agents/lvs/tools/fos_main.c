/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fos: Piranha's two modes, and the commands by which pulse drives it as it drives lvsd. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_args.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_stdout.h"
#include "clu_table.h"
#include "clu_usage.h"
#include "fos_services.h"
#include "lvs_clock.h"
#include "lvsd.h"
#include "lvsd_run.h"
#include "pulse_core.h"

#define ANNOUNCEMENTS 4 /* after that of the start */

enum mode { ACTIVE = 'F',
	MONITOR = 'f',
	TEST = 't',
	TEST_JSON = 'j',
	ENSURE = 256,
	RELOAD,
	STOP,
	CHECK,
	STANDBY,
	ANNOUNCE };

static const struct clu_usage usage = {
	.head = "usage: fos MODE [OPTION]...\n"
		"Runs the failover blocks of an lvs.cf with service = fos on this machine. pulse calls it on the right router.\n\n"
		"Modes:\n",
	.tail = "\nExit code: 0 success, 1 failure, 2 wrong usage, 3 not started here, 4 a service runs here (--standby).\n"
		"See fos(8), pulse(8) and lvs.cf(5).\n",
	.column = 25,
	.options = {
		{ ACTIVE, true, "active", "", "start the services, and stop them on SIGTERM; SIGHUP reads the file again" },
		{ MONITOR, true, "monitor", "", "check the services wherever they run, and end when one fails" },
		{ TEST, true, "test-start", "", "check the configuration and list its services" },
		{ ENSURE, false, "ensure", "", "add the addresses, start what does not run, restart what fails its check" },
		{ RELOAD, false, "reload", "", "the same, only if they were started here; restart nothing that still listens" },
		{ STOP, false, "stop", "", "stop the services, verify that they are gone, remove the addresses" },
		{ CHECK, false, "check", "", "do the started services pass their checks?" },
		{ STANDBY, false, "standby", "", "are all services stopped on this machine?" },
		{ ANNOUNCE, false, "announce", "", "tell the neighbours again where the addresses are" },
		CLU_USAGE_TEXT(0, "\n"),
		{ 'c', true, "configfile", "=FILE", "configuration, default " LVSD_DEFAULT_CONF },
		{ TEST_JSON, false, "json", "", "--test-start: list them as JSON" },
		{ 'n', true, "nodaemon", "", "--active, --monitor: stay in the foreground and log to stderr" },
		{ 'N', false, "nofork", "", "stay in the foreground, log as a daemon does" },
		{ 'v', true, "verbose", "", "log more" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "version" },
	},
};

static void list_services(const struct lvs_conf *conf, bool json)
{
	char text[LVS_ADDR_TEXT], address[LVS_ADDR_TEXT + sizeof("/tcp")];
	json_t *all = json_array();

	for (const struct lvs_virtual *v = conf->virtuals; v < conf->virtuals + conf->n_virtuals; v++) {
		(void)lvs_addr_port_text(&v->vip.addr, v->port, text);
		snprintf(address, sizeof(address), "%s/%s", text, v->udp ? "udp" : "tcp");
		if (json)
			json_array_append_new(all,
				json_pack("{s:o, s:s, s:o}", "name", clu_json_text(v->name), "address", address, "device",
					clu_json_text(v->vip.label)));
		else
			printf("%s: %s on %s\n", v->name, address, v->vip.label);
	}
	if (json)
		clu_json_print(stdout, all);
	json_decref(all);
}

/* Returns 0 when a service that answered is lost, and -ETIMEDOUT when one never answered. */
static int monitor(struct fos *f, const struct lvs_conf *conf)
{
	uint64_t begin_ms = lvs_now_ms(), due_ms[LVS_MAX_VIRTUALS] = { 0 };
	bool seen[LVS_MAX_VIRTUALS] = { false };
	char text[LVS_ADDR_TEXT];

	for (;; (void)lvs_runner_pause(&f->runner, 1000)) {
		for (unsigned i = 0; i < conf->n_virtuals; i++) {
			const struct lvs_virtual *v = &conf->virtuals[i];
			uint64_t timeout_ms = (uint64_t)v->check.timeout_s * 1000;

			if (lvs_now_ms() < due_ms[i])
				continue;
			due_ms[i] = lvs_now_ms() + (uint64_t)lvs_interval_s(&v->check) * 1000;
			(void)lvs_addr_port_text(&v->vip.addr, v->port, text);
			if (!lvs_runner_check(&f->runner, &v->check, &v->vip.addr, v->check_port ? v->check_port : v->port)) {
				clu_log(seen[i] ? CLU_DEBUG : CLU_NOTICE, "service %s answers on %s", v->name, text);
				seen[i] = true;
			} else if (seen[i]) {
				clu_log(CLU_WARNING, "Exiting due to connection failure of %s: %s", text, f->runner.why);
				return 0;
			} else if (lvs_now_ms() >= begin_ms + FOS_PATIENCE * timeout_ms) {
				clu_buf_printf(&f->why, "Timeout waiting for remote service %s: %s\n", text, f->runner.why);
				return -ETIMEDOUT;
			}
		}
	}
}

static int act(struct fos *f, enum mode mode, const struct fos_file *started, const struct fos_file *wanted)
{
	if (mode == ENSURE || mode == RELOAD)
		return fos_ensure(f, started, wanted, mode == RELOAD);
	if (mode == STOP)
		return fos_stop(f, started->conf ? started : wanted, started->conf != NULL);
	if (mode == CHECK)
		return fos_check(f, started->conf);
	if (mode == STANDBY)
		return fos_check_stopped(f, wanted->conf);
	if (mode == MONITOR)
		return monitor(f, wanted->conf);
	if (mode == ANNOUNCE)
		return fos_announce(f, started->conf);
	list_services(wanted->conf, mode == TEST_JSON);
	return 0;
}

static bool changes_services(enum mode mode)
{
	return mode == ENSURE || mode == RELOAD || mode == STOP || mode == ACTIVE;
}

static void log_lines(const char *text)
{
	for (size_t len; (len = strcspn(text, "\n")) != 0; text += len + (text[len] != '\0'))
		clu_log(CLU_ERR, "%.*s", (int)len, text);
}

/* Returns the exit code. */
static int run(enum mode mode, const char *file)
{
	struct fos_file started = { .state = CLU_BUF_INIT }, wanted = { .state = CLU_BUF_INIT };
	bool needs_start = mode == RELOAD || mode == CHECK || mode == ANNOUNCE;
	struct fos f;
	int r = fos_init(&f, changes_services(mode)), code = LVSD_FAILED;

	if (r >= 0 && (needs_start || changes_services(mode)))
		r = fos_state_load(&started, &f.why);
	if (r >= 0 && needs_start && !started.conf) {
		clu_buf_str(&f.why, "the services are not started on this machine; \"pulse --status\" shows which router serves\n");
		code = LVSD_NOT_RUNNING;
		r = -ESRCH;
	}
	if (r >= 0 && !(started.conf && (mode == STOP || mode == CHECK || mode == ANNOUNCE))) {
		r = fos_file_load(file, &wanted, &f.why);
		if (r < 0 && mode == STOP) {
			clu_buf_str(&f.why, "fos has started nothing on this machine; it cannot look for other services without the file\n");
			code = LVSD_NOT_RUNNING;
		}
	}
	if (r >= 0 && (r = act(&f, mode, &started, &wanted)) == -EBUSY && mode == STANDBY)
		code = PULSE_FOS_RUNS_HERE;
	if (r < 0 && !f.why.len)
		clu_buf_printf(&f.why, "%s\n", strerror(-r));
	if (changes_services(mode) || mode == MONITOR)
		log_lines(clu_buf_text(&f.why));
	else if (r < 0)
		fprintf(stderr, "fos: %s", clu_buf_text(&f.why));
	fos_file_done(&started);
	fos_file_done(&wanted);
	fos_done(&f);
	return r < 0 ? code : LVSD_OK;
}

static bool go_background(void)
{
	if (!daemon(0, 0))
		return true;
	clu_log(CLU_ERR, "cannot go into the background: %s; use --nofork", strerror(errno));
	return false;
}

static int run_active(const char *file, int lock, bool foreground)
{
	unsigned announced = 0;
	sigset_t signals;
	bool serves;
	int code;

	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	sigaddset(&signals, SIGHUP);
	(void)sigprocmask(SIG_BLOCK, &signals, NULL);
	serves = run(ENSURE, file) == LVSD_OK && (foreground || go_background()) && lvsd_run_write_pid(lock, getpid()) == 0;
	while (serves) {
		int sig = sigtimedwait(&signals, NULL, announced < ANNOUNCEMENTS ? &(struct timespec){ 1, 0 } : NULL);

		if (sig == SIGTERM || sig == SIGINT)
			break;
		if (sig == SIGHUP) {
			(void)clu_log_reopen();
			(void)run(RELOAD, file);
		} else if (announced++ < ANNOUNCEMENTS && run(ANNOUNCE, file) == LVSD_OK && announced == ANNOUNCEMENTS) {
			clu_log(CLU_INFO, "gratuitous fos arps finished");
		}
	}
	code = run(STOP, file);
	return serves ? code : LVSD_FAILED;
}

/* One fos at a time starts and stops. Returns the locked descriptor, or -1 after a message. */
static int take_lock(void)
{
	char path[PATH_MAX];
	pid_t other = 0;
	int lock;

	(void)clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0);
	lock = lvsd_run_lock(fos_run_path("fos.pid", path), &other);
	if (lock == -EWOULDBLOCK)
		fprintf(stderr, "fos: another fos runs (pid %d); wait for it, or end a \"fos --active\" with SIGTERM\n", (int)other);
	else if (lock < 0 || lvsd_run_write_pid(lock, getpid()) < 0)
		fprintf(stderr, "fos: %s: %s; needs root and a run directory that can be written\n", path,
			strerror(lock < 0 ? -lock : errno));
	else
		return lock;
	return -1;
}

int main(int argc, char **argv)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&usage);
	static char absolute[PATH_MAX];
	const char *file = LVSD_DEFAULT_CONF;
	bool given[ANNOUNCE + 1] = { false }, foreground;
	int c, mode = 0, n_modes = 0, lock = -1;

	clu_stdout_watch("fos");
	while ((c = clu_getopt(argc, argv, spec.letters, spec.longs, "c", LVSD_USAGE)) != -1) {
		if (!given[c] && (c == ACTIVE || c == MONITOR || c >= ENSURE)) {
			mode = c;
			n_modes++;
		}
		given[c] = true;
		file = c == 'c' ? optarg : file;
	}
	if (!given['?'] && (given['h'] || given['V'])) {
		if (given['h'])
			clu_usage_print(&usage);
		else
			puts("fos (hawser) " PACKAGE_VERSION);
		return LVSD_OK;
	}
	if (given['?'] || optind < argc || n_modes > 1 || (!n_modes && !given[TEST])) {
		fputs("fos: takes one mode, such as --active or --monitor, and no arguments; see \"fos --help\"\n", stderr);
		return LVSD_USAGE;
	}
	if (given[TEST])
		return run(given[TEST_JSON] ? TEST_JSON : TEST, file);
	if (given[TEST_JSON]) {
		fputs("fos: --json goes only with --test-start; nothing was done\n", stderr);
		return LVSD_USAGE;
	}
	if (realpath(file, absolute))
		file = absolute;
	foreground = given['n'] || given['N'];
	/* logrotate sends SIGHUP to the holder of every pid file. */
	if (changes_services(mode) && mode != ACTIVE)
		(void)signal(SIGHUP, SIG_IGN);
	if (changes_services(mode) && (lock = take_lock()) < 0)
		return LVSD_FAILED;
	if (changes_services(mode) || mode == MONITOR)
		(void)clu_log_open("fos", !given['N'], given['v']);
	if (mode == MONITOR && !foreground && (run(TEST, file) != LVSD_OK || fflush(stdout) || !go_background()))
		return LVSD_FAILED;
	return mode == ACTIVE ? run_active(file, lock, foreground) : run(mode, file);
}
