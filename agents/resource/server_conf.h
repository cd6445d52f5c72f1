/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Splits the configuration files of a server into statements. Size, number and nesting of the files are bounded. */
#ifndef SERVER_CONF_H
#define SERVER_CONF_H

#include <limits.h>
#include <stdbool.h>

#define SERVER_CONF_BLANKS " \t\r\"'="

struct server_conf {
	void (*statement)(void *ctx, const char *word, const char *value, const char *rest);
	void (*opened)(void *ctx, const char *path); /* may be NULL */
	void *ctx;
	const char *ends; /* of a statement within a line */
	char root[PATH_MAX]; /* of relative paths */
	unsigned files, depth;
	bool incomplete; /* a file could not be read */
	bool has_unseen; /* one of those may exist: it is on a disk of a service, or beyond the bounds */
};

/* Cuts the next value off *rest, or returns NULL. A path in quotes may hold blanks. */
const char *server_conf_next_value(char **rest);
void server_conf_read(struct server_conf *c, const char *name);
/* Reads the files that match the pattern, with `more` appended to it. */
void server_conf_include(struct server_conf *c, const char *pattern, const char *more);
/* Follows a statement of nginx or Apache that includes files, or sets their root. */
void server_conf_follow_web(struct server_conf *c, const char *word, const char *value);

#endif
