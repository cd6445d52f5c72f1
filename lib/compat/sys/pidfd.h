/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* glibc has this header since 2.36. The compiler looks here last, so it finds this one only where that is missing. */
#ifndef COMPAT_SYS_PIDFD_H
#define COMPAT_SYS_PIDFD_H

#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* For waitid(). The header of the kernel that has it conflicts with <sys/wait.h>. */
#define P_PIDFD ((idtype_t)3)

static inline int pidfd_open(pid_t pid, unsigned flags)
{
	return (int)syscall(SYS_pidfd_open, pid, flags);
}

static inline int pidfd_send_signal(int pidfd, int sig, siginfo_t *info, unsigned flags)
{
	return (int)syscall(SYS_pidfd_send_signal, pidfd, sig, info, flags);
}

#endif
