/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_child_spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <linux/sched.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define STACK_BYTES (32 * 1024) /* of a child that shares the daemon's memory */

extern char **environ;

static struct rlimit files_before; /* rlim_max 0: not changed */

void clu_child_more_files(void)
{
	struct rlimit r;

	if (files_before.rlim_max || getrlimit(RLIMIT_NOFILE, &r) < 0 || r.rlim_cur == r.rlim_max)
		return;
	files_before = r;
	r.rlim_cur = r.rlim_max;
	if (setrlimit(RLIMIT_NOFILE, &r) < 0)
		files_before.rlim_max = 0;
}

static const char *vfork_folder;

void clu_child_vfork_below(const char *folder)
{
	vfork_folder = folder;
}

static bool sets(const char *const *env, const char *var)
{
	size_t len = strcspn(var, "=") + 1;

	while (env && *env && strncmp(*env, var, len) != 0)
		env++;
	return env && *env;
}

/*
 * Base environment, then our own HAWSER_ variables (they move the places of
 * files), then what the caller adds, which wins. Only pointers, valid while run is.
 */
static char **make_env(const struct clu_run *run)
{
	static const char *const base[] = { "PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C" };
	size_t n = 2, at = 0;
	char **env;

	for (char **e = environ; e && *e; e++)
		n++;
	for (const char *const *e = run->env; e && *e; e++)
		n++;
	env = calloc(n + 1, sizeof(*env));
	if (!env)
		return NULL;
	for (unsigned i = 0; i < 2; i++)
		if (!sets(run->env, base[i]))
			env[at++] = (char *)base[i];
	for (char **e = environ; e && *e; e++)
		if (!strncmp(*e, "HAWSER_", 7))
			env[at++] = *e;
	for (const char *const *e = run->env; e && *e; e++)
		env[at++] = (char *)*e;
	return env;
}

struct launch {
	const struct clu_run *run;
	char **env;
	pid_t parent;
	int in, out, err;
};

/* In the new process, until exec. It may share the daemon's memory: system calls only. Does not return. */
static int child_main(void *arg)
{
	const struct launch *l = arg;
	struct sigaction sa = { .sa_handler = SIG_DFL };
	sigset_t none;
	int error, in, out, err;

	(void)setpgid(0, 0);
	/*
	 * What nobody waits for any more must not go on: where a fencing daemon was
	 * killed the next member starts its agents anew.
	 */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != l->parent)
		_exit(127);
	for (int s = 1; s < NSIG; s++)
		(void)sigaction(s, &sa, NULL);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	/* Out of the way of 0, 1 and 2 first. */
	in = fcntl(l->in, F_DUPFD_CLOEXEC, 3);
	out = fcntl(l->out, F_DUPFD_CLOEXEC, 3);
	err = fcntl(l->err, F_DUPFD_CLOEXEC, 3);
	if (in < 0 || out < 0 || err < 0 || dup2(in, 0) < 0 || dup2(out, 1) < 0 || dup2(out, 2) < 0) {
		error = errno;
		(void)!write(l->err, &error, sizeof(error));
		_exit(127);
	}
	(void)close_range(3, ~0u, CLOSE_RANGE_CLOEXEC);
	if (files_before.rlim_max)
		(void)setrlimit(RLIMIT_NOFILE, &files_before);
	(void)!chdir("/");
	(void)umask(022);
	execve(l->run->argv[0], (char *const *)l->run->argv, l->env);
	error = errno;
	(void)!write(err, &error, sizeof(error));
	_exit(127);
}

static pid_t clone_into(int cgroup)
{
	struct clone_args args = { .flags = CLONE_INTO_CGROUP, .exit_signal = SIGCHLD, .cgroup = (uint64_t)cgroup };

	return (pid_t)syscall(SYS_clone3, &args, sizeof(args));
}

/* Some kernels kill the new process if cgroup.kill was ever used on the parent's cgroup, so it is tried once. */
static bool can_clone_into(int cgroup)
{
	static bool tried, works;
	int status = -1;
	pid_t pid;

	if (tried)
		return works;
	tried = true;
	pid = clone_into(cgroup);
	if (!pid)
		_exit(0);
	works = pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
	return works;
}

/*
 * As clone_into(), without a copy of the daemon's page tables; the daemon waits for the exec. glibc 2.34 has no function for
 * this. syscall(2) does not serve: the child would return on an empty stack.
 */
