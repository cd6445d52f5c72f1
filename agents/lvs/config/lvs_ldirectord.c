/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ldirectord.cf: lines of KEY=VALUE; the indented ones belong to the virtual server above them. */
#include "config.h"

#include "lvs_source.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\r"
#define PORT_TEXT 32
#define OTHER_LIMIT "no check of this kind uses it"

static const struct lvs_source_hint hints[] = {
	{ "checktimeout", OTHER_LIMIT },
	{ "negotiatetimeout", OTHER_LIMIT },
	{ "autoreload", "run \"lvsd --reload\" after a change" },
	{ "maintenancedir", "use \"lvsadm drain\"" },
	{ "logfile", "lvsd writes lvsd.log and to syslog" },
	{ NULL, NULL },
};

/* The services that ldirectord checks by default on a port, and how the greeting of each begins. */
static const struct service {
	const char *name, *port, *greeting;
} services[] = {
	{ "ftp", "21", "220" },
	{ "smtp", "25", "220" },
	{ "dns", "53", NULL },
	{ "http", "80", NULL },
	{ "pop", "110", "+OK" },
	{ "nntp", "119", "20" },
	{ "imap", "143", "* OK" },
	{ "https", "443", NULL },
	{ "submission", "587", "220" },
	{ "simpletcp", "", NULL },
};

struct endpoint {
	char host[2 * LVS_HOST_MAX], port[PORT_TEXT];
};

/* A text between quotes may hold quotes; it ends with the last one of the line. Only "real" has two of them. */
static void read_values(struct lvs_source *src, struct stmt *s, const char *p)
{
	bool two_texts = stmt_is(s, "real") || stmt_is(s, "real6");

	while (!src->error && *(p += strspn(p, BLANKS ",")) && *p != '\n' && *p != '#') {
		size_t rest = strcspn(p, "\n"), len = strcspn(p, BLANKS "\n");
		const char *end = *p == '"' ? (two_texts ? memchr : memrchr)(p + 1, '"', rest - 1) : NULL;

		if (end)
			lvs_source_add_word(src, s, p + 1, (size_t)(end - p - 1));
		else
			lvs_source_add_word(src, s, p, len);
		p = end ? end + 1 : p + len;
	}
}

static void read_lines(struct lvs_source *src, const char *file, const char *text)
{
	struct stmt *v = NULL;

	for (unsigned line = 1; *text && !src->error; line++, text += strcspn(text, "\n"), text += *text != '\0') {
		const char *p = text + strspn(text, BLANKS);
		size_t len = strcspn(p, BLANKS "=\n");
		bool opens = (len == strlen("virtual") || len == strlen("virtual6")) && !strncmp(p, "virtual6", len);
		struct stmt *s;

		if (!*p || *p == '\n' || *p == '#')
			continue;
		s = lvs_source_add(src, v && p > text && !opens ? v : &src->root, file, line);
		lvs_source_add_word(src, s, p, len);
		p += len + strspn(p + len, BLANKS);
		if (s && *p != '=')
			lvs_source_fault(src, s, "this line has no \"=\"; write KEY=VALUE");
		else if (s)
			read_values(src, s, p + 1);
		if (s && s->parent == &src->root)
			v = opens ? s : NULL;
	}
}

/* That of the virtual server, else the global one. */
static struct stmt *setting(const struct stmt *v, const char *key)
{
	struct stmt *global = stmt_take(v->parent, key), *own = stmt_take(v, key);

	return own ? own : global;
}

/* "HOST[:PORT]" or "[ADDRESS][:PORT]"; the port as a number if its name is known. */
static struct endpoint endpoint_of(const char *text, const char *default_port)
{
	bool bracket = *text == '[';
	size_t len = strcspn(text + bracket, bracket ? "]" : ":");
	const char *colon = strchr(text + bracket + len, ':');
	const struct servent *named = colon ? getservbyname(colon + 1, NULL) : NULL;
	struct endpoint e;

	snprintf(e.host, sizeof(e.host), "%.*s", (int)len, text + bracket);
	if (named)
		snprintf(e.port, sizeof(e.port), "%u", ntohs((uint16_t)named->s_port));
	else
		snprintf(e.port, sizeof(e.port), "%s", colon ? colon + 1 : default_port);
	return e;
}

/* ---- checks ---- */

static const struct service *service_of(const struct stmt *named, const char *port)
{
	for (const struct service *s = services; s < services + sizeof(services) / sizeof(*services); s++) {
		if (named ? !strcmp(stmt_word(named, 1), s->name) : !strcmp(port, s->port))
			return s;
	}
	return NULL;
}

