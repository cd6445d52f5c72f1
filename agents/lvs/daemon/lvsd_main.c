/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvsd: options and the forms of running it. */
#include "config.h"

#include "lvsd.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "clu_ipc_server.h"
#include "clu_path.h"
#include "clu_stdout.h"
#include "clu_table.h"
#include "clu_usage.h"
#include "lvs_clock.h"
#include "lvs_nft_text.h"
#include "lvs_parse.h"
#include "lvsd_peers.h"
#include "lvsd_run.h"
#include "lvsd_status.h"
#include "lvsd_takeover.h"
#include "pulse_core.h"

#define PENDING_MS 50 /* between questions for the verdict of a reload that waits for host names */

enum mode { MODE_RUN,
	MODE_TEST,
	MODE_STATUS,
	MODE_CHECK,
	MODE_STOP,
	MODE_RELOAD,
	MODE_STANDBY,
	MODE_ANNOUNCE };

enum {
	OPT_NOFORK = 256,
	OPT_STATUS,
	OPT_JSON,
	OPT_CHECK,
	OPT_STOP,
	OPT_RELOAD,
	OPT_NAME,
	OPT_DIRECTOR,
	OPT_INLINE,
	OPT_ENSURE,
	OPT_NO_RESTORE,
	OPT_DRY_RUN,
	OPT_STANDBY,
	OPT_ANNOUNCE
};

static const struct clu_usage help = {
	.head = "usage: lvsd [OPTION]...\n"
		"Runs an LVS router: the virtual servers, floating addresses and health checks of an lvs.cf.\n"
		"Returns when the table is in the kernel and the addresses are up; the daemon goes on behind.\n"
		"\n",
	.column = 25,
	.options = {
		{ 'c', true, "configfile", "=FILE", "configuration, default " LVSD_DEFAULT_CONF },
		{ OPT_INLINE, false, "inline", "", "FILE holds the form for an attribute of cluster.conf: \";\" ends a line" },
		{ OPT_NAME, false, "name", "=NAME",
			"name of this router, default " LVSD_DEFAULT_NAME "; several may run side by side" },
		{ OPT_DIRECTOR, false, "director", "=WHICH",
			"auto (default: ipvs where the kernel has it, else nft), ipvs or nft" },
		{ OPT_ENSURE, false, "ensure", "",
			"fine when it serves already; a broken one is replaced, and its connections go on" },
		{ OPT_NO_RESTORE, false, "no-restore", "", "do not put a removed address back; --check fails instead" },
		{ 'p', true, "pidfile", "=FILE", "default: lvsd-NAME.pid in the run directory" },
		{ 'f', true, "foreground", "", NULL },
		{ 'n', true, "nodaemon", "", "stay in the foreground and log to stderr" },
		{ OPT_NOFORK, false, "nofork", "", "stay in the foreground, log as a daemon does" },
		{ 'v', true, "verbose", "", "log more" },
		{ 't', true, "test-start", "", "read and check the configuration, print it with every default, touch nothing" },
		{ OPT_STATUS, false, "status", "", "show virtual servers, real servers and their checks (--json: as JSON)" },
		{ OPT_JSON, false, "json", "", "" },
		{ OPT_CHECK, false, "check", "", "ask the running daemon whether table and addresses are really there" },
		{ OPT_RELOAD, false, "reload", "",
			"have the running daemon read its configuration again and report its verdict;\n"
			"with -c: that file from now on" },
		{ OPT_DRY_RUN, false, "dry-run", "", "show what --reload would change or refuse, and change nothing" },
		{ OPT_ANNOUNCE, false, "announce", "",
			"have the running daemon tell the neighbours again where its addresses are" },
		{ OPT_STANDBY, false, "standby", "",
			"with syncdaemon = 1: receive connections and server states from the router that serves;\n"
			"under rgmanager also report this node's fitness" },
		{ OPT_STOP, false, "stop", "", "end the daemon, wait for its end, and clean up after one that was killed" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "version" },
	},
	.tail = "\nExit code: 0 success, 1 failure, 2 wrong usage, 3 not running (--status, --check, --reload).\n"
		"See lvsd(8), lvsadm(8) and lvs.cf(5).\n",
};

