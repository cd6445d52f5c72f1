/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A service with instances= has two forms. It is a single service until rg_version_due() expands it, and one service for
 * each node from then on. An update that adds or removes the attribute changes the form too.
 */
#include "clu_instances.h"
#include "rg_rules_priv.h"

bool rg_has_instances(const struct rg_cluster *c)
{
	return c->required_version >= RG_INSTANCES_SINCE;
}

uint32_t rg_instance_node(const struct rg_cluster *c, const struct rg_svc *s)
{
	if (s->policy)
		return s->policy->node;
	return rg_has_instances(c) ? clu_instance_node(s->name) : 0;
}

uint32_t rg_last_place(const struct rg_cluster *c, const struct rg_svc *s)
{
	uint32_t own = rg_instance_node(c, s);

	return own ? own : s->last_owner;
}

/* Before the expansion: a service with instances= that s depends on, and that is not started on `except`; NULL: none. */
static const struct rg_svc *needed_single(const struct rg_cluster *c, const struct rg_svc *s, uint32_t except)
{
	if (rg_has_instances(c) || !c->rm->instanced || !s->policy)
		return NULL;
	for (const struct rg_ref *ref = s->policy->depend.first; ref; ref = ref->next) {
		const struct rg_policy *p = rg_rm_related(c->rm, ref->name);
		const struct rg_svc *needed = p && p->instances ? rg_svc_find(c, p->name) : NULL;

		if (needed && (needed->state != RG_STARTED || needed->owner != except))
			return needed;
	}
	return NULL;
}

/* The expansion stops a service that runs as a single one, so it waits while that one or a dependent is frozen. */
static bool may_expand(const struct rg_cluster *c)
{
	if (!c->rm->instanced)
		return false;
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *s = c->svcs[i];

		if (s->flags & RG_FLAG_FROZEN && rg_state_active(s->state) && s->policy &&
			(s->policy->instances || (!s->policy->depend.soft && needed_single(c, s, 0))))
			return false;
	}
	return true;
}

static bool any_instance_is_left(const struct rg_cluster *c)
{
	for (unsigned i = 0; i < c->n_svcs && !c->rm->instanced; i++)
		if (c->svcs[i]->gone && !rg_svc_is_over(c->svcs[i]) && rg_instance_node(c, c->svcs[i]))
			return true;
	return c->rm->instanced;
}

/* An older member runs such a service as a single one. */
static bool may_expand_local(const struct rg_cluster *c)
{
	for (unsigned i = 0; i < c->n_svcs; i++) {
		const struct rg_svc *s = c->svcs[i];

		if (s->policy && s->policy->local_instances && (rg_is_left_alone(s) || rg_frozen_dependent(c, s)))
			return false;
	}
	return rg_has(c, RG_F_LOCAL_INSTANCES) && (rg_has_instances(c) || !c->rm->instanced || may_expand(c));
}

uint32_t rg_version_due(const struct rg_cluster *c, const char **ret_rule)
{
	*ret_rule = "instances";
	if (c->rm->local_instances && (c->required_version >= RG_LOCAL_INSTANCES_SINCE || may_expand_local(c)))
		return RG_LOCAL_INSTANCES_SINCE;
	*ret_rule = "replication";
	if (c->rm->replicated && (rg_has_instances(c) || !c->rm->instanced || may_expand(c)))
		return RG_REPLICATION_SINCE;
	*ret_rule = "instances";
	return (rg_has_instances(c) ? any_instance_is_left(c) : may_expand(c)) ? RG_INSTANCES_SINCE : 0;
}

bool rg_form_waits(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *what)
{
	if (!s->policy || !s->policy->instances || rg_has_instances(c) || rg_is_drained(c, s->owner))
		return false;
	clu_buf_str(what, "all services with instances= and their dependents to be unfrozen, and runs as a single service until then");
	return true;
}

/* The dependent would write to an empty mount point. */
bool rg_start_is_unsafe(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *why)
{
	const struct rg_svc *needed = needed_single(c, s, nodeid);

	if (s->policy && s->policy->mode && !s->policy->role) {
		clu_buf_str(why, "its replication= cannot be used; ccs_config_validate says why");
		return true;
	}
	if (!needed)
		return false;
	clu_buf_printf(why, "it needs %s on its own node, which ", needed->name);
	if (needed->state == RG_STARTED)
		clu_buf_printf(why, "so far runs only on %.60s", rg_cluster_node_name(c, needed->owner));
	else
		clu_buf_printf(why, "is %s", rg_state_name(needed->state));
	return true;
}

/* The service in its other form, which is just being removed, and the other instances. */
struct rg_svc *rg_next_forerunner(const struct rg_cluster *c, const struct rg_svc *s, unsigned *at)
{
	while (rg_has_instances(c) && *at < c->n_svcs) {
		struct rg_svc *o = c->svcs[(*at)++];

		if (o != s && !o->gone && (!o->policy || (o->policy->node && s->policy->node)) &&
			clu_instances_akin(o->name, s->name))
			return o;
	}
	return NULL;
}

bool rg_replaces(const struct rg_svc *s, const struct rg_svc *removed)
{
	return !s->gone && clu_instances_akin(removed->name, s->name);
}
