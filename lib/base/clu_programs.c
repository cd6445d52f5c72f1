/* SPDX-License-Identifier: LGPL-2.1-or-later */
#include "config.h"

#include "clu_programs.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clu_buf.h"
#include "clu_path.h"
#include "clu_store.h"

#define MAX_RECORD (64u << 10)
#define MAX_STATUS (16u << 10)
#define MAX_ARGUMENTS (16u << 10)
#define MAX_LINE (PATH_MAX + MAX_ARGUMENTS + 32)

static const char *folder_of_records(char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/programs", clu_path(CLU_PATH_RUN));
	return ret;
}

static bool record_path(const char *resource, char ret[PATH_MAX])
{
	char folder[PATH_MAX];

	return !strchr(resource, '/') && snprintf(ret, PATH_MAX, "%s/%s", folder_of_records(folder), resource) < PATH_MAX;
}

static bool is_interpreter(const char *program)
{
	static const char *const names[] = { "*/python*", "*/perl*", "*/ruby*", "*/php", "*/php[0-9]*", "*/node", "*/nodejs",
		"*/java", "*/lua*", "*/*sh" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (!fnmatch(names[i], program, 0))
			return true;
	return false;
}

/* Only its arguments tell what an interpreter runs. Other servers rewrite theirs. */
static bool read_arguments(pid_t pid, const char *program, struct clu_buf *ret)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	if (is_interpreter(program) && clu_store_read(path, MAX_ARGUMENTS, ret) < 0)
		return false;
	for (size_t i = 0; i < ret->len; i++)
		ret->data[i] = ret->data[i] && ret->data[i] != '\n' ? ret->data[i] : ' ';
	return true;
}

/* "\nUID PROGRAM ARGUMENTS\n". false: it cannot be read. The owner of /proc/PID is root after a change of the user. */
static bool line_of(pid_t pid, char ret[MAX_LINE])
{
	struct clu_buf status = CLU_BUF_INIT, arguments = CLU_BUF_INIT;
	char path[64], program[PATH_MAX] = "", *deleted;
	const char *user;
	bool runs;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	user = clu_store_read(path, MAX_STATUS, &status) < 0 ? NULL : strstr(clu_buf_text(&status), "\nUid:");
	snprintf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	runs = user && readlink(path, program, sizeof(program) - 1) > 0;
	deleted = strstr(program, " (deleted)");
	if (deleted)
		*deleted = '\0';
	runs = runs && read_arguments(pid, program, &arguments);
	if (runs)
		snprintf(ret, MAX_LINE, "\n%lu %s %s\n", strtoul(user + strlen("\nUid:"), NULL, 10), program,
			clu_buf_text(&arguments));
	clu_buf_free(&arguments);
	clu_buf_free(&status);
	return runs;
}

int clu_programs_record(const char *resource, const pid_t *pids, size_t n)
{
	struct clu_buf record = CLU_BUF_INIT;
	char path[PATH_MAX], folder[PATH_MAX], line[MAX_LINE];
	bool grew = false;
	int r = 0;

	if (!record_path(resource, path))
		return -EINVAL;
	if (clu_store_read(path, MAX_RECORD, &record) < 0)
		clu_buf_free(&record);
	for (size_t i = 0; i < n; i++) {
		if (!line_of(pids[i], line) || strstr(clu_buf_text(&record), line) || record.len + strlen(line) >= MAX_RECORD)
			continue;
		clu_buf_str(&record, line);
		grew = true;
	}
	if (grew)
		r = record.error ?: clu_path_mkdirs(folder_of_records(folder), 0);
	if (grew && r == 0)
		r = clu_store_write(path, record.data, record.len, 0600);
	clu_buf_free(&record);
	return r;
}

void clu_programs_forget(const char *resource)
{
	char path[PATH_MAX];

	if (record_path(resource, path))
		(void)unlink(path);
}

bool clu_programs_has_record(const char *resource)
{
	char path[PATH_MAX];

	return record_path(resource, path) && access(path, F_OK) == 0;
}

bool clu_programs_match(const char *resource, pid_t pid)
{
	struct clu_buf record = CLU_BUF_INIT;
	char path[PATH_MAX], line[MAX_LINE];
	const bool has_record = record_path(resource, path) && clu_store_read(path, MAX_RECORD, &record) == 0;
	const bool matches = has_record && line_of(pid, line) && strstr(clu_buf_text(&record), line);

	clu_buf_free(&record);
	return matches;
}
