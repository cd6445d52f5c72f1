/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fencing by watchdog. fence_watchdog(8) has the timing argument.
 *
 * Every fenced sends a RENEW message each period. It carries the sender's clock, and acknowledges the newest such stamp of
 * each node that is no victim. A node feeds its watchdog until one lease after a stamp that a majority has acknowledged.
 * A victim is fenced when a majority has been in this group, and thus acknowledged nothing to it, for the whole wait.
 * Half of the votes share a node with every majority, so they keep a lease going: an even split resets nobody.
 * Nor does an orderly leave, since the node that leaves lends its vote (fenced_loan.h).
 * With qnetd, half of the votes do both while they have its vote, and neither without (fenced_arbiter.h).
 *
 * Majorities are counted here, from the votes in cluster.conf: corosync's quorum can be lowered by hand.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "fenced_lease.h"

#define ARM_AGAIN_MS 5000

static const struct fdom_voter *voter(const struct fdom_voters *all, uint32_t nodeid)
{
	for (unsigned i = 0; i < all->n; i++)
		if (all->of[i].nodeid == nodeid)
			return &all->of[i];
	return NULL;
}

/* The votes that were here by `since_ms`, and have acknowledged our stamp `stamp_ms` or a later one. */
static uint32_t votes_here(const struct fdom *d, uint64_t since_ms, uint64_t stamp_ms)
{
	const struct fdom_voters *all = &d->local.lease.voters;
	uint32_t votes = 0;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->present && n->local->here_ms <= since_ms && n->local->renewal.acked_ms >= stamp_ms &&
			voter(all, n->nodeid))
			votes += voter(all, n->nodeid)->votes;
	return votes;
}

/* An operator who lowers the quorum and acknowledges the missing nodes answers for their staying away. */
static bool is_vouched_for(const struct fdom *d, const struct fdom_node *n)
{
	const bool acknowledged = n->local->confirmed_off || (n->standing && n->done.how == FDOM_H_OVERRIDE);

	return !n->present && acknowledged && fdom_gate(d) && !fdom_victim_count(&d->domain) && !d->local.lease.arbiter.votes &&
	       !d->local.lease.expired;
}

bool fdom_lease_confirm_off(struct fdom *d, const struct fdom_node *n)
{
	const struct fdom_lease *l = &d->local.lease;

	if (!l->period_ms || n->present || fdom_is_up(d, n->nodeid) || 2 * votes_here(d, CLU_NEVER, 0) > l->voters.votes)
		return false;
	n->local->confirmed_off = true;
	d->changed = true;
	clu_out_note(d->out, CLU_NOTICE, "fdom.confirmed", fdom_name(d, n->nodeid), "", "off",
		"an operator confirmed that it is off, so leases count its vote while the quorum is lowered", NULL);
	return true;
}

/* The same count for our own lease. Here a lent vote counts, and a lender that is back is no newcomer. */
static uint32_t votes_for(const struct fdom *d, uint64_t since_ms, uint64_t stamp_ms)
{
	uint32_t votes = 0;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		const struct fdom_voter *v = voter(&d->local.lease.grantors, n->nodeid);
		uint64_t here_ms = n->local->loan.here_ms ? n->local->loan.here_ms : n->local->here_ms;

		if (v && here_ms <= since_ms &&
			(n->local->loan.held || is_vouched_for(d, n) || (n->present && n->local->renewal.acked_ms >= stamp_ms)))
			votes += v->votes;
	}
	return votes;
}

/* ---- cluster.conf ---- */

static bool find_watchdog(const struct fdom *d, const char *node, struct fence_lease *ret)
{
	struct fence_plan *plan = NULL;
	bool found = false;

	if (fence_plan_build(d->conf, node, FENCE_PLAN_FENCE, d->settings.timing.agent_timeout_s, &plan) < 0)
		return false;
	for (const struct fence_method *m = plan->methods; !found && m < plan->methods + plan->n_methods; m++) {
		struct fence_device device;
		char flaw[sizeof(m->flaw)];

		if (m->error || m->cuts != FENCE_CUTS_WATCHDOG)
			continue;
		fence_device_read(&device, m->steps[0].xml, NULL);
		found = fence_lease_read(&device, ret, flaw, sizeof(flaw));
	}
	fence_plan_free(plan);
	return found;
}

