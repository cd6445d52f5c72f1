/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's log lines around one moment. cman_tool report finds them and masks their secrets. */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_table.h"
#include "cman_report.h"
#include "console_verbs.h"

#define DEFAULT_SECONDS 15
#define MAX_SECONDS 3600
#define MAX_LINE 1000
#define MAX_BYTES 75000 /* compressed, the answer fits one message to another console */
#define LINE_OVERHEAD 50
#define FOLDER "logs/"

struct line {
	int64_t ms, distance_ms;
	size_t order;
	const char *source, *text;
};

static int by_order(const void *a, const void *b)
{
	const struct line *x = a, *y = b;

	return (x->order > y->order) - (x->order < y->order);
}

static int by_distance(const void *a, const void *b)
{
	const struct line *x = a, *y = b;

	if (x->distance_ms != y->distance_ms)
		return x->distance_ms < y->distance_ms ? -1 : 1;
	return by_order(a, b);
}

/* Appends a struct line for each line. One without a time has that of the line before it, or is skipped. */
static void split_log(const char *source, char *log, time_t moment, struct clu_buf *lines)
{
	/* A note in brackets says that the log was cut. */
	struct line line = { .ms = log && *log == '(' ? moment * 1000ll : 0, .source = source };

	for (char *text; (text = strsep(&log, "\n"));) {
		time_t t = cman_report_time(text, moment + MAX_SECONDS);
		unsigned ms = 0;
		int end = 0;
		char *fields;

		if (t) {
			(void)sscanf(text, "%*s %*u %*u:%*u:%*u.%3u", &ms);
			(void)sscanf(text, "%*s %*u %*s %n", &end);
			line.ms = t * 1000ll + ms;
		}
		/* The fields for programs repeat the sentence. */
		if ((fields = strstr(text + end, " | ev=")))
			*fields = 0;
		line.text = text + end;
		line.order = lines->len;
		line.distance_ms = llabs(line.ms - moment * 1000ll);
		if (strlen(line.text) > MAX_LINE)
			memcpy(text + end + MAX_LINE - 3, "...", 4);
		if (*text && line.ms)
			clu_buf_append(lines, &line, sizeof(line));
	}
}

static json_t *nearest_lines(struct line *lines, size_t n)
{
	json_t *list = json_array();
	size_t kept = 0;

	if (!n)
		return list;
	qsort(lines, n, sizeof(*lines), by_distance);
	for (size_t bytes = 0; kept < n && bytes < MAX_BYTES; kept++)
		bytes += strlen(lines[kept].text) + LINE_OVERHEAD;
	qsort(lines, kept, sizeof(*lines), by_order);
	for (const struct line *l = lines; l < lines + kept; l++)
		json_array_append_new(list, json_pack("{s:I, s:o, s:o}", "time_ms", (json_int_t)l->ms, "source",
						    clu_json_text(l->source), "text", clu_json_text(l->text)));
	return list;
}

struct console_answer console_logs(const struct console_call *c)
{
	json_int_t moment = console_number(c->arguments, "time", time(NULL));
	json_int_t seconds = console_number(c->arguments, "seconds", DEFAULT_SECONDS);
	struct clu_buf lines = CLU_BUF_INIT;
	struct console_answer part;
	char since[32], until[32];
	json_t *log, *list;
	const char *file;

	if (seconds < 1 || seconds > MAX_SECONDS || moment < seconds)
		return console_error(400, "\"time\" must be seconds since 1970, and \"seconds\" from 1 to %d.", MAX_SECONDS);
	snprintf(since, sizeof(since), "--since=@%lld", moment - seconds);
	snprintf(until, sizeof(until), "--until=@%lld", moment + seconds);
	part = console_run_json((const char *[]){ "cman_tool", "report", "--part", "--logs", since, until, NULL });
	if (part.status != 200)
		return part;
	json_object_foreach(part.body, file, log) {
		if (!strncmp(file, FOLDER, strlen(FOLDER)) && !strstr(file, "console-audit") && json_is_string(log))
			split_log(file + strlen(FOLDER), strdup(json_string_value(log)), (time_t)moment, &lines);
	}
	if (lines.error)
		return console_error(500, "The logs do not fit into memory. Choose a shorter span.");
	list = nearest_lines((struct line *)(void *)lines.data, lines.len / sizeof(struct line));
	return console_ok(json_pack("{s:o, s:I, s:s}", "lines", list, "left_out",
		(json_int_t)(lines.len / sizeof(struct line) - json_array_size(list)), "warning",
		console_string(part.body, "missing.txt")));
}
