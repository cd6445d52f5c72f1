/* SPDX-License-Identifier: GPL-2.0-or-later */
/* keepalived.conf is read into a tree of statements. Each statement that is converted is marked; the others get a warning. */
#include "config.h"

#include "lvs_convert.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define MAX_WORDS 16
#define MAX_DEPTH 8
#define BLANKS " \t\r"

struct stmt {
	struct stmt *parent, *child, *last_child, *next;
	struct stmt *older; /* all statements, for freeing */
	unsigned line, n;
	char *word[MAX_WORDS];
	bool used;
};

struct reader {
	const char *file, *device;
	struct stmt root, *newest;
	struct clu_buf *out, *errs, *warns;
	int error;
};

static void fault(struct reader *r, unsigned line, const char *text)
{
	clu_buf_printf(r->errs, "%s:%u: %s\n", r->file, line, text);
	r->error = -EINVAL;
}

static struct stmt *add_stmt(struct reader *r, struct stmt *parent, unsigned line)
{
	struct stmt *s = calloc(1, sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct stmt){ .parent = parent, .older = r->newest, .line = line };
	r->newest = s;
	*(parent->last_child ? &parent->last_child->next : &parent->child) = s;
	parent->last_child = s;
	return s;
}

/* Returns the length of the word in the text. */
static size_t add_word(struct reader *r, struct stmt *s, const char *p)
{
	bool quoted = *p == '"';
	size_t len = quoted ? strcspn(p + 1, "\"\n") : strcspn(p, BLANKS "\n{}");

	if (s && s->n == MAX_WORDS)
		fault(r, s->line, "the line holds too many words; put a command between quotes");
	else if (!s || !(s->word[s->n++] = strndup(p + quoted, len)))
		r->error = -ENOMEM;
	return len + quoted + (quoted && p[len + 1] == '"');
}

static void read_tree(struct reader *r, const char *p)
{
	struct stmt *block = &r->root, *s = NULL;
	unsigned line = 1, depth = 0;

	while (!r->error && *(p += strspn(p, BLANKS))) {
		if (*p == '#' || *p == '!') {
			p += strcspn(p, "\n");
		} else if (!strchr("\n{}", *p)) {
			s = s ? s : add_stmt(r, block, line);
			p += add_word(r, s, p);
		} else if (*p == '{' ? !block->last_child || depth == MAX_DEPTH : *p == '}' && !depth) {
			fault(r, line, "this brace belongs to no block; correct the braces");
		} else {
			if (*p == '{') {
				block = block->last_child;
				depth++;
			} else if (*p == '}') {
				block = block->parent;
				depth--;
			}
			line += *p++ == '\n';
			s = NULL;
		}
	}
	if (!r->error && depth)
		fault(r, block->line, "this block is not closed; add \"}\"");
}

static const char *word(const struct stmt *s, unsigned i)
{
	return s && i < s->n ? s->word[i] : "";
}

static bool is(const struct stmt *s, const char *key)
{
	return !strcmp(word(s, 0), key);
}

/* The first statement of this name in a block, which counts as converted from now on. */
static struct stmt *take(const struct stmt *block, const char *key)
{
	struct stmt *s = block ? block->child : NULL;

	while (s && !is(s, key))
		s = s->next;
	if (s)
		s->used = true;
	return s;
}

static struct stmt *take_either(const struct stmt *block, const char *key, const char *other)
{
	struct stmt *s = take(block, key);

	return s ? s : take(block, other);
}

static void put(struct reader *r, const char *key, const struct stmt *s)
{
	if (s)
		clu_buf_printf(r->out, "%s = \"%s\"\n", key, word(s, 1));
}

static void put_method(struct reader *r, const struct stmt *block)
{
	const char *kind = word(take_either(block, "lb_kind", "lvs_method"), 1);

	if (!strcasecmp(kind, "DR"))
		kind = "direct";
	else if (!strcasecmp(kind, "TUN"))
		kind = "tunnel";
	if (*kind)
		clu_buf_printf(r->out, "network = \"%s\"\n", kind);
}

/* Device and prefix length as a vrrp_instance has them. */
static bool put_floating(struct reader *r, const struct stmt *instance, const char *address)
{
	const struct stmt *list = take(instance, "virtual_ipaddress");
	const char *device = word(take(instance, "interface"), 1);
	size_t len = strlen(address);

	for (const struct stmt *a = list ? list->child : NULL; a; a = a->next) {
		if (strncmp(word(a, 0), address, len) || (word(a, 0)[len] && word(a, 0)[len] != '/'))
			continue;
		for (unsigned i = 1; i + 1 < a->n; i++) {
			if (!strcmp(a->word[i], "label") || (!strcmp(a->word[i], "dev") && !strchr(device, ':')))
				device = a->word[i + 1];
		}
		clu_buf_printf(r->out, "address = \"%s\" \"%s\"\n", address, device);
		if (word(a, 0)[len])
			clu_buf_printf(r->out, "vip_nmask = \"%s\"\n", word(a, 0) + len + 1);
		return true;
	}
	return false;
}

