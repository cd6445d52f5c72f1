/* SPDX-License-Identifier: GPL-2.0-or-later */
/* S7, also while faults go on: no state waits for ever without naming what it waits for. */
#define _GNU_SOURCE 1
#include "sim_rules.h"

#include <string.h>

#include "ccsd_core_priv.h"
#include "fenced_lease.h"
#include "fenced_loan.h"
#include "fenced_status.h"
#include "rg_core.h"
#include "rg_request.h"

#define LOOK_EVERY_US (20u * 1000000u)
#define LONG_US (200u * 1000000u)	/* longer than that is a wait that must be explained */
#define HANG_US (70u * 1000000u)	/* an rgmanager that hangs so long has been noticed */
#define AGENTS_US (700u * 1000000u)	/* what a service's agents may take, each up to its deadline */

/* How long has it been as it is? `now` tells one state from the next, the daemon's life those of one process from another's. */
static uint64_t since(struct sim_world *w, struct waits *at, uint64_t now, const struct sim_daemon *d)
{
	if (at->what != now || at->life != d->life || !at->since_us)
		*at = (struct waits){ now, w->now_us, d->life };
	return w->now_us - at->since_us;
}

/*
 * The votes of a quorum disk are counted by each node for itself: where its way to the disk comes and goes, the node
 * that has to fence may be the one without quorum, and the others cannot tell.
 */
static bool is_quorum_shared(const struct sim_world *w, unsigned node)
{
	for (unsigned i = 1; (w->qdisk || w->qnetd) && i <= w->n_nodes; i++)
		if (w->node[i].ring == w->node[node].ring && w->node[i].d[SIM_FENCED].up &&
			w->node[i].d[SIM_FENCED].told_quorate != w->node[node].d[SIM_FENCED].told_quorate)
			return false;
	return true;
}

/*
 * What a victim is in; an agent that was stopped with its master's rule and is run by the next one is another one, also
 * where nobody looked in between.
 */
static uint64_t phase_of(const struct fdom_victim *v)
{
	return v->state == FDOM_V_NONE ? 0 : v->state == FDOM_V_FENCING ? v->started_us << 4 | v->state :
		v->seq << 32 | v->attempts << 4 | v->state;
}

/* With qnetd, the wait for a watchdog begins anew whenever a node of the ring counts its votes again. */
static uint64_t counts_of_ring(const struct sim_world *w, unsigned node)
{
	uint64_t sum = 0;

	for (unsigned i = 1; w->qnetd && i <= w->n_nodes; i++)
		sum += w->node[i].ring == w->node[node].ring ? w->node[i].count_no : 0;
	return sum;
}

/* S7: a victim that waits says for what, and an agent does not run for ever. */
static void s7_victims_say_why(struct sim_world *w, unsigned node, struct fdom *d)
{
	struct rules *r = w->rules;
	struct clu_out *out = NULL;

	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		const struct fdom_victim *v = &d->domain.nodes[i].v;
		unsigned victim = sim_node_index(w, d->domain.nodes[i].nodeid);
		Hawser__FencedNews *news;

		if (!is_quorum_shared(w, node))
			r->victim_waits[node][victim].since_us = w->now_us;
		/* Without quorum it waits for that; with it the time begins anew. */
		if (since(w, &r->victim_waits[node][victim], (uint64_t)fdom_gate(d) << 63 | (phase_of(v) + counts_of_ring(w, node)),
				&w->node[node].d[SIM_FENCED]) < LONG_US || v->state == FDOM_V_NONE)
			continue;
		/* A victim that holds this node's vote may serve on. No agent runs for its watchdog, and the wait is explained. */
		if (v->state == FDOM_V_FENCING &&
			!(fdom_loan_is_held_by(d, d->domain.nodes[i].nodeid) && fdom_lease_wait(d, &d->domain.nodes[i])))
			sim_fail(w, "S7: node %u is being fenced for ever, says node %u", victim, node);
		out = d->out = clu_out_new();
		fdom_news_reply(d, 1, 0, NULL);
		d->out = NULL;
		news = hawser__fenced_news__unpack(NULL, clu_out_get(out, 0)->u.reply.len, clu_out_get(out, 0)->u.reply.data);
		for (size_t k = 0; news && k < news->n_victims; k++)
			if (news->victims[k]->nodeid == d->domain.nodes[i].nodeid &&
				(!*news->victims[k]->why || strstr(news->victims[k]->why, "is about to run")))
				sim_fail(w, "S7: node %u waits to be fenced and node %u names no reason (\"%s\")", victim, node,
					news->victims[k]->why);
		if (news)
			hawser__fenced_news__free_unpacked(news, NULL);
		clu_out_free(out);
	}
}

