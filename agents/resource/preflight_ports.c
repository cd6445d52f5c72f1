/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What cannot be read with certainty names no port: a wrong alarm would keep a service from a sound node. */
#include "config.h"

#include "preflight_ports.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_capture.h"
#include "clu_store.h"
#include "preflight_path.h"

#define MAX_FILE (8u << 20)
#define MAX_FILES 2000u
#define MAX_DEPTH 8u
#define DEADLINE_S 10
#define BLANKS " \t\r\"'"

struct scan {
	char root[PATH_MAX]; /* of relative paths */
	unsigned files, depth;
	unsigned conditions; /* open <If...> sections of Apache */
	uint32_t taken;
};

/* A trial bind could make a real start fail. ss shows a socket for both families as "*". */
static bool is_taken(unsigned long port)
{
	static struct clu_buf sockets;
	static bool tried;
	char path[PATH_MAX], ipv4[32], both[32];

	if (!tried && preflight_program("ss", path) == RG_A_PRESENT &&
		clu_capture((const char *[]){ path, "-Hltn", NULL }, DEADLINE_S, &sockets, NULL) != 0)
		clu_buf_free(&sockets);
	tried = true;
	snprintf(ipv4, sizeof(ipv4), " 0.0.0.0:%lu ", port);
	snprintf(both, sizeof(both), " *:%lu ", port);
	return strstr(clu_buf_text(&sockets), ipv4) || strstr(clu_buf_text(&sockets), both);
}

static void scan_listen(struct scan *s, const char *place, const char *options)
{
	const char *colon = strrchr(place, ':');
	char *end;
	unsigned long port = strtoul(colon ? colon + 1 : place, &end, 10);

	if (*end || *place == '[' || strstr(options, "udp") || strstr(options, "quic") || strstr(options, "reuseport"))
		return;
	if (port && port <= UINT16_MAX && is_taken(port))
		s->taken = (uint32_t)port;
}

static void scan_file(struct scan *s, const char *name);

/* glob() would follow links onto the disk of a service. */
static void scan_include(struct scan *s, const char *pattern)
{
	char path[2 * PATH_MAX], folder[PATH_MAX], file[2 * PATH_MAX], *last;
	DIR *d;

	snprintf(path, sizeof(path), "%s/%.1024s", *pattern == '/' ? "" : s->root, pattern + (*pattern == '/'));
	last = strrchr(path, '/');
	*last++ = '\0';
	d = preflight_file(path, folder) == RG_A_PRESENT ? opendir(folder) : NULL;
	if (!d)
		return;
	for (const struct dirent *e; !s->taken && (e = readdir(d));) {
		snprintf(file, sizeof(file), "%s/%s", folder, e->d_name);
		if (!fnmatch(last, e->d_name, FNM_PERIOD))
			scan_file(s, file);
	}
	closedir(d);
}

static void scan_statement(struct scan *s, char *text)
{
	char *rest = NULL;
	const char *word = strtok_r(text, BLANKS, &rest), *value = word ? strtok_r(NULL, BLANKS, &rest) : NULL;

	if (word && !strncasecmp(word, "<If", strlen("<If")))
		s->conditions++;
	else if (word && s->conditions && !strncasecmp(word, "</If", strlen("</If")))
		s->conditions--;
	if (!value || s->conditions)
		return;
	if (!strcasecmp(word, "listen"))
		scan_listen(s, value, rest ? rest : "");
	else if (!strcasecmp(word, "include") || !strcasecmp(word, "IncludeOptional"))
		scan_include(s, value);
	else if (!strcasecmp(word, "ServerRoot") && *value == '/')
		snprintf(s->root, sizeof(s->root), "%s", value);
}

static void scan_file(struct scan *s, const char *name)
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[PATH_MAX], *lines = NULL;

	if (s->depth == MAX_DEPTH || ++s->files > MAX_FILES || preflight_file(name, path) != RG_A_PRESENT)
		return;
	if (clu_store_read(path, MAX_FILE, &text) == 0)
		lines = text.data;
	s->depth++;
	while (lines && !s->taken) {
		char *line = strsep(&lines, "\n");

		line[strcspn(line, "#")] = '\0';
		while (line && !s->taken)
			scan_statement(s, strsep(&line, ";{}"));
	}
	s->depth--;
	clu_buf_free(&text);
}

uint32_t preflight_taken_port(const char *config)
{
	const char *slash = strrchr(config, '/');
	struct scan s = { .taken = 0 };

	snprintf(s.root, sizeof(s.root), "%.*s", slash ? (int)(slash - config) : 0, config);
	scan_file(&s, config);
	return s.taken;
}
