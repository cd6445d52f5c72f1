/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's part of maintenance mode (rg_maintenance.c): it keeps what it owns, and at the end checks every service once. */
#include <errno.h>
#include <stdlib.h>

#include "rg_priv.h"

static void keep(struct rg_local *l)
{
	for (struct rg_inst *i = l->tree; i; i = rg_inst_walk(l->tree, i))
		if (i->state != RG_I_DISABLED || !l->active)
			i->state = RG_I_STARTED;
	l->active = true;
}

void rg_survey_settle(struct rg_svc *s, bool runs_here)
{
	struct rg_local *l = s->local;

	l->inited = runs_here;
	l->look = l->inherited = l->init_failed = false;
	if (runs_here)
		keep(l);
}

/* A daemon that was restarted stops its former life's services when quorum is lost, as that one would have. */
static void keep_own(struct rg *rg)
{
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		struct rg_svc *s = rg->cluster.svcs[i];
		struct rg_local *l = s->local;

		if (s->owner == rg->self && rg_is_left_alone(s) && !l->active && !l->inited && !l->op.kind) {
			keep(l);
			l->look = true;
		}
	}
}

static void check(struct rg *rg, struct rg_svc *s)
{
	struct rg_local *l = s->local;

	rg_look_plan(rg, s);
	l->op.survey = rg->cluster.survey;
	/* Without a check, or without an agent, only its owner can know that it runs. */
	l->op.failed = !l->active && (!l->op.plan.n || *l->lack);
	rg_op_run(rg, s);
}

static void report(struct rg *rg)
{
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;

	m.inherits = calloc(rg->cluster.n_svcs + 1, sizeof(*m.inherits));
	if (!m.inherits) {
		rg->error = -ENOMEM;
		return;
	}
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++)
		if (!rg->cluster.svcs[i]->gone && rg->cluster.svcs[i]->local->runs_whole)
			m.inherits[m.n_inherits++] = rg->cluster.svcs[i]->name;
	m.kind = RG_M_SURVEY;
	m.number = rg->survey_sent = rg->cluster.survey;
	rg_send(rg, &m);
	free(m.inherits);
}

void rg_survey_act(struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;
	bool done = true;

	if (!rg_hands_off(c) || !rg->admitted || !rg->local_quorate)
		return;
	keep_own(rg);
	if (c->maintenance != RG_MAINT_SURVEY || rg->shutdown || rg->survey_sent == c->survey || !rg_survey_may_run(c))
		return;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		struct rg_svc *s = c->svcs[i];

		if (s->gone)
			continue;
		if (!s->local->op.kind && s->local->surveyed != c->survey)
			check(rg, s);
		done = done && !s->local->op.kind && s->local->surveyed == c->survey;
	}
	if (done)
		report(rg);
}
