/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "rg_rules_priv.h"

bool rg_other_may_be_complete(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	for (unsigned i = 0; i < c->n_nodes; i++) {
		uint32_t id = c->nodes[i].nodeid;

		if (id == nodeid || !rg_takes_part(&c->nodes[i]) || rg_lack_at(s, id) ||
			(s->policy && rg_domain_forbids(c->rm, s->policy, id)))
			continue;
		return true;
	}
	return false;
}

static bool lack_bars(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_lack *e = rg_lack_find(s->lacks, s->n_lacks, nodeid);

	return e && (!e->optional || s->ran_complete || rg_other_may_be_complete(c, s, nodeid));
}

bool rg_lacked_everywhere(const struct rg_cluster *c, const struct rg_svc *s)
{
	bool any = false;

	if (!s->n_lacks || s->gone || (s->state != RG_STOPPED && s->state != RG_RECOVERING))
		return false;
	for (unsigned i = 0; i < c->n_nodes; i++) {
		if (!rg_takes_part(&c->nodes[i]))
			continue;
		if (!lack_bars(c, s, c->nodes[i].nodeid))
			return false;
		any = true;
	}
	return any;
}

void rg_place_exclude(struct rg_place *q, enum rg_why_not why, const char *other)
{
	if (q->why != RG_FITS)
		return;
	q->why = why;
	q->other = other;
}

bool rg_place_avoid(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places, enum rg_why_not why,
	const char *const *other)
{
	struct rg_place judged[RG_MAX_NODES];
	bool any_left = false;

	memcpy(judged, places, c->n_nodes * sizeof(*places));
	(void)rg_place(c->rm, s->policy, judged, c->n_nodes);
	for (unsigned i = 0; i < c->n_nodes; i++)
		any_left = any_left || (judged[i].why == RG_FITS && !other[i]);
	for (unsigned i = 0; i < c->n_nodes && any_left; i++)
		if (judged[i].why == RG_FITS && other[i])
			rg_place_exclude(&places[i], why, other[i]);
	return any_left;
}

static bool is_held_by_operator(const struct rg_svc *s)
{
	return s->flags & RG_FLAG_FROZEN || s->decision.disabled.on || s->decision.frozen.on;
}

bool rg_wants_to_start(const struct rg_svc *s)
{
	return (s->state == RG_RECOVERING || (s->state == RG_STOPPED && s->armed)) && !is_held_by_operator(s);
}

bool rg_is_wanted(const struct rg_svc *s)
{
	if (!s->policy || is_held_by_operator(s) || s->state == RG_DISABLED || s->state == RG_FAILED)
		return false;
	if (s->state == RG_STOPPED)
		return s->armed && (s->policy->autostart || s->transition_us || s->req_verb);
	return s->state == RG_STARTED || s->state == RG_STARTING || (s->want != RG_W_STOPPED && s->want != RG_W_DISABLED);
}

bool rg_names(const struct rg_relation *r, const struct rg_svc *other)
{
	for (const struct rg_ref *ref = r->first; ref; ref = ref->next)
		if (!strcmp(ref->name, other->policy ? other->policy->service : other->name))
			return true;
	return false;
}

bool rg_could_run(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_node *n = rg_node_find(c, nodeid);
	enum rg_why_not why = n ? rg_node_excluded(c, s, n) : RG_NOT_MEMBER;
	struct rg_place q = { .nodeid = nodeid };

	if ((why != RG_FITS && why != RG_TRIED) || rg_domain_forbids(c->rm, s->policy, nodeid))
		return false;
	rg_keep_apart(c, s, &q, 1);
	rg_place_by_capacity(c, s, &q, 1);
	return q.why == RG_FITS && (nodeid == s->owner || !rg_obstacle_at(s, nodeid, RG_COVERS_FILES));
}

/* A service keeps its node through the pause before a restart. */
static void count_paused(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	for (unsigned i = 0; i < c->n_svcs && s->policy && c->rm->exclusive; i++) {
		const struct rg_svc *o = c->svcs[i];
		const struct rg_node *n = o->paused && o != s && rg_is_paused(c, o) ? rg_node_find(c, o->target) : NULL;

		if (!n || !o->policy || o->policy->node)
			continue;
		places[n - c->nodes].active++;
		places[n - c->nodes].has_exclusive |= o->policy->exclusive != 0;
	}
}

/* The first rule that keeps the service from the node, whatever else runs there. */
enum rg_why_not rg_node_excluded(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_node *n)
{
	if (s->policy && s->policy->node && s->policy->node != n->nodeid)
		return RG_OTHER_NODE;
	if (n->lost)
		return RG_UNFENCED;
	if (n->present && n->leaving)
		return RG_LEAVING;
	if (!n->present || !n->ready)
		return RG_NOT_MEMBER;
	if (rg_is_drained(c, n->nodeid))
		return RG_DRAINED;
	if (lack_bars(c, s, n->nodeid))
		return RG_NO_AGENT;
	if (c->required_version >= RG_REPLICATION_SINCE && rg_copy_excludes(c, s, n->nodeid))
		return RG_NOT_IN_SYNC;
	return rg_ids_has(&s->tried, n->nodeid) ? RG_TRIED : RG_FITS;
}

