/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_job.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "console_channel.h"
#include "clu_table.h"

#define MAX_OUTPUT (CONSOLE_MAX_MESSAGE / 2)
#define ANSWER_FD 3
#define NICER_BY 10
#define MAX_NUMBER 99999999999ll

static int first_priority;

/* Where the kernel refuses either, the console works at the priority that it has. */
void console_priority_lower(void)
{
	first_priority = getpriority(PRIO_PROCESS, 0);
	(void)setpriority(PRIO_PROCESS, 0, first_priority + NICER_BY);
}

void console_priority_restore(void)
{
	(void)setpriority(PRIO_PROCESS, 0, first_priority);
}

const char *console_string(const json_t *object, const char *key)
{
	const char *s = json_string_value(json_object_get(object, key));

	return s ? s : "";
}

json_int_t console_number(const json_t *object, const char *key, json_int_t missing)
{
	const json_t *given = json_object_get(object, key);
	const char *text = console_string(object, key);
	json_int_t n = json_is_integer(given) ? json_integer_value(given) : -1;

	if (!given)
		return missing;
	if (*text && !text[strspn(text, "0123456789")])
		n = strtoll(text, NULL, 10);
	return n < 0 || n > MAX_NUMBER ? -1 : n;
}

static int append(const char *data, size_t len, void *buf)
{
	clu_buf_append(buf, data, len);
	return 0;
}

void console_dump(const json_t *j, struct clu_buf *ret)
{
	json_dump_callback(j, append, ret, JSON_COMPACT | JSON_ENCODE_ANY);
}

struct console_answer console_error(unsigned status, const char *fmt, ...)
{
	char text[4096];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	for (size_t n = strlen(text); n && text[n - 1] == '\n'; n--)
		text[n - 1] = 0;
	return (struct console_answer){ status, json_pack("{s:o}", "error", clu_json_text(text)) };
}

struct console_answer console_ok(json_t *body)
{
	return body ? (struct console_answer){ 200, body } : console_error(500, "The console cannot build its answer.");
}

static void __attribute__((noreturn)) child(int fd, struct console_answer (*work)(void *ctx), void *ctx)
{
	struct console_answer a;
	FILE *f;

	setpgid(0, 0);
	closelog();
	if (dup2(fd, ANSWER_FD) < 0 || fcntl(ANSWER_FD, F_SETFD, FD_CLOEXEC))
		_exit(1);
	closefrom(ANSWER_FD + 1);
	signal(SIGTERM, SIG_DFL);
	a = work(ctx);
	f = fdopen(ANSWER_FD, "w");
	_exit(!f || json_dumpf(json_pack("[i, o]", a.status, a.body), f, JSON_COMPACT) || fclose(f));
}

int console_job_start(struct console_job *j, struct console_answer (*work)(void *ctx), void *ctx, unsigned limit_ms)
{
	int ends[2], r;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends))
		return -errno;
	pid = fork();
	if (!pid)
		child(ends[1], work, ctx);
	r = pid < 0 ? -errno : 0;
	close(ends[1]);
	if (r < 0) {
		close(ends[0]);
		return r;
	}
	setpgid(pid, pid);
	fcntl(ends[0], F_SETFL, O_NONBLOCK);
	*j = (struct console_job){ .pid = pid, .fd = ends[0], .deadline_ms = console_now_ms() + limit_ms };
	return 0;
}

bool console_job_finished(struct console_job *j, struct console_answer *ret)
{
	char block[65536];
	json_t *all;
	ssize_t n;

	while ((n = read(j->fd, block, sizeof(block))) > 0 && j->out.len < MAX_OUTPUT)
		clu_buf_append(&j->out, block, (size_t)n);
	if (n < 0 && console_now_ms() < j->deadline_ms)
		return false;
	if (n)
		kill(-j->pid, SIGKILL);
	all = json_loadb(clu_buf_text(&j->out), j->out.len, 0, NULL);
	if (json_unpack(all, "[i, O]", &ret->status, &ret->body))
		*ret = n < 0 ? console_error(504,
				       "There was no answer in time. A daemon may hang; a change may still take effect.")
			     : console_error(502, "The console's worker failed, or its answer is too large.");
	json_decref(all);
	close(j->fd);
	clu_buf_free(&j->out);
	j->pid = 0;
	return true;
}

