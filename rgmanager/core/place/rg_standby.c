/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Would another node run a service if the node where it has failed to stop were fenced? */
#include "rg_rules_priv.h"

static bool has_room(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	for (unsigned i = 0; i < c->n_svcs && c->rm->exclusive && !s->policy->node; i++) {
		const struct rg_svc *o = c->svcs[i];

		if (rg_state_active(o->state) && o->owner == nodeid && o->policy && !o->policy->node &&
			(o->policy->exclusive || s->policy->exclusive))
			return false;
	}
	return true;
}

static bool will_run(const struct rg_svc *s)
{
	return s && s->policy && (s->state == RG_STARTED || s->fence_at || rg_is_wanted(s));
}

static bool has_its_needs(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	for (const struct rg_ref *ref = s->policy->depend.first; ref; ref = ref->next)
		if (strchr(ref->name, ':') && !will_run(rg_svc_for_node(c, ref->name, nodeid)))
			return false;
	for (const struct rg_ref *ref = rg_has_hard_with(c, s) ? s->policy->with.first : NULL; ref; ref = ref->next) {
		const struct rg_svc *leader = rg_svc_for_node(c, ref->name, nodeid);

		if (!will_run(leader) || !rg_could_run(c, leader, nodeid))
			return false;
	}
	return true;
}

/*
 * A spare takes over from an instance that has failed. One that a rule has stopped leaves no gap. After a failed check,
 * an instance that runs shows that the fault is the node's.
 */
static bool is_standby(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_svc *heir = rg_svc_for_node(c, s->policy->service, nodeid);

	if (s->state == RG_RECOVERABLE && heir && heir != s && heir->state == RG_STARTED)
		return true;
	if (!heir || !heir->policy || (heir != s && (s->want == RG_W_LATER || !rg_wants_to_start(heir))))
		return false;
	if (rg_ids_has(&heir->tried, nodeid) && rg_start_failure_at(heir, nodeid))
		return false;
	return rg_could_run(c, heir, nodeid) && has_room(c, heir, nodeid) && has_its_needs(c, heir, nodeid);
}

/* Puts the nodes that stay without that one into others. */
static bool find_standby(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct rg_ids *others)
{
	bool any = false;

	for (const struct rg_node *n = c->nodes; n < c->nodes + c->n_nodes; n++) {
		if (n->nodeid == nodeid || !n->present || n->leaving || n->lost || rg_is_to_be_fenced(c, n->nodeid))
			continue;
		rg_ids_add(others, n->nodeid);
		any = any || is_standby(c, s, n->nodeid);
	}
	return any;
}

bool rg_has_standby(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	return find_standby(c, s, nodeid, &(struct rg_ids){ 0 });
}

const char *rg_why_no_standby(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	struct rg_ids others = { 0 };

	if (!find_standby(c, s, nodeid, &others))
		return "no other node could take over";
	return rg_rm_has_quorum(c->rm, others.id, others.n) ? NULL : "the other nodes would lose quorum";
}
