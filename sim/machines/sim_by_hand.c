/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim_by_hand.h"

#include <stdio.h>
#include <string.h>

#include "rg_core.h"
#include "rg_domain.h"
#include "rg_member.h"
#include "clu_preflight.h"
#include "sim_identity.h"
#include "sim_trace.h"

static bool has_resource(const struct sim_world *w, struct rg_inst *tree, const char *resource)
{
	char name[SIM_RESOURCE_NAME_MAX];

	for (struct rg_inst *i = tree; i; i = rg_inst_walk(tree, i)) {
		sim_inst_name(w, i, name);
		if (!strcmp(name, resource))
			return true;
	}
	return false;
}

static bool leaves_alone(const struct sim_world *w, const struct rg *rg, uint32_t nodeid, const char *resource)
{
	const struct rg_node *n = rg_node_find(&rg->cluster, nodeid);

	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];
		bool has = has_resource(w, s->local->tree, resource) || has_resource(w, s->local->next, resource);

		if (s->local->rebuild || (has && (s->state != RG_DISABLED || !rg_local_is_idle(s->local))))
			return false;
	}
	return rg_takes_part(n) && n->answers && !rg->shutdown;
}

bool sim_by_hand_begin(struct sim_world *w, unsigned node, const char *resource, uint64_t for_us)
{
	if (!w->node[node].d[SIM_RGM].up)
		return false;
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct sim_daemon *d = &w->node[i].d[SIM_RGM];

		if (sim_resource_active(w, i, resource) || (d->up && !leaves_alone(w, d->core, w->node[node].nodeid, resource)))
			return false;
	}
	sim_trace(w, "n%u %s is started by hand", node, resource);
	w->by_hand.node = node;
	w->by_hand.until_us = w->now_us + for_us;
	snprintf(w->by_hand.resource, sizeof(w->by_hand.resource), "%s", resource);
	return true;
}

void sim_by_hand_end(struct sim_world *w)
{
	w->by_hand.until_us = 0;
}

static bool is_by_hand(const struct sim_world *w, const char *resource)
{
	return w->now_us < w->by_hand.until_us && !strcmp(w->by_hand.resource, resource);
}

/* A script is each node's own. */
void sim_by_hand_agent(struct sim_world *w, unsigned node, const char *resource, uint64_t child, bool starts)
{
	const struct rg *rg = w->node[node].d[SIM_RGM].core;
	const char *service = is_by_hand(w, resource) ? sim_run_service(rg, child) : NULL;
	const struct rg_svc *s = service ? rg_svc_find(&rg->cluster, service) : NULL;
	bool here = node == w->by_hand.node, outside;

	if (!s || !s->policy)
		return;
	outside = rg_domain_forbids(rg->cluster.rm, s->policy, w->node[w->by_hand.node].nodeid);
	if (here && starts)
		sim_by_hand_end(w);
	else if (here && outside && s->local->op.first_stop && !rg_may_hold_tree(s->local))
		sim_fail(w, "S7: %s is stopped on node %u, which may not run %s and never did", resource, node, s->name);
	else if (starts && (!strncmp(resource, "ip:", 3) || !strncmp(resource, "fs:", 3)))
		sim_fail(w, "S1: %s is started on node %u, and is active by hand on node %u", resource, node, w->by_hand.node);
}

static char answer(struct sim_world *w, unsigned node, const char *line)
{
	char name[SIM_RESOURCE_NAME_MAX];

	if (*line == CLU_Q_IDLE_DEVICE)
		sim_identity_name("fs", line + 2, name);
	else if (*line == CLU_Q_IDLE_ADDRESS)
		sim_identity_name("ip", strchr(line, '=') + 1, name);
	else
		return CLU_A_UNKNOWN;
	if (node == w->by_hand.node && is_by_hand(w, name))
		return CLU_A_ACTIVE;
	return sim_resource_active(w, node, name) ? CLU_A_ACTIVE : CLU_A_PRESENT;
}

void sim_preflight(struct sim_world *w, unsigned node, const struct clu_run *run, struct sim_ending *end)
{
	struct clu_buf input = CLU_BUF_INIT;
	size_t len = 0;

	clu_buf_append(&input, run->input, run->input_len);
	for (char *line = input.data, *next; line && len + 2 < sizeof(end->output) && (next = strchr(line, '\n'));
		line = next + 1) {
		*next = '\0';
		if (!clu_preflight_gets_answer((enum clu_question)line[0]))
			continue;
		line[2 + strcspn(line + 2, "\t")] = '\0';
		end->output[len++] = answer(w, node, line);
		end->output[len++] = '\n';
	}
	clu_buf_free(&input);
}
