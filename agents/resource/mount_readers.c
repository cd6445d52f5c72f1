/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "mount_readers.h"

#include <dirent.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "clu_store.h"
#include "mount_table.h"
#include "preflight_path.h"
#include "server_conf.h"

#define MAX_PROC_FILE (8u << 20)
#define MAX_SETTINGS (256 << 10) /* a larger file is taken for data */
#define MAX_LINKS 2000u
#define AROUND_PATH SERVER_CONF_BLANKS "\n:,;()<>[]"

struct scan {
	struct server_conf conf;
	const char *dir;
	bool uses_dir;
};

char *mount_process_file(pid_t pid, const char *name, char separator, struct clu_buf *ret)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, name);
	clu_buf_free(ret);
	if (clu_store_read(path, MAX_PROC_FILE, ret) < 0)
		return NULL;
	for (size_t i = 0; i < ret->len; i++)
		if (!ret->data[i])
			ret->data[i] = separator;
	return ret->data;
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

	for (unsigned n = 0; d && n < MAX_LINKS && (e = readdir(d)); n++) {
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
	size_t len = strcspn(name, "$%");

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

/* ---- web servers ---- */

/* Conditions count as met: Debian has its TLS sites inside of <IfModule>. Apache's aliases name a URL first. */
static void web_statement(void *scan, const char *word, const char *value, const char *rest)
{
	const bool is_alias = strcasestr(word, "alias");
	char copy[PATH_MAX], *more = copy;
	struct scan *s = scan;
	const char *second;

	if (*word == '<' || !strcasecmp(word, "location"))
		return;
	snprintf(copy, sizeof(copy), "%s", rest);
	second = server_conf_next_value(&more);
	if (!is_alias || !second)
		note_path(s, value, is_alias || !strcasecmp(word, "root") || strcasestr(word, "DocumentRoot"));
	if (second)
		note_path(s, second, is_alias);
	if (s->uses_dir)
		return;
	server_conf_follow_web(&s->conf, word, value);
	if (!strncasecmp(word, "include", strlen("include")) && !strchr(value, '*'))
		server_conf_include(&s->conf, value, "/*");
}

static void note_opened(void *scan, const char *path)
{
	note_path(scan, path, false);
}

static const struct server {
	const char *program; /* how its command line begins, without the folder */
	const char *file_option, *usual_file;
	const char *usual_root; /* of relative paths; NULL: the folder of the file */
} servers[] = {
	{ "nginx: master process ", " -c ", "/etc/nginx/nginx.conf", NULL },
	{ "apache2 ", " -f ", "/etc/apache2/apache2.conf", "/etc/apache2" },
	{ "httpd ", " -f ", "/etc/httpd/conf/httpd.conf", "/etc/httpd" },
};

static void read_option(const char *command, const char *option, const char *otherwise, char ret[PATH_MAX])
{
	const char *found = strstr(command, option), *value = found ? found + strlen(option) : otherwise;

	snprintf(ret, PATH_MAX, "%.*s", (int)strcspn(value, " "), value);
}

static bool serves(const struct server *server, const char *command, const char *dir)
{
	const char *slash = memrchr(command, '/', strcspn(command, " "));
	struct scan s = { { web_statement, note_opened, &s, .ends = ";{}" }, .dir = dir };
	char file[PATH_MAX], root[PATH_MAX];

	if (strncmp(slash ? slash + 1 : command, server->program, strlen(server->program)) != 0)
		return false;
	read_option(command, server->file_option, server->usual_file, file);
	read_option(command, " -d ", server->usual_root ?: file, root);
	snprintf(s.conf.root, sizeof(s.conf.root), "%s", server->usual_root ? root : dirname(root));
	server_conf_read(&s.conf, file);
	return s.uses_dir;
}

bool mount_is_served_by(pid_t pid, const char *dir)
{
	struct clu_buf text = CLU_BUF_INIT;
	const char *command = mount_process_file(pid, "cmdline", ' ', &text);
	bool found = false;

	for (size_t i = 0; command && i < sizeof(servers) / sizeof(servers[0]) && !found; i++)
		found = serves(&servers[i], command, dir);
	clu_buf_free(&text);
	return found;
}

/* ---- any program ---- */

/* A log names paths that are no longer used. */
static bool may_hold_settings(const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	if (strchr(name, '*') || preflight_file(name, path) != CLU_A_PRESENT)
		return false;
	return !mount_path_below(path, "/var/log") && fnmatch("*.log", path, 0) && !stat(path, &st) && S_ISREG(st.st_mode) &&
	       st.st_size > 0 && st.st_size <= MAX_SETTINGS;
}

/* A named folder includes the mounts in it, unless it is one that all programs share. */
static bool serves_below(const char *name, const char *dir)
{
	char path[PATH_MAX];

	return !strchr(name, '*') && preflight_file(name, path) == CLU_A_PRESENT && mount_path_below(dir, path) &&
	       fnmatch("/?(etc|opt|run|tmp|usr|usr/local|var|var/lib|var/log|var/tmp)", path, FNM_EXTMATCH);
}

static void note_words(struct scan *s, const char *text, bool reads_files)
{
	char path[PATH_MAX];

	for (size_t len; text && !s->uses_dir && *(text += strspn(text, AROUND_PATH)); text += len) {
		len = strcspn(text, AROUND_PATH);
		snprintf(path, sizeof(path), "%.*s", (int)len, text);
		note_path(s, path, false);
		s->uses_dir |= serves_below(path, s->dir);
		if (reads_files && *path == '/' && !s->uses_dir && may_hold_settings(path))
			server_conf_read(&s->conf, path);
	}
}

/* In files like smb.conf, a path with blanks needs no quotes. */
static void note_rest_of_line(struct scan *s, const char *value, const char *rest)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s %s", value, rest);
	for (size_t len = strlen(path); len && strchr(" \t\r", path[len - 1]);)
		path[--len] = '\0';
	note_path(s, path, false);
}

