/* SPDX-License-Identifier: GPL-2.0-or-later */
/* With each cluster.conf, the agents of unknown kind print their metadata, one at a time (clu_fence_traits.h). */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "clu_fence_reason.h"
#include "fenced_exec_priv.h"

static bool is_first_use(const struct clu_node *def, const char *agent)
{
	for (const struct clu_node *n = clu_node_child(clu_node_parent(def), "fencedevice"); n != def;
		n = clu_node_next(n, "fencedevice"))
		if (clu_node_attr(n, "agent") && !strcmp(clu_node_attr(n, "agent"), agent))
			return false;
	return true;
}

static void ask_next(struct fdom *d)
{
	struct fdom_describe *s = &d->exec->describe;
	char path[PATH_MAX];

	for (; s->next && !s->child; s->next = clu_node_next(s->next, "fencedevice")) {
		const char *agent = clu_node_attr(s->next, "agent");
		const char *argv[] = { path, "-o", "metadata", NULL }, *env[] = { NULL };
		struct clu_run run = { .argv = argv, .env = env, .deadline_ms = FENCE_METADATA_MS };

		if (!agent || fence_traits_of(NULL, agent).kind != FENCE_AGENT_UNKNOWN || !is_first_use(s->next, agent) ||
			d->opt.find_agent(agent, d->settings.agent_path, path, sizeof(path)) < 0 || !d->opt.has_metadata(path))
			continue;
		run.input = FENCE_METADATA_INPUT;
		run.input_len = strlen(FENCE_METADATA_INPUT);
		s->child = run.id = d->exec->next_child++;
		snprintf(s->agent, sizeof(s->agent), "%s", agent);
		clu_out_run(d->out, &run);
	}
}

void fdom_describe_begin(struct fdom *d)
{
	d->exec->describe.next = d->opt.has_metadata ? clu_node_path(clu_conf_root(d->conf), "fencedevices/fencedevice") : NULL;
	ask_next(d);
}

bool fdom_describe_ended(struct fdom *d, const struct clu_child_end *c)
{
	if (!d->exec->describe.child || d->exec->describe.child != c->id)
		return false;
	d->exec->describe.child = 0;
	if (!fence_exited_with(c, 0) || !fence_catalog_learn(&d->exec->catalog, d->exec->describe.agent, c->tail))
		clu_out_note(d->out, CLU_WARNING, "fdom.metadata", d->exec->describe.agent, "", "",
			"the agent's metadata were not read: its devices run as cluster.conf has them; see fence_tool plan", NULL);
	ask_next(d);
	return true;
}

bool fdom_describe_awaited(const struct fdom *d, const struct fence_plan *p)
{
	for (unsigned i = 0; d->exec->describe.child && i < p->n_methods; i++)
		if (p->methods[i].cuts & FENCE_CUTS_UNKNOWN)
			return true;
	return false;
}
