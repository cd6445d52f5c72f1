/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hawser-sessions AGENT ARGUMENT...: runs an agent, and returns what it has started to the resource's cgroup.
 *
 * su, sudo and "runuser -l" open a login session, and logind moves them into that session's cgroup. This program is a
 * subreaper, so whatever the agent starts stays its descendant, in any cgroup and with any environment.
 *
 * A placeholder process keeps each such session open. At the end of a user's last session, logind would remove that user's
 * shared memory and semaphores (RemoveIPC=), and /run/user/UID.
 *
 * As a subreaper it also sees when the server of a start has exited: rg_start_watch.h.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "clu_resource.h"
#include "rg_cgroup.h"
#include "rg_start_watch.h"

#define POLL_MS 2
#define EXEC_WAIT_MS 100 /* for a background job to run its program */
#define LOGIN_WAIT_MS 5000 /* for su to open its session */
#define MAX_PASSES 20 /* a process may fork while it is moved */
#define EXIT_CANNOT_RUN 126

struct resource {
	struct clu_buf cgroup;
	int mount_len; /* of the part of that path which names the mount point */
	int manager; /* pidfd of rgmanager */
	struct clu_buf held; /* the sessions that have a placeholder, a line each */
	unsigned moved;
	int wait_ms;
};

static int run_agent(char **argv)
{
	execv(argv[0], argv);
	fprintf(stderr, "%s cannot be run: %s\n", argv[0], strerror(errno));
	return EXIT_CANNOT_RUN;
}

/* A shutdown ends all sessions at once. After its SIGTERM, the placeholder stays as long as rgmanager stops services. */
static void be_placeholder(const struct resource *r)
{
	struct pollfd fds[] = { { .events = POLLPRI }, { .events = POLLIN } };
	char text[PATH_MAX];
	sigset_t all, term;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	(void)setsid();
	closefrom(r->manager + 1);
	for (int fd = 0; fd < r->manager; fd++)
		close(fd);
	snprintf(text, sizeof(text), "%s/cgroup.events", r->cgroup.data);
	fds[0].fd = open(text, O_RDONLY | O_CLOEXEC);
	fds[1].fd = signalfd(-1, &term, SFD_CLOEXEC);
	/* The read arms the notification. */
	while (pread(fds[0].fd, text, sizeof(text), 0) > 0 && rg_cgroup_populated(r->cgroup.data) > 0 && poll(fds, 2, -1) > 0) {
		if (fds[1].revents && fds[1].fd == r->manager)
			break;
		if (fds[1].revents)
			fds[1].fd = r->manager;
	}
	_exit(0);
}

static int hold_session(struct resource *r, const char *session)
{
	char cgroup[PATH_MAX * 2];
	pid_t pid;
	int error;

	if (strstr(clu_buf_text(&r->held), session))
		return 0;
	pid = fork();
	if (pid < 0)
		return -errno;
	if (pid == 0)
		be_placeholder(r);
	snprintf(cgroup, sizeof(cgroup), "%.*s%s", r->mount_len, r->cgroup.data, session);
	error = rg_cgroup_move(cgroup, pid);
	if (error < 0)
		(void)kill(pid, SIGKILL);
	else
		clu_buf_printf(&r->held, "%s\n%d\n", session, (int)pid);
	return error;
}

static bool is_placeholder(const struct resource *r, pid_t pid)
{
	char line[32];

	snprintf(line, sizeof(line), "\n%d\n", (int)pid);
	return strstr(clu_buf_text(&r->held), line) != NULL;
}

static bool is_in_session(pid_t pid, char ret[PATH_MAX])
{
	return rg_cgroup_of(pid, ret) && !fnmatch("*/session-*.scope", ret, 0);
}

static void take_back(void *ctx, pid_t pid)
{
	struct resource *r = ctx;
	char session[PATH_MAX];
	int error;

	if (!is_in_session(pid, session) || is_placeholder(r, pid))
		return;
	error = hold_session(r, session);
	if (error == 0)
		error = rg_cgroup_move(r->cgroup.data, pid);
	if (error == 0)
		r->moved++;
	else if (error != -ESRCH)
		fprintf(stderr, "<warning> process %d stays in %s, outside of the resource's cgroup: %s\n", (int)pid, session, strerror(-error));
}

static void count_child(void *n, pid_t pid)
{
	++*(unsigned *)n;
}

/* After "su ... &" the agent may end before the session is open. su forks when it is. */
static void note_login(void *ctx, pid_t pid)
{
	struct resource *r = ctx;
	struct rg_process p;
	unsigned children = 0;

	if (!rg_process_read(pid, &p))
		return;
	if (!strcmp(p.name, "su") || !strcmp(p.name, "sudo") || !strcmp(p.name, "runuser")) {
		rg_process_descendants(pid, count_child, &children);
		r->wait_ms = children ? r->wait_ms : LOGIN_WAIT_MS;
	} else if (p.busy && getpgid(pid) == getpgrp() && (p.before_exec || !strcmp(p.name, "nohup")) && !r->wait_ms) {
		r->wait_ms = EXEC_WAIT_MS;
	}
}

static void collect(struct resource *r)
{
	for (int waited_ms = 0;; waited_ms += POLL_MS) {
		r->wait_ms = 0;
		rg_cgroup_each(r->cgroup.data, note_login, r);
		if (waited_ms >= r->wait_ms)
			break;
		(void)poll(NULL, 0, POLL_MS);
	}
	for (unsigned pass = 0; pass == 0 || (r->moved && pass < MAX_PASSES); pass++) {
		r->moved = 0;
		rg_process_descendants(getpid(), take_back, r);
	}
}

/* Only a start runs in a resource's cgroup. */
static bool find_resource(struct resource *r)
{
	char own[PATH_MAX];

	if (!rg_cgroup_of(getpid(), own) || !strstr(own, "/" RG_CGROUP_FOLDER "/") || rg_cgroup_own(&r->cgroup) < 0)
		return false;
	r->mount_len = (int)r->cgroup.len - (int)strlen(own);
	r->manager = pidfd_open(getppid(), 0);
	return r->mount_len > 0 && r->manager >= 0;
}

int main(int argc, char **argv)
{
	static struct resource r;
	sigset_t term, before;
	pid_t agent, ended;
	bool contained, watched;
	int status = 0;

	if (argc < 2) {
		fputs("usage: hawser-sessions AGENT [ARGUMENT...]\n", stderr);
		return 2;
	}
	contained = find_resource(&r);
	watched = argc == 3 && !strcmp(argv[2], "start") && clu_res_start_polls(argv[1]);
	if (!contained && !watched)
		return run_agent(argv + 1);
	/* rgmanager ends a start by a signal to the process group. What the agent has started by then is collected too. */
	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, &before);
	agent = prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 ? -1 : fork();
	if (agent <= 0) {
		sigprocmask(SIG_SETMASK, &before, NULL);
		return run_agent(argv + 1);
	}
	/* A start that was ended here has left no process. */
	if (watched && !rg_start_watch(agent, argv[1]))
		return EXIT_FAILURE;
	do
		ended = wait(&status);
	while (ended != agent && (ended > 0 || errno == EINTR));
	if (contained)
		collect(&r);
	if (ended == agent && WIFSIGNALED(status)) {
		(void)prctl(PR_SET_DUMPABLE, 0);
		sigprocmask(SIG_SETMASK, &before, NULL);
		(void)raise(WTERMSIG(status));
	}
	return ended == agent && WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE;
}