unsigned rg_fill_places(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	bool active = rg_state_active(s->state), exclusive = s->policy && s->policy->exclusive;

	for (unsigned i = 0; i < c->n_nodes; i++) {
		const struct rg_node *n = &c->nodes[i];
		struct rg_place *q = &places[i];

		*q = (struct rg_place){ n->nodeid, rg_node_excluded(c, s, n), .outranks = !rg_has(c, RG_F_ANSWERS) };
		q->active = n->active - (active && s->owner == n->nodeid);
		q->has_exclusive = n->exclusive > (active && exclusive && s->owner == n->nodeid);
	}
	count_paused(c, s, places);
	rg_colocate(c, s, places, c->n_nodes);
	rg_place_instances(c, s, places);
	rg_place_by_capacity(c, s, places, c->n_nodes);
	rg_place_by_holders(c, s, places);
	rg_avoid_unhealthy(c, s, places);
	rg_place_by_copies(c, s, places);
	rg_place_by_answers(c, s, places);
	rg_avoid_claims(c, s, places);
	rg_avoid_displacing(c, s, places);
	rg_keep_followers(c, s, places);
	return c->n_nodes;
}

void rg_place_why_not(const struct rg_svc *s, const struct rg_place *q, struct clu_buf *ret)
{
	if (q->why == RG_NO_AGENT)
		clu_buf_str(ret, rg_lack_at(s, q->nodeid));
	else if (q->why == RG_NOT_WITH)
		clu_buf_printf(ret, "does not run %s (with=)", q->other);
	else if (q->why == RG_NOT_APART)
		clu_buf_printf(ret, "has %s (apart=)", q->other);
	else if (q->why == RG_DISPLACES)
		clu_buf_printf(ret, "has %s, which would have to give way (%s=)", q->other, q->for_room ? "demand" : "apart");
	else if (q->why == RG_NO_ROOM)
		clu_buf_printf(ret, "has %s=%u free, and it needs %u (demand=)", q->other, q->free, q->needed);
	else if (q->why == RG_NO_FOLLOWER)
		clu_buf_printf(ret, "cannot run %s, which must run with it (with=)", q->other);
	else if (q->why == RG_NO_INSTANCE)
		clu_buf_printf(ret, "has no started instance of %s (depend=)", q->other);
	else if (q->why == RG_NOT_IN_SYNC && q->other)
		clu_buf_str(ret, q->other);
	else if (q->why == RG_WOULD_FAIL || q->why == RG_LESS_ABLE)
		clu_buf_printf(ret, "%s: %s", rg_why_not_text(q->why), q->other);
	else if (q->why == RG_HELD)
		clu_buf_printf(ret, "cannot have a resource that %s holds on another node", q->other);
	else if (q->why == RG_FORMER)
		clu_buf_printf(ret, "waits for the stop of %s, as it was defined before", q->other);
	else
		clu_buf_str(ret, rg_why_not_text(q->why));
}

uint32_t rg_choose(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why, struct clu_buf *why_not)
{
	const struct rg_policy *p = s->policy;
	struct rg_place places[RG_MAX_NODES];
	unsigned n = rg_fill_places(c, s, places);
	uint32_t node = p ? rg_place(c->rm, p, places, n) : 0;

	if (node && why && p->node)
		clu_buf_printf(why, "its instance of %s, of which %u may run", p->service, p->instances);
	else if (node && why)
		rg_place_explain(c->rm, p, places, n, node, why);
	if (why_not && p && p->node && !rg_node_find(c, p->node))
		clu_buf_printf(why_not, "%s %s", rg_cluster_node_name(c, p->node), rg_why_not_text(RG_NOT_MEMBER));
	for (unsigned i = 0; i < n && why_not; i++) {
		const bool removed = c->rm && !clu_conf_node_name(c->rm->conf, places[i].nodeid);

		if (places[i].why == RG_FITS || places[i].why == RG_OTHER_NODE || (removed && places[i].why == RG_NOT_MEMBER))
			continue;
		clu_buf_printf(why_not, "%s%s ", why_not->len ? ", " : "", rg_cluster_node_name(c, places[i].nodeid));
		if (places[i].why == RG_TRIED && places[i].nodeid == s->home)
			clu_buf_str(why_not, "is where it comes from");
		else
			rg_place_why_not(s, &places[i], why_not);
	}
	return node;
}

unsigned rg_places(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *ret)
{
	unsigned n = rg_fill_places(c, s, ret);

	if (s->policy)
		(void)rg_place(c->rm, s->policy, ret, n);
	return n;
}

enum rg_rating rg_rate(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, enum rg_why_not *why)
{
	const struct rg_node *node = rg_node_find(c, nodeid);
	struct rg_place places[RG_MAX_NODES];
	unsigned n = rg_places(c, s, places);
	uint32_t online[RG_MAX_NODES];
	unsigned n_online = 0;

