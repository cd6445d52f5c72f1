/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The nodes of a pair often share more networks than corosync uses. Datagrams on those tell a split from a crash:
 *
 * - A second node that serves more than its peer, and that its clients still reach, claims the first turn. The peer yields before
 *   it answers, and for longer than the answer counts. So at most one of them is first.
 * - If the devices lie in such a network, a node uses the first turn only after the peer's device has answered it, and it has
 *   listened there. The second node then needs silence. The first one needs no word that the second is fencing (fenced_decide.c).
 */
#include <string.h>

#include "fenced_exec_priv.h"

#define ALERT_MS 250u
#define FIRST_MS 1000u /* the pause after a join; it grows to FDOM_PATHS_MS */

static const struct fdom_node *peer_of(const struct fdom *d)
{
	const struct fdom_node *lost = fdom_find(d, d->local.peer.nodeid);

	if (!d->local.pair.on || !d->local.channel.open)
		return NULL;
	return lost && lost->local->v.race.kind == FDOM_RACE_SPLIT ? lost : fdom_pair_peer(d);
}

static bool read_address(ProtobufCBinaryData bytes, struct fdom_network *ret)
{
	if (bytes.len != 4 && bytes.len != 16)
		return false;
	*ret = (struct fdom_network){ .bytes = (uint8_t)bytes.len };
	memcpy(ret->address, bytes.data, bytes.len);
	return true;
}

/* The node has one method that cuts it off. All its devices can be asked, and have an address in this network. */
static bool has_devices_in(const struct fdom *d, uint32_t nodeid, const struct fdom_network *net)
{
	struct fence_plan *plan = NULL;
	unsigned inside = 0, all = 0, methods = 0;

	if (!net || fdom_plan(d, nodeid, FENCE_PLAN_FENCE, &plan) < 0)
		return false;
	for (const struct fence_method *m = plan->methods; m < plan->methods + plan->n_methods; m++) {
		methods += (m->cuts & ~FENCE_CUTS_KDUMP) != 0;
		for (const struct fence_step *s = m->steps; s < m->steps + m->n_steps; s++) {
			struct fence_device device;
			struct fdom_network host;

			if (!(s->cuts & ~FENCE_CUTS_KDUMP))
				continue;
			fence_device_read(&device, s->xml, NULL);
			all++;
			inside += !(s->traits.flags & FENCE_NO_STATUS) &&
				  fdom_address_read(fence_device_param(&device, "ipaddr"), &host) &&
				  fdom_networks_find(&d->local.pair.networks, &host) == net;
		}
	}
	fence_plan_free(plan);
	return methods == 1 && inside == all;
}

void fdom_on_paths(struct fdom *d, const struct fdom_node *from, const Hawser__FdomDatagram *m)
{
	struct fdom_pair *p = &d->local.pair;
	struct fdom_network a;

	if (from != peer_of(d))
		return;
	p->paths.n = 0;
	for (size_t i = 0; i < m->n_addresses && p->paths.n < FDOM_MAX_PATHS; i++)
		if (read_address(m->addresses[i], &a) && fdom_networks_find(&p->networks, &a))
			p->paths.to[p->paths.n++] = a;
	if (read_address(m->sent_to, &a) && has_devices_in(d, from->nodeid, fdom_networks_find(&p->networks, &a)) &&
		has_devices_in(d, d->self, fdom_networks_find(&p->networks, &a)))
		fdom_contact(from)->beside_devices_ms = d->now_ms;
	fdom_contact(from)->shares_turn = m->shares_turn;
	if (m->misses_token)
		fdom_contact(from)->alarm_ms = d->now_ms;
	if (m->fences)
		fdom_contact(from)->fences_ms = d->now_ms;
	if (!from->member)
		return;
	fdom_contact(from)->granted_ms = m->granted_ms;
	if (m->claim_ms > fdom_contact(from)->claim_ms && d->local.services.count < from->services) {
		fdom_contact(from)->claim_ms = m->claim_ms;
		p->yielded_until_ms = d->now_ms + 3 * (uint64_t)p->token_ms;
		p->paths.sent_ms = 0;
	}
}

static bool claims(const struct fdom *d, const struct fdom_node *peer)
{
	const struct fdom_channel *c = &d->local.channel;

	return c->is_overdue && d->now_ms >= c->overdue.token_at_ms + c->overdue.times.token_ms && peer->member &&
	       d->local.pair.may_claim && fdom_pair_is_fit_second(d, peer) && d->local.services.count > peer->services &&
	       fdom_uplink_has_clients(&d->local.pair.networks, d->conf);
}

static void send_on_all_paths(struct fdom *d, const struct fdom_node *peer)
{
	struct fdom_pair *p = &d->local.pair;
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;
	ProtobufCBinaryData own[FDOM_MAX_PATHS];

	m.kind = HAWSER__FDOM_DATAGRAM__KIND__PAIR;
	m.addresses = own;
	for (struct fdom_network *n = p->networks.of; n < p->networks.of + p->networks.n && m.n_addresses < FDOM_MAX_PATHS; n++)
		if (n->bytes)
			own[m.n_addresses++] = (ProtobufCBinaryData){ n->bytes, n->address };
	m.claim_ms = claims(d, peer) ? d->now_ms : 0;
	m.granted_ms = fdom_contact(peer)->claim_ms;
	m.shares_turn = fdom_pair_shares_turn(d, peer);
	m.misses_token = d->local.channel.is_overdue;
	m.fences = !peer->member && (peer->local->v.begun || peer->local->v.shot_ms);
	fdom_datagram_send(d, peer, NULL, &m);
	for (struct fdom_network *to = p->paths.to; to < p->paths.to + p->paths.n; to++) {
		m.sent_to = (ProtobufCBinaryData){ to->bytes, to->address };
		fdom_datagram_send(d, peer, to, &m);
	}
}

/* A pair's core wakes twice a second anyway. */
void fdom_paths_progress(struct fdom *d)
{
	const struct fdom_node *peer = peer_of(d);
	struct fdom_paths *p = &d->local.pair.paths;
	uint64_t pause_ms;

	if (!peer)
		return;
	pause_ms = FIRST_MS + (d->now_ms - peer->local->here_ms) / 2;
	if (pause_ms > FDOM_PATHS_MS)
		pause_ms = FDOM_PATHS_MS;
	if (d->local.channel.is_overdue || !peer->member)
		pause_ms = ALERT_MS;
	if (p->sent_ms && d->now_ms < p->sent_ms + pause_ms)
		return;
	p->sent_ms = d->now_ms;
	send_on_all_paths(d, peer);
}
