/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "pulse_core.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "clu_out.h"

#define CHECK_MS 2000 /* of lvsd, and between attempts to stop it */
#define LVSD_DEADLINE_MS 30000
#define FOS_DEADLINE_MS 3600000 /* fos limits each of its commands and checks itself */
#define FOS_ANNOUNCEMENTS 4 /* after that of the start */
#define ANNOUNCE_MS 1000
#define COMMAND_DEADLINE_MS 60000
#define YIELD_MS 500 /* one cable takes both routers' links: the partner may be about to report that too */
#define FAILBACK_AFTER_FAILURE_MS 300000
#define RELEASE_MS 250 /* for an isolated partner to release its addresses after the first beacon */
#define ANSWER_PAUSE_MS 50
#define LVSD_NOT_RUNNING 3
#define FAILED_CHECKS 3 /* in a row: a busy lvsd may miss one */
#define LVSD_NO_LINK "has no link" /* in the words of "lvsd --check" */
#define LVSD_WARNING "lvsd: warning: "
#define LVSD_NOT_STOPPED "lvsd cannot be stopped; run \"lvsd --stop\" and look at its log"
#define FOS_NOT_STOPPED "the services cannot be stopped; run \"fos --stop\" and look at its log"

/* The lowest byte of a child's id. */
enum job { JOB_CHECK,
	JOB_START,
	JOB_STOP,
	JOB_STANDBY,
	JOB_RELOAD,
	JOB_ANNOUNCE,
	JOB_ACTIVE_CMD,
	JOB_INACTIVE_CMD,
	NJOBS };

static const char *const job_names[NJOBS] = { "--check", "--ensure", "--stop", "--standby", "--reload", "--announce",
	"active_cmd", "inactive_cmd" };
static const char *const state_names[PULSE_NSTATES] = { "standby", "probing", "starting", "active", "stopping", "claiming" };
static const char *const health_names[PULSE_NHEALTHS] = { "unable", "degraded", "healthy" };
static const char *const link_events[PULSE_NHEALTHS] = { "Primary NIC: link down", "Private NIC: link down",
	"Local NIC link(s) restored" };

struct pulse {
	struct pulse_setup setup;
	struct clu_out *out; /* of this step */
	uint64_t now_ms;
	enum pulse_state state;
	enum pulse_health links; /* by monitor_links */
	struct pulse_findings found;
	uint64_t cut_off_until_ms;
	uint64_t beacon_until_ms[PULSE_NBEACONS]; /* the partner's last one counts until then */
	uint64_t released_ms; /* RELEASE_MS after this router's first claim by beacon; 0: it claims nothing */
	bool shutting_down, reload_due;
	bool failed; /* the service has failed here, and its stop has not ended yet */
	bool stop_failed;
	char warning[256]; /* of the last good check */
	char failure[256]; /* what the last failed start or check said */
	char file_fault[256]; /* why lvsd would refuse lvs.cf; "" = it would not */
	bool serving; /* active_cmd is due or ran last, not inactive_cmd */
	bool told_serving; /* active_cmd ran last */
	uint64_t command; /* the active_cmd or inactive_cmd that runs, 0 = none */
	uint64_t incarnation, digest;
	uint64_t child, n_children; /* the lvsd command that runs, 0 = none */
	unsigned failed_checks, announcements_due;
	uint64_t next_job_ms; /* of the next check, or attempt to stop */
	uint64_t unable_until_ms, no_failback_until_ms;
	uint64_t partner_barred_until_ms; /* its start has failed, with the file that it still has */
	uint64_t yield_ms; /* 0, or when to leave the service to a partner that stands by */
	uint64_t outranked_ms; /* when yield_ms was set */

	struct pulse_heartbeat sent, partner;
	uint64_t claim_sequence; /* of the first heartbeat that carries the claim */
	uint64_t sent_ms, next_send_ms;
	uint64_t sequence_floor; /* a new partner proves that it is no replay by echoing a later heartbeat */
	bool partner_alive;
	bool announce_due; /* neighbours may have learnt the partner's hardware address, or this router was cut off */
	bool files_differ;
	uint64_t heard_ms, channel_heard_ms[PULSE_CHANNELS];
	time_t wall_s, heard_wall_s; /* time of day, for people: now, and at the last heartbeat (0: none yet) */
};

struct pulse *pulse_new(const struct pulse_setup *setup)
{
	struct pulse *p = calloc(1, sizeof(*p));

