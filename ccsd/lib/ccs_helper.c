/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccs_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "clu_path.h"

#define MAX_OUTPUT (16u << 20)
#define N_FILES 4 /* input, output, errors, the second document */

/* A file in memory with the document, if there is one. Its descriptor is above those that the child gets. */
static int memory_file(const struct clu_conf *conf)
{
	size_t len = 0;
	const void *bytes = conf ? clu_conf_bytes(conf, &len) : "";
	int low = memfd_create("hawser", MFD_CLOEXEC), fd = low < 0 ? -1 : fcntl(low, F_DUPFD_CLOEXEC, N_FILES);
	int r = fd < 0 ? -errno : fd;

	if (low >= 0)
		close(low);
	if (fd >= 0 && pwrite(fd, bytes, len, 0) != (ssize_t)len) {
		close(fd);
		r = -ENOMEM;
	}
	return r;
}

/* The alarm outlives the exec, and is the deadline. */
static _Noreturn void run_child(const char *path, const char *const *argv, const int fds[N_FILES], unsigned limit_s)
{
	sigset_t none;

	for (int i = 0; i < N_FILES; i++)
		if (dup2(fds[i], i) < 0)
			_exit(127);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	(void)signal(SIGALRM, SIG_DFL);
	alarm(limit_s);
	execv(path, (char *const *)argv);
	dprintf(STDERR_FILENO, "%s\n", strerror(errno));
	_exit(127);
}

static void read_back(int fd, struct clu_buf *ret)
{
	char piece[65536];
	off_t at = 0;

	for (ssize_t n; at < MAX_OUTPUT && (n = pread(fd, piece, sizeof(piece), at)) > 0; at += n)
		clu_buf_append(ret, piece, (size_t)n);
}

static int explain(const char *path, int status, int errors, unsigned limit_s, struct clu_buf *ret)
{
	struct clu_buf said = CLU_BUF_INIT;
	bool late = WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM;

	read_back(errors, &said);
	if (late)
		clu_buf_printf(ret, "%s did not end within %u s", path, limit_s);
	else if (WIFSIGNALED(status))
		clu_buf_printf(ret, "%s was ended by signal %d", path, WTERMSIG(status));
	else
		clu_buf_printf(ret, "%s: %.*s", path, (int)strcspn(clu_buf_text(&said), "\n"), clu_buf_text(&said));
	clu_buf_free(&said);
	return late ? -ETIMEDOUT : -EIO;
}

/* A program that fails writes to its standard error, and nothing to its output. */
static int run(const char *path, const char *const *argv, const int fds[N_FILES], unsigned limit_s, struct clu_buf *ret)
{
	int status = 0;
	pid_t pid = fork();

	if (!pid)
		run_child(path, argv, fds, limit_s);
	if (pid < 0) {
		clu_buf_printf(ret, "%s cannot be run: %s", path, strerror(errno));
		return -EAGAIN;
	}
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	if (WIFSIGNALED(status) || (WEXITSTATUS(status) && lseek(fds[STDOUT_FILENO], 0, SEEK_END) == 0))
		return explain(path, status, fds[STDERR_FILENO], limit_s, ret);
	read_back(fds[STDOUT_FILENO], ret);
	return WEXITSTATUS(status);
}

int ccs_helper_run(const char *const *argv, const struct clu_conf *first, const struct clu_conf *second, unsigned limit_s,
	struct clu_buf *ret)
{
	const struct clu_conf *const content[N_FILES] = { first, NULL, NULL, second };
	char path[PATH_MAX];
	int fds[N_FILES], r = 0;

	snprintf(path, sizeof(path), "%s/%s", clu_path(CLU_PATH_LIBEXEC), argv[0]);
	for (int i = 0; i < N_FILES; i++) {
		fds[i] = memory_file(content[i]);
		r = fds[i] < 0 ? fds[i] : r;
	}
	if (r < 0)
		clu_buf_printf(ret, "%s cannot be run: %s", path, strerror(-r));
	else
		r = run(path, argv, fds, limit_s, ret);
	for (int i = 0; i < N_FILES; i++)
		if (fds[i] >= 0)
			close(fds[i]);
	return r;
}
