/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a service is where it is: the rule that keeps it from each other node, and its last moves with their causes. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "rg_request_priv.h"

static void fill_node(struct rg *rg, const char *name, Hawser__RgWhyNode *o)
{
	struct clu_buf why = CLU_BUF_INIT;
	struct rg_verdict v = rg_verdict(&rg->cluster, name, o->nodeid, &why);

	o->runs = v.runs;
	o->fits = v.fits;
	rg->error = why.error ? why.error : rg->error;
	o->why = why.data ? why.data : (char *)"";
}

/* s speaks for the name. Its moves are shown only under its own name. */
static void reply(struct rg *rg, uint64_t client, const char *name, const struct rg_svc *s)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	Hawser__RgWhy w = HAWSER__RG_WHY__INIT;
	Hawser__RgServiceInfo info;
	Hawser__RgWhyNode nodes[RG_MAX_NODES], *node_list[RG_MAX_NODES];
	Hawser__RgMove moves[RG_MAX_MOVES], *move_list[RG_MAX_MOVES];
	struct clu_conf_node conf[RG_MAX_NODES];

	w.n_nodes = clu_conf_nodes(rg->cluster.rm->conf, conf, RG_MAX_NODES);
	for (unsigned i = 0; i < w.n_nodes; i++) {
		node_list[i] = &nodes[i];
		hawser__rg_why_node__init(&nodes[i]);
		nodes[i].nodeid = conf[i].nodeid;
		nodes[i].name = (char *)conf[i].name;
		fill_node(rg, name, &nodes[i]);
	}
	w.nodes = node_list;
	for (; !strcmp(s->name, name) && w.n_moves < s->local->n_moves; w.n_moves++) {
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
	info.name = (char *)name;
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
	const struct rg_svc *s = rg_svc_for_name(&rg->cluster, svc);
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;

	if (s) {
		reply(rg, client, svc, s);
		return;
	}
	a.done = true;
	a.code = RG_ENOSERVICE;
	a.why = (char *)"cluster.conf has no service of this name; clustat lists them";
	if (!rg->cluster.rm)
		a.why = (char *)"this node has not got cluster.conf from the cluster yet";
	clu_out_reply_pb(rg->out, client, 0, &a.base);
}
