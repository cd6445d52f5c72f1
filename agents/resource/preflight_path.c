/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "preflight_path.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <search.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_LINKS 40

static void *mountpoints;
static const char *allowed_name, *allowed_real;
static bool allowed_is_mounted;

static int compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

void preflight_allow_folder(const char *name, const char *real, bool mounted)
{
	allowed_name = name;
	allowed_real = real;
	allowed_is_mounted = mounted;
}

static bool is_allowed_mount(const char *path)
{
	return allowed_is_mounted && !strcmp(path, allowed_real);
}

static bool leads_to(const char *folder, const char *path)
{
	return path && !strncmp(path, folder, strlen(folder)) && strchr("/", path[strlen(folder)]);
}

/* As realpath(3), but it goes on through what does not exist, and stops at a mount point. false: the path cannot be judged. */
static bool follow(const char *path, char ret[PATH_MAX])
{
	char rest[2 * PATH_MAX], target[2 * PATH_MAX], *p = rest;
	unsigned links = 0;
	size_t len = 0;

	if (*path != '/' || strlen(path) >= PATH_MAX)
		return false;
	snprintf(rest, sizeof(rest), "%s", path);
	for (*ret = '\0'; *(p += strspn(p, "/"));) {
		size_t name = strcspn(p, "/"), parent = len;
		ssize_t n;

		if (name <= 2 && !strncmp(p, "..", name)) {
			while (name == 2 && len && ret[--len] != '/')
				;
			ret[len] = '\0';
			p += name;
			continue;
		}
		if (len + name + 2 > PATH_MAX)
			return false;
		ret[len++] = '/';
		memcpy(ret + len, p, name);
		ret[len += name] = '\0';
		p += name;
		if (is_allowed_mount(ret))
			return true;
		if (tfind(ret, &mountpoints, compare) && !leads_to(ret, allowed_name) && !leads_to(ret, allowed_real))
			return false;
		n = readlink(ret, target, PATH_MAX);
		if (n <= 0)
			continue;
		if (++links > MAX_LINKS || strlen(p) >= PATH_MAX)
			return false;
		memcpy(target + n, p, strlen(p) + 1);
		p = memcpy(rest, target, strlen(target) + 1);
		ret[len = *target == '/' ? 0 : parent] = '\0';
	}
	if (!len)
		memcpy(ret, "/", 2);
	return true;
}

int preflight_add_mountpoint(const char *path)
{
	size_t len = strlen(path);
	char *copy, **found;

	while (len && path[len - 1] == '/')
		len--;
	copy = strndup(path, len);
	found = copy ? tsearch(copy, &mountpoints, compare) : NULL;
	if (!found || *found != copy)
		free(copy);
	return found ? 0 : -ENOMEM;
}

bool preflight_is_mountpoint(const char *path)
{
	return tfind(path, &mountpoints, compare);
}

int preflight_resolve_mountpoint(const char *path)
{
	char copy[PATH_MAX], folder[PATH_MAX], whole[2 * PATH_MAX];
	const char *name;
	size_t len;

	snprintf(copy, sizeof(copy), "%s", path);
	for (len = strlen(copy); len && copy[len - 1] == '/';)
		copy[--len] = '\0';
	name = strrchr(copy, '/');
	if (!name || name == copy)
		return 0;
	copy[name - copy] = '\0';
	if (!follow(copy, folder))
		return 0;
	snprintf(whole, sizeof(whole), "%s/%s", strcmp(folder, "/") ? folder : "", name + 1);
	return preflight_add_mountpoint(whole);
}

enum clu_answer preflight_file(const char *path, char ret[PATH_MAX])
{
	glob_t found = { 0 };
	bool matches;

	if (!follow(path, ret))
		return CLU_A_UNKNOWN;
	if (is_allowed_mount(ret) || !access(ret, F_OK))
		return CLU_A_PRESENT;
	if (errno != ENOENT && errno != ENOTDIR)
		return CLU_A_UNKNOWN;
	matches = strchr(path, '*') && !glob(path, 0, NULL, &found);
	if (matches)
		snprintf(ret, PATH_MAX, "%s", found.gl_pathv[0]);
	globfree(&found);
	return matches ? CLU_A_PRESENT : CLU_A_MISSING;
}

static enum clu_answer executable(const char *name, char ret[PATH_MAX])
{
	const char *folders = getenv("PATH");
	enum clu_answer answer;
	struct stat st;

	for (const char *p = folders ? folders : ""; !strchr(name, '/');) {
		char path[2 * PATH_MAX];
		int len = (int)strcspn(p, ":");

		if (!*p)
			return CLU_A_MISSING;
		snprintf(path, sizeof(path), "%.*s/%s", len, p, name);
		if (preflight_file(path, ret) == CLU_A_PRESENT && !access(ret, X_OK))
			return CLU_A_PRESENT;
		p += len + (p[len] == ':');
	}
	answer = preflight_file(name, ret);
	if (answer == CLU_A_PRESENT && (stat(ret, &st) < 0 || !S_ISREG(st.st_mode) || access(ret, X_OK) < 0))
		return CLU_A_NOT_EXECUTABLE;
	return answer;
}

static bool lacks_interpreter(const char *script)
{
	char head[256] = "", found[PATH_MAX], *rest;
	int fd = open(script, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t n = fd < 0 ? 0 : read(fd, head, sizeof(head) - 1);
	const char *word;
	enum clu_answer answer;

	if (fd >= 0)
		close(fd);
	if (n < 3 || strncmp(head, "#!", 2) != 0)
		return false;
	head[strcspn(head, "\n")] = '\0';
	word = strtok_r(head + 2, " \t", &rest);
	if (word && !strcmp(word, "/usr/bin/env"))
		word = strtok_r(NULL, " \t", &rest);
	if (!word || *word == '-')
		return false;
	answer = executable(word, found);
	return answer != CLU_A_PRESENT && answer != CLU_A_UNKNOWN;
}

enum clu_answer preflight_program(const char *name, char ret[PATH_MAX])
{
	enum clu_answer answer = executable(name, ret);

	return answer == CLU_A_PRESENT && lacks_interpreter(ret) ? CLU_A_NO_INTERPRETER : answer;
}
