/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each node runs the probes of rg_probe.h, and sends its verdict when that differs from the replicated one. The first result
 * is the verdict; after that it takes several results in a row, so one lost ping moves nothing. Meanwhile the node says that
 * it wavers. Nodes probe at different moments, and a fault of them all must move nothing.
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "rg_report_priv.h"
#include "rg_track.h"

#define IN_A_ROW 3u

static bool is_in_force(const struct rg *rg, unsigned id)
{
	const struct rg_cluster *c = &rg->cluster;

	return c->rm && c->rm->probes[id].args[0] && rg->opt.shell;
}

bool rg_probes_pending(const struct rg *rg)
{
	for (unsigned id = 0; id < RG_NPROBES; id++)
		if (is_in_force(rg, id) && !rg->probes[id].known)
			return true;
	return rg_tracks_pending(rg);
}

static uint64_t next_run_ms(const struct rg *rg, unsigned id)
{
	const struct rg_probe_run *p = &rg->probes[id];

	if (!is_in_force(rg, id) || p->child || !rg->admitted || rg->shutdown || rg->exiting)
		return CLU_NEVER;
	return MAX(p->due_ms, rg->now_ms);
}

uint64_t rg_probes_deadline(const struct rg *rg)
{
	uint64_t first = CLU_NEVER;

	for (unsigned id = 0; id < RG_NPROBES; id++)
		first = MIN(first, next_run_ms(rg, id));
	return first;
}

static void run_probe(struct rg *rg, unsigned id)
{
	const struct rg_probe *probe = &rg->cluster.rm->probes[id];
	const char *argv[1 + RG_PROBE_ARGS + 1] = { rg->opt.shell }, *env[] = { rg->opt.event_path, NULL };
	struct clu_run run = { .id = rg->next_child++, .argv = argv, .env = env, .name = rg_probe_types[id].name };
	char helper[PATH_MAX];

	if (probe->helper) {
		snprintf(helper, sizeof(helper), "%s/%s", rg->opt.libexec, probe->helper);
		argv[0] = helper;
	}
	memcpy(argv + 1, probe->args, sizeof(probe->args));
	run.deadline_ms = probe->interval_s * 1000;
	rg->probes[id].child = run.id;
	rg->probes[id].due_ms = rg->now_ms + run.deadline_ms;
	clu_out_run(rg->out, &run);
}

static void send_verdict(struct rg *rg, unsigned id)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct rg_probe_run *p = &rg->probes[id];
	bool wavers = p->known ? p->against != 0 : me && me->ready && is_in_force(rg, id);

	if (me && rg->admitted && !rg->exiting && !p->sent &&
		(rg_node_fails(me, id) != p->fails || rg_node_wavers(me, id) != wavers)) {
		Hawser__RgMessage m = rg_message(RG_M_PROBE, NULL);

		m.code = id << RG_P_ID_SHIFT | (p->fails ? RG_P_FAILS : 0) | (wavers ? RG_P_WAVERS : 0);
		m.why = p->why;
		p->sent = true;
		rg_send(rg, &m);
	}
}

/* The verdict stays. A result of the earlier definition does not count, and the new one runs at once. */
static void drop_run(struct rg *rg, struct rg_probe_run *p)
{
	if (p->child)
		clu_out_kill(rg->out, p->child);
	p->child = p->due_ms = 0;
	p->outdated = false;
}

void rg_probes_act(struct rg *rg)
{
	for (unsigned id = 0; id < RG_NPROBES; id++) {
		if (rg->probes[id].outdated)
			drop_run(rg, &rg->probes[id]);
		if (!is_in_force(rg, id))
			rg->probes[id].known = rg->probes[id].fails = false;
		if (rg->now_ms >= next_run_ms(rg, id))
			run_probe(rg, id);
		send_verdict(rg, id);
	}
}

static void take_result(struct rg_probe_run *p, const struct rg_probe_type *type, const struct clu_child_end *e)
{
	const char *output = e->tail ? e->tail : "";
	bool failed = e->exit_code != 0;

	p->child = 0;
	p->against = failed != p->fails ? p->against + 1 : 0;
	if (p->known && p->against < IN_A_ROW)
		return;
	p->known = true;
	p->fails = failed;
	p->against = 0;
	if (e->start_error)
		snprintf(p->why, sizeof(p->why), "%s could not be run: %s", type->title, strerror(-e->start_error));
	else if (e->timed_out)
		snprintf(p->why, sizeof(p->why), "%s did not end within %s", type->title, type->interval_attr);
	else
		snprintf(p->why, sizeof(p->why), "%s returned %d%s%.*s", type->title, e->exit_code, *output ? ": " : "",
			(int)strcspn(output, "\n"), output);
}

bool rg_probe_ended(struct rg *rg, const struct clu_child_end *e)
{
	for (unsigned id = 0; id < RG_NPROBES; id++)
		if (rg->probes[id].child && rg->probes[id].child == e->id) {
			take_result(&rg->probes[id], &rg_probe_types[id], e);
			return true;
		}
	return false;
}
