/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_program.h"

#include <stdlib.h>
#include <string.h>

#include "clu_child.h"
#include "clu_log.h"
#include "lvs_clock.h"

#define GRACE_MS 500

struct pulse_program {
	struct clu_children *children;
	enum pulse_program_result result;
	bool running;
	uint64_t n_runs, ended_ms;
};

static void on_end(void *ctx, const struct clu_child_end *e)
{
	struct pulse_program *p = ctx;
	bool failed = e->start_error || e->timed_out || e->exit_code;
	const char *why = e->timed_out ? "it has not ended within fitness_timeout" : e->tail;

	if (failed && p->result != PULSE_PROGRAM_FAILED)
		clu_log(CLU_WARNING, "fitness_program fails with exit code %d: %s", e->exit_code,
			e->start_error ? strerror(-e->start_error) : why);
	else if (!failed && p->result == PULSE_PROGRAM_FAILED)
		clu_log(CLU_NOTICE, "fitness_program succeeds again");
	p->result = failed ? PULSE_PROGRAM_FAILED : PULSE_PROGRAM_PASSED;
	p->running = false;
	p->ended_ms = lvs_now_ms();
}

enum pulse_program_result pulse_program_poll(struct pulse_program *p, const struct lvs_conf *conf)
{
	const char *const argv[] = { "/bin/sh", "-c", "set -f; exec $0", conf->fitness_program, NULL };
	struct clu_run run = { .argv = argv, .deadline_ms = conf->fitness_timeout_s * 1000, .grace_ms = GRACE_MS };

	if (!conf->fitness_program[0]) {
		p->result = PULSE_PROGRAM_PENDING;
		return PULSE_PROGRAM_PASSED;
	}
	if (!p->running && (!p->n_runs || lvs_now_ms() >= p->ended_ms + (uint64_t)conf->fitness_interval_s * 1000)) {
		p->running = true;
		run.id = ++p->n_runs;
		clu_children_run(p->children, &run);
	}
	return p->result;
}

struct pulse_program *pulse_program_new(qb_loop_t *loop)
{
	struct pulse_program *p = calloc(1, sizeof(*p));

	if (!p || !(p->children = clu_children_new(loop, on_end, p))) {
		free(p);
		return NULL;
	}
	p->result = PULSE_PROGRAM_PENDING;
	return p;
}

void pulse_program_free(struct pulse_program *p)
{
	if (p)
		clu_children_free(p->children);
	free(p);
}