/* An open watchdog keeps its device and time-out. Only stamps from now on count for the new lease. */
static void take_own(struct fdom *d, const struct fence_lease *own)
{
	struct fdom_lease *l = &d->local.lease;

	if (l->wanted != (own != NULL) || (own && own->lease_ms != l->own.lease_ms))
		l->changed_ms = d->now_ms + 1;
	l->wanted = own != NULL;
	if (!own)
		return;
	l->own.lease_ms = own->lease_ms;
	l->arm_ms = 0;
	if (l->state != FDOM_DOG_OFF)
		return;
	l->own.timeout_ms = own->timeout_ms;
	snprintf(l->device, sizeof(l->device), "%s", own->device);
}

void fdom_lease_config(struct fdom *d)
{
	struct fdom_lease *l = &d->local.lease;
	struct clu_conf_node nodes[CLU_MAX_NODES];
	unsigned n = clu_conf_nodes(d->conf, nodes, CLU_MAX_NODES);
	bool look = fence_lease_is_used(d->conf), own = false;

	l->voters = (struct fdom_voters){ .n = n < CLU_MAX_NODES ? n : CLU_MAX_NODES };
	l->voters.arbiter = clu_node_child(clu_conf_root(d->conf), "qdevice") != NULL;
	l->period_ms = 0;
	for (unsigned i = 0; i < l->voters.n; i++) {
		struct fdom_voter *v = &l->voters.of[i];
		struct fence_lease found;

		*v = (struct fdom_voter){ .nodeid = nodes[i].nodeid, .votes = nodes[i].votes };
		l->voters.votes += v->votes;
		if (!look || !find_watchdog(d, nodes[i].name, &found))
			continue;
		if (!l->period_ms || fence_lease_period_ms(&found) < l->period_ms)
			l->period_ms = fence_lease_period_ms(&found);
		if (v->nodeid == d->self) {
			take_own(d, &found);
			own = true;
		}
		v->wait_ms = fence_lease_wait_ms(&found);
		v->arbiter_ms = l->voters.arbiter ? fence_lease_half_wait_ms(&found) - v->wait_ms : 0;
		found.slow = true;
		v->slow_wait_ms = fence_lease_wait_ms(&found);
	}
	if (!own)
		take_own(d, NULL);
	/* Only a master with an earlier version counts on a watchdog that this one lacks, and it does so by the earlier votes. */
	if (!own && l->bound)
		return;
	if (l->grantors.arbiter != l->voters.arbiter)
		l->rule_ms = d->now_ms + 1;
	l->grantors = l->voters;
}

/* ---- this node's lease ---- */

void fdom_lease_promise(const struct fdom *d, Hawser__FdomMessage *m)
{
	const struct fdom_lease *l = &d->local.lease;

	m->arbitrated = l->wanted && l->grantors.arbiter;
	m->wait_ms = l->wanted && l->bound && !l->unfed ? fence_lease_wait_ms(&l->own) : 0;
}

const char *fdom_lease_obstacle(const struct fdom *d)
{
	const struct fdom_lease *l = &d->local.lease;

	if (!l->bound || (l->state == FDOM_DOG_ARMED && !l->expired && !l->unannounced))
		return NULL;
	if (*l->error)
		return l->error;
	if (!l->expired && l->grantors.arbiter)
		return "this node's watchdog is not armed yet: that needs a majority of the nodes, or half a minute with the vote of qnetd";
	return l->expired ? "this node's lease has ended, and its watchdog resets it" : "this node's watchdog is not armed yet: fenced has to run on a majority of the nodes, in this release";
}

