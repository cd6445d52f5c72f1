/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_accounts.h"

#include "console_verbs.h"

#define INTERVAL_MS 5000
#define LIMIT_MS 30000

static struct console_job job;
static uint64_t due_ms;

/* In a job, since a directory server may hang. The body lists the sessions to end. */
static struct console_answer find_revoked(void *ctx)
{
	const struct console_gate *g = ctx;
	json_t *roles = json_object(), *revoked = json_array();

	for (const struct console_session *s = g->sessions; s < g->sessions + CONSOLE_MAX_SESSIONS; s++) {
		if (!s->id)
			continue;
		if (!json_object_get(roles, s->user))
			json_object_set_new(roles, s->user, json_integer(console_role_of(s->user)));
		if (json_integer_value(json_object_get(roles, s->user)) < s->role)
			json_array_append_new(revoked, json_integer((json_int_t)s->id));
	}
	return console_ok(revoked);
}

void console_accounts_step(struct console_gate *g, uint64_t now_ms, void (*end)(struct console_session *s))
{
	struct console_answer a = { 0, NULL };
	bool any = false;

	if (job.pid ? !console_job_finished(&job, &a) : now_ms < due_ms)
		return;
	for (struct console_session *s = g->sessions; s < g->sessions + CONSOLE_MAX_SESSIONS; s++) {
		for (size_t i = 0; s->id && i < json_array_size(a.body); i++)
			if (s->id == (uint64_t)json_integer_value(json_array_get(a.body, i)))
				end(s);
		any |= s->id != 0;
	}
	json_decref(a.body);
	if (now_ms < due_ms)
		return;
	due_ms = now_ms + INTERVAL_MS;
	/* A job that cannot start is tried again after the interval. */
	if (any)
		(void)console_job_start(&job, find_revoked, g, LIMIT_MS);
}
