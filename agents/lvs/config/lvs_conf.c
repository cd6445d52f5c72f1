/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_conf_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lvs_foreign.h"
#include "lvs_text.h"

static bool opening(struct lvs_parser *p, const struct lvs_stmt *s, char *ret_name)
{
	if (s->n < 3 || strcmp(s->tok[2].text, "{")) {
		lvs_conf_fault(p, "missing arguments: write \"%s NAME {\" on one line", s->tok[0].text);
		return false;
	}
	if (s->n > 3) {
		lvs_conf_fault(p, "unexpected arguments: \"%.80s\" behind \"{\"", s->tok[3].text);
		return false;
	}
	if (!*s->tok[1].text || strlen(s->tok[1].text) >= LVS_NAME_MAX) {
		lvs_conf_fault(p, "invalid argument: the name has %zu characters; write 1 to %d", strlen(s->tok[1].text),
			LVS_NAME_MAX - 1);
		return false;
	}
	memcpy(ret_name, s->tok[1].text, strlen(s->tok[1].text) + 1);
	return true;
}

/* A faulty opening is read on as a block, so that its keys are judged at their own level. */
static void open_virtual(struct lvs_parser *p, const struct lvs_stmt *s)
{
	struct lvs_conf *c = p->conf;
	struct lvs_virtual *v;

	if (c->n_virtuals == LVS_MAX_VIRTUALS) {
		lvs_conf_fault(p, "too many virtual servers: at most %d are possible; split the file between several routers",
			LVS_MAX_VIRTUALS);
		p->error = -EINVAL;
		return;
	}
	v = realloc(c->virtuals, (c->n_virtuals + 1) * sizeof(*v));
	if (!v) {
		p->error = -ENOMEM;
		return;
	}
	c->virtuals = v;
	v += c->n_virtuals++;
	*v = (struct lvs_virtual){ .line = s->line, .port = 80, .sched = LVS_WLC, .pmask_prefix = 128 };
	v->check.timeout_s = 10;
	v->check.reentry_s = 180;
	(void)opening(p, s, v->name);
	p->virt = v;
	p->failover = !strcmp(s->tok[0].text, "failover");
	p->told_active = false;
	memset(p->seen_virtual, 0, sizeof(p->seen_virtual));
}

static void open_server(struct lvs_parser *p, const struct lvs_stmt *s)
{
	struct lvs_virtual *v = p->virt;
	struct lvs_server *r;

	if (v->n_servers == LVS_MAX_SERVERS) {
		lvs_conf_fault(p, "too many servers in virtual \"%s\": at most %d are possible; remove some", v->name,
			LVS_MAX_SERVERS);
		p->error = -EINVAL;
		return;
	}
	r = realloc(v->servers, (v->n_servers + 1) * sizeof(*r));
	if (!r) {
		p->error = -ENOMEM;
		return;
	}
	v->servers = r;
	r += v->n_servers++;
	/* COMPAT: the default port is the virtual's at this moment of reading. */
	*r = (struct lvs_server){ .line = s->line, .weight = 1, .port = v->port };
	(void)opening(p, s, r->name);
	p->server = r;
	p->told_server_active = false;
	memset(p->seen_server, 0, sizeof(p->seen_server));
}

static void open_track(struct lvs_parser *p, const struct lvs_stmt *s)
{
	struct lvs_conf *c = p->conf;

	_Static_assert(CLU_TRACK_NAME_MAX == LVS_NAME_MAX, "opening() writes the name");
	if (c->n_tracks == CLU_MAX_TRACKS) {
		lvs_conf_fault(p, "too many track blocks: at most %d are possible; call several programs from one script", CLU_MAX_TRACKS);
		p->error = -EINVAL;
		return;
	}
	p->track = &c->tracks[c->n_tracks++];
	*p->track = clu_track_defaults;
	(void)opening(p, s, p->track->name);
	memset(p->seen_virtual, 0, sizeof(p->seen_virtual));
}