const char *fdom_lease_trouble(const struct fdom *d)
{
	const struct fdom_lease *l = &d->local.lease;

	if (fdom_is_member(d) && fdom_lease_obstacle(d))
		return fdom_lease_obstacle(d);
	if (l->state == FDOM_DOG_ARMED && fdom_gate(d) && !l->arbiter.votes &&
		2 * votes_for(d, CLU_NEVER, 0) < l->grantors.votes + l->grantors.arbiter)
		return "too few nodes renew this node's lease, so its watchdog will reset it; start the missing nodes, or run "
		       "fence_ack_manual for each that is off";
	return l->error;
}

static void store_reason(struct fdom *d, const char *text)
{
	if (d->opt.reset_file)
		clu_out_store(d->out, 0, d->opt.reset_file, text, strlen(text), 0644);
}

static void disarm(struct fdom *d, const char *why)
{
	struct fdom_lease *l = &d->local.lease;

	if (l->state != FDOM_DOG_OFF) {
		clu_out_device(d->out, FDOM_DEVICE_DISARM, 0, NULL, 0);
		clu_out_note(d->out, CLU_NOTICE, "fdom.watchdog", l->device, "armed", "disarmed", why, NULL);
	}
	if (l->expired)
		store_reason(d, "");
	l->state = FDOM_DOG_OFF;
	l->bound = l->expired = l->unfed = l->unannounced = l->own.slow = false;
	l->error[0] = '\0';
	d->changed = true;
	if (d->conf)
		fdom_lease_config(d);
}

void fdom_lease_left(struct fdom *d)
{
	disarm(d, "this node has left the fence domain");
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		n->local->loan.held = false;
	fdom_loan_offer(d);
}

void fdom_on_armed(struct fdom *d, const struct clu_device *said)
{
	struct fdom_lease *l = &d->local.lease;
	char error[sizeof(l->error)];

	if (l->state != FDOM_DOG_ARMING)
		return;
	d->changed = true;
	if (said->result >= 0) {
		l->state = FDOM_DOG_ARMED;
		l->bound = true;
		/* The promise grows, and the node runs nothing before a RENEW with it is acknowledged. */
		l->own.slow = l->unannounced = said->result == FDOM_ARMED_SLOW;
		if (l->own.slow)
			l->changed_ms = d->now_ms + 1;
		l->error[0] = '\0';
		clu_out_note(d->out, CLU_NOTICE, "fdom.watchdog", l->device, "", "armed",
			"this node resets itself when its lease ends", "lease_ms=%u timeout_ms=%u", l->own.lease_ms,
			l->own.timeout_ms);
		return;
	}
	l->state = FDOM_DOG_OFF;
	l->arm_ms = d->now_ms + ARM_AGAIN_MS;
	snprintf(error, sizeof(error), "the watchdog %.80s cannot be armed: %.*s", l->device, (int)(said->len < 200 ? said->len : 200),
		(const char *)said->data);
	if (strcmp(error, l->error) != 0)
		clu_out_note(d->out, CLU_ERR, "fdom.watchdog", l->device, "", "", error, NULL);
	memcpy(l->error, error, sizeof(error));
}

/* ipmi_watchdog fails so when its BMC is dead, and then it resets nothing. */
void fdom_on_fed(struct fdom *d, const struct clu_device *said)
{
	struct fdom_lease *l = &d->local.lease;

	if (l->state != FDOM_DOG_ARMED)
		return;
	d->changed = true;
	l->unfed = said->result < 0;
	l->error[0] = '\0';
	if (l->unfed)
		snprintf(l->error, sizeof(l->error), "the watchdog %.80s cannot be fed (%s), so it does not count; repair it",
			l->device, strerror(-said->result));
	clu_out_note(d->out, l->unfed ? CLU_CRIT : CLU_NOTICE, "fdom.watchdog", l->device, "", "",
		l->unfed ? l->error : "it can be fed again", NULL);
}

