/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_answer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_hash.h"

uint32_t rg_identity_hash(const char *identity)
{
	return (uint32_t)clu_fnv64(CLU_FNV64_BASIS, identity, strlen(identity));
}

struct rg_obstacle *rg_obstacle_at(const struct rg_svc *s, uint32_t nodeid, enum rg_obstacle_kind kind)
{
	for (unsigned i = 0; i < s->n_obstacles; i++)
		if (s->obstacles[i].nodeid == nodeid && s->obstacles[i].kind == kind)
			return &s->obstacles[i];
	return NULL;
}

bool rg_reads_disk_of(const struct rg_svc *s, const char *service)
{
	for (unsigned i = 0; i < s->n_obstacles; i++)
		if (s->obstacles[i].kind == RG_FILES_COVERED && !strcmp(s->obstacles[i].services, service))
			return true;
	return false;
}

bool rg_obstacle_same(const struct rg_obstacle *a, const struct rg_obstacle *b)
{
	return a == b || (a && b && rg_obstacle_weight(a) == rg_obstacle_weight(b) && a->resource == b->resource &&
				 a->outlasts_stop == b->outlasts_stop && !strcmp(a->why, b->why) &&
				 !strcmp(a->services, b->services));
}

int rg_obstacle_set(struct rg_svc *s, const struct rg_obstacle *o)
{
	struct rg_obstacle *list = s->obstacles;
	unsigned i = 0;

	while (i < s->n_obstacles && (list[i].nodeid != o->nodeid || list[i].kind != o->kind || list[i].resource != o->resource))
		i++;
	if (i == s->n_obstacles) {
		list = realloc(list, (i + 1) * sizeof(*list));
		if (!list)
			return -ENOMEM;
		s->obstacles = list;
		s->n_obstacles++;
	}
	list[i] = *o;
	return 0;
}

void rg_obstacles_drop(struct rg_svc *s, uint32_t nodeid, enum rg_obstacle_kind kind)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < s->n_obstacles; i++)
		if (s->obstacles[i].kind != kind || (nodeid && s->obstacles[i].nodeid != nodeid))
			s->obstacles[kept++] = s->obstacles[i];
	s->n_obstacles = kept;
}

uint64_t rg_obstacle_weight(const struct rg_obstacle *o)
{
	return o ? (uint64_t)o->ability << 32 | o->shortfall : 0;
}

/* Of equal ones the first kind: what a check has found says more than an earlier start. */
const struct rg_obstacle *rg_worst_obstacle(const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_obstacle *worst = NULL;

	for (enum rg_obstacle_kind kind = 0; s->n_obstacles && kind < RG_NOBSTACLES; kind++) {
		const struct rg_obstacle *o = rg_obstacle_at(s, nodeid, kind);

		if (rg_obstacle_weight(o) > rg_obstacle_weight(worst))
			worst = o;
	}
	return worst;
}

const struct rg_obstacle *rg_active_elsewhere(const struct rg_svc *s, uint32_t nodeid)
{
	for (unsigned i = 0; i < s->n_obstacles; i++) {
		const struct rg_obstacle *o = &s->obstacles[i];

		/* A disk that is mounted in the wrong place bars its own node too. */
		if (o->kind == RG_SHARED_ADDRESS ||
			(o->kind == RG_ACTIVE_THERE && (o->nodeid != nodeid || o->ability == RG_UNABLE) && o->nodeid != s->owner))
			return o;
	}
	return NULL;
}

const struct rg_obstacle *rg_first_stop_obstacle(const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_obstacle *active = rg_obstacle_at(s, nodeid, RG_ACTIVE_THERE);

	return rg_obstacle_weight(active) ? active : rg_obstacle_at(s, nodeid, RG_DATA_IN_USE);
}

const struct rg_node *rg_round_laggard(const struct rg_cluster *c, uint64_t round)
{
	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++)
		if (n->answers && n->round < round)
			return n;
	return NULL;
}
