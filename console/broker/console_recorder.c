/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the samples for the charts, also while nobody watches. Each span is a ring of files, one for each slot of time. */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "clu_path.h"
#include "clu_running.h"
#include "console_series.h"
#include "console_verbs.h"
#include "status_parts.h"

#define INTERVAL_MS 15000
#define N_SPANS 3

static const struct span {
	const char *name;
	int step_s, slots;
} spans[N_SPANS] = { { "hour", 60, 60 }, { "day", 1200, 72 }, { "month", 43200, 60 } };

static struct console_job job;
static uint64_t due_ms;
static json_t *last; /* the last job's "sample" or "error"; later jobs inherit it */

static const char *slot_path(const struct span *s, json_int_t begin, char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/console-history/%s-%lld", clu_path(CLU_PATH_STATE), s->name, begin / s->step_s % s->slots);
	return ret;
}

/* It is empty if its file is missing, damaged, or of an earlier round. */
static json_t *load_slot(const struct span *s, json_int_t begin)
{
	char path[PATH_MAX];
	json_t *slot = json_load_file(slot_path(s, begin, path), 0, NULL);

	if (console_number(slot, "time", -1) == begin && json_is_object(json_object_get(slot, "series")))
		return slot;
	json_decref(slot);
	return json_pack("{s:I, s:{}}", "time", begin, "series");
}

/* A daemon that does not answer leaves a gap in its charts. */
static json_t *take_sample(void)
{
	json_t *availability = NULL, *cluster = NULL, *row;

	if (clu_running("rgmanager"))
		availability = console_run_json((const char *[]){ "clustat", "--availability", "--json", NULL }).body;
	for (size_t i = 0; !cluster && (row = json_array_get(json_object_get(availability, "availability"), i)); i++)
		if (!strncmp(console_string(row, "service"), "replica:", strlen("replica:")))
			cluster = console_run_json((const char *[]){ "clustat", "--json", NULL }).body;
	return console_series_sample(availability, cluster, status_routers());
}

static struct console_answer record(void *ctx)
{
	struct console_answer a = console_events_keep();
	json_t *sample = take_sample();
	json_int_t now = time(NULL);

	for (const struct span *s = spans; s < spans + N_SPANS && json_object_size(sample) && a.status == 200; s++) {
		json_t *slot = load_slot(s, now - now % s->step_s);
		char path[PATH_MAX];

		console_series_add(json_object_get(slot, "series"), json_object_get(last, "sample"), sample);
		a = console_write_json(slot_path(s, now, path), slot);
	}
	return a.status == 200 ? console_ok(json_pack("{s:o}", "sample", sample)) : a;
}

void console_recorder_step(uint64_t now_ms)
{
	struct console_answer a;

	if (job.pid && console_job_finished(&job, &a)) {
		json_decref(last);
		last = a.body;
	}
	if (job.pid || now_ms < due_ms)
		return;
	due_ms = now_ms + INTERVAL_MS;
	/* If the job cannot start, the next one counts both intervals. */
	(void)console_job_start(&job, record, NULL, 2 * INTERVAL_MS);
}

struct console_answer console_recorded(const struct console_call *c)
{
	const char *name = console_string(c->arguments, "name"), *span = console_string(c->arguments, "span");
	json_t *points = json_array();
	const struct span *s = spans;
	json_int_t begin;

	while (*span && s < spans + N_SPANS && strcmp(s->name, span))
		s++;
	if (!*name || s == spans + N_SPANS)
		return console_error(400, "\"name\" must be a service or virtual:ROUTER/NAME, and \"span\" hour, day or month.");
	begin = (time(NULL) / s->step_s - s->slots + 1) * s->step_s;
	for (json_int_t i = 0; i < s->slots; i++) {
		json_t *slot = load_slot(s, begin + i * s->step_s);
		json_t *point = json_object_get(json_object_get(slot, "series"), name);

		json_array_append(points, point ? point : json_null());
		json_decref(slot);
	}
	return console_ok(json_pack("{s:I, s:i, s:o, s:s}", "begin", begin, "step", s->step_s, "points", points, "warning",
		console_string(last, "error")));
}
