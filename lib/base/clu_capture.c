/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_capture.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define MAX_OUTPUT (16u << 20)
#define MAX_FILES 4 /* input, output, errors, the second input */

static _Thread_local int last_signal;

/* Its descriptor is above those that the child gets. */
static int memory_file(const struct clu_capture_input *content)
{
	int low = memfd_create("hawser", MFD_CLOEXEC), fd = low < 0 ? -1 : fcntl(low, F_DUPFD_CLOEXEC, MAX_FILES);
	int r = fd < 0 ? -errno : fd;

	if (low >= 0)
		close(low);
	if (fd >= 0 && content && pwrite(fd, content->data, content->len, 0) != (ssize_t)content->len) {
		close(fd);
		r = -ENOMEM;
	}
	return r;
}

/* The alarm outlives the exec. */
static _Noreturn void run_child(const char *const *argv, unsigned deadline_s, const int *files, int n_files)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	signal(SIGALRM, SIG_DFL);
	alarm(deadline_s);
	for (int i = 0; i < n_files; i++)
		if (dup2(files[i], i) < 0)
			_exit(127);
	execv(argv[0], (char *const *)argv);
	dprintf(STDERR_FILENO, "%s: %s\n", argv[0], strerror(errno));
	_exit(127);
}

static int run(const char *const *argv, unsigned deadline_s, const int *files, int n_files)
{
	int status = 0;
	pid_t pid;

	signal(SIGCHLD, SIG_DFL);
	pid = fork();
	if (!pid)
		run_child(argv, deadline_s, files, n_files);
	if (pid < 0 || TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0)
		return -errno;
	if (WIFEXITED(status))
		return WEXITSTATUS(status);
	last_signal = WTERMSIG(status);
	return last_signal == SIGALRM ? -ETIMEDOUT : -EINTR;
}

const char *clu_capture_why(int code)
{
	static _Thread_local char text[96];

	if (code == -ETIMEDOUT)
		return "it has run out of time";
	if (code == -EFBIG)
		return "its output is too long";
	if (code != -EINTR)
		return strerror(-code);
	snprintf(text, sizeof(text), "it was ended by signal %d (%s)", last_signal, strsignal(last_signal));
	return text;
}

static int read_back(int fd, struct clu_buf *ret)
{
	char block[16384];
	ssize_t n;

	if (!ret)
		return 0;
	for (off_t at = 0; (n = TEMP_FAILURE_RETRY(pread(fd, block, sizeof(block), at))) > 0; at += n) {
		if (at + n > MAX_OUTPUT)
			return -EFBIG;
		clu_buf_append(ret, block, (size_t)n);
	}
	return n < 0 ? -errno : ret->error;
}

/* The output goes to files, not pipes: a process that the program leaves behind cannot hold the caller up. */
int clu_capture_with_input(const char *const *argv, const struct clu_capture_input in[2], unsigned deadline_s,
	struct clu_buf *out, struct clu_buf *err)
{
	const struct clu_capture_input *const content[MAX_FILES] = { in, NULL, NULL, in ? &in[1] : NULL };
	int files[MAX_FILES], n_files = in ? MAX_FILES : MAX_FILES - 1, r = 0;

	for (int i = 0; i < n_files; i++) {
		files[i] = memory_file(content[i]);
		r = files[i] < 0 ? files[i] : r;
	}
	if (r == 0) {
		int code = run(argv, deadline_s, files, n_files);
		int of_out = read_back(files[STDOUT_FILENO], out), of_err = read_back(files[STDERR_FILENO], err);

		r = of_out ? of_out : of_err;
		r = code < 0 || !r ? code : r;
	}
	for (int i = 0; i < n_files; i++)
		if (files[i] >= 0)
			close(files[i]);
	return r;
}

int clu_capture(const char *const *argv, unsigned deadline_s, struct clu_buf *out, struct clu_buf *err)
{
	return clu_capture_with_input(argv, NULL, deadline_s, out, err);
}
