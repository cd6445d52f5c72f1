/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "mount_table.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

/* The kernel writes blank, tab, newline and backslash as \ooo. */
static const char *next_field(char **rest)
{
	char *field = strsep(rest, " \n"), *to = field;

	if (!field)
		return NULL;
	for (const char *c = field; *c; c++) {
		if (*c == '\\' && strspn(c + 1, "01234567") >= 3) {
			*to++ = (char)((c[1] - '0') << 6 | (c[2] - '0') << 3 | (c[3] - '0'));
			c += 3;
		} else {
			*to++ = *c;
		}
	}
	*to = '\0';
	return field;
}

/* "ID PARENT MAJOR:MINOR ROOT DIR OPTIONS [TAG...] - TYPE SOURCE OPTIONS" */
static int parse(char *line, struct mount_entry *e)
{
	unsigned high, low;
	const char *field;
	int used = 0;
	char *rest;

	if (sscanf(line, "%" SCNu64 " %" SCNu64 " %u:%u %n", &e->id, &e->parent, &high, &low, &used) != 4)
		return -EBADMSG;
	rest = line + used;
	e->line = line;
	e->dev = makedev(high, low);
	e->root = next_field(&rest);
	e->dir = next_field(&rest);
	e->shared = e->master = 0;
	while ((field = next_field(&rest)) && strcmp(field, "-") != 0)
		if (sscanf(field, "shared:%u", &e->shared) != 1)
			(void)sscanf(field, "master:%u", &e->master);
	e->type = next_field(&rest);
	e->source = next_field(&rest);
	return e->source ? 0 : -EBADMSG;
}

int mount_table_read(const char *path, struct mount_table *ret)
{
	FILE *f = fopen(path, "re");
	int r = 0;

	*ret = (struct mount_table){ 0 };
	if (!f)
		return -errno;
	while (r == 0) {
		struct mount_entry *more;
		char *line = NULL;
		size_t size = 0;

		if (getline(&line, &size, f) < 0) {
			r = feof(f) ? 0 : -errno;
			free(line);
			break;
		}
		more = reallocarray(ret->entries, ret->n + 1, sizeof(*more));
		if (more)
			ret->entries = more;
		r = more ? parse(line, &more[ret->n]) : -ENOMEM;
		if (r == 0)
			ret->n++;
		else
			free(line);
	}
	fclose(f);
	if (r < 0)
		mount_table_free(ret);
	return r;
}

void mount_table_free(struct mount_table *t)
{
	for (size_t i = 0; i < t->n; i++)
		free(t->entries[i].line);
	free(t->entries);
	*t = (struct mount_table){ 0 };
}

static bool is_covered(const struct mount_table *t, const struct mount_entry *e)
{
	for (size_t i = 0; i < t->n; i++)
		if (t->entries[i].parent == e->id && &t->entries[i] != e && !strcmp(t->entries[i].dir, e->dir))
			return true;
	return false;
}

const struct mount_entry *mount_table_top(const struct mount_table *t, const char *dir)
{
	for (size_t i = t->n; i-- > 0;)
		if (!strcmp(t->entries[i].dir, dir) && !is_covered(t, &t->entries[i]))
			return &t->entries[i];
	return NULL;
}

bool mount_path_below(const char *path, const char *dir)
{
	size_t n = strlen(dir);

	return !strncmp(path, dir, n) && path[n] == '/';
}

void mount_path_tidy(char *path)
{
	char *to = path;

	for (const char *c = path; *c; c++)
		if (*c != '/' || (c[1] != '/' && (c[1] || to == path)))
			*to++ = *c;
	*to = '\0';
}
