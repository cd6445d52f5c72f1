/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The nodes of a split pair cannot talk, so they share the time. It is cut into turns, counted from the loss; the even turns
 * belong to one node and the odd turns to the other. A node starts a method only in the first half of its own turn, which
 * leaves the second half to the device. So two "off" commands never cross, however often attempts fail.
 *
 *   first turn   node
 *   0, 1         the first and the second of the agreed order; 2, 3 while the order changes (fenced_pair.c)
 *   4 to 7       the same, if the node is unhealthy, has just stalled, has lost its uplink or has yielded
 *   8 to 11      the same, if the node can run no service
 *
 * An outage of the fence devices would use up the other node's lead. So a node counts its turns anew from the moment at which
 * the devices answer.
 */
#include "fenced_decide.h"

#define BLIND_TURNS 6 /* a device that does not answer a probe may still obey "off" */

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t after(uint64_t since_ms, int64_t seconds)
{
	return seconds < 0 ? CLU_NEVER : since_ms + (uint64_t)seconds * 1000;
}

/* The longest wait is the reason. */
static void wait_until(struct fdom_verdict *v, uint64_t until_ms, enum fdom_wait why)
{
	if (until_ms <= v->at_ms)
		return;
	v->at_ms = until_ms;
	v->wait = why;
}

bool fdom_wait_pauses(enum fdom_wait wait)
{
	return wait >= FDOM_WAIT_MASTER && wait <= FDOM_WAIT_TURN;
}

uint64_t fdom_delay_end(const struct fdom_timing *t, struct fdom_delay delay)
{
	if (delay.kind != FDOM_DELAY_JOIN && delay.kind != FDOM_DELAY_FAIL)
		return 0;
	return after(delay.since_ms, delay.kind == FDOM_DELAY_JOIN ? t->post_join_s : t->post_fail_s);
}

uint64_t fdom_retry_pause(uint32_t attempts)
{
	uint64_t pause = FDOM_RETRY_FIRST_MS;

	while (attempts-- > 1 && pause < FDOM_RETRY_MAX_MS)
		pause *= 2;
	return pause < FDOM_RETRY_MAX_MS ? pause : FDOM_RETRY_MAX_MS;
}

static void wait_for_retry(const struct fdom_facts *f, struct fdom_verdict *v)
{
	uint64_t pause_ms = fdom_retry_pause(f->attempts), in_turn_ms = later(f->race.lead_ms / 8, FDOM_RETRY_FIRST_MS);

	/* A long pause would let a turn pass unused. */
	if (f->race.lead_ms && pause_ms > in_turn_ms)
		pause_ms = in_turn_ms;
	wait_until(v, f->delay.since_ms + pause_ms, FDOM_WAIT_DELAY);
	/* The next member takes over when no agent runs. An attempt at another victim may never end, hence the bound. */
	if (f->passes_on)
		wait_until(v, after(f->delay.since_ms, 2 * (int64_t)f->timing.agent_timeout_s), FDOM_WAIT_NEXT_MEMBER);
}

/* ---- pairs ---- */

unsigned fdom_first_turn(const struct fdom_race *r, enum clu_fitness fitness)
{
	unsigned rank = fitness == CLU_UNAVAILABLE ? 2 : fitness == CLU_IMPAIRED || r->stalled || r->unplugged || r->yielded;

	return r->order + rank * FDOM_ORDERS;
}

static uint64_t turn_ms(const struct fdom_race *r)
{
	return r->lead_ms + r->agent_delays_ms;
}

/* clock_ms: v->at_ms on the clock that both nodes count their turns by. */
static void wait_for_turn(const struct fdom_race *r, uint64_t clock_ms, struct fdom_verdict *v)
{
	uint64_t round_ms = 2 * turn_ms(r), into_ms = (clock_ms + r->order % 2 * turn_ms(r)) % round_ms;

	if (into_ms < r->lead_ms / 2)
		return;
	v->at_ms += round_ms - into_ms;
	if (v->wait == FDOM_WAIT_NONE || v->wait == FDOM_WAIT_HUNG)
		v->wait = FDOM_WAIT_TURN;
}

