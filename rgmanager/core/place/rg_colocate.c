/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * with= points one way: a follower runs where its leaders are started. A leader prefers a node where its followers may run,
 * and runs without them if there is none.
 */
#include "rg_rules_priv.h"

static bool is_started_on(const struct rg_svc *s, uint32_t nodeid)
{
	return s && s->state == RG_STARTED && s->owner == nodeid;
}

static void keep_with(const struct rg_cluster *c, const char *leader, bool soft, struct rg_place *places, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		const struct rg_svc *other = rg_svc_for_node(c, leader, places[i].nodeid);

		if (soft)
			places[i].affinity += other && rg_may_be_active_on(other, places[i].nodeid);
		else if (!is_started_on(other, places[i].nodeid))
			rg_place_exclude(&places[i], RG_NOT_WITH, leader);
	}
}

void rg_colocate(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, unsigned n)
{
	if (!rg_is_colocated(c, s))
		return;
	for (const struct rg_ref *ref = s->policy->with.first; ref; ref = ref->next)
		keep_with(c, ref->name, s->policy->with.soft, places, n);
	rg_keep_apart(c, s, places, n);
}

bool rg_colocation_stops(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	for (const struct rg_ref *ref = rg_has_hard_with(c, s) ? s->policy->with.first : NULL; ref; ref = ref->next) {
		if (is_started_on(rg_svc_for_node(c, ref->name, s->owner), s->owner))
			continue;
		clu_buf_printf(why, "it must run with %s, which is not started on %s", ref->name, rg_cluster_node_name(c, s->owner));
		return true;
	}
	return false;
}

/* A leader that runs stays where it is, unless it is a follower itself. */
static bool leader_may_be_on(const struct rg_cluster *c, const struct rg_svc *leader, uint32_t nodeid)
{
	if (!leader || !leader->policy)
		return false;
	if ((leader->state == RG_STARTED || leader->state == RG_STARTING) && leader->owner == nodeid)
		return true;
	if ((leader->state == RG_STARTED || leader->state == RG_STARTING) && !rg_has_hard_with(c, leader))
		return false;
	return rg_is_wanted(leader) && rg_could_run(c, leader, nodeid);
}

static bool may_follow_to(const struct rg_cluster *c, const struct rg_svc *follower, const struct rg_svc *s, uint32_t nodeid)
{
	for (const struct rg_ref *ref = follower->policy->with.first; ref; ref = ref->next) {
		const struct rg_svc *leader = rg_svc_for_node(c, ref->name, nodeid);

		if (leader != s && !leader_may_be_on(c, leader, nodeid))
			return false;
	}
	return rg_could_run(c, follower, nodeid);
}

/* Followers that need different nodes are served in the order of their priorities. seen: a flag for each policy. */
static void keep_followers_of(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *leader,
	struct rg_place *places, bool *seen)
{
	for (unsigned i = 0; i < c->n_svcs && leader->policy->followed; i++) {
		const struct rg_svc *o = c->svcs[i];
		const char *barred[RG_MAX_NODES];

		if (o == s || !rg_has_hard_with(c, o) || o->policy->node || seen[o->policy - c->rm->policies] ||
			!rg_names(&o->policy->with, leader) || !rg_is_wanted(o))
			continue;
		seen[o->policy - c->rm->policies] = true;
		for (unsigned k = 0; k < c->n_nodes; k++)
			barred[k] = may_follow_to(c, o, s, places[k].nodeid) ? NULL : o->name;
		if (!rg_place_avoid(c, s, places, RG_NO_FOLLOWER, barred))
			continue;
		for (unsigned k = 0; k < c->n_nodes && o->policy->demands; k++)
			barred[k] = rg_has_room_for_all(c, s, seen, places[k].nodeid) ? NULL : o->name;
		if (o->policy->demands)
			(void)rg_place_avoid(c, s, places, RG_NO_FOLLOWER, barred);
		keep_followers_of(c, s, o, places, seen);
	}
}

void rg_keep_followers(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	if (s->policy && s->policy->followed && !s->policy->node)
		keep_followers_of(c, s, s, places, (bool[RG_MAX_SERVICES]){ false });
}

bool rg_helps_follower(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *why)
{
	const struct rg_domain *d = s->policy && s->policy->followed ? rg_rm_domain(c->rm, s->policy->domain) : NULL;
	const struct rg_node *owner = rg_node_find(c, s->owner), *n = rg_node_find(c, nodeid);
	struct rg_place places[RG_MAX_NODES];

	if (!s->policy || !s->policy->followed || (d && d->nofailback) || !owner || !n)
		return false;
	(void)rg_places(c, s, places);
	if (places[owner - c->nodes].why != RG_NO_FOLLOWER || places[n - c->nodes].why != RG_FITS)
		return false;
	clu_buf_printf(why, "%s must run with it, and can do so on %s", places[owner - c->nodes].other,
		rg_cluster_node_name(c, nodeid));
	return true;
}

bool rg_placement_remedy(const struct rg_cluster *c, const struct rg_svc *s, struct clu_remedy *ret)
{
	const struct rg_svc *first = NULL;

	for (const struct rg_ref *ref = rg_has_hard_with(c, s) ? s->policy->with.first : NULL; ref; ref = ref->next) {
		const struct rg_svc *o = rg_svc_find(c, ref->name);

		if (!o || o->state != RG_STARTED)
			continue;
		if (first && first->owner != o->owner) {
			clu_remedy_add(ret, CLU_DO_RELOCATE, o->name, rg_cluster_node_name(c, first->owner));
			return true;
		}
		first = first ? first : o;
	}
	return false;
}