static void put_address(struct reader *r, const struct stmt *v)
{
	for (const struct stmt *s = r->root.child; s; s = s->next) {
		if (is(s, "vrrp_instance") && put_floating(r, s, word(v, 1)))
			return;
	}
	clu_buf_printf(r->warns, "%s:%u: warning: no vrrp_instance has %s; it is put on %s (see --device)\n", r->file, v->line,
		word(v, 1), r->device);
	clu_buf_printf(r->out, "address = \"%s\" \"%s\"\n", word(v, 1), r->device);
}

static void put_http(struct reader *r, const struct stmt *v, const struct stmt *check)
{
	const struct stmt *url = take(check, "url"), *status = take(url, "status_code");
	const struct stmt *const levels[] = { v, check->parent, check, url };

	clu_buf_printf(r->out, "check = %s\n", is(check, "SSL_GET") ? "https" : "http");
	put(r, "check_path", take(url, "path"));
	for (unsigned i = 0; i < sizeof(levels) / sizeof(*levels); i++)
		put(r, "check_host", take(levels[i], "virtualhost"));
	for (unsigned i = 1; status && i < status->n; i++)
		clu_buf_printf(r->out, "%s%s%s", i == 1 ? "check_status = " : ",", status->word[i], i + 1 == status->n ? "\n" : "");
}

static void put_program(struct reader *r, const struct stmt *check)
{
	const struct stmt *path = take(check, "misc_path");
	const char *address = word(check->parent, 1);

	clu_buf_str(r->out, "expect = \"\"\nsend_program = \"");
	for (unsigned i = 1; path && i < path->n; i++) {
		for (const char *p = path->word[i]; *(p += strspn(p, " ")); p += strcspn(p, " ")) {
			int len = (int)strcspn(p, " ");
			bool own = (size_t)len == strlen(address) && !strncmp(p, address, (size_t)len);

			clu_buf_printf(r->out, "%s%.*s", i > 1 || p > path->word[i] ? " " : "", own ? 2 : len, own ? "%h" : p);
		}
	}
	clu_buf_str(r->out, "\"\n");
}

static struct stmt *take_check(const struct stmt *server)
{
	static const char *const kinds[] = { "HTTP_GET", "SSL_GET", "DNS_CHECK", "MISC_CHECK", "SMTP_CHECK", "TCP_CHECK" };
	struct stmt *check = NULL;

	for (unsigned i = 0; !check && i < sizeof(kinds) / sizeof(*kinds); i++)
		check = take(server, kinds[i]);
	return check;
}

/* The keys of the virtual block that mean this server's check. */
static void put_check(struct reader *r, const struct stmt *v, const struct stmt *server)
{
	const struct stmt *check = take_check(server), *retry = take_either(check, "retry", "nb_get_retry");

	retry = retry ? retry : take(v, "retry");
	if (is(check, "HTTP_GET") || is(check, "SSL_GET")) {
		put_http(r, v, check);
	} else if (is(check, "DNS_CHECK")) {
		clu_buf_str(r->out, "check = dns\n");
		put(r, "check_host", take(check, "name"));
	} else if (is(check, "MISC_CHECK")) {
		put_program(r, check);
	} else {
		/* Sending nothing keeps port 80 from getting the default request. */
		clu_buf_str(r->out, is(check, "SMTP_CHECK") ? "expect = 220\n" : "send = \"\"\n");
	}
	if (retry)
		clu_buf_printf(r->out, "fall = %u\n", (unsigned)strtoul(word(retry, 1), NULL, 10) + 1);
	else
		clu_buf_printf(r->out, "fall = %d\n", is(check, "MISC_CHECK") ? 1 : 2);
	if (take(v, "inhibit_on_failure") || take(server, "inhibit_on_failure"))
		clu_buf_str(r->out, "quiesce_server = 1\n");
}

