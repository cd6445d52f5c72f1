/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clu_udev.h"

#include <stdio.h>
#include <string.h>

#define PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789#+-.:=@_"

static const struct {
	const char *tag, *folder;
} tags[] = {
	{ "UUID=", "uuid" },
	{ "LABEL=", "label" },
	{ "PARTUUID=", "partuuid" },
	{ "PARTLABEL=", "partlabel" },
	{ "-U", "uuid" },
	{ "-L", "label" },
	{ "--uuid=", "uuid" },
	{ "--label=", "label" },
};

/* Quotes are dropped. A slash, as in LABEL=/data, becomes \x2f. */
static void append_escaped(const char *value, char path[PATH_MAX])
{
	size_t n = strlen(path);

	for (const unsigned char *c = (const unsigned char *)value; *c && n + sizeof("\\x00") <= PATH_MAX; c++)
		if (*c > 0x7f || strchr(PLAIN, *c))
			n += (size_t)snprintf(path + n, PATH_MAX - n, "%c", *c);
		else if (!strchr("\"'", *c))
			n += (size_t)snprintf(path + n, PATH_MAX - n, "\\x%02x", *c);
}

const char *clu_udev_link(const char *source, char ret[PATH_MAX])
{
	for (size_t i = 0; i < sizeof(tags) / sizeof(tags[0]); i++) {
		size_t len = strlen(tags[i].tag);

		if (strncmp(source, tags[i].tag, len) != 0)
			continue;
		len += source[len] == ' ';
		snprintf(ret, PATH_MAX, "/dev/disk/by-%s/", tags[i].folder);
		append_escaped(source + len, ret);
		return source + len;
	}
	snprintf(ret, PATH_MAX, "%s", source);
	return NULL;
}
