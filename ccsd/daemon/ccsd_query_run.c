/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The children that answer queries. Each writes its result (int32_t) and a packed CcsdAnswer to a pipe. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ccsd_core.h"
#include "ccsd_query.h"

#define MAX_CHILDREN 8
#define DEADLINE_NS 10000000000ull
#define CHILD_FD 3

struct child {
	struct ccsd_queries *all;
	pid_t pid; /* 0: the slot is free. A child that hangs on a disk keeps its slot. */
	int fd;
	uint64_t client;
	bool timed_out;
	qb_loop_timer_handle timer;
	struct clu_buf output;
};

struct ccsd_queries {
	struct clu_shell *shell;
	qb_loop_t *loop;
	struct ccsd_schema *schema;
	struct child children[MAX_CHILDREN];
};

static void reply(struct ccsd_queries *all, uint64_t client, int32_t result, const void *data, size_t len)
{
	const struct clu_device d = { .what = CCSD_DEVICE_QUERY, .id = client, .result = result, .data = data, .len = len };

	clu_shell_device_said(all->shell, &d);
}

static _Noreturn void child_main(struct ccsd_schema *schema, int fd, const void *data, size_t len)
{
	Hawser__CcsdQuery *q = hawser__ccsd_query__unpack(NULL, len, data);
	struct clu_buf answer = CLU_BUF_INIT;
	FILE *out;
	int32_t result;

	/* The lock file and the sockets must close when ccsd ends, whatever this process does. */
	if (!q || dup2(fd, CHILD_FD) < 0)
		_exit(1);
	closefrom(CHILD_FD + 1);
	result = ccsd_query_answer(schema, q, &answer);
	out = fdopen(CHILD_FD, "w");
	_exit(!out || fwrite(&result, sizeof(result), 1, out) != 1 ||
		fwrite(clu_buf_text(&answer), 1, answer.len, out) != answer.len || fflush(out) != 0);
}

static void release(struct child *c)
{
	(void)qb_loop_poll_del(c->all->loop, c->fd);
	close(c->fd);
	if (!c->timed_out)
		(void)qb_loop_timer_del(c->all->loop, c->timer);
	if (c->output.data)
		explicit_bzero(c->output.data, c->output.len);
	clu_buf_free(&c->output);
	c->pid = 0;
}

static int on_output(int32_t fd, int32_t revents, void *data)
{
	struct child *c = data;
	char piece[65536];
	ssize_t n = read(fd, piece, sizeof(piece));
	int32_t result;
	int status = -1;

	if (n > 0)
		clu_buf_append(&c->output, piece, (size_t)n);
	if (n != 0)
		return 0;
	/* The pipe closes only when the child exits. */
	while (waitpid(c->pid, &status, 0) < 0 && errno == EINTR)
		;
	if (!c->timed_out && (status != 0 || c->output.error || c->output.len < sizeof(result))) {
		reply(c->all, c->client, -EIO, NULL, 0);
	} else if (!c->timed_out) {
		memcpy(&result, c->output.data, sizeof(result));
		reply(c->all, c->client, result, c->output.data + sizeof(result), c->output.len - sizeof(result));
	}
	release(c);
	return 0;
}

static void on_deadline(void *data)
{
	struct child *c = data;

	c->timed_out = true;
	(void)kill(c->pid, SIGKILL);
	reply(c->all, c->client, -ETIMEDOUT, NULL, 0);
}

static int start(struct child *c, const void *data, size_t len)
{
	int fds[2], r;

	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	c->fd = fds[0];
	r = qb_loop_poll_add(c->all->loop, QB_LOOP_LOW, c->fd, POLLIN, c, on_output);
	if (r == 0)
		r = qb_loop_timer_add(c->all->loop, QB_LOOP_LOW, DEADLINE_NS, c, on_deadline, &c->timer);
	if (r == 0) {
		c->pid = fork();
		r = c->pid < 0 ? -errno : 0;
		if (!c->pid)
			child_main(c->all->schema, fds[1], data, len);
	}
	close(fds[1]);
	if (r < 0)
		release(c);
	return r;
}

void ccsd_queries_run(struct ccsd_queries *all, uint64_t client, const void *packed_query, size_t len)
{
	int r = -EAGAIN;

	for (struct child *c = all->children; c < all->children + MAX_CHILDREN; c++) {
		if (c->pid)
			continue;
		*c = (struct child){ .all = all, .client = client };
		r = start(c, packed_query, len);
		break;
	}
	if (r < 0)
		reply(all, client, r, NULL, 0);
}

struct ccsd_queries *ccsd_queries_new(struct clu_shell *shell, void *loop, struct ccsd_schema *schema)
{
	struct ccsd_queries *all = calloc(1, sizeof(*all));

	if (all)
		*all = (struct ccsd_queries){ .shell = shell, .loop = loop, .schema = schema };
	return all;
}

void ccsd_queries_free(struct ccsd_queries *all)
{
	for (unsigned i = 0; all && i < MAX_CHILDREN; i++) {
		if (!all->children[i].pid)
			continue;
		(void)kill(all->children[i].pid, SIGKILL);
		release(&all->children[i]);
	}
	free(all);
}
