/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The health of a node. Each node runs the checks of <rm>, and sends its verdict when that differs from the replicated
 * one. The first result is the verdict; after that it takes several results in a row, so one lost ping moves nothing.
 * Meanwhile the node says that it wavers. Nodes check at different moments, and a fault of them all must move nothing.
 */
#include <stdio.h>
#include <string.h>

#include "rg_report_priv.h"

#define IN_A_ROW 3u

static bool needs_helper(const struct rg_rm *rm)
{
	return *rm->health_gateway || *rm->health_disks;
}

static bool is_checked(const struct rg *rg)
{
	const struct rg_cluster *c = &rg->cluster;

	return rg->opt.shell && c->rm && rg_has(c, RG_F_HEALTH) && (*c->rm->health_program || needs_helper(c->rm));
}

bool rg_health_pending(const struct rg *rg)
{
	return is_checked(rg) && !rg->health.known;
}

uint64_t rg_health_deadline(const struct rg *rg)
{
	if (!is_checked(rg) || rg->health.child || !rg->admitted || rg->shutdown || rg->exiting)
		return CLU_NEVER;
	return rg->health.due_ms > rg->now_ms ? rg->health.due_ms : rg->now_ms;
}

static void check(struct rg *rg)
{
	const struct rg_rm *rm = rg->cluster.rm;
	const char *shell[] = { rg->opt.shell, "-c", rm->health_program, NULL }, *env[] = { rg->opt.event_path, NULL };
	const char *helper[] = { rg->opt.health, rm->health_gateway, rm->health_disks, rm->health_program, NULL };
	struct clu_run run = { .id = rg->next_child++, .env = env, .name = RG_HEALTH_NAME };

	run.argv = needs_helper(rm) ? helper : shell;
	run.deadline_ms = rm->health_interval_s * 1000;
	rg->health.child = run.id;
	rg->health.due_ms = rg->now_ms + run.deadline_ms;
	clu_out_run(rg->out, &run);
}

void rg_health_act(struct rg *rg)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct rg_health *h = &rg->health;
	Hawser__RgMessage m = HAWSER__RG_MESSAGE__INIT;
	bool wavers;

	if (!is_checked(rg))
		h->known = h->unhealthy = false;
	if (rg->now_ms >= rg_health_deadline(rg))
		check(rg);
	wavers = h->known && h->against && rg_has(&rg->cluster, RG_F_WAVERING);
	if (!me || !rg->admitted || rg->exiting || h->sent || (me->unhealthy == h->unhealthy && me->wavers == wavers))
		return;
	m.kind = RG_M_HEALTH;
	m.code = (h->unhealthy ? RG_H_UNHEALTHY : 0) | (wavers ? RG_H_WAVERS : 0);
	m.why = h->why;
	h->sent = true;
	rg_send(rg, &m);
}

bool rg_health_ended(struct rg *rg, const struct clu_child_end *e)
{
	struct rg_health *h = &rg->health;
	const char *output = e->tail ? e->tail : "";
	bool failed = e->exit_code != 0;

	if (!h->child || h->child != e->id)
		return false;
	h->child = 0;
	h->against = failed != h->unhealthy ? h->against + 1 : 0;
	if (h->known && h->against < IN_A_ROW)
		return true;
	h->known = true;
	h->unhealthy = failed;
	h->against = 0;
	if (e->start_error)
		snprintf(h->why, sizeof(h->why), "the health check could not be run: %s", strerror(-e->start_error));
	else if (e->timed_out)
		snprintf(h->why, sizeof(h->why), "the health check did not end within health_interval");
	else
		snprintf(h->why, sizeof(h->why), "the health check returned %d%s%.*s", e->exit_code, *output ? ": " : "",
			(int)strcspn(output, "\n"), output);
	return true;
}
