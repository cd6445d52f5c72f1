/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_pids.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include <qb/qbloop.h>

#include "rg_core.h"

struct watched {
	struct watched *next;
	struct pids *owner;
	uint64_t id;
	pid_t pid;
	int fd;
};

struct pids {
	struct clu_shell *shell;
	qb_loop_t *loop;
	struct watched *list;
};

static void *pids_open(struct clu_shell *s, void *loop, void *ctx, const char **why)
{
	struct pids *p = calloc(1, sizeof(*p));

	(void)ctx;
	*why = NULL;
	if (p) {
		p->shell = s;
		p->loop = loop;
	}
	return p;
}

static void unlist(struct watched *w)
{
	struct watched **at = &w->owner->list;

	while (*at != w)
		at = &(*at)->next;
	*at = w->next;
}

static void watched_free(struct watched *w)
{
	(void)qb_loop_poll_del(w->owner->loop, w->fd);
	close(w->fd);
	free(w);
}

static void forget(struct watched *w)
{
	unlist(w);
	watched_free(w);
}

/* The report comes first, so that no cleanup delays the recovery. */
static int on_end(int32_t fd, int32_t revents, void *data)
{
	struct watched *w = data;
	struct clu_device d = { .what = RG_DEVICE_DIED, .id = w->id };
	struct clu_shell *s = w->owner->shell;

	(void)fd;
	(void)revents;
	unlist(w);
	clu_shell_device_said(s, &d);
	watched_free(w);
	return 0;
}

/* The file is what a service has written: a folder, a pipe or a disk that hangs is not waited for. */
pid_t rg_pids_read(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	char text[32] = "";
	long pid = 0;

	if (fd < 0)
		return 0;
	if (read(fd, text, sizeof(text) - 1) > 0)
		pid = strtol(text, NULL, 10);
	close(fd);
	return pid > 1 && pid <= INT32_MAX ? (pid_t)pid : 0;
}

static void pids_act(void *device, uint32_t what, uint64_t id, const void *data, size_t len)
{
	struct pids *p = device;
	struct watched *w = p->list;
	pid_t pid = what == RG_DEVICE_WATCH && len ? rg_pids_read(data) : 0;

	while (w && w->id != id)
		w = w->next;
	if (!pid || (w && w->pid == pid))
		return;
	if (w)
		forget(w);
	w = calloc(1, sizeof(*w));
	if (!w)
		return; /* the next check finds it */
	*w = (struct watched){ .next = p->list, .owner = p, .id = id, .pid = pid, .fd = pidfd_open(pid, 0) };
	if (w->fd < 0 || qb_loop_poll_add(p->loop, QB_LOOP_HIGH, w->fd, POLLIN, w, on_end) < 0) {
		if (w->fd >= 0)
			close(w->fd);
		free(w);
		return;
	}
	p->list = w;
}

static void pids_close(void *device)
{
	struct pids *p = device;

	while (p->list)
		forget(p->list);
	free(p);
}

const struct clu_device_ops rg_pids_ops = { .open = pids_open, .act = pids_act, .close = pids_close };
