/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "nbd_link.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include "clu_clock.h"
#include "nbd_tls.h"

uint64_t nbd_now_ms(void)
{
	return clu_clock_ms(CLOCK_MONOTONIC);
}

void nbd_keepalive(int fd, int idle_s, int interval_s, int timeout_ms)
{
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){ 1 }, sizeof(int));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(int));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof(int));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &(int){ 3 }, sizeof(int));
	if (timeout_ms)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(int));
}

int64_t nbd_link_recv(struct nbd_link *l, void *buf, size_t size, bool wait)
{
	ssize_t n;

	if (l->tls)
		return nbd_tls_recv(l->tls, buf, size, wait);
	do
		n = recv(l->fd, buf, size, wait ? 0 : MSG_DONTWAIT);
	while (n < 0 && errno == EINTR);
	return n < 0 ? -errno : n;
}

bool nbd_link_pending(const struct nbd_link *l)
{
	return l->tls && nbd_tls_pending(l->tls);
}

int nbd_link_recv_all(struct nbd_link *l, void *buf, size_t size, uint64_t until_ms)
{
	uint8_t *at = buf;

	while (size) {
		struct pollfd p = { l->fd, POLLIN, 0 };
		uint64_t now = nbd_now_ms();
		int64_t n;

		if (now >= until_ms)
			return -ETIMEDOUT;
		if (!nbd_link_pending(l) && poll(&p, 1, (int)(until_ms - now)) <= 0)
			continue;
		n = nbd_link_recv(l, at, size, false);
		if (n == 0)
			return -EPIPE;
		if (n < 0 && n != -EAGAIN)
			return (int)n;
		if (n > 0) {
			at += n;
			size -= (size_t)n;
		}
	}
	return 0;
}

static void advance(struct msghdr *m, size_t n)
{
	while (m->msg_iovlen && n >= m->msg_iov->iov_len) {
		n -= m->msg_iov->iov_len;
		m->msg_iov++;
		m->msg_iovlen--;
	}
	if (m->msg_iovlen) {
		m->msg_iov->iov_base = (char *)m->msg_iov->iov_base + n;
		m->msg_iov->iov_len -= n;
	}
}

int nbd_link_send(struct nbd_link *l, struct iovec *v, unsigned n)
{
	struct msghdr m = { .msg_iov = v, .msg_iovlen = n };

	if (l->tls)
		return nbd_tls_send(l->tls, v, n);
	while (m.msg_iovlen) {
		ssize_t sent = sendmsg(l->fd, &m, MSG_NOSIGNAL);

		if (sent < 0 && errno != EINTR)
			return -errno;
		if (sent > 0)
			advance(&m, (size_t)sent);
	}
	return 0;
}