static int do_status(const struct lvsd_opts *o, bool json)
{
	json_t *status;
	int r = lvsd_ask(o->name, "status", LVSD_CLIENT_MS, &status);

	if (r < 0)
		return lvsd_ask_failed("lvsd", o->name, r, LVSD_CLIENT_MS);
	if (json)
		clu_json_print(stdout, status);
	else
		lvsd_status_print(stdout, status);
	json_decref(status);
	return LVSD_OK;
}

/* quiet: nothing is said. */
static int do_check(const struct lvsd_opts *o, bool quiet)
{
	json_t *said;
	int r = lvsd_ask(o->name, "verify", LVSD_CLIENT_MS, &said);
	bool ok;

	if (r < 0)
		return quiet ? LVSD_FAILED : lvsd_ask_failed("lvsd", o->name, r, LVSD_CLIENT_MS);
	ok = json_is_true(json_object_get(said, "ok"));
	if (!ok && !quiet)
		fprintf(stderr, "lvsd: \"%s\" runs, but: %s; restart it to put things right\n", o->name,
			json_string_value(json_object_get(said, "why")));
	else if (!quiet && json_is_string(json_object_get(said, "warning")))
		fprintf(stderr, LVSD_WARNING "%s\n", json_string_value(json_object_get(said, "warning")));
	json_decref(said);
	return ok ? LVSD_OK : LVSD_FAILED;
}

static int stop_and_clean(const struct lvsd_opts *o)
{
	struct clu_buf why = CLU_BUF_INIT;
	pid_t pid = 0;
	int fd;
	int r = lvsd_run_stop(o->pidfile, LVSD_STOP_MS);

	if (r < 0) {
		fprintf(stderr, "lvsd: \"%s\" cannot be ended: %s; see %s\n", o->name, strerror(-r), o->pidfile);
		return LVSD_FAILED;
	}
	if (r == 2)
		fprintf(stderr, "lvsd: \"%s\" did not end within %d s and was killed; cleaning up after it\n", o->name,
			LVSD_STOP_MS / 1000);
	/* With the lock, so that no daemon starts while its addresses are taken away. */
	fd = lvsd_run_lock(o->pidfile, &pid);
	if (fd < 0 && fd != -ENOENT) {
		fprintf(stderr, "lvsd: \"%s\": %s: %s; another lvsd of this name is starting, stop again\n", o->name,
			o->pidfile, strerror(-fd));
		return LVSD_FAILED;
	}
	if (fd >= 0)
		clu_ipc_sweep("lvsd", lvsd_run_read_pid(fd));
	r = lvsd_clean(o, &why);
	if (r < 0)
		fprintf(stderr, "lvsd: \"%s\": not all could be taken away: %s\n", o->name,
			why.len ? clu_buf_text(&why) : strerror(-r));
	clu_buf_free(&why);
	if (fd >= 0)
		close(fd);
	return r < 0 ? LVSD_FAILED : LVSD_OK;
}

/* With connection sync a standby process stays, from which the next router can get the connections. */
static int do_stop(const struct lvsd_opts *o)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct lvsd_record rec;
	int code;

	(void)lvsd_state_read(o->name, &rec);
	code = stop_and_clean(o);
	if (code == LVSD_OK && rec.sync) {
		struct lvsd_opts stopped = *o;

		stopped.director = rec.director;
		if (lvsd_standby(&stopped, rec.sync, true, &why) < 0)
			fprintf(stderr, "lvsd: warning: %s", clu_buf_text(&why));
	}
	lvsd_record_done(&rec);
	clu_buf_free(&why);
	return code;
}

