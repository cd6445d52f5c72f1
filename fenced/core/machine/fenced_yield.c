/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One fencer at a time, also where the right to fence changes hands between nodes
 * that are alive: whoever may still run agents that the present state knows nothing
 * of says so when it runs none any more, and nobody but it is fenced before.
 */
#include "fenced_machine_priv.h"

void fdom_yield_begin(struct fdom *d, struct fdom_node *n)
{
	n->yields = true;
	n->local->yield_ms = d->now_ms + FDOM_YIELD_MS;
	if (n->nodeid == d->self)
		d->local.yield_sent = false;
	d->changed = true;
}

void fdom_yield_end(struct fdom *d, struct fdom_node *n)
{
	n->yields = false;
	d->changed = true;
}

uint64_t fdom_yield_due(const struct fdom *d, const struct fdom_node *n)
{
	if (!n->yields || n->v.state != FDOM_V_NONE || n->nodeid == d->self || !fdom_victim_count(&d->domain))
		return CLU_NEVER;
	return n->local->yield_ms > d->local.distrust_until_ms ? n->local->yield_ms : d->local.distrust_until_ms;
}

/* One that does not answer (its fenced hangs) must not hold up the fencing of others for ever: it is fenced, too. */
static void give_up(struct fdom *d, struct fdom_node *n)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	n->local->yield_ms = d->now_ms + FDOM_YIELD_MS;
	m.kind = HAWSER__FDOM_KIND__FDOM_VICTIM;
	m.nodeid = n->nodeid;
	m.silent = true;
	m.view_no = d->domain.view_no;
	m.why = (char *)"it may run fence agents that it has no right to any more, and its fenced does not answer";
	fdom_send(d, &m);
}

/* A dead member stops the ring until its loss is noticed. Nobody can answer meanwhile, so the wait begins again. */
void fdom_yield_after_loss(struct fdom *d)
{
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		d->domain.nodes[i].local->yield_ms = d->now_ms + FDOM_YIELD_MS;
}

bool fdom_yield_overtaken(const struct fdom *d, const struct fdom_node *n, const Hawser__FdomMessage *m)
{
	return m->silent && d->domain.proto >= FDOM_PROTO_REPORT && (!n->yields || m->view_no != d->domain.view_no);
}

void fdom_yield_progress(struct fdom *d, bool agents_run)
{
	const struct fdom_node *me = d->local.admitted ? fdom_find(d, d->self) : NULL;

	if (me && me->yields && !d->local.yield_sent && !agents_run) {
		Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

		m.kind = HAWSER__FDOM_KIND__FDOM_YIELD;
		fdom_send(d, &m);
		d->local.yield_sent = true;
	}
	if (!fdom_is_master(d) || !fdom_gate(d) || d->local.leave.wanted)
		return;
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		if (fdom_yield_due(d, &d->domain.nodes[i]) <= d->now_ms)
			give_up(d, &d->domain.nodes[i]);
}