/* A question ends with a line break, which an answer never has. */
json_t *console_job_ask(json_t *question)
{
	bool sent = !json_dumpfd(question, ANSWER_FD, JSON_COMPACT) && write(ANSWER_FD, "\n", 1) == 1;

	json_decref(question);
	return sent ? json_loadfd(ANSWER_FD, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
}

json_t *console_job_question(struct console_job *j)
{
	json_t *question;

	if (!j->out.len || j->out.data[j->out.len - 1] != '\n')
		return NULL;
	question = json_loadb(j->out.data, j->out.len, 0, NULL);
	clu_buf_free(&j->out);
	return question;
}

void console_job_reply(struct console_job *j, const json_t *reply)
{
	struct clu_buf text = CLU_BUF_INIT;

	console_dump(reply, &text);
	/* The job then reads the end of its input, and fails. */
	if (!text.len || send(j->fd, text.data, text.len, MSG_NOSIGNAL) != (ssize_t)text.len)
		shutdown(j->fd, SHUT_WR);
	if (text.data)
		explicit_bzero(text.data, text.len);
	clu_buf_free(&text);
}

static void collect(int out_fd, int err_fd, struct clu_buf *out, struct clu_buf *err)
{
	struct pollfd fds[] = { { .fd = out_fd, .events = POLLIN }, { .fd = err_fd, .events = POLLIN } };
	struct clu_buf *to[] = { out, err };
	char block[65536];

	while ((fds[0].fd >= 0 || fds[1].fd >= 0) && poll(fds, 2, -1) >= 0) {
		for (unsigned i = 0; i < 2; i++) {
			ssize_t n = fds[i].revents ? read(fds[i].fd, block, sizeof(block)) : 0;

			if (n > 0 && to[i]->len < MAX_OUTPUT)
				clu_buf_append(to[i], block, (size_t)n);
			if (fds[i].revents && n <= 0)
				fds[i].fd = -1;
		}
	}
}

int console_run(const char *const *argv, struct clu_buf *out, struct clu_buf *err)
{
	return console_run_with_input(argv, "/dev/null", out, err);
}

int console_run_with_input(const char *const *argv, const char *input, struct clu_buf *out, struct clu_buf *err)
{
	int out_pipe[2], err_pipe[2], status;
	char path[PATH_MAX];
	pid_t pid;

	snprintf(path, sizeof(path), "%s%s", *argv[0] == '/' ? "" : HAWSER_SBIN_DIR "/", argv[0]);
	signal(SIGCHLD, SIG_DFL);
	if (pipe2(out_pipe, O_CLOEXEC) || pipe2(err_pipe, O_CLOEXEC) || (pid = fork()) < 0) {
		clu_buf_printf(err, "cannot start %s: %s", path, strerror(errno));
		return -1;
	}
	if (!pid) {
		signal(SIGPIPE, SIG_DFL);
		if (dup2(open(input, O_RDONLY | O_CLOEXEC), 0) == 0 && dup2(out_pipe[1], 1) == 1 &&
			dup2(err_pipe[1], 2) == 2)
			execv(path, (char *const *)argv);
		dprintf(err_pipe[1], "cannot run %s: %s", path, strerror(errno));
		_exit(127);
	}
	close(out_pipe[1]);
	close(err_pipe[1]);
	collect(out_pipe[0], err_pipe[0], out, err);
	close(out_pipe[0]);
	close(err_pipe[0]);
	return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

struct console_answer console_run_json(const char *const *argv)
{
	struct clu_buf out = CLU_BUF_INIT, err = CLU_BUF_INIT;
	int code = console_run(argv, &out, &err);
	struct console_answer a = { 200, json_loadb(clu_buf_text(&out), out.len, 0, NULL) };

	if (!err.len)
		clu_buf_printf(&err, "%s ended with code %d and no JSON", argv[0], code);
	if (!a.body)
		a = console_error(502, "%s", clu_buf_text(&err));
	clu_buf_free(&out);
	clu_buf_free(&err);
	return a;
}