static void close_track(struct lvs_parser *p)
{
	if (!p->track->program[0] == !p->track->link[0])
		lvs_conf_fault(p, "track \"%s\" needs either program or link; write one of them", p->track->name);
	p->track = NULL;
}

/* COMPAT: nothing said about a service on port 80 means a web server (doc/original/lvs.md 7). */
static void finish_check(struct lvs_virtual *v)
{
	static const char get[] = "GET / HTTP/1.0\r\n\r\n";
	struct lvs_check_spec *c = &v->check;

	c->udp = lvs_checks_by_udp(v, c, v->check_port);
	if (c->kind != LVS_CHECK_PLAIN || (v->check_port && v->check_port != 80))
		return;
	if (v->port != 80 || v->udp || c->has_send || c->has_expect || c->program[0])
		return;
	c->send_len = sizeof(get) - 1;
	memcpy(c->send, get, sizeof(get) - 1);
	c->expect_len = 4;
	memcpy(c->expect, "HTTP", 4);
	c->has_send = c->has_expect = true;
}

/* At the line that opens the block. */
static void warn_unused(struct lvs_parser *p, unsigned line, const char *kind, const char *name, bool told)
{
	unsigned here = p->line;

	p->line = line;
	lvs_conf_warn(p, "%s \"%s\" has %s: it is not used", kind, name, told ? "\"active = 0\"" : "no \"active = 1\"");
	p->line = here;
}

/* Moves the block that was read last to the failover blocks. */
static void keep_failover(struct lvs_parser *p)
{
	struct lvs_conf *c = p->conf;
	struct lvs_virtual *v = &c->virtuals[--c->n_virtuals], *list;

	lvs_virtual_free_servers(v);
	if (c->n_failover == LVS_MAX_VIRTUALS) {
		lvs_conf_fault(p, "too many failover blocks: at most %d are possible; remove some", LVS_MAX_VIRTUALS);
		return;
	}
	list = realloc(c->failovers, (c->n_failover + 1) * sizeof(*list));
	if (!list) {
		p->error = -ENOMEM;
		return;
	}
	c->failovers = list;
	list[c->n_failover++] = *v;
}

static void close_block(struct lvs_parser *p)
{
	struct lvs_virtual *v = p->virt;

	if (p->track) {
		close_track(p);
	} else if (p->server) {
		if (!p->server->active && !p->failover)
			warn_unused(p, p->server->line, "server", p->server->name, p->told_server_active);
		p->server = NULL;
	} else if (v) {
		if (!v->active && !p->failover)
			warn_unused(p, v->line, "virtual", v->name, p->told_active);
		finish_check(v);
		if (v->vip.addr.family != AF_INET6 && v->pmask_prefix > 32)
			v->pmask_prefix = 32;
		if (p->failover)
			keep_failover(p);
		p->virt = NULL;
	} else {
		lvs_conf_fault(p, "unknown command: \"}\" without an open block; remove it");
	}
}

static enum lvs_stmt_kind kind_of(const struct lvs_parser *p, const struct lvs_stmt *s)
{
	const char *first = s->tok[0].text;

	if (first[0] == '}' && !s->tok[0].quoted)
		return LVS_STMT_CLOSE;
	if (p->track)
		return LVS_STMT_KEY;
	if (p->virt)
		return !p->server && !strcmp(first, "server") ? LVS_STMT_OPEN : LVS_STMT_KEY;
	return !strcmp(first, "virtual") || !strcmp(first, "failover") || !strcmp(first, "track") ? LVS_STMT_OPEN : LVS_STMT_KEY;
}