static int do_test(const struct lvsd_opts *o)
{
	struct clu_buf errs = CLU_BUF_INIT, warns = CLU_BUF_INIT, text = CLU_BUF_INIT;
	struct lvs_conf *conf;
	int r = lvsd_load(o, &conf, &errs, &warns);

	if (r >= 0 && !strcmp(o->director, "nft") && (r = lvs_nft_check(o->conf_file, conf, &errs)) < 0)
		lvs_conf_free(conf);
	if (r >= 0)
		lvsd_test_names(o, conf, &warns);
	fputs(clu_buf_text(&warns), stderr);
	fputs(clu_buf_text(&errs), stderr);
	if (r >= 0) {
		lvs_conf_dump(conf, &text);
		fputs(clu_buf_text(&text), stdout);
		lvs_conf_free(conf);
	}
	clu_buf_free(&errs);
	clu_buf_free(&warns);
	clu_buf_free(&text);
	return r < 0 ? LVSD_FAILED : LVSD_OK;
}

static int do_run(const struct lvsd_opts *o, bool foreground, bool ensure)
{
	pid_t other = 0;
	int lock, r;

	r = clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0);
	lock = r < 0 ? r : lvsd_run_lock(o->pidfile, &other);
	if (lock == -EWOULDBLOCK && ensure) {
		if (do_check(o, true) == LVSD_OK)
			return LVSD_OK;
		r = lvsd_run_kill(o->pidfile);
		lock = r < 0 ? r : lvsd_run_lock(o->pidfile, &other);
	}
	if (lock == -EWOULDBLOCK) {
		fprintf(stderr, "lvsd: \"%s\" runs already (pid %d); end it with \"lvsd --stop\", or give this one another"
				" --name\n",
			o->name, (int)other);
		return LVSD_FAILED;
	}
	if (lock < 0) {
		fprintf(stderr, "lvsd: %s: %s; needs root and a run directory that can be written\n", o->pidfile,
			strerror(-lock));
		return LVSD_FAILED;
	}
	(void)umask(022);
	return lvsd_run(o, lock, foreground);
}

static int do_standby(const struct lvsd_opts *o, bool file_given)
{
	struct clu_buf why = CLU_BUF_INIT;
	json_t *settings;
	int r = lvsd_standby_settings(o, !file_given, &settings, &why);

	if (lvsd_fitness_start(o->name, &why) < 0)
		r = -EIO;
	if (lvsd_run_holder(o->pidfile) == -ESRCH) {
		(void)clu_path_mkdirs(clu_path(CLU_PATH_RUN), 0);
		if (lvsd_standby(o, settings, false, &why) < 0)
			r = -EIO;
	}
	if (r < 0)
		fprintf(stderr, "lvsd: %s", clu_buf_text(&why));
	json_decref(settings);
	clu_buf_free(&why);
	return r < 0 ? LVSD_FAILED : LVSD_OK;
}

static int do_announce(const struct lvsd_opts *o)
{
	json_t *answer;
	int r = lvsd_ask(o->name, "announce", LVSD_CLIENT_MS, &answer);

	if (r < 0)
		return lvsd_ask_failed("lvsd", o->name, r, LVSD_CLIENT_MS);
	json_decref(answer);
	return LVSD_OK;
}

static const char *member(const json_t *answer, const char *key)
{
	const char *text = json_string_value(json_object_get(answer, key));

	return text ? text : "";
}

/* Prints the daemon's verdict on a configuration and frees it. Returns the exit code. */
static int tell_verdict(const struct lvsd_opts *o, json_t *answer, bool with_changes)
{
	bool ok = json_is_true(json_object_get(answer, "ok"));

	fputs(member(answer, "warnings"), stderr);
	if (!ok)
		fprintf(stderr, "%slvsd: \"%s\": the configuration is refused; the earlier one goes on\n", member(answer, "why"),
			o->name);
	else if (with_changes)
		fputs(*member(answer, "changes") ? member(answer, "changes") : "no change\n", stdout);
	json_decref(answer);
	return ok ? LVSD_OK : LVSD_FAILED;
}

static int ask_dry_run(const struct lvsd_opts *o, bool file_given, json_t **ret)
{
	json_t *request = json_pack("{s:s, s:s*, s:b}", "request", "dry-run", "file", file_given ? o->conf_file : NULL,
		"inline", o->is_inline);

	return lvsd_ask_json(o->name, request, LVSD_CHANGE_MS, ret);
}

