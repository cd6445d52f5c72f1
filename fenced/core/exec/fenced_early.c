/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The survivor that forces the ring. It changes no replicated state: the loss that follows is fenced like any other.
 *
 * corosync's second step excludes every member whose join message it has not received since it last began to gather. So:
 *
 * 1. Each member of the ring is either dead by evidence, or consents in every round. A member supports one survivor at a time.
 * 2. A member that consents has added the token's time to its consensus time. A survivor that stalls from then on loses no time.
 * 3. The first step is taken only while corosync does not gather, and well before it would: there it would act as the second.
 * 4. The second step is taken when each survivor gathers, and a message of it has arrived since. That is a join message.
 * 5. Any packet from the corosync of a dead node, any token, and any new beginning of the gathering ends the attempt.
 * 6. corosync refuses either step if its state has changed since it was read (cman_gather_preload.h).
 */
#include <sys/param.h>

#include "fenced_exec_priv.h"

#define ANSWER_MS 40u /* for a living fenced to answer a ping */
#define SEARCH_MS 100u
#define ROUND_MS (FDOM_EXTEND_MS / 2)
#define PAUSE_MS 10u
#define TIMER_SLACK_MS 20u /* of corosync's join timer */

static const struct fdom_node *peer_node(const struct fdom *d, unsigned i)
{
	const struct fdom_node *n = fdom_find(d, d->exec->early.first.peers[i].nodeid);

	return n && n->present ? n : NULL;
}

/* The time up to which corosync's own timer, of this length from the last token, has fired on no node. */
static uint64_t safely_before(const struct fdom *d, uint64_t timer_ms)
{
	const struct fdom_overdue *o = &d->local.channel.overdue;

	return o->token_at_ms + timer_ms - MIN(timer_ms, 2 * (uint64_t)o->times.hold_ms);
}

static uint64_t end_ms(const struct fdom *d)
{
	const struct fdom_totem_times *t = &d->local.channel.overdue.times;

	return safely_before(d, (uint64_t)t->token_ms + t->consensus_ms);
}

static void give_up(struct fdom *d)
{
	d->exec->early.phase = FDOM_EARLY_OFF;
	fdom_inquiry_stop(d);
}

static void order(struct fdom *d, enum fdom_totem_verb verb, uint64_t until_ms)
{
	const struct fdom_early *e = &d->exec->early;
	const struct fdom_totem_order o = { .id = e->round,
		.verb = verb,
		.wants_peers = verb <= FDOM_TOTEM_EXTEND,
		.epoch = e->newest.epoch,
		.joins = e->newest.joins,
		.until_ms = until_ms };

	clu_out_device(d->out, FDOM_DEVICE_TOTEM, 0, &o, sizeof(o));
}

/* Sends the list of the dead, and takes it as the other survivors do. */
static void publish(struct fdom *d, Hawser__FdomDatagram__Kind kind)
{
	const struct fdom_early *e = &d->exec->early;
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;
	Hawser__FdomDeath dead[CLU_MAX_NODES], *list[CLU_MAX_NODES];

	m.kind = kind;
	m.dead = list;
	for (unsigned i = 0; i < e->first.n_peers; i++) {
		hawser__fdom_death__init(&dead[i]);
		dead[i].nodeid = e->first.peers[i].nodeid;
		dead[i].cause = e->peers[i].cause;
		if (dead[i].cause)
			list[m.n_dead++] = &dead[i];
	}
	fdom_datagram_broadcast(d, &m);
	if (kind == HAWSER__FDOM_DATAGRAM__KIND__FORCED)
		fdom_note_forced(d, d->self, &m);
	else
		fdom_prepare_dead(d, &m);
}

/* ---- who is dead ---- */

static void ping(struct fdom *d, uint32_t wait_ms)
{
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;

	m.kind = HAWSER__FDOM_DATAGRAM__KIND__PING;
	fdom_datagram_broadcast(d, &m);
	d->exec->early.due_ms = d->now_ms + wait_ms;
}

/* Evidence is old if the node has passed the token on since, or has sent a datagram. */
static enum fdom_cause cause_of(const struct fdom *d, const struct fdom_contact *c)
{
	const struct fdom_overdue *o = &d->local.channel.overdue;

	if (c->announced && c->announced_ms + o->times.hold_ms >= o->token_at_ms && c->announced_ms >= c->heard_ms)
		return c->announced;
	return c->off_ms >= d->exec->early.begun_ms && c->off_ms > c->heard_ms ? FDOM_CAUSE_OFF : FDOM_CAUSE_NONE;
}

static bool is_silent(const struct fdom *d, unsigned i)
{
	const struct fdom_contact *c = fdom_contact(peer_node(d, i));

	return cause_of(d, c) || c->pong < d->exec->early.first_serial;
}

