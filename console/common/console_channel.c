/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_channel.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "clu_clock.h"

#define MAX_QUEUED (8 * (size_t)CONSOLE_MAX_MESSAGE)

uint64_t console_now_ms(void)
{
	return clu_clock_ms(CLOCK_MONOTONIC);
}

/* Messages hold passwords, so what was consumed is wiped. */
static void consume(struct clu_buf *b, size_t n)
{
	memmove(b->data, b->data + n, b->len - n);
	b->len -= n;
	explicit_bzero(b->data + b->len, n);
	if (!b->len)
		clu_buf_free(b);
}

void console_channel_send(struct console_channel *c, const ProtobufCMessage *m)
{
	uint32_t len = (uint32_t)protobuf_c_message_get_packed_size(m);
	uint8_t *room = c->out.len < MAX_QUEUED ? clu_buf_grow(&c->out, sizeof(len) + len) : NULL;

	if (!room) {
		c->error = -ENOBUFS;
		return;
	}
	memcpy(room, &len, sizeof(len));
	protobuf_c_message_pack(m, room + sizeof(len));
}

struct pollfd console_channel_pollfd(const struct console_channel *c)
{
	return (struct pollfd){ .fd = c->fd, .events = c->out.len ? POLLIN | POLLOUT : POLLIN };
}

void console_channel_pump(struct console_channel *c)
{
	char block[65536];
	ssize_t n = c->out.len ? send(c->fd, c->out.data, c->out.len, MSG_NOSIGNAL | MSG_DONTWAIT) : 0;

	if (n > 0)
		consume(&c->out, (size_t)n);
	else if (n < 0 && errno != EAGAIN)
		c->error = -EPIPE;
	n = recv(c->fd, block, sizeof(block), MSG_DONTWAIT);
	if (n > 0) {
		clu_buf_append(&c->in, block, (size_t)n);
		explicit_bzero(block, (size_t)n);
	} else if (!n || errno != EAGAIN) {
		c->error = -EPIPE;
	}
	if (c->in.error)
		c->error = -ENOBUFS;
}

ProtobufCMessage *console_channel_take(struct console_channel *c, const ProtobufCMessageDescriptor *type)
{
	ProtobufCMessage *m = NULL;
	uint32_t len;

	if (c->error || c->in.len < sizeof(len))
		return NULL;
	memcpy(&len, c->in.data, sizeof(len));
	if (len <= CONSOLE_MAX_MESSAGE) {
		if (c->in.len - sizeof(len) < len)
			return NULL;
		m = protobuf_c_message_unpack(type, NULL, len, (uint8_t *)c->in.data + sizeof(len));
		consume(&c->in, sizeof(len) + len);
	}
	if (!m)
		c->error = -EBADMSG;
	return m;
}
