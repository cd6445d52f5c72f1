/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lvs.cf as a file: reading it, and writing what was understood. */
#include "config.h"

#include "lvs_parse.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int read_all(const char *file, struct clu_buf *ret)
{
	int fd = open(file, O_RDONLY | O_CLOEXEC);
	ssize_t n;
	char *p;

	if (fd < 0)
		return -errno;
	do {
		p = clu_buf_grow(ret, 4096);
		n = p ? read(fd, p, 4096) : 0;
		if (p && n < 4096)
			ret->len -= n > 0 ? (size_t)(4096 - n) : 4096;
	} while ((n > 0 || (n < 0 && errno == EINTR)) && ret->len <= LVS_MAX_TEXT);
	n = n < 0 ? -errno : 0;
	close(fd);
	if (ret->data)
		ret->data[ret->len] = '\0';
	return ret->error ? ret->error : ret->len > LVS_MAX_TEXT ? -EFBIG
								 : (int)n;
}

int lvs_conf_read_file(const char *file, struct clu_buf *ret, struct clu_buf *errs)
{
	int r = read_all(file, ret);

	if (r == -EFBIG)
		clu_buf_printf(errs, "%s: is longer than 1 MiB, the limit of an lvs.cf; split it between several routers\n", file);
	else if (r < 0)
		clu_buf_printf(errs, "%s: cannot be read: %s; %s\n", file, strerror(-r),
			r == -ENOENT ? "create it (see lvs.cf(5)) or name another file with -c" : "check the file");
	return r;
}

int lvs_conf_load(const char *file, bool is_inline, struct lvs_conf **ret, struct clu_buf *errs, struct clu_buf *warns)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = lvs_conf_read_file(file, &text, errs);

	if (r >= 0)
		r = lvs_conf_parse(file, clu_buf_text(&text), text.len, is_inline, ret, errs, warns);
	clu_buf_free(&text);
	return r;
}

static void put_text(struct clu_buf *b, const char *key, const unsigned char *text, unsigned len)
{
	clu_buf_printf(b, "     %s = \"", key);
	for (unsigned i = 0; i < len; i++) {
		unsigned char c = text[i];

		if (c == '\n' || c == '\r' || c == '\t')
			clu_buf_printf(b, "\\%c", c == '\n' ? 'n' : c == '\r' ? 'r'
									      : 't');
		else if (c == '"' || (c == '\\' && len > 1))
			clu_buf_printf(b, "\\%c", c);
		else
			clu_buf_append(b, &c, 1);
	}
	clu_buf_str(b, "\"\n");
}

/* The address, or the host name that stands for it. */
static const char *addr_or_host(const struct lvs_addr *a, const char *host, char text[LVS_ADDR_TEXT])
{
	return host[0] ? host : lvs_addr_text(a, text);
}

static void put_float(struct clu_buf *b, const char *indent, const char *key, const char *mask,
	const struct lvs_float *f)
{
	char text[LVS_ADDR_TEXT];

	if (f->addr.family == AF_UNSPEC && !f->host[0])
		return;
	clu_buf_printf(b, "%s%s = %s %s\n", indent, key, addr_or_host(&f->addr, f->host, text), f->label);
	if (f->has_prefix)
		clu_buf_printf(b, "%s%s = %u\n", indent, mask, f->prefix);
}

/* One statement, since an element has each attribute once. */
static void put_floats(struct clu_buf *b, const char *key, const struct lvs_float *list, unsigned n)
{
	char text[LVS_ADDR_TEXT];

	clu_buf_printf(b, "%s =", key);
	for (const struct lvs_float *f = list; f < list + n; f++) {
		clu_buf_printf(b, " %s", addr_or_host(&f->addr, f->host, text));
		if (f->has_prefix)
			clu_buf_printf(b, "/%u", f->prefix);
		clu_buf_printf(b, " %s", f->label);
	}
	clu_buf_str(b, "\n");
}

/* Keys that Piranha does not know are printed only when they are set. */
static void put_number(struct clu_buf *b, const char *key, unsigned n)
{
	if (n)
		clu_buf_printf(b, "     %s = %u\n", key, n);
}

static void put_string(struct clu_buf *b, const char *key, const char *text)
{
	if (*text)
		clu_buf_printf(b, "     %s = \"%s\"\n", key, text);
}

