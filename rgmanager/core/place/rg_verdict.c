/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What placement tells clients: the rule that keeps a service on a node or from it, and the rules' part of its status. */
#include <string.h>

#include "rg_rules_priv.h"

/* A node that fits: the rule that puts it before or behind the owner, else how busy it is. */
static void say_fits(const struct rg_cluster *c, const struct rg_svc *s, const struct rg_place *q, struct clu_buf *ret)
{
	const struct rg_obstacle *o = rg_obstacle_at(s, q->nodeid, RG_TRACKED);

	clu_buf_printf(ret, "could run it%s%s; ", o ? ", but " : "", o ? o->why : "");
	if (!s->owner || (!rg_better_explain(c->rm, s->policy, s->owner, q->nodeid, ret) &&
				 !rg_better_explain(c->rm, s->policy, q->nodeid, s->owner, ret)))
		clu_buf_printf(ret, "%u other services run there", q->active);
	if (q->displaced)
		clu_buf_printf(ret, "; %s would give way (%s=)", q->displaced, q->for_room ? "demand" : "apart");
	if (q->affinity)
		clu_buf_printf(ret, "; a soft with= or apart= speaks %s it", q->affinity > 0 ? "for" : "against");
}

static struct rg_verdict judge(const struct rg_cluster *c, const struct rg_svc *s, uint32_t nodeid, struct clu_buf *why)
{
	struct rg_verdict v = { .runs = rg_state_active(s->state) && s->owner == nodeid };
	struct rg_place places[RG_MAX_NODES];
	const struct rg_obstacle *own = rg_obstacle_at(s, nodeid, RG_ACTIVE_THERE);
	const struct rg_place *q = NULL;

	for (unsigned i = rg_places(c, s, places); i--;)
		q = places[i].nodeid == nodeid ? &places[i] : q;
	v.fits = q && (q->why == RG_FITS || rg_why_not_bar(q->why) == RG_BAR_PREFERENCE);
	if (v.runs)
		clu_buf_printf(why, "%s there: %s", rg_state_name(s->state), s->why);
	else if (!q)
		clu_buf_str(why, rg_why_not_text(RG_NOT_MEMBER));
	else if ((q->why == RG_FITS || q->why == RG_TRIED) && rg_start_failure_at(s, nodeid))
		clu_buf_printf(why, "its last start there failed: %s", rg_start_failure_at(s, nodeid));
	else if (q->why == RG_FITS && rg_refusal(s))
		clu_buf_str(why, "would start it by the definition that was refused");
	else if (q->why == RG_FITS && rg_active_elsewhere(s, nodeid))
		clu_buf_printf(why, "its start there waits: %s", rg_active_elsewhere(s, nodeid)->why);
	else if (q->why == RG_FITS)
		say_fits(c, s, q, why);
	else
		rg_place_why_not(s, q, why);
	if (!v.runs && own && !(q && q->other == own->why))
		clu_buf_printf(why, "; %s", own->why);
	if (q && (v.runs || q->why != RG_UNHEALTHY) && rg_is_avoided(rg_node_find(c, nodeid)))
		clu_buf_printf(why, "; the node %s", rg_why_not_text(RG_UNHEALTHY));
	return v;
}

struct rg_verdict rg_verdict(const struct rg_cluster *c, const char *name, uint32_t nodeid, struct clu_buf *why)
{
	const struct rg_svc *s = rg_svc_for_name(c, name);

	if (!strcmp(s->name, name))
		return judge(c, s, nodeid, why);
	/* Of a service with instances, each node's own instance speaks for the node. */
	s = rg_svc_for_node(c, name, nodeid);
	if (!s || !s->policy)
		clu_buf_str(why, rg_why_not_text(RG_OUTSIDE));
	else if (s->state == RG_DISABLED || s->state == RG_FAILED)
		clu_buf_printf(why, "%s there: %s", rg_state_name(s->state), s->why);
	else
		return judge(c, s, nodeid, why);
	return (struct rg_verdict){ .fits = false };
}

void rg_describe(const struct rg_cluster *c, const struct rg_svc *s, Hawser__RgServiceInfo *ret)
{
	if (!rg_pool_name(s))
		return;
	ret->instance_of = (char *)s->policy->service;
	ret->instance_node = s->policy->node;
	ret->instances = s->policy->instances;
	ret->spare = rg_is_spare(c, s);
	rg_describe_copy(c, s, ret);
}
