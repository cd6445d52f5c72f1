/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node does not join the domain while fence_node runs its agents. A command to a device cannot be called back: the node
 * would take services, lose its power, and be fenced once more. This only avoids an outage; no release of a victim rests on it.
 */
#include "fenced_machine_priv.h"

#define FOR_EACH_RUN(r, d) \
	for (struct fdom_manual_run *r = (d)->local.manual.runs; r < (d)->local.manual.runs + CLU_MAX_NODES; r++)

bool fdom_manual_add(struct fdom *d, uint64_t client, uint32_t nodeid)
{
	FOR_EACH_RUN(r, d) {
		if (r->client)
			continue;
		*r = (struct fdom_manual_run){ client, nodeid };
		return true;
	}
	return false;
}

void fdom_manual_gone(struct fdom *d, uint64_t client)
{
	FOR_EACH_RUN(r, d) {
		if (r->client == client)
			*r = (struct fdom_manual_run){ 0 };
	}
}

static bool runs_here(struct fdom *d, uint32_t nodeid)
{
	FOR_EACH_RUN(r, d) {
		if (r->client && r->nodeid == nodeid)
			return true;
	}
	return false;
}

static void announce(struct fdom *d, uint32_t nodeid, bool begins)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = HAWSER__FDOM_KIND__FDOM_MANUAL;
	m.nodeid = nodeid;
	m.begins = begins;
	fdom_send(d, &m);
	d->local.manual.under_way = true;
}

/* The state is compared with the runs, so a state from the other side of a merge is corrected too. */
void fdom_manual_progress(struct fdom *d)
{
	if (!d->local.admitted || d->local.ring.view_due || d->domain.proto < FDOM_PROTO_REPORT || d->local.manual.under_way)
		return;
	FOR_EACH_RUN(r, d) {
		const struct fdom_node *n = fdom_find(d, r->nodeid);

		if (r->client && r->nodeid != d->self && (n ? !n->manual_fencer : d->domain.n_nodes < FDOM_MAX_NODES))
			announce(d, r->nodeid, true);
	}
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->manual_fencer == d->self && !runs_here(d, n->nodeid))
			announce(d, n->nodeid, false);
}

void fdom_on_manual(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = d->domain.proto >= FDOM_PROTO_REPORT ? fdom_get(d, m->nodeid) : NULL;

	if (from == d->self)
		d->local.manual.under_way = false;
	if (!n || n->manual_fencer != (m->begins ? 0 : from))
		return;
	n->manual_fencer = m->begins ? from : 0;
	d->changed = true;
	/* It has booted alone and won the merge. Nobody relies on a domain that is being founded. */
	if (!m->begins || !n->member || d->domain.complete)
		return;
	fdom_on_leave(d, n->nodeid);
	fdom_join_again(d, n->nodeid);
}

void fdom_manual_left(struct fdom *d, uint32_t fencer)
{
	for (struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->manual_fencer == fencer)
			n->manual_fencer = 0;
}