/* check_body is plain text, and receive a regular expression. */
static void put_body(struct lvs_source *src, const struct stmt *s, const char *pattern)
{
	struct clu_buf text = CLU_BUF_INIT;
	const char *p = pattern;
	bool wildcard = false;

	for (; *p && !strchr("^$*+?()[]{}|", *p) && (*p != '\\' || (p[1] && strchr("^$*+?()[]{}|./-", p[1]))); p++) {
		wildcard |= *p == '.';
		p += *p == '\\';
		clu_buf_append(&text, p, 1);
	}
	if (*p)
		lvs_source_warn(src, s, "a regular expression is not converted, so only the status is checked; see check_body in lvs.cf(5)");
	else if (text.len)
		lvs_source_put_text(src, s, "check_body", clu_buf_text(&text));
	if (!*p && wildcard)
		lvs_source_warn(src, s, "\".\" matches only a dot, because check_body is plain text; write the text of the page");
	clu_buf_free(&text);
}

/* request, receive: the texts are their words of these numbers. */
static void put_page(struct lvs_source *src, const struct stmt *request, unsigned path_at, const struct stmt *receive,
	unsigned body_at)
{
	const char *path = stmt_word(request, path_at);

	if (strstr(path, "://"))
		lvs_source_warn(src, request, "a request to another host is not converted; the server is asked for \"/\"");
	else if (request)
		lvs_source_put(src, request, "check_path = \"/%s\"\n", path + (*path == '/'));
	put_body(src, receive, stmt_word(receive, body_at));
}

static void put_http(struct lvs_source *src, const struct stmt *v, const char *kind)
{
	lvs_source_put(src, v, "check = %s\n", kind);
	lvs_source_warn(src, v, "the check follows no redirect; request the final page, or see check_status in lvs.cf(5)");
	if (!strcmp(kind, "https"))
		lvs_source_warn(src, v, "the check does not verify the certificate of a server");
	put_page(src, stmt_take(v, "request"), 1, stmt_take(v, "receive"), 1);
	lvs_source_put_value(src, stmt_take(v, "virtualhost"), "check_host");
}

/* "http" or "https" if the virtual server is checked so; else NULL. */
static const char *http_kind(const struct stmt *v)
{
	const struct stmt *type = stmt_take(v, "checktype");
	const struct service *s;

	if (type && strcmp(stmt_word(type, 1), "negotiate"))
		return NULL;
	s = service_of(stmt_take(v, "service"), endpoint_of(stmt_word(v, 1), "0").port);
	return s && !strncmp(s->name, "http", strlen("http")) ? s->name : NULL;
}

static void put_dialogue(struct lvs_source *src, const struct stmt *v)
{
	const struct stmt *request = stmt_take(v, "request"), *receive = stmt_take(v, "receive");

	lvs_source_put_text(src, request ? request : v, "send", stmt_word(request, 1));
	if (!receive)
		return;
	lvs_source_put_value(src, receive, "expect");
	lvs_source_put(src, receive, "use_regex = 1\n");
	lvs_source_warn(src, receive, "this is read as a POSIX regular expression, and sought in the first 254 bytes");
}

static void put_negotiation(struct lvs_source *src, const struct stmt *v, const char *port, bool udp)
{
	const struct stmt *named = stmt_take(v, "service"), *at = named ? named : v;
	const struct service *s = service_of(named, port);

	if (s && !strncmp(s->name, "http", strlen("http"))) {
		put_http(src, v, s->name);
	} else if (s && !strcmp(s->name, "dns")) {
		lvs_source_put(src, at, "check = dns\n");
		lvs_source_put_value(src, stmt_take(v, "request"), "check_host");
	} else if (!s || udp) {
		lvs_source_put_no_check(src, at, !udp);
	} else if (s->greeting) {
		lvs_source_put_text(src, at, "expect", s->greeting);
		lvs_source_warn(src, at, "only the greeting of %s is checked", s->name);
	} else {
		put_dialogue(src, v);
	}
}

/* Each of the two limits is the default of the other. */
static void put_limit(struct lvs_source *src, const struct stmt *v, bool negotiates)
{
	const struct stmt *limit = setting(v, negotiates ? "negotiatetimeout" : "checktimeout");

	if (!limit)
		limit = setting(v, negotiates ? "checktimeout" : "negotiatetimeout");
	if (limit)
		lvs_source_put_value(src, limit, "timeout");
	else
		lvs_source_put(src, v, "timeout = %d\n", negotiates ? 30 : 5);
}