	if (p)
		*p = (struct pulse){
			.setup = *setup,
			.state = PULSE_PROBING,
			.links = PULSE_HEALTHY,
			.serving = true,
			.told_serving = true,
		};
	return p;
}

enum pulse_state pulse_state(const struct pulse *p)
{
	return p->state;
}

static bool has_failed(const struct pulse *p)
{
	return p->failed || p->now_ms < p->unable_until_ms;
}

/* A router that runs needs no file; one that is to start does. */
static bool lacks_file(const struct pulse *p)
{
	return p->file_fault[0] && (p->state == PULSE_STANDBY || p->state == PULSE_CLAIMING);
}

static enum pulse_health health(const struct pulse *p)
{
	if (p->shutting_down || has_failed(p) || lacks_file(p) || p->found.no_link[0])
		return PULSE_UNABLE;
	return p->found.isolated && p->links == PULSE_HEALTHY ? PULSE_DEGRADED : p->links;
}

static bool has_lost_a_network(const struct pulse_findings *f)
{
	return f->no_link[0] || f->isolated || f->reach.lost_networks;
}

static struct pulse_fitness fitness(const struct pulse *p)
{
	bool was_cut_off = has_lost_a_network(&p->found) || p->now_ms < p->cut_off_until_ms;

	return (struct pulse_fitness){ health(p), p->found.reach, was_cut_off };
}

/* Above 0: this router is the fitter one. */
static int compare_with_partner(const struct pulse *p)
{
	struct pulse_fitness own = fitness(p);
	bool both_serve = p->state == PULSE_ACTIVE && p->partner.state == PULSE_ACTIVE;

	return (both_serve ? pulse_fitness_compare_active : pulse_fitness_compare)(&own, &p->partner.fitness);
}

static bool outranks_partner(const struct pulse *p)
{
	int order = compare_with_partner(p);

	return order ? order > 0 : p->setup.primary;
}

/* Well before deadtime, so that the addresses are free when the partner starts. */
static uint64_t heartbeat_overdue_ms(const struct pulse *p)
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
	return p->found.isolated && (!p->partner_alive || p->now_ms >= heartbeat_overdue_ms(p)) &&
	       (!p->found.has_other_clients || leaves_other_clients(p));
}

static bool partner_is(const struct pulse *p, enum pulse_state state)
{
	return p->partner_alive && p->partner.state == state;
}

/* ---- programs ---- */

static uint64_t run(struct pulse *p, enum job job, const char *const *argv, uint32_t deadline_ms)
{
	struct clu_run r = { .id = ++p->n_children << 8 | job, .argv = argv, .deadline_ms = deadline_ms };

	clu_out_run(p->out, &r);
	return r.id;
}

/* fos takes the same commands. */
static void run_lvsd(struct pulse *p, enum job job)
{
	const char *const argv[] = { p->setup.program, job_names[job], "-c", p->setup.file, p->setup.fos ? NULL : "--director",
		p->setup.director, NULL };

	p->child = run(p, job, argv, p->setup.fos ? FOS_DEADLINE_MS : LVSD_DEADLINE_MS);
}

/* As in Piranha, the command is split at blanks and delays no start or stop. One runs at a time, to keep their order. */
static void run_command_if_due(struct pulse *p)
{
	const char *command = p->serving ? p->setup.pair.active_cmd : p->setup.pair.inactive_cmd;
	const char *const argv[] = { "/bin/sh", "-c", p->setup.pair.shell_commands ? "eval \"$0\"" : "set -f; exec $0",
		command, NULL };

	if (p->command || p->told_serving == p->serving)
		return;
	p->told_serving = p->serving;
	if (*command)
		p->command = run(p, p->serving ? JOB_ACTIVE_CMD : JOB_INACTIVE_CMD, argv, COMMAND_DEADLINE_MS);
}

