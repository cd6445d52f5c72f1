/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The facts about a victim that fdom_decide() needs, by this node's clock and knowledge. */
#include "fenced_datagram.h"

void fdom_delay_begin(struct fdom *d, const struct fdom_node *n, bool join)
{
	n->local->v.delay = (struct fdom_delay){ join ? FDOM_DELAY_JOIN : FDOM_DELAY_FAIL, d->now_ms };
}

bool fdom_delay_runs(const struct fdom *d, const struct fdom_node *n)
{
	return fdom_delay_end(&d->settings.timing, n->local->v.delay) > d->now_ms;
}

void fdom_delay_restart(struct fdom *d)
{
	const struct fdom_timing *t = &d->settings.timing;

	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		const struct fdom_node *n = &d->domain.nodes[i];

		if (n->v.state == FDOM_V_WAITING && fdom_delay_runs(d, n) && fdom_delay_end(t, n->local->v.delay) != CLU_NEVER)
			fdom_delay_begin(d, n, n->local->v.delay.kind == FDOM_DELAY_JOIN || t->post_join_s > t->post_fail_s);
	}
}

void fdom_peer_forget(struct fdom *d, uint32_t nodeid)
{
	d->local.peer = (struct fdom_peer){ .nodeid = nodeid, .signs.since_ms = d->now_ms, .forgotten = true };
}

bool fdom_pair_shares_turn(const struct fdom *d, const struct fdom_node *peer)
{
	return d->settings.early_ring && d->local.pair.token_ms >= FDOM_EARLY_TOKEN_MS && fdom_contact(peer)->beside_devices_ms;
}

static bool device_has_answered(const struct fdom *d, const struct fdom_node *n)
{
	return fdom_contact(n)->on_ms > d->local.channel.overdue.token_at_ms;
}

/*
 * The peer needs the network of the fence devices to fence this node, and sends there while it misses the token or has a victim.
 * That path was sound before the loss, and the peer's device has answered through it while the token was away.
 */
static bool is_deserted(const struct fdom *d, const struct fdom_node *n)
{
	const struct fdom_contact *c = fdom_contact(n);
	const struct fdom_overdue *o = &d->local.channel.overdue;

	return d->local.channel.open && c->beside_devices_ms && d->now_ms < c->beside_devices_ms + 2 * FDOM_PATHS_MS &&
	       c->shares_turn && device_has_answered(d, n) && c->alarm_ms < o->token_at_ms &&
	       c->heard_ms < o->token_at_ms + o->times.token_ms / 2 && !n->present;
}

struct fdom_verdict fdom_verdict(const struct fdom *d, const struct fdom_node *n, enum fdom_stage stage)
{
	struct fdom_facts f = {
		.now_ms = d->now_ms,
		.wall_ms = d->wall_us / 1000,
		.timing = d->settings.timing,
		.master = d->domain.master,
		.quorum = fdom_gate(d),
		.configured = d->conf != NULL,
		.other_fencer = fdom_yielding(&d->domain, n) != 0,
		/* In a ring of one node, a START comes back at once: maybe before a quorum disk has taken its votes. */
		.hung_until_ms = d->settings.alone ? d->local.distrust_until_ms : 0,
		.fitness = d->local.services.fitness,
		.stage = stage,
		.attempts = n->v.attempts,
		.delay = n->local->v.delay,
		.passes_on = fdom_passes_on(&d->domain, n),
		.history_until_ms = n->local->v.history_ms,
		.stopping_until_ms = n->v.report == FDOM_REPORT_STOPPING ? n->local->v.stopping_ms : 0,
		.outage_until_ms = n->present ? 0 : n->local->v.outage_ms,
		.expelled_until_ms = n->local->v.expelled_ms,
	};

	/* A booting node has met its peer when that reports. */
	if (d->local.pair.on && (n->local->v.race.kind != FDOM_RACE_BOOT || n->v.report != FDOM_REPORT_BUSY)) {
		f.race = n->local->v.race;
		f.peer = d->local.peer.signs;
		f.peer.deserted = is_deserted(d, n);
		f.peer.may_miss_us = fdom_pair_shares_turn(d, n) && !n->present;
		f.peer.fences = fdom_contact(n)->fences_ms > d->local.channel.overdue.token_at_ms;
		f.peer.back_ms = n->present && !n->yields && n->v.report == FDOM_REPORT_BUSY ? n->local->here_ms : 0;
		f.peer.inquired_ms = device_has_answered(d, n) ? fdom_contact(n)->on_ms : 0;
	}
	return fdom_decide(&f);
}
