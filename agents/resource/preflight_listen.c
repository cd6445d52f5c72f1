/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What cannot be read with certainty names no port: a wrong alarm would keep a service from a sound node. */
#include "config.h"

#include "preflight_listen.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_conf.h"
#include "clu_store.h"
#include "mount_table.h"
#include "preflight_path.h"

#define MAX_FILE (8u << 20)
#define MAX_FILES 2000u
#define MAX_DEPTH 8u
#define BLANKS " \t\r\"'="

struct scan {
	const struct format *format;
	struct preflight_listen *ret;
	char root[PATH_MAX]; /* of relative paths */
	unsigned files, depth;
	unsigned skipped; /* open sections that do not count */
	unsigned long port; /* of a server that has only one; the last setting counts */
	bool incomplete; /* a file that could not be read may set that port */
	const char *dir; /* of preflight_serves_from(), or NULL */
	bool uses_dir;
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

static void add(struct preflight_listen *l, unsigned long port, bool everywhere)
{
	for (unsigned i = 0; i < l->n; i++)
		if (l->ports[i].number == port && l->ports[i].everywhere == everywhere)
			return;
	if (!port || l->n == PREFLIGHT_MAX_PORTS)
		return;
	l->ports[l->n].number = (uint16_t)port;
	l->ports[l->n++].everywhere = everywhere;
}

/* [ADDRESS:]PORT */
static void add_place(struct scan *s, const char *place, const char *options)
{
	const char *colon = strchr(place, ':');

	if (strpbrk(place, "[@") || strstr(options, "udp") || strstr(options, "quic") || strstr(options, "reuseport"))
		return;
	add(s->ret, port_of(colon ? colon + 1 : place), !colon || place + strspn(place, "*0.") == colon);
}

static void scan_file(struct scan *s, const char *name);

/* glob() would follow links onto the disk of a service. */
static void include(struct scan *s, const char *pattern, const char *more)
{
	char path[2 * PATH_MAX], folder[PATH_MAX], file[2 * PATH_MAX], *last;
	struct dirent **entries = NULL;
	int n;

	snprintf(path, sizeof(path), "%s/%.1024s%s", *pattern == '/' ? "" : s->root, pattern + (*pattern == '/'), more);
	last = strrchr(path, '/');
	*last++ = '\0';
	n = preflight_file(path, folder) == CLU_A_PRESENT ? scandir(folder, &entries, NULL, alphasort) : -1;
	s->incomplete |= n < 0;
	for (int i = 0; i < n; i++) {
		snprintf(file, sizeof(file), "%s/%s", folder, entries[i]->d_name);
		if (!fnmatch(last, entries[i]->d_name, FNM_PERIOD))
			scan_file(s, file);
		free(entries[i]);
	}
	free(entries);
}

static void web_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (!strncasecmp(word, "<If", strlen("<If")))
		s->skipped++;
	else if (s->skipped)
		s->skipped -= !strncasecmp(word, "</If", strlen("</If"));
	else if (is(word, "listen"))
		add_place(s, value, rest);
	else if (is(word, "include") || is(word, "IncludeOptional"))
		include(s, value, "");
	else if (is(word, "ServerRoot") && *value == '/')
		snprintf(s->root, sizeof(s->root), "%s", value);
}

static bool is_within(const char *path, const char *dir)
{
	return !strcmp(path, dir) || mount_path_below(path, dir);
}

static void note_links(struct scan *s, const char *folder)
{
	char link[2 * PATH_MAX], path[PATH_MAX];
	DIR *d = opendir(folder);
	const struct dirent *e;

	for (unsigned n = 0; d && n < MAX_FILES && (e = readdir(d)); n++) {
		snprintf(link, sizeof(link), "%s/%s", folder, e->d_name);
		s->uses_dir |= e->d_type == DT_LNK && preflight_file(link, path) == CLU_A_PRESENT && is_within(path, s->dir);
	}
	if (d)
		closedir(d);
}

/* Of a path with a variable, the folder before it counts. A folder with pages also serves the mounts and links in it. */
static void note_path(struct scan *s, const char *name, bool has_pages)
{
	char fixed[PATH_MAX], path[PATH_MAX];
	size_t len = strcspn(name, BLANKS "$%");

	if (*name != '/')
		return;
	snprintf(fixed, sizeof(fixed), "%.*s", (int)len, name);
	if (name[len] == '$' || name[len] == '%')
		*strrchr(fixed, '/') = '\0';
	if (preflight_file(fixed, path) != CLU_A_PRESENT)
		return;
	s->uses_dir |= is_within(path, s->dir) || (has_pages && is_within(s->dir, path));
	if (has_pages && !s->uses_dir)
		note_links(s, path);
}

