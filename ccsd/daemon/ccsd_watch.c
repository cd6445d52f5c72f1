/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "ccsd_watch.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "ccsd_core.h"
#include "clu_log.h"
#include "clu_path.h"
#include "clu_store.h"

#define QUIET_NS 1000000000ull /* without a write: a script makes several edits in a row */

struct ccsd_watch {
	struct clu_shell *shell;
	qb_loop_t *loop;
	int fd;
	const char *name; /* of the file in its folder */
	qb_loop_timer_handle timer;
	bool timed;
};

static void tell(struct ccsd_watch *w, enum ccsd_device what)
{
	struct clu_buf file = CLU_BUF_INIT;
	int r = clu_store_read(clu_path(CLU_PATH_CONF), CCSD_DOC_MAX, &file);

	if (r == 0)
		clu_shell_device_said(w->shell,
			&(struct clu_device){ .what = what, .data = clu_buf_text(&file), .len = file.len });
	else if (r != -ENOENT && what == CCSD_DEVICE_EDIT)
		clu_log(CLU_WARNING, "%s was changed and cannot be read: %s; ccsd would not start with it",
			clu_path(CLU_PATH_CONF), r == -EFBIG ? "larger than " CCSD_DOC_MAX_TEXT : strerror(-r));
	if (file.data)
		explicit_bzero(file.data, file.len);
	clu_buf_free(&file);
}

static void on_quiet(void *data)
{
	struct ccsd_watch *w = data;

	w->timed = false;
	tell(w, CCSD_DEVICE_EDIT);
}

static int on_events(int32_t fd, int32_t revents, void *data)
{
	char events[4096] __attribute__((aligned(__alignof__(struct inotify_event))));
	ssize_t n = read(fd, events, sizeof(events));
	struct ccsd_watch *w = data;
	bool ours = false;

	for (ssize_t at = 0; at < n;) {
		const struct inotify_event *e = (const void *)(events + at);

		ours = ours || (e->mask & IN_Q_OVERFLOW) || (e->len && !strcmp(e->name, w->name));
		at += (ssize_t)(sizeof(*e) + e->len);
	}
	if (!ours)
		return 0;
	tell(w, CCSD_DEVICE_WRITTEN);
	if (w->timed)
		(void)qb_loop_timer_del(w->loop, w->timer);
	w->timed = qb_loop_timer_add(w->loop, QB_LOOP_LOW, QUIET_NS, w, on_quiet, &w->timer) == 0;
	return 0;
}

struct ccsd_watch *ccsd_watch_open(struct clu_shell *s, void *loop)
{
	const char *path = clu_path(CLU_PATH_CONF), *slash = strrchr(path, '/');
	struct ccsd_watch *w = calloc(1, sizeof(*w));
	char folder[PATH_MAX];

	if (!w)
		return NULL;
	*w = (struct ccsd_watch){ .shell = s, .loop = loop, .name = slash ? slash + 1 : path };
	snprintf(folder, sizeof(folder), "%s", path);
	w->fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	/* The folder, since editors replace the file. A new link to another file is only created, never written. */
	if (w->fd < 0 || inotify_add_watch(w->fd, dirname(folder), IN_CLOSE_WRITE | IN_MOVED_TO | IN_CREATE) < 0 ||
		qb_loop_poll_add(loop, QB_LOOP_LOW, w->fd, POLLIN, w, on_events) < 0)
		clu_log(CLU_WARNING, "%s cannot be watched (%s): send edits with \"ccs_tool update\"", path, strerror(errno));
	return w;
}

void ccsd_watch_close(struct ccsd_watch *w)
{
	if (w->timed)
		(void)qb_loop_timer_del(w->loop, w->timer);
	if (w->fd >= 0) {
		(void)qb_loop_poll_del(w->loop, w->fd);
		close(w->fd);
	}
	free(w);
}