static void put_ranges(struct clu_buf *b, const char *key, const struct lvs_ranges *r)
{
	if (!r->n)
		return;
	clu_buf_printf(b, "     %s = ", key);
	for (unsigned i = 0; i < r->n; i++) {
		clu_buf_printf(b, "%s%u", i ? "," : "", r->at[i].from);
		if (r->at[i].to != r->at[i].from)
			clu_buf_printf(b, "-%u", r->at[i].to);
	}
	clu_buf_str(b, "\n");
}

static void put_extensions(struct clu_buf *b, const struct lvs_virtual *v)
{
	if (v->network.set)
		clu_buf_printf(b, "     network = %s\n", lvs_method_names[v->network.method]);
	put_number(b, "hash_port", v->hash_port);
	put_number(b, "one_packet", v->one_packet);
	put_ranges(b, "mark_ports", &v->mark_ports);
	if (v->check.kind != LVS_CHECK_PLAIN)
		clu_buf_printf(b, "     check = %s\n", lvs_check_names[v->check.kind]);
	put_number(b, "check_port", v->check_port);
	put_string(b, "check_path", v->check.path);
	put_string(b, "check_host", v->check.host);
	put_ranges(b, "check_status", &v->check.status);
	put_string(b, "check_body", v->check.body);
	put_number(b, "check_vip", v->check_vip);
	put_number(b, "rise", v->rise);
	put_number(b, "fall", v->fall);
	put_number(b, "interval", v->check.interval_s);
	put_string(b, "up_cmd", v->up_cmd);
	put_string(b, "down_cmd", v->down_cmd);
}

static void put_overrides(struct clu_buf *b, const struct lvs_overrides *o)
{
	const struct lvs_check_spec *c = &o->check;

	if (o->has_kind)
		clu_buf_printf(b, "         check = %s\n", lvs_check_names[c->kind]);
	if (c->has_send)
		put_text(b, "    send", c->send, c->send_len);
	if (c->has_expect)
		put_text(b, "    expect", c->expect, c->expect_len);
	put_number(b, "    use_regex", c->use_regex);
	put_string(b, "    send_program", c->program);
	put_string(b, "    check_path", c->path);
	put_string(b, "    check_host", c->host);
	put_ranges(b, "    check_status", &c->status);
	put_string(b, "    check_body", c->body);
	put_number(b, "    timeout", c->timeout_s);
	put_number(b, "    interval", c->interval_s);
	put_number(b, "    rise", o->rise);
	put_number(b, "    fall", o->fall);
	put_string(b, "    up_cmd", o->up_cmd);
	put_string(b, "    down_cmd", o->down_cmd);
}

static void put_virtual(struct clu_buf *b, const struct lvs_virtual *v)
{
	const struct lvs_check_spec *c = &v->check;
	char text[LVS_ADDR_TEXT];

	clu_buf_printf(b, "virtual \"%s\" {\n     active = %d\n", v->name, v->active);
	put_float(b, "     ", "address", "vip_nmask", &v->vip);
	if (v->sorry.family != AF_UNSPEC)
		clu_buf_printf(b, "     sorry_server = %s\n", lvs_addr_text(&v->sorry, text));
	if (v->fwmark)
		clu_buf_printf(b, "     fwmark = %u\n", v->fwmark);
	clu_buf_printf(b, "     port = %u\n", v->port);
	if (v->persistent_s)
		clu_buf_printf(b, "     persistent = %u\n", v->persistent_s);
	if (v->pmask_prefix < (v->vip.addr.family == AF_INET6 ? 128u : 32u))
		clu_buf_printf(b, "     pmask = %u\n", v->pmask_prefix);
	if (c->has_send)
		put_text(b, "send", c->send, c->send_len);
	if (c->has_expect)
		put_text(b, "expect", c->expect, c->expect_len);
	if (c->use_regex)
		clu_buf_str(b, "     use_regex = 1\n");
	if (c->program[0])
		clu_buf_printf(b, "     send_program = \"%s\"\n", c->program);
	clu_buf_printf(b, "     load_monitor = %s\n", v->load_monitor[0] ? v->load_monitor : "none");
	clu_buf_printf(b, "     scheduler = %s\n     protocol = %s\n     timeout = %u\n     reentry = %u\n"
			  "     quiesce_server = %d\n",
		lvs_sched_names[v->sched], v->udp ? "udp" : "tcp", c->timeout_s,
		c->reentry_s, v->quiesce);
	put_extensions(b, v);
	for (unsigned i = 0; i < v->n_servers; i++) {
		const struct lvs_server *s = &v->servers[i];

		clu_buf_printf(b, "     server \"%s\" {\n         address = %s\n         active = %d\n"
				  "         port = %u\n         weight = %u\n",
			s->name,
			addr_or_host(&s->addr, s->host, text), s->active, s->port, s->weight);
		if (s->network.set)
			clu_buf_printf(b, "         network = %s\n", lvs_method_names[s->network.method]);
		put_number(b, "    check_port", s->check_port);
		put_number(b, "    backup", s->backup);
		put_number(b, "    max_connections", s->max_connections);
		if (s->own)
			put_overrides(b, s->own);
		clu_buf_str(b, "     }\n");
	}
	clu_buf_str(b, "}\n");
}

