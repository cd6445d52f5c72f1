/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The syntax of keepalived.conf: words, blocks, comments, $PARAMETERS and included files. */
#include "config.h"

#include "lvs_source.h"

#include <errno.h>
#include <string.h>

#define MAX_DEPTH 8 /* of blocks, and of included files */
#define MAX_BYTES (4 * (size_t)LVS_MAX_TEXT) /* of all lines, with their parameters replaced */
#define MAX_PARAMETERS 256
#define BLANKS " \t\r"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

struct reader {
	struct lvs_source *src;
	struct stmt *block;
	struct stmt parameters; /* its children are their names and values */
	unsigned depth, files, n_parameters;
	size_t bytes;
	bool has_conditions, names_router; /* in lines that begin with "@" */
};

static void read_text(void *reader, const char *file, const char *text);

static void fault_at(struct reader *r, const char *file, unsigned line, const char *text)
{
	clu_buf_printf(r->src->errs, "%s:%u: %s\n", file, line, text);
	r->src->error = -EINVAL;
}

static const char *parameter(const struct reader *r, const char *name, size_t len)
{
	const char *value = NULL;

	for (const struct stmt *s = r->parameters.child; s; s = s->next) {
		if (strlen(stmt_word(s, 0)) == len && !strncmp(stmt_word(s, 0), name, len))
			value = stmt_word(s, 1);
	}
	return value;
}

/* Copies one line, with $NAME and ${NAME} replaced where they are defined. */
static void substitute(const struct reader *r, const char *p, struct clu_buf *ret)
{
	while (*p && *p != '\n' && ret->len <= MAX_BYTES) {
		size_t braced = *p == '$' && p[1] == '{', len = *p == '$' ? strspn(p + 1 + braced, NAME_CHARACTERS) : 0;
		const char *value = len && (!braced || p[2 + len] == '}') ? parameter(r, p + 1 + braced, len) : NULL;

		clu_buf_append(ret, value ? value : p, value ? strlen(value) : 1);
		p += value ? 1 + len + 2 * braced : 1;
	}
}

/* False: the line is no "$NAME=VALUE". */
static bool define(struct reader *r, const char *file, unsigned line, const char *p)
{
	size_t len = *p == '$' ? strspn(p + 1, NAME_CHARACTERS) : 0;
	struct clu_buf value = CLU_BUF_INIT;
	struct stmt *s;

	if (!len || p[1 + len] != '=')
		return false;
	substitute(r, p + len + 2, &value);
	while (value.len && strchr(BLANKS, value.data[value.len - 1]))
		value.len--;
	if (value.len && value.data[value.len - 1] == '\\')
		fault_at(r, file, line, "a parameter of several lines cannot be converted; write its lines where it is used");
	else if (++r->n_parameters > MAX_PARAMETERS)
		fault_at(r, file, line, "more than 256 parameters; write their values where they are used");
	r->bytes += value.len;
	s = lvs_source_add(r->src, &r->parameters, file, line);
	lvs_source_add_word(r->src, s, p + 1, len);
	lvs_source_add_word(r->src, s, clu_buf_text(&value), value.len);
	clu_buf_free(&value);
	return true;
}

static void include_if_asked(struct reader *r, struct stmt *s)
{
	const struct lvs_convert_opts *opts = r->src->opts;
	const char *key = stmt_word(s, 0);
	int found;

	/* includer, includem and the like differ in the faults that they report. */
	if (r->src->error || strncmp(key, "include", strlen("include")) || strlen(key) > strlen("includer") || !opts->include)
		return;
	stmt_use(s, 2);
	if (r->files == MAX_DEPTH) {
		lvs_source_fault(r->src, s, "files include each other more than %d deep; remove the loop", MAX_DEPTH);
		return;
	}
	r->files++;
	found = opts->include(s->file, stmt_word(s, 1), read_text, r, r->src->errs);
	r->files--;
	if (found < 0)
		lvs_source_fault(r->src, s, "a file that is included here cannot be read; correct that");
	else if (!found)
		lvs_source_warn(r->src, s, "no file matches \"%.200s\"; nothing is included", stmt_word(s, 1));
}

/* Up to the closing quote. */
static size_t quoted_length(const char *p)
{
	size_t len = 0;

	while (p[len] && p[len] != '"')
		len += p[len] == '\\' && p[len + 1] ? 2 : 1;
	return len;
}

/* "@NAME" keeps a line for that router, and "@^NAME" for the others. Returns what remains of the line. */
static const char *select_line(struct reader *r, const char *p)
{
	const char *router = r->src->opts->router;
	bool others, named;
	size_t len;

	p += strspn(p, BLANKS);
	if (!router || *p != '@')
		return p;
	others = p[1] == '^';
	p += 1 + others;
	len = strcspn(p, BLANKS "\n");
	named = len == strlen(router) && !strncmp(p, router, len);
	r->has_conditions = true;
	r->names_router |= named;
	return named != others ? p + len + strspn(p + len, BLANKS) : "";
}

/* floor: the depth at which this file began. */
static void read_line(struct reader *r, const char *file, unsigned line, const char *p, unsigned floor)
{
	struct stmt *s = NULL;

	while (!r->src->error && *(p += strspn(p, BLANKS)) && *p != '#' && *p != '!') {
		bool quoted = *p == '"';
		size_t len = quoted ? quoted_length(p + 1) : strcspn(p, BLANKS "{}#!");

		if (quoted || len) {
			s = s ? s : lvs_source_add(r->src, r->block, file, line);
			lvs_source_add_word(r->src, s, p + quoted, len);
			p += len + quoted + (quoted && p[len + 1] == '"');
		} else if (*p == '{' ? !r->block->last_child || r->depth == MAX_DEPTH : r->depth == floor) {
			fault_at(r, file, line, "this brace belongs to no block; correct the braces");
		} else {
			r->depth = *p == '{' ? r->depth + 1 : r->depth - 1;
			r->block = *p++ == '{' ? r->block->last_child : r->block->parent;
			s = NULL;
		}
	}
	include_if_asked(r, s);
}

static void read_text(void *reader, const char *file, const char *text)
{
	struct reader *r = reader;
	unsigned floor = r->depth;

	for (unsigned line = 1; !r->src->error && *text; line++) {
		struct clu_buf plain = CLU_BUF_INIT;
		const char *selected = select_line(r, text);

		if (!define(r, file, line, selected)) {
			substitute(r, selected, &plain);
			r->bytes += plain.len + 1;
			read_line(r, file, line, clu_buf_text(&plain), floor);
		}
		if (r->bytes > MAX_BYTES)
			fault_at(r, file, line, "the text is longer than 4 MiB with its includes and parameters; split it");
		clu_buf_free(&plain);
		text += strcspn(text, "\n");
		text += *text != '\0';
	}
	if (!r->src->error && r->depth > floor)
		lvs_source_fault(r->src, r->block, "this block is not closed; add \"}\"");
}

void lvs_keepalived_read(struct lvs_source *src, const char *file, const char *text)
{
	struct reader r = { .src = src, .block = &src->root };

	read_text(&r, file, text);
	if (r.has_conditions && !r.names_router && src->root.child)
		lvs_source_warn(src, src->root.child, "no line begins with @%.80s; give --routers the names that the file uses", src->opts->router);
}
