/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a service is where it is: the rule that keeps it from each other node, and its last moves with their causes. */
#include <string.h>

#include "rg_request_priv.h"

static void add_node(const struct rg *rg, const char *name, const struct clu_conf_node *node, struct clu_buf *ret)
{
	Hawser__RgWhyNode o = HAWSER__RG_WHY_NODE__INIT;
	struct clu_buf why = CLU_BUF_INIT;
	struct rg_verdict v = rg_verdict(&rg->cluster, name, node->nodeid, &why);

	o.nodeid = node->nodeid;
	o.name = (char *)node->name;
	o.runs = v.runs;
	o.fits = v.fits;
	o.why = (char *)clu_buf_text(&why);
	clu_pb_add(ret, CLU_PB_FIELD(rg_why, nodes), &o.base, NULL);
	ret->error = why.error ? why.error : ret->error;
	clu_buf_free(&why);
}

static void add_move(const struct rg *rg, const struct rg_move *m, struct clu_buf *ret)
{
	Hawser__RgMove o = HAWSER__RG_MOVE__INIT;

	o.when_us = m->when_us;
	o.from = (char *)rg_state_name(m->from);
	o.to = (char *)rg_state_name(m->to);
	o.node = (char *)(m->node || m->from_node ? rg_node_name(rg, m->node ? m->node : m->from_node) : "");
	o.why = (char *)m->why;
	clu_pb_add(ret, CLU_PB_FIELD(rg_why, moves), &o.base, NULL);
}

/* s speaks for the name. Its moves are shown only under its own name. */
static void reply(struct rg *rg, uint64_t client, const char *name, const struct rg_svc *s)
{
	Hawser__RgAnswer a = HAWSER__RG_ANSWER__INIT;
	Hawser__RgWhy w = HAWSER__RG_WHY__INIT;
	struct clu_buf parts = CLU_BUF_INIT, answer = CLU_BUF_INIT;
	struct clu_conf_node conf[RG_MAX_NODES];

	for (unsigned i = 0, n = clu_conf_nodes(rg->cluster.rm->conf, conf, RG_MAX_NODES); i < n; i++)
		add_node(rg, name, &conf[i], &parts);
	for (unsigned i = 0; !strcmp(s->name, name) && i < s->local->n_moves; i++)
		add_move(rg, &s->local->moves[i], &parts);
	rg_service_info(rg, s, name, CLU_PB_FIELD(rg_why, service), &parts);
	clu_pb_add(&answer, CLU_PB_FIELD(rg_answer, why_of), &w.base, &parts);
	rg_reply_with(rg, client, &a, &answer);
}

void rg_why(struct rg *rg, uint64_t client, const char *svc)
{
	const struct rg_svc *s = rg_svc_for_name(&rg->cluster, svc);

	if (s)
		reply(rg, client, svc, s);
	else if (rg->cluster.rm)
		rg_reply_code(rg, client, RG_ENOSERVICE, "cluster.conf has no service of this name; clustat lists them");
	else
		rg_reply_code(rg, client, RG_ENOSERVICE, "this node has not got cluster.conf from the cluster yet");
}
