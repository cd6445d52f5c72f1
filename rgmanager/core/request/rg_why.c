/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a service is where it is: the rule that keeps it from each other node, and its last moves with their causes. */
#include <errno.h>
#include <stdlib.h>

#include "rg_request_priv.h"

static const struct rg_place *place_of(const struct rg_place *places, unsigned n, uint32_t nodeid)
{
	for (unsigned i = 0; i < n; i++)
		if (places[i].nodeid == nodeid)
			return &places[i];
	return NULL;
}

/* A node that fits: the rule that puts it before or behind the owner, else how busy it is. */
static void say_fits(struct rg *rg, const struct rg_svc *s, const struct rg_place *q, struct clu_buf *ret)
{
	const struct rg_policy *p = rg_rm_policy(rg->cluster.rm, s->name);
	struct clu_buf rule = CLU_BUF_INIT;

	clu_buf_str(ret, "could run it; ");
	if (s->owner && (rg_better_explain(rg->cluster.rm, p, s->owner, q->nodeid, &rule) ||
				rg_better_explain(rg->cluster.rm, p, q->nodeid, s->owner, &rule)))
		clu_buf_str(ret, clu_buf_text(&rule));
	else
		clu_buf_printf(ret, "%u other services run there", q->active);
	if (q->affinity)
		clu_buf_printf(ret, "; a soft with= or apart= speaks %s it", q->affinity > 0 ? "for" : "against");
	clu_buf_free(&rule);
}

static void fill_node(struct rg *rg, const struct rg_svc *s, const struct rg_place *q, Hawser__RgWhyNode *o)
{
	struct clu_buf why = CLU_BUF_INIT;

	o->runs = rg_state_active(s->state) && s->owner == o->nodeid;
	o->fits = q && q->why == RG_FITS;
	if (o->runs)
		clu_buf_printf(&why, "%s there: %s", rg_state_name(s->state), s->why);
	else if (!q)
		clu_buf_str(&why, rg_why_not_text(RG_NOT_MEMBER));
	else if ((q->why == RG_FITS || q->why == RG_TRIED) && rg_start_failure_at(s, q->nodeid))
		clu_buf_printf(&why, "its last start there failed: %s", rg_start_failure_at(s, q->nodeid));
	else if (q->why == RG_FITS)
		say_fits(rg, s, q, &why);
	else
		rg_place_why_not(s, q, &why);
	rg->error = why.error ? why.error : rg->error;
	o->why = why.data ? why.data : (char *)"";
}

/* Of a service with instances, each node's own instance speaks for the node. */
static void fill_instance(struct rg *rg, const char *service, Hawser__RgWhyNode *o)
{
	const struct rg_svc *s = rg_svc_for_node(&rg->cluster, service, o->nodeid);
	struct rg_place places[RG_MAX_NODES];
	struct clu_buf why = CLU_BUF_INIT;

	if (s && s->policy && s->state != RG_DISABLED && s->state != RG_FAILED) {
		unsigned n = rg_places(&rg->cluster, s, places);

		fill_node(rg, s, place_of(places, n, o->nodeid), o);
		return;
	}
	if (s && s->policy)
		clu_buf_printf(&why, "%s there: %s", rg_state_name(s->state), s->why);
	else
		clu_buf_str(&why, rg_why_not_text(RG_OUTSIDE));
	rg->error = why.error ? why.error : rg->error;
	o->why = why.data ? why.data : (char *)"";
}

/* A started instance stands for the whole service, else the first one. NULL: it has no instances. */
static const struct rg_svc *some_instance(const struct rg_cluster *c, const char *service)
{
	const struct rg_policy *first = NULL;
	const struct rg_svc *s = NULL;

	for (unsigned i = rg_rm_instances(c->rm, service, &first); i-- && !(s && s->state == RG_STARTED);)
		s = rg_svc_find(c, first[i].name);
	return s;
}

/* whole: s stands for all instances of its service. */
static void reply(struct rg *rg, uint64_t client, const struct rg_svc *s, bool whole)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	Hawser__RgWhy w = HAWSER__RG_WHY__INIT;
	Hawser__RgServiceInfo info;
	Hawser__RgWhyNode nodes[RG_MAX_NODES], *node_list[RG_MAX_NODES];
	Hawser__RgMove moves[RG_MAX_MOVES], *move_list[RG_MAX_MOVES];
	struct clu_conf_node conf[RG_MAX_NODES];
	struct rg_place places[RG_MAX_NODES];
	unsigned n_places = rg_places(&rg->cluster, s, places);

	w.n_nodes = clu_conf_nodes(rg->cluster.rm->conf, conf, RG_MAX_NODES);
	for (unsigned i = 0; i < w.n_nodes; i++) {
		node_list[i] = &nodes[i];
		hawser__rg_why_node__init(&nodes[i]);
		nodes[i].nodeid = conf[i].nodeid;
		nodes[i].name = (char *)conf[i].name;
		if (whole)
			fill_instance(rg, s->policy->service, &nodes[i]);
		else
			fill_node(rg, s, place_of(places, n_places, conf[i].nodeid), &nodes[i]);
	}
	w.nodes = node_list;
	for (; !whole && w.n_moves < s->local->n_moves; w.n_moves++) {
		const struct rg_move *m = &s->local->moves[w.n_moves];
		Hawser__RgMove *o = move_list[w.n_moves] = &moves[w.n_moves];

		hawser__rg_move__init(o);
		o->when_us = m->when_us;
		o->from = (char *)rg_state_name(m->from);
		o->to = (char *)rg_state_name(m->to);
		o->node = (char *)(m->node || m->from_node ? rg_node_name(rg, m->node ? m->node : m->from_node) : "");
		o->why = (char *)m->why;
	}
	w.moves = move_list;
	rg_service_info(rg, s, &info);
	if (whole)
		info.name = info.instance_of;
	w.service = &info;
	a.done = true;
	a.why_of = &w;
	clu_out_reply_pb(rg->out, client, 0, &a.base);
	rg_service_info_done(&info);
	for (unsigned i = 0; i < w.n_nodes; i++)
		if (*nodes[i].why)
			free(nodes[i].why);
}

void rg_why(struct rg *rg, uint64_t client, const char *svc)
{
	const struct rg_svc *s = rg->cluster.rm ? rg_svc_find(&rg->cluster, svc) : NULL;
	const struct rg_svc *instance = some_instance(&rg->cluster, svc);
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;

	if (instance || (s && rg_rm_policy(rg->cluster.rm, svc))) {
		reply(rg, client, instance ? instance : s, instance != NULL);
		return;
	}
	a.done = true;
	a.code = RG_ENOSERVICE;
	a.why = (char *)"cluster.conf has no service of this name; clustat lists them";
	if (!rg->cluster.rm)
		a.why = (char *)"this node has not got cluster.conf from the cluster yet";
	clu_out_reply_pb(rg->out, client, 0, &a.base);
}