static bool has_other_director(const struct lvsd_opts *o)
{
	json_t *status;
	bool other;

	if (!strcmp(o->director, "auto") || lvsd_ask(o->name, "status", LVSD_CLIENT_MS, &status) < 0)
		return false;
	other = strcmp(o->director, member(status, "director")) != 0;
	json_decref(status);
	return other;
}

static bool kernel_has_director(const struct lvsd_opts *o)
{
	struct clu_buf why = CLU_BUF_INIT;
	int r = strcmp(o->director, "ipvs") ? 0 : lvs_ipvs_probe(&why);

	if (r < 0)
		fprintf(stderr, "lvsd: %s", why.len ? clu_buf_text(&why) : "out of memory\n");
	clu_buf_free(&why);
	return r >= 0;
}

static int do_dry_run(const struct lvsd_opts *o, bool file_given)
{
	json_t *answer;
	int r;

	if (!kernel_has_director(o))
		return LVSD_FAILED;
	/* The daemon would judge the file by its own director. */
	if (has_other_director(o)) {
		printf("the director changes to %s, which needs a restart\n", o->director);
		return LVSD_OK;
	}
	r = ask_dry_run(o, file_given, &answer);
	return r < 0 ? lvsd_ask_failed("lvsd", o->name, r, LVSD_CHANGE_MS) : tell_verdict(o, answer, true);
}

/* Does the running daemon read another file than this one? One that does not answer is not asked twice. */
static bool reads_another_file(const struct lvsd_opts *o)
{
	json_t *answer;
	int r = lvsd_ask(o->name, "file", LVSD_CLIENT_MS, &answer);
	bool other;

	if (r < 0)
		return false;
	other = strcmp(o->conf_file, member(answer, "file")) != 0;
	json_decref(answer);
	return other;
}

/* A new daemon adopts the table of the one that reads another file. */
static int replace_daemon(const struct lvsd_opts *o)
{
	json_t *answer;
	int r = ask_dry_run(o, true, &answer);

	if (r >= 0 && tell_verdict(o, answer, false) != LVSD_OK)
		return LVSD_FAILED;
	if (r >= 0)
		r = lvsd_run_kill(o->pidfile);
	return r < 0 ? lvsd_ask_failed("lvsd", o->name, r, LVSD_CHANGE_MS) : do_run(o, false, false);
}

/* A daemon that is known by its pid file alone gives no verdict. */
static int signal_reload(const struct lvsd_opts *o, pid_t pid)
{
	if (pid < 0 || kill(pid, SIGHUP) < 0) {
		fprintf(stderr, "lvsd: \"%s\" cannot be signalled: %s\n", o->name, strerror(pid < 0 ? -pid : errno));
		return LVSD_FAILED;
	}
	fprintf(stderr, "lvsd: \"%s\" was signalled and gives no verdict: \"lvsd --status\" shows whether it took the file\n", o->name);
	return LVSD_OK;
}

/* file_given: the daemon must read this file from now on. */
static int do_reload(const struct lvsd_opts *o, bool file_given)
{
	uint64_t until = lvs_now_ms() + LVSD_CHANGE_MS;
	json_t *answer;
	int r;

	if (file_given && reads_another_file(o))
		return replace_daemon(o);
	r = lvsd_ask(o->name, "reload", LVSD_CHANGE_MS, &answer);
	if (r == -ECONNREFUSED && lvsd_run_holder(o->pidfile) > 0)
		return signal_reload(o, lvsd_run_holder(o->pidfile));
	while (r >= 0 && json_is_true(json_object_get(answer, "pending"))) {
		json_decref(answer);
		(void)poll(NULL, 0, PENDING_MS);
		r = lvs_now_ms() < until ? lvsd_ask(o->name, "reload-state", LVSD_CHANGE_MS, &answer) : -ETIMEDOUT;
	}
	return r < 0 ? lvsd_ask_failed("lvsd", o->name, r, LVSD_CHANGE_MS) : tell_verdict(o, answer, false);
}

static bool settle_takeover(struct lvsd_opts *o)
{
	int r = lvsd_takeover_settle(o->name);

	if (r < 0)
		fprintf(stderr, "lvsd: \"%s\": the process lvs-standby cannot be ended: %s; it may still add the addresses, so end it"
				" as root\n",
			o->name, strerror(-r));
	o->after_takeover = r > 0;
	return r >= 0;
}

