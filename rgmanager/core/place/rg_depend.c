/* SPDX-License-Identifier: GPL-2.0-or-later */
/* depend=, and the order of stops. A dependency on a service with instances is on the instance of the dependent's node. */
#include <string.h>

#include "clu_instances.h"
#include "rg_rules_priv.h"

bool rg_depend_met(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_policy *p = s->policy;
	const struct rg_svc *d = p && *p->depend ? rg_svc_find(c, p->depend) : NULL;

	return !p || !*p->depend || p->depend_local || !strchr(p->depend, ':') || (d && d->state == RG_STARTED);
}

enum rg_gain rg_gain_from_start(const struct rg_svc *s, const struct rg_svc *started)
{
	const struct rg_policy *p = s->policy;

	if (!p || !p->related || strcmp(p->depend, started->policy ? started->policy->service : started->name) != 0)
		return RG_GAINS_NOTHING;
	if (!p->depend_local)
		return RG_GAINS_START;
	return !p->node || p->node == started->owner ? RG_GAINS_NODE : RG_GAINS_NOTHING;
}

static bool depends_on(const struct rg_svc *o, const struct rg_svc *instance)
{
	return o->policy && o->policy->depend_local && !o->policy->depend_soft &&
	       !strcmp(o->policy->depend, instance->policy->service);
}

const struct rg_svc *rg_next_user(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at)
{
	while (*at < c->n_svcs) {
		const struct rg_svc *o = c->svcs[(*at)++];

		if (rg_state_active(o->state) && o->owner == s->policy->node && depends_on(o, s))
			return o;
	}
	return NULL;
}

const struct rg_svc *rg_needed_on(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_policy *p = s->policy;

	return p && p->related && p->depend_local && !p->depend_soft ? rg_svc_for_node(c, p->depend, nodeid) : NULL;
}

const struct rg_svc *rg_frozen_dependent(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_svc *o, *found = NULL;

	if (s->state != RG_STARTED || !s->policy || !s->policy->node)
		return NULL;
	for (unsigned at = 0; !found && (o = rg_next_user(c, s, &at));)
		found = rg_is_left_alone(o) ? o : rg_frozen_dependent(c, o);
	return found;
}

bool rg_loses_instance(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	const struct rg_node *owner = rg_has_instances(c) && !s->policy->depend_soft ? rg_node_find(c, s->owner) : NULL;

	for (unsigned i = 0; owner && owner->present && *s->policy->depend && i < c->n_svcs; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (o->owner == s->owner && (o->state == RG_STOPPING || o->state == RG_RECOVERABLE) &&
			(s->policy->depend_local || rg_instance_node(c, o)) && clu_instances_akin(o->name, s->policy->depend)) {
			clu_buf_printf(why, "it cannot run without %s, which is being stopped", o->name);
			return true;
		}
	}
	return false;
}

/* A removed service counts with the policy of its other form, or of another instance. NULL: cluster.conf has neither. */
static const struct rg_policy *policy_of(const struct rg_cluster *c, const struct rg_svc *s)
{
	for (unsigned i = 0; !s->policy && c->rm && i < c->rm->n_policies; i++)
		if (clu_instances_akin(c->rm->policies[i].name, s->name))
			return &c->rm->policies[i];
	return s->policy;
}

/*
 * COMPAT: the order before RG_F_STOP_ORDER, which binds instances only.
 * A single service that instances replace counts as one of them. Without a policy a service may have depended on any
 * removed instance. Such a service waits for nobody itself, so the waits form no circle.
 */
static bool stops_before_instance(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s, bool is_instance)
{
	const struct rg_policy *p = policy_of(c, o);

	if (!p)
		return is_instance && s->gone && !clu_instance_node(o->name) && !clu_instances_akin(o->name, s->name);
	return !p->depend_soft && (p->depend_local || (is_instance && s->gone)) && clu_instances_akin(p->depend, s->name);
}

