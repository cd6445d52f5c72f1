/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_source.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_foreign.h"
#include "lvs_parse.h"
#include "lvs_text.h"

#define MAX_STATEMENTS 100000
#define MAX_CHILDREN (4 * LVS_MAX_SERVERS) /* each server searches its block */
#define MAX_WARNINGS 1000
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
	*s = (struct stmt){ .parent = parent, .older = src->newest, .file = name, .line = line, .number = src->n_stmts };
	src->newest = s;
	*(parent->last_child ? &parent->last_child->next : &parent->child) = s;
	parent->last_child = s;
	if (++src->n_stmts > MAX_STATEMENTS)
		lvs_source_fault(src, s, "more than %d statements; split the file", MAX_STATEMENTS);
	if (++parent->n_children == MAX_CHILDREN)
		lvs_source_fault(src, s, "too many statements on one level: at most %d virtual servers with %d real servers each are possible;"
					 " split the file",
			LVS_MAX_VIRTUALS, LVS_MAX_SERVERS);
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

struct stmt *stmt_first(const struct stmt *block, const char *key)
{
	struct stmt *s = block ? block->child : NULL;

	while (s && !stmt_is(s, key))
		s = s->next;
	return s;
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
	struct lvs_warning **at = &src->warnings;
	unsigned n = 0;
	char text[512];
	va_list ap;

	if (src->error)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	for (; *at && strcmp((*at)->text, text); n++)
		at = &(*at)->next;
	if (*at) {
		/* A block is read again for each address of its group. */
		if (s->number > (*at)->last->number) {
			(*at)->n_more++;
			(*at)->last = s;
		}
	} else if (n == MAX_WARNINGS) {
		lvs_source_fault(src, s, "more than %d different warnings; check that this is the right file", MAX_WARNINGS);
	} else if ((*at = calloc(1, sizeof(**at) + strlen(text) + 1)) != NULL) {
		(*at)->first = (*at)->last = s;
		memcpy((*at)->text, text, strlen(text));
	} else {
		src->error = -ENOMEM;
	}
}

static void flush_warnings(struct lvs_source *src, struct clu_buf *ret)
{
	clu_buf_str(ret, clu_buf_text(&src->alerts));
	for (struct lvs_warning *w; (w = src->warnings) != NULL; free(w)) {
		src->warnings = w->next;
		clu_buf_printf(ret, "%s:%u: warning: %s", w->first->file, w->first->line, w->text);
		if (w->n_more)
			clu_buf_printf(ret, " (%u places)", w->n_more + 1);
		clu_buf_str(ret, "\n");
	}
}

static void add_needless(struct clu_buf *list, const char *key)
{
	char item[LVS_NAME_MAX];

	snprintf(item, sizeof(item), " %s,", key);
	if (!strstr(clu_buf_text(list), item))
		clu_buf_str(list, item);
}

void lvs_convert_note(const char *file, const struct clu_buf *needless, struct clu_buf *warns)
{
	if (needless->len)
		clu_buf_printf(warns, "%s: note: not needed, and left out:%.*s\n", file, (int)needless->len - 1, needless->data);
}

/* Only the key is named: a value may be a password. */
void lvs_source_warn_unused(struct lvs_source *src, const struct stmt *block, const struct lvs_source_hint *hints)
{
	for (const struct stmt *s = block->child; s; s = s->next) {
		const struct lvs_source_hint *h = hints;

		while (h->key && !stmt_is(s, h->key))
			h++;
		if (!s->used && h->key && !h->text)
			add_needless(src->needless, h->key);
		else if (!s->used)
			lvs_source_warn(src, s, "%.80s is not converted%s%s", stmt_word(s, 0), h->key ? "; " : "",
				h->key ? h->text : "");
		else if (s->used < s->n)
			lvs_source_warn(src, s, "%.80s: the words from \"%.80s\" on are not converted", s->word[0], s->word[s->used]);
		if (s->used)
			lvs_source_warn_unused(src, s, hints);
	}
}

unsigned long lvs_source_seconds(struct lvs_source *src, const struct stmt *s, unsigned long otherwise)
{
	char *rest = NULL;
	unsigned long seconds = s ? strtoul(stmt_word(s, 1), &rest, 10) : otherwise;

	if (s && (*rest || !seconds)) {
		seconds += !seconds;
		lvs_source_warn(src, s, "lvsd counts whole seconds: this becomes %lu", seconds);
	}
	return seconds;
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
	clu_buf_free(&src->alerts);
	for (unsigned i = 0; i < LVS_NCOMMANDS; i++)
		clu_buf_free(&src->commands[i]);
}

static void set_commands(const struct lvs_source *src, struct lvs_pair *ret)
{
	for (unsigned i = 0; i < LVS_NCOMMANDS; i++) {
		/* pulse would run inactive_cmd in its place, and keepalived runs nothing. */
		bool is_noop = i > LVS_CMD_INACTIVE && !src->commands[i].len && src->commands[LVS_CMD_INACTIVE].len;

		snprintf(ret->commands[i], sizeof(ret->commands[i]), "%s", is_noop ? "true" : clu_buf_text(&src->commands[i]));
		ret->shell_commands |= src->commands[i].len > 0;
	}
}

bool lvs_source_is_empty(const struct lvs_source *src)
{
	return !src->n_virtuals && !src->n_plain && !(src->opts->for_pulse && src->commands[LVS_CMD_ACTIVE].len);
}

/* Parses what was written. */
static int finish(struct lvs_source *src, const char *file, struct lvs_conf **ret, struct clu_buf *warns)
{
	struct clu_buf faults = CLU_BUF_INIT, remarks = CLU_BUF_INIT;
	int r = src->error ? src->error : src->text.error;

	if (!r && lvs_source_is_empty(src)) {
		clu_buf_printf(src->errs, "%s:1: the file has no virtual server and no floating address; name the file that holds them\n", file);
		r = -EINVAL;
	}
	if (!r)
		r = parse_and_check(WRITTEN, &src->text, ret, &faults, &remarks);
	if (!r)
		set_commands(src, &(*ret)->pair);
	flush_warnings(src, warns);
	relocate(src, file, &faults, src->errs);
	relocate(src, file, &remarks, warns);
	clu_buf_free(&faults);
	clu_buf_free(&remarks);
	return r;
}

int lvs_convert_read(const char *file, const struct clu_buf *text, const struct lvs_convert_opts *opts, struct lvs_conf **ret,
	struct clu_buf *errs, struct clu_buf *warns)
{
	struct clu_buf plain = CLU_BUF_INIT, needless = CLU_BUF_INIT, cleaned = CLU_BUF_INIT;
	struct lvs_source src = { .opts = opts, .errs = errs, .needless = opts->ret_needless ? opts->ret_needless : &needless };
	int r = lvs_text_plain(file, clu_buf_text(text), text->len, &plain, &cleaned, &cleaned);
	enum lvs_format format = r < 0 ? LVS_FORMAT_OTHER : lvs_format_of(clu_buf_text(&plain), plain.len);

	if (format == LVS_FORMAT_OTHER) {
		r = parse_and_check(file, text, ret, errs, warns);
	} else {
		(format == LVS_FORMAT_KEEPALIVED ? lvs_from_keepalived : lvs_from_ldirectord)(&src, file, clu_buf_text(&plain));
		r = finish(&src, file, ret, warns);
		clu_buf_str(warns, clu_buf_text(&cleaned));
		lvs_convert_note(file, &needless, warns);
	}
	free_source(&src);
	clu_buf_free(&plain);
	clu_buf_free(&needless);
	clu_buf_free(&cleaned);
	return r;
}
