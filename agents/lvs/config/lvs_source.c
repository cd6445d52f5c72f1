/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_foreign.h"
#include "lvs_parse.h"

#define MAX_STATEMENTS 100000
#define SEARCHED_BYTES 65536 /* of the last warnings, for an equal one */
#define WRITTEN "converted text" /* the file name in the parser's messages */

struct stmt *lvs_source_add(struct lvs_source *src, struct stmt *parent, const char *file, unsigned line)
{
	struct stmt *s = calloc(1, sizeof(*s));
	char *name = strdup(file);

	if (!s || !name) {
		free(s);
		free(name);
		src->error = -ENOMEM;
		return NULL;
	}
	*s = (struct stmt){ .parent = parent, .older = src->newest, .file = name, .line = line };
	src->newest = s;
	*(parent->last_child ? &parent->last_child->next : &parent->child) = s;
	parent->last_child = s;
	if (++src->n_stmts > MAX_STATEMENTS)
		lvs_source_fault(src, s, "more than %d statements; split the file", MAX_STATEMENTS);
	return src->error ? NULL : s;
}

void lvs_source_add_word(struct lvs_source *src, struct stmt *s, const char *text, size_t len)
{
	if (!s)
		return;
	if (s->n == LVS_SOURCE_WORDS)
		lvs_source_fault(src, s, "the line holds too many words; put a command between quotes");
	else if ((s->word[s->n] = strndup(text, len)) != NULL)
		s->n++;
	else
		src->error = -ENOMEM;
}

const char *stmt_word(const struct stmt *s, unsigned i)
{
	return s && i < s->n ? s->word[i] : "";
}

bool stmt_is(const struct stmt *s, const char *key)
{
	return !strcmp(stmt_word(s, 0), key);
}

struct stmt *stmt_use(struct stmt *s, unsigned words)
{
	if (s && s->used < words)
		s->used = words;
	return s;
}

struct stmt *stmt_take(const struct stmt *block, const char *key)
{
	struct stmt *last = NULL;

	for (struct stmt *s = block ? block->child : NULL; s; s = s->next)
		last = stmt_is(s, key) ? s : last;
	return stmt_use(last, 2);
}

static void append_once(struct clu_buf *to, struct clu_buf *line)
{
	const char *recent = clu_buf_text(to) + (to->len > SEARCHED_BYTES ? to->len - SEARCHED_BYTES : 0);

	clu_buf_str(line, "\n");
	if (!strstr(recent, clu_buf_text(line)))
		clu_buf_str(to, clu_buf_text(line));
	clu_buf_free(line);
}

void lvs_source_fault(struct lvs_source *src, const struct stmt *s, const char *fmt, ...)
{
	struct clu_buf line = CLU_BUF_INIT;
	va_list ap;

	clu_buf_printf(&line, "%s:%u: ", s->file, s->line);
	va_start(ap, fmt);
	clu_buf_vprintf(&line, fmt, ap);
	va_end(ap);
	append_once(src->errs, &line);
	src->error = -EINVAL;
}

void lvs_source_warn(struct lvs_source *src, const struct stmt *s, const char *fmt, ...)
{
	struct clu_buf line = CLU_BUF_INIT;
	va_list ap;

	clu_buf_printf(&line, "%s:%u: warning: ", s->file, s->line);
	va_start(ap, fmt);
	clu_buf_vprintf(&line, fmt, ap);
	va_end(ap);
	append_once(src->warns, &line);
}

/* Only the key is named: a value may be a password. */
void lvs_source_warn_unused(struct lvs_source *src, const struct stmt *block, const struct lvs_source_hint *hints)
{
	for (const struct stmt *s = block->child; s; s = s->next) {
		const struct lvs_source_hint *h = hints;

		while (h->key && !stmt_is(s, h->key))
			h++;
		if (!s->used)
			lvs_source_warn(src, s, "%.80s is not converted%s%s", stmt_word(s, 0), h->key ? "; " : "",
				h->key ? h->text : "");
		else if (s->used < s->n)
			lvs_source_warn(src, s, "%.80s: the words from \"%.80s\" on are not converted", s->word[0], s->word[s->used]);
		if (s->used)
			lvs_source_warn_unused(src, s, hints);
	}
}

void lvs_source_put(struct lvs_source *src, const struct stmt *s, const char *fmt, ...)
{
	size_t before = src->text.len;
	va_list ap;

	if (src->error)
		return;
	va_start(ap, fmt);
	clu_buf_vprintf(&src->text, fmt, ap);
	va_end(ap);
	for (const char *p = clu_buf_text(&src->text) + before; (p = strchr(p, '\n')) != NULL; p++)
		clu_buf_append(&src->origins, &s, sizeof(s));
	if (src->text.len > LVS_MAX_TEXT)
		lvs_source_fault(src, s, "the result is longer than 1 MiB, the limit of an lvs.cf; split the file");
}

void lvs_source_put_text(struct lvs_source *src, const struct stmt *s, const char *key, const char *value)
{
	char quote = strchr(value, '"') ? '\'' : '"';

	lvs_source_put(src, s, "%s = %c%s%c\n", key, quote, value, quote);
}

void lvs_source_put_value(struct lvs_source *src, const struct stmt *s, const char *key)
{
	if (s)
		lvs_source_put_text(src, s, key, stmt_word(s, 1));
}