const char *rg_need(const struct rg_svc *s, enum rg_need need)
{
	const struct rg_policy *p = s->policy;

	if (!p || !p->related)
		return "";
	if (need == RG_NEED_WITH)
		return p->with.soft ? "" : p->with.other;
	return !p->depend_soft && strchr(p->depend, ':') ? p->depend : "";
}

/* What it needs now, then what it needed before. "": nothing, or the same again. */
static const char *nth_need(const struct rg_svc *s, unsigned n)
{
	const char *all[] = { rg_need(s, RG_NEED_DEPEND), rg_need(s, RG_NEED_WITH), s->needed[RG_NEED_DEPEND],
		s->needed[RG_NEED_WITH] };

	for (unsigned k = 0; k < n && *all[n]; k++)
		if (!strcmp(all[k], all[n]))
			return "";
	return all[n];
}

static bool needs(const struct rg_svc *s, const struct rg_svc *other)
{
	for (unsigned n = 0; n < 2 * RG_NNEEDS; n++)
		if (*nth_need(s, n) && clu_instances_akin(nth_need(s, n), other->name))
			return true;
	return false;
}

/* Also through others. A search that does not end has met a loop, and counts as a yes. */
static bool needs_at_all(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_svc *other, unsigned *steps)
{
	if (needs(s, other) || ++*steps > RG_MAX_SERVICES)
		return true;
	for (unsigned n = 0; n < 2 * RG_NNEEDS; n++) {
		const char *name = nth_need(s, n);
		const struct rg_svc *next = *name ? rg_svc_find(c, name) : NULL, *now = *name ? rg_svc_for_name(c, name) : NULL;

		if (next && rg_svc_is_over(next))
			next = NULL;
		if ((next && needs_at_all(c, next, other, steps)) || (now && now != next && needs_at_all(c, now, other, steps)))
			return true;
	}
	return false;
}

/* In a loop the stops would wait for each other, so only dependencies on instances count there. Those form no loop. */
static bool stops_first(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s)
{
	bool has_needs = (o->policy && o->policy->related) || *o->needed[RG_NEED_DEPEND] || *o->needed[RG_NEED_WITH];
	unsigned steps = 0;

	if (!has_needs || !needs(o, s))
		return false;
	return (s->policy && depends_on(o, s)) || !needs_at_all(c, s, o, &steps);
}

const struct rg_svc *rg_next_to_stop_first(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at)
{
	bool is_instance = rg_instance_node(c, s), ordered = rg_has(c, RG_F_STOP_ORDER);

	while ((ordered || is_instance || s->gone) && *at < c->n_svcs) {
		const struct rg_svc *o = c->svcs[(*at)++];

		if (o != s && (ordered ? stops_first(c, o, s) : stops_before_instance(c, o, s, is_instance)))
			return o;
	}
	return NULL;
}

/* One that is starting is stopped when that has ended, unless it waits for a claim. */
bool rg_stops_first_elsewhere(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s)
{
	const struct rg_node *n = rg_node_find(c, o->owner);

	return rg_has(c, RG_F_STOP_ORDER) && !rg_instance_node(c, s) && o->owner != s->owner && n && n->present && n->ready &&
	       rg_state_active(o->state) && o->state != RG_STARTED &&
	       !(o->state == RG_STARTING && rg_claim_against(c, o, o->owner));
}

const struct rg_svc *rg_failed_dependent(const struct rg_cluster *c, const struct rg_svc *s)
{
	uint32_t nodeid = s->owner && rg_has(c, RG_F_STOP_ORDER) ? s->owner : rg_last_place(c, s);
	const struct rg_svc *o;

	for (unsigned at = 0; (rg_state_active(s->state) || s->state == RG_FAILED) && (o = rg_next_to_stop_first(c, s, &at));)
		if (o->state == RG_FAILED && rg_ids_has(&o->left_at, nodeid))
			return o;
	return NULL;
}
