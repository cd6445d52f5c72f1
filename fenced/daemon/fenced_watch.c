/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fenced's device: joins the core to the thread of fenced_follow.h, the UDP port and the watchdog. */
#include "config.h"

#include "fenced_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_log.h"
#include "clu_path.h"
#include "fenced_core.h"
#include "fenced_follow.h"
#include "fenced_watchdog.h"

static struct {
	struct clu_shell *shell;
	qb_loop_t *loop;
	int fd;
} watch;

static int on_message(int32_t fd, int32_t revents, void *data)
{
	struct fenced_finding m;
	const ssize_t len = recv(fd, &m, sizeof(m), 0) - (ssize_t)offsetof(struct fenced_finding, data);

	if (len < 0)
		return 0;
	if (m.what == FDOM_DEVICE_CHANNEL)
		fenced_port_update(watch.shell, watch.loop, &m.data.contacts);
	else if (m.what == FDOM_DEVICE_NETWORKS && m.result)
		clu_log(CLU_WARNING, "the network interfaces cannot be read (%s), so a lost link goes unnoticed; fenced keeps trying",
			strerror(-m.result));
	else
		clu_shell_device_said(watch.shell, &(struct clu_device){ m.what, m.id, m.result, &m.data, (size_t)len });
	return 0;
}

static void watch_close(void *device)
{
	(void)qb_loop_poll_del(watch.loop, watch.fd);
	close(watch.fd);
	fenced_port_close(watch.loop);
}

static bool start_thread(int fd)
{
	sigset_t all, old;
	pthread_t thread;
	int r;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	r = pthread_create(&thread, NULL, fenced_follow, (void *)(intptr_t)fd);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (!r)
		(void)pthread_detach(thread);
	return !r;
}

static void *watch_open(struct clu_shell *s, void *loop, void *opt_ctx, const char **why)
{
	int pair[2];

	fenced_watchdog_report_reset();
	*why = "the token cannot be watched: this machine is short of descriptors, threads or memory; free some";
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0)
		return NULL;
	watch.shell = s;
	watch.loop = loop;
	watch.fd = pair[0];
	if (qb_loop_poll_add(loop, QB_LOOP_HIGH, watch.fd, POLLIN, NULL, on_message) == 0 && start_thread(pair[1]))
		return &watch;
	watch_close(&watch);
	close(pair[1]);
	return NULL;
}

static void mark_membership(bool joined)
{
	char path[PATH_MAX];
	int r;

	snprintf(path, sizeof(path), "%s/" FDOM_JOINED_FILE, clu_path(CLU_PATH_RUN));
	r = joined ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644) : unlink(path);
	if (r < 0 && (joined || errno != ENOENT))
		clu_log(CLU_WARNING, "%s cannot be %s (%s), which misleads fence_node; do that by hand", path,
			joined ? "created" : "removed", strerror(errno));
	if (r >= 0 && joined)
		close(r);
}

static void watch_act(void *device, uint32_t what, uint64_t id, const void *data, size_t len)
{
	if (what == FDOM_DEVICE_MARK)
		mark_membership(id != 0);
	else if (what == FDOM_DEVICE_DATAGRAM)
		fenced_port_send((uint32_t)id, data, len);
	else if (what == FDOM_DEVICE_TOTEM) /* a full queue means that corosync hangs: no answer is the right one */
		(void)send(watch.fd, data, len, MSG_NOSIGNAL);
	else
		fenced_watchdog_act(watch.shell, what, id, data);
}

const struct clu_device_ops fenced_watch_ops = { .open = watch_open, .act = watch_act, .close = watch_close };
