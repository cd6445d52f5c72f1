/* SPDX-License-Identifier: GPL-2.0-or-later */
/* console.conf, as hawser-console(8) describes it. */
#ifndef CONSOLE_SETTINGS_H
#define CONSOLE_SETTINGS_H

#include <limits.h>
#include <netinet/in.h>
#include <stdbool.h>

#include "clu_buf.h"

#define CONSOLE_MAX_ALLOW 64
#define CONSOLE_MAX_CLUSTERS 64

struct console_network {
	struct in6_addr address; /* IPv4 is mapped */
	unsigned bits;
	char text[64];
};

struct console_settings {
	const char *file;
	char listen[64]; /* "": every address */
	unsigned port, idle_timeout, session_timeout; /* seconds */
	char certificate[PATH_MAX], key[PATH_MAX]; /* "": the console makes its own */
	struct console_network allow[CONSOLE_MAX_ALLOW];
	unsigned n_allow;
	struct console_cluster {
		char name[64], url[256];
	} clusters[CONSOLE_MAX_CLUSTERS]; /* others, to which the page links */
	unsigned n_clusters;
	char fingerprint[96]; /* of the certificate in use */
};

/* A file that is missing and not `required` gives the defaults. 0, or a negative errno and FILE:LINE in why. */
int console_settings_read(const char *file, bool required, struct console_settings *ret, struct clu_buf *why);
bool console_settings_allow(const struct console_settings *s, const struct sockaddr *client);

#endif
