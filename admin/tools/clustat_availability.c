/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clustat_availability.h"

#include <inttypes.h>
#include <time.h>

#include "clu_table.h"
#include "rg_tally.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static uint64_t unseen_ms(const Hawser__RgAnswer *a, const Hawser__RgUptime *u)
{
	uint64_t all = a->wall_us > u->since_us ? (a->wall_us - u->since_us) / 1000 : 0;
	uint64_t seen = u->up_ms + u->down_ms + u->planned_ms;

	return all > seen ? all - seen : 0;
}

/* The mean of n, as text or in milliseconds; NULL when n is 0. */
static json_t *duration(uint64_t sum_ms, uint32_t n, bool json)
{
	uint64_t ms = n ? sum_ms / n : 0, s = ms / 1000;

	if (!n)
		return NULL;
	if (json)
		return json_integer((json_int_t)ms);
	if (s < 60)
		return json_sprintf("%" PRIu64 ".%" PRIu64 "s", s, ms % 1000 / 100);
	if (s < 3600)
		return json_sprintf("%" PRIu64 "m%02" PRIu64 "s", s / 60, s % 60);
	if (s < 86400)
		return json_sprintf("%" PRIu64 "h%02" PRIu64 "m", s / 3600, s / 60 % 60);
	return json_sprintf("%" PRIu64 "d%02" PRIu64 "h", s / 86400, s / 3600 % 24);
}

/* The text is rounded down: a service that was down never shows 100 %. */
static json_t *share(const Hawser__RgUptime *u, bool json)
{
	double all = (double)u->up_ms + (double)u->down_ms;
	unsigned parts;

	if (!u->up_ms && !u->down_ms)
		return NULL;
	if (json)
		return json_real((double)u->up_ms / all);
	parts = (unsigned)((double)u->up_ms / all * 100000);
	return json_sprintf("%u.%03u%%", parts / 1000, parts % 1000);
}

static json_t *since(const Hawser__RgUptime *u, bool json)
{
	time_t t = (time_t)(u->since_us / 1000000);
	char text[32];
	struct tm tm;

	if (json)
		return json_integer((json_int_t)t);
	return localtime_r(&t, &tm) && strftime(text, sizeof(text), "%Y-%m-%d", &tm) ? json_string(text) : NULL;
}

/* What is not known is null in JSON, and "-" in a table. */
static void set(json_t *row, const char *key, json_t *value, bool json)
{
	if (value || json)
		json_object_set_new(row, key, value ? value : json_null());
}

/* NULL from a daemon that counts none. */
static json_t *moves_json(const Hawser__RgAvailability *s)
{
	json_t *moves = s->n_moves ? json_object() : NULL;

	for (size_t i = 0; i < s->n_moves && i < RG_NCAUSES; i++)
		json_object_set_new(moves, rg_cause_names[i], json_integer(s->moves[i]));
	return moves;
}

static json_t *stages_json(const Hawser__RgAnswer *a)
{
	json_t *stages = a->n_failover_stages ? json_array() : NULL;

	for (size_t i = 0; i < a->n_failover_stages; i++) {
		const Hawser__RgStageTimes *t = a->failover_stages[i];
		json_t *buckets = json_array();

		for (size_t k = 0; k < t->n_bounds_ms && k < t->n_within; k++)
			json_array_append_new(buckets,
				json_pack("{s:I, s:I}", "within_ms", (json_int_t)t->bounds_ms[k],
					"count", (json_int_t)t->within[k]));
		json_array_append_new(stages, json_pack("{s:s, s:I, s:I, s:o}", "stage", t->stage, "count", (json_int_t)t->count,
						      "sum_ms", (json_int_t)t->sum_ms, "buckets", buckets));
	}
	return stages;
}

/* all: the model, which holds the rows. It is freed. */
static void print(FILE *f, json_t *all, const struct clu_column *cols, unsigned n, const json_t *rows, bool json)
{
	if (all && json)
		clu_json_print(f, all);
	else if (all)
		clu_table_print(f, cols, n, rows);
	json_decref(all);
}

void clustat_availability_print(FILE *f, const Hawser__RgAnswer *a, bool json)
{
	static const struct clu_column cols[] = {
		{ "service", "Service", 0 },
		{ "availability", "Up", 0 },
		{ "down_ms", "Down", 0 },
		{ "failures", "Failures", 0 },
		{ "mttf_ms", "MTTF", 0 },
		{ "mttr_ms", "MTTR", 0 },
		{ "planned_ms", "Planned", 0 },
		{ "unseen_ms", "Unseen", 0 },
		{ "since", "Since", 0 },
	};
	json_t *rows = json_array();

	for (size_t i = 0; i < a->n_availability; i++) {
		const Hawser__RgUptime *u = a->availability[i]->uptime;
		json_t *row = u ? json_object() : NULL;

		if (!row)
			continue;
		set(row, "service", clu_json_text(a->availability[i]->svc), json);
		set(row, "availability", share(u, json), json);
		set(row, "up_ms", duration(u->up_ms, 1, json), json);
		set(row, "down_ms", duration(u->down_ms, 1, json), json);
		set(row, "failures", json_integer(u->failures), json);
		set(row, "mttf_ms", duration(u->up_ms, u->failures, json), json);
		set(row, "mttr_ms", duration(u->repair_ms, u->repairs, json), json);
		set(row, "planned_ms", duration(u->planned_ms, 1, json), json);
		set(row, "unseen_ms", duration(unseen_ms(a, u), 1, json), json);
		set(row, "since", since(u, json), json);
		set(row, "moves", moves_json(a->availability[i]), false);
		json_array_append_new(rows, row);
	}
	print(f, json_pack("{s:o, s:o*}", "availability", rows, "failover_stages", stages_json(a)),
		cols, COUNT(cols), rows, json);
}

void clustat_resources_print(FILE *f, const Hawser__RgAnswer *a, bool json)
{
	static const struct clu_column cols[] = {
		{ "resource", "Resource", 0 },
		{ "state", "State", 0 },
		{ "owner", "Owner", 0 },
	};
	json_t *rows = json_array();
	bool cut = false;

	for (size_t i = 0; i < a->n_availability; i++) {
		const Hawser__RgAvailability *s = a->availability[i];

		cut = cut || s->cut;
		for (size_t k = 0; k < s->n_resources; k++) {
			const Hawser__RgResource *r = s->resources[k];
			json_t *row = json_object();
			char name[512];

			snprintf(name, sizeof(name), "%*s%s", json ? 0 : 2 * (int)(r->depth % 64), "", r->key);
			set(row, "service", clu_json_text(s->svc), json);
			set(row, "resource", clu_json_text(name), json);
			set(row, "depth", json_integer(r->depth), json);
			set(row, "state", clu_json_text(r->state), json);
			set(row, "owner", *s->owner ? clu_json_text(s->owner) : NULL, json);
			json_array_append_new(rows, row);
		}
	}
	print(f, json_pack("{s:o}", "resources", rows), cols, COUNT(cols), rows, json);
	if (cut)
		fputs("clustat: there are more resources than one answer holds; name a service\n", stderr);
}
