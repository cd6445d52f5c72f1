/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps moves and fencings for the timeline. rgmanager remembers only a few moves, and fenced forgets at a restart. */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "admin_json.h"
#include "clu_client.h"
#include "clu_path.h"
#include "clu_running.h"
#include "console_verbs.h"

#define MAX_EVENTS 500 /* of each kind */

struct event {
	double time;
	size_t order;
	json_t *json;
};

static const char *events_path(char ret[PATH_MAX])
{
	snprintf(ret, PATH_MAX, "%s/console-history/events", clu_path(CLU_PATH_STATE));
	return ret;
}

static double time_of(const json_t *event)
{
	return json_number_value(json_object_get(event, json_object_get(event, "t") ? "t" : "time"));
}

/* The key has only what is known at the beginning of a move, so that its later form replaces the earlier one. */
static void index_events(json_t *index, const json_t *list)
{
	json_t *e;

	for (size_t i = 0; (e = json_array_get(list, i)); i++) {
		const json_t *first = json_array_get(json_object_get(e, "stages"), 0);
		char key[1024];

		snprintf(key, sizeof(key), "%.3f %s %s %s %s %s", time_of(e), console_string(e, "service"),
			console_string(e, "from"), console_string(first, "stage"), console_string(e, "node"),
			console_string(e, "event"));
		json_object_set_nocheck(index, key, e);
	}
}

static int by_time(const void *a, const void *b)
{
	const struct event *x = a, *y = b;
	int sign = (x->time > y->time) - (x->time < y->time);

	return sign ? sign : (x->order > y->order) - (x->order < y->order);
}

/* The newest, in the order of time. */
static json_t *merge(const json_t *kept, const json_t *live)
{
	json_t *index = json_object(), *list = json_array(), *e;
	struct event *all;
	const char *key;
	size_t n = 0;

	/* The live events give the order within a second, and the content. */
	index_events(index, live);
	index_events(index, kept);
	index_events(index, live);
	all = calloc(json_object_size(index) + 1, sizeof(*all));
	if (!all)
		return NULL;
	json_object_foreach(index, key, e) {
		all[n] = (struct event){ time_of(e), n, e };
		n++;
	}
	qsort(all, n, sizeof(*all), by_time);
	for (size_t i = n > MAX_EVENTS ? n - MAX_EVENTS : 0; i < n; i++)
		json_array_append(list, all[i].json);
	free(all);
	return list;
}

static json_t *ask(const char *daemon, const char *tool, const char *verb, struct clu_buf *warning)
{
	struct console_answer a;

	if (!clu_running(daemon))
		return NULL;
	if (console_daemon_hangs(daemon))
		a = console_error(504, "%s does not answer, so its latest events are missing.", daemon);
	else
		a = console_run_json((const char *[]){ tool, verb, "--json", NULL });
	if (a.status == 200)
		return a.body;
	clu_buf_printf(warning, "%s\n", console_string(a.body, "error"));
	return NULL;
}

/* Who has joined the fence domain, or left it in order, as further rows of "fence_tool history". */
static void add_members(json_t *rows, struct clu_buf *warning)
{
	struct clu_buf text = CLU_BUF_INIT;
	int r = clu_client_history("fenced", CLU_CLIENT_DEADLINE_MS, &text);
	json_t *notes = json_loadb(clu_buf_text(&text), text.len, 0, NULL), *note;

	if (r < 0)
		clu_buf_printf(warning, "fenced does not tell which nodes have joined: %s.\n", strerror(-r));
	EACH(note, notes) {
		const struct tm *tm = localtime(&(time_t){ (time_t)time_of(note) });
		char when[32];

		if (!text_is(note, "event", "fdom.member") || !tm || !strftime(when, sizeof(when), "%F %T", tm))
			continue;
		json_array_append_new(rows, json_pack("{s:f, s:s, s:s, s:s, s:s, s:s}", "t", time_of(note), "time", when,
						    "node", text_of(note, "object"),
						    "event", text_is(note, "new", "member") ? "joined" : "left",
						    "why", "", "details", text_of(note, "fields")));
	}
}

static json_t *with_latest(const json_t *kept, struct clu_buf *warning)
{
	const json_t *moves = json_object_get(ask("rgmanager", "clustat", "--history", warning), "history");
	json_t *fencing = ask("fenced", "fence_tool", "history", warning);

	if (fencing)
		add_members(fencing, warning);
	return json_pack("{s:o, s:o}", "moves", merge(json_object_get(kept, "moves"), moves), "fencing",
		merge(json_object_get(kept, "fencing"), fencing));
}

struct console_answer console_events_keep(void)
{
	struct clu_buf unused = CLU_BUF_INIT;
	char path[PATH_MAX];
	json_t *kept = json_load_file(events_path(path), 0, NULL), *events = with_latest(kept, &unused);

	return !events || json_equal(kept, events) ? console_ok(events) : console_write_json(path, events);
}

struct console_answer console_events(const struct console_call *c)
{
	struct clu_buf warning = CLU_BUF_INIT;
	char path[PATH_MAX];
	json_t *events = with_latest(json_load_file(events_path(path), 0, NULL), &warning);

	json_object_set_new(events, "warning", json_string(clu_buf_text(&warning)));
	return console_ok(events);
}
