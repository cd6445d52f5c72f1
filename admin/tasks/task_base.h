/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Text, JSON and child programs for the tasks. A task runs in a short process: a command, or a job of a daemon.
 * Nothing that these functions return is freed before that process ends.
 */
#ifndef TASK_BASE_H
#define TASK_BASE_H

#include <jansson.h>
#include <stdbool.h>

#define FOR_EACH(item, array)                                                                                             \
	for (json_t *item##_all = (json_t *)(array), *item = NULL, *item##_go = json_true(); item##_go; item##_go = NULL) \
		for (size_t item##_i = 0; (item = json_array_get(item##_all, item##_i)); item##_i++)

/* Ends the process if there is no memory. */
char *task_format(const char *fmt, ...) __attribute__((format(printf, 1, 2), returns_nonnull));
bool task_begins(const char *text, const char *start);
const char *task_before(const char *text, const char *separators); /* up to the first of these characters */
bool task_matches(const char *text, const char *pattern); /* an extended regular expression */
bool task_is_line(const char *text); /* UTF-8 without control characters */

const char *task_string(const json_t *object, const char *key); /* "" unless the member is a string */
bool task_flag(const json_t *object, const char *key);
void task_set(json_t *object, const char *key, const char *text);
json_t *task_with(const json_t *objects, const char *key, const char *value); /* the first such object, or NULL */

/* Arrays of strings. */
void task_push(json_t *list, const char *text);
bool task_has(const json_t *list, const char *text);
json_t *task_split(const char *text, const char *separators);
const char *task_join(const json_t *list, const char *separator);

/* A result is an object. That of a failure has the text in "error", and the status of HTTP that fits it in "status". */
json_t *task_error(int status, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
const char *task_failure(const json_t *result); /* NULL: it has succeeded */

struct task_output {
	int code; /* as of clu_capture() */
	char *out, *err; /* err is never empty after a failure */
};

/* argv[0] is a full path, or a tool of Hawser. input may be NULL. */
struct task_output task_run(unsigned deadline_s, const char *input, const char *const *argv);
/* What a tool has printed as JSON, whatever its exit code; else a failure with its message. */
json_t *task_json(struct task_output output);

#define TASK_TOOL_S 60
#define TASK_ARGV(...) ((const char *[]){ __VA_ARGS__, NULL })
#define TASK_RUN(...) task_run(TASK_TOOL_S, NULL, TASK_ARGV(__VA_ARGS__))
#define TASK_SYSTEMCTL "/bin/systemctl"

#endif
