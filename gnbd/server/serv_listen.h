/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The server's socket in the daemon's loop: each connection becomes a session. */
#ifndef SERV_LISTEN_H
#define SERV_LISTEN_H

#include <qb/qbloop.h>

#include "serv_engine.h"

struct serv_listen;

/* address: numeric; NULL: all addresses, IPv6 and IPv4. NULL and the reason in why. */
struct serv_listen *serv_listen_new(struct serv_engine *e, qb_loop_t *loop, const char *address, uint16_t port,
	struct clu_buf *why);
void serv_listen_free(struct serv_listen *l);

#endif
