/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the queries for this node, each in a child with a deadline. This process is long-lived, and frees what it takes. */
#include "config.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "query.h"
#include "query_group.h"

#define MAX_JOBS 16
#define LOOK_MS 10 /* while a job runs */
#define RECONNECT_MS 1000

static struct job {
	json_t *query; /* NULL: the slot is free */
	uint32_t nodeid, caller;
	pid_t pid; /* 0: it has not begun */
	int result_fd;
} jobs[MAX_JOBS];
static uint32_t self;

static void drop(struct job *j)
{
	json_decref(j->query);
	*j = (struct job){ 0 };
}

/* Takes the result. NULL only accepts the query. */
static void reply(const json_t *query, json_t *result)
{
	json_t *message = json_pack("{s:O, s:o*}", "id", json_object_get(query, "id"), "result", result);

	if (!query_group_send(message))
		fputs(QUERY_PROGRAM ": an answer is lost: corosync does not take it\n", stderr);
	json_decref(message);
}

static json_t *failure(const char *why)
{
	return json_pack("{s:i, s:s}", "status", 502, "error", why);
}

static void on_message(uint32_t nodeid, uint32_t pid, json_t *message)
{
	struct job *j = jobs;

	if (json_integer_value(json_object_get(message, "to")) != self)
		return;
	while (j < jobs + MAX_JOBS && j->query)
		j++;
	if (j == jobs + MAX_JOBS)
		reply(message, failure("It is busy. Nothing was done. Try again."));
	else
		*j = (struct job){ .query = json_incref(message), .nodeid = nodeid, .caller = pid };
}

/* A query that waited in the queue until its caller gave up must not run. */
static void on_left(uint32_t nodeid, uint32_t pid)
{
	for (struct job *j = jobs; j < jobs + MAX_JOBS; j++)
		if (!j->pid && j->nodeid == nodeid && j->caller == pid)
			drop(j);
}

static void start(struct job *j)
{
	const char *name = task_string(j->query, "name");

	j->result_fd = memfd_create("result", MFD_CLOEXEC);
	j->pid = j->result_fd < 0 ? -1 : fork();
	if (!j->pid) {
		alarm(query_deadline_s(name));
		_exit(json_dumpfd(query_answer(name, json_object_get(j->query, "arguments")), j->result_fd, JSON_COMPACT) < 0);
	}
	reply(j->query, NULL);
}

static json_t *failure_of_worker(int status)
{
	char why[128];

	if (!WIFSIGNALED(status))
		return failure("Its worker has failed.");
	if (WTERMSIG(status) == SIGALRM)
		return failure("Its worker has run out of time.");
	snprintf(why, sizeof(why), "Its worker was ended by signal %d (%s).", WTERMSIG(status), strsignal(WTERMSIG(status)));
	return failure(why);
}

static void finish(struct job *j, int status)
{
	json_t *result = lseek(j->result_fd, 0, SEEK_SET) ? NULL : json_loadfd(j->result_fd, 0, NULL);

	reply(j->query, result ?: failure_of_worker(status));
	close(j->result_fd);
	drop(j);
}

/* Returns whether a job runs. */
static bool tend_jobs(void)
{
	bool busy = false;

	for (struct job *j = jobs; j < jobs + MAX_JOBS; j++) {
		int status = 0;

		if (j->query && !j->pid)
			start(j);
		if (j->query && (j->pid < 0 || waitpid(j->pid, &status, WNOHANG)))
			finish(j, status);
		busy |= j->query != NULL;
	}
	return busy;
}

void query_serve(void)
{
	static const struct query_group_events events = { on_message, NULL, on_left };

	for (;; poll(NULL, 0, RECONNECT_MS)) {
		self = query_group_join(&events);
		if (!self)
			continue;
		while (query_group_wait(tend_jobs() ? LOOK_MS : -1))
			;
		query_group_leave();
		for (struct job *j = jobs; j < jobs + MAX_JOBS; j++)
			if (!j->pid)
				drop(j);
	}
}
