/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's place in the race of a two_node cluster, from the order that fenced_pair.c has agreed. */
#include "clu_opt.h"
#include "fenced_datagram.h"

#define NEWS_MS 5000 /* for corosync's news to reach a daemon on a busy machine */
#define STALE_TOKEN_MS 1000 /* a token may be counted so long after it came */

const struct fdom_node *fdom_pair_peer(const struct fdom *d)
{
	const struct fdom_node *peer = NULL;

	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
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

	if (fence_plan_build(d->conf, fdom_name(d, nodeid), FENCE_PLAN_FENCE, d->settings.timing.agent_timeout_s, &plan) < 0)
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

/* A device that was slow the last time gets twice that time. Both nodes know of both fencings, so they get the same number. */
static uint64_t lead_ms(struct fdom *d, const struct fdom_node *peer)
{
	const struct fdom_node *self = fdom_find(d, d->self);
	uint64_t configured = (uint64_t)d->local.pair.delay_s * 1000;
	uint64_t seen = 2 * (uint64_t)(self->done.took_ms > peer->done.took_ms ? self->done.took_ms : peer->done.took_ms);

	if (seen > (uint64_t)d->settings.timing.agent_timeout_s * 1000)
		seen = (uint64_t)d->settings.timing.agent_timeout_s * 1000;
	return configured && seen > configured ? seen : configured;
}

static unsigned order(const struct fdom *d, const struct fdom_node *peer)
{
	if (d->local.pair.favoured)
		return d->local.pair.favoured != d->self;
	if (d->local.pair.give != FDOM_GIVE_NONE)
		return d->self < peer->nodeid ? 2 : 3;
	return d->domain.first != d->self;
}

bool fdom_pair_is_fit_second(const struct fdom *d, const struct fdom_node *peer)
{
	const struct fdom_pair *p = &d->local.pair;

	return !p->favoured && order(d, peer) == 1 && d->local.services.fitness == CLU_FIT && d->now_ms >= p->stalled_until_ms &&
	       d->now_ms >= p->unplugged_until_ms && d->now_ms >= p->yielded_until_ms;
}

static bool is_recent(const struct fdom *d, uint64_t at_ms)
{
	return at_ms && d->now_ms < at_ms + d->local.pair.token_ms;
}

static bool is_unopposed(const struct fdom *d, const struct fdom_node *n)
{
	const struct fdom_contact *c = fdom_contact(n);

	return (is_recent(d, c->excluded_ms) && c->heard_ms < c->excluded_ms) ||
	       (is_recent(d, c->granted_ms) && fdom_pair_is_fit_second(d, n));
}

struct fdom_race fdom_pair_lost(struct fdom *d, const struct fdom_node *n)
{
	if (!d->local.pair.on || fdom_pair_peer(d) != n)
		return (struct fdom_race){ .kind = FDOM_RACE_NONE };
	return (struct fdom_race){
		.kind = FDOM_RACE_SPLIT,
		.since_ms = d->now_ms,
		.order = order(d, n),
		.by_file = d->local.pair.favoured != 0,
		.stalled = d->now_ms < d->local.pair.stalled_until_ms,
		.unplugged = d->now_ms < d->local.pair.unplugged_until_ms,
		.yielded = d->now_ms < d->local.pair.yielded_until_ms,
		.unopposed = is_unopposed(d, n),
		.lead_ms = lead_ms(d, n),
		.agent_delays_ms = d->local.pair.agent_delays_ms,
	};
}

struct fdom_race fdom_pair_unmet(const struct fdom *d, const struct fdom_node *n)
{
	if (!d->local.pair.on || n->nodeid == d->self)
		return (struct fdom_race){ .kind = FDOM_RACE_NONE };
	return (struct fdom_race){
		.kind = FDOM_RACE_BOOT,
		.since_ms = d->now_ms,
		.order = d->self > n->nodeid,
		.lead_ms = (uint64_t)d->local.pair.delay_s * 1000,
		.agent_delays_ms = d->local.pair.agent_delays_ms,
	};
}

void fdom_pair_race(struct fdom *d, const struct fdom_node *n, struct fdom_race race)
{
	unsigned turn = fdom_first_turn(&race, d->local.services.fitness);

	if (race.kind == FDOM_RACE_NONE)
		return;
	n->local->v.race = race;
	fdom_peer_forget(d, n->nodeid);
	if (race.kind == FDOM_RACE_BOOT)
		clu_out_note(d->out, CLU_WARNING, "fdom.unmet", fdom_name(d, n->nodeid), "", "",
			"it may be serving, so this node waits for it; fence_tool ls tells how to go on alone", "boot_wait_s=%lld",
			(long long)d->settings.timing.boot_wait_s);
	else if (race.lead_ms && !race.unopposed && turn >= (race.by_file ? FDOM_ORDERS : 1))
		clu_out_note(d->out, CLU_NOTICE, "fdom.pair", fdom_name(d, n->nodeid), "", "",
			"if this is a split, that node fences first; this node waits for it", "wait_ms=%llu fitness=%d stalled=%d",
			(unsigned long long)(turn * (race.lead_ms + race.agent_delays_ms)), (int)d->local.services.fitness,
			race.stalled);
}

/* Until when a fault that ends now may still split the cluster: corosync needs up to token and consensus. */
static uint64_t split_until_ms(const struct fdom *d)
{
	return d->now_ms + 3 * (uint64_t)d->local.pair.token_ms + NEWS_MS;
}

/* A stall that is shorter than the token splits nothing. */
void fdom_pair_hung(struct fdom *d, uint64_t hung_ms)
{
	if (hung_ms >= d->local.pair.token_ms)
		d->local.pair.stalled_until_ms = split_until_ms(d);
}

static void judge_uplink(struct fdom *d)
{
	const bool lost = d->conf && fdom_uplink_is_lost(&d->local.pair.networks, d->conf);

	if (lost == (d->local.pair.unplugged_until_ms == CLU_NEVER))
		return;
	d->local.pair.unplugged_until_ms = lost ? CLU_NEVER : split_until_ms(d);
	d->local.pair.cut_until_ms = lost ? split_until_ms(d) : d->local.pair.cut_until_ms;
	d->local.pair.plugged_ms = lost ? CLU_NEVER : d->now_ms;
	if (lost)
		clu_out_note(d->out, CLU_WARNING, "fdom.uplink", fdom_name(d, d->self), "up", "down",
			"the network of a floating address or of the default route has no link; check cable and switch", NULL);
	else
		clu_out_note(d->out, CLU_NOTICE, "fdom.uplink", fdom_name(d, d->self), "down", "up", "the link is back", NULL);
}

/* A ring that has worked after the uplink's return cannot be split by that outage any more. */
void fdom_pair_token_seen(struct fdom *d, uint64_t at_ms)
{
	if (at_ms > STALE_TOKEN_MS && at_ms - STALE_TOKEN_MS > d->local.pair.plugged_ms)
		d->local.pair.unplugged_until_ms = 0;
}

void fdom_pair_networks(struct fdom *d, const struct fdom_networks *networks)
{
	d->local.pair.networks = *networks;
	judge_uplink(d);
}

/*
 * The side that loses a merge is fenced. So a node whose "off" may be on its way must win, and else the node with the earlier
 * turn.
 */
uint32_t fdom_pair_weight(const struct fdom *d)
{
	const struct fdom_node *n = fdom_find(d, d->local.peer.nodeid);
	bool racing = n && n->local->v.race.kind == FDOM_RACE_SPLIT;
	unsigned turn = racing ? fdom_first_turn(&n->local->v.race, d->local.services.fitness) : 0;

	if (!d->local.pair.on)
		return 1;
	if (!racing || (n->local->v.shot_ms && d->now_ms < n->local->v.shot_ms + n->local->v.race.lead_ms / 2))
		return FDOM_TURNS + 1;
	/* A standby that cannot fence would expel the serving node, and start nothing. So it steps back in its rank. */
	if (n->v.attempts && !d->local.services.count && !n->local->v.race.by_file && turn % FDOM_ORDERS < 2)
		turn += 2;
	return FDOM_TURNS - turn;
}

uint32_t fdom_pair_first(const struct fdom *d)
{
	const struct fdom_node *peer = d->local.pair.on ? fdom_pair_peer(d) : NULL;

	if (!peer || d->local.pair.favoured || !d->local.pair.delay_s)
		return 0;
	return d->domain.first;
}

void fdom_pair_config(struct fdom *d)
{
	static const struct clu_opt token = { "token", CLU_OPT_UINT, 1, INT32_MAX, "3000", NULL, 0, true, "of corosync, in ms" };
	struct clu_buf errs = CLU_BUF_INIT;
	struct clu_conf_node nodes[2];
	struct delays a, b;
	uint64_t sum_a, sum_b;

	/* What is wrong with it is the validator's to say. */
	clu_opt_read(clu_node_child(clu_conf_root(d->conf), "totem"), &token, 1, &d->local.pair.token_ms, &errs);
	clu_buf_free(&errs);
	judge_uplink(d);
	d->local.pair.favoured = 0;
	d->local.pair.agent_delays_ms = 0;
	if (!d->local.pair.on || clu_conf_nodes(d->conf, nodes, 2) != 2)
		return;
	a = configured_delays(d, nodes[0].nodeid);
	b = configured_delays(d, nodes[1].nodeid);
	if (a.first_ms != b.first_ms)
		d->local.pair.favoured = nodes[b.first_ms > a.first_ms].nodeid;
	sum_a = a.first_ms + a.backup_ms;
	sum_b = b.first_ms + b.backup_ms;
	d->local.pair.agent_delays_ms = sum_a > sum_b ? sum_a : sum_b;
}
