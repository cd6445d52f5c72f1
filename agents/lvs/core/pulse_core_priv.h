/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of pulse's core share. */
#ifndef PULSE_CORE_PRIV_H
#define PULSE_CORE_PRIV_H

#include <time.h>

#include "clu_out.h"
#include "pulse_core.h"

#define CHECK_MS 2000 /* of lvsd, and between attempts to stop it */
#define ANNOUNCE_MS 1000
#define FAILBACK_AFTER_FAILURE_MS 300000
#define ANSWER_PAUSE_MS 50
#define BACKLOG_MS 250

/* The lowest byte of a child's id. */
enum job { JOB_CHECK,
	JOB_START,
	JOB_STOP,
	JOB_STANDBY,
	JOB_RELOAD,
	JOB_ANNOUNCE,
	JOB_COMMAND };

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
	char needs_restart[32]; /* a key that has changed, and counts only at a start; "" = none */
	bool serving; /* active_cmd is due or ran last, not inactive_cmd */
	enum lvs_pair_command last_command;
	uint64_t command; /* its id while it runs, 0 = none */
	uint64_t incarnation, digest;
	uint64_t child, n_children; /* the lvsd command that runs, 0 = none */
	unsigned failed_checks, announcements_due;
	uint64_t next_job_ms; /* of the next check, or attempt to stop */
	uint64_t unable_until_ms, no_failback_until_ms;
	uint64_t partner_barred_until_ms; /* its start has failed, with the file that it still has */
	uint64_t yield_ms; /* 0, or when to leave the service to a partner that stands by */
	uint64_t backlog_until_ms; /* heartbeats after a silence may be old: the kernel queues them while ARP gets no answer */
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

extern const char *const pulse_state_names[PULSE_NSTATES];
extern const char *const pulse_health_names[PULSE_NHEALTHS];

/* pulse_core_decide.c */
bool pulse_has_failed(const struct pulse *p);
bool pulse_lacks_file(const struct pulse *p);
enum pulse_health pulse_own_health(const struct pulse *p);
bool pulse_has_lost_a_network(const struct pulse_findings *f);
struct pulse_fitness pulse_own_fitness(const struct pulse *p);
uint64_t pulse_heartbeat_overdue_ms(const struct pulse *p);
bool pulse_partner_is(const struct pulse *p, enum pulse_state state);
void pulse_decide(struct pulse *p);
void pulse_send_beacon_if_due(struct pulse *p);

/* pulse_core_jobs.c */
void pulse_run_lvsd(struct pulse *p, enum job job);
void pulse_run_command_if_due(struct pulse *p);
void pulse_move(struct pulse *p, enum pulse_state to, const char *why);
void pulse_on_child(struct pulse *p, const struct clu_child_end *e);

/* pulse_core_partner.c */
void pulse_send_heartbeat(struct pulse *p, const struct pulse_heartbeat *echo);
void pulse_send_if_due(struct pulse *p);
void pulse_on_heartbeat(struct pulse *p, const struct clu_device *d);

/* pulse_core_status.c */
void pulse_on_request(struct pulse *p, const struct clu_request *request);
void pulse_dump(const void *core, struct clu_buf *ret);

#endif
