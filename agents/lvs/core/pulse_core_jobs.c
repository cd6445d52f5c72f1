/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The changes of state, and the programs that carry them out. */
#include "config.h"

#include "pulse_core_priv.h"

#include <stdio.h>
#include <string.h>

#define LVSD_DEADLINE_MS 30000
#define FOS_DEADLINE_MS 3600000 /* fos limits each of its commands and checks itself */
#define FOS_ANNOUNCEMENTS 4 /* after that of the start */
#define COMMAND_DEADLINE_MS 60000
#define LVSD_NOT_RUNNING 3
#define FAILED_CHECKS 3 /* in a row: a busy lvsd may miss one */
#define LVSD_NOT_STOPPED "lvsd cannot be stopped; run \"lvsd --stop\" and look at its log"
#define FOS_NOT_STOPPED "the services cannot be stopped; run \"fos --stop\" and look at its log"

static const char *const job_names[JOB_COMMAND] = { "--check", "--ensure", "--stop", "--standby", "--reload", "--announce" };

static uint64_t run(struct pulse *p, enum job job, const char *const *argv, const char *const *env, uint32_t deadline_ms)
{
	struct clu_run r = { .id = ++p->n_children << 8 | job, .argv = argv, .env = env, .deadline_ms = deadline_ms };

	clu_out_run(p->out, &r);
	return r.id;
}

/* fos takes the same commands. */
void pulse_run_lvsd(struct pulse *p, enum job job)
{
	const char *const argv[] = { p->setup.program, job_names[job], "-c", p->setup.file, p->setup.fos ? NULL : "--director",
		p->setup.director, NULL };

	p->child = run(p, job, argv, NULL, p->setup.fos ? FOS_DEADLINE_MS : LVSD_DEADLINE_MS);
}

static enum lvs_pair_command due_command(const struct pulse *p)
{
	bool has_fault = p->found.required_fails || p->found.no_link[0] || p->links == PULSE_UNABLE;

	if (p->serving)
		return LVS_CMD_ACTIVE;
	if (p->shutting_down && *p->setup.pair.commands[LVS_CMD_EXIT])
		return LVS_CMD_EXIT;
	return has_fault && *p->setup.pair.commands[LVS_CMD_FAULT] ? LVS_CMD_FAULT : LVS_CMD_INACTIVE;
}

/*
 * As in Piranha, the command is split at blanks and delays no start or stop. One runs at a time, to keep their order.
 * It is in no shell's command line, where "pkill -f haproxy" would find it.
 */
void pulse_run_command_if_due(struct pulse *p)
{
	const struct lvs_pair *pair = &p->setup.pair;
	char command[LVS_COMMAND_MAX + sizeof("PULSE_CMD=")];
	const char *const argv[] = { "/bin/sh", "-c", pair->shell_commands ? "eval \"$PULSE_CMD\"" : "set -f; exec $PULSE_CMD",
		NULL };
	const char *const env[] = { command, p->setup.primary ? "PULSE_PRIMARY=1" : "PULSE_PRIMARY=0", NULL };

	if (p->command || p->last_command == due_command(p))
		return;
	p->last_command = due_command(p);
	snprintf(command, sizeof(command), "PULSE_CMD=%s", pair->commands[p->last_command]);
	if (*pair->commands[p->last_command])
		p->command = run(p, JOB_COMMAND, argv, env, COMMAND_DEADLINE_MS);
}

/* The only writer of the state. */
void pulse_move(struct pulse *p, enum pulse_state to, const char *why)
{
	const char *service = p->setup.fos ? "fos" : "lvs";
	char text[192];

	if (to == PULSE_STARTING || to == PULSE_STOPPING) {
		snprintf(text, sizeof(text), "%s: %sactivating %s", why, to == PULSE_STOPPING ? "de" : "", service);
		why = text;
	}
	clu_out_note(p->out, CLU_NOTICE, "pulse.state", p->setup.primary ? "primary" : "backup", pulse_state_names[p->state],
		pulse_state_names[to], why, NULL);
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
		pulse_run_command_if_due(p);
	}
	if (to == PULSE_STARTING || to == PULSE_STOPPING)
		pulse_run_lvsd(p, to == PULSE_STARTING ? JOB_START : JOB_STOP);
	if (to == PULSE_STANDBY && !p->shutting_down && !p->setup.alone && !p->setup.fos)
		pulse_run_lvsd(p, JOB_STANDBY);
}