static void any_statement(void *scan, const char *word, const char *value, const char *rest)
{
	struct scan *s = scan;

	if (*word == ';')
		return;
	note_path(s, value, false);
	note_rest_of_line(s, value, rest);
	note_words(s, word, false);
	note_words(s, value, false);
	note_words(s, rest, false);
	if (s->uses_dir || *value != '/' || !(strcasestr(word, "include") || !strcmp(word, "&merge")))
		return;
	server_conf_include(&s->conf, value, "");
	server_conf_include(&s->conf, value, "/*.conf");
	server_conf_include(&s->conf, value, "/*.inc");
}

/* These say how the program was started, and not what it needs. */
static bool is_inherited(const char *variable)
{
	return !fnmatch("@(OCF_*|HOME|PATH|PWD|OLDPWD)=*", variable, FNM_EXTMATCH);
}

static void read_usual_files(struct scan *s, const char *program)
{
	static const char *const stems[][2] = { { "smbd", "samba" }, { "rsync", "rsyncd" }, { "named", "bind" } };
	const char *names[] = { program, NULL, NULL };

	/* mount_is_served_by() knows which files these have read. */
	if (!fnmatch("@(nginx|apache2|httpd)", program, FNM_EXTMATCH))
		return;
	for (size_t i = 0; i < sizeof(stems) / sizeof(stems[0]); i++)
		if (!strcmp(program, stems[i][0]))
			names[1] = stems[i][1];
	for (const char **name = names; *name && **name && !strpbrk(*name, "/*?["); name++) {
		server_conf_include(&s->conf, *name, ".conf");
		server_conf_include(&s->conf, *name, "/*.conf");
		server_conf_include(&s->conf, *name, "/conf.d/*.conf");
	}
}

bool mount_is_read_by(pid_t pid, const char *dir, bool by_settings)
{
	struct scan s = { { any_statement, .ctx = &s, .ends = "", .root = "/etc" }, .dir = dir };
	struct clu_buf text = CLU_BUF_INIT;
	char descriptors[64], *rest;

	note_words(&s, mount_process_file(pid, "cmdline", ' ', &text), by_settings);
	rest = mount_process_file(pid, "environ", '\0', &text);
	for (; rest && rest < text.data + text.len; rest += strlen(rest) + 1)
		if (!is_inherited(rest))
			note_words(&s, rest, by_settings);
	rest = mount_process_file(pid, "comm", ' ', &text);
	if (rest && by_settings)
		read_usual_files(&s, strsep(&rest, "\n"));
	rest = mount_process_file(pid, "maps", ' ', &text);
	for (const char *line; !s.uses_dir && (line = strsep(&rest, "\n"));)
		s.uses_dir = is_within(strchrnul(line, '/'), dir);
	snprintf(descriptors, sizeof(descriptors), "/proc/%d/fd", (int)pid);
	note_links(&s, descriptors);
	clu_buf_free(&text);
	return s.uses_dir;
}
