/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Placement by the nodes' answers. A service that runs is not stopped for a node where it is expected to fail. One that is down
 * has nothing to lose, and an answer may be wrong: it tries such a node last.
 */
#include <string.h>

#include "rg_rules_priv.h"

static enum rg_ability tracked_ability(const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_obstacle *o = rg_obstacle_at(s, nodeid, RG_TRACKED);

	return o ? o->ability : RG_ABLE;
}

static const struct rg_obstacle *own_move_obstacle(const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_obstacle *o = rg_active_elsewhere(s, nodeid);
	enum rg_ability own = tracked_ability(s, s->owner);

	/* A router without its link counts as down. */
	for (enum rg_obstacle_kind kind = RG_DATA_IN_USE; !o && kind < RG_NOBSTACLES; kind++) {
		bool yields = kind == RG_CANNOT_START || kind == RG_FILES_COVERED || kind == RG_TIED;

		if (kind == RG_TRACKED ? tracked_ability(s, nodeid) > own : !yields || own != RG_UNABLE)
			o = rg_obstacle_at(s, kind == RG_TIED ? s->owner : nodeid, kind);
	}
	return o;
}

/* A move also stops the services that must run with s. They do not keep it on a node that is unfit. */
const struct rg_obstacle *rg_move_obstacle(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	const struct rg_obstacle *own = own_move_obstacle(s, nodeid), *o = own && own->kind != RG_START_HAS_FAILED ? own : NULL;
	bool leads = s->policy && s->policy->followed && tracked_ability(s, s->owner) != RG_UNABLE &&
		     !rg_is_avoided(rg_node_find(c, s->owner));

	for (struct rg_svc *const *f = c->svcs; leads && !o && f < c->svcs + c->n_svcs; f++) {
		struct clu_buf leaders = CLU_BUF_INIT;

		if (*f == s || !(*f)->n_obstacles || !s->owner || (*f)->owner != s->owner ||
			!rg_is_wanted(*f) || !rg_has_hard_with(c, *f))
			continue;
		rg_put_leaders(c->rm, (*f)->policy, &leaders);
		o = clu_preflight_share_name(clu_buf_text(&leaders), s->name) ? own_move_obstacle(*f, nodeid) : NULL;
		clu_buf_free(&leaders);
	}
	return o ?: own;
}

/* No agent refuses a mount over files that are only read, so no start tries it. A disk may return to where it just was. */
static const struct rg_obstacle *bar_at(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid)
{
	bool is_forced = s->req_verb && s->req_force && (!s->req_asked || s->req_asked == nodeid);
	bool returns = nodeid == s->home || (s->want == RG_W_RESTART && nodeid == s->target);

	if (s->state == RG_STARTED)
		return nodeid != s->owner ? rg_move_obstacle(c, s, nodeid) : NULL;
	return rg_wants_to_start(s) && !is_forced && !returns ? rg_obstacle_at(s, nodeid, RG_COVERS_FILES) : NULL;
}

/* The owner needs no start. A failover goes where it does not have to wait for an operator. */
static uint64_t weight_of(const struct rg_svc *s, uint32_t nodeid, const char **why)
{
	const struct rg_obstacle *active = s->state == RG_RECOVERING ? rg_active_elsewhere(s, nodeid) : NULL, *o = active;

	if (!o)
		o = nodeid == s->owner ? rg_obstacle_at(s, nodeid, RG_TRACKED) : rg_worst_obstacle(s, nodeid);
	*why = o ? o->why : NULL;
	return active ? UINT64_MAX : rg_obstacle_weight(o);
}

void rg_place_by_answers(const struct rg_cluster *c, const struct rg_svc *s, struct rg_place *places)
{
	struct rg_place judged[RG_MAX_NODES];
	uint64_t least = UINT64_MAX;
	const char *why;

	if (!s->policy || !(s->n_obstacles || s->policy->followed))
		return;
	memcpy(judged, places, c->n_nodes * sizeof(*places));
	(void)rg_place(c->rm, s->policy, judged, c->n_nodes);
	for (unsigned i = 0; i < c->n_nodes; i++) {
		uint32_t id = places[i].nodeid;
		const struct rg_obstacle *o = bar_at(c, s, id);
		uint64_t weight = weight_of(s, id, &why);

		if (judged[i].why == RG_FITS && o)
			rg_place_exclude(&places[i], RG_WOULD_FAIL, o->why);
		else if (judged[i].why == RG_FITS && weight < least)
			least = weight;
	}
	for (unsigned i = 0; i < c->n_nodes; i++)
		if (judged[i].why == RG_FITS && weight_of(s, places[i].nodeid, &why) > least)
			rg_place_exclude(&places[i], RG_LESS_ABLE, why);
}

bool rg_tracking_evicts(const struct rg_cluster *c, const struct rg_svc *s, struct clu_buf *why)
{
	const struct rg_obstacle *own = rg_obstacle_at(s, s->owner, RG_TRACKED);
	uint32_t best = own ? rg_choose(c, s, NULL, NULL) : 0;

	if (!best || rg_obstacle_weight(rg_worst_obstacle(s, best)) >= rg_obstacle_weight(own))
		return false;
	/* Without preflight checks a failed start leaves no obstacle, and the service would go back and forth. */
	if (!rg_node_find(c, best)->answers && rg_start_failure_at(s, best))
		return false;
	clu_buf_printf(why, "on %s, %s", rg_cluster_node_name(c, s->owner), own->why);
	return true;
}

uint32_t rg_only_failing_node(const struct rg_cluster *c, const struct rg_svc *s)
{
	struct rg_place places[RG_MAX_NODES];
	uint32_t found = 0;

	for (unsigned i = rg_places(c, s, places); i--;) {
		const struct rg_place *q = &places[i];

		if (q->nodeid != s->owner && (q->why == RG_FITS || rg_why_not_bar(q->why) == RG_BAR_PREFERENCE))
			return 0;
		if (q->why == RG_WOULD_FAIL)
			found = q->nodeid;
	}
	return found;
}
