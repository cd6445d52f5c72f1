/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_ports.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_capture.h"
#include "clu_store.h"
#include "preflight_listen.h"
#include "preflight_path.h"

#define DEADLINE_S 10
#define MAX_FILE (1u << 20)

struct server {
	const char *flags, *file;
	struct preflight_listen listen;
};

/* A trial bind could make a real start fail. To name the owners, ss reads the descriptors of all processes. */
static const char *sockets(bool with_owners)
{
	static struct clu_buf lists[2];
	static bool tried[2];
	char path[PATH_MAX];
	const char *argv[] = { path, with_owners ? "-Hltnp" : "-Hltn", NULL };

	if (!tried[with_owners] && preflight_program("ss", path) == CLU_A_PRESENT &&
		clu_capture(argv, DEADLINE_S, &lists[with_owners], NULL) != 0)
		clu_buf_free(&lists[with_owners]);
	tried[with_owners] = true;
	return clu_buf_text(&lists[with_owners]);
}

static bool file_has(const char *path, const char *text)
{
	struct clu_buf content = CLU_BUF_INIT;
	bool has = clu_store_read(path, MAX_FILE, &content) == 0 &&
		   memmem(clu_buf_text(&content), content.len, text, strlen(text));

	clu_buf_free(&content);
	return has;
}

/* PostgreSQL works in its data folder, which may hold the file. */
static bool runs_by(long pid, const char *file)
{
	char path[64], folder[PATH_MAX] = "";
	ssize_t len;

	snprintf(path, sizeof(path), "/proc/%ld/cwd", pid);
	len = readlink(path, folder, sizeof(folder) - 1);
	if (len > 1 && !strncmp(file, folder, (size_t)len) && strchr("/", file[len]))
		return true;
	snprintf(path, sizeof(path), "/proc/%ld/cmdline", pid);
	return file_has(path, file);
}

/* line: of ss, with users:(("NAME",pid=PID,fd=FD),...). */
static bool is_adopted(const struct server *s, const char *line, char program[CLU_PREFLIGHT_DETAIL_MAX])
{
	for (const char *user = line; (user = strstr(user, "(\"")); user++) {
		const char *pid = strstr(user, ",pid=");
		char quoted[CLU_PREFLIGHT_DETAIL_MAX + 2];

		if (!pid || sscanf(user, "(\"%15[^\"]", program) != 1)
			break;
		snprintf(quoted, sizeof(quoted), "\"%s\"", program);
		/* A socket unit listens for its service. */
		if (strchr(s->flags, CLU_PORT_OF_UNIT) && !strcmp(program, "systemd"))
			return true;
		if (!strstr(s->listen.programs, quoted))
			continue;
		if (strchr(s->flags, CLU_PORT_ADOPTS_ANY) ||
			(strchr(s->flags, CLU_PORT_ADOPTS_SAME) && runs_by(atol(pid + strlen(",pid=")), s->file)))
			return true;
	}
	return false;
}

/* ss shows a socket for both families as "*". */
static bool is_taken(const struct server *s, unsigned at, const char *list, char program[CLU_PREFLIGHT_DETAIL_MAX])
{
	bool everywhere = s->listen.ports[at].everywhere && strchr(s->flags, CLU_PORT_AS_WRITTEN), taken = false;
	char *copy = strdup(list), *lines = copy, address[64], port[8];

	while (lines && !taken) {
		const char *line = strsep(&lines, "\n");

		if (sscanf(line, "%*s %*s %*s %63[^[:]:%7s", address, port) != 2 || atoi(port) != s->listen.ports[at].number)
			continue;
		taken = (everywhere || !strcmp(address, "*") || !strcmp(address, "0.0.0.0")) && !is_adopted(s, line, program);
	}
	free(copy);
	return taken;
}

bool preflight_site_unit_has(const char *unit, const char *text)
{
	char pattern[PATH_MAX];
	glob_t found = { 0 };
	bool has = false;

	snprintf(pattern, sizeof(pattern), "/etc/systemd/system/%s.service{,.d/*.conf}", unit);
	if (!glob(pattern, GLOB_BRACE, NULL, &found))
		for (size_t i = 0; i < found.gl_pathc && !has; i++)
			has = file_has(found.gl_pathv[i], text);
	globfree(&found);
	return has;
}

static bool site_has_changed(const char *unit)
{
	return preflight_site_unit_has(unit, "ExecStart=") || preflight_site_unit_has(unit, "Environment");
}

enum clu_answer preflight_ports(const char *const *arguments, uint32_t *taken, char detail[CLU_PREFLIGHT_DETAIL_MAX])
{
	struct server s = { .flags = arguments[1], .file = arguments[3] };
	enum clu_answer found = CLU_A_MISSING;
	char path[PATH_MAX];

	if (!s.file || (strchr(s.flags, CLU_PORT_OF_UNIT) && site_has_changed(arguments[2])))
		return CLU_A_UNKNOWN;
	for (const char *const *file = arguments + 3; *file && found == CLU_A_MISSING; file++) {
		found = preflight_file(*file, path);
		s.file = strchr(*file, '*') && found == CLU_A_PRESENT ? path : *file;
	}
	preflight_listen_read(arguments[0], found == CLU_A_PRESENT ? s.file : NULL, arguments[2], &s.listen);
	for (unsigned i = 0; i < s.listen.n; i++)
		if (is_taken(&s, i, sockets(false), detail) && is_taken(&s, i, sockets(true), detail)) {
			*taken = s.listen.ports[i].number;
			return CLU_A_PORT_TAKEN;
		}
	return found == CLU_A_PRESENT ? CLU_A_PRESENT : CLU_A_UNKNOWN;
}

static bool is_loopback(const char *place)
{
	return !strncmp(place, "127.", strlen("127.")) || strstr(place, "[::1]");
}

static bool listens_in_cgroup(const char *line, const char *cgroup)
{
	const char *pid = strstr(line, ",pid=");
	char path[64], end[PATH_MAX], unit[PATH_MAX];

	if (!pid)
		return false;
	snprintf(path, sizeof(path), "/proc/%ld/cgroup", atol(pid + strlen(",pid=")));
	snprintf(end, sizeof(end), "/%s\n", cgroup);
	snprintf(unit, sizeof(unit), "/%s.service\n", cgroup);
	return file_has(path, end) || file_has(path, unit);
}

enum clu_answer preflight_reachable(const char *cgroup)
{
	char *copy = strdup(sockets(true)), *lines = copy, place[64];
	enum clu_answer answer = CLU_A_UNKNOWN;

	while (lines && answer != CLU_A_PRESENT) {
		const char *line = strsep(&lines, "\n");

		if (sscanf(line, "%*s %*s %*s %63s", place) == 1 && listens_in_cgroup(line, cgroup))
			answer = is_loopback(place) ? CLU_A_LOOPBACK : CLU_A_PRESENT;
	}
	free(copy);
	return answer;
}
