/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "lvs_yield.h"

static struct lvs_yield_node *find(struct lvs_yield *y, uint32_t id)
{
	for (unsigned i = 0; i < y->n; i++) {
		if (y->nodes[i].id == id)
			return &y->nodes[i];
	}
	return NULL;
}

void lvs_yield_heard(struct lvs_yield *y, uint32_t id, const struct pulse_fitness *f, bool serves, uint64_t now_ms)
{
	struct lvs_yield_node *n = find(y, id);

	if (!n && y->n == LVS_YIELD_NODES)
		return;
	if (!n) {
		n = &y->nodes[y->n++];
		*n = (struct lvs_yield_node){ .id = id };
	}
	n->fitness = *f;
	n->heard_ms = now_ms;
	if (serves)
		n->barred_until_ms = 0;
}

void lvs_yield_left(struct lvs_yield *y, uint32_t id)
{
	struct lvs_yield_node *n = find(y, id);

	if (n)
		*n = y->nodes[--y->n];
}

void lvs_yield_bar(struct lvs_yield *y, uint32_t id, uint64_t until_ms)
{
	struct lvs_yield_node *n = find(y, id);

	if (n)
		n->barred_until_ms = until_ms;
}

uint32_t lvs_yield_choose(struct lvs_yield *y, const struct pulse_fitness *own, uint64_t steady_ms, uint64_t now_ms)
{
	bool unable = own && own->health == PULSE_UNABLE;
	uint64_t due_ms = now_ms + (unable ? LVS_YIELD_LINK_MS : steady_ms);
	const struct lvs_yield_node *best = NULL;

	for (struct lvs_yield_node *n = y->nodes; n < y->nodes + y->n; n++) {
		if (unable && !y->was_unable)
			n->barred_until_ms = 0;
		if (!own || now_ms < n->barred_until_ms || pulse_fitness_compare(&n->fitness, own) <= 0)
			n->due_ms = 0;
		else if (!n->due_ms || due_ms < n->due_ms)
			n->due_ms = due_ms;
		/* An older message does not tell whether the same fault has hit that node. */
		if (n->due_ms && n->heard_ms >= n->due_ms && (!best || pulse_fitness_compare(&n->fitness, &best->fitness) > 0))
			best = n;
	}
	y->was_unable = unable;
	return best ? best->id : 0;
}

uint64_t lvs_yield_deadline(const struct lvs_yield *y)
{
	uint64_t first = UINT64_MAX;

	for (const struct lvs_yield_node *n = y->nodes; n < y->nodes + y->n; n++) {
		if (n->due_ms && n->due_ms < first)
			first = n->due_ms;
	}
	return first;
}