/*
 * The token goes round by node id, and is sent again as far as it gets. So only the survivor behind a dead node is sure to miss
 * it. A node that misses most members is the one that is cut off.
 */
static bool is_our_task(const struct fdom *d)
{
	const struct fdom_totem *t = &d->exec->early.first;
	uint32_t lowest = UINT32_MAX;
	unsigned silent = 0;

	for (unsigned i = 0; i < t->n_peers; i++) {
		silent += is_silent(d, i);
		lowest = is_silent(d, i) ? MIN(lowest, t->peers[i].nodeid) : lowest;
	}
	for (unsigned i = 0; i < t->n_peers; i++)
		if (!is_silent(d, i) && (uint32_t)(t->peers[i].nodeid - lowest) < (uint32_t)(d->self - lowest))
			return false;
	return silent && 2 * silent <= t->n_peers + 1;
}

static void search(struct fdom *d)
{
	struct fdom_early *e = &d->exec->early;

	if (d->now_ms >= e->due_ms)
		ping(d, SEARCH_MS);
	if (!e->first.done || d->now_ms < e->begun_ms + ANSWER_MS || !is_our_task(d))
		return;
	for (unsigned i = 0; i < e->first.n_peers; i++) {
		e->peers[i].cause = cause_of(d, fdom_contact(peer_node(d, i)));
		if (e->peers[i].cause || !is_silent(d, i))
			continue;
		/* A later question could hold the device's only session when the fencing needs it. */
		if (d->now_ms < d->local.channel.overdue.token_at_ms + d->local.channel.overdue.times.token_ms)
			fdom_inquire(d, peer_node(d, i));
		return;
	}
	e->phase = FDOM_EARLY_CONSENT;
	e->due_ms = d->now_ms;
	e->round = 0;
}

/* ---- rounds ---- */

static void round_begin(struct fdom *d)
{
	struct fdom_early *e = &d->exec->early;
	unsigned others = 0;

	e->round = 0;
	e->due_ms = d->now_ms + ROUND_MS;
	if (!fdom_consent_give(d, d->self))
		return;
	publish(d, HAWSER__FDOM_DATAGRAM__KIND__PROPOSE);
	e->round = d->local.channel.serial;
	e->round_ms = d->now_ms;
	for (unsigned i = 0; i < e->first.n_peers; i++)
		others += !e->peers[i].cause;
	order(d, others ? FDOM_TOTEM_EXTEND : FDOM_TOTEM_LOOK, e->due_ms);
}

static bool all_survivors(const struct fdom *d, bool (*test)(const struct fdom *d, unsigned i))
{
	for (unsigned i = 0; i < d->exec->early.first.n_peers; i++)
		if (!d->exec->early.peers[i].cause && !test(d, i))
			return false;
	return true;
}

static bool consents(const struct fdom *d, unsigned i)
{
	return fdom_contact(peer_node(d, i))->consent == d->exec->early.round;
}

static bool gathers(const struct fdom *d, unsigned i)
{
	return fdom_contact(peer_node(d, i))->joins != d->exec->early.peers[i].joins;
}

static bool has_joined(const struct fdom *d, unsigned i)
{
	return d->exec->early.newest.peers[i].messages != d->exec->early.base.peers[i].messages;
}

static bool is_refuted(const struct fdom *d)
{
	const struct fdom_early *e = &d->exec->early;

	if (e->newest.tokens != e->first.tokens || e->newest.n_peers != e->first.n_peers ||
		e->newest.epoch > e->first.epoch + 1 || (e->base.done && e->newest.epoch != e->base.epoch))
		return true;
	for (unsigned i = 0; i < e->first.n_peers; i++)
		if (e->peers[i].cause && (e->newest.peers[i].packets != e->first.peers[i].packets ||
						 !cause_of(d, fdom_contact(peer_node(d, i)))))
			return true;
	return false;
}

/* A corosync that has sent no join message for longer than their interval does not gather. */
static void begin_to_gather(struct fdom *d)
{
	struct fdom_early *e = &d->exec->early;
	const struct fdom_totem_times *t = &d->local.channel.overdue.times;
	const uint64_t known_ms = e->first.at_ms + t->join_ms + TIMER_SLACK_MS, until_ms = safely_before(d, t->token_ms);

	if (e->newest.joins == e->first.joins) {
		if (e->newest.at_ms < known_ms || d->now_ms >= until_ms) {
			e->due_ms = d->now_ms < until_ms ? MAX(known_ms, e->due_ms) : d->now_ms + SEARCH_MS;
			return;
		}
		order(d, FDOM_TOTEM_GATHER, MIN(until_ms, e->round_ms + ROUND_MS));
	}
	for (unsigned i = 0; i < e->first.n_peers; i++)
		e->peers[i].joins = fdom_contact(peer_node(d, i))->joins;
	e->phase = FDOM_EARLY_GATHER;
}

