/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protobuf messages over a non-blocking stream socket, each behind its length. */
#ifndef CONSOLE_CHANNEL_H
#define CONSOLE_CHANNEL_H

#include <poll.h>
#include <stdint.h>

#include "clu_buf.h"
#include "console.pb-c.h"

#define CONSOLE_MAX_MESSAGE (16u << 20)

struct console_channel {
	int fd;
	struct clu_buf in, out;
	int error; /* once set, the channel is useless: -EPIPE, -EBADMSG, -ENOBUFS */
};

void console_channel_send(struct console_channel *c, const ProtobufCMessage *m);
struct pollfd console_channel_pollfd(const struct console_channel *c);
/* Writes and reads what the socket allows. */
void console_channel_pump(struct console_channel *c);
/* The next whole message, which the caller frees, or NULL. */
ProtobufCMessage *console_channel_take(struct console_channel *c, const ProtobufCMessageDescriptor *type);

/* The monotonic clock. */
uint64_t console_now_ms(void);

#endif
