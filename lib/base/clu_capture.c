/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_capture.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define MAX_OUTPUT (16u << 20)

static void run(const char *const *argv, unsigned deadline_s, const int files[2])
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	signal(SIGALRM, SIG_DFL);
	alarm(deadline_s);
	if (dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), 0) == 0 && dup2(files[0], 1) == 1 && dup2(files[1], 2) == 2)
		execv(argv[0], (char *const *)argv);
	_exit(127);
}

static void read_and_close(int fd, struct clu_buf *ret)
{
	char block[16384];
	ssize_t n;

	for (off_t at = 0; ret && at < MAX_OUTPUT && (n = pread(fd, block, sizeof(block), at)) > 0; at += n)
		clu_buf_append(ret, block, (size_t)n);
	if (fd >= 0)
		close(fd);
}

/* The output goes to files, not pipes: a process that the program leaves behind cannot hold the caller up. */
int clu_capture(const char *const *argv, unsigned deadline_s, struct clu_buf *out, struct clu_buf *err)
{
	const int files[2] = { memfd_create("stdout", MFD_CLOEXEC), memfd_create("stderr", MFD_CLOEXEC) };
	pid_t pid;
	int status = 0, r;

	signal(SIGCHLD, SIG_DFL);
	pid = files[0] < 0 || files[1] < 0 ? -1 : fork();
	if (!pid)
		run(argv, deadline_s, files);
	r = pid < 0 || TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0 ? -errno : 0;
	read_and_close(files[0], out);
	read_and_close(files[1], err);
	if (r < 0 || WIFEXITED(status))
		return r < 0 ? r : WEXITSTATUS(status);
	return WTERMSIG(status) == SIGALRM ? -ETIMEDOUT : -EINTR;
}
