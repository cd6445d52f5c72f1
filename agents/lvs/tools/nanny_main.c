/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nanny: checks one server in turn, and keeps its entry in IPVS through ipvsadm. */
#include "config.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_stdout.h"
#include "lvs_clock.h"
#include "lvs_reply.h"
#include "lvs_runner.h"
#include "lvsd.h"
#include "nanny_core.h"
#include "nanny_options.h"

#define IPVSADM_DEADLINE_MS 10000
#define ABSENT (-1)
#define UNKNOWN (-2) /* an earlier nanny may have left an entry */

struct nanny {
	struct nanny_options o;
	struct nanny_server server;
	struct lvs_runner runner;
	char real[LVS_ADDR_TEXT], service[LVS_ADDR_TEXT]; /* as ipvsadm takes them */
	int signals;
	bool forced; /* no checks until SIGHUP */
	int64_t in_table; /* the weight, ABSENT or UNKNOWN */
	uint64_t begin_ms;
};

/* verb: a, e or d. */
static int ipvsadm(struct nanny *n, char verb, uint32_t weight)
{
	char command[] = { '-', verb, '\0' }, method[] = { '-', n->o.method, '\0' }, number[16];
	const char *argv[12] = { n->o.ipvsadm, command, n->o.check.udp ? "-u" : "-t", n->service };
	struct clu_buf line = CLU_BUF_INIT;
	unsigned argc = 4;

	if (n->o.fwmark)
		argv[2] = "-f";
	if (n->o.fwmark && n->o.server.family == AF_INET6)
		argv[argc++] = "-6";
	argv[argc++] = "-r";
	argv[argc++] = n->real;
	if (verb != 'd') {
		snprintf(number, sizeof(number), "%u", weight);
		argv[argc++] = method;
		argv[argc++] = "-w";
		argv[argc++] = number;
	}
	for (unsigned i = 0; i < argc; i++)
		clu_buf_printf(&line, " %s", argv[i]);
	clu_log(n->o.norun ? CLU_NOTICE : CLU_DEBUG, "%s:%s", n->o.norun ? "would run" : "running", clu_buf_text(&line));
	clu_buf_free(&line);
	if (n->o.norun)
		return 0;
	return lvs_runner_command(&n->runner, &(struct clu_run){ .argv = argv, .deadline_ms = IPVSADM_DEADLINE_MS });
}

/* The table may differ from what nanny did last, so an entry that cannot be added is edited, and the reverse. */
static int put_entry(struct nanny *n, uint32_t weight)
{
	bool there = n->in_table >= 0;
	char why[sizeof(n->runner.why)];

	if (!ipvsadm(n, there ? 'e' : 'a', weight))
		return 0;
	memcpy(why, n->runner.why, sizeof(why));
	if (!ipvsadm(n, there ? 'a' : 'e', weight))
		return 0;
	memcpy(n->runner.why, why, sizeof(why));
	return -EIO;
}

/* ipvsadm fails alike for a missing entry and for a refusal. Only the former lets an entry be added. */
static int remove_entry(struct nanny *n)
{
	return !ipvsadm(n, 'd', 0) || (!ipvsadm(n, 'a', 0) && !ipvsadm(n, 'd', 0)) ? 0 : -EIO;
}

static int set_entry(struct nanny *n, int64_t weight)
{
	if (weight == n->in_table || n->o.suppress || n->o.fos)
		return 0;
	if ((weight == ABSENT ? remove_entry(n) : put_entry(n, (uint32_t)weight)) < 0) {
		clu_log(CLU_ERR, "%s command failed for server %s of service %s: %s; nanny needs root, and the service in IPVS",
			n->o.ipvsadm, n->real, n->service, n->runner.why);
		return -EIO;
	}
	n->in_table = weight;
	return 0;
}

static void follow_load(struct nanny *n)
{
	int r = lvs_runner_check(&n->runner, &n->o.load, &n->o.server, 0);
	double load;

	if (!r && lvs_load_parse(n->runner.why, &load))
		nanny_loaded(&n->server, load);
	else if (r != -EINTR)
		clu_log(CLU_WARNING, "failed to read remote load: %s", n->runner.why);
}

static int judge_fos(struct nanny *n, bool ok)
{
	if (ok && !n->server.up)
		clu_log(CLU_NOTICE, "remote service %s is available", n->real);
	n->server.up |= ok;
	if (ok || (!n->server.up && lvs_now_ms() < n->begin_ms + (uint64_t)n->o.check.reentry_s * 1000))
		return NANNY_GO_ON;
	if (n->server.up)
		clu_log(CLU_WARNING, "Exiting due to connection failure of %s: %s", n->real, n->runner.why);
	else
		clu_log(CLU_ERR, "Timeout waiting for remote service %s: %s", n->real, n->runner.why);
	return n->server.up ? LVSD_OK : LVSD_FAILED;
}

