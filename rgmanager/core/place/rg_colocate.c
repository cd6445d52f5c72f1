/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Services that stay together or apart. with= points one way: the service follows the other one, which is placed without
 * regard to it. apart= binds both services, whichever of them has the attribute.
 */
#include <string.h>

#include "rg_rules_priv.h"

static bool applies(const struct rg_cluster *c, const struct rg_svc *s)
{
	return s->policy && c->rm->colocated && rg_has(c, RG_F_COLOCATION);
}

static bool is_started_on(const struct rg_svc *s, uint32_t nodeid)
{
	return s && s->state == RG_STARTED && s->owner == nodeid;
}

static bool avoids(const struct rg_svc *s, const struct rg_svc *other)
{
	return s != other && s->policy && !strcmp(s->policy->apart.other, other->policy ? other->policy->service : other->name);
}

static void keep_apart(const struct rg_svc *other, bool soft, struct rg_place *places, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		if (!rg_may_be_active_on(other, places[i].nodeid))
			continue;
		if (soft)
			places[i].affinity--;
		else
			rg_place_exclude(&places[i], RG_NOT_APART, other->name);
	}
}

static void keep_with(const struct rg_cluster *c, const struct rg_relation *with, struct rg_place *places, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		const struct rg_svc *other = rg_svc_for_node(c, with->other, places[i].nodeid);

		if (with->soft)
			places[i].affinity += other && rg_may_be_active_on(other, places[i].nodeid);
		else if (!is_started_on(other, places[i].nodeid))
			rg_place_exclude(&places[i], RG_NOT_WITH, with->other);
	}
}

void rg_colocate(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n)
{
	if (!applies(c, s))
		return;
	if (*s->policy->with.other)
		keep_with(c, &s->policy->with, places, n);
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *other = c->svcs[i];

		if (avoids(s, other))
			keep_apart(other, s->policy->apart.soft, places, n);
		if (avoids(other, s))
			keep_apart(other, other->policy->apart.soft, places, n);
	}
}

bool rg_has_hard_with(const struct rg_cluster *c, const struct rg_svc *s)
{
	return applies(c, s) && *s->policy->with.other && !s->policy->with.soft;
}

bool rg_colocation_stops(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	if (!rg_has_hard_with(c, s) || is_started_on(rg_svc_for_node(c, s->policy->with.other, s->owner), s->owner))
		return false;
	clu_buf_printf(why, "it must run with %s, which is not started on %s", s->policy->with.other,
		rg_cluster_node_name(c, s->owner));
	return true;
}

bool rg_colocation_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	bool is_rule = applies(c, s) && !s->policy->apart.soft;
	const struct rg_svc *other = is_rule ? rg_svc_for_node(c, s->policy->apart.other, s->owner) : NULL;

	if (other == s || !is_started_on(other, s->owner))
		return false;
	clu_buf_printf(why, "it must stay apart from %s, which runs on %s too", other->name, rg_cluster_node_name(c, s->owner));
	return true;
}
