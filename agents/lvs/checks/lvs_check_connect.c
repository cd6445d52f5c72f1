/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A check's connection: TCP connect, or a connected UDP socket. */
#include "config.h"

#include "lvs_check_priv.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

static void on_connected(struct lvs_check *k, uint32_t events)
{
	int error = 0;
	socklen_t len = sizeof(error);

	if ((events & (EPOLLERR | EPOLLHUP)) && getsockopt(k->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0)
		error = errno;
	if (error)
		lvs_check_result(k, false, "connect: %s", strerror(error));
	else if (k->spec.kind == LVS_CHECK_HTTPS)
		lvs_check_tls_begin(k);
	else if (k->spec.kind == LVS_CHECK_PLAIN && !k->spec.has_send && !k->spec.has_expect)
		lvs_check_result(k, true, "connected in %llu ms", (unsigned long long)lvs_check_ms(k));
	else
		lvs_check_dialogue_begin(k);
}

static bool is_shortage(int error)
{
	return error == EMFILE || error == ENFILE || error == ENOMEM || error == ENOBUFS || error == EAGAIN;
}

void lvs_check_connect_begin(struct lvs_check *k)
{
	struct sockaddr_storage to;
	socklen_t len = lvs_addr_sockaddr(&k->addr, k->port, &to);

	k->fd = socket(k->addr.family, (k->spec.udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (k->fd < 0 || (connect(k->fd, (struct sockaddr *)&to, len) < 0 && errno != EINPROGRESS)) {
		if (is_shortage(errno))
			lvs_check_postpone(k);
		else
			lvs_check_result(k, false, "%s: %s", k->fd < 0 ? "socket" : "connect", strerror(errno));
		return;
	}
	lvs_check_arm(k, "connection");
	lvs_check_watch(k, EPOLLOUT, on_connected);
}
