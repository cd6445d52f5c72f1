/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "clu_track_conf.h"

#include <stdio.h>
#include <stdlib.h>

static bool read_text(const struct clu_node *n, const char *attr, char *ret, size_t size)
{
	const char *text = clu_node_attr(n, attr);

	return (size_t)snprintf(ret, size, "%s", text ? text : "") < size;
}

static void read_number(const struct clu_node *n, const char *attr, unsigned *ret)
{
	const char *text = clu_node_attr(n, attr);
	unsigned long value = text ? strtoul(text, NULL, 10) : 0;

	if (value && value <= 86400)
		*ret = (unsigned)value;
}

const char *clu_track_read(const struct clu_node *n, struct clu_track_spec *ret)
{
	unsigned position = 0;

	for (const struct clu_node *t = clu_node_child(clu_node_parent(n), "track"); t != n; t = clu_node_next(t, "track"))
		if (++position == CLU_MAX_TRACKS)
			return "at most 16 tracks are possible";
	*ret = clu_track_defaults;
	read_number(n, "interval", &ret->interval_s);
	read_number(n, "timeout", &ret->timeout_s);
	read_number(n, "fall", &ret->fall);
	read_number(n, "rise", &ret->rise);
	if (!read_text(n, "name", ret->name, sizeof(ret->name)))
		return "name is longer than 63 bytes";
	if (!read_text(n, "program", ret->program, sizeof(ret->program)))
		return "program is longer than 511 bytes";
	if (!read_text(n, "link", ret->link, sizeof(ret->link)))
		return "link is longer than 15 bytes";
	return !ret->program[0] == !ret->link[0] ? "it needs either program or link" : NULL;
}