static void put_check(struct lvs_source *src, const struct stmt *v, const struct endpoint *vip, bool udp)
{
	const struct stmt *type = stmt_take(v, "checktype"), *interval = setting(v, "checkinterval"), *command;
	const char *kind = stmt_word(type, 1);
	bool negotiates = false;

	if (!strcmp(kind, "ping") || (udp && !strcmp(kind, "connect"))) {
		lvs_source_put(src, type, "send_program = \"ping -c 1 %%h\"\nexpect = \"*\"\n");
	} else if (!strcmp(kind, "connect")) {
		lvs_source_put(src, type, "send = \"\"\n");
	} else if (!strcmp(kind, "on")) {
		lvs_source_put(src, type, "send_program = true\nexpect = \"\"\n");
	} else if (!strcmp(kind, "off")) {
		lvs_source_put(src, type, "send_program = false\nexpect = \"\"\n");
		lvs_source_warn(src, type, "the servers count as down after their first check, and the fallback server is used");
	} else if (!strncmp(kind, "external", strlen("external"))) {
		command = stmt_take(v, "checkcommand");
		lvs_source_put(src, command ? command : type, "send_program = \"%s%s %s %s %%h %%p\"\nexpect = \"*\"\n",
			command && strstr(kind, "perl") ? "perl " : "", command ? stmt_word(command, 1) : "true",
			vip->host, vip->port);
	} else {
		if (type && strcmp(kind, "negotiate"))
			lvs_source_warn(src, type, "every check negotiates");
		put_negotiation(src, v, vip->port, udp);
		negotiates = true;
	}
	/* An external program gets the port of the server. */
	if (strncmp(kind, "external", strlen("external")))
		lvs_source_put_value(src, stmt_take(v, "checkport"), "check_port");
	lvs_source_put_value(src, setting(v, "failurecount"), "fall");
	lvs_source_put_text(src, interval ? interval : v, "interval", interval ? stmt_word(interval, 1) : "10");
	put_limit(src, v, negotiates);
}

/* ---- servers ---- */

/* NULL: the word names none. */
static const char *method_of(const char *name)
{
	static const char *const names[LVS_NMETHODS] = { [LVS_NAT] = "masq", [LVS_DIRECT] = "gate", [LVS_TUNNEL] = "ipip" };

	for (unsigned i = 0; i < LVS_NMETHODS; i++) {
		if (!strcmp(name, names[i]))
			return lvs_method_names[i];
	}
	return NULL;
}

static void put_server(struct lvs_source *src, struct stmt *s, const char *host, const char *port, const char *block_method)
{
	const char *method = method_of(stmt_word(s, 2)), *weight = stmt_word(s, 3);
	bool has_weight = *weight && !weight[strspn(weight, "0123456789")];
	unsigned request_at = has_weight ? 4 : 3;

	stmt_use(s, 3);
	if (!method) {
		lvs_source_fault(src, s, "the forwarding method is missing; write gate, masq or ipip behind the address");
		return;
	}
	lvs_source_put(src, s, "server \"%.52s-%.10s\" {\nactive = 1\naddress = \"%s\"\nport = \"%s\"\n", host, port, host, port);
	if (method != block_method)
		lvs_source_put_text(src, s, "network", method);
	if (has_weight)
		lvs_source_put_weight(src, stmt_use(s, 4), weight);
	if (s->n == request_at + 2 && http_kind(s->parent)) {
		lvs_source_put_text(src, stmt_use(s, s->n), "check", http_kind(s->parent));
		put_page(src, s, request_at, s, request_at + 1);
		lvs_source_put_value(src, stmt_take(s->parent, "virtualhost"), "check_host");
	}
	lvs_source_put(src, s, "}\n");
}

