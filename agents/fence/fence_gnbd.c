/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fence agent for nodes that import their disks: cuts a node off at each of the servers. */
#include "config.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>

#include "fence_agent.h"
#include "gnbd_self.h"

#define MAX_SERVERS 64u

enum style { STYLE_PLAIN,
	STYLE_MULTIPATH };

static const char *const styles[] = { "", "multipath", NULL };

struct gnbd_agent {
	struct fence_common common;
	char *node, *servers;
	int style;
	bool multipath, quiet;
	uint32_t retries, wait_ms, port;
	struct gnbd_self self;
};

#define GNBD(field) offsetof(struct gnbd_agent, field)

static const struct fence_opt opts[] = {
	{ .name = "nodename",
		.also = "ipaddr plug port",
		.letter = 's',
		.type = FENCE_TEXT,
		.off = GNBD(node),
		.required = true,
		.help = "The node to cut off" },
	{ .name = "servers",
		.also = "server",
		.letter = 't',
		.type = FENCE_TEXT,
		.off = GNBD(servers),
		.required = true,
		.help = "The machines that run gnbd_serv, with blanks between; -t may be repeated" },
	{ .name = "option",
		.type = FENCE_CHOICE,
		.choices = styles,
		.def = "",
		.off = GNBD(style),
		.help = "multipath: a server that does not answer is fenced itself, since others export the same disks" },
	{ .name = "multipath",
		.letter = 'm',
		.type = FENCE_FLAG,
		.off = GNBD(multipath),
		.help = "The same as option=multipath" },
	{ .name = "retrys",
		.also = "retries",
		.type = FENCE_NUMBER,
		.max = 1000,
		.def = "3",
		.off = GNBD(retries),
		.help = "multipath: how often a server is asked again" },
	{ .name = "wait_time",
		.type = FENCE_SECONDS,
		.min = 1,
		.max = 3600,
		.def = "2",
		.off = GNBD(wait_ms),
		.help = "multipath: seconds between two attempts" },
	{ .name = "ipport",
		.type = FENCE_NUMBER,
		.min = 1,
		.max = 65535,
		.def = "14567",
		.off = GNBD(port),
		.help = "TCP port of gnbd_serv" },
	{ .name = "quiet", .letter = 'q', .type = FENCE_FLAG, .off = GNBD(quiet), .help = "Say nothing but errors" },
};

/* ---- one server ---- */

static int ask(struct gnbd_agent *a, const char *server, const char *verb, Hawser__GnbdAnswer **ret, struct clu_buf *why)
{
	Hawser__GnbdRequest q = HAWSER__GNBD_REQUEST__INIT;
	struct gnbd_remote r;
	bool answered;
	int e = gnbd_remote_open(&r, server, (uint16_t)a->port, &a->self.id, a->common.login_timeout_ms, why);

	if (e < 0)
		return e;
	r.until_ms = nbd_now_ms() + a->common.power_timeout_ms;
	q.verb = (char *)verb;
	q.node = a->node;
	e = gnbd_remote_ask(&r, &q, ret, &answered, why);
	gnbd_remote_close(&r);
	return e;
}

static void pause_ms(uint32_t ms)
{
	struct timespec t = { .tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000 };

	while (clock_nanosleep(CLOCK_MONOTONIC, 0, &t, &t) == EINTR)
		;
}

/* A server that does not answer may still write what the victim has sent: the cluster ends it as well. */
static bool fence_server(const struct gnbd_agent *a, const char *server)
{
	static char program[] = HAWSER_SBIN_DIR "/fence_node";
	char *const argv[] = { program, (char *)server, NULL };
	extern char **environ;
	int status;
	pid_t pid;

	if (!a->quiet)
		fence_agent_error("fencing unresponsive server");
	if (posix_spawn(&pid, program, NULL, NULL, argv, environ))
		return false;
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return WIFEXITED(status) && !WEXITSTATUS(status);
}

static bool change(struct gnbd_agent *a, const char *server, const char *verb)
{
	bool multipath = a->style == STYLE_MULTIPATH || a->multipath;
	uint32_t tries = multipath ? a->retries + 1 : 1;
	struct clu_buf why = CLU_BUF_INIT;

	for (uint32_t i = 1; i <= tries; i++) {
		int e;

		clu_buf_free(&why);
		e = ask(a, server, verb, NULL, &why);
		fence_agent_step("%s at %s: %s", verb, server, e ? clu_buf_text(&why) : "done");
		if (!e)
			return true;
		fence_agent_error("%s of %s at server %s failed: %s", verb, a->node, server, clu_buf_text(&why));
		if (multipath && !a->quiet)
			fence_agent_error("try %u for server %s failed", i, server);
		if (i < tries)
			pause_ms(a->wait_ms);
	}
	clu_buf_free(&why);
	if (!multipath || strcmp(verb, "fence"))
		return false;
	if (fence_server(a, server))
		return true;
	fence_agent_error("could not fence unresponsive server %s", server);
	return false;
}

