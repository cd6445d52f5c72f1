/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Look-ups in the state: nodes, lock spaces and clients. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_conf_name.h"
#include "dlm_state.h"

#define SUSPECT 2u /* heartbeats of ours: 5 s and more */

const char *const dlm_phase_names[DLM_NPHASES] = { "stopped", "rebuilding", "running" };

bool dlm_ids_has(const struct dlm_ids *s, uint32_t id)
{
	for (unsigned i = 0; i < s->n; i++)
		if (s->id[i] == id)
			return true;
	return false;
}

bool dlm_ids_add(struct dlm_ids *s, uint32_t id)
{
	unsigned i = s->n;

	if (dlm_ids_has(s, id) || s->n == CLU_MAX_NODES)
		return false;
	for (; i && s->id[i - 1] > id; i--)
		s->id[i] = s->id[i - 1];
	s->id[i] = id;
	s->n++;
	return true;
}

bool dlm_ids_del(struct dlm_ids *s, uint32_t id)
{
	unsigned i = 0;

	while (i < s->n && s->id[i] != id)
		i++;
	if (i == s->n)
		return false;
	for (s->n--; i < s->n; i++)
		s->id[i] = s->id[i + 1];
	return true;
}

bool dlm_ids_equal(const struct dlm_ids *a, const struct dlm_ids *b)
{
	return a->n == b->n && !memcmp(a->id, b->id, a->n * sizeof(a->id[0]));
}

struct dlm_node *dlm_node_find(struct dlm *d, uint32_t nodeid)
{
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].nodeid == nodeid)
			return &d->nodes[i];
	return NULL;
}

struct dlm_node *dlm_node_get(struct dlm *d, uint32_t nodeid)
{
	struct dlm_node *n = dlm_node_find(d, nodeid);
	unsigned i = d->n_nodes;

	if (n || !nodeid || d->n_nodes == CLU_MAX_NODES)
		return n;
	for (; i && d->nodes[i - 1].nodeid > nodeid; i--)
		d->nodes[i] = d->nodes[i - 1];
	d->nodes[i] = (struct dlm_node){ .nodeid = nodeid };
	d->n_nodes++;
	return &d->nodes[i];
}

const char *dlm_node_name(const struct dlm *d, uint32_t nodeid)
{
	return clu_conf_name_or_id(d->conf, nodeid);
}

void *dlm_alloc(struct dlm *d, size_t size)
{
	void *p = calloc(1, size);

	if (!p)
		d->error = -ENOMEM;
	return p;
}

bool dlm_is_silent(const struct dlm_node *n)
{
	return n && n->present && n->silent >= SUSPECT;
}

unsigned dlm_silent_seconds(const struct dlm_node *n)
{
	return (n->silent - 1) * (CLU_HEARTBEAT_MS / 1000);
}

struct dlm_space *dlm_space_find(struct dlm *d, const char *name)
{
	struct dlm_space *sp = d->spaces;

	while (sp && strcmp(sp->name, name) != 0)
		sp = sp->next;
	return sp;
}

struct dlm_space *dlm_space_by_id(struct dlm *d, uint32_t id)
{
	struct dlm_space *sp = d->spaces;

	while (sp && sp->id != id)
		sp = sp->next;
	return sp;
}

struct dlm_client *dlm_client_find(struct dlm *d, uint64_t id)
{
	struct dlm_client *c = d->last;

	if (c && c->id == id)
		return c;
	for (c = d->clients; c && c->id != id; c = c->next)
		;
	if (c)
		d->last = c;
	return c;
}