/* The newest of our stamps that nodes with so many votes have acknowledged, which were here by `since_ms`; 0: none. */
static uint64_t granted(const struct fdom *d, uint32_t votes, uint64_t since_ms)
{
	uint64_t newest = 0;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->local->renewal.acked_ms > newest && votes_for(d, since_ms, n->local->renewal.acked_ms) >= votes)
			newest = n->local->renewal.acked_ms;
	return newest;
}

static void extend_from(struct fdom_lease *l, uint64_t stamp_ms, uint32_t lease_ms)
{
	if (stamp_ms && stamp_ms >= l->changed_ms && stamp_ms + lease_ms > l->until_ms)
		l->until_ms = stamp_ms + lease_ms;
}

static void announced(struct fdom *d)
{
	d->changed |= d->local.lease.unannounced;
	d->local.lease.unannounced = false;
}

/* The other half has heard no promise meanwhile. It allows for a slow watchdog, but not for a longer lease. */
static void extend_by_arbiter(struct fdom *d, uint32_t half)
{
	struct fdom_lease *l = &d->local.lease;
	const uint64_t stamp_ms = fdom_arbiter_renews(d) ? granted(d, half, CLU_NEVER) : 0;

	if (!stamp_ms || stamp_ms < l->changed_ms)
		return;
	announced(d);
	l->agreed_ms = l->agreed_ms ? l->agreed_ms : l->own.lease_ms;
	extend_from(l, stamp_ms, MIN(l->agreed_ms, l->own.lease_ms));
}

/* Half of the votes count only from nodes that a majority has seen: a master with an older cluster.conf may not know others. */
static void extend(struct fdom *d)
{
	struct fdom_lease *l = &d->local.lease;
	const uint64_t by_majority = granted(d, l->grantors.votes / 2 + 1, CLU_NEVER);
	const uint32_t half = (l->grantors.votes + 1) / 2;

	if (by_majority > l->majority_ms)
		l->majority_ms = by_majority;
	if (by_majority && by_majority >= l->changed_ms) {
		announced(d);
		l->agreed_ms = l->own.lease_ms;
		if (!l->wanted) {
			disarm(d, "cluster.conf has no watchdog method for this node any more");
			return;
		}
	}
	extend_from(l, by_majority, l->own.lease_ms);
	if (l->grantors.arbiter)
		extend_by_arbiter(d, half);
	else if (l->majority_ms && l->majority_ms >= l->rule_ms)
		extend_from(l, granted(d, half, l->majority_ms), l->own.lease_ms);
}

static void watch_expiry(struct fdom *d)
{
	struct fdom_lease *l = &d->local.lease;
	const struct fdom_node *self = fdom_find(d, d->self);
	bool expired = l->state == FDOM_DOG_ARMED && d->now_ms >= l->until_ms;
	const char *why = "no majority has renewed this node's lease";

	if (!expired)
		why = "a majority has renewed this node's lease before the watchdog fired";
	else if (self && self->v.state != FDOM_V_NONE)
		why = "this node is a victim, and its lease has ended";
	if (expired == l->expired)
		return;
	l->expired = expired;
	d->changed = true;
	store_reason(d, expired ? why : "");
	clu_out_note(d->out, expired ? CLU_CRIT : CLU_WARNING, "fdom.watchdog", l->device, expired ? "armed" : "starving",
		expired ? "starving" : "armed", why, "timeout_ms=%u", l->own.timeout_ms);
}

static void own_progress(struct fdom *d)
{
	struct fdom_lease *l = &d->local.lease;
	bool member = fdom_is_member(d);

	/* A node that joins with a watchdog in cluster.conf runs nothing before it is armed. A member is bound when it is. */
	if (!member && !d->local.stateful && l->state == FDOM_DOG_OFF && l->bound != l->wanted) {
		l->bound = l->wanted;
		d->changed = true;
	}
	if (l->wanted && member && l->state == FDOM_DOG_OFF && d->now_ms < l->until_ms && d->now_ms >= l->arm_ms) {
		l->state = FDOM_DOG_ARMING;
		clu_out_device(d->out, FDOM_DEVICE_ARM, l->own.timeout_ms, l->device, strlen(l->device) + 1);
	}
	watch_expiry(d);
}

