/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "trip_print.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "clu_table.h"

static void seconds(uint64_t ms, int width, struct clu_buf *ret)
{
	clu_buf_printf(ret, "%*" PRIu64 ".%03u s", width, ms / 1000, (unsigned)(ms % 1000));
}

static void date(uint64_t when_us, struct clu_buf *ret)
{
	time_t when = (time_t)(when_us / 1000000);
	char text[32] = "?";
	struct tm tm;

	if (localtime_r(&when, &tm))
		strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S", &tm);
	clu_buf_printf(ret, "%s  ", text);
}

/* The answer to the first check comes at the time of that check, long after the service runs. */
static const Hawser__RgStage *last_stage(const Hawser__RgTrip *t)
{
	size_t n = t->n_stages;

	return t->stages[n > 1 && !strcmp(t->stages[n - 1]->stage, "answered") ? n - 2 : n - 1];
}

void trip_text(const Hawser__RgTrip *t, bool happened, struct clu_buf *ret)
{
	if (happened)
		date(t->when_us, ret);
	clu_buf_printf(ret, "%s  %s -> %s  %s", t->svc, *t->from ? t->from : "none", *t->to ? t->to : "none", t->state);
	if (happened && t->n_stages > 1) {
		clu_buf_str(ret, " after ");
		seconds(last_stage(t)->after_ms, 0, ret);
	}
	clu_buf_str(ret, "\n");
	for (size_t i = 0; i < t->n_stages; i++) {
		const Hawser__RgStage *g = t->stages[i];

		clu_buf_str(ret, "  ");
		if (happened) {
			seconds(g->after_ms, 6, ret);
			clu_buf_str(ret, "  ");
		}
		clu_buf_printf(ret, "%-12s  %s%s%s\n", g->stage, g->node, *g->node && *g->why ? ": " : "", g->why);
	}
	if (happened && t->silent_ms) {
		clu_buf_str(ret, "  outage: ");
		seconds(t->silent_ms + last_stage(t)->after_ms, 0, ret);
		clu_buf_printf(ret, " from the last sign of life of %s\n", t->from);
	}
}

static json_t *stage_json(const Hawser__RgStage *g, bool happened)
{
	json_t *j = json_pack("{s:s, s:s, s:o}", "stage", g->stage, "node", g->node, "why", clu_json_text(g->why));

	if (happened)
		json_object_set_new(j, "after_ms", json_integer((json_int_t)g->after_ms));
	return j;
}

json_t *trip_json(const Hawser__RgAnswer *a, bool happened)
{
	json_t *list = json_array();

	for (size_t i = 0; i < a->n_history; i++) {
		const Hawser__RgTrip *t = a->history[i];
		json_t *stages = json_array();
		json_t *j = json_pack("{s:s, s:s, s:s, s:s, s:o}", "service", t->svc, "from", t->from, "to", t->to,
			"state", t->state,
			"stages", stages);

		for (size_t k = 0; k < t->n_stages; k++)
			json_array_append_new(stages, stage_json(t->stages[k], happened));
		if (happened)
			json_object_set_new(j, "time", json_real((double)t->when_us / 1e6));
		if (happened && t->silent_ms)
			json_object_set_new(j, "silent_ms", json_integer(t->silent_ms));
		json_array_append_new(list, j);
	}
	return list;
}
