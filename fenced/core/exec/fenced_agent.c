/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans, the table of runs, and the start of a fence agent. */
#include "fenced_exec_priv.h"

#define STATUS_GRACE_MS 200u

int fdom_plan(const struct fdom *d, uint32_t nodeid, enum fence_plan_kind kind, struct fence_plan **ret)
{
	const struct fence_plan_options o = { .kind = kind,
		.timeout_s = d->settings.timing.agent_timeout_s,
		.catalog = &d->exec->catalog,
		.self = clu_conf_node_name(d->conf, d->self) };

	return fence_plan_make(d->conf, fdom_name(d, nodeid), &o, ret);
}

struct fdom_run *fdom_run_of(const struct fdom *d, uint32_t nodeid)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		if (d->exec->runs[i].used && d->exec->runs[i].nodeid == nodeid)
			return &d->exec->runs[i];
	return NULL;
}

void fdom_run_free(struct fdom_run *r)
{
	fence_plan_free(r->plan);
	*r = (struct fdom_run){ .used = false };
}

void fdom_runs_free(struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		if (d->exec->runs[i].used)
			fdom_run_free(&d->exec->runs[i]);
}

bool fdom_runs_any(const struct fdom *d)
{
	for (unsigned i = 0; i < FDOM_MAX_NODES; i++)
		if (d->exec->runs[i].used)
			return true;
	return false;
}

const struct fdom_node *fdom_run_victim(const struct fdom *d, const struct fdom_run *r)
{
	const struct fdom_node *n = fdom_find(d, r->nodeid);

	return n && n->v.state != FDOM_V_NONE && n->v.seq == r->victim_seq && n->v.proof.how == FDOM_H_NONE ? n : NULL;
}

const struct fence_step *fdom_run_step(const struct fdom_run *r)
{
	return &r->plan->methods[r->method].steps[r->step];
}

uint64_t fdom_run_agent(struct fdom *d, const struct fence_step *s, const char *path)
{
	const char *argv[] = { path, NULL };
	struct clu_run run = {
		.id = d->exec->next_child++,
		.argv = argv,
		.env = s->env,
		.input = s->input,
		.input_len = s->input_len,
		.deadline_ms = s->deadline_ms,
	};

	clu_out_run(d->out, &run);
	return run.id;
}

uint64_t fdom_status_agent(struct fdom *d, const struct fence_step *s, const char *path)
{
	const char *argv[] = { path, NULL };
	struct clu_run run = { .argv = argv, .env = s->env, .input = s->input, .input_len = s->input_len };

	run.id = d->exec->next_child++;
	run.deadline_ms = s->deadline_ms;
	run.grace_ms = STATUS_GRACE_MS;
	clu_out_run(d->out, &run);
	return run.id;
}

bool fdom_cuts_with(const struct fence_method *m, const struct fence_step *status)
{
	for (unsigned i = 0; i < m->n_steps; i++)
		if (m->steps[i].cuts && m->steps[i].xml == status->xml)
			return true;
	return false;
}
