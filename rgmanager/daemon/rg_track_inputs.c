/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "rg_track_inputs.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/if.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <qb/qbloop.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "clu_buf.h"
#include "clu_log.h"
#include "clu_path.h"
#include "rg_device.h"
#include "rg_router_report.h"

struct rg_track_inputs {
	struct clu_shell *shell;
	qb_loop_t *loop;
	int links, reports; /* negative: closed */
};

static void tell_links(void *data)
{
	struct rg_track_inputs *in = data;
	struct clu_buf names = CLU_BUF_INIT;
	struct ifaddrs *all;

	if (getifaddrs(&all) < 0) {
		clu_log(CLU_WARNING, "the links cannot be listed (%s), so tracks keep their last result", strerror(errno));
		return;
	}
	clu_buf_str(&names, " ");
	for (const struct ifaddrs *i = all; i; i = i->ifa_next)
		if ((!i->ifa_addr || i->ifa_addr->sa_family == AF_PACKET) &&
			(i->ifa_flags & (IFF_LOWER_UP | IFF_DORMANT)) == IFF_LOWER_UP)
			clu_buf_printf(&names, "%s ", i->ifa_name);
	freeifaddrs(all);
	if (!names.error)
		clu_shell_device_said(in->shell,
			&(struct clu_device){ .what = RG_DEVICE_LINKS, .data = names.data, .len = names.len });
	clu_buf_free(&names);
}

static int32_t on_links(int32_t fd, int32_t revents, void *in)
{
	char byte;

	while (recv(fd, &byte, 1, 0) >= 0 || errno == ENOBUFS)
		;
	tell_links(in);
	return 0;
}

static int32_t on_report(int32_t fd, int32_t revents, void *data)
{
	struct rg_track_inputs *in = data;
	struct rg_router_report report;

	if (recv(fd, &report, sizeof(report), 0) == sizeof(report))
		clu_shell_device_said(in->shell,
			&(struct clu_device){ .what = RG_DEVICE_SURVEY, .data = &report, .len = sizeof(report) });
	return 0;
}

/* Protocol 0 of netlink is NETLINK_ROUTE. The mode of a socket passes to its file. */
static int listen_at(struct rg_track_inputs *in, const struct sockaddr *address, socklen_t len, qb_loop_poll_dispatch_fn on_input)
{
	int fd = socket(address->sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd >= 0 && fchmod(fd, 0600) == 0 && bind(fd, address, len) == 0 &&
		qb_loop_poll_add(in->loop, QB_LOOP_MED, fd, POLLIN, in, on_input) == 0)
		return fd;
	clu_log(CLU_ERR, "links or routers cannot be tracked: %s; restart rgmanager", strerror(errno));
	if (fd >= 0)
		close(fd);
	return -1;
}

static void stop_listening(struct rg_track_inputs *in, int *fd)
{
	if (*fd < 0)
		return;
	(void)qb_loop_poll_del(in->loop, *fd);
	close(*fd);
	*fd = -1;
}

void rg_track_inputs_enable(struct rg_track_inputs *in, bool on)
{
	struct sockaddr_nl links = { .nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK };
	struct sockaddr_un reports = { .sun_family = AF_UNIX };

	if (!in)
		return;
	snprintf(reports.sun_path, sizeof(reports.sun_path), "%s/" RG_ROUTER_SOCKET, clu_path(CLU_PATH_RUN));
	stop_listening(in, &in->links);
	stop_listening(in, &in->reports);
	(void)unlink(reports.sun_path);
	(void)qb_loop_job_del(in->loop, QB_LOOP_HIGH, in, tell_links);
	if (!on)
		return;
	in->links = listen_at(in, (struct sockaddr *)&links, sizeof(links), on_links);
	in->reports = listen_at(in, (struct sockaddr *)&reports, sizeof(reports), on_report);
	if (qb_loop_job_add(in->loop, QB_LOOP_HIGH, in, tell_links) < 0)
		clu_log(CLU_ERR, "links are not tracked until one changes: out of memory");
}

struct rg_track_inputs *rg_track_inputs_new(struct clu_shell *s, void *loop)
{
	struct rg_track_inputs *in = malloc(sizeof(*in));

	if (in)
		*in = (struct rg_track_inputs){ s, loop, -1, -1 };
	return in;
}

void rg_track_inputs_free(struct rg_track_inputs *in)
{
	rg_track_inputs_enable(in, false);
	free(in);
}
