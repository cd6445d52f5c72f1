/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_signs.h"

#include <stdlib.h>
#include <string.h>

#include "fenced_core.h"
#include "fenced_uplink.h"
#include "sim_agents.h"
#include "sim_shell.h"

#define MS 1000u

/* S3: a sign makes no victim. It changes nothing that the members share. */
static void fire_sign(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { FDOM_DEVICE_SILENT, .data = e->data, .len = e->len } };
	const struct sim_daemon *d = &w->node[e->node].d[SIM_FENCED];
	struct clu_buf before = CLU_BUF_INIT, after = CLU_BUF_INIT;

	if (!d->up)
		return;
	if (fdom_ops.snapshot(d->core, &before) < 0)
		abort();
	sim_deliver(w, e->node, SIM_FENCED, &ev);
	if (fdom_ops.snapshot(d->core, &after) < 0)
		abort();
	if (before.len != after.len || memcmp(clu_buf_text(&before), clu_buf_text(&after), before.len) != 0)
		sim_fail(w, "S3: a sign has changed the fence domain on node %u", e->node);
	clu_buf_free(&before);
	clu_buf_free(&after);
}

bool sim_run_sign(struct sim_world *w, const struct sim_fault *f)
{
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct sim_node *n = &w->node[i];

		if (i == f->node || !n->d[SIM_FENCED].up)
			continue;
		(void)sim_for_daemon(w, 1, fire_sign, n, SIM_FENCED, &w->node[f->node].nodeid, sizeof(n->nodeid));
		(void)sim_for_daemon(w, 2 + f->num[0], fire_sign, n, SIM_FENCED, NULL, 0);
	}
	return true;
}

static void fire_carrier(struct sim_world *w, struct sim_event *e)
{
	const struct fdom_networks all = { .n = 1, .of[0].carrier = *(const bool *)e->data };
	struct clu_event ev = { .type = CLU_EV_DEVICE, .u.device = { FDOM_DEVICE_NETWORKS, .data = &all, .len = sizeof(all) } };

	if (w->node[e->node].d[SIM_FENCED].up)
		sim_deliver(w, e->node, SIM_FENCED, &ev);
}

bool sim_run_unplug(struct sim_world *w, const struct sim_fault *f)
{
	struct sim_node *n = &w->node[f->node];

	if (!n->d[SIM_FENCED].up)
		return false;
	n->unplugged_us = w->now_us;
	(void)sim_for_daemon(w, 1, fire_carrier, n, SIM_FENCED, &(bool){ false }, sizeof(bool));
	(void)sim_for_daemon(w, 2 + f->num[0], fire_carrier, n, SIM_FENCED, &(bool){ true }, sizeof(bool));
	return true;
}

/* A gated agent does nothing to the world. It is kept, and runs as any other agent when its gate opens. */
void sim_gated_run(struct sim_world *w, struct sim_node *n, const struct clu_run *run)
{
	if (!n->gated && !(n->gated = clu_out_new()))
		abort();
	clu_out_run(n->gated, run);
}

static void fire_dismissed(struct sim_world *w, struct sim_event *e)
{
	struct clu_event ev = { .type = CLU_EV_CHILD, .u.child = { .id = e->id, .exit_code = 1, .tail = "" } };

	sim_deliver(w, e->node, SIM_FENCED, &ev);
}

void sim_gate(struct sim_world *w, struct sim_node *n, uint64_t id, bool open)
{
	/* The newest one: an earlier fenced of this node has used the same ids. */
	unsigned i = n->gated ? clu_out_count(n->gated) : 0;

	while (i && clu_out_get(n->gated, i - 1)->u.run.id != id)
		i--;
	if (!i)
		sim_fail(w, "node %u: fenced moves the gate of an agent that it has not started", n->id);
	else if (open)
		sim_run_program(w, n->id, SIM_FENCED, &clu_out_get(n->gated, i - 1)->u.run);
	else
		sim_for_daemon(w, MS + sim_rnd(w, 5000 * MS), fire_dismissed, n, SIM_FENCED, NULL, 0)->id = id;
}