/* The next moment at which a method of this node cannot cross one of the peer. */
static uint64_t next_own_turn(const struct fdom_facts *f)
{
	const struct fdom_race *r = &f->race;
	const uint64_t start_ms = after(r->since_ms, f->timing.post_fail_s);
	struct fdom_verdict v = { .at_ms = f->now_ms };

	if (r->kind != FDOM_RACE_SPLIT || !r->lead_ms || f->peer.off || f->now_ms + r->lead_ms / 2 <= start_ms)
		return f->now_ms;
	wait_until(&v, start_ms + (r->by_file ? 2 : 0) * turn_ms(r), FDOM_WAIT_TURN);
	wait_for_turn(r, v.at_ms - start_ms, &v);
	return v.at_ms;
}

/* Once the peer's device has answered, the network of the devices works. Two running nodes hear each other there by this time. */
static void listen_for_peer(const struct fdom_facts *f, struct fdom_verdict *v)
{
	const uint64_t answered_ms = f->peer.inquired_ms ? f->peer.inquired_ms : f->peer.answered_ms;

	wait_until(v, answered_ms + f->race.lead_ms / 12, FDOM_WAIT_TURN);
}

/* A peer that will not use the first turn leaves it to this node. So does one that is silent in the network of the devices. */
static bool takes_first_turn(const struct fdom_facts *f, uint64_t start_ms, struct fdom_verdict *v)
{
	const struct fdom_race *r = &f->race;

	if (v->at_ms >= start_ms + r->lead_ms / 2)
		return false;
	if (r->unopposed)
		return true;
	if (!f->peer.deserted || !f->peer.reachable || r->by_file || fdom_first_turn(r, f->fitness) != 1)
		return false;
	v->probe_devices = f->stage == FDOM_STAGE_ATTEMPT;
	listen_for_peer(f, v);
	return true;
}

/* The peer takes the first turn over from a node that it does not hear. It then says so in the network of the devices. */
static void share_first_turn(const struct fdom_facts *f, uint64_t start_ms, struct fdom_verdict *v)
{
	const bool in_time = f->peer.inquired_ms || (f->peer.reachable && f->peer.answered_ms < start_ms + f->race.lead_ms / 6);

	if (!f->peer.may_miss_us || f->attempts || f->stage != FDOM_STAGE_ATTEMPT)
		return;
	if (in_time && !f->peer.fences) {
		listen_for_peer(f, v);
		return;
	}
	v->probe_devices = true;
	wait_until(v, start_ms + 2 * turn_ms(&f->race), f->peer.reachable ? FDOM_WAIT_TURN : FDOM_WAIT_DEVICES);
}

static void decide_split(const struct fdom_facts *f, struct fdom_verdict *v)
{
	const struct fdom_race *r = &f->race;
	const uint64_t start_ms = after(r->since_ms, f->timing.post_fail_s), first = fdom_first_turn(r, f->fitness);

	if (!r->lead_ms || f->peer.off || f->stage == FDOM_STAGE_DEVICE)
		return;
	/* The agents' delays order the first attempts. Retries begin when both of those are over. */
	if (r->by_file && first < FDOM_ORDERS && !f->attempts)
		return;
	if (start_ms == CLU_NEVER) {
		wait_until(v, CLU_NEVER, FDOM_WAIT_DELAY);
		return;
	}
	if (takes_first_turn(f, start_ms, v))
		return;
	wait_until(v, start_ms + (first + (r->by_file && f->attempts ? 2 : 0)) * turn_ms(r), FDOM_WAIT_TURN);
	if (first && f->stage == FDOM_STAGE_ATTEMPT) {
		v->probe_devices = true;
		if (f->peer.reachable)
			wait_until(v, f->peer.reachable_ms + first * turn_ms(r), FDOM_WAIT_TURN);
		else
			wait_until(v, f->peer.since_ms + (first + BLIND_TURNS) * turn_ms(r), FDOM_WAIT_DEVICES);
	} else {
		share_first_turn(f, start_ms, v);
	}
	if (v->at_ms != CLU_NEVER)
		wait_for_turn(r, v->at_ms - start_ms, v);
}