int main(int argc, char **argv)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&help);
	static char conf[PATH_MAX], pidfile[PATH_MAX];
	struct lvsd_opts o = { .conf_file = LVSD_DEFAULT_CONF, .name = LVSD_DEFAULT_NAME, .director = "auto" };
	enum mode mode = MODE_RUN;
	bool foreground = false, json = false, ensure = false, file_given = false, dry_run = false;
	int c;

	clu_stdout_watch("lvsd");
	while ((c = getopt_long(argc, argv, spec.letters, spec.longs, NULL)) != -1) {
		switch (c) {
		case 'c':
			o.conf_file = optarg;
			file_given = true;
			break;
		case 'f':
		case 'n':
			foreground = o.to_stderr = true;
			break;
		case OPT_NOFORK:
			foreground = true;
			break;
		case 't':
			mode = MODE_TEST;
			break;
		case 'v':
			o.debug = true;
			break;
		case 'p':
			o.pidfile = optarg;
			break;
		case OPT_NAME:
			o.name = optarg;
			break;
		case OPT_DIRECTOR:
			o.director = optarg;
			break;
		case OPT_INLINE:
			o.is_inline = true;
			break;
		case OPT_ENSURE:
			ensure = true;
			break;
		case OPT_NO_RESTORE:
			o.no_restore = true;
			break;
		case OPT_STATUS:
			mode = MODE_STATUS;
			break;
		case OPT_CHECK:
			mode = MODE_CHECK;
			break;
		case OPT_STOP:
			mode = MODE_STOP;
			break;
		case OPT_RELOAD:
			mode = MODE_RELOAD;
			break;
		case OPT_DRY_RUN:
			dry_run = true;
			break;
		case OPT_STANDBY:
			mode = MODE_STANDBY;
			break;
		case OPT_ANNOUNCE:
			mode = MODE_ANNOUNCE;
			break;
		case OPT_JSON:
			json = true;
			break;
		case 'h':
			clu_usage_print(&help);
			return LVSD_OK;
		case 'V':
			printf("lvsd (hawser) %s\n", PACKAGE_VERSION);
			return LVSD_OK;
		default:
			fputs("lvsd: see \"lvsd --help\"\n", stderr);
			return LVSD_USAGE;
		}
	}
	if (optind < argc || !*o.name || strlen(o.name) >= LVS_NAME_MAX || strchr(o.name, '/')) {
		fprintf(stderr, "lvsd: \"%s\": %s; see \"lvsd --help\"\n", optind < argc ? argv[optind] : o.name,
			optind < argc ? "no arguments are taken" : "not usable as a name");
		return LVSD_USAGE;
	}
	if (dry_run && mode != MODE_RUN && mode != MODE_RELOAD) {
		fputs("lvsd: --dry-run goes with --reload only; see \"lvsd --help\"\n", stderr);
		return LVSD_USAGE;
	}
	/* The daemon changes to "/". */
	if (realpath(o.conf_file, conf))
		o.conf_file = conf;
	if (!o.pidfile && lvsd_run_path(o.name, LVSD_PID, pidfile) < 0) {
		fputs("lvsd: the run directory's name is too long\n", stderr);
		return LVSD_FAILED;
	}
	o.pidfile = o.pidfile ? o.pidfile : pidfile;
	if (dry_run)
		return do_dry_run(&o, file_given);
	if ((mode == MODE_RUN || mode == MODE_STOP) && !settle_takeover(&o))
		return LVSD_FAILED;
	switch (mode) {
	case MODE_ANNOUNCE:
		return do_announce(&o);
	case MODE_STANDBY:
		return do_standby(&o, file_given);
	case MODE_TEST:
		return do_test(&o);
	case MODE_STATUS:
		return do_status(&o, json);
	case MODE_CHECK:
		return do_check(&o, false);
	case MODE_STOP:
		return do_stop(&o);
	case MODE_RELOAD:
		return do_reload(&o, file_given);
	case MODE_RUN:
		break;
	}
	return do_run(&o, foreground, ensure);
}
