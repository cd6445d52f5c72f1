/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Runs fence_node and reads what it tells of each device. A process of its own
 * keeps the caller's signals, threads and descriptors out of it.
 */
#include "config.h"

#include "libfence.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "clu_spawn.h"
#include "fence_record.h"

extern char **environ;

struct reader {
	struct fence_log *log;
	int size, count;
	int code; /* of the result; -1: there was none */
	bool all_off;
};

static void take(struct reader *r, const struct fence_record *record)
{
	struct fence_log *entry = r->log && r->count < r->size ? &r->log[r->count] : NULL;

	if (record->kind == FENCE_RECORD_RESULT) {
		r->code = record->code;
		r->all_off = record->all_off;
	}
	if (record->kind != FENCE_RECORD_DEVICE)
		return;
	r->count++;
	if (!entry)
		return;
	*entry = (struct fence_log){ .error = record->code, .method_num = record->method, .device_num = record->device };
	memcpy(entry->agent_name, record->agent, sizeof(entry->agent_name) - 1);
	memcpy(entry->agent_args, record->args, sizeof(entry->agent_args) - 1);
}

/* The caller's, with the request for records. Free only the array. */
static char **environment(void)
{
	size_t n = 0;
	char **all;

	while (environ && environ[n])
		n++;
	all = calloc(n + 2, sizeof(*all));
	if (!all)
		return NULL;
	all[0] = (char *)FENCE_RECORDS_VARIABLE "=1";
	for (size_t i = 0; i < n; i++)
		all[i + 1] = environ[i];
	return all;
}

static int start(char *const argv[], pid_t *ret_pid, FILE **ret)
{
	const char *folder = secure_getenv("HAWSER_SBIN_DIR");
	char path[4096], **env;
	int ends[2], r;

	snprintf(path, sizeof(path), "%s/fence_node", folder ? folder : HAWSER_SBIN_DIR);
	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	env = environment();
	r = env ? clu_spawn(path, argv, env, (const int[]){ CLU_SPAWN_NULL, ends[1], CLU_SPAWN_NULL }, 0, ret_pid) : -ENOMEM;
	free(env);
	close(ends[1]);
	*ret = r ? NULL : fdopen(ends[0], "r");
	if (!*ret)
		close(ends[0]);
	return r;
}

/* A signal of the caller does not end the reading. */
static bool read_record(FILE *f, struct fence_record *ret)
{
	size_t got = 0;

	while ((got += fread((char *)ret + got, 1, sizeof(*ret) - got, f)) < sizeof(*ret) && ferror(f) && errno == EINTR)
		clearerr(f);
	return got == sizeof(*ret);
}

/* Runs it to its end. The exit status; -1: it did not run. */
static int run(struct reader *r, char *const argv[])
{
	struct fence_record record;
	pid_t pid;
	FILE *f;
	int status = 0;

	if (start(argv, &pid, &f) < 0)
		return -1;
	while (f && read_record(f, &record))
		take(r, &record);
	if (f)
		fclose(f);
	while (waitpid(pid, &status, 0) < 0) {
		/* A program that ignores SIGCHLD has no status to read. */
		if (errno != EINTR)
			return r->code;
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static int work(const char *option, char *name, int method, struct fence_log *log, int log_size, int *log_count)
{
	struct reader r = { .log = log, .size = log_size, .code = -1 };
	char number[16];
	char *argv[8] = { (char *)"fence_node" };
	unsigned n = 1;
	int code;

	if (log_count)
		*log_count = 0;
	if (!name || !*name || *name == '-')
		return -2;
	if (option)
		argv[n++] = (char *)option;
	if (method > 0) {
		snprintf(number, sizeof(number), "%d", method);
		argv[n++] = (char *)"-m";
		argv[n++] = number;
	}
	argv[n] = name;
	code = run(&r, argv);
	if (log_count)
		*log_count = r.count;
	/* The exit code does not tell on from off. */
	if (code == 0 && r.code < 0 && option && !strcmp(option, "-S"))
		return -1;
	if (code == 0)
		return r.all_off ? 2 : 0;
	return code == 2 ? -2 : -1;
}

int fence_node(char *name, struct fence_log *log, int log_size, int *log_count)
{
	return work(NULL, name, 0, log, log_size, log_count);
}

int unfence_node(char *name, struct fence_log *log, int log_size, int *log_count)
{
	return work("-U", name, 0, log, log_size, log_count);
}

int fence_node_status(char *victim, struct fence_log *log, int log_size, int *log_count, int use_method_num)
{
	return work("-S", victim, use_method_num, log, log_size, log_count);
}