/* A corosync that has stalled for 0.3 of the token's time discards the join messages that knet has counted. */
static uint64_t listen_until_ms(const struct fdom *d)
{
	return d->exec->early.base.at_ms + d->local.channel.overdue.times.token_ms / 4;
}

static void listen_anew(struct fdom_early *e)
{
	e->base = e->newest;
	e->phase = FDOM_EARLY_LISTEN;
}

static void exclude(struct fdom *d)
{
	struct fdom_early *e = &d->exec->early;

	order(d, FDOM_TOTEM_EXCLUDE, MIN(MIN(end_ms(d), listen_until_ms(d)), e->round_ms + ROUND_MS));
	e->phase = FDOM_EARLY_FORCED;
	for (unsigned i = 0; i < e->first.n_peers; i++)
		if (e->peers[i].cause)
			fdom_contact(peer_node(d, i))->excluded_ms = d->now_ms;
}

static void round_end(struct fdom *d)
{
	struct fdom_early *e = &d->exec->early;

	e->due_ms = d->now_ms + MAX(PAUSE_MS, d->local.channel.overdue.times.join_ms / 5);
	if (is_refuted(d))
		give_up(d);
	else if (e->phase == FDOM_EARLY_CONSENT)
		begin_to_gather(d);
	else if (e->phase == FDOM_EARLY_GATHER && e->newest.joins != e->first.joins && all_survivors(d, gathers))
		e->phase = FDOM_EARLY_LISTEN;
	else if (e->phase >= FDOM_EARLY_LISTEN && (!e->base.done || d->now_ms + PAUSE_MS >= listen_until_ms(d)))
		listen_anew(e);
	else if (e->phase == FDOM_EARLY_LISTEN && e->newest.joins != e->base.joins && all_survivors(d, has_joined))
		e->phase = FDOM_EARLY_HEARD;
	else if (e->phase == FDOM_EARLY_HEARD)
		exclude(d);
	if (e->phase != FDOM_EARLY_FORCED)
		e->round = 0;
}

/* ---- events ---- */

void fdom_on_overdue(struct fdom *d, const struct clu_device *said)
{
	struct fdom_early *e = &d->exec->early;

	give_up(d);
	d->local.channel.is_overdue = said->len != 0;
	if (!said->len)
		return;
	d->local.channel.overdue = *(const struct fdom_overdue *)said->data;
	d->local.pair.paths.sent_ms = 0;
	if (!d->settings.early_ring || !d->local.admitted)
		return;
	*e = (struct fdom_early){ .phase = FDOM_EARLY_SEARCH, .ring_seq = d->local.ring.quorum.seq, .begun_ms = d->now_ms };
	ping(d, ANSWER_MS);
	e->round = e->first_serial = d->local.channel.serial;
	order(d, FDOM_TOTEM_LOOK, end_ms(d));
}

void fdom_on_totem(struct fdom *d, const struct fdom_totem *t)
{
	struct fdom_early *e = &d->exec->early;

	fdom_consent_extended(d, t);
	if (e->phase == FDOM_EARLY_OFF || t->id != e->round)
		return;
	if (e->phase == FDOM_EARLY_FORCED && t->done)
		publish(d, HAWSER__FDOM_DATAGRAM__KIND__FORCED);
	if (e->phase == FDOM_EARLY_FORCED || (e->phase == FDOM_EARLY_SEARCH && !t->done))
		give_up(d);
	else if (t->done)
		*(e->phase == FDOM_EARLY_SEARCH ? &e->first : &e->newest) = *t;
}

/* A member of the ring that runs no fenced can neither consent nor be known as dead. */
static bool may_go_on(const struct fdom *d)
{
	const struct fdom_early *e = &d->exec->early;

	for (unsigned i = 0; i < e->first.n_peers; i++)
		if (!peer_node(d, i))
			return false;
	return d->settings.early_ring && d->local.admitted && e->ring_seq == d->local.ring.quorum.seq && d->now_ms < end_ms(d);
}

void fdom_early_progress(struct fdom *d)
{
	struct fdom_early *e = &d->exec->early;

	if (fdom_early_deadline(d) == CLU_NEVER)
		return;
	if (!may_go_on(d)) {
		give_up(d);
		return;
	}
	if (e->phase == FDOM_EARLY_SEARCH)
		search(d);
	if (e->phase == FDOM_EARLY_SEARCH)
		return;
	if (d->now_ms >= e->due_ms)
		round_begin(d);
	else if (e->round && e->newest.id == e->round && all_survivors(d, consents))
		round_end(d);
}

uint64_t fdom_early_deadline(const struct fdom *d)
{
	const struct fdom_early *e = &d->exec->early;

	return e->phase == FDOM_EARLY_OFF || e->phase == FDOM_EARLY_FORCED ? CLU_NEVER : e->due_ms;
}