static void statement(struct lvs_parser *p, struct lvs_stmt *s)
{
	enum lvs_stmt_kind kind = kind_of(p, s);

	if (p->each)
		p->each(p->each_ctx, kind, s);
	if (kind == LVS_STMT_CLOSE) {
		if (s->tok[0].text[1] || s->n > 1)
			lvs_conf_warn(p, "text behind \"}\" is left out");
		close_block(p);
	} else if (kind == LVS_STMT_KEY) {
		lvs_conf_assign(p, s);
	} else if (p->virt) {
		open_server(p, s);
	} else if (!strcmp(s->tok[0].text, "track")) {
		open_track(p, s);
	} else {
		open_virtual(p, s);
	}
}

static void read_statements(struct lvs_parser *p, char *text)
{
	struct lvs_lex lex;
	struct lvs_stmt s;

	lvs_lex_init(&lex, p->file, text, p->warns);
	while (!p->error && p->n_errs <= LVS_MAX_FAULTS && lvs_lex_next(&lex, &s)) {
		p->line = s.line;
		p->any = true;
		if (s.fault)
			lvs_conf_fault(p, "%s: %s", s.fault,
				*s.fault == 'q' ? "a quote is opened and not closed on this line"
						: "the line holds too many words; quote a value that holds blanks");
		else
			statement(p, &s);
	}
	if (!p->error && (p->virt || p->track)) {
		lvs_conf_warn(p, "the file ends inside a block; \"}\" is missing");
		while (p->virt || p->track)
			close_block(p);
	}
	if (!p->any) {
		p->line = 1;
		lvs_conf_fault(p, "Empty configuration: no statement; write at least one virtual block (see lvs.cf(5))");
	}
}

static void set_defaults(struct lvs_conf *c)
{
	*c = (struct lvs_conf){
		.service = "lvs",
		.syncd_iface = "eth0",
		.rsh_command = "rsh",
		.set_marks = true,
		.drain_timeout_s = LVS_DRAIN_TIMEOUT_S,
		.fitness = {
			.name = "fitness_program",
			.interval_s = 2,
			.timeout_s = 10,
			.fall = 1,
			.rise = 1,
			.no_shell = true,
		},
		.pair = { .port = 539, .keepalive_ms = 2000, .deadtime_ms = 5000 },
	};
}

static bool maps_a_port(const struct lvs_conf *c, const struct lvs_virtual *v)
{
	for (unsigned k = 0; k < v->n_servers; k++) {
		const struct lvs_server *s = &v->servers[k];

		if (s->active && s->port != v->port && lvs_method_of(c, v, s) == LVS_NAT)
			return true;
	}
	return false;
}

static void find_mapped_marks(struct lvs_conf *c)
{
	for (unsigned i = 0; i < c->n_virtuals; i++) {
		const struct lvs_virtual *v = &c->virtuals[i];

		if (!v->active || !v->fwmark || !maps_a_port(c, v))
			continue;
		for (unsigned k = 0; k < c->n_virtuals; k++)
			c->virtuals[k].maps_ports |= lvs_same_mark(v, &c->virtuals[k]);
	}
}

static bool same_service(const struct lvs_virtual *a, const struct lvs_virtual *b)
{
	return a->port == b->port && a->udp == b->udp && !lvs_addr_cmp(&a->vip.addr, &b->vip.addr) &&
	       !strcmp(a->vip.host, b->vip.host);
}

/* Do the blocks of v's mark map their ports differently, and can each of them be a service of its own? */
static bool needs_split(const struct lvs_conf *c, const struct lvs_virtual *v)
{
	bool conflict = false;

	for (const struct lvs_virtual *a = c->virtuals; a < c->virtuals + c->n_virtuals; a++) {
		if (!a->active || !lvs_same_mark(v, a))
			continue;
		if (!a->port || a->mark_ports.n)
			return false;
		for (const struct lvs_virtual *b = c->virtuals; b < c->virtuals + c->n_virtuals; b++) {
			if (b == a || !b->active)
				continue;
			if (same_service(a, b))
				return false;
			conflict = conflict || (lvs_same_mark(v, b) && lvs_port_conflict(a, b));
		}
	}
	return conflict;
}