/* The only writer of the state. */
static void move(struct pulse *p, enum pulse_state to, const char *why)
{
	const char *service = p->setup.fos ? "fos" : "lvs";
	char text[192];

	if (to == PULSE_STARTING || to == PULSE_STOPPING) {
		snprintf(text, sizeof(text), "%s: %sactivating %s", why, to == PULSE_STOPPING ? "de" : "", service);
		why = text;
	}
	clu_out_note(p->out, CLU_NOTICE, "pulse.state", p->setup.primary ? "primary" : "backup", state_names[p->state],
		state_names[to], why, NULL);
	/* The partner gets its turn from the end of the stop on, however long that took. */
	if (to == PULSE_STANDBY && p->failed) {
		p->failed = false;
		p->unable_until_ms = p->now_ms + p->setup.pair.deadtime_ms;
	}
	p->state = to;
	p->claim_sequence = p->sent.sequence + 1;
	p->announcements_due = to == PULSE_ACTIVE && p->setup.fos ? FOS_ANNOUNCEMENTS : 0;
	p->yield_ms = 0;
	p->failed_checks = 0;
	p->next_job_ms = p->now_ms + (p->announcements_due ? ANNOUNCE_MS : CHECK_MS);
	p->warning[0] = '\0';
	if (to == PULSE_ACTIVE || to == PULSE_STOPPING) {
		p->serving = to == PULSE_ACTIVE;
		run_command_if_due(p);
	}
	if (to == PULSE_STARTING || to == PULSE_STOPPING)
		run_lvsd(p, to == PULSE_STARTING ? JOB_START : JOB_STOP);
	if (to == PULSE_STANDBY && !p->shutting_down && !p->setup.alone && !p->setup.fos)
		run_lvsd(p, JOB_STANDBY);
}

static void give_up(struct pulse *p, const char *why)
{
	p->failed = true;
	p->no_failback_until_ms = p->now_ms + FAILBACK_AFTER_FAILURE_MS;
	move(p, PULSE_STOPPING, why);
}

/* A service that a crashed pulse has left may miss as many checks as any other. */
static void on_probed(struct pulse *p, int code)
{
	if (!code)
		move(p, PULSE_ACTIVE, "the service runs here already");
	else if (code == LVSD_NOT_RUNNING)
		move(p, PULSE_STOPPING, "nothing serves here");
	else if (p->failed_checks >= FAILED_CHECKS)
		move(p, PULSE_STOPPING, "the service has failed its check");
}

static void on_checked(struct pulse *p, int code, bool link_lost)
{
	bool partner_could = partner_is(p, PULSE_STANDBY) && p->partner.fitness.health != PULSE_UNABLE;

	p->next_job_ms = p->now_ms + CHECK_MS;
	p->failed_checks = code ? p->failed_checks + 1 : 0;
	if (p->state == PULSE_PROBING)
		on_probed(p, code);
	else if (p->setup.fos && partner_could && (code == LVSD_NOT_RUNNING || p->failed_checks >= FAILED_CHECKS))
		give_up(p, "the service has failed its check");
	/* A lost link is no reason to stop while nobody else can serve. */
	else if (code == LVSD_NOT_RUNNING || (p->failed_checks >= FAILED_CHECKS && (partner_could || !link_lost)))
		move(p, PULSE_STARTING, "the service has failed its check");
}

static void on_stopped(struct pulse *p, int code)
{
	p->stop_failed = code != 0;
	p->next_job_ms = p->now_ms + CHECK_MS;
	if (!code)
		move(p, PULSE_STANDBY, "the service has stopped");
	else if (p->shutting_down)
		clu_out_fatal(p->out, 1, p->setup.fos ? FOS_NOT_STOPPED : LVSD_NOT_STOPPED);
}

static void keep_failure(struct pulse *p, enum job job, const struct clu_child_end *e)
{
	const char *output = e->timed_out ? "has not ended in time" : e->tail;
	const char *text = e->start_error ? strerror(-e->start_error) : output;
	const char *last_line = strrchr(text, '\n');

	snprintf(p->failure, sizeof(p->failure), "%s %s: %s", p->setup.fos ? "fos" : "lvsd", job_names[job],
		last_line ? last_line + 1 : text);
}

static void keep_warning(struct pulse *p, const char *output)
{
	const char *found = strstr(output, LVSD_WARNING), *text = found ? found + strlen(LVSD_WARNING) : "";

	snprintf(p->warning, sizeof(p->warning), "%.*s", (int)strcspn(text, "\n"), text);
}