/* A victim fences nobody. So the turns end when the peer is back, and the last "off" from its side has had one turn to act. */
static void decide_split_or_merge(const struct fdom_facts *f, struct fdom_verdict *v)
{
	struct fdom_verdict merged = *v;

	decide_split(f, v);
	wait_until(&merged, f->peer.back_ms ? f->peer.back_ms + turn_ms(&f->race) : CLU_NEVER, FDOM_WAIT_TURN);
	if (merged.at_ms < v->at_ms)
		*v = merged;
}

/* A booting node's cluster.conf and evidence may be old, and the device that says "off" may be the peer's no more. */
static bool is_off_at_boot(const struct fdom_facts *f)
{
	return f->peer.off && f->peer.addresses == FDOM_ADDRESSES_SILENT;
}

/* Two nodes that boot apart have no event in common. They count their turns by the time of day. */
static void decide_boot(const struct fdom_facts *f, struct fdom_verdict *v)
{
	v->leave_off = true;
	if (is_off_at_boot(f) || f->stage == FDOM_STAGE_DEVICE)
		return;
	if (f->stage == FDOM_STAGE_ATTEMPT) {
		uint64_t end_ms = after(f->race.since_ms, f->timing.boot_wait_s);
		const bool sooner = f->peer.off && f->race.since_ms + FDOM_SWITCH_BOOT_MS < end_ms;

		if (sooner)
			end_ms = f->race.since_ms + FDOM_SWITCH_BOOT_MS;
		v->probe_devices = true;
		v->probe_addresses = end_ms <= f->now_ms;
		wait_until(v, end_ms, sooner ? FDOM_WAIT_SWITCH : FDOM_WAIT_BOOT);
		if (v->probe_addresses && f->peer.addresses != FDOM_ADDRESSES_SILENT)
			wait_until(v, CLU_NEVER, FDOM_WAIT_ADDRESSES);
		if (sooner)
			return;
	}
	if (f->race.lead_ms && v->at_ms != CLU_NEVER)
		wait_for_turn(&f->race, f->wall_ms + (v->at_ms - f->now_ms), v);
}

/* ---- the verdict ---- */

static enum fdom_wait obstacle(const struct fdom_facts *f, enum fdom_wait timed)
{
	if (!f->master)
		return FDOM_WAIT_MASTER;
	if (!f->quorum)
		return FDOM_WAIT_QUORUM;
	if (!f->configured)
		return FDOM_WAIT_CONFIG;
	return timed == FDOM_WAIT_NONE && f->other_fencer ? FDOM_WAIT_OTHER_FENCER : timed;
}

struct fdom_verdict fdom_decide(const struct fdom_facts *f)
{
	struct fdom_verdict v = { .by = f->master, .at_ms = f->now_ms, .own_turn_ms = next_own_turn(f) };
	uint64_t delay_end_ms = fdom_delay_end(&f->timing, f->delay);

	wait_until(&v, f->history_until_ms, FDOM_WAIT_HISTORY);
	wait_until(&v, f->expelled_until_ms, FDOM_WAIT_EXPULSION);
	/* A peer that is off will not join. Only -1 still means that an operator decides. */
	if (f->race.kind != FDOM_RACE_BOOT || !is_off_at_boot(f) || delay_end_ms == CLU_NEVER)
		wait_until(&v, delay_end_ms, FDOM_WAIT_DELAY);
	if (f->delay.kind == FDOM_DELAY_RETRY && f->stage == FDOM_STAGE_ATTEMPT)
		wait_for_retry(f, &v);
	if (f->stage == FDOM_STAGE_ATTEMPT && f->stopping_until_ms)
		wait_until(&v, f->stopping_until_ms, FDOM_WAIT_STOP);
	else if (f->stage == FDOM_STAGE_ATTEMPT)
		wait_until(&v, f->outage_until_ms, FDOM_WAIT_OUTAGE);
	wait_until(&v, f->hung_until_ms, FDOM_WAIT_HUNG);
	if (f->race.kind == FDOM_RACE_SPLIT)
		decide_split_or_merge(f, &v);
	else if (f->race.kind == FDOM_RACE_BOOT)
		decide_boot(f, &v);
	v.wait = obstacle(f, v.wait);
	return v;
}
