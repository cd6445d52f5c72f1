/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each node runs the probe of rg_probe.h, and sends its verdict when that differs from the replicated one. The first result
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

static bool is_in_force(const struct rg *rg)
{
	return rg->cluster.rm && rg->cluster.rm->probe.args[0] && rg->opt.shell;
}

bool rg_probes_pending(const struct rg *rg)
{
	return (is_in_force(rg) && !rg->probe.known) || rg_tracks_pending(rg);
}

uint64_t rg_probes_deadline(const struct rg *rg)
{
	if (!is_in_force(rg) || rg->probe.child || !rg->admitted || rg->shutdown || rg->exiting)
		return CLU_NEVER;
	return MAX(rg->probe.due_ms, rg->now_ms);
}

static void run_probe(struct rg *rg)
{
	const struct rg_probe *probe = &rg->cluster.rm->probe;
	const char *argv[1 + RG_PROBE_ARGS + 1] = { rg->opt.shell }, *env[] = { rg->opt.event_path, NULL };
	struct clu_run run = { .id = rg->next_child++, .argv = argv, .env = env, .name = RG_PROBE_NAME };
	char helper[PATH_MAX];

	if (probe->helper) {
		snprintf(helper, sizeof(helper), "%s/%s", rg->opt.libexec, probe->helper);
		argv[0] = helper;
	}
	memcpy(argv + 1, probe->args, sizeof(probe->args));
	run.deadline_ms = probe->interval_s * 1000;
	rg->probe.child = run.id;
	rg->probe.due_ms = rg->now_ms + run.deadline_ms;
	clu_out_run(rg->out, &run);
}

static void send_verdict(struct rg *rg)
{
	const struct rg_node *me = rg_node_find(&rg->cluster, rg->self);
	struct rg_probe_run *p = &rg->probe;
	bool wavers = p->known ? p->against != 0 : me && me->ready && is_in_force(rg);

	if (me && rg->admitted && !rg->exiting && !p->sent && (me->failing != p->fails || me->wavering != wavers)) {
		Hawser__RgMessage m = rg_message(RG_M_PROBE, NULL);

		m.code = (p->fails ? RG_P_FAILS : 0) | (wavers ? RG_P_WAVERS : 0);
		m.why = p->why;
		p->sent = true;
		rg_send(rg, &m);
	}
}

void rg_probes_act(struct rg *rg)
{
	/* The verdict stays. A result of the earlier definition does not count, and the new one runs at once. */
	if (rg->probe.outdated) {
		if (rg->probe.child)
			clu_out_kill(rg->out, rg->probe.child);
		rg->probe.child = rg->probe.due_ms = 0;
		rg->probe.outdated = false;
	}
	if (!is_in_force(rg))
		rg->probe.known = rg->probe.fails = false;
	if (rg->now_ms >= rg_probes_deadline(rg))
		run_probe(rg);
	send_verdict(rg);
}

bool rg_probe_ended(struct rg *rg, const struct clu_child_end *e)
{
	struct rg_probe_run *p = &rg->probe;
	const char *output = e->tail ? e->tail : "";
	bool failed = e->exit_code != 0;

	if (!p->child || p->child != e->id)
		return false;
	p->child = 0;
	p->against = failed != p->fails ? p->against + 1 : 0;
	if (p->known && p->against < IN_A_ROW)
		return true;
	p->known = true;
	p->fails = failed;
	p->against = 0;
	if (e->start_error)
		snprintf(p->why, sizeof(p->why), "the health check could not be run: %s", strerror(-e->start_error));
	else if (e->timed_out)
		snprintf(p->why, sizeof(p->why), "the health check did not end within health_interval");
	else
		snprintf(p->why, sizeof(p->why), "the health check returned %d%s%.*s", e->exit_code, *output ? ": " : "",
			(int)strcspn(output, "\n"), output);
	return true;
}