/* The node's state is off when each server has it on its list. */
static int status_at(struct gnbd_agent *a, const char *server)
{
	struct clu_buf why = CLU_BUF_INIT;
	Hawser__GnbdAnswer *ans = NULL;
	int fenced = 0;

	if (ask(a, server, "list", &ans, &why) < 0) {
		fence_agent_error("server %s: %s", server, clu_buf_text(&why));
		clu_buf_free(&why);
		return -1;
	}
	for (size_t i = 0; i < ans->n_fenced; i++)
		fenced |= !strcmp(ans->fenced[i]->node, a->node) && ans->fenced[i]->cut;
	hawser__gnbd_answer__free_unpacked(ans, NULL);
	clu_buf_free(&why);
	return fenced;
}

/* ---- all servers ---- */

static int status(struct gnbd_agent *a, char *const *servers, unsigned n)
{
	unsigned off = 0;

	for (unsigned i = 0; i < n; i++) {
		int fenced = status_at(a, servers[i]);

		if (fenced < 0)
			return FENCE_EXIT_FAILED;
		off += (unsigned)fenced;
	}
	if (a->common.action == FENCE_MONITOR)
		return FENCE_EXIT_OK;
	puts(off == n ? "Status: OFF" : "Status: ON");
	return off == n ? FENCE_EXIT_OFF : FENCE_EXIT_OK;
}

static int run(void *config)
{
	struct gnbd_agent *a = config;
	struct clu_buf why = CLU_BUF_INIT;
	const char *verb = a->common.action == FENCE_ON ? "unfence" : "fence";
	char *servers[MAX_SERVERS], *save = NULL;
	unsigned n = 0, done = 0;

	for (char *s = strtok_r(a->servers, " \t,\"'", &save); s && n < MAX_SERVERS; s = strtok_r(NULL, " \t,\"'", &save))
		servers[n++] = s;
	if (!n) {
		fence_agent_error("missing server list");
		return FENCE_EXIT_FAILED;
	}
	if (gnbd_self(&a->self, &why) < 0) {
		fence_agent_error("cannot find this node's name and key: %s", clu_buf_text(&why));
		clu_buf_free(&why);
		return FENCE_EXIT_FAILED;
	}
	if (a->common.action == FENCE_STATUS || a->common.action == FENCE_MONITOR)
		return status(a, servers, n);
	/* The others are cut off from it also when one fails: the next attempt has less to do. */
	for (unsigned i = 0; i < n; i++)
		done += change(a, servers[i], verb);
	if (done < n) {
		fence_agent_error("failed: fence_gnbd, %s: %u of %u servers confirmed it", a->node, done, n);
		return FENCE_EXIT_FAILED;
	}
	if (!a->quiet)
		printf("success: fence_gnbd, %s\n", a->node);
	return FENCE_EXIT_OK;
}

static const struct fence_agent agent = {
	.name = "fence_gnbd",
	.summary = "Fence agent for nodes that import their disks from gnbd_serv",
	.description = "Has each server end the connections of a node and refuse new ones, and succeeds only when each has "
		       "said that no "
		       "request of the node can reach a disk any more.",
	.vendor_url = "https://sourceware.org/cluster/gnbd/",
	.opts = opts,
	.n_opts = sizeof(opts) / sizeof(opts[0]),
	.run = run,
};

/* -t A -t B as one list: a parameter has one value. The memory stays for the life of the process. */
static char **join_servers(int *argc, char **argv)
{
	struct clu_buf list = CLU_BUF_INIT;
	char **ret = calloc((size_t)*argc + 3, sizeof(*ret));
	int n = 0;

	for (int i = 0; ret && i < *argc; i++) {
		if (!strcmp(argv[i], "-t") && i + 1 < *argc)
			clu_buf_printf(&list, "%s ", argv[++i]);
		else if (!strncmp(argv[i], "-t", 2))
			clu_buf_printf(&list, "%s ", argv[i] + 2);
		else
			ret[n++] = argv[i];
	}
	if (!ret || !list.len)
		return argv;
	memmove(ret + 3, ret + 1, (size_t)(n - 1) * sizeof(*ret));
	ret[1] = strdup("-t");
	ret[2] = list.data;
	*argc = n + 2;
	return ret;
}

int main(int argc, char **argv)
{
	static struct gnbd_agent config;

	argv = join_servers(&argc, argv);
	return fence_agent_main(&agent, &config, argc, argv);
}
