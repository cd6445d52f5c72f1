/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What cannot be read with certainty names no port: a wrong alarm would keep a service from a sound node. */
#include "config.h"

#include "preflight_listen.h"

#include <arpa/inet.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_conf.h"
#include "preflight_path.h"
#include "server_conf.h"

struct scan {
	const struct format *format;
	struct preflight_listen *ret;
	struct server_conf conf;
	unsigned skipped; /* open sections that do not count */
	unsigned long port; /* of a server that has only one; the last setting counts */
};

struct format {
	const char *server, *programs;
	void (*statement)(struct scan *s, const char *word, const char *value, const char *rest);
	const char *ends; /* of a statement within a line */
	unsigned long port; /* the default of a server that has only one */
};

static bool is(const char *word, const char *other)
{
	return !strcasecmp(word, other);
}

/* 0: the text is no port. */
static unsigned long port_of(const char *text)
{
	char *end;
	unsigned long port = strtoul(text, &end, 10);

	return strchr(" /,", *end) && port <= UINT16_MAX ? port : 0;
}

static void add_at(struct preflight_listen *l, unsigned long port, bool everywhere, struct in_addr address)
{
	for (unsigned i = 0; i < l->n; i++)
		if (l->ports[i].number == port && l->ports[i].everywhere == everywhere &&
			l->ports[i].address.s_addr == address.s_addr)
			return;
	if (!port || l->n == PREFLIGHT_MAX_PORTS)
		return;
	l->ports[l->n].number = (uint16_t)port;
	l->ports[l->n].address = address;
	l->ports[l->n++].everywhere = everywhere;
}

static void add(struct preflight_listen *l, unsigned long port, bool everywhere)
{
	add_at(l, port, everywhere, (struct in_addr){ INADDR_ANY });
}

/* "[ADDRESS]:PORT"; nginx may leave out the port, and HAProxy the brackets. false: the place is no IPv6 address. */
static bool add_place6(struct preflight_listen *l, const char *place)
{
	const char *end = *place == '[' ? strchr(++place, ']') : strrchr(place, ':');
	char host[2 * INET6_ADDRSTRLEN];
	struct in6_addr address;
	unsigned long port;

	if (!end)
		return false;
	snprintf(host, sizeof(host), "%.*s", (int)(end - place), place);
	if (inet_pton(AF_INET6, host, &address) != 1)
		return false;
	end += *end == ']';
	port = *end ? port_of(end + 1) : 80;
	for (unsigned i = 0; i < l->n6; i++)
		if (l->ports6[i].number == port && IN6_ARE_ADDR_EQUAL(&l->ports6[i].address, &address))
			return true;
	if (port && l->n6 < PREFLIGHT_MAX_PORTS && !IN6_IS_ADDR_V4MAPPED(&address)) {
		l->ports6[l->n6].number = (uint16_t)port;
		l->ports6[l->n6++].address = address;
	}
	return true;
}

/* [ADDRESS:]PORT, or only the address for port 80 of nginx */
static void add_place(struct scan *s, const char *place, const char *options)
{
	const char *colon = strchr(place, ':');
	struct in_addr address = { INADDR_ANY };
	char host[2 * INET_ADDRSTRLEN];

	if (strstr(options, "udp") || strstr(options, "quic") || strstr(options, "reuseport"))
		return;
	if (!fnmatch("ipv6@*", place, 0))
		add_place6(s->ret, place + strlen("ipv6@"));
	if (strchr(place, '@') || add_place6(s->ret, place) || strchr(place, '['))
		return;
	snprintf(host, sizeof(host), "%.*s", (int)strcspn(place, ":"), place);
	if ((inet_pton(AF_INET, host, &address) == 1 || *host == '*') && !colon)
		add_at(s->ret, 80, address.s_addr == INADDR_ANY, address);
	else
		add_at(s->ret, port_of(colon ? colon + 1 : place), !colon || place + strspn(place, "*0.") == colon, address);
}

static void web_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (!strncasecmp(word, "<If", strlen("<If")))
		s->skipped++;
	else if (s->skipped)
		s->skipped -= !strncasecmp(word, "</If", strlen("</If"));
	else if (is(word, "listen"))
		add_place(s, value, rest);
	else
		server_conf_follow_web(&s->conf, word, value);
}

static void add_places(struct scan *s, const char *places, const char *options)
{
	char copy[PATH_MAX], *rest = copy;

	snprintf(copy, sizeof(copy), "%s", places);
	for (const char *place; (place = strsep(&rest, ","));)
		add_place(s, place, options);
}

static void haproxy_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, ".if"))
		s->skipped++;
	else if (s->skipped)
		s->skipped -= is(word, ".endif");
	else if (is(word, "bind"))
		add_places(s, value, rest);
}

static void postgres_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, "port"))
		s->port = port_of(value);
	else if (!strncasecmp(word, "include", strlen("include")))
		server_conf_include(&s->conf, value, is(word, "include_dir") ? "/*.conf" : "");
}

