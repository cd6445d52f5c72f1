/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's own test decides. It runs without the service's disks and addresses, so only an error that does not depend on
 * them counts: a wrong alarm would keep a service from a sound node.
 */
#include "config.h"

#include "preflight_syntax.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fnmatch.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_path.h"
#include "mount_table.h"
#include "preflight_listen.h"
#include "preflight_mounted.h"
#include "preflight_path.h"
#include "preflight_ports.h"
#include "preflight_routers.h"
#include "server_conf.h"

#define DEADLINE_S 2
#define NO_CERTIFICATE "no SSL certificate specified" /* HAProxy does not name the empty folder */
#define PATH_ENDS " \t\n\"':,()[]"

static const struct format {
	const char *server;
	const char *ends; /* of a statement within a line */
	const char *mark; /* before the first error */
	const char *errors[16]; /* parts of those that count */
} formats[] = {
	{ "nginx", ";{}", "[emerg]",
		{ "unknown ", "unexpected ", "is not terminated", "has no opening", "is not allowed here", "duplicate",
			"invalid ", "No such file", "cannot load certificate", "key values mismatch", "is defined for",
			"getpwnam", "could not build", "_compile() failed", "host not found" } },
	{ "apache", "", "",
		{ "Invalid command", "was not closed", "without matching", "Expected </", " takes ", "Illegal option",
			"not allowed here", "cannot occur", "multiple Listeners", "No such file", "exist or is empty",
			"Unknown Auth", "must be On or Off", "bad user name" } },
	{ "haproxy", "", "[ALERT]",
		{ "unknown keyword", "unknown option", "Missing LF", "unable to find required", "no such ACL",
			"unable to stat SSL certificate", "No Private Key", "error opening file", "failed to open pattern file",
			"open the ca-file", "No such file", NO_CERTIFICATE, "has the same name as" } },
};

struct scan {
	const struct format *format;
	struct server_conf conf;
	bool is_untestable;
	bool gets_certificates; /* at its start */
	bool may_bind_any; /* a listener may not need its address */
	bool lacks_listen; /* the last server block of nginx, so far */
	char cache[PATH_MAX]; /* the last one that is in no other */
	char missing[PATH_MAX]; /* a folder of logs or caches, or a zone */
	struct clu_buf zones_used; /* each name is followed by a colon, as in its definition */
	struct clu_buf zones_defined; /* all statements that may define one */
};

/* A start may make what is in the other places. RHEL's httpd.service makes that certificate. */
static bool may_appear(const char *path)
{
	char real[PATH_MAX];

	return preflight_file(path, real) == CLU_A_UNKNOWN || mount_path_below(real, "/run") || mount_path_below(real, "/tmp") ||
	       !strncmp(path, "/etc/pki/tls/certs/localhost.", strlen("/etc/pki/tls/certs/localhost."));
}