static void on_child(struct pulse *p, const struct clu_child_end *e)
{
	enum job job = (enum job)(e->id & 0xff);
	int code = e->start_error || e->timed_out ? -1 : e->exit_code;

	if (code && !(code == LVSD_NOT_RUNNING && p->state == PULSE_PROBING))
		clu_out_note(p->out, CLU_ERR, "pulse.child", job_names[job], "", "failed",
			e->start_error ? strerror(-e->start_error) : e->tail, "exit=%d timed_out=%d", e->exit_code, e->timed_out);
	if (e->id == p->command) {
		p->command = 0;
		run_command_if_due(p);
	}
	if (e->id != p->child)
		return;
	p->child = 0;
	if (code && (job == JOB_START || job == JOB_CHECK))
		keep_failure(p, job, e);
	if (!code && job == JOB_CHECK)
		keep_warning(p, e->tail);
	if (job == JOB_CHECK) {
		on_checked(p, code, code > 0 && strstr(e->tail, LVSD_NO_LINK));
	} else if (job == JOB_START && code) {
		give_up(p, "the service has failed to start");
	} else if (job == JOB_START) {
		move(p, PULSE_ACTIVE, "the service runs");
	} else if (job == JOB_STOP) {
		/* fos has started nothing, and cannot read lvs.cf. Repeating the stop would keep the partner from starting. */
		on_stopped(p, p->setup.fos && code == LVSD_NOT_RUNNING ? 0 : code);
	} else if (job == JOB_STANDBY && p->setup.fos && code == PULSE_FOS_RUNS_HERE) {
		move(p, PULSE_STOPPING, "a service runs on the standby");
	} else if (job == JOB_ANNOUNCE && p->announcements_due && !--p->announcements_due) {
		clu_out_note(p->out, CLU_INFO, "pulse.announce", "fos", "", "finished", "gratuitous fos arps finished", NULL);
	}
}

/* ---- heartbeats ---- */

/* echo: the received heartbeat that this one confirms. */
static void send_heartbeat(struct pulse *p, const struct pulse_heartbeat *echo)
{
	struct pulse_heartbeat h = {
		.state = p->state,
		.fitness = fitness(p),
		.primary = p->setup.primary,
		.wants_failback = p->setup.pair.failback && p->setup.primary && p->now_ms >= p->no_failback_until_ms,
		.ending = p->shutting_down,
		.fos = p->setup.fos,
		.piranha = p->partner.piranha,
		.incarnation = p->incarnation,
		.sequence = p->sent.sequence + 1,
		.echo_incarnation = echo->incarnation,
		.echo_sequence = echo->sequence,
		.digest = p->digest,
	};
	struct clu_buf bytes = CLU_BUF_INIT;

	if (p->setup.alone)
		return;
	p->sent = h;
	/* Piranha's backup yields to any router that says "running". */
	if (h.piranha && h.state == PULSE_PROBING)
		h.state = PULSE_STANDBY;
	pulse_heartbeat_write(&h, &bytes);
	clu_out_device(p->out, PULSE_DEVICE_HEARTBEAT, 0, bytes.data, bytes.len);
	clu_buf_free(&bytes);
}

static void send_if_due(struct pulse *p)
{
	struct pulse_fitness own = fitness(p);
	bool hurry = p->state == PULSE_CLAIMING && p->setup.pair.keepalive_ms > ANSWER_PAUSE_MS;

	if (p->now_ms < p->next_send_ms && p->state == p->sent.state && pulse_fitness_equal(&own, &p->sent.fitness))
		return;
	p->sent_ms = p->now_ms;
	p->next_send_ms = p->now_ms + (hurry ? ANSWER_PAUSE_MS : p->setup.pair.keepalive_ms);
	send_heartbeat(p, &p->partner);
}

static void answer_soon(struct pulse *p)
{
	if (p->sent_ms + ANSWER_PAUSE_MS < p->next_send_ms)
		p->next_send_ms = p->sent_ms + ANSWER_PAUSE_MS;
}

static bool is_fresh(const struct pulse *p, const struct pulse_heartbeat *h)
{
	if (h->piranha)
		return !p->setup.authenticated;
	if (h->incarnation == p->partner.incarnation)
		return h->sequence > p->partner.sequence;
	return !p->setup.authenticated || (h->echo_incarnation == p->incarnation && h->echo_sequence > p->sequence_floor);
}

static void compare_files(struct pulse *p)
{
	bool differ = p->partner.digest && p->digest && p->partner.digest != p->digest;

	if (differ != p->files_differ)
		clu_out_note(p->out, differ ? CLU_WARNING : CLU_NOTICE, "pulse.file", p->setup.file, "",
			differ ? "differs" : "equal",
			differ ? "the partner's lvs.cf differs from this one; copy the right one to the other router"
			       : "both routers have the same lvs.cf",
			NULL);
	p->files_differ = differ;
}

static void follow_partners_start(struct pulse *p, const struct pulse_heartbeat *h)
{
	if (h->state == PULSE_ACTIVE || h->incarnation != p->partner.incarnation || h->digest != p->partner.digest)
		p->partner_barred_until_ms = 0;
	else if (p->partner.state == PULSE_STARTING && h->fitness.health == PULSE_UNABLE)
		p->partner_barred_until_ms = p->now_ms + FAILBACK_AFTER_FAILURE_MS;
}