/* Conditions count as met: Debian has its TLS sites inside of <IfModule>. Apache's aliases name a URL first. */
static void paths_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	const bool is_alias = strcasestr(word, "alias");

	if (*word == '<' || is(word, "location"))
		return;
	rest += strspn(rest, BLANKS);
	if (!is_alias || !*rest)
		note_path(s, value, is_alias || is(word, "root") || strcasestr(word, "DocumentRoot"));
	note_path(s, rest, is_alias);
	web_statement(s, word, value, rest);
	if (!strncasecmp(word, "include", strlen("include")) && !strchr(value, '*'))
		include(s, value, "/*");
}

static void haproxy_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, ".if"))
		s->skipped++;
	else if (s->skipped)
		s->skipped -= is(word, ".endif");
	else if (is(word, "bind"))
		add_place(s, value, rest);
}

static void postgres_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, "port"))
		s->port = port_of(value);
	else if (!strncasecmp(word, "include", strlen("include")))
		include(s, value, is(word, "include_dir") ? "/*.conf" : "");
}

static void mysql_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (*word == '[')
		s->skipped = !strstr("[mysqld] [server] [mariadb] [mariadbd] [client-server]", word) && fnmatch("*-[0-9]*", word, 0);
	else if (*word == '!')
		include(s, value, is(word, "!includedir") ? "/*.cnf" : "");
	else if (!s->skipped && is(word, "port"))
		s->port = port_of(value);
	else if (!s->skipped && !fnmatch("skip[-_]networking", word, 0))
		s->incomplete = true;
}

static void named_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, "include"))
		include(s, value, "");
	else if (is(word, "port"))
		s->port = port_of(value);
	else if (is(word, "listen-on") && is(value, "port"))
		s->port = port_of(rest);
}

static void samba_statement(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (is(word, "include"))
		include(s, value, "");
	else if (is(word, "smb") && is(value, "ports"))
		s->port = port_of(rest + strspn(rest, BLANKS));
}

static void scan_line(struct scan *s, char *line)
{
	line[strncmp(line + strspn(line, BLANKS), "//", 2) ? strcspn(line, "#") : 0] = '\0';
	while (line) {
		char *rest = NULL;
		const char *word = strtok_r(strsep(&line, s->format->ends), BLANKS, &rest);
		const char *value = word ? strtok_r(NULL, BLANKS, &rest) : NULL;

		if (word)
			s->format->statement(s, word, value ? value : "", rest ? rest : "");
	}
}

static void scan_file(struct scan *s, const char *name)
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[PATH_MAX], *lines = NULL;

	if (s->depth < MAX_DEPTH && ++s->files <= MAX_FILES && preflight_file(name, path) == CLU_A_PRESENT &&
		clu_store_read(path, MAX_FILE, &text) == 0)
		lines = text.data;
	else
		s->incomplete = true;
	s->uses_dir |= lines && s->dir && is_within(path, s->dir);
	s->depth++;
	while (lines)
		scan_line(s, strsep(&lines, "\n"));
	s->depth--;
	clu_buf_free(&text);
}

/* -p N, --port N, --port=N, -c port=N */
static void scan_options(struct scan *s, const char *options)
{
	char copy[PATH_MAX], *rest = NULL;
	bool follows = false;

	snprintf(copy, sizeof(copy), "%s", options);
	for (const char *word = strtok_r(copy, BLANKS, &rest); word; word = strtok_r(NULL, BLANKS, &rest)) {
		if (follows || !fnmatch("-[pP][0-9]*", word, 0)) {
			s->port = port_of(follows ? word : word + strlen("-p"));
			s->incomplete = false;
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

bool preflight_serves_from(const char *file, const char *root, const char *dir)
{
	static const struct format paths = { .statement = paths_statement, .ends = ";{}" };
	struct preflight_listen unused = { 0 };
	struct scan s = { &paths, &unused, .dir = dir };

	snprintf(s.root, sizeof(s.root), "%s", root);
	scan_file(&s, file);
	return s.uses_dir;
}

static void read_statements(const struct format *format, const char *file, const char *options, struct preflight_listen *ret)
{
	struct scan s = { format, ret, .port = format->port, .incomplete = !file };

	if (file) {
		snprintf(s.root, sizeof(s.root), "%.*s", (int)(strrchr(file, '/') - file), file);
		scan_file(&s, file);
	}
	scan_options(&s, options);
	if (!s.incomplete)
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
