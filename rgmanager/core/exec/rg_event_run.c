/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Works off the queue of rg_event.c: one program at a time, so that two never work against each other. */
#include <stdio.h>
#include <string.h>

#include "rg_exec_priv.h"

#define DEADLINE_MS 60000u
#define MAX_VARS 12

static void run(struct rg *rg, const char *program)
{
	struct rg_events *q = &rg->events;
	const char *env[MAX_VARS + 2], *argv[] = { program, NULL };
	struct clu_run r = { .id = rg->next_child++, .argv = argv, .env = env, .deadline_ms = DEADLINE_MS };
	const char *end = q->first->vars.data + q->first->vars.len;
	unsigned n = 0;

	for (const char *v = q->first->vars.data; v < end && n < MAX_VARS; v += strlen(v) + 1)
		env[n++] = v;
	if (rg->opt.event_path)
		env[n++] = rg->opt.event_path;
	env[n] = NULL;
	q->child = r.id;
	q->program = program;
	clu_out_run(rg->out, &r);
}

void rg_events_act(struct rg *rg)
{
	struct rg_events *q = &rg->events;

	while (q->first && !q->child && !rg->exiting && !rg->shutdown) {
		const char *program = rg->opt.event_program(rg->opt.event_ctx, q->at);

		if (program) {
			run(rg, program);
			return;
		}
		rg_event_drop_first(q);
		q->full = q->full && q->n > RG_MAX_EVENTS / 2;
	}
}

bool rg_event_ended(struct rg *rg, const struct clu_child_end *e)
{
	struct rg_events *q = &rg->events;
	const char *name = q->first ? q->first->name : "";
	char why[RG_WHY_MAX];

	if (!q->child || q->child != e->id)
		return false;
	if (e->start_error)
		snprintf(why, sizeof(why), "it cannot be run: %s", strerror(-e->start_error));
	else if (e->timed_out)
		snprintf(why, sizeof(why), "it took longer than %u s and was ended", DEADLINE_MS / 1000);
	else
		snprintf(why, sizeof(why), "it ended with %d: %s", e->exit_code, e->tail ? e->tail : "");
	why[strcspn(why, "\n")] = '\0';
	clu_out_note(rg->out, e->exit_code || e->start_error ? CLU_WARNING : CLU_INFO, "rg.event", name, "",
		e->exit_code || e->start_error ? "failed" : "done", why, "program=%s ms=%u", q->program, e->ran_ms);
	q->child = 0;
	q->at++;
	return true;
}