static void on_heartbeat(struct pulse *p, const struct clu_device *d)
{
	struct pulse_heartbeat h;

	if (pulse_heartbeat_read(d->data, d->len, &h) < 0 || d->id >= PULSE_CHANNELS) {
		clu_out_note(p->out, CLU_WARNING, "pulse.heartbeat", "partner", "", "refused",
			"bad heartbeat packet; the partner must run pulse", NULL);
		return;
	}
	/* Our own heartbeat, sent back, has a valid MAC too. */
	if (!h.piranha && h.incarnation == p->incarnation)
		return;
	if (h.incarnation == p->partner.incarnation && h.sequence == p->partner.sequence && !h.piranha) {
		/* The copy from the other channel. */
		p->channel_heard_ms[d->id] = p->heard_ms;
		return;
	}
	if (!is_fresh(p, &h)) {
		/* A partner that has restarted needs an echo for its proof. A replay gets one too, and changes nothing else. */
		if (!h.piranha && h.incarnation != p->partner.incarnation)
			send_heartbeat(p, &h);
		return;
	}
	if (h.fos != p->setup.fos) {
		clu_out_note(p->out, CLU_ERR, "pulse.heartbeat", "partner", "", "conflict",
			"Incompatible heartbeat received -- other system not using identical services;"
			" write the same service into both files",
			NULL);
	}
	if (!h.piranha && h.primary == p->setup.primary) {
		clu_out_note(p->out, CLU_ERR, "pulse.heartbeat", "partner", "", "conflict",
			"both routers have the same role; write the same primary and backup into both files", NULL);
	}
	if (h.incarnation != p->partner.incarnation || h.piranha != p->partner.piranha || !p->partner_alive ||
		!pulse_fitness_equal(&h.fitness, &p->partner.fitness))
		answer_soon(p);
	if (h.state == PULSE_CLAIMING)
		p->next_send_ms = p->now_ms;
	if (!p->partner_alive || h.state != p->partner.state)
		clu_out_note(p->out, CLU_NOTICE, "pulse.partner", "partner", p->partner_alive ? state_names[p->partner.state] : "silent",
			state_names[h.state], "its heartbeat says so", "health=%s", health_names[h.fitness.health]);
	/* It may have served while it was silent. */
	p->announce_due |= p->state == PULSE_ACTIVE && (h.state == PULSE_ACTIVE || !p->partner_alive);
	follow_partners_start(p, &h);
	p->partner = h;
	p->setup.force_active &= !p->setup.fos;
	p->partner_alive = true;
	p->heard_ms = p->channel_heard_ms[d->id] = p->now_ms;
	p->heard_wall_s = p->wall_s;
	p->sequence_floor = p->sent.sequence;
	compare_files(p);
}

/* ---- decisions ---- */

static bool can_claim(const struct pulse *p)
{
	return p->found.has_other_clients && p->found.connected && p->found.reach.plan && health(p) != PULSE_UNABLE;
}

static bool awaits_release(const struct pulse *p)
{
	return can_claim(p) && (!p->released_ms || p->now_ms < p->released_ms);
}

static const char *why_start(const struct pulse *p)
{
	if (health(p) == PULSE_UNABLE || (is_cut_off(p) && !p->setup.force_active))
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
		move(p, PULSE_STARTING, why);
	} else if (why && p->state == PULSE_STANDBY) {
		move(p, PULSE_CLAIMING, why);
	} else if (!why && p->state == PULSE_CLAIMING) {
		move(p, PULSE_STANDBY, "the claim is withdrawn");
	} else if (!why && p->setup.fos && !p->shutting_down && p->now_ms >= p->next_job_ms) {
		p->next_job_ms = p->now_ms + CHECK_MS;
		run_lvsd(p, JOB_STANDBY);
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
	uint64_t half = p->setup.pair.deadtime_ms / 2;

	/* Failback waits until the primary has received the connections. */
	if (!fitter)
		return p->setup.pair.deadtime_ms;
	/* A track has waited already, by its fall. fitness_program has none. */
	if (!p->found.program_fails && p->found.reach.failed_tracks > p->partner.fitness.reach.failed_tracks)
		return 2 * ANSWER_PAUSE_MS;
	/* Both routers notice a dead server, but not in the same round. */
	return p->found.no_link[0] || p->links != PULSE_HEALTHY || half < YIELD_MS ? YIELD_MS : half;
}

