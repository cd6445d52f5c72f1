/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pulse: Piranha's options in front of the common shell. */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "clu_client.h"
#include "clu_notify.h"
#include "clu_stdout.h"
#include "clu_usage.h"
#include "fos_conf.h"
#include "ip_keeper.h"
#include "lvs_parse.h"
#include "lvsd.h"
#include "pulse_net.h"

#define RETRY_MS 2000 /* for a host name, or a corrected file */

static const struct clu_usage usage = {
	.head = "usage: pulse [OPTION]...\n"
		"Runs the LVS router or the failover services of an lvs.cf on one of two machines, without a cluster.\n"
		"Start it on both.\n\n",
	.tail = "\nExit code: 0 success, 1 failure, 2 wrong usage, 3 not running (--status), 4 runs already.\n"
		"See pulse(8) and lvs.cf(5).\n",
	.column = 25,
	.options = {
		{ 'c', true, "configfile", "=FILE", "configuration, default " LVSD_DEFAULT_CONF },
		{ 'f', true, "foreground", "", NULL },
		{ 'n', true, "nodaemon", "", "stay in the foreground and log to stderr" },
		{ 'v', true, "verbose", "", "log more" },
		{ 't', true, "test-start", "", "check the configuration, print this machine's role, start nothing" },
		{ 'F', false, "forceactive", "", "start the router without waiting for the partner" },
		{ 'd', false, "director", "=WHICH", "for lvsd: auto (default), ipvs or nft" },
		{ 'l', false, "lvsd", "=PATH", "default " HAWSER_SBIN_DIR "/lvsd" },
		{ 'o', false, "fos", "=PATH", "for service = fos, default " HAWSER_SBIN_DIR "/fos" },
		{ 's', false, "status", "", "show role, state and partner of the running pulse" },
		{ 'h', true, "help", "", "this text" },
		{ 'V', true, "version", "", "version" },
	},
};

static void *core_new(void *ctx, const char **why)
{
	return pulse_new(&((struct pulse_net_setup *)ctx)->core);
}

static int status(void)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = clu_client_dump("pulse", CLU_CLIENT_DEADLINE_MS, &text);

	if (r == -ECONNREFUSED)
		fputs("pulse: not running on this machine; start it with \"systemctl start pulse\"\n", stderr);
	else if (r < 0)
		fprintf(stderr, "pulse: cannot be asked: %s; ask as root, and look at its log\n", strerror(-r));
	else
		fputs(clu_buf_text(&text), stdout);
	clu_buf_free(&text);
	return r == -ECONNREFUSED ? LVSD_NOT_RUNNING : r < 0;
}

static int read_setup(struct pulse_net_setup *s, struct clu_buf *errs)
{
	struct clu_buf warns = CLU_BUF_INIT; /* lvsd logs them */
	struct lvs_conf *conf = NULL;
	int r = lvs_conf_load(s->core.file, false, &conf, errs, &warns);

	s->core.fos = r >= 0 && fos_conf_wanted(conf);
	if (s->core.fos)
		r = fos_conf_select(s->core.file, conf, errs);
	else if (r >= 0 && lvs_conf_check(s->core.file, conf, errs, &warns))
		r = -EINVAL;
	if (r >= 0)
		r = pulse_net_prepare(conf, s, errs);
	lvs_conf_free(conf);
	clu_buf_free(&warns);
	return r;
}

/* At boot, a bond or DHCP may bring the address late. The shell has not opened the log yet. */
static int await_address(struct pulse_net_setup *s, struct clu_buf *errs)
{
	int changes = hwip_changes_open(), r;

	fprintf(stderr, "pulse: waiting for the network: %s", clu_buf_text(errs));
	syslog(LOG_DAEMON | LOG_WARNING, "waiting for the network: %s", clu_buf_text(errs));
	(void)clu_notify("STATUS=waiting for the address of primary or backup; see \"pulse -t\"");
	do {
		hwip_changes_wait(changes, RETRY_MS);
		clu_buf_free(errs);
	} while ((r = read_setup(s, errs)) == -EADDRNOTAVAIL);
	(void)clu_notify("STATUS=");
	if (changes >= 0)
		close(changes);
	return r;
}

static int prepare(struct pulse_net_setup *s, bool may_wait)
{
	struct clu_buf errs = CLU_BUF_INIT;
	int r = read_setup(s, &errs);

	if (r == -EADDRNOTAVAIL && may_wait)
		r = await_address(s, &errs);
	if (r < 0)
		fprintf(stderr, "pulse: %s", errs.len ? clu_buf_text(&errs) : "out of memory\n");
	clu_buf_free(&errs);
	return r;
}

static int run(struct pulse_net_setup *s, bool foreground, bool verbose)
{
	const struct clu_daemon daemon = {
		.ops = &pulse_ops,
		.want = CLU_WANT_OUTPUT,
		.opt_ctx = s,
		.core_new = core_new,
		.core_free = free,
		.device = &pulse_net_ops,
	};
	char name[] = "pulse", stay[] = "-f", debug[] = "-D", *argv[4] = { name };
	int argc = 1;

	if (foreground)
		argv[argc++] = stay;
	if (verbose)
		argv[argc++] = debug;
	optind = 0;
	return clu_shell_main(&daemon, argc, argv);
}

int main(int argc, char **argv)
{
	const struct clu_getopt_spec spec = clu_usage_spec(&usage);
	static struct pulse_net_setup s = {
		.core = { .program = HAWSER_SBIN_DIR "/lvsd", .file = LVSD_DEFAULT_CONF, .director = "auto" },
	};
	static char file[PATH_MAX];
	const char *fos = HAWSER_SBIN_DIR "/fos";
	bool given[UCHAR_MAX + 1] = { false };
	int c;

	clu_stdout_watch("pulse");
	while ((c = getopt_long(argc, argv, spec.letters, spec.longs, NULL)) != -1) {
		given[c] = true;
		s.core.file = c == 'c' ? optarg : s.core.file;
		s.core.program = c == 'l' ? optarg : s.core.program;
		fos = c == 'o' ? optarg : fos;
		s.core.director = c == 'd' ? optarg : s.core.director;
	}
	if (given['?'] || optind < argc) {
		fputs("pulse: takes options only; see \"pulse --help\"\n", stderr);
		return LVSD_USAGE;
	}
	if (given['h'] || given['V']) {
		if (given['h'])
			clu_usage_print(&usage);
		else
			puts("pulse (hawser) " PACKAGE_VERSION);
		return LVSD_OK;
	}
	if (given['s'])
		return status();
	/* The daemon changes to "/". */
	if (realpath(s.core.file, file))
		s.core.file = file;
	s.core.force_active = given['F'];
	if (prepare(&s, !given['t'] && (given['f'] || given['n'])) < 0)
		return LVSD_FAILED;
	if (s.core.fos)
		s.core.program = fos;
	if (!given['t'])
		return run(&s, given['f'] || given['n'], given['v']);
	printf("%s: this machine is the %s; heartbeat channels: %u\n", s.core.file, s.core.primary ? "primary" : "backup", s.n_channels);
	return LVSD_OK;
}
