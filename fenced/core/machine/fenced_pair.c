/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The order of the two nodes of a two_node cluster, from which fenced_decide.c makes their turns.
 *
 * Which node goes first is agreed before a split: the fitter one, and of equally fit nodes the one that two_node_winner names.
 * The right is handed over in two messages, GIVE and TAKEN. A split may hide either from one node, so the two places differ in
 * every case:
 *
 *   this node                                  place
 *   is first, and has sent no GIVE             0
 *   is second                                  1
 *   has sent GIVE, and not received TAKEN      2; the higher node id 3
 */
#include "fenced_machine_priv.h"

void fdom_pair_members(struct fdom *d, uint32_t lowest)
{
	const struct fdom_node *first = fdom_find(d, d->domain.first);
	unsigned members = 0;

	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		members += d->domain.nodes[i].member;
	if (members == 2 && first && first->member)
		return;
	d->domain.first = lowest;
	if (d->local.pair.give == FDOM_GIVE_DELIVERED)
		d->local.pair.give = FDOM_GIVE_NONE;
}

static void send_kind(struct fdom *d, Hawser__FdomKind kind, uint32_t nodeid)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = kind;
	m.nodeid = nodeid;
	m.services = d->local.services.count;
	m.left = d->local.services.left;
	m.fitness = d->local.services.fitness;
	fdom_send(d, &m);
}

void fdom_on_pair(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *sender = fdom_edit(d, from), *to = fdom_edit(d, m->nodeid);
	bool given = m->kind == HAWSER__FDOM_KIND__FDOM_GIVE && from == d->domain.first && to && to->member;

	if (sender) {
		fdom_services_set(d, sender, m->services, m->left);
		sender->local->fitness = m->fitness < CLU_UNAVAILABLE ? m->fitness : CLU_UNAVAILABLE;
	}
	if (m->kind == HAWSER__FDOM_KIND__FDOM_GIVE && from == d->self)
		d->local.pair.give = given ? FDOM_GIVE_DELIVERED : FDOM_GIVE_NONE;
	if (m->kind == HAWSER__FDOM_KIND__FDOM_TAKEN && from != d->self && d->local.pair.give == FDOM_GIVE_DELIVERED) {
		d->local.pair.give = FDOM_GIVE_NONE;
		d->changed = true;
	}
	if (!given)
		return;
	d->domain.first = to->nodeid;
	d->changed = true;
	if (d->domain.first == d->self)
		send_kind(d, HAWSER__FDOM_KIND__FDOM_TAKEN, 0);
}

static bool peer_should_lead(const struct fdom *d, const struct fdom_node *peer)
{
	if (peer->local->fitness != d->local.services.fitness)
		return peer->local->fitness < d->local.services.fitness;
	return d->local.pair.busy_wins ? peer->services > d->local.services.count : peer->services < d->local.services.count;
}

void fdom_pair_progress(struct fdom *d)
{
	const struct fdom_node *peer = d->local.pair.on && d->local.admitted ? fdom_pair_peer(d) : NULL;

	if (peer && d->domain.first == d->self && d->local.pair.give == FDOM_GIVE_NONE && peer_should_lead(d, peer)) {
		d->local.pair.give = FDOM_GIVE_SENT;
		send_kind(d, HAWSER__FDOM_KIND__FDOM_GIVE, peer->nodeid);
	}
}
