/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What gnbd_import asks of a server. Each says its own errors and returns the exit code. */
#ifndef IMPORT_SERVER_H
#define IMPORT_SERVER_H

#include <stdbool.h>

#include "gnbd_self.h"

#define IMPORT_EXIT_SERVER 2 /* the server was reached, and has not done it */
#define IMPORT_DEADLINE_MS 10000
#define IMPORT_HEALTH_MS 1500 /* for each of two steps; clustat waits 4 s */
#define IMPORT_FENCE_MS 60000 /* the node's last requests are waited for */

struct import_server {
	const char *host;
	uint16_t port;
	bool standalone;
	bool timed_out; /* at the last question */
	struct gnbd_self self;
};

/* Who we are towards servers. False, and said. */
bool import_identity(struct import_server *s);

int import_names(struct import_server *s, bool json); /* -e */
int import_health(struct import_server *s, bool json);
int import_fenced(struct import_server *s, bool json); /* -c */
int import_fence(struct import_server *s, const char *node, bool fence); /* -s, -u */
int import_uid(struct import_server *s, const char *name); /* -U */
int import_psk_file(struct import_server *s, const char *path);

/* What the server says of itself; NULL, and said. A server that is no gnbd_serv gives names alone. */
Hawser__GnbdAnswer *import_ask_list(struct import_server *s);

#endif
