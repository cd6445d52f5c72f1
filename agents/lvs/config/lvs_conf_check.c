/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules between the keys of lvs.cf (doc/original/lvs.md 3 and 4). */
#include "config.h"

#include "lvs_parse.h"

#include <regex.h>
#include <stdio.h>
#include <string.h>

#define LISTEN_ON_ALL "clients reach it only if it listens on all addresses"

struct judge {
	const char *file;
	struct clu_buf *errs, *warns;
	unsigned n_errs;
};

static void say(struct judge *j, bool is_error, unsigned line, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
static void say(struct judge *j, bool is_error, unsigned line, const char *fmt, ...)
{
	struct clu_buf *to = is_error ? j->errs : j->warns;
	va_list ap;

	j->n_errs += is_error;
	if (line)
		clu_buf_printf(to, "%s:%u: %s", j->file, line, is_error ? "" : "warning: ");
	else
		clu_buf_printf(to, "%s: %s", j->file, is_error ? "" : "warning: ");
	va_start(ap, fmt);
	clu_buf_vprintf(to, fmt, ap);
	va_end(ap);
	clu_buf_str(to, "\n");
}

static bool uses_weights(enum lvs_sched s)
{
	return s != LVS_RR && s != LVS_LC && s != LVS_DH;
}

static bool has_blank(const char *text)
{
	return text[strcspn(text, " \t")] != '\0';
}

/* who: the block that has the check, as in 'virtual "web"'. */
static void check_kind(struct judge *j, unsigned line, const char *who, const struct lvs_check_spec *c)
{
	bool http = c->kind == LVS_CHECK_HTTP || c->kind == LVS_CHECK_HTTPS;

	if (c->kind != LVS_CHECK_PLAIN && (c->has_send || c->has_expect || c->program[0]))
		say(j, true, line, "%s: check = %s beside send, expect or send_program: a block has one check;"
			" remove one of them", who, lvs_check_names[c->kind]);
	if (!http && (c->path[0] || c->body[0] || c->status.n || (c->host[0] && c->kind != LVS_CHECK_DNS)))
		say(j, true, line, "%s: check_path, check_host, check_status and check_body belong to an HTTP"
			" check; add \"check = http\" or \"check = https\"", who);
	if ((c->path[0] && c->path[0] != '/') || has_blank(c->path) || has_blank(c->host))
		say(j, true, line, "%s: check_path must begin with \"/\", and neither it nor check_host may hold"
			" blanks; write %%20 for a blank", who);
}

static void check_flags(struct judge *j, const struct lvs_conf *conf, const struct lvs_virtual *v)
{
	if (v->check_vip && (v->udp || !v->port || lvs_method_of(conf, v, NULL) != LVS_DIRECT))
		say(j, true, v->line, "virtual \"%s\": check_vip works with a TCP port and network = direct only; remove it",
			v->name);
	if (v->hash_port && v->sched != LVS_SH && v->sched != LVS_MH)
		say(j, true, v->line, "virtual \"%s\": hash_port needs scheduler sh or mh; remove it", v->name);
	if (v->one_packet && !v->udp)
		say(j, true, v->line, "virtual \"%s\": one_packet needs protocol = udp; remove it", v->name);
	if (v->unused_mark)
		say(j, false, v->line, "virtual \"%s\": fwmark %u is not used: a mark cannot map each port on its own, so the ports"
			" of one client may meet different servers; let the servers listen on the virtual ports, or remove fwmark",
			v->name, v->unused_mark);
	if (v->mark_ports.n && !v->fwmark)
		say(j, true, v->line, "virtual \"%s\": mark_ports without fwmark; add \"fwmark = NUMBER\"", v->name);
	if (v->mark_ports.n && v->maps_ports)
		say(j, true, v->line, "virtual \"%s\": mark_ports beside a server with a port of its own: all marked ports would"
			" reach that one port; let the servers listen on the virtual ports", v->name);
}

static void check_checks(struct judge *j, unsigned line, const char *who, const struct lvs_check_spec *c)
{
	char expect[LVS_TEXT_MAX];
	char text[128];
	regex_t re;
	int r;

	if (!c->timeout_s)
		say(j, true, line, "%s: timeout = 0: checks would never wait; write 1 or more seconds",
			who);
	if (c->program[0] && !c->has_expect)
		say(j, true, line, "%s: send_program without expect: the check could never succeed; add"
			" the text that the program prints, for example expect = \"OK\"", who);
	if (c->program[0] && c->has_send)
		say(j, false, line, "%s: send has no effect beside send_program", who);
	if (c->udp && c->kind == LVS_CHECK_PLAIN && !c->program[0] && !c->has_expect)
		say(j, true, line, "%s: protocol = udp without expect: nothing tells whether a server"
			" answers; add send and expect, a send_program, or a TCP port as check_port", who);
	if (!c->use_regex)
		return;
	if (c->program[0] || !c->has_expect) {
		say(j, false, line, "%s: use_regex has no effect %s", who,
			c->program[0] ? "beside send_program" : "without expect");
		return;
	}
	memcpy(expect, c->expect, c->expect_len);
	expect[c->expect_len] = '\0';
	r = regcomp(&re, expect, REG_EXTENDED | REG_NOSUB);
	if (r) {
		regerror(r, &re, text, sizeof(text));
		say(j, true, line, "%s: expect is no extended regular expression (%s); mend it or leave"
			" out use_regex", who, text);
	} else {
		regfree(&re);
	}
}

static void check_spec(struct judge *j, unsigned line, const char *block, const char *name, const struct lvs_check_spec *c)
{
	char who[LVS_NAME_MAX + 16];

	snprintf(who, sizeof(who), "%s \"%s\"", block, name);
	check_kind(j, line, who, c);
	check_checks(j, line, who, c);
}

static void check_own_keys(struct judge *j, const struct lvs_virtual *v, const struct lvs_server *s)
{
	if (s->own) {
		struct lvs_check_spec spec = lvs_check_of(v, s);

		check_spec(j, s->line, "server", s->name, &spec);
	}
	if (s->max_connections && v->udp)
		say(j, true, s->line, "server \"%s\": max_connections needs protocol = tcp; remove it", s->name);
}

static void check_servers(struct judge *j, const struct lvs_conf *c, const struct lvs_virtual *v)
{
	char text[LVS_ADDR_TEXT];
	unsigned used = 0;

	for (unsigned i = 0; i < v->n_servers; i++) {
		const struct lvs_server *s = &v->servers[i];

		if (!s->active)
			continue;
		used++;
		check_own_keys(j, v, s);
		if (s->host[0])
			continue;	/* judged when its address is known: lvs_names_fill() */
		if (lvs_addr_is_any(&s->addr)) {
			say(j, true, s->line, "server \"%s\": no address; add \"address = ADDRESS\"", s->name);
			continue;
		}
		if (lvs_addr_is_link_local(&s->addr))
			say(j, true, s->line, "server \"%s\": %s is a link-local address, which means nothing to a router; write the"
				" server's global or unique local address", s->name, lvs_addr_text(&s->addr, text));
		if (lvs_addr_is_loopback(&s->addr))
			say(j, false, s->line, "server \"%s\": %s is the router itself: " LISTEN_ON_ALL, s->name,
				lvs_addr_text(&s->addr, text));
		if (v->vip.addr.family != AF_UNSPEC && s->addr.family != v->vip.addr.family)
			say(j, true, s->line, "server \"%s\": %s is of another address family than the virtual server;"
				" use one family in a virtual block", s->name, lvs_addr_text(&s->addr, text));
		if (lvs_method_of(c, v, s) != LVS_NAT && s->port != v->port)
			say(j, false, s->line, "server \"%s\": port %u has no effect: network = %s keeps port %u", s->name,
				s->port, lvs_method_names[lvs_method_of(c, v, s)], v->port);
		if (!s->weight)
			say(j, false, s->line, "server \"%s\": weight = 0: it gets no new connections", s->name);
		for (unsigned k = 0; k < i; k++) {
			const struct lvs_server *o = &v->servers[k];

			if (o->active && !lvs_addr_cmp(&o->addr, &s->addr) && o->port == s->port)
				say(j, true, s->line, "server \"%s\": %s port %u is server \"%s\" already; remove one of"
					" them", s->name, lvs_addr_text(&s->addr, text), s->port, o->name);
		}
	}
	if (!used)
		say(j, false, v->line, "virtual \"%s\": no server with active = 1: %s", v->name,
			v->sorry.family != AF_UNSPEC ? "the sorry server gets everything" : "connections are refused");
}

/* A service by mark has one port for each server, or keeps the port of each packet. */
static void check_group_ports(struct judge *j, const struct lvs_virtual *a, const struct lvs_virtual *b)
{
	const struct lvs_server *s = lvs_port_conflict(a, b);

	if (s)
		say(j, false, s->line, "server \"%s\": port %u, but another port in virtual \"%s\" with the same fwmark %u: a mark"
			" cannot map each port on its own, clients may reach the wrong one; let the servers listen on"
			" the virtual ports, or remove fwmark", s->name, s->port, a->name, a->fwmark);
}

/* Virtual servers of one mark are one service of the director (doc/original/lvs.md 11). */
static void check_group(struct judge *j, const struct lvs_virtual *a, const struct lvs_virtual *b)
{
	check_group_ports(j, a, b);
	if (a->hash_port != b->hash_port || a->one_packet != b->one_packet)
		say(j, true, b->line, "virtual \"%s\": hash_port or one_packet differs from \"%s\" with the same fwmark %u; write"
			" the same", b->name, a->name, a->fwmark);
	if (a->sched != b->sched)
		say(j, true, b->line, "virtual \"%s\": scheduler %s, but \"%s\" with the same fwmark %u has %s; write the"
			" same", b->name, lvs_sched_names[b->sched], a->name, a->fwmark, lvs_sched_names[a->sched]);
	if (a->persistent_s != b->persistent_s || a->pmask_prefix != b->pmask_prefix)
		say(j, true, b->line, "virtual \"%s\": persistent or pmask differs from \"%s\" with the same fwmark %u;"
			" write the same", b->name, a->name, a->fwmark);
}

static void check_virtual(struct judge *j, const struct lvs_conf *c, unsigned n)
{
	const struct lvs_virtual *v = &c->virtuals[n];
	char text[LVS_ADDR_TEXT];
	const char *addr = v->vip.host[0] ? v->vip.host : lvs_addr_text(&v->vip.addr, text);

	if (!v->vip.host[0] && lvs_addr_is_any(&v->vip.addr)) {
		say(j, true, v->line, "virtual \"%s\": no address; add \"address = ADDRESS DEVICE:N\"", v->name);
		return;
	}
	if (v->vip.has_prefix && v->vip.addr.family == AF_INET && v->vip.prefix > 32)
		say(j, true, v->line, "virtual \"%s\": Bad subnet mask specified: /%u for an IPv4 address; write 0 to 32",
			v->name, v->vip.prefix);
	if (!v->port && !v->fwmark && !v->persistent_s)
		say(j, true, v->line, "virtual \"%s\": port = 0 (all ports) needs persistence; add \"persistent ="
			" SECONDS\"", v->name);
	if (v->fwmark && !v->persistent_s)
		say(j, false, v->line, "virtual \"%s\": fwmark without persistent: the ports of one client may meet"
			" different servers", v->name);
	if (v->pmask_prefix < (v->vip.addr.family == AF_INET6 ? 128u : 32u) && !v->persistent_s)
		say(j, false, v->line, "virtual \"%s\": pmask has no effect without persistent", v->name);
	if (v->load_monitor[0] && strcmp(v->load_monitor, "none") && !uses_weights(v->sched))
		say(j, false, v->line, "virtual \"%s\": load_monitor has no effect: scheduler %s ignores weights", v->name,
			lvs_sched_names[v->sched]);
	if (lvs_addr_is_loopback(&v->sorry))
		say(j, false, v->line, "virtual \"%s\": sorry_server is the router itself: " LISTEN_ON_ALL, v->name);
	if (lvs_addr_is_link_local(&v->sorry))
		say(j, true, v->line, "virtual \"%s\": sorry_server is a link-local address, which means nothing to a router;"
			" write its global or unique local address", v->name);
	if (v->sorry.family != AF_UNSPEC && !v->vip.host[0] && v->sorry.family != v->vip.addr.family)
		say(j, true, v->line, "virtual \"%s\": sorry_server is of another address family than the virtual server",
			v->name);
	for (unsigned i = 0; i < n; i++) {
		const struct lvs_virtual *o = &c->virtuals[i];

		if (!o->active || (!o->vip.host[0] && lvs_addr_is_any(&o->vip.addr)))
			continue;
		if (v->fwmark && o->fwmark == v->fwmark && o->vip.addr.family == v->vip.addr.family)
			check_group(j, o, v);
		if (lvs_addr_cmp(&o->vip.addr, &v->vip.addr) || strcmp(o->vip.host, v->vip.host))
			continue;
		if (!v->fwmark && !o->fwmark && v->port == o->port && v->udp == o->udp)
			say(j, true, v->line, "virtual \"%s\": %s port %u is virtual \"%s\" already; remove one of them",
				v->name, addr, v->port, o->name);
		if (strcmp(v->vip.dev, o->vip.dev))
			say(j, true, v->line, "virtual \"%s\": %s is on device %s in virtual \"%s\" and on %s here; write"
				" the same", v->name, addr, o->vip.dev, o->name, v->vip.dev);
	}
	check_flags(j, c, v);
	check_spec(j, v->line, "virtual", v->name, &v->check);
	check_servers(j, c, v);
}

static void check_plain(struct judge *j, const struct lvs_conf *c, const struct lvs_float *f)
{
	char text[LVS_ADDR_TEXT];
	bool twice = !lvs_addr_cmp(&f->addr, &c->nat_routers[0].addr) || !lvs_addr_cmp(&f->addr, &c->nat_routers[1].addr);

	for (const struct lvs_float *o = c->plain; o < f; o++)
		twice |= !lvs_addr_cmp(&f->addr, &o->addr);
	for (const struct lvs_virtual *v = c->virtuals; v < c->virtuals + c->n_virtuals; v++)
		twice |= v->active && !lvs_addr_cmp(&f->addr, &v->vip.addr);
	if (twice)
		say(j, true, 0, "floating_address %s: another key has this address already; remove one of them",
			lvs_addr_text(&f->addr, text));
}

unsigned lvs_conf_check(const char *file, const struct lvs_conf *c, struct clu_buf *errs, struct clu_buf *warns)
{
	struct judge j = { .file = file, .errs = errs, .warns = warns };
	unsigned active = 0;

	if (!strcmp(c->service, "fos")) {
		say(&j, true, 0, "service = fos: failover services are run by pulse and fos, not by lvsd; start pulse,"
			" or write them as <service> in cluster.conf");
		return j.n_errs;
	}
	if (c->n_failover)
		say(&j, false, 0, "failover blocks are not used with service = lvs");
	for (const struct lvs_float *g = c->nat_routers; g < c->nat_routers + LVS_MAX_GATEWAYS; g++) {
		if (g->addr.family != AF_UNSPEC && c->method != LVS_NAT && !lvs_conf_uses_nat(c, g->addr.family))
			say(&j, false, 0, "nat_router has no effect with network = %s", lvs_method_names[c->method]);
	}
	for (unsigned i = 0; i < c->n_virtuals; i++) {
		if (!c->virtuals[i].active)
			continue;
		active++;
		check_virtual(&j, c, i);
	}
	for (unsigned i = 0; i < c->n_plain; i++)
		check_plain(&j, c, &c->plain[i]);
	if (!active && !c->n_plain && !c->pair.shell_commands)
		say(&j, true, 0, "no active lvs services defined: add \"active = 1\" to a virtual block and to its servers");
	return j.n_errs;
}
