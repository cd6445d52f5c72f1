/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_cluster.h"

#include <search.h>
#include <stddef.h>
#include <string.h>

bool rg_has(const struct rg_cluster *c, enum rg_feature f)
{
	return rg_feature_since(f) && c->group_version >= rg_feature_since(f);
}

/* An operator's command ends the pause, and so does the end of the node that it waits on. */
bool rg_is_paused(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s->paused && !s->req_verb && (!s->target || rg_takes_part(rg_node_find(c, s->target)));
}

bool rg_is_to_be_fenced(const struct rg_cluster *c, uint32_t nodeid)
{
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (c->svcs[i]->fence_due && c->svcs[i]->fence_at == nodeid)
			return true;
	return false;
}

bool rg_runs_frozen_service(const struct rg_cluster *c, uint32_t nodeid)
{
	for (unsigned i = 0; i < c->n_svcs; i++)
		if (rg_is_left_alone(c->svcs[i]) && c->svcs[i]->owner == nodeid)
			return true;
	return false;
}

const char *rg_cluster_node_name(const struct rg_cluster *c, uint32_t nodeid)
{
	const char *name = nodeid && c->rm ? clu_conf_node_name(c->rm->conf, nodeid) : NULL;

	if (name && *name)
		return name;
	return nodeid ? "unknown" : "none";
}

struct rg_node *rg_node_find(const struct rg_cluster *c, uint32_t nodeid)
{
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].nodeid == nodeid)
			return (struct rg_node *)&c->nodes[i];
	return NULL;
}

bool rg_is_member(const struct rg_cluster *c, uint32_t nodeid)
{
	const struct rg_node *n = rg_node_find(c, nodeid);

	return n && n->present;
}

bool rg_has_member(const struct rg_cluster *c, uint32_t except)
{
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].present && c->nodes[i].nodeid != except)
			return true;
	return false;
}

bool rg_takes_part(const struct rg_node *n)
{
	return n && n->present && n->ready && !n->leaving && !n->lost;
}

bool rg_any_lost(const struct rg_cluster *c)
{
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (c->nodes[i].lost)
			return true;
	return false;
}

bool rg_switched_off(const struct rg_cluster *c)
{
	return c->rm && c->rm->disabled;
}

bool rg_quorum_is_confirmed(const struct rg_cluster *c)
{
	bool yes = false;

	for (unsigned i = 0; i < c->n_nodes && !yes; i++)
		yes = c->nodes[i].present && c->nodes[i].quorum == 2;
	return yes;
}

bool rg_may_start(const struct rg_cluster *c)
{
	return rg_quorum_is_confirmed(c) && !c->locked && !c->maintenance && !rg_switched_off(c) &&
	       !rg_any_lost(c);
}

bool rg_ids_has(const struct rg_ids *s, uint32_t id)
{
	for (unsigned i = 0; i < s->n; i++)
		if (s->id[i] == id)
			return true;
	return false;
}

void rg_ids_add(struct rg_ids *s, uint32_t id)
{
	if (!rg_ids_has(s, id) && s->n < RG_MAX_NODES)
		s->id[s->n++] = id;
}

struct rg_ids rg_ids_of(const uint32_t *list, size_t n)
{
	struct rg_ids ids = { 0 };

	for (size_t i = 0; i < n; i++)
		rg_ids_add(&ids, list[i]);
	return ids;
}

void rg_ids_del(struct rg_ids *s, uint32_t id)
{
	for (unsigned i = 0; i < s->n; i++)
		if (s->id[i] == id) {
			memmove(&s->id[i], &s->id[i + 1], (s->n - i - 1) * sizeof(s->id[0]));
			s->n--;
			return;
		}
}

bool rg_is_drained(const struct rg_cluster *c, uint32_t nodeid)
{
	const struct rg_node *n = rg_node_find(c, nodeid);

	return n && n->drained;
}

_Static_assert(offsetof(struct rg_svc, name) == 0, "a service is found by the address of its name");

struct rg_svc *rg_svc_find(const struct rg_cluster *c, const char *name)
{
	void *found = tfind(name, &c->by_name, rg_name_compare);

	return found ? *(struct rg_svc **)found : NULL;
}

struct rg_svc *rg_svc_find_at(const struct rg_cluster *c, const char *name, unsigned likely)
{
	return likely < c->n_svcs && !strcmp(c->svcs[likely]->name, name) ? c->svcs[likely] : rg_svc_find(c, name);
}

bool rg_svc_is_over(const struct rg_svc *s)
{
	return s->gone && !rg_state_active(s->state) && s->state != RG_FAILED;
}

struct rg_lack *rg_lack_find(struct rg_lack *list, unsigned n, uint32_t nodeid)
{
	for (unsigned i = 0; i < n; i++)
		if (list[i].nodeid == nodeid)
			return &list[i];
	return NULL;
}

const char *rg_lack_at(const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_lack *e = rg_lack_find(s->lacks, s->n_lacks, nodeid);

	return e ? e->why : NULL;
}

const char *rg_start_failure_at(const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_lack *e = rg_lack_find(s->start_failures, s->n_start_failures, nodeid);

	return e ? e->why : NULL;
}