static int follow_server(struct nanny *n)
{
	return set_entry(n, n->server.up || n->o.quiesce ? (int64_t)n->server.weight : ABSENT) < 0 ? LVSD_FAILED : NANNY_GO_ON;
}

/* NANNY_GO_ON, or the exit code. */
static int check(struct nanny *n)
{
	int r = lvs_runner_check(&n->runner, &n->o.check, &n->o.server, (uint16_t)n->o.real_port);
	struct nanny_server before = n->server;

	if (r == -EINTR)
		return NANNY_GO_ON;
	clu_log(CLU_DEBUG, "check of %s has %s: %s", n->real, r ? "failed" : "passed", n->runner.why);
	if (n->o.fos)
		return judge_fos(n, !r);
	if (nanny_checked(&n->server, !r) && n->o.load.program[0])
		follow_load(n);
	if (n->server.up && !before.up)
		clu_log(CLU_NOTICE, "[ active ] making %s available", n->real);
	else if (!n->server.up && (before.up || !before.checked))
		clu_log(CLU_WARNING, "[inactive] shutting down %s due to connection failure: %s", n->real, n->runner.why);
	return follow_server(n);
}

/* NANNY_GO_ON, or the exit code. */
static int on_signal(struct nanny *n, unsigned sig)
{
	if (sig == SIGTERM || sig == SIGINT) {
		clu_log(CLU_NOTICE, "Terminating due to signal %u", sig);
		return set_entry(n, ABSENT) < 0 ? LVSD_FAILED : LVSD_OK;
	}
	n->forced = sig != SIGHUP;
	if (!n->forced) {
		(void)clu_log_reopen();
		clu_log(CLU_NOTICE, "checks of %s go on", n->real);
		return NANNY_GO_ON;
	}
	clu_log(CLU_NOTICE, "%s glasses on: %s counts as %s until SIGHUP", sig == SIGUSR1 ? "opaque" : "rose-colored", n->real,
		sig == SIGUSR1 ? "down" : "up");
	nanny_force(&n->server, sig == SIGUSR2);
	return follow_server(n);
}

static int watch(struct nanny *n)
{
	struct signalfd_siginfo info;
	int code = NANNY_GO_ON;

	clu_log(CLU_NOTICE, "starting %s client monitor for %s -> %s", n->o.fos ? "FOS" : "LVS", n->service, n->real);
	n->begin_ms = lvs_now_ms();
	while (code == NANNY_GO_ON) {
		if (!n->forced)
			code = check(n);
		if (code == NANNY_GO_ON && lvs_runner_pause(&n->runner, (uint64_t)n->o.check.timeout_s * 1000) == -EINTR &&
			read(n->signals, &info, sizeof(info)) == (ssize_t)sizeof(info))
			code = on_signal(n, info.ssi_signo);
	}
	return code;
}

static int open_signals(void)
{
	static const int taken[] = { SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2 };
	sigset_t set;

	sigemptyset(&set);
	for (unsigned i = 0; i < sizeof(taken) / sizeof(*taken); i++)
		sigaddset(&set, taken[i]);
	(void)sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
}

int main(int argc, char **argv)
{
	static struct nanny n = { .in_table = UNKNOWN };
	static char program[PATH_MAX];
	int code;

	clu_stdout_watch("nanny");
	code = nanny_options_read(argc, argv, &n.o);
	if (code != NANNY_GO_ON)
		return code;
	/* Children run in "/". */
	if (*n.o.ipvsadm != '/' && realpath(n.o.ipvsadm, program))
		n.o.ipvsadm = program;
	if (!n.o.fos && !n.o.suppress && !n.o.norun && access(n.o.ipvsadm, X_OK) < 0) {
		fprintf(stderr, "nanny: %s: %s; install ipvsadm, or name it with -I\n", n.o.ipvsadm, strerror(errno));
		return LVSD_FAILED;
	}
	if (n.o.test_start)
		return LVSD_OK;
	n.server = (struct nanny_server){
		.full_weight = n.o.weight,
		.interval_s = n.o.check.timeout_s,
		.reentry_s = n.o.check.reentry_s,
		.scale = n.o.scale,
	};
	(void)lvs_addr_port_text(&n.o.server, (uint16_t)n.o.real_port, n.real);
	if (n.o.fwmark)
		snprintf(n.service, sizeof(n.service), "%u", n.o.fwmark);
	else
		(void)lvs_addr_port_text(n.o.vip.family ? &n.o.vip : &n.o.server, (uint16_t)n.o.port, n.service);
	(void)clu_log_open("nanny", n.o.nodaemon, n.o.verbose);
	if ((!n.o.nodaemon && !n.o.nofork && daemon(0, 0) < 0) || (n.signals = open_signals()) < 0 ||
		lvs_runner_init(&n.runner, n.signals) < 0) {
		clu_log(CLU_ERR, "cannot start: %s", strerror(errno));
		return LVSD_FAILED;
	}
	code = watch(&n);
	lvs_runner_done(&n.runner);
	clu_log_close();
	return code;
}
