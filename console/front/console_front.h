/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The front: TLS and HTTP, without privileges. It reaches only the broker. */
#ifndef CONSOLE_FRONT_H
#define CONSOLE_FRONT_H

#include "console_settings.h"

struct console_front_setup {
	const struct console_settings *settings;
	const char *certificate, *key; /* PEM */
	int listener, broker;
	int page; /* a directory that is served instead of the built-in files, or -1 */
};

/* Drops privileges, then serves until the broker ends. Returns the exit code. */
int console_front(const struct console_front_setup *setup);

/* The files of the page; the build generates the list. The last one has no name. */
struct console_file {
	const char *name;
	const unsigned char *data;
	size_t len;
	const unsigned char *gzip;
	size_t gzip_len;
};
extern const struct console_file console_files[];

#endif