/* Each attempt of the partner is a gap for the clients, unless this router reaches nobody anyway. */
static bool is_partner_barred(const struct pulse *p)
{
	return p->now_ms < p->partner_barred_until_ms && !has_lost_a_network(&p->found) &&
	       (p->found.reach.servers || !p->partner.fitness.reach.servers);
}

static const char *why_yield(struct pulse *p)
{
	bool standing_by = partner_is(p, PULSE_STANDBY) && !is_partner_barred(p);
	bool fitter = standing_by && compare_with_partner(p) < 0;

	if (!fitter && !(standing_by && p->partner.wants_failback && health(p) != PULSE_UNABLE && !outranks_partner(p))) {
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
	if (p->links == PULSE_UNABLE)
		return "local link failure";
	if (is_cut_off(p) && p->now_ms >= heartbeat_overdue_ms(p))
		return why_fitter(p);
	if (partner_is(p, PULSE_ACTIVE) && (p->partner.piranha ? piranha_wins : !outranks_partner(p)))
		return "partner active";
	return why_yield(p);
}

static void decide_active(struct pulse *p)
{
	const char *why = why_stop(p);

	p->setup.force_active = false;
	if (why) {
		move(p, PULSE_STOPPING, why);
	} else if (p->reload_due) {
		p->reload_due = false;
		run_lvsd(p, JOB_RELOAD);
	} else if (p->announce_due && !partner_is(p, PULSE_ACTIVE)) {
		p->announce_due = false;
		run_lvsd(p, JOB_ANNOUNCE);
	} else if (p->now_ms >= p->next_job_ms && p->announcements_due) {
		p->next_job_ms = p->now_ms + ANNOUNCE_MS;
		run_lvsd(p, JOB_ANNOUNCE);
	} else if (p->now_ms >= p->next_job_ms) {
		run_lvsd(p, JOB_CHECK);
	}
}

static void decide(struct pulse *p)
{
	if (p->partner_alive && p->now_ms >= p->heard_ms + p->setup.pair.deadtime_ms) {
		p->partner_alive = false;
		clu_out_note(p->out, CLU_WARNING, "pulse.partner", "partner", state_names[p->partner.state], "silent",
			"no heartbeat within deadtime", NULL);
	}
	if (p->child)
		return;
	if (p->state == PULSE_ACTIVE) {
		decide_active(p);
	} else if (p->state == PULSE_PROBING && (p->shutting_down || partner_is(p, PULSE_ACTIVE))) {
		move(p, PULSE_STOPPING, p->shutting_down ? "pulse ends" : "partner active");
	} else if (p->state == PULSE_PROBING && p->now_ms >= p->next_job_ms) {
		run_lvsd(p, JOB_CHECK);
	} else if (p->state == PULSE_STOPPING && (p->shutting_down || p->now_ms >= p->next_job_ms)) {
		run_lvsd(p, JOB_STOP);
	} else if (p->state == PULSE_STANDBY || p->state == PULSE_CLAIMING) {
		decide_inactive(p);
	}
}

static void note_findings(struct pulse *p, const struct pulse_findings *f)
{
	const struct pulse_findings *old = &p->found;

	if (strcmp(f->no_link, old->no_link))
		clu_out_note(p->out, f->no_link[0] ? CLU_WARNING : CLU_NOTICE, "pulse.link",
			f->no_link[0] ? f->no_link : old->no_link, "", f->no_link[0] ? "down" : "up",
			f->no_link[0] ? "a device of a floating address has no link; check cable and switch" : "the link is back", NULL);
	if (f->reach.plan && f->reach.lost_networks != old->reach.lost_networks)
		clu_out_note(p->out, f->reach.lost_networks ? CLU_WARNING : CLU_NOTICE, "pulse.network", "public network", "",
			f->reach.lost_networks ? "silent" : "answers",
			f->reach.lost_networks ? "no gateway or neighbour answers; check the switch port and its VLAN"
					       : "a gateway or neighbour answers again",
			"silent=%u", f->reach.lost_networks);
}

/* Early enough to free the addresses within deadtime, and late enough to know whether the same fault has hit this router. */
static void send_beacon_if_due(struct pulse *p)
{
	uint64_t due_ms = (heartbeat_overdue_ms(p) + p->heard_ms + p->setup.pair.deadtime_ms) / 2;
	bool due = p->found.has_other_clients && (!p->partner_alive || p->now_ms >= due_ms);
	bool claims = due && can_claim(p);

	if (!claims)
		p->released_ms = 0;
	else if (!p->released_ms)
		p->released_ms = p->now_ms + RELEASE_MS;
	if (claims || (due && p->state == PULSE_ACTIVE))
		clu_out_device(p->out, PULSE_DEVICE_BEACON, claims ? PULSE_BEACON_CLAIM : PULSE_BEACON_HOLD, "", 0);
}

static void on_findings(struct pulse *p, const struct pulse_findings *f)
{
	bool recovered = has_lost_a_network(&p->found) && !has_lost_a_network(f);
	bool servers_are_back = p->found.reach.plan && !p->found.reach.servers && f->reach.servers;

	note_findings(p, f);
	/* lvsd then discards what its checks have seen meanwhile. */
	p->announce_due |= (p->state == PULSE_ACTIVE || p->state == PULSE_STARTING) && (recovered || servers_are_back);
	if (recovered)
		p->cut_off_until_ms = p->now_ms + p->setup.pair.deadtime_ms;
	/* What was not heard in isolation says nothing of the partner. */
	if (!p->partner_alive && (f->isolated != p->found.isolated || (f->isolated && p->found.no_link[0] && !f->no_link[0])))
		p->heard_ms = p->now_ms;
	p->found = *f;
	send_beacon_if_due(p);
}

static void on_file(struct pulse *p, const struct clu_device *d)
{
	p->digest = d->id;
	snprintf(p->file_fault, sizeof(p->file_fault), "%.*s", (int)d->len, d->len ? (const char *)d->data : "");
	if (d->len)
		clu_out_note(p->out, CLU_ERR, "pulse.file", p->setup.file, "", "faulty", p->file_fault, NULL);
}

static void on_device(struct pulse *p, const struct clu_device *d)
{
	if (d->what == PULSE_DEVICE_HEARTBEAT) {
		on_heartbeat(p, d);
	} else if (d->what == PULSE_DEVICE_LINKS && (enum pulse_health)d->result != p->links) {
		clu_out_note(p->out, CLU_WARNING, "pulse.links", "links", health_names[p->links], health_names[d->result],
			link_events[d->result], NULL);
		p->links = (enum pulse_health)d->result;
		/* What was not heard without a link says nothing of the partner. */
		if (!p->partner_alive)
			p->heard_ms = p->now_ms;
	} else if (d->what == PULSE_DEVICE_FINDINGS) {
		struct pulse_findings found;

		on_findings(p, memcpy(&found, d->data, sizeof(found)));
	} else if (d->what == PULSE_DEVICE_BEACON) {
		/* It outlasts the partner's pause after a failed start. */
		p->beacon_until_ms[d->id] = p->now_ms + 2 * p->setup.pair.deadtime_ms;
	} else if (d->what == PULSE_DEVICE_DIGEST) {
		on_file(p, d);
	} else if (d->what == PULSE_DEVICE_RELOAD) {
		p->reload_due = true;
	}
}

static int step(void *core, const struct clu_event *ev, struct clu_out *out)
{
	struct pulse *p = core;

	p->out = out;
	p->now_ms = ev->now_ms;
	p->wall_s = (time_t)(ev->wall_us / 1000000);
	if (ev->type == CLU_EV_START && !p->n_children) {
		p->incarnation = ev->u.start.incarnation;
		p->heard_ms = p->now_ms;
		clu_out_note(out, CLU_NOTICE, "pulse.role", "pulse", "", p->setup.primary ? "primary" : "backup",
			p->setup.primary ? "STARTING PULSE AS MASTER" : "STARTING PULSE AS BACKUP", NULL);
		run_lvsd(p, JOB_CHECK);
	} else if (ev->type == CLU_EV_CHILD) {
		on_child(p, &ev->u.child);
	} else if (ev->type == CLU_EV_DEVICE) {
		on_device(p, &ev->u.device);
	} else if (ev->type == CLU_EV_REQUEST) {
		clu_out_reply(out, ev->u.request.client, -EOPNOTSUPP, NULL, 0);
	} else if (ev->type == CLU_EV_SHUTDOWN) {
		p->shutting_down = true;
	}
	if (!p->n_children)
		return clu_out_error(out);
	decide(p);
	send_if_due(p);
	if (p->shutting_down && p->state == PULSE_STANDBY && !p->child && !p->command) {
		send_heartbeat(p, &p->partner); /* again: if it is lost, the partner waits for deadtime */
		clu_out_exit(out);
	}
	return clu_out_error(out);
}

static uint64_t deadline(const void *core)
{
	const struct pulse *p = core;
	bool has_jobs = p->state == PULSE_ACTIVE || p->state == PULSE_STOPPING || p->state == PULSE_PROBING || p->setup.fos;
	const uint64_t times[] = { p->setup.alone ? 0 : p->next_send_ms, p->heard_ms + p->setup.pair.deadtime_ms, p->yield_ms,
		p->unable_until_ms, p->released_ms, has_jobs ? p->next_job_ms : 0,
		p->found.isolated ? heartbeat_overdue_ms(p) : 0 };
	uint64_t first = CLU_NEVER;

	/* A time that has passed waits for the child that runs. */
	for (unsigned i = 0; i < sizeof(times) / sizeof(*times); i++) {
		if (times[i] > p->now_ms && times[i] < first)
			first = times[i];
	}
	return first;
}

static void put_reach(const char *label, const struct pulse_reach *reach, struct clu_buf *ret)
{
	if (reach->plan)
		clu_buf_printf(ret, "%s: real servers %u, silent public networks %u\n", label, reach->servers, reach->lost_networks);
}

static const char *warning_of(const struct pulse *p)
{
	if (p->found.reach.failed_tracks)
		return p->found.track_fault;
	return p->warning[0] || lacks_file(p) ? p->warning : p->file_fault;
}

static const char *shown_health(enum pulse_health h, bool warned)
{
	return health_names[warned && h == PULSE_HEALTHY ? PULSE_DEGRADED : h];
}

static void dump(const void *core, struct clu_buf *ret)
{
	static const char *const channels[PULSE_CHANNELS] = { "public", "private" };
	const struct pulse *p = core;
	/* A warning is no reason to move: the partner would have to start with the same file. */
	const char *warning = warning_of(p);
	char when[32];
	struct tm tm;

	clu_buf_printf(ret, "role: %s\nstate: %s\nhealth: %s\n", p->setup.primary ? "primary" : "backup", state_names[p->state],
		shown_health(health(p), *warning));
	if (has_failed(p))
		clu_buf_printf(ret, "failure: %s\n", p->failure);
	else if (lacks_file(p))
		clu_buf_printf(ret, "failure: %s\n", p->file_fault);
	else if (p->found.no_link[0])
		clu_buf_printf(ret, "failure: device %s has no link\n", p->found.no_link);
	else if (p->found.isolated)
		clu_buf_str(ret, "failure: no gateway or neighbour answers on the public network\n");
	if (*warning)
		clu_buf_printf(ret, "warning: %s%s\n", warning, p->found.reach.failed_tracks ? "; the log says why" : "");
	if (p->found.reach.failed_tracks)
		clu_buf_printf(ret, "unfit: %s\n", p->found.track_fault);
	put_reach("reach", &p->found.reach, ret);
	if (p->partner_alive)
		put_reach("partner's reach", &p->partner.fitness.reach, ret);
	if (p->stop_failed)
		clu_buf_str(ret, "stop: has failed and is repeated; the partner cannot take over; the log says why\n");
	if (p->heard_wall_s && gmtime_r(&p->heard_wall_s, &tm) && strftime(when, sizeof(when), "%FT%TZ", &tm))
		clu_buf_printf(ret, "last heartbeat: %s\n", when);
	if (!p->partner_alive) {
		clu_buf_printf(ret, "partner: %s\n", p->setup.alone ? "none" : "silent");
		return;
	}
	clu_buf_printf(ret, "partner: %s, %s\nheard on:", state_names[p->partner.state],
		p->partner.piranha ? "Piranha"
				   : shown_health(p->partner.fitness.health, p->partner.fitness.reach.failed_tracks));
	for (unsigned i = 0; i < PULSE_CHANNELS; i++) {
		if (p->channel_heard_ms[i] && p->now_ms < p->channel_heard_ms[i] + p->setup.pair.deadtime_ms)
			clu_buf_printf(ret, " %s", channels[i]);
	}
	clu_buf_printf(ret, "\nlvs.cf: %s\n", p->files_differ ? "differs from the partner's" : p->partner.piranha ? "not compared"
														  : "equal");
}

const struct clu_core_ops pulse_ops = {
	.name = "pulse",
	.proto_min = 1,
	.proto_max = 1,
	.step = step,
	.deadline = deadline,
	.dump = dump,
};