static pid_t vfork_into(int cgroup, struct launch *l)
{
#if defined(__x86_64__) && defined(__LP64__)
	_Alignas(64) char stack[STACK_BYTES];
	struct clone_args args = { .flags = CLONE_VM | CLONE_VFORK | CLONE_INTO_CGROUP,
		.exit_signal = SIGCHLD,
		.stack = (uintptr_t)stack,
		.stack_size = sizeof(stack),
		.cgroup = (uint64_t)cgroup };
	long result = SYS_clone3;

	__asm__ volatile("syscall\n\t"
			 "test %%rax, %%rax\n\t"
			 "jnz 1f\n\t"
			 "mov %[launch], %%rdi\n\t"
			 "call *%[main]\n"
			 "1:"
			 : "+&a"(result)
			 : "D"(&args), "S"(sizeof(args)), [main] "r"(child_main), [launch] "r"(l)
			 : "rcx", "r11", "cc", "memory");
	return result < 0 ? -1 : (pid_t)result;
#else
	return clone_into(cgroup);
#endif
}

static bool may_vfork(const struct clu_run *run)
{
	size_t len = vfork_folder ? strlen(vfork_folder) : 0;

	return len && !strncmp(run->argv[0], vfork_folder, len) && run->argv[0][len] == '/';
}

/* fork(2). Moving a process into a cgroup waits for an RCU grace period; creating it there does not. */
static pid_t fork_into(const char *path, struct launch *l)
{
	bool fresh;
	int cgroup, procs;
	pid_t pid = -1;

	if (!path)
		return fork();
	(void)rmdir(path);
	fresh = mkdir(path, 0755) == 0;
	cgroup = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (cgroup < 0)
		return clu_wants_room(-errno) ? -1 : fork();
	if (fresh && can_clone_into(cgroup))
		pid = may_vfork(l->run) ? vfork_into(cgroup, l) : clone_into(cgroup);
	if (pid < 0) {
		pid = fork();
		procs = pid ? -1 : openat(cgroup, "cgroup.procs", O_WRONLY | O_CLOEXEC);
		if (procs >= 0)
			(void)!write(procs, "0", 1);
	}
	close(cgroup);
	return pid;
}

void clu_child_try_cgroup(const char *path)
{
	int cgroup = mkdir(path, 0755) < 0 ? -1 : open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (cgroup >= 0) {
		(void)can_clone_into(cgroup);
		close(cgroup);
	}
	(void)rmdir(path);
}

/* The new process, or a negative errno. */
static pid_t launch(struct launch *l)
{
	_Alignas(64) char stack[2 * STACK_BYTES]; /* used from its middle, so it may grow in either direction */
	pid_t pid;

	if (may_vfork(l->run) && !l->run->cgroup)
		pid = clone(child_main, stack + sizeof(stack) / 2, CLONE_VM | CLONE_VFORK | SIGCHLD, l);
	else
		pid = fork_into(l->run->cgroup, l);
	if (!pid)
		_exit(child_main(l));
	return pid < 0 ? -errno : pid;
}

static void close_pair(int p[2])
{
	for (unsigned i = 0; i < 2; i++) {
		if (p[i] >= 0)
			close(p[i]);
		p[i] = -1;
	}
}

static int open_pipes(const struct clu_run *run, int in[2], int out[2], int err[2])
{
	if (run->input_len) {
		if (pipe2(in, O_CLOEXEC) < 0)
			return -errno;
	} else {
		in[0] = open("/dev/null", O_RDONLY | O_CLOEXEC);
		if (in[0] < 0)
			return -errno;
	}
	if (pipe2(out, O_CLOEXEC) < 0 || pipe2(err, O_CLOEXEC) < 0)
		return -errno;
	/* Only our ends: the program expects blocking ones. */
	if ((in[1] >= 0 && fcntl(in[1], F_SETFL, O_NONBLOCK) < 0) || fcntl(out[0], F_SETFL, O_NONBLOCK) < 0 ||
		fcntl(err[0], F_SETFL, O_NONBLOCK) < 0)
		return -errno;
	return 0;
}

int clu_child_spawn(const struct clu_run *run, struct clu_spawned *ret)
{
	int in[2] = { -1, -1 }, out[2] = { -1, -1 }, err[2] = { -1, -1 }, r;
	char **env = make_env(run);
	sigset_t all, before;
	pid_t pid;

	if (!env)
		return -ENOMEM;
	r = open_pipes(run, in, out, err);
	if (r < 0)
		goto out;
	/*
	 * Until it has its own way to take signals the new process would take them as the daemon does, by the daemon's pipe: who
	 * ends it that early would end the daemon. child_main lets them through.
	 */
	sigfillset(&all);
	(void)sigprocmask(SIG_SETMASK, &all, &before);
	pid = launch(&(struct launch){ run, env, getpid(), in[0], out[1], err[1] });
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	if (pid < 0) {
		r = pid;
		goto out;
	}
	(void)setpgid(pid, pid); /* both sides do it, so that the group exists whoever comes first */
	*ret = (struct clu_spawned){ .pid = pid, .in_fd = in[1], .out_fd = out[0], .err_fd = err[0] };
	in[1] = out[0] = err[0] = -1;
out:
	free(env);
	close_pair(in);
	close_pair(out);
	close_pair(err);
	return r;
}
