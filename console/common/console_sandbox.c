/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <seccomp.h>
#include <string.h>

#include "console_sandbox.h"
#include "task_host.h"

/* By name, since architectures differ in which of these they have. */
static const char *const allowed[] = { "accept", "accept4", "brk", "clock_gettime", "clock_gettime64", "close", "epoll_ctl",
	"epoll_pwait", "epoll_wait", "exit", "exit_group", "fcntl", "fcntl64", "fstat", "fstat64", "futex", "futex_time64",
	"getpid",
	"getrandom", "getsockopt", "gettid", "gettimeofday", "madvise", "mmap", "mmap2", "mremap", "munmap", "poll", "ppoll",
	"ppoll_time64", "read", "recv", "recvfrom", "recvmsg", "restart_syscall", "rt_sigprocmask", "rt_sigreturn", "send",
	"sendmsg",
	"sendto", "setsockopt", "shutdown", "time", "write", "writev" };

static int allow(scmp_filter_ctx filter, const char *name)
{
	int number = seccomp_syscall_resolve_name(name);

	return number == __NR_SCMP_ERROR ? 0 : seccomp_rule_add(filter, SCMP_ACT_ALLOW, number, 0);
}

static int limit_system_calls(bool opens_files)
{
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(EPERM));
	int r = filter ? 0 : -ENOMEM;

	for (size_t i = 0; !r && i < sizeof(allowed) / sizeof(allowed[0]); i++)
		r = allow(filter, allowed[i]);
	if (!r && opens_files)
		r = allow(filter, "openat");
	if (!r)
		r = seccomp_load(filter);
	seccomp_release(filter);
	return r;
}

static int drop_root(struct clu_buf *why)
{
	int r = task_drop_root(CONSOLE_FRONT_USER);

	if (r == -ENOENT)
		clu_buf_str(why, "the unprivileged user " CONSOLE_FRONT_USER " is missing; create it: "
				 "useradd --system --user-group " CONSOLE_FRONT_USER);
	else if (r < 0)
		clu_buf_printf(why, "cannot drop privileges: %s", strerror(-r));
	return r;
}

int console_sandbox(bool opens_files, struct clu_buf *why)
{
	int r = drop_root(why);

	if (!r && (r = limit_system_calls(opens_files)) < 0)
		clu_buf_printf(why, "cannot limit system calls: %s", strerror(-r));
	return r;
}