static void put_checks(struct reader *r, const struct stmt *v)
{
	struct clu_buf first = CLU_BUF_INIT, *out = r->out;

	for (const struct stmt *s = v->child; s; s = s->next) {
		struct clu_buf own = CLU_BUF_INIT;
		const char *warning = NULL;

		if (!is(s, "real_server"))
			continue;
		r->out = first.len ? &own : &first;
		put_check(r, v, s);
		if (own.len && strcmp(own.data, clu_buf_text(&first)))
			warning = "this server's check differs from that of the first server, which it gets instead";
		else if (!take_check(s))
			warning = "this server has no check; lvsd checks that it accepts connections";
		else if (!own.len && is(take_check(s), "MISC_CHECK"))
			warning = "the program must print nothing; else write its output as expect";
		if (warning)
			clu_buf_printf(r->warns, "%s:%u: warning: %s\n", r->file, s->line, warning);
		clu_buf_free(&own);
	}
	r->out = out;
	clu_buf_str(out, clu_buf_text(&first));
	clu_buf_free(&first);
}

static void put_server(struct reader *r, struct stmt *s, const char *virtual_port)
{
	const struct stmt *port = take(take_check(s), "connect_port");
	const char *own_port = s->n > 2 ? s->word[2] : virtual_port;

	s->used = true;
	clu_buf_printf(r->out, "server \"%s-%s\" {\nactive = 1\naddress = \"%s\"\nport = \"%s\"\n", word(s, 1), own_port, word(s, 1),
		own_port);
	put(r, "weight", take(s, "weight"));
	put_method(r, s);
	if (strcmp(word(port, 1), own_port))
		put(r, "check_port", port);
	clu_buf_str(r->out, "}\n");
}

static void put_virtual(struct reader *r, struct stmt *v)
{
	const struct stmt *persistence = take(v, "persistence_timeout"), *interval = take(v, "delay_loop");
	struct stmt *sorry = take(v, "sorry_server");
	const char *port = v->n > 2 ? v->word[2] : "0";
	bool udp = !strcasecmp(word(take(v, "protocol"), 1), "udp");
	unsigned seconds = interval ? (unsigned)strtoul(word(interval, 1), NULL, 10) : 60;

	v->used = true;
	clu_buf_printf(r->out, "virtual \"%s-%s%s\" {\nactive = 1\nport = \"%s\"\nrise = 1\ntimeout = %u\n", word(v, 1), port,
		udp ? "-udp" : "", port, seconds ? seconds : 1);
	put_address(r, v);
	put(r, "protocol", take(v, "protocol"));
	put(r, "scheduler", take_either(v, "lb_algo", "lvs_sched"));
	put_method(r, v);
	if (persistence)
		clu_buf_printf(r->out, "persistent = \"%s\"\n", persistence->n > 1 ? persistence->word[1] : "360");
	put(r, "pmask", take(v, "persistence_granularity"));
	put(r, "sorry_server", sorry);
	if (sorry && sorry->n > 2 && strcmp(sorry->word[2], port))
		clu_buf_printf(r->warns, "%s:%u: warning: the sorry server is used on port %s\n", r->file, sorry->line, port);
	clu_buf_str(r->out, take_either(v, "sh-port", "mh-port") ? "hash_port = 1\n" : "");
	clu_buf_str(r->out, take(v, "ops") ? "one_packet = 1\n" : "");
	(void)take_either(v, "sh-fallback", "mh-fallback"); /* always on */
	put_checks(r, v);
	for (struct stmt *s = v->child; s; s = s->next) {
		if (is(s, "real_server"))
			put_server(r, s, port);
	}
	clu_buf_str(r->out, "}\n");
}

static void warn_unused(struct reader *r, const struct stmt *block)
{
	for (const struct stmt *s = block->child; s; s = s->next) {
		if (s->used)
			warn_unused(r, s);
		else
			clu_buf_printf(r->warns, "%s:%u: warning: %.80s is not converted\n", r->file, s->line, word(s, 0));
	}
}

int lvs_from_keepalived(const char *file, const char *text, const char *device, struct clu_buf *ret, struct clu_buf *errs,
	struct clu_buf *warns)
{
	struct reader r = { .file = file, .device = device, .out = ret, .errs = errs, .warns = warns };
	unsigned n = 0;

	read_tree(&r, text);
	for (struct stmt *s = r.root.child; s && !r.error; s = s->next) {
		if (!is(s, "virtual_server"))
			continue;
		if (!strcmp(word(s, 1), "fwmark") || !strcmp(word(s, 1), "group"))
			fault(&r, s->line, "a virtual server by fwmark or group names no address; write one for each address and port");
		else if (++n > LVS_MAX_VIRTUALS)
			fault(&r, s->line, "too many virtual servers: at most 256 are possible; split the file");
		else
			put_virtual(&r, s);
	}
	if (!r.error && !n)
		fault(&r, 1, "the file has no virtual_server block; name the file that holds them");
	if (!r.error)
		warn_unused(&r, &r.root);
	while (r.newest) {
		struct stmt *s = r.newest;

		r.newest = s->older;
		while (s->n)
			free(s->word[--s->n]);
		free(s);
	}
	return r.error ? r.error : ret->error;
}
