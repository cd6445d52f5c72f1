/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The fence race of a two_node cluster. Both sides of a split have quorum, so one node fences at once and the other waits.
 *
 * Which node goes first is agreed before the split, and follows the number of services. The right is handed over in two
 * messages, GIVE and TAKEN. A split may hide either from one node, so the two waits differ in every case:
 *
 *   this node                                  waits
 *   is first, and has sent no GIVE             not at all
 *   is second                                  the delay
 *   has sent GIVE, and not received TAKEN      twice the delay; the higher node id three times
 */
#include "clu_planted.h"
#include "fenced_priv.h"

/* The other member of a domain of two, else NULL. */
static struct fdom_node *peer_of(struct fdom *d)
{
	struct fdom_node *peer = NULL;

	for (struct fdom_node *n = d->nodes; n < d->nodes + d->n_nodes; n++) {
		if (!n->member || n->nodeid == d->self)
			continue;
		if (peer)
			return NULL;
		peer = n;
	}
	return fdom_is_member(d) ? peer : NULL;
}

/* The sums of the delay attributes in one node's methods. */
struct delays {
	uint64_t first_ms; /* up to the first method that can end a running node; in a split, kdump fails on both sides */
	uint64_t backup_ms; /* behind that method */
};

static struct delays configured_delays(const struct fdom *d, uint32_t nodeid)
{
	struct fence_plan *plan = NULL;
	struct delays delays = { 0 };
	uint64_t *sum_ms = &delays.first_ms;

	if (fence_plan_build(d->conf, fdom_name(d, nodeid), FENCE_PLAN_FENCE, d->agent_timeout_s, &plan) < 0)
		return delays;
	for (const struct fence_method *m = plan->methods; m < plan->methods + plan->n_methods; m++) {
		for (unsigned i = 0; !m->error && i < m->n_steps && !m->steps[i].restore; i++) {
			struct fence_device device;

			fence_device_read(&device, m->steps[i].xml, NULL);
			*sum_ms += fence_device_delay_ms(&device);
		}
		if (!m->error && m->cuts != FENCE_CUTS_KDUMP)
			sum_ms = &delays.backup_ms;
	}
	fence_plan_free(plan);
	return delays;
}

/* The peer needs this long to switch this node off. A device that was slower the last time gets twice that time. */
static uint64_t delay_ms(struct fdom *d)
{
	const struct fdom_node *self = fdom_find(d, d->self);
	uint64_t configured = (uint64_t)d->pair.delay_s * 1000, seen = 2 * (uint64_t)self->done.took_ms;

	if (seen > (uint64_t)d->agent_timeout_s * 1000)
		seen = (uint64_t)d->agent_timeout_s * 1000;
	if (!configured)
		return 0;
	/* If the first methods fail, the delay of a backup method must not use up the peer's lead. */
	configured += d->pair.backup_ms;
	return seen > configured ? seen : configured;
}

uint64_t fdom_pair_lost(struct fdom *d, const struct fdom_node *n)
{
	uint64_t wait_ms;

	if (!d->pair.on || peer_of(d) != n || d->pair.by_file)
		return 0;
	wait_ms = delay_ms(d);
	/* A peer of an earlier release reports no boot, and always fences at once. */
	if (n->boot && d->pair.give != FDOM_GIVE_NONE)
		wait_ms *= d->self < n->nodeid ? 2 : 3;
	else if (n->boot && (d->first == d->self || CLU_PLANTED(FENCED_PAIR_BOTH_FIRST)))
		wait_ms = 0;
	d->pair.leads = !wait_ms;
	if (!wait_ms)
		return 0;
	clu_out_note(d->out, CLU_NOTICE, "fdom.pair", fdom_name(d, n->nodeid), "", "",
		"if this is a split, that node fences first; this node waits for it", "wait_ms=%llu",
		(unsigned long long)wait_ms);
	return d->now_ms + wait_ms;
}

void fdom_pair_members(struct fdom *d, uint32_t lowest)
{
	const struct fdom_node *first = fdom_find(d, d->first);
	unsigned members = 0;

	for (unsigned i = 0; i < d->n_nodes; i++)
		members += d->nodes[i].member;
	if (members == 2 && first && first->member)
		return;
	d->first = lowest;
	if (d->pair.give == FDOM_GIVE_DELIVERED)
		d->pair.give = FDOM_GIVE_NONE;
}

static void send_kind(struct fdom *d, Hawser__FdomKind kind, uint32_t nodeid)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	m.kind = kind;
	m.nodeid = nodeid;
	m.services = d->services.count;
	m.left = d->services.left;
	fdom_send(d, &m);
}

void fdom_on_pair(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *sender = fdom_find(d, from), *to = fdom_find(d, m->nodeid);
	bool given = m->kind == HAWSER__FDOM_KIND__FDOM_GIVE && from == d->first && to && to->member;

	if (sender)
		fdom_services_set(d, sender, m->services, m->left);
	if (m->kind == HAWSER__FDOM_KIND__FDOM_GIVE && from == d->self)
		d->pair.give = given ? FDOM_GIVE_DELIVERED : FDOM_GIVE_NONE;
	if (m->kind == HAWSER__FDOM_KIND__FDOM_TAKEN && from != d->self && d->pair.give == FDOM_GIVE_DELIVERED) {
		d->pair.give = FDOM_GIVE_NONE;
		d->changed = true;
	}
	if (!given)
		return;
	d->first = to->nodeid;
	d->changed = true;
	if (d->first == d->self)
		send_kind(d, HAWSER__FDOM_KIND__FDOM_TAKEN, 0);
}

uint32_t fdom_pair_first(const struct fdom *d)
{
	const struct fdom_node *peer = d->pair.on ? peer_of((struct fdom *)d) : NULL;

	if (!peer || d->pair.by_file || !d->pair.delay_s)
		return 0;
	return peer->boot ? d->first : peer->nodeid;
}

void fdom_pair_config(struct fdom *d)
{
	struct clu_conf_node nodes[2];
	struct delays a = { 0 }, b = { 0 };

	if (d->pair.on && clu_conf_nodes(d->conf, nodes, 2) == 2) {
		a = configured_delays(d, nodes[0].nodeid);
		b = configured_delays(d, nodes[1].nodeid);
	}
	d->pair.by_file = a.first_ms != b.first_ms;
	d->pair.backup_ms = a.backup_ms > b.backup_ms ? a.backup_ms : b.backup_ms;
}

void fdom_pair_progress(struct fdom *d)
{
	const struct fdom_node *peer;

	if (!fdom_victim_count(d))
		d->pair.leads = false;
	if (!d->pair.on || !d->admitted)
		return;
	peer = peer_of(d);
	if (!peer || !peer->boot || d->first != d->self || d->pair.give != FDOM_GIVE_NONE)
		return;
	if (d->pair.busy_wins ? peer->services > d->services.count : peer->services < d->services.count) {
		d->pair.give = FDOM_GIVE_SENT;
		send_kind(d, HAWSER__FDOM_KIND__FDOM_GIVE, peer->nodeid);
	}
}
