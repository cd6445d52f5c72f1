/* SPDX-License-Identifier: GPL-2.0-or-later */
/* depend=. A dependency on a service with instances is one on the instance of the dependent's own node. */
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
 * A single service that instances replace counts as one of them. Without a policy a service may have depended on any
 * removed instance. Such a service waits for nobody itself, so the waits form no circle.
 */
static bool stops_first(const struct rg_cluster *c, const struct rg_svc *o, const struct rg_svc *s, bool is_instance)
{
	const struct rg_policy *p = policy_of(c, o);

	if (!p)
		return is_instance && s->gone && !clu_instance_node(o->name) && !clu_instances_akin(o->name, s->name);
	return !p->depend_soft && (p->depend_local || (is_instance && s->gone)) && clu_instances_akin(p->depend, s->name);
}

const struct rg_svc *rg_next_to_stop_first(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at)
{
	bool is_instance = rg_instance_node(c, s);

	while ((is_instance || s->gone) && *at < c->n_svcs) {
		const struct rg_svc *o = c->svcs[(*at)++];

		if (o != s && stops_first(c, o, s, is_instance))
			return o;
	}
	return NULL;
}

const struct rg_svc *rg_failed_dependent(const struct rg_cluster *c, const struct rg_svc *s)
{
	const struct rg_svc *o;

	for (unsigned at = 0; (rg_state_active(s->state) || s->state == RG_FAILED) && (o = rg_next_to_stop_first(c, s, &at));)
		if (o->state == RG_FAILED && rg_ids_has(&o->left_at, rg_last_place(c, s)))
			return o;
	return NULL;
}
