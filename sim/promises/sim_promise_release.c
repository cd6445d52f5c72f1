/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * S2, at what fenced tells its clients: a victim that is released without a fencing runs nothing that it ran as a victim.
 * rgmanager would hide a wrong release, since it waits for the node's own rgmanager too. dlm_fence does not.
 */
#include <stdlib.h>
#include <string.h>

#include "clu_lost.h"
#include "sim_rules.h"

static void check_release(struct sim_world *w, unsigned by, unsigned victim, uint32_t starts)
{
	const struct rules *r = w->rules;

	/* After a failed stop an operator may have declared the resource stopped. */
	for (const struct resource *s = r->res; s < r->res + r->n_res; s++)
		if (s->active & ~s->stop_tried & SIM_BIT(victim) && s->start_no[victim] && s->start_no[victim] <= starts)
			sim_fail(w, "S2: fenced of node %u releases node %u, where %s is still active", by, victim, s->name);
}

/* A fenced that has hung tells of the past. So the victim counts only from another ring, and its release only from the same. */
static void follow(struct sim_world *w, unsigned by, unsigned node, const Hawser__FencedNews *news)
{
	struct rules *r = w->rules;
	struct told_victim *told = &r->told[by][node];
	const Hawser__FencedVictim *victim = clu_lost_victim(news, w->node[node].nodeid);
	const Hawser__FencedDone *done = clu_lost_last(news, w->node[node].nodeid);
	const bool apart = w->node[by].ring != w->node[node].ring;

	if (told->origin != news->origin || (victim && victim->seq != told->seq))
		told->seq = 0;
	if (victim && !told->seq && apart)
		*told = (struct told_victim){ news->origin, victim->seq, r->starts,
			!strcmp(victim->reason, "startup") || !strcmp(victim->reason, "absent") };
	if (victim || !told->seq)
		return;
	if (!done || done->seq < told->seq)
		sim_fail(w, "S2: fenced of node %u has dropped the victim %u", by, node);
	else if (!apart && !clu_lost_is_fencing(done->how) && (!told->missing || done->stopped))
		check_release(w, by, node, told->starts);
	told->seq = 0;
}

void sim_check_news(struct sim_world *w, unsigned node, const void *data, size_t len)
{
	Hawser__FencedNews *news = hawser__fenced_news__unpack(NULL, len, data);

	if (!news)
		abort();
	for (unsigned i = 1; i <= w->n_nodes; i++)
		follow(w, node, i, news);
	hawser__fenced_news__free_unpacked(news, NULL);
}
