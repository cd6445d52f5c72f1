/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a router starts, yields and stops. */
#include "config.h"

#include "pulse_core_priv.h"

#define YIELD_MS 500 /* one cable takes both routers' links: the partner may be about to report that too */
#define RELEASE_MS 250 /* for an isolated partner to release its addresses after the first beacon */

bool pulse_has_failed(const struct pulse *p)
{
	return p->failed || p->now_ms < p->unable_until_ms;
}

/* A router that runs needs no file; one that is to start does. */
bool pulse_lacks_file(const struct pulse *p)
{
	return p->file_fault[0] && (p->state == PULSE_STANDBY || p->state == PULSE_CLAIMING);
}

enum pulse_health pulse_own_health(const struct pulse *p)
{
	if (p->shutting_down || pulse_has_failed(p) || pulse_lacks_file(p) || p->found.no_link[0] || p->found.required_fails)
		return PULSE_UNABLE;
	return p->found.isolated && p->links == PULSE_HEALTHY ? PULSE_DEGRADED : p->links;
}

bool pulse_has_lost_a_network(const struct pulse_findings *f)
{
	return f->no_link[0] || f->isolated || f->reach.lost_networks;
}

struct pulse_fitness pulse_own_fitness(const struct pulse *p)
{
	bool was_cut_off = pulse_has_lost_a_network(&p->found) || p->now_ms < p->cut_off_until_ms;

	return (struct pulse_fitness){ pulse_own_health(p), p->found.reach, was_cut_off };
}

/* Above 0: this router is the fitter one. */
static int compare_with_partner(const struct pulse *p)
{
	struct pulse_fitness own = pulse_own_fitness(p);
	bool both_serve = p->state == PULSE_ACTIVE && p->partner.state == PULSE_ACTIVE;

	return (both_serve ? pulse_fitness_compare_active : pulse_fitness_compare)(&own, &p->partner.fitness);
}

static bool outranks_partner(const struct pulse *p)
{
	int order = compare_with_partner(p);

	return order ? order > 0 : p->setup.primary;
}

/* Well before deadtime, so that the addresses are free when the partner starts. */
uint64_t pulse_heartbeat_overdue_ms(const struct pulse *p)
{
	uint64_t half = p->setup.pair.deadtime_ms / 2, late = p->setup.pair.keepalive_ms * 5 / 4;

	return p->heard_ms + (half > late ? half : late);
}

/* Of two isolated routers the active one goes on; if both or neither are, the primary. */
static bool leaves_other_clients(const struct pulse *p)
{
	bool claimed = p->now_ms < p->beacon_until_ms[PULSE_BEACON_CLAIM];
	bool held = p->now_ms < p->beacon_until_ms[PULSE_BEACON_HOLD];

	if (p->state == PULSE_ACTIVE)
		return claimed || (held && !p->setup.primary);
	return claimed || held || p->now_ms < p->heard_ms + (p->setup.primary ? 2 : 3) * p->setup.pair.deadtime_ms;
}

/*
 * An isolated router cannot learn from heartbeats whether its partner is fitter. If it serves nobody, it assumes so. If it has
 * clients on another network, it waits for a beacon there. Its addresses block only a partner whose probes reach it.
 */
static bool is_cut_off(const struct pulse *p)
{
	return p->found.isolated && (!p->partner_alive || p->now_ms >= pulse_heartbeat_overdue_ms(p)) &&
	       (!p->found.has_other_clients || leaves_other_clients(p));
}

bool pulse_partner_is(const struct pulse *p, enum pulse_state state)
{
	return p->partner_alive && p->partner.state == state;
}

static bool can_claim(const struct pulse *p)
{
	return p->found.has_other_clients && p->found.connected && p->found.reach.plan && pulse_own_health(p) != PULSE_UNABLE;
}

static bool awaits_release(const struct pulse *p)
{
	return can_claim(p) && (!p->released_ms || p->now_ms < p->released_ms);
}