/* S7: a service on its way gets there, and one that waits says for what. */
static void s7_services_say_why(struct sim_world *w, unsigned node, struct rg *rg)
{
	struct rules *r = w->rules;

	for (unsigned i = 0; i < rg->cluster.n_svcs && i < SIM_MAX_WAITS; i++) {
		const struct rg_svc *s = rg->cluster.svcs[i];
		uint64_t us = since(w, &r->svc_waits[node][i], s->txn << 8 | (uint64_t)s->state, &w->node[node].d[SIM_RGM]);
		struct clu_buf wait = CLU_BUF_INIT;
		struct clu_remedy remedy = { 0 };

		if (us < LONG_US || s->flags & RG_FLAG_FROZEN || s->gone)
			continue;
		if (rg_state_active(s->state) && s->state != RG_STARTED && us > AGENTS_US)
			sim_fail(w, "S7: %s is %s for ever, says node %u", s->name, rg_state_name(s->state), node);
		else if (rg_svc_waits(rg, s, &wait, &remedy) && !wait.len)
			sim_fail(w, "S7: %s is %s and node %u names no reason", s->name, rg_state_name(s->state), node);
		clu_buf_free(&wait);
		clu_buf_free(&remedy.text);
	}
}

/* S7: members that do not agree on cluster.conf say on whom they wait. */
static void s7_ccsd_says_why(struct sim_world *w, unsigned node, const struct ccsd_core *c)
{
	struct rules *r = w->rules;
	char wait[CCSD_REASON_MAX];

	if (since(w, &r->conf_waits[node], c->g.established && !c->g.prop.open ? 1 : c->g.round << 2 | 2,
			&w->node[node].d[SIM_CCSD]) < LONG_US ||
		(c->g.established && !c->g.prop.open) || !c->member)
		return;
	ccsd_waits_for(c, wait);
	if (!*wait || strstr(wait, "try again in a moment"))
		sim_fail(w, "S7: ccsd of node %u does not agree with the others and names no reason (\"%s\")", node, wait);
}

/* The member that would have to notice: the lowest one of the ring whose rgmanager goes on. */
static const struct sim_node *who_notices(const struct sim_world *w, unsigned node)
{
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		const struct sim_node *n = &w->node[i];
		const struct sim_daemon *d = &n->d[SIM_RGM];

		if (n->ring == w->node[node].ring && !n->hung && d->up && !d->hung && clu_group_is_admitted(d->group))
			return ((const struct rg *)d->core)->local_quorate && n->d[SIM_FENCED].up && !n->d[SIM_FENCED].hung ? n : NULL;
	}
	return NULL;
}

/* S7: an rgmanager that hangs is noticed by the others, and its node is to be fenced. */
static void s7_hang_is_noticed(struct sim_world *w, unsigned node)
{
	struct rules *r = w->rules;
	const struct sim_daemon *d = &w->node[node].d[SIM_RGM];
	const struct sim_node *by = d->up && d->hung ? who_notices(w, node) : NULL;
	const struct fdom *f = by ? by->d[SIM_FENCED].core : NULL;
	const struct rg_node *seen = by ? rg_node_find(&((struct rg *)by->d[SIM_RGM].core)->cluster, w->node[node].nodeid) : NULL;

	/* Whoever notices counts from when he came. */
	if (!seen || !seen->present)
		r->hang_waits[node].since_us = 0;
	else if (since(w, &r->hang_waits[node], by->d[SIM_RGM].life, d) >= HANG_US && !fdom_victim_count(&f->domain))
		sim_fail(w, "S7: rgmanager of node %u hangs, and node %u does not notice", node, by->id);
}

void sim_promises_of_waiting(struct sim_world *w)
{
	struct rules *r = w->rules;

	if (w->now_us < r->next_look_us)
		return;
	r->next_look_us = w->now_us + LOOK_EVERY_US;
	for (unsigned i = 1; i <= w->n_nodes; i++) {
		struct sim_node *n = &w->node[i];

		if (n->hung || !n->power || !n->corosync)
			continue;
		s7_hang_is_noticed(w, i);
		if (n->d[SIM_CCSD].up && !n->d[SIM_CCSD].hung)
			s7_ccsd_says_why(w, i, n->d[SIM_CCSD].core);
		if (n->d[SIM_FENCED].up && !n->d[SIM_FENCED].hung)
			s7_victims_say_why(w, i, n->d[SIM_FENCED].core);
		if (n->d[SIM_RGM].up && !n->d[SIM_RGM].hung)
			s7_services_say_why(w, i, n->d[SIM_RGM].core);
	}
}
