/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * exclusive="N" is a rank, and 1 is the best. An exclusive service that finds no empty node takes the node of an exclusive
 * service with a higher number. The displaced service waits, stopped, for the next empty node.
 */
#include <stdio.h>
#include <string.h>

#include "rg_priv.h"

static unsigned rank_of(const struct rg_svc *s)
{
	return s->policy ? s->policy->exclusive : 0;
}

/* Its stop would stop the dependant, and the node that this frees would let it start again: without end. */
static bool is_needed(const struct rg *rg, const struct rg_svc *s)
{
	for (unsigned i = 0; i < rg->rm->n_policies; i++)
		if (!strcmp(rg->rm->policies[i].depend, s->name))
			return true;
	return false;
}

static bool has_one_tenant(const struct rg_place *places, unsigned n, uint32_t nodeid)
{
	for (unsigned i = 0; i < n; i++)
		if (places[i].nodeid == nodeid)
			return places[i].why == RG_NOT_EMPTY && places[i].active == 1;
	return false;
}

struct rg_svc *rg_outranked(struct rg *rg, const struct rg_svc *s)
{
	struct rg_place places[RG_MAX_NODES];
	struct rg_svc *worst = NULL;
	unsigned n;

	if (!rank_of(s) || !rg_has(rg, RG_F_RANKS))
		return NULL;
	n = rg_places(rg, s, places);
	for (unsigned i = 0; i < rg->n_svcs; i++) {
		struct rg_svc *o = rg->svcs[i];

		if (rank_of(o) <= rank_of(s) || o->flags & RG_FLAG_FROZEN || !has_one_tenant(places, n, o->owner) ||
			is_needed(rg, o))
			continue;
		/* Its node is about to be empty: no second service has to go. */
		if (o->state == RG_STOPPING)
			return o;
		if (!worst || rank_of(o) > rank_of(worst))
			worst = o;
	}
	return worst;
}

bool rg_make_room(struct rg *rg, const struct rg_svc *s)
{
	struct rg_svc *o = rg_outranked(rg, s);
	char why[RG_WHY_MAX];

	if (o && o->state == RG_STARTED && !o->req_verb) {
		snprintf(why, sizeof(why), "%.100s needs its node, and has the better exclusive rank (%u before %u)", s->name,
			rank_of(s), rank_of(o));
		rg_svc_stop(rg, o, RG_STOPPING, RG_W_LATER, why);
	}
	return o != NULL;
}

const struct rg_svc *rg_reserved_for(struct rg *rg, const struct rg_svc *s, uint32_t nodeid)
{
	for (unsigned i = 0; rank_of(s) && rg_has(rg, RG_F_RANKS) && i < rg->n_svcs; i++) {
		const struct rg_svc *o = rg->svcs[i];
		struct clu_buf why_not = CLU_BUF_INIT;
		uint32_t wanted;

		if (!o->search_wait.n || (o->state != RG_STOPPED && o->state != RG_RECOVERING) || !rank_of(o) ||
			rank_of(o) >= rank_of(s))
			continue;
		wanted = rg_choose(rg, o, NULL, &why_not);
		clu_buf_free(&why_not);
		if (wanted == nodeid)
			return o;
	}
	return NULL;
}

unsigned rg_next_rank(const struct rg *rg, unsigned after)
{
	unsigned next = 0;

	if (!rg->rm->ranked || !rg_has(rg, RG_F_RANKS))
		return 0;
	for (unsigned i = 0; i < rg->n_svcs; i++) {
		unsigned rank = rank_of(rg->svcs[i]);

		if (rank > after && (!next || rank < next))
			next = rank;
	}
	return next;
}