static const char *why_start(const struct pulse *p)
{
	if (pulse_own_health(p) == PULSE_UNABLE || ((is_cut_off(p) || p->found.tracks_pending) && !p->setup.force_active))
		return NULL;
	/* fos waits for one keepalive, in which a partner that serves answers. */
	if (p->setup.force_active &&
		(!p->setup.fos || (!p->partner_alive && p->now_ms >= p->heard_ms + p->setup.pair.keepalive_ms)))
		return "Forced active on startup";
	if (p->setup.alone)
		return "no backup takes part";
	if (!p->partner_alive)
		return p->now_ms >= p->heard_ms + p->setup.pair.deadtime_ms && !awaits_release(p) ? "partner dead" : NULL;
	if (p->partner.state != PULSE_STANDBY || !outranks_partner(p))
		return NULL;
	return p->setup.primary ? "backup inactive" : "primary inactive";
}

/* Could the partner be starting at this moment? Piranha confirms nothing, so it is not asked. */
static bool needs_consent(const struct pulse *p)
{
	if (!p->partner_alive || p->partner.ending || p->partner.piranha || (p->setup.force_active && !p->setup.fos))
		return false;
	return p->state != PULSE_CLAIMING || p->partner.echo_incarnation != p->incarnation ||
	       p->partner.echo_sequence < p->claim_sequence;
}

static void decide_inactive(struct pulse *p)
{
	const char *why = why_start(p);

	if (why && !needs_consent(p)) {
		p->setup.force_active = p->reload_due = false;
		pulse_move(p, PULSE_STARTING, why);
	} else if (why && p->state == PULSE_STANDBY) {
		pulse_move(p, PULSE_CLAIMING, why);
	} else if (!why && p->state == PULSE_CLAIMING) {
		pulse_move(p, PULSE_STANDBY, "the claim is withdrawn");
	} else if (!why && p->setup.fos && !p->shutting_down && p->now_ms >= p->next_job_ms) {
		p->next_job_ms = p->now_ms + CHECK_MS;
		pulse_run_lvsd(p, JOB_STANDBY);
	}
}

static const char *why_fitter(const struct pulse *p)
{
	if (p->found.no_link[0])
		return "local link failure";
	if (p->found.isolated || p->found.reach.lost_networks > p->partner.fitness.reach.lost_networks)
		return "nothing answers on the public network";
	if (p->found.reach.failed_tracks > p->partner.fitness.reach.failed_tracks)
		return p->found.track_fault;
	return p->links == PULSE_HEALTHY ? "the partner reaches more real servers" : "private link failure";
}

/* How long a partner that stands by must stay the better one. */
static uint64_t steady_ms(const struct pulse *p, bool fitter)
{
	uint64_t half = p->setup.pair.deadtime_ms / 2, delay = p->setup.pair.failback_delay_ms;

	/* Failback waits until the primary has received the connections. */
	if (!fitter)
		return delay > p->setup.pair.deadtime_ms ? delay : p->setup.pair.deadtime_ms;
	/* A track has waited already, by its fall. fitness_program has none. */
	if (!p->found.program_fails && p->found.reach.failed_tracks > p->partner.fitness.reach.failed_tracks)
		return 2 * ANSWER_PAUSE_MS;
	/* Both routers notice a dead server, but not in the same round. */
	return p->found.no_link[0] || p->links != PULSE_HEALTHY || half < YIELD_MS ? YIELD_MS : half;
}

/* Each attempt of the partner is a gap for the clients, unless this router reaches nobody anyway. */
static bool is_partner_barred(const struct pulse *p)
{
	return p->now_ms < p->partner_barred_until_ms && !pulse_has_lost_a_network(&p->found) &&
	       (p->found.reach.servers || !p->partner.fitness.reach.servers);
}

