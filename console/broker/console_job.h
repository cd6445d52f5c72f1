/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whatever can block runs in a child of the broker, with a deadline. The child returns one answer through a socket. */
#ifndef CONSOLE_JOB_H
#define CONSOLE_JOB_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "clu_buf.h"

struct console_answer {
	unsigned status; /* of HTTP */
	json_t *body;
};

/* {"error": TEXT} */
struct console_answer console_error(unsigned status, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Status 200; 500 if body is NULL. */
struct console_answer console_ok(json_t *body);
/* A member that is a string, or "". */
const char *console_string(const json_t *object, const char *key);
/* A member that is a number of up to 11 digits, also as a string. `missing` if there is none; -1 if it is something else. */
json_int_t console_number(const json_t *object, const char *key, json_int_t missing);
void console_dump(const json_t *j, struct clu_buf *ret);

struct console_job {
	pid_t pid; /* 0: none runs */
	int fd;
	uint64_t deadline_ms;
	struct clu_buf out;
};

/* 0 or a negative errno. */
int console_job_start(struct console_job *j, struct console_answer (*work)(void *ctx), void *ctx, unsigned limit_ms);
/* Reads what has come. True once the job has ended or passed its deadline: *ret is then the caller's. */
bool console_job_finished(struct console_job *j, struct console_answer *ret);

/* For the child. Sends the question, which it frees, and waits for console_job_reply(). NULL: the broker is gone. */
json_t *console_job_ask(json_t *question);
/* After console_job_finished() returned false: the question that the job waits on, once, as a new reference; or NULL. */
json_t *console_job_question(struct console_job *j);
void console_job_reply(struct console_job *j, const json_t *reply); /* an object of a few KiB at most */

/* For the child. Runs argv without a shell; argv[0] is a full path or a tool of Hawser. The exit code, or -1. */
int console_run(const char *const *argv, struct clu_buf *out, struct clu_buf *err);
/* The same, with the file `input` as standard input. */
int console_run_with_input(const char *const *argv, const char *input, struct clu_buf *out, struct clu_buf *err);
/* What the tool prints as JSON, whatever its exit code; else 502 with its error message. */
struct console_answer console_run_json(const char *const *argv);

/* Runs this process, and those that it starts, below the daemons' priority: a failover goes first. */
void console_priority_lower(void);
/* In a job that changes something, and so may hold a lock for which a daemon waits. */
void console_priority_restore(void);

#endif
