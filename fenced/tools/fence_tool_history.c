/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_tool history: losses, attempts and fencings, from the transitions that fenced keeps. Of the time before its start it
 * has each node's last fencing, which the domain replicates.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "clu_table.h"
#include "fence_tool_verbs.h"
#include "fenced_ask.h"

static const char *name_of(const char *event)
{
	static const char *const names[][2] = {
		{ "fdom.early", "dead" },
		{ "fdom.victim", "victim" },
		{ "fdom.fail", "failed" },
		{ "fdom.method", "fell back" },
		{ "fdom.fenced", "fenced" },
		{ "fdom.returned", "returned" },
		{ "fdom.restore", "stays off" },
		{ "fdom.left_off", "stays off" },
		{ "fdom.expel", "expelled" },
		{ "fdom.wrong_outlet", "alarm" },
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (!strcmp(event, names[i][0]))
			return names[i][1];
	return NULL;
}

/* Keeps the rows in the order of time. */
static void add(json_t *rows, double t, const char *node, const char *event, const char *why, const char *details)
{
	size_t at = json_array_size(rows);
	time_t seconds = (time_t)t;
	char when[32] = "";
	struct tm tm;
	json_t *row;

	if (localtime_r(&seconds, &tm))
		(void)strftime(when, sizeof(when), "%F %T", &tm);
	while (at && json_number_value(json_object_get(json_array_get(rows, at - 1), "t")) > t)
		at--;
	row = json_pack("{s:f, s:s, s:s, s:s, s:s, s:s}", "t", t, "time", when, "node", node, "event", event, "why", why,
		"details", details);
	json_array_insert_new(rows, at, row);
}

static bool is_wanted(const char *name, const char *node)
{
	size_t len = node ? strlen(node) : 0;

	return !node || (!strncmp(name, node, len) && (!name[len] || name[len] == '.'));
}

static void add_notes(json_t *rows, const json_t *notes, const char *node)
{
	for (size_t i = 0; i < json_array_size(notes); i++) {
		const char *event, *object, *why, *fields, *outlets;
		char text[1024];
		double t;
		int r = json_unpack(json_array_get(notes, i), "{s:F, s:s, s:s, s:s, s:s}", "t", &t, "event", &event, "object",
			&object, "why", &why, "fields", &fields);

		if (r < 0 || !name_of(event) || !is_wanted(object, node))
			continue;
		outlets = strcmp(name_of(event), "stays off") ? NULL : strchr(fields, '"');
		snprintf(text, sizeof(text), "%s%s%s", outlets ? outlets : "", outlets ? ": " : "", why);
		add(rows, t, object, name_of(event), text, fields);
	}
}

static void add_last(json_t *rows, const Hawser__FencedDone *d)
{
	char done_us[48], why[400];

	snprintf(done_us, sizeof(done_us), "done_us=%llu", (unsigned long long)d->wall_us);
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (strstr(json_string_value(json_object_get(json_array_get(rows, i), "details")), done_us))
			return;
	snprintf(why, sizeof(why), "%s (%s, node id %u)", *d->agent ? d->agent : "without an agent", d->how, d->master);
	add(rows, (double)d->wall_us / 1e6, d->name, strcmp(d->how, "member") ? "fenced" : "returned", why, done_us);
}

static int show(const json_t *notes, const Hawser__FencedNews *news, const char *node, bool json)
{
	static const struct clu_column columns[] = { { "time", "TIME", 0 }, { "node", "NODE", 0 }, { "event", "EVENT", 0 },
		{ "why", "WHY", 0 } };
	json_t *rows = json_array();
	bool known = !node;

	add_notes(rows, notes, node);
	for (size_t i = 0; i < news->n_done; i++)
		if (is_wanted(news->done[i]->name, node))
			add_last(rows, news->done[i]);
	for (size_t i = 0; i < news->n_nodes; i++)
		known |= is_wanted(news->nodes[i]->name, node);
	if (!known)
		fprintf(stderr, "fence_tool: no node \"%s\"; see fence_tool ls -n\n", node);
	else if (json)
		clu_json_print(stdout, rows);
	else if (json_array_size(rows))
		clu_table_print(stdout, columns, sizeof(columns) / sizeof(columns[0]), rows);
	else
		printf("no fencing is known\n");
	json_decref(rows);
	return !known;
}

int fence_tool_history(const char *node, bool json)
{
	struct clu_buf text = CLU_BUF_INIT, errs = CLU_BUF_INIT;
	Hawser__FencedNews *news = NULL;
	json_t *notes = NULL;
	int code = 1, r = fenced_ask("info", NULL, 0, CLU_CLIENT_DEADLINE_MS, &news, &errs);

	if (r == 0 && (r = clu_client_history("fenced", CLU_CLIENT_DEADLINE_MS, &text)) < 0)
		clu_client_explain("fenced", r, &errs);
	if (r == 0 && !(notes = json_loadb(clu_buf_text(&text), text.len, 0, NULL)))
		clu_buf_str(&errs, "the history of fenced cannot be read; see fence_tool dump");
	if (notes)
		code = show(notes, news, node, json);
	else
		fprintf(stderr, "fence_tool: %s\n", clu_buf_text(&errs));
	if (news)
		hawser__fenced_news__free_unpacked(news, NULL);
	json_decref(notes);
	clu_buf_free(&text);
	clu_buf_free(&errs);
	return code;
}