static const char *why_yield(struct pulse *p)
{
	bool standing_by = pulse_partner_is(p, PULSE_STANDBY) && !is_partner_barred(p);
	bool fitter = standing_by && compare_with_partner(p) < 0;

	if (!fitter &&
		!(standing_by && p->partner.wants_failback && pulse_own_health(p) != PULSE_UNABLE && !outranks_partner(p))) {
		p->yield_ms = 0;
		return NULL;
	}
	if (!p->yield_ms || p->now_ms + steady_ms(p, fitter) < p->yield_ms) {
		p->outranked_ms = p->now_ms;
		p->yield_ms = p->now_ms + steady_ms(p, fitter);
	}
	/* An older heartbeat does not tell whether the same fault has hit the partner. */
	if (p->now_ms < p->yield_ms || p->heard_ms < p->outranked_ms)
		return NULL;
	return fitter ? why_fitter(p) : "failback to the primary";
}

static const char *why_stop(struct pulse *p)
{
	bool piranha_wins = !p->setup.primary || p->partner.takes_control;

	if (p->shutting_down)
		return "pulse ends";
	if (p->found.required_fails)
		return p->found.track_fault;
	if (p->links == PULSE_UNABLE)
		return "local link failure";
	if (is_cut_off(p) && p->now_ms >= pulse_heartbeat_overdue_ms(p))
		return why_fitter(p);
	if (pulse_partner_is(p, PULSE_ACTIVE) && p->now_ms >= p->backlog_until_ms &&
		(p->partner.piranha ? piranha_wins : !outranks_partner(p)))
		return "partner active";
	return why_yield(p);
}

static void decide_active(struct pulse *p)
{
	const char *why = why_stop(p);

	p->setup.force_active = false;
	if (why) {
		pulse_move(p, PULSE_STOPPING, why);
	} else if (p->reload_due) {
		p->reload_due = false;
		pulse_run_lvsd(p, JOB_RELOAD);
	} else if (p->announce_due && !pulse_partner_is(p, PULSE_ACTIVE)) {
		p->announce_due = false;
		pulse_run_lvsd(p, JOB_ANNOUNCE);
	} else if (p->now_ms >= p->next_job_ms && p->announcements_due) {
		p->next_job_ms = p->now_ms + ANNOUNCE_MS;
		pulse_run_lvsd(p, JOB_ANNOUNCE);
	} else if (p->now_ms >= p->next_job_ms) {
		pulse_run_lvsd(p, JOB_CHECK);
	}
}

void pulse_decide(struct pulse *p)
{
	if (p->partner_alive && p->now_ms >= p->heard_ms + p->setup.pair.deadtime_ms) {
		p->partner_alive = false;
		clu_out_note(p->out, CLU_WARNING, "pulse.partner", "partner", pulse_state_names[p->partner.state], "silent",
			"no heartbeat within deadtime", NULL);
	}
	if (p->child)
		return;
	if (p->state == PULSE_ACTIVE) {
		decide_active(p);
	} else if (p->state == PULSE_PROBING && (p->shutting_down || pulse_partner_is(p, PULSE_ACTIVE))) {
		pulse_move(p, PULSE_STOPPING, p->shutting_down ? "pulse ends" : "partner active");
	} else if (p->state == PULSE_PROBING && p->now_ms >= p->next_job_ms) {
		pulse_run_lvsd(p, JOB_CHECK);
	} else if (p->state == PULSE_STOPPING && (p->shutting_down || p->now_ms >= p->next_job_ms)) {
		pulse_run_lvsd(p, JOB_STOP);
	} else if (p->state == PULSE_STANDBY || p->state == PULSE_CLAIMING) {
		decide_inactive(p);
	}
}

/* Early enough to free the addresses within deadtime, and late enough to know whether the same fault has hit this router. */
void pulse_send_beacon_if_due(struct pulse *p)
{
	uint64_t due_ms = (pulse_heartbeat_overdue_ms(p) + p->heard_ms + p->setup.pair.deadtime_ms) / 2;
	bool due = p->found.has_other_clients && (!p->partner_alive || p->now_ms >= due_ms);
	bool claims = due && can_claim(p);

	if (!claims)
		p->released_ms = 0;
	else if (!p->released_ms)
		p->released_ms = p->now_ms + RELEASE_MS;
	if (claims || (due && p->state == PULSE_ACTIVE))
		clu_out_device(p->out, PULSE_DEVICE_BEACON, claims ? PULSE_BEACON_CLAIM : PULSE_BEACON_HOLD, "", 0);
}