/* One mark maps to one port. Blocks that need different ones are served by address and port, so that each gets its own. */
static void split_marks(struct lvs_conf *c)
{
	for (unsigned i = 0; i < c->n_virtuals; i++) {
		const struct lvs_virtual first = c->virtuals[i];

		if (!first.active || !first.maps_ports || !needs_split(c, &first))
			continue;
		for (struct lvs_virtual *v = c->virtuals; v < c->virtuals + c->n_virtuals; v++) {
			if (!lvs_same_mark(&first, v))
				continue;
			v->unused_mark = v->fwmark;
			v->fwmark = 0;
			v->maps_ports = false;
		}
	}
}

static void cut(struct clu_buf *b, size_t len)
{
	if (b->data && len < b->len) {
		b->len = len;
		b->data[len] = '\0';
	}
}

/* One message in place of one for each line: this is another program's file. True: it was told. */
static bool tell_foreign(const char *file, const char *text, size_t len, struct clu_buf *errs, size_t errs_before)
{
	unsigned line;
	const char *format = lvs_foreign(text, len, &line);

	if (!format)
		return false;
	cut(errs, errs_before);
	clu_buf_printf(errs, "%s:%u: this is %s\n", file, line, format);
	return true;
}

bool lvs_conf_outline(const char *text, size_t len, lvs_stmt_fn *each, void *ctx)
{
	struct clu_buf plain = CLU_BUF_INIT, said = CLU_BUF_INIT;
	struct lvs_parser p = { .file = "", .errs = &said, .warns = &said, .each = each, .each_ctx = ctx };
	bool readable = len <= LVS_MAX_TEXT && lvs_text_plain(p.file, text, len, &plain, &said, &said) >= 0;

	clu_buf_append(&plain, "", 0);
	p.conf = calloc(1, sizeof(*p.conf));
	readable = readable && p.conf && !plain.error;
	if (readable) {
		set_defaults(p.conf);
		read_statements(&p, plain.data);
	}
	lvs_conf_free(p.conf);
	clu_buf_free(&plain);
	clu_buf_free(&said);
	return readable && !p.error && p.n_errs <= LVS_MAX_FAULTS;
}

int lvs_conf_parse(const char *file, const char *text, size_t len, bool is_inline, struct lvs_conf **ret,
	struct clu_buf *errs, struct clu_buf *warns)
{
	struct lvs_parser p = { .file = file, .errs = errs, .warns = warns, .is_inline = is_inline };
	struct clu_buf copy = CLU_BUF_INIT, plain = CLU_BUF_INIT;
	size_t errs_before = errs->len, warns_before = warns->len;

	if (len > LVS_MAX_TEXT) {
		clu_buf_printf(errs, "%s:1: invalid argument: longer than 1 MiB, the limit of an lvs.cf; split it between several routers\n", file);
		return -EINVAL;
	}
	p.error = lvs_text_plain(file, text, len, &plain, errs, warns);
	if (is_inline)
		lvs_lex_from_inline(clu_buf_text(&plain), plain.len, &copy);
	else
		clu_buf_append(&copy, clu_buf_text(&plain), plain.len);
	clu_buf_append(&copy, "", 0);
	p.conf = calloc(1, sizeof(*p.conf));
	if (!p.error && (copy.error || !p.conf))
		p.error = -ENOMEM;
	if (!p.error) {
		set_defaults(p.conf);
		read_statements(&p, copy.data);
		lvs_conf_mask_gateways(&p);
		find_mapped_marks(p.conf);
		split_marks(p.conf);
	}
	if (!p.error && p.n_errs)
		p.error = -EINVAL;
	if (p.error == -EINVAL &&
		tell_foreign(file, plain.len ? plain.data : text, plain.len ? plain.len : len, errs, errs_before))
		cut(warns, warns_before);
	clu_buf_free(&plain);
	clu_buf_free(&copy);
	if (p.error) {
		lvs_conf_free(p.conf);
		return p.error;
	}
	*ret = p.conf;
	return 0;
}
