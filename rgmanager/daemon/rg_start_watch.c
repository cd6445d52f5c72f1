/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_start_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "rg_cgroup.h"

#define LOOK_MS 700 /* not in step with the agents, which sleep for whole seconds */
#define IDLE_LOOKS 7
#define OCF_NOT_RUNNING 7

struct census {
	pid_t agent;
	unsigned sleeps, others;
};

static void count(void *ctx, pid_t pid)
{
	struct census *c = ctx;
	struct rg_process p;

	if (pid == c->agent || !rg_process_read(pid, &p))
		return;
	if (p.parent == c->agent && !strcmp(p.name, "sleep"))
		c->sleeps++;
	else
		c->others++;
}

static bool only_sleeps(pid_t agent)
{
	struct census c = { .agent = agent };

	rg_process_descendants(getpid(), count, &c);
	return c.sleeps && !c.others;
}

/* The monitor is in the start's process group, so the start's deadline holds for it. */
static bool is_not_running(const char *path)
{
	pid_t pid = fork();
	int status = 0;

	if (pid == 0) {
		int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
		sigset_t none;

		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
		if (null >= 0 && dup2(null, STDOUT_FILENO) >= 0 && dup2(null, STDERR_FILENO) >= 0)
			execl(path, path, "monitor", (char *)NULL);
		_exit(EXIT_FAILURE);
	}
	return pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) == OCF_NOT_RUNNING;
}

/* A dead server must not stay a zombie: "kill -0" would find it. The agent's status is left for the caller. */
static void reap_orphans(pid_t agent)
{
	for (;;) {
		siginfo_t ended = { 0 };

		if (waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) < 0 || !ended.si_pid || ended.si_pid == agent)
			return;
		(void)waitpid(ended.si_pid, NULL, 0);
	}
}

static void kill_process(void *ctx, pid_t pid)
{
	(void)kill(pid, SIGKILL);
}

bool rg_start_watch(pid_t agent, const char *path)
{
	struct pollfd end = { .fd = pidfd_open(agent, 0), .events = POLLIN };
	unsigned idle = 0;
	bool dead = false;

	if (end.fd < 0) {
		fprintf(stderr, "<warning> cannot watch the server's start (%s); only the start's deadline ends it\n", strerror(errno));
		return true;
	}
	while (!dead && poll(&end, 1, LOOK_MS) == 0) {
		reap_orphans(agent);
		if (!only_sleeps(agent) || ++idle < IDLE_LOOKS)
			continue;
		idle = 0;
		dead = is_not_running(path);
	}
	close(end.fd);
	if (!dead)
		return true;
	(void)kill(agent, SIGKILL);
	(void)waitpid(agent, NULL, 0);
	rg_process_descendants(getpid(), kill_process, NULL);
	fputs("ocf-exit-reason:its server has exited during the start; check the server's configuration and log\n", stderr);
	return false;
}
