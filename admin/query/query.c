/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "query.h"

#include <string.h>

#include "clu_path.h"

static const struct query {
	const char *name;
	json_t *(*answer)(const json_t *arguments);
	unsigned deadline_s;
} queries[] = {
	{ "inventory", query_inventory, 60 },
	{ "release", query_release, 300 },
	{ "probe", query_probe, 60 },
	{ "writer", query_writer, 60 },
	{ "router", query_router, 60 },
	{ "names", query_names, 60 },
	{ "fence", query_fence, 60 },
	{ "postgres", query_postgres, 840 }, /* a stop of PostgreSQL writes a checkpoint */
	{ "first-primary", query_first_primary, 600 },
	{ NULL, NULL, 10 },
};

static const struct query *find(const char *name)
{
	const struct query *q = queries;

	while (q->name && strcmp(q->name, name))
		q++;
	return q;
}

json_t *query_answer(const char *name, const json_t *arguments)
{
	return find(name)->answer ? find(name)->answer(arguments) : task_error(400, "There is no query \"%s\".", name);
}

unsigned query_deadline_s(const char *name)
{
	return find(name)->deadline_s;
}

json_t *query_ask(unsigned nodeid, const char *name, const json_t *arguments)
{
	const json_t *request = json_pack("{s:I, s:s, s:O}", "to", (json_int_t)nodeid, "name", name, "arguments", arguments);

	return task_json(task_run(query_deadline_s(name) + QUERY_REACH_S, json_dumps(request, JSON_COMPACT),
		TASK_ARGV(task_format("%s/" QUERY_PROGRAM, clu_path(CLU_PATH_LIBEXEC)), "--ask")));
}