static void put_track(struct clu_buf *b, const struct clu_track_spec *t)
{
	clu_buf_printf(b, "track \"%s\" {\n", t->name);
	if (t->program[0])
		put_text(b, "program", (const unsigned char *)t->program, (unsigned)strlen(t->program));
	put_string(b, "link", t->link);
	put_number(b, "interval", t->interval_s);
	put_number(b, "timeout", t->program[0] ? t->timeout_s : 0);
	put_number(b, "fall", t->fall);
	put_number(b, "rise", t->rise);
	put_number(b, "required", t->required);
	clu_buf_str(b, "}\n");
}

static bool runs_rsh(const struct lvs_conf *c)
{
	for (unsigned i = 0; i < c->n_virtuals; i++) {
		if (!strcmp(c->virtuals[i].load_monitor, "uptime"))
			return true;
	}
	return false;
}

void lvs_conf_dump(const struct lvs_conf *c, struct clu_buf *ret)
{
	clu_buf_printf(ret, "serial_no = %ld\nservice = %s\nnetwork = %s\n", c->serial_no, c->service,
		lvs_method_names[c->method]);
	if (lvs_float_given(&c->nat_routers[1]))
		put_floats(ret, "nat_router", c->nat_routers, LVS_MAX_GATEWAYS);
	else
		put_float(ret, "", "nat_router", "nat_nmask", &c->nat_routers[0]);
	if (c->n_plain)
		put_floats(ret, "floating_address", c->plain, c->n_plain);
	clu_buf_printf(ret, "tcp_timeout = %u\ntcpfin_timeout = %u\nudp_timeout = %u\n", c->tcp_timeout_s,
		c->tcpfin_timeout_s, c->udp_timeout_s);
	if (c->syncdaemon)
		clu_buf_printf(ret, "syncdaemon = 1\nsyncd_iface = \"%s\"\nsyncd_id = %u\n", c->syncd_iface, c->syncd_id);
	if (c->key_file[0])
		clu_buf_printf(ret, "heartbeat_key = \"%s\"\n", c->key_file);
	if (strcmp(c->rsh_command, "rsh") && runs_rsh(c))
		clu_buf_printf(ret, "rsh_command = \"%s\"\n", c->rsh_command);
	if (c->drain_timeout_s != LVS_DRAIN_TIMEOUT_S)
		clu_buf_printf(ret, "drain_timeout = %u\n", c->drain_timeout_s);
	if (!c->set_marks)
		clu_buf_str(ret, "set_marks = 0\n");
	if (c->keep_sessions)
		clu_buf_str(ret, "keep_sessions = 1\n");
	if (c->fitness.program[0])
		clu_buf_printf(ret, "fitness_program = \"%s\"\nfitness_interval = %u\nfitness_timeout = %u\n", c->fitness.program,
			c->fitness.interval_s, c->fitness.timeout_s);
	for (unsigned i = 0; i < c->n_tracks; i++)
		put_track(ret, &c->tracks[i]);
	for (unsigned i = 0; i < c->n_virtuals; i++)
		put_virtual(ret, &c->virtuals[i]);
}