/* The test of nginx ends before it makes its logs and caches. It makes none of their parents. */
static void check_parent(struct scan *s, const char *path)
{
	char copy[PATH_MAX], folder[PATH_MAX], real[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", path);
	snprintf(folder, sizeof(folder), "%s", dirname(copy));
	if (!strchr(path, '$') && !may_appear(folder) && preflight_file(folder, real) == CLU_A_MISSING)
		memcpy(s->missing, folder, sizeof(folder));
}

static void check_cache(struct scan *s, const char *path)
{
	if (*s->cache && !strncmp(path, s->cache, strlen(s->cache)))
		return;
	snprintf(s->cache, sizeof(s->cache), "%s", path);
	check_parent(s, path);
}

/* nginx looks for the zones of its limits only after the point at which its test ends. */
static void note_zones(struct scan *s, const char *word, const char *value, const char *rest)
{
	const char *name = "";

	if (!strcmp(word, "limit_req") && !strcmp(value, "zone"))
		name = rest;
	else if (!strcmp(word, "limit_req") && strstr(rest, "zone="))
		name = strstr(rest, "zone=") + strlen("zone=");
	else if (!strcmp(word, "limit_conn"))
		name = value;
	if (strcspn(name, SERVER_CONF_BLANKS))
		clu_buf_printf(&s->zones_used, "%.*s: ", (int)strcspn(name, SERVER_CONF_BLANKS), name);
	else if (strstr(word, "zone") || strstr(value, "zone") || strstr(rest, "zone"))
		clu_buf_printf(&s->zones_defined, "%s %s\n", value, rest);
}

static bool defines_zone(const char *statements, const char *name)
{
	for (const char *p = statements; (p = strstr(p, name)); p++)
		if (p == statements || strchr(SERVER_CONF_BLANKS "\n", p[-1]))
			return true;
	return false;
}

static void check_zones(struct scan *s)
{
	char *list = s->conf.incomplete || s->zones_defined.error ? NULL : s->zones_used.data;

	for (const char *name; list && *(name = strsep(&list, " "));)
		if (!defines_zone(clu_buf_text(&s->zones_defined), name))
			snprintf(s->missing, sizeof(s->missing), "the undefined zone %.*s", (int)strlen(name) - 1, name);
	clu_buf_free(&s->zones_used);
	clu_buf_free(&s->zones_defined);
}

/* The kernel knows about ip_nonlocal_bind and local routes. No server can miss the UDP port that it picks. */
static bool can_bind(int family, const void *place, socklen_t size)
{
	int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool can = fd < 0 || bind(fd, (const struct sockaddr *)place, size) == 0 || errno != EADDRNOTAVAIL;

	if (fd >= 0)
		close(fd);
	return can;
}

/* Options of HAProxy and Apache that bind any address, or leave a listener out or to another namespace. */
static bool frees_listener(const char *word, const char *rest)
{
	if (strcmp(word, "bind") != 0 && strcasecmp(word, "listen") != 0)
		return !strcmp(word, "disabled");
	return strstr(rest, "disabled") || strstr(rest, "transparent") || strstr(rest, "namespace") || strstr(rest, "freebind");
}

/*
 * nginx serves the addresses of a port through its wildcard socket, if it has one. preflight_listen_read() does not list those
 * with reuseport or on the next line, or that of a server block without a listen.
 */
static void note_wildcards(struct scan *s, const char *word, const char *value, const char *rest)
{
	if (!strcmp(word, "listen")) {
		s->may_bind_any |= !*value || strstr(rest, "reuseport");
		s->lacks_listen = false;
	} else if (!strcmp(word, "server") && !*value) {
		s->may_bind_any |= s->lacks_listen;
		s->lacks_listen = true;
	}
}

static bool has_wildcard(const struct preflight_listen *l, unsigned at)
{
	for (unsigned i = 0; i < l->n; i++)
		if (l->ports[i].everywhere && l->ports[i].number == l->ports[at].number)
			return true;
	return false;
}

static bool has_wildcard6(const struct preflight_listen *l, unsigned at)
{
	for (unsigned i = 0; i < l->n6; i++)
		if (IN6_IS_ADDR_UNSPECIFIED(&l->ports6[i].address) && l->ports6[i].number == l->ports6[at].number)
			return true;
	return false;
}

/* No server's test binds its addresses. A file that was copied from another node often names that node's. */
static bool find_foreign_address(const struct scan *s, const char *file, char ret[CLU_PREFLIGHT_DETAIL_MAX])
{
	const bool binds_each = !strcmp(s->format->server, "haproxy") || !strcmp(s->format->server, "apache");
	struct preflight_listen l;

	if (s->may_bind_any || s->lacks_listen || s->conf.incomplete)
		return false;
	preflight_listen_read(s->format->server, file, "", &l);
	for (unsigned i = 0; i < l.n && l.n < PREFLIGHT_MAX_PORTS; i++) {
		const struct sockaddr_in place = { .sin_family = AF_INET, .sin_addr = l.ports[i].address };

		if ((binds_each || !has_wildcard(&l, i)) && !can_bind(AF_INET, &place, sizeof(place)) &&
			!preflight_may_float(inet_ntop(AF_INET, &place.sin_addr, ret, CLU_PREFLIGHT_DETAIL_MAX)))
			return true;
	}
	for (unsigned i = 0; i < l.n6 && l.n6 < PREFLIGHT_MAX_PORTS; i++) {
		const struct sockaddr_in6 place = { .sin6_family = AF_INET6, .sin6_addr = l.ports6[i].address };

		if ((binds_each || !has_wildcard6(&l, i)) && !can_bind(AF_INET6, &place, sizeof(place)) &&
			!preflight_may_float(inet_ntop(AF_INET6, &place.sin6_addr, ret, CLU_PREFLIGHT_DETAIL_MAX)))
			return true;
	}
	return false;
}

static bool any_may_appear(const char *words)
{
	char path[PATH_MAX];

	for (const char *p = words; (p = strchr(p, '/')); p += strcspn(p, PATH_ENDS)) {
		snprintf(path, sizeof(path), "%.*s", (int)strcspn(p, p > words && strchr("\"'", p[-1]) ? "\"'" : PATH_ENDS), p);
		if (may_appear(path))
			return true;
	}
	return false;
}

static bool includes_unknown_files(const char *word, const char *value)
{
	const char *name = strrchr(value, '/');

	return !strncasecmp(word, "include", strlen("include")) &&
	       (strchr(value, '$') || (name && value + strcspn(value, "*?[") < name));
}

/* The test would use the disk, and could make its unmount fail. */
static bool names_mounted_disk(const char *words)
{
	char path[PATH_MAX], real[PATH_MAX] = "";

	for (const char *p = words; (p = strchr(p, '/')); p += strcspn(p, PATH_ENDS)) {
		snprintf(path, sizeof(path), "%.*s", (int)strcspn(p, PATH_ENDS), p);
		if (preflight_file(path, real) == CLU_A_UNKNOWN && preflight_is_mounted(real))
			return true;
	}
	return false;
}

static void on_statement(void *scan, const char *word, const char *value, const char *rest)
{
	struct scan *s = scan;

	s->is_untestable |= names_mounted_disk(value) || names_mounted_disk(rest);
	s->may_bind_any |= frees_listener(word, rest);
	if (!strcmp(s->format->server, "haproxy")) {
		/* Its unit sets the variables. A message names a relative path without its base. */
		s->is_untestable |= strchr(value, '$') || strstr(rest, "${") || !strcmp(word, "default-path");
		s->gets_certificates |= !strcmp(word, "bind") && any_may_appear(rest);
		s->gets_certificates |= !strcmp(word, "crt-base") && any_may_appear(value);
		return;
	}
	/* ModSecurity creates its logs during the test. */
	s->is_untestable |= includes_unknown_files(word, value) ||
			    (!fnmatch("Sec*Log*", word, 0) && *value == '/' && may_appear(value));
	if (*value == '/' && (!strcmp(word, "access_log") || !strcmp(word, "error_log")))
		check_parent(s, value);
	if (*value == '/' && !fnmatch("*_cache_path", word, 0))
		check_cache(s, value);
	note_zones(s, word, value, rest);
	note_wildcards(s, word, value, rest);
	server_conf_follow_web(&s->conf, word, value);
}

static bool counts(const struct scan *s, const char *error)
{
	bool is_listed = false;

	for (const char *const *part = s->format->errors; *part; part++)
		is_listed |= strstr(error, *part) != NULL;
	return is_listed && !any_may_appear(error) && !strstr(error, "hawser_end_of_test") &&
	       !(s->gets_certificates && strstr(error, NO_CERTIFICATE));
}

/* The innermost FILE:LINE, else the first file. The rest of the message may quote a password. */
static void name_place(const char *error, char ret[PATH_MAX])
{
	unsigned line;

	*ret = '\0';
	for (const char *p = error; (p = strchr(p, '/')); p += strcspn(p, PATH_ENDS)) {
		const int len = (int)strcspn(p, PATH_ENDS);

		if (p == error || !strchr(PATH_ENDS, p[-1]))
			continue;
		if (p[len] == ':' && p[len + 1] != ' ' && sscanf(p + len, ":%u", &line) == 1)
			snprintf(ret, PATH_MAX, "%.*s:%u", len, p, line);
		else if (!*ret)
			snprintf(ret, PATH_MAX, "%.*s", len, p);
	}
	for (const char *p = error; (p = strstr(p, "on line ")); p++) {
		int at = 0;

		if (sscanf(p, "on line %u of %n", &line, &at) == 1 && at)
			snprintf(ret, PATH_MAX, "%.*s:%u", (int)strcspn(p + at, PATH_ENDS), p + at, line);
	}
}

/* Its warnings come first. A variable that has no value here may get one at a start. */
static char *error_of_apache(char *output)
{
	char *error = strstr(output, "Syntax error on line") ?: strstr(output, "No such file or directory: AH");

	if (strstr(output, "${"))
		return NULL;
	return error ?: strstr(output, "bad user name");
}

static bool fails_test(const struct scan *s, const char *const *argv, char place[PATH_MAX])
{
	const struct format *format = s->format;
	struct clu_buf said = CLU_BUF_INIT;
	char *error = clu_capture(argv, DEADLINE_S, NULL, &said) == 1 && said.data ? strstr(said.data, format->mark) : NULL;
	bool refuses;

	if (error && *format->mark)
		error[strcspn(error, "\n")] = '\0';
	else if (error)
		error = error_of_apache(error);
	refuses = error && counts(s, error);
	if (refuses)
		name_place(error, place);
	clu_buf_free(&said);
	return refuses;
}

static const char *or_empty(const char *argument)
{
	return argument && strcmp(argument, CLU_PREFLIGHT_NONE) != 0 ? argument : "";
}

/* The site's changes to the unit may give the server other arguments or files. */
static bool is_changed(const char *unit)
{
	static const char *const settings[] = { "ExecStart", "Environment", "Directory=", "Bind", "Credential" };

	for (size_t i = 0; *unit && i < sizeof(settings) / sizeof(settings[0]); i++)
		if (preflight_site_unit_has(unit, settings[i]))
			return true;
	return false;
}

enum clu_answer preflight_syntax(const char *const *arguments, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	struct scan s = { .conf = { on_statement, .ctx = &s } };
	const char *unit = or_empty(arguments[1]), *name = or_empty(arguments[2]), *root = or_empty(arguments[3]);
	const char *const *file = arguments + 4;
	enum clu_answer answer = CLU_A_MISSING;
	char script[PATH_MAX], place[PATH_MAX];
	bool refuses;

	for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++)
		if (!strcmp(arguments[0], formats[i].server))
			s.format = &formats[i];
	while (*file && (answer = preflight_file(*file, place)) == CLU_A_MISSING)
		file++;
	if (!s.format || answer != CLU_A_PRESENT || strpbrk(*file, "\"\\*?[") || is_changed(unit))
		return CLU_A_UNKNOWN;
	s.conf.ends = s.format->ends;
	if (*root)
		snprintf(s.conf.root, sizeof(s.conf.root), "%s", root);
	else
		snprintf(s.conf.root, sizeof(s.conf.root), "%.*s", (int)(strrchr(*file, '/') - *file), *file);
	server_conf_read(&s.conf, *file);
	check_zones(&s);
	if (s.is_untestable || s.conf.has_unseen)
		return CLU_A_UNKNOWN;
	snprintf(script, sizeof(script), "%s/resource/server_test.sh", clu_path(CLU_PATH_LIBEXEC));
	refuses = fails_test(&s, (const char *[]){ "/bin/sh", script, s.format->server, *file, name, root, NULL }, place);
	if (!refuses && !*s.missing)
		return find_foreign_address(&s, *file, detail) ? CLU_A_FOREIGN_ADDRESS : CLU_A_UNKNOWN;
	if (!refuses)
		memcpy(place, s.missing, sizeof(place));
	snprintf(detail, CLU_PREFLIGHT_DETAIL_MAX, "%.90s", *place ? place : *file);
	return CLU_A_SERVER_REFUSES;
}
