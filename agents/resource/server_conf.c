/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "server_conf.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "clu_store.h"
#include "preflight_path.h"

#define MAX_FILE (8u << 20)
#define MAX_FILES 2000u
#define MAX_DEPTH 8u

const char *server_conf_next_value(char **rest)
{
	char *begin = *rest ? *rest + strspn(*rest, " \t=") : NULL;
	char *end = begin && (*begin == '"' || *begin == '\'') && begin[1] == '/' ? strchr(begin + 1, *begin) : NULL;

	if (!end)
		return strtok_r(NULL, SERVER_CONF_BLANKS, rest);
	*end = '\0';
	*rest = end + 1;
	return begin + 1;
}

static void scan_line(struct server_conf *c, char *line)
{
	line[strncmp(line + strspn(line, SERVER_CONF_BLANKS), "//", 2) ? strcspn(line, "#") : 0] = '\0';
	while (line) {
		char *rest = NULL;
		const char *word = strtok_r(strsep(&line, c->ends), SERVER_CONF_BLANKS, &rest);
		const char *value = word ? server_conf_next_value(&rest) : NULL;

		if (word)
			c->statement(c->ctx, word, value ? value : "", rest ? rest : "");
	}
}

static void note_unread(struct server_conf *c, enum clu_answer found)
{
	c->incomplete = true;
	c->has_unseen |= found != CLU_A_MISSING;
}

void server_conf_read(struct server_conf *c, const char *name)
{
	struct clu_buf text = CLU_BUF_INIT;
	char path[PATH_MAX], *lines = NULL;
	const bool is_in_bounds = c->depth < MAX_DEPTH && ++c->files <= MAX_FILES;
	const enum clu_answer found = is_in_bounds ? preflight_file(name, path) : CLU_A_UNKNOWN;

	if (found == CLU_A_PRESENT && clu_store_read(path, MAX_FILE, &text) == 0)
		lines = text.data;
	else
		note_unread(c, found);
	if (lines && c->opened)
		c->opened(c->ctx, path);
	c->depth++;
	while (lines)
		scan_line(c, strsep(&lines, "\n"));
	c->depth--;
	clu_buf_free(&text);
}

/* glob() would follow links onto the disk of a service. */
void server_conf_include(struct server_conf *c, const char *pattern, const char *more)
{
	char path[2 * PATH_MAX], folder[PATH_MAX], file[2 * PATH_MAX], *last;
	struct dirent **entries = NULL;
	enum clu_answer found;
	int n;

	snprintf(path, sizeof(path), "%s/%.1024s%s", *pattern == '/' ? "" : c->root, pattern + (*pattern == '/'), more);
	last = strrchr(path, '/');
	*last++ = '\0';
	found = preflight_file(path, folder);
	n = found == CLU_A_PRESENT ? scandir(folder, &entries, NULL, alphasort) : -1;
	if (n < 0)
		note_unread(c, found);
	for (int i = 0; i < n; i++) {
		snprintf(file, sizeof(file), "%s/%s", folder, entries[i]->d_name);
		if (!fnmatch(*last ? last : "*", entries[i]->d_name, FNM_PERIOD))
			server_conf_read(c, file);
		free(entries[i]);
	}
	free(entries);
}

void server_conf_follow_web(struct server_conf *c, const char *word, const char *value)
{
	if (!strcasecmp(word, "include") || !strcasecmp(word, "IncludeOptional"))
		server_conf_include(c, value, "");
	else if (!strcasecmp(word, "ServerRoot") && *value == '/')
		snprintf(c->root, sizeof(c->root), "%s", value);
}