/* One server, or a range "FIRST->LAST" of IPv4 addresses. */
static void put_servers(struct lvs_source *src, struct stmt *s, const char *virtual_port, const char *block_method)
{
	struct endpoint e = endpoint_of(stmt_word(s, 1), virtual_port);
	char *arrow = strstr(e.host, "->"), text[INET_ADDRSTRLEN];
	struct in_addr from, to;

	if (!arrow) {
		put_server(src, s, e.host, e.port, block_method);
		return;
	}
	*arrow = '\0';
	if (inet_pton(AF_INET, e.host, &from) != 1 || inet_pton(AF_INET, arrow + 2, &to) != 1 ||
		ntohl(to.s_addr) - ntohl(from.s_addr) >= LVS_MAX_SERVERS) {
		lvs_source_fault(src, s, "a range needs two IPv4 addresses, at most %d apart; write one line for each server",
			LVS_MAX_SERVERS - 1);
		return;
	}
	for (uint32_t i = 0; i <= ntohl(to.s_addr) - ntohl(from.s_addr); i++) {
		struct in_addr a = { htonl(ntohl(from.s_addr) + i) };

		put_server(src, s, inet_ntop(AF_INET, &a, text, sizeof(text)), e.port, block_method);
	}
}

static void put_fallback(struct lvs_source *src, const struct stmt *v, const char *port, const char *block_method)
{
	struct stmt *s = setting(v, stmt_is(v, "virtual6") ? "fallback6" : "fallback");
	struct endpoint e = endpoint_of(stmt_word(s, 1), port);
	const char *method = method_of(s && s->n > 2 ? s->word[2] : "gate");
	struct lvs_addr a = { .family = AF_UNSPEC };

	if (!stmt_use(s, 3))
		return;
	/* sorry_server is an address, with the port and forwarding method of its block. */
	if (lvs_addr_parse(strcmp(e.host, "localhost") ? e.host : "127.0.0.1", &a) < 0 || strcmp(e.port, port) ||
		(method != block_method && !lvs_addr_is_loopback(&a)))
		lvs_source_put_backup(src, s, a.family == AF_UNSPEC ? e.host : lvs_addr_text(&a, e.host), e.port, method);
	else
		lvs_source_put_text(src, s, "sorry_server", lvs_addr_text(&a, e.host));
}

static bool is_real(const struct stmt *s)
{
	return stmt_is(s, "real") || stmt_is(s, "real6");
}

static void put_virtual(struct lvs_source *src, struct stmt *v)
{
	const struct stmt *protocol = stmt_take(v, "protocol"), *scheduler = stmt_take(v, "scheduler");
	const struct stmt *one_packet = stmt_take(v, "ops"), *quiescent = setting(v, "quiescent"), *first_real = v->child;
	struct endpoint vip = endpoint_of(stmt_word(v, 1), "0");
	bool udp = protocol ? !strcmp(stmt_word(protocol, 1), "udp") : !strcmp(vip.port, "53");
	const char *method;

	stmt_use(v, 2);
	if (!strchr(stmt_word(v, 1), ':'))
		lvs_source_fault(src, v, "a virtual server by firewall mark names no address; write one for each address and port");
	if (!lvs_source_open_virtual(src, v, vip.host, vip.port, udp))
		return;
	while (first_real && !is_real(first_real))
		first_real = first_real->next;
	method = method_of(first_real ? stmt_word(first_real, 2) : "gate");
	lvs_source_put_address(src, v, vip.host);
	if (method)
		lvs_source_put_text(src, v, "network", method);
	if (protocol || udp)
		lvs_source_put_text(src, protocol ? protocol : v, "protocol", udp ? "udp" : stmt_word(protocol, 1));
	lvs_source_put_text(src, scheduler ? scheduler : v, "scheduler", scheduler ? stmt_word(scheduler, 1) : "wrr");
	lvs_source_put_value(src, stmt_take(v, "persistent"), "persistent");
	lvs_source_put_value(src, stmt_take(v, "netmask"), "pmask");
	lvs_source_put(src, v, "quiesce_server = %d\n", strcmp(stmt_word(quiescent, 1), "no") != 0);
	if (!strcmp(stmt_word(one_packet, 1), "yes"))
		lvs_source_put(src, one_packet, "one_packet = 1\n");
	put_check(src, v, &vip, udp);
	for (struct stmt *s = v->child; s && !src->error; s = s->next) {
		if (is_real(s))
			put_servers(src, s, vip.port, method);
	}
	put_fallback(src, v, vip.port, method);
	lvs_source_put(src, v, "}\n");
}

void lvs_from_ldirectord(struct lvs_source *src, const char *file, const char *text)
{
	read_lines(src, file, text);
	for (struct stmt *s = src->root.child; s && !src->error; s = s->next) {
		if (stmt_is(s, "virtual") || stmt_is(s, "virtual6"))
			put_virtual(src, s);
	}
	if (!src->error && src->n_virtuals)
		lvs_source_warn_unused(src, &src->root, hints);
}