/* ---- renewals ---- */

static void send_renewal(struct fdom *d)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;
	Hawser__FdomAck acks[FDOM_MAX_NODES], *list[FDOM_MAX_NODES];
	const bool lent = fdom_loan_is_out(d);

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		if (lent && (!n->present || !fdom_loan_is_held_by(d, n->nodeid)))
			continue;
		if (!lent && (!n->local->renewal.stamp_ms || n->v.state != FDOM_V_NONE))
			continue;
		list[m.n_acks] = &acks[m.n_acks];
		hawser__fdom_ack__init(&acks[m.n_acks]);
		acks[m.n_acks].incarnation = n->incarnation;
		acks[m.n_acks++].stamp_ms = lent ? FDOM_STAMP_LOAN : n->local->renewal.stamp_ms;
	}
	m.kind = HAWSER__FDOM_KIND__FDOM_RENEW;
	m.acks = list;
	m.stamp_ms = d->now_ms;
	fdom_lease_promise(d, &m);
	m.bound = d->local.lease.bound;
	fdom_send(d, &m);
	d->local.lease.under_way = true;
	fdom_loan_renewal_sent(d);
}

static void take_ack(const struct fdom *d, struct fdom_node_local *sender, uint64_t stamp_ms)
{
	if (stamp_ms <= d->now_ms)
		sender->renewal.acked_ms = stamp_ms;
	if (stamp_ms != FDOM_STAMP_LOAN)
		return;
	sender->loan.held = true;
	if (!sender->loan.here_ms)
		sender->loan.here_ms = sender->here_ms;
}

void fdom_on_renew(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_lease *l = &d->local.lease;
	const struct fdom_node *n = fdom_find(d, from);
	const struct fdom_node *self = fdom_find(d, d->self);

	if (from == d->self)
		l->under_way = false;
	if (!n || !self)
		return;
	n->local->renewal.bound = m->bound;
	if (n->v.state == FDOM_V_NONE)
		n->local->renewal.stamp_ms = m->stamp_ms;
	n->local->loan.held = false;
	for (size_t i = 0; i < m->n_acks; i++)
		if (m->acks[i]->incarnation == self->incarnation)
			take_ack(d, n->local, m->acks[i]->stamp_ms);
	if (l->wanted || l->bound)
		extend(d);
}

/* 0: no node needs renewals. */
static uint32_t period_ms(const struct fdom *d)
{
	const struct fdom_lease *l = &d->local.lease;
	uint32_t ms = l->bound ? fence_lease_period_ms(&l->own) : 0;

	if (l->period_ms && (!ms || l->period_ms < ms))
		ms = l->period_ms;
	for (unsigned i = 0; !ms && i < d->domain.n_nodes; i++)
		if (d->domain.nodes[i].local->renewal.bound)
			ms = FDOM_HUNG_MS / 4;
	return ms;
}

/* ---- victims ---- */

uint32_t fdom_lease_wait(const struct fdom *d, const struct fdom_node *n)
{
	const struct fdom_voter *v = voter(&d->local.lease.voters, n->nodeid);

	if (!v || !v->wait_ms || (n->incarnation && !n->wait_ms))
		return 0;
	/* A node that this domain has never seen is bound by cluster.conf, and may have any driver. */
	if (!n->incarnation)
		return v->slow_wait_ms;
	return n->wait_ms > v->wait_ms ? n->wait_ms : v->wait_ms;
}

uint32_t fdom_lease_longest_wait(const struct fdom *d, const struct fdom_node *n)
{
	const struct fdom_voter *v = voter(&d->local.lease.voters, n->nodeid);
	const uint32_t wait_ms = fdom_lease_wait(d, n);

	return wait_ms ? wait_ms + v->arbiter_ms : 0;
}