static void mysql_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (*word == '[')
		s->skipped = !strstr("[mysqld] [server] [mariadb] [mariadbd] [client-server]", word) && fnmatch("*-[0-9]*", word, 0);
	else if (*word == '!')
		server_conf_include(&s->conf, value, is(word, "!includedir") ? "/*.cnf" : "");
	else if (!s->skipped && is(word, "port"))
		s->port = port_of(value);
	else if (!s->skipped && !fnmatch("skip[-_]networking", word, 0))
		s->conf.incomplete = true;
}

static void named_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, "include"))
		server_conf_include(&s->conf, value, "");
	else if (is(word, "port"))
		s->port = port_of(value);
	else if (is(word, "listen-on") && is(value, "port"))
		s->port = port_of(rest);
}

static void samba_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, "include"))
		server_conf_include(&s->conf, value, "");
	else if (is(word, "smb") && is(value, "ports"))
		s->port = port_of(rest + strspn(rest, SERVER_CONF_BLANKS));
}

/* -p N, --port N, --port=N, -c port=N */
static void scan_options(struct scan *s, const char *options)
{
	char copy[PATH_MAX], *rest = NULL;
	bool follows = false;

	snprintf(copy, sizeof(copy), "%s", options);
	for (const char *word = strtok_r(copy, SERVER_CONF_BLANKS, &rest); word; word = strtok_r(NULL, SERVER_CONF_BLANKS,
											 &rest)) {
		if (follows || !fnmatch("-[pP][0-9]*", word, 0)) {
			s->port = port_of(follows ? word : word + strlen("-p"));
			s->conf.incomplete = false;
		}
		follows = is(word, "-p") || is(word + strspn(word, "-"), "port");
	}
}

static void read_ldap_urls(const char *urls, struct preflight_listen *ret)
{
	for (const char *host = strstr(urls, "://") ? urls : (urls = "ldap:///"); (host = strstr(host, "://"));) {
		const char *scheme_end = host > urls ? host - 1 : host, *end;

		host += strlen("://");
		end = host + strcspn(host, ":/ ");
		if (*scheme_end == 'i' || *host == '[')
			continue;
		if (*end == ':')
			add(ret, port_of(end + 1), end == host);
		else
			add(ret, *scheme_end == 's' ? 636 : 389, end == host);
	}
}

static void read_tomcat(const char *base, struct preflight_listen *ret)
{
	char name[2 * PATH_MAX], path[PATH_MAX];
	struct clu_buf faults = CLU_BUF_INIT;
	struct clu_conf *xml = NULL;
	const struct clu_node *c = NULL;

	snprintf(name, sizeof(name), "%s/conf/server.xml", base);
	if (preflight_file(name, path) == CLU_A_PRESENT && clu_conf_load(path, &xml, &faults) == 0)
		c = clu_node_path(clu_conf_root(xml), "Service/Connector");
	for (; c; c = clu_node_next(c, "Connector"))
		if (clu_node_attr(c, "port"))
			add(ret, port_of(clu_node_attr(c, "port")), !clu_node_attr(c, "address"));
	clu_conf_unref(xml);
	clu_buf_free(&faults);
}

static void on_statement(void *scan, const char *word, const char *value, const char *rest)
{
	struct scan *s = scan;

	s->format->statement(s, word, value, rest);
}

/* A file that could not be read may set another port. */
static void read_statements(const struct format *format, const char *file, const char *options, struct preflight_listen *ret)
{
	struct scan s = { format, ret, { on_statement, .ctx = &s, .ends = format->ends, .incomplete = !file },
		.port = format->port };

	if (file) {
		snprintf(s.conf.root, sizeof(s.conf.root), "%.*s", (int)(strrchr(file, '/') - file), file);
		server_conf_read(&s.conf, file);
	}
	scan_options(&s, options);
	if (!s.conf.incomplete)
		add(ret, s.port, false);
	ret->programs = format->programs;
}

void preflight_listen_read(const char *server, const char *file, const char *options, struct preflight_listen *ret)
{
	static const struct format formats[] = {
		{ "nginx", "\"nginx\"", web_statement, ";{}", 0 },
		{ "apache", "\"apache2\" \"httpd\" \"/usr/sbin/apach\"", web_statement, "", 0 },
		{ "haproxy", "\"haproxy\"", haproxy_statement, "", 0 },
		{ "postgres", "\"postgres\" \"postmaster\"", postgres_statement, "", 5432 },
		{ "mysql", "\"mariadbd\" \"mysqld\"", mysql_statement, "", 3306 },
		{ "named", "\"named\"", named_statement, ";{}", 53 },
		{ "samba", "\"smbd\"", samba_statement, "", 445 },
	};

	*ret = (struct preflight_listen){ .programs = "" };
	if (is(server, "slapd")) {
		ret->programs = "\"slapd\"";
		read_ldap_urls(options, ret);
	} else if (is(server, "tomcat") && file) {
		ret->programs = "\"java\"";
		read_tomcat(file, ret);
	}
	for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++)
		if (is(server, formats[i].server))
			read_statements(&formats[i], file, options, ret);
}
