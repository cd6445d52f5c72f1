/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_flush.h"

#include <errno.h>
#include <sched.h>
#include <stdalign.h>
#include <stdbool.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* Valgrind does not support this kind of clone(). */
#if __has_include(<valgrind/valgrind.h>)
#include <valgrind/valgrind.h>
#else
#define RUNNING_ON_VALGRIND 0
#endif

#define STACK_BYTES (64u * 1024)

struct flush {
	int fd;
	atomic_bool *in_doubt;
	int result;
};

static int run(void *flush)
{
	struct flush *f = flush;

	atomic_store(f->in_doubt, true);
	f->result = fdatasync(f->fd) < 0 ? -errno : 0;
	if (!f->result)
		atomic_store(f->in_doubt, false);
	return 0;
}

int serv_flush(int fd, atomic_bool *in_doubt)
{
	struct flush f = { fd, in_doubt, -EIO }; /* the result of a child that is killed */
	alignas(64) char stack[STACK_BYTES];
	pid_t child;

	(void)prctl(PR_SET_NAME, "gnbd_flush"); /* so that "killall gnbd_serv" spares the child */
	/* This thread sleeps until the child ends, so the child may use its errno. The end raises no SIGCHLD. */
	child = RUNNING_ON_VALGRIND ? -1 : clone(run, stack + sizeof(stack), CLONE_VM | CLONE_FILES | CLONE_VFORK, &f);
	if (child < 0)
		(void)run(&f); /* a kill then leaves the result in doubt, which is safe */
	else
		(void)waitpid(child, NULL, __WALL);
	return f.result;
}