static void give_up(struct pulse *p, const char *why)
{
	p->failed = true;
	p->no_failback_until_ms = p->now_ms + FAILBACK_AFTER_FAILURE_MS;
	pulse_move(p, PULSE_STOPPING, why);
}

/* A service that a crashed pulse has left may miss as many checks as any other. */
static void on_probed(struct pulse *p, int code)
{
	if (!code)
		pulse_move(p, PULSE_ACTIVE, "the service runs here already");
	else if (code == LVSD_NOT_RUNNING)
		pulse_move(p, PULSE_STOPPING, "nothing serves here");
	else if (p->failed_checks >= FAILED_CHECKS)
		pulse_move(p, PULSE_STOPPING, "the service has failed its check");
}

static void on_checked(struct pulse *p, int code)
{
	bool partner_could = pulse_partner_is(p, PULSE_STANDBY) && p->partner.fitness.health != PULSE_UNABLE;

	p->next_job_ms = p->now_ms + CHECK_MS;
	p->failed_checks = code ? p->failed_checks + 1 : 0;
	if (p->state == PULSE_PROBING)
		on_probed(p, code);
	else if (p->setup.fos && partner_could && (code == LVSD_NOT_RUNNING || p->failed_checks >= FAILED_CHECKS))
		give_up(p, "the service has failed its check");
	/* A lost link is no reason to stop while nobody else can serve. */
	else if (code == LVSD_NOT_RUNNING || (p->failed_checks >= FAILED_CHECKS && (partner_could || !p->found.no_link[0])))
		pulse_move(p, PULSE_STARTING, "the service has failed its check");
}

static void on_stopped(struct pulse *p, int code)
{
	p->stop_failed = code != 0;
	p->next_job_ms = p->now_ms + CHECK_MS;
	if (!code)
		pulse_move(p, PULSE_STANDBY, "the service has stopped");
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

void pulse_on_child(struct pulse *p, const struct clu_child_end *e)
{
	enum job job = (enum job)(e->id & 0xff);
	const char *name = job == JOB_COMMAND ? lvs_command_names[p->last_command] : job_names[job];
	int code = e->start_error || e->timed_out ? -1 : e->exit_code;

	if (code && !(code == LVSD_NOT_RUNNING && p->state == PULSE_PROBING))
		clu_out_note(p->out, CLU_ERR, "pulse.child", name, "", "failed",
			e->start_error ? strerror(-e->start_error) : e->tail, "exit=%d timed_out=%d", e->exit_code, e->timed_out);
	if (e->id == p->command)
		p->command = 0;
	if (e->id != p->child)
		return;
	p->child = 0;
	if (code && (job == JOB_START || job == JOB_CHECK))
		keep_failure(p, job, e);
	if (!code && job == JOB_CHECK)
		keep_warning(p, e->tail);
	if (job == JOB_CHECK) {
		on_checked(p, code);
	} else if (job == JOB_START && code) {
		give_up(p, "the service has failed to start");
	} else if (job == JOB_START) {
		pulse_move(p, PULSE_ACTIVE, "the service runs");
	} else if (job == JOB_STOP) {
		/* fos has started nothing, and cannot read lvs.cf. Repeating the stop would keep the partner from starting. */
		on_stopped(p, p->setup.fos && code == LVSD_NOT_RUNNING ? 0 : code);
	} else if (job == JOB_STANDBY && p->setup.fos && code == PULSE_FOS_RUNS_HERE) {
		pulse_move(p, PULSE_STOPPING, "a service runs on the standby");
	} else if (job == JOB_ANNOUNCE && p->announcements_due && !--p->announcements_due) {
		clu_out_note(p->out, CLU_INFO, "pulse.announce", "fos", "", "finished", "gratuitous fos arps finished", NULL);
	}
}
