/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at processes, and runs programs. */
#include "config.h"

#include "pga.h"

#include <poll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "clu_clock.h"

#define TICK_MS 100
#define REASON_BYTES 600
#define OUTPUT_BYTES (1 << 20)

uint64_t pga_now(void)
{
	return clu_clock_ms(CLOCK_MONOTONIC);
}

void pga_act_as_root(const struct pga *a, bool root)
{
	if (seteuid(0) < 0 || setegid(root ? 0 : a->gid) < 0 || seteuid(root ? 0 : a->uid) < 0) {
		perror("the agent cannot change its user");
		exit(PGA_ERR_GENERIC);
	}
}

bool pga_process_read(pid_t pid, struct pga_process *ret)
{
	PGA_BUF(line);
	const char *fields = strrchr(pga_read(TEXT("/proc/%d/stat", pid), &line), ')');
	uint64_t t[4]; /* user and system time: its own, and that of its ended children */

	if (!fields || sscanf(fields, ") %c %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %*s %*s %*s %*s %" SCNu64,
			       &ret->state, &ret->parent, &t[0], &t[1], &t[2], &t[3], &ret->born) != 7)
		return false;
	ret->pid = pid;
	ret->cpu_ms = (t[0] + t[1] + t[2] + t[3]) * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
	return ret->state != 'Z';
}

bool pga_process_recorded(const char *record, struct pga_process *ret)
{
	uint64_t born;
	int pid;

	return sscanf(record, "%9d %" SCNu64, &pid, &born) == 2 && pga_process_read(pid, ret) && ret->born == born;
}

/* Returns early when the process ends. */
static void wait_on(pid_t pid, unsigned ms)
{
	struct pollfd end = { .fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN };

	(void)poll(&end, 1, end.fd < 0 ? 5 : (int)ms);
	if (end.fd >= 0)
		close(end.fd);
}

bool pga_process_ends(const struct pga_process *p, unsigned within_ms)
{
	uint64_t deadline = pga_now() + within_ms;
	struct pga_process now;

	while (pga_process_read(p->pid, &now) && now.born == p->born) {
		if (pga_now() >= deadline)
			return false;
		wait_on(p->pid, within_ms < TICK_MS ? within_ms : TICK_MS);
	}
	return true;
}

bool pga_process_shows(pid_t pid, const char *text)
{
	PGA_BUF(line);
	const char *words = pga_read(TEXT("/proc/%d/cmdline", pid), &line);

	return memmem(words, line.len, text, strlen(text)) != NULL;
}

bool pga_next_child(const struct pga_listing *proc, int *at, pid_t parent, struct pga_process *ret)
{
	while (*at < proc->n) {
		pid_t pid = atoi(proc->entry[(*at)++]->d_name);

		if (pid && pga_process_read(pid, ret) && ret->parent == parent)
			return true;
	}
	return false;
}

static _Noreturn void become(const struct pga *a, const struct pga_command *c, int out, int err)
{
	pga_act_as_root(a, true);
	if (dup2(out, STDOUT_FILENO) >= 0 && dup2(err, STDERR_FILENO) >= 0 &&
		(c->as_root || (setgid(a->gid) == 0 && setuid(a->uid) == 0)) && (!c->folder || chdir(c->folder) == 0)) {
		umask(c->as_root ? 022 : 077);
		execvp(c->argv[0], (char *const *)c->argv);
	}
	perror(c->argv[0]);
	_exit(127);
}

/* The program shares the agent's process group, so that it ends with an agent that is killed. */
static void kill_tree(pid_t pid)
{
	struct pga_process child;

	kill(pid, SIGSTOP);
	PGA_LISTING(proc, "/proc");
	for (int at = 0; pga_next_child(&proc, &at, pid, &child);)
		kill_tree(child.pid);
	kill(pid, SIGKILL);
}

static int supervise(struct pga *a, const struct pga_command *c, pid_t pid)
{
	uint64_t deadline = pga_now() + c->seconds * UINT64_C(1000);
	int status = SIGKILL;

	while (waitpid(pid, &status, WNOHANG) == 0) {
		bool in_time = pga_now() < deadline || pga_fail(a, "%s has not ended within %u s", c->argv[0], c->seconds);

		if (!in_time || (c->may_go_on && !c->may_go_on(a, c->context))) {
			kill_tree(pid);
			wait_on(pid, 1000);
			(void)waitpid(pid, NULL, WNOHANG);
			return -1;
		}
		wait_on(pid, TICK_MS);
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void read_end(int fd, off_t most, struct clu_buf *ret)
{
	off_t size = lseek(fd, 0, SEEK_END), len = size < most ? size : most;
	void *room;

	clu_buf_free(ret);
	room = len > 0 ? clu_buf_grow(ret, (size_t)len) : NULL;
	if (room && pread(fd, room, (size_t)len, size - len) != len)
		clu_buf_free(ret);
	if (ret->len && ret->data[ret->len - 1] == '\n')
		ret->data[--ret->len] = '\0';
}

int pga_execute(struct pga *a, const struct pga_command *c)
{
	int out = memfd_create("out", MFD_CLOEXEC), err = memfd_create("err", MFD_CLOEXEC), code = -1;
	pid_t pid = out < 0 || err < 0 ? -1 : fork();
	PGA_BUF(reason);

	if (pid == 0)
		become(a, c, c->out ? out : err, err);
	if (pid < 0)
		pga_fail(a, "%s cannot be run: %s", c->argv[0], strerror(errno));
	else
		code = supervise(a, c, pid);
	if (code >= 0 && c->out)
		read_end(out, OUTPUT_BYTES, c->out);
	if (code > 0) {
		read_end(err, c->is_hook ? OUTPUT_BYTES : REASON_BYTES, &reason);
		if (!reason.len)
			pga_fail(a, "exit code %d", code);
		else
			pga_fail(a, "%.*s", REASON_BYTES, c->is_hook ? pga_failure_text(reason.data, REASON_BYTES) : reason.data);
	}
	close(out);
	close(err);
	return code;
}

bool pga_run(struct pga *a, unsigned seconds, const char *const *argv, struct clu_buf *out)
{
	return pga_execute(a, &(struct pga_command){ argv, seconds, .out = out }) == 0;
}

bool pga_run_hook(struct pga *a, struct pga_command how, const char *command, const char *file, const char *path)
{
	PGA_BUF(script);

	clu_buf_str(&script, "eval ");
	pga_command_word(command, &script);
	how.is_hook = true;
	how.argv = ARGV("sh", "-c", script.data, "sh", file, path, "000000000000000000000000");
	return script.error ? pga_fail(a, "out of memory") : pga_execute(a, &how) == 0;
}