bool lvs_source_open_virtual(struct lvs_source *src, const struct stmt *s, const char *name, const char *port, bool udp)
{
	if (++src->n_virtuals > LVS_MAX_VIRTUALS)
		lvs_source_fault(src, s, "too many virtual servers: at most %d are possible; split the file", LVS_MAX_VIRTUALS);
	lvs_source_put(src, s, "virtual \"%.48s-%.10s%s\" {\nactive = 1\nport = \"%s\"\nrise = 1\n", name, port, udp ? "-udp" : "", port);
	return !src->error;
}

void lvs_source_put_address(struct lvs_source *src, const struct stmt *s, const char *address)
{
	lvs_source_warn(src, s, "the file names no device for %.80s; it is put on %s (see --device)", address, src->opts->device);
	lvs_source_put(src, s, "address = \"%s\" \"%s\"\nvip_nmask = %d\n", address, src->opts->device,
		strchr(address, ':') ? 128 : 32);
}

void lvs_source_put_weight(struct lvs_source *src, const struct stmt *s, const char *weight)
{
	lvs_source_put_text(src, s, "weight", weight);
	if (src->told_slow_start || strtoul(weight, NULL, 10) <= 1)
		return;
	src->told_slow_start = true;
	lvs_source_warn(src, s, "here and below, a server that returns starts with a part of its weight; see lvsd(8)");
}

void lvs_source_put_backup(struct lvs_source *src, const struct stmt *s, const char *address, const char *port,
	const char *method)
{
	lvs_source_put(src, s, "server sorry {\nactive = 1\nbackup = 1\naddress = \"%s\"\nport = \"%s\"\n", address, port);
	if (method)
		lvs_source_put_text(src, s, "network", method);
	lvs_source_put(src, s, "send_program = true\nexpect = \"\"\n}\n");
}

void lvs_source_put_no_check(struct lvs_source *src, const struct stmt *s, bool can_connect)
{
	lvs_source_warn(src, s, "there is no check that lvsd knows; %s",
		can_connect ? "lvsd checks that the server accepts connections" : "the server always counts as up");
	/* Sending nothing keeps port 80 from getting the default request. */
	lvs_source_put(src, s, "%s", can_connect ? "send = \"\"\n" : "send_program = true\nexpect = \"\"\n");
}

/* Copies the parser's messages, with the file and line that each written line came from. */
static void relocate(const struct lvs_source *src, const char *file, const struct clu_buf *messages, struct clu_buf *ret)
{
	for (const char *p = clu_buf_text(messages); *p;) {
		const struct stmt *s = NULL;
		struct clu_buf line = CLU_BUF_INIT;
		size_t len;

		if (!strncmp(p, WRITTEN ":", sizeof(WRITTEN))) {
			char *end;
			unsigned long n = strtoul(p + sizeof(WRITTEN), &end, 10);

			if (n && n <= src->origins.len / sizeof(s))
				memcpy(&s, src->origins.data + (n - 1) * sizeof(s), sizeof(s));
			p = s ? end : p + strlen(WRITTEN);
			clu_buf_str(&line, s ? s->file : file);
		}
		if (s)
			clu_buf_printf(&line, ":%u", s->line);
		len = strcspn(p, "\n");
		clu_buf_append(&line, p, len);
		append_once(ret, &line);
		p += len + (p[len] != '\0');
	}
}

static int parse_and_check(const char *file, const struct clu_buf *text, struct lvs_conf **ret, struct clu_buf *errs,
	struct clu_buf *warns)
{
	int r = lvs_conf_parse(file, clu_buf_text(text), text->len, false, ret, errs, warns);

	if (r < 0 || !lvs_conf_check(file, *ret, errs, warns))
		return r;
	*ret = lvs_conf_free(*ret);
	return -EINVAL;
}

static void free_source(struct lvs_source *src)
{
	while (src->newest) {
		struct stmt *s = src->newest;

		src->newest = s->older;
		while (s->n)
			free(s->word[--s->n]);
		free(s->file);
		free(s);
	}
	clu_buf_free(&src->text);
	clu_buf_free(&src->origins);
}

int lvs_convert_read(const char *file, const struct clu_buf *text, const struct lvs_convert_opts *opts, struct lvs_conf **ret,
	struct clu_buf *errs, struct clu_buf *warns)
{
	struct lvs_source src = { .opts = opts, .errs = errs, .warns = warns };
	struct clu_buf faults = CLU_BUF_INIT, remarks = CLU_BUF_INIT;
	enum lvs_format format = lvs_format_of(clu_buf_text(text), text->len);
	int r;

	if (format == LVS_FORMAT_OTHER)
		return parse_and_check(file, text, ret, errs, warns);
	(format == LVS_FORMAT_KEEPALIVED ? lvs_from_keepalived : lvs_from_ldirectord)(&src, file, clu_buf_text(text));
	if (!src.error && !src.n_virtuals && !src.n_plain) {
		clu_buf_printf(errs, "%s:1: the file has no virtual server and no floating address; name the file that holds them\n", file);
		src.error = -EINVAL;
	}
	r = src.error ? src.error : src.text.error;
	if (!r)
		r = parse_and_check(WRITTEN, &src.text, ret, &faults, &remarks);
	relocate(&src, file, &faults, errs);
	relocate(&src, file, &remarks, warns);
	clu_buf_free(&faults);
	clu_buf_free(&remarks);
	free_source(&src);
	return r;
}