	*why = RG_NOT_MEMBER;
	if (!s->policy || !node)
		return RG_ILLEGAL;
	/* A node without the instance that the service needs is no better place than this one. */
	for (unsigned i = 0; i < n; i++)
		if (rg_takes_part(&c->nodes[i]) && !rg_is_drained(c, c->nodes[i].nodeid) &&
			((places[i].why != RG_NO_INSTANCE && places[i].why != RG_NOT_IN_SYNC && places[i].why != RG_WOULD_FAIL) ||
				places[i].nodeid == nodeid))
			online[n_online++] = c->nodes[i].nodeid;
	*why = places[node - c->nodes].why;
	return rg_domain_rate(c->rm, s->policy, online, n_online, nodeid,
		s->state == RG_STARTED || s->state == RG_STARTING ? s->owner : 0);
}

/* What placement only prefers yields to a node that an operator names, and to a restart in place. */
bool rg_target_fits(const struct rg_cluster *c, const struct rg_svc *s)
{
	bool insists = (s->req_verb && s->req_asked == s->target) || s->want == RG_W_RESTART;
	enum rg_why_not fit;

	if (!s->target || rg_rate(c, s, s->target, &fit) == RG_ILLEGAL)
		return false;
	return fit == RG_FITS || (insists && rg_why_not_bar(fit) == RG_BAR_PREFERENCE);
}

uint32_t rg_next_node(const struct rg_cluster *c, const struct rg_svc *s)
{
	return rg_target_fits(c, s) ? s->target : rg_choose(c, s, NULL, NULL);
}

bool rg_drain_holds(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why_not)
{
	const struct rg_svc *user;

	if (!rg_state_active(s->state) || !rg_is_drained(c, s->owner))
		return false;
	if (!rg_instance_node(c, s) && rg_refusal(s)) {
		clu_buf_str(why_not, "its new definition was refused; correct cluster.conf");
		return true;
	}
	user = rg_instance_node(c, s) ? rg_instance_kept_by(c, s) : rg_frozen_dependent(c, s);
	if (!user && !rg_instance_node(c, s))
		return !rg_choose(c, s, NULL, why_not);
	if (user)
		clu_buf_printf(why_not, "it stops when %s has left", user->name);
	return user != NULL;
}

bool rg_start_waits(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *what)
{
	const struct rg_svc *first = rg_reserved_for(c, s, nodeid), *awaited = first ? NULL : rg_instance_awaited(c, s);
	struct rg_entry entry;
	bool barred = !first && !awaited && rg_ledger_bars(c, s, nodeid, &entry);

	if (first && what)
		clu_buf_printf(what, "%s to be placed, which has the better exclusive rank", first->name);
	if (awaited && what)
		clu_buf_printf(what, "%s to be started, whose node is its best place", awaited->name);
	if (barred && what)
		rg_entry_text(c, &entry, what);
	return first || awaited || barred || rg_apart_waits(c, s, nodeid, what) || rg_capacity_waits(c, s, nodeid, what);
}

bool rg_belongs_on(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	uint32_t own = rg_instance_node(c, s);

	return !own || own == nodeid;
}

bool rg_relation_stops(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	if (rg_is_left_alone(s))
		return rg_loses_needed(c, s, why);
	if (s->policy->depend.soft || rg_depend_met(c, s))
		return rg_colocation_stops(c, s, why) || rg_instances_stop(c, s, why);
	clu_buf_str(why, "dependency missing");
	return true;
}

bool rg_stays_back(const struct rg_cluster *c, const struct rg_svc *s, uint32_t better, struct clu_buf *why)
{
	const struct rg_policy *p = s->policy;
	const struct rg_domain *d = p ? rg_rm_domain(c->rm, p->domain) : NULL;

	if (!d || !d->nofailback || p->node)
		return false;
	clu_buf_str(why, "its failover domain says nofailback, though ");
	return rg_better_explain(c->rm, p, better, s->owner, why);
}

bool rg_should_move(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	if (!rg_domain_forbids(c->rm, s->policy, s->owner))
		return rg_apart_evicts(c, s, why) || rg_health_evicts(c, s, why) || rg_tracking_evicts(c, s, why) ||
		       rg_copy_evicts(c, s, why) || rg_capacity_evicts(c, s, why);
	clu_buf_printf(why, "its restricted failover domain %s does not have %s", s->policy->domain, rg_cluster_node_name(c, s->owner));
	return true;
}

uint32_t rg_better_node(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	struct rg_place places[RG_MAX_NODES];
	unsigned n = rg_places(c, s, places);
	uint32_t best = s->owner;

	for (unsigned i = 0; i < n; i++)
		if (places[i].why == RG_FITS && rg_domain_prefers(rg_rm_domain(c->rm, s->policy->domain), places[i].nodeid, best))
			best = places[i].nodeid;
	if (best == s->owner)
		return 0;
	if (why)
		(void)rg_better_explain(c->rm, s->policy, best, s->owner, why);
	return best;
}