struct reset_wait {
	uint32_t votes; /* that have to stay for the whole wait */
	uint64_t from_ms;
	uint32_t wait_ms;
};

/* The earliest end of the wait. over: the nodes must have acknowledged a stamp from after that end. */
static uint64_t end_of(const struct fdom *d, struct reset_wait w, bool over)
{
	uint64_t first = CLU_NEVER;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		const uint64_t since_ms = MAX(n->local->here_ms, w.from_ms), end_ms = since_ms + w.wait_ms;

		if (end_ms < first && (!over || end_ms <= d->now_ms) && votes_here(d, since_ms, over ? end_ms : 1) >= w.votes)
			first = end_ms;
	}
	return first;
}

static uint64_t reset_time(const struct fdom *d, const struct fdom_node *victim, bool over)
{
	const uint32_t votes = d->local.lease.voters.votes, wait_ms = fdom_lease_wait(d, victim);
	const uint64_t seen_ms = victim->local->v.seen_ms, won_ms = fdom_arbiter_since(d);
	const struct reset_wait majority = { votes / 2 + 1, seen_ms, wait_ms };
	const struct reset_wait half = { (votes + 1) / 2, MAX(seen_ms, won_ms), fdom_lease_longest_wait(d, victim) };
	const bool half_counts = wait_ms && won_ms != CLU_NEVER && (victim->arbitrated || !victim->incarnation);
	const uint64_t by_majority = wait_ms ? end_of(d, majority, over) : CLU_NEVER;
	const uint64_t by_half = half_counts ? end_of(d, half, over) : CLU_NEVER;

	return MIN(by_majority, by_half);
}

uint64_t fdom_lease_end(const struct fdom *d, const struct fdom_node *victim)
{
	return reset_time(d, victim, false);
}

/* The wait runs beside the other methods, and ends a run that hangs at a dead BMC. */
static void confirm_resets(struct fdom *d)
{
	bool master = fdom_is_master(d) && fdom_gate(d);

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		if (!master)
			n->local->v.lease_over = false;
		if (!master || (n->v.state != FDOM_V_FENCING && n->v.state != FDOM_V_FAILED) || n->local->v.lease_over ||
			n->local->v.success.how != FDOM_H_NONE || reset_time(d, n, true) == CLU_NEVER)
			continue;
		n->local->v.lease_over = true;
		n->local->v.success = (struct fdom_done){ .how = FDOM_H_AGENT,
			.agent = "fence_watchdog",
			.started_us = n->v.started_us,
			.took_ms = (uint32_t)(d->now_ms - n->local->v.seen_ms) };
		fdom_confirm(d, n);
	}
}

void fdom_lease_progress(struct fdom *d)
{
	struct fdom_lease *l = &d->local.lease;
	uint32_t period;

	fdom_arbiter_progress(d);
	own_progress(d);
	fdom_loan_progress(d);
	period = period_ms(d);
	if (!period || !d->local.admitted) {
		l->loans.unsent = false;
		return;
	}
	if (l->state == FDOM_DOG_ARMED && !l->expired && d->now_ms >= l->feed_ms) {
		clu_out_device(d->out, FDOM_DEVICE_FEED, l->until_ms, NULL, 0);
		l->feed_ms = d->now_ms + period;
	}
	if (!l->under_way && d->now_ms >= l->renew_ms) {
		send_renewal(d);
		l->renew_ms = d->now_ms + period;
	}
	confirm_resets(d);
}

uint64_t fdom_lease_deadline(const struct fdom *d)
{
	const struct fdom_lease *l = &d->local.lease;
	uint64_t first;

	if (!d->local.admitted || !period_ms(d))
		return CLU_NEVER;
	first = l->under_way ? CLU_NEVER : l->renew_ms;
	if (l->state == FDOM_DOG_ARMED && !l->expired && l->feed_ms < first)
		first = l->feed_ms;
	return first;
}
