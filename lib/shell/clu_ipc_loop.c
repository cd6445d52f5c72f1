/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clu_ipc_loop.h"

#include <errno.h>
#include <fcntl.h>
#include <qb/qbutil.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_log.h"

#define PAUSE_MS 100u

/* Out of descriptors, libqb would retry accept(2) without a pause, and log each failure. */
struct listener {
	struct listener *next;
	enum qb_loop_priority priority;
	int32_t fd, events;
	void *data;
	qb_ipcs_dispatch_fn_t accept;
	bool paused, logged;
	qb_loop_timer_handle pause;
};

static struct listener *listeners;

static int32_t on_connection(int32_t fd, int32_t revents, void *data);

static void on_pause_over(void *data)
{
	struct listener *l = data;

	l->paused = false;
	(void)qb_loop_poll_mod(NULL, l->priority, l->fd, l->events, l, on_connection);
}

static int32_t on_connection(int32_t fd, int32_t revents, void *data)
{
	struct listener *l = data;
	int spare = fcntl(fd, F_DUPFD_CLOEXEC, 0);

	if (spare >= 0) {
		close(spare);
		l->logged = false;
		return l->accept(fd, revents, l->data);
	}
	if (!l->logged)
		clu_log(CLU_ERR, "local clients must wait (%s); raise this daemon's limit of open files", strerror(errno));
	l->logged = true;
	if (!l->paused && !qb_loop_timer_add(NULL, l->priority, PAUSE_MS * QB_TIME_NS_IN_MSEC, l, on_pause_over, &l->pause)) {
		l->paused = true;
		(void)qb_loop_poll_mod(NULL, l->priority, fd, 0, l, on_connection);
	}
	return 0;
}

static int32_t job_add(enum qb_loop_priority p, void *data, qb_loop_job_dispatch_fn fn)
{
	return qb_loop_job_add(NULL, p, data, fn);
}

static int32_t dispatch_add(enum qb_loop_priority p, int32_t fd, int32_t events, void *data, qb_ipcs_dispatch_fn_t fn)
{
	struct listener *l;
	int listens, r;

	if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){ sizeof(listens) }) < 0 || !listens)
		return qb_loop_poll_add(NULL, p, fd, events, data, fn);
	l = malloc(sizeof(*l));
	if (!l)
		return -ENOMEM;
	*l = (struct listener){ .next = listeners, .priority = p, .fd = fd, .events = events, .data = data, .accept = fn };
	r = qb_loop_poll_add(NULL, p, fd, events, l, on_connection);
	if (r < 0)
		free(l);
	else
		listeners = l;
	return r;
}

static int32_t dispatch_mod(enum qb_loop_priority p, int32_t fd, int32_t events, void *data, qb_ipcs_dispatch_fn_t fn)
{
	return qb_loop_poll_mod(NULL, p, fd, events, data, fn);
}

static int32_t dispatch_del(int32_t fd)
{
	for (struct listener **at = &listeners, *l; (l = *at) != NULL; at = &l->next) {
		if (l->fd != fd)
			continue;
		if (l->paused)
			(void)qb_loop_timer_del(NULL, l->pause);
		*at = l->next;
		free(l);
		break;
	}
	return qb_loop_poll_del(NULL, fd);
}

struct qb_ipcs_poll_handlers clu_ipc_loop = {
	.job_add = job_add,
	.dispatch_add = dispatch_add,
	.dispatch_mod = dispatch_mod,
	.dispatch_del = dispatch_del,
};
