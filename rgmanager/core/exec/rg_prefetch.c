/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * When fenced calls a node silent, the node that would get its services reads their agents, programs and files into memory.
 * The placement here is a guess and binds nobody: no service changes its state, and no start waits for the reading.
 */
#include <string.h>

#include "rg_exec_priv.h"

#define DEADLINE_MS 30000
#define MAX_LIST 16384

static bool is_silent(const Hawser__FencedNews *news, uint32_t nodeid)
{
	for (size_t i = 0; news && i < news->n_silent; i++)
		if (news->silent[i] == nodeid)
			return true;
	return false;
}

/* gained: for each node, how many services it was given before this one. */
static uint32_t next_owner(struct rg *rg, const struct rg_svc *s, const Hawser__FencedNews *news, unsigned *gained)
{
	struct rg_place places[RG_MAX_NODES];
	unsigned n = rg_fill_places(&rg->cluster, s, places);
	uint32_t node;

	for (unsigned i = 0; i < n; i++) {
		places[i].active += gained[i];
		if (is_silent(news, places[i].nodeid))
			places[i].why = RG_NOT_MEMBER;
	}
	node = rg_place(rg->cluster.rm, s->policy, places, n);
	for (unsigned i = 0; i < n; i++)
		gained[i] += places[i].nodeid == node;
	return node;
}

static void add(struct clu_buf *list, const char *kind, const char *what)
{
	struct clu_buf line = CLU_BUF_INIT;

	if (!what || strchr(what, '\n') || list->len + strlen(what) > MAX_LIST)
		return;
	clu_buf_printf(&line, "%s %s\n", kind, what);
	if (!strstr(clu_buf_text(list), clu_buf_text(&line)))
		clu_buf_str(list, clu_buf_text(&line));
	clu_buf_free(&line);
}

static void add_tree(struct clu_buf *list, struct rg_inst *root)
{
	for (struct rg_inst *i = root; i; i = rg_inst_walk(root, i)) {
		add(list, "file", i->meta->path);
		add(list, "file", i->meta->setup);
		add(list, "programs", i->meta->programs);
		for (unsigned k = 0; k < i->meta->n_params; k++)
			if (i->values[k].value && *i->values[k].value == '/')
				add(list, "file", i->values[k].value);
	}
}

void rg_prefetch(struct rg *rg, const Hawser__FencedNews *news)
{
	const char *argv[] = { rg->opt.prefetch, NULL }, *env[] = { rg->opt.event_path, NULL };
	struct clu_run run = { .argv = argv, .env = env, .deadline_ms = DEADLINE_MS };
	unsigned gained[RG_MAX_NODES] = { 0 };
	struct clu_buf list = CLU_BUF_INIT;

	if (!news->n_silent || !rg->opt.prefetch || rg->prefetch_child)
		return;
	for (unsigned i = 0; i < rg->cluster.n_svcs; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];

		if (s->policy && rg_state_active(s->state) && is_silent(news, s->owner) && !is_silent(rg->fence, s->owner) &&
			next_owner(rg, s, news, gained) == rg->self)
			add_tree(&list, s->local->tree);
	}
	if (list.len) {
		run.id = rg->prefetch_child = rg->next_child++;
		run.input = list.data;
		run.input_len = list.len;
		clu_out_run(rg->out, &run);
	}
	clu_buf_free(&list);
}

bool rg_prefetch_ended(struct rg *rg, const struct clu_child_end *e)
{
	if (!rg->prefetch_child || e->id != rg->prefetch_child)
		return false;
	rg->prefetch_child = 0;
	if (e->exit_code == 0)
		rg_note_node(rg, CLU_INFO, "rg.prefetch", rg->self, "", "prepared", e->tail);
	else
		clu_out_note(rg->out, CLU_NOTICE, "rg.prefetch", rg->opt.prefetch, "", "failed",
			e->start_error ? strerror(-e->start_error) : e->tail, "timed_out=%d", e->timed_out);
	return true;
}
