/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "serv_listen.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <qb/qbutil.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clu_log.h"

#define BACKLOG 4096
#define PAUSE_MS 100

struct serv_listen {
	struct serv_engine *e;
	qb_loop_t *loop;
	int fd;
	bool listening; /* the loop looks at the socket */
	qb_loop_timer_handle pause;
};

static int on_connection(int32_t fd, int32_t revents, void *data);

static void on_pause_over(void *data)
{
	struct serv_listen *l = data;

	l->listening = qb_loop_poll_add(l->loop, QB_LOOP_MED, l->fd, POLLIN, l, on_connection) == 0;
}

static int on_connection(int32_t fd, int32_t revents, void *data)
{
	struct serv_listen *l = data;
	struct sockaddr_storage from = { 0 };
	socklen_t len = sizeof(from);
	int client = accept4(fd, (struct sockaddr *)&from, &len, SOCK_CLOEXEC), r;

	if (client < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)) {
		clu_log(CLU_ERR, "a client could not be taken (%s)", strerror(errno));
		/* It stays in the queue, and the socket readable. */
		(void)qb_loop_poll_del(l->loop, l->fd);
		l->listening = false;
		(void)qb_loop_timer_add(l->loop, QB_LOOP_MED, PAUSE_MS * QB_TIME_NS_IN_MSEC, l, on_pause_over, &l->pause);
	}
	if (client < 0)
		return 0;
	r = serv_session_start(l->e, client, &from);
	if (r == -EBUSY)
		clu_log(CLU_WARNING, "a client was sent away (%s): at most %u connections at a time", strerror(-r),
			SERV_MAX_SESSIONS);
	else if (r < 0)
		clu_log(CLU_WARNING, "a client was sent away (%s); raise gnbd_serv's limit of files, tasks or memory",
			strerror(-r));
	return 0;
}

static int open_socket(const char *address, uint16_t port, bool both_families)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV };
	const int on = 1, only_six = !both_families;
	struct addrinfo *a;
	char service[8];
	int fd, r;

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(address, service, &hints, &a))
		return -EADDRNOTAVAIL;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0) {
		r = -errno;
		freeaddrinfo(a);
		return r;
	}
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (a->ai_family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only_six, sizeof(only_six));
	r = bind(fd, a->ai_addr, a->ai_addrlen);
	freeaddrinfo(a);
	if (r < 0 || listen(fd, BACKLOG) < 0) {
		r = -errno;
		close(fd);
		return r;
	}
	return fd;
}

struct serv_listen *serv_listen_new(struct serv_engine *e, qb_loop_t *loop, const char *address, uint16_t port,
	struct clu_buf *why)
{
	struct serv_listen *l = calloc(1, sizeof(*l));

	if (!l)
		return NULL;
	l->e = e;
	l->loop = loop;
	l->fd = open_socket(address ? address : "::", port, !address);
	if (!address && (l->fd == -EAFNOSUPPORT || l->fd == -EADDRNOTAVAIL))
		l->fd = open_socket("0.0.0.0", port, false);
	if (l->fd >= 0) {
		on_pause_over(l);
		return l;
	}
	if (address && l->fd == -EADDRNOTAVAIL)
		clu_buf_printf(why, "--listen %s is no address of this machine; give one that 'ip address' shows", address);
	else
		clu_buf_printf(why, "port %u cannot be used (%s); end what has it ('ss -tlnp'), or choose another one with -p", port,
			strerror(-l->fd));
	free(l);
	return NULL;
}

void serv_listen_free(struct serv_listen *l)
{
	if (!l)
		return;
	if (l->listening)
		(void)qb_loop_poll_del(l->loop, l->fd);
	else
		(void)qb_loop_timer_del(l->loop, l->pause);
	close(l->fd);
	free(l);
}
