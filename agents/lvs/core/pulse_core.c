/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's events and its deadline. */
#include "config.h"

#include "pulse_core_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const pulse_state_names[PULSE_NSTATES] = { "standby", "probing", "starting", "active", "stopping", "claiming" };
const char *const pulse_health_names[PULSE_NHEALTHS] = { "unable", "degraded", "healthy" };
static const char *const link_events[PULSE_NHEALTHS] = { "Primary NIC: link down", "Private NIC: link down",
	"Local NIC link(s) restored" };

struct pulse *pulse_new(const struct pulse_setup *setup)
{
	struct pulse *p = calloc(1, sizeof(*p));

	if (p)
		*p = (struct pulse){
			.setup = *setup,
			.state = PULSE_PROBING,
			.links = PULSE_HEALTHY,
			.serving = true,
			.last_command = LVS_CMD_ACTIVE,
		};
	return p;
}

enum pulse_state pulse_state(const struct pulse *p)
{
	return p->state;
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

static void on_findings(struct pulse *p, const struct pulse_findings *f)
{
	bool recovered = pulse_has_lost_a_network(&p->found) && !pulse_has_lost_a_network(f);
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
	pulse_send_beacon_if_due(p);
}

static void on_file(struct pulse *p, const struct clu_device *d)
{
	p->digest = d->id;
	snprintf(p->file_fault, sizeof(p->file_fault), "%.*s", (int)d->len, d->len ? (const char *)d->data : "");
	if (d->len)
		clu_out_note(p->out, CLU_ERR, "pulse.file", p->setup.file, "", "faulty", p->file_fault, NULL);
}

static void on_reload(struct pulse *p, const struct clu_device *d)
{
	struct lvs_pair *pair = &p->setup.pair, filed;

	p->reload_due = true;
	if (d->len != sizeof(filed))
		return;
	memcpy(&filed, d->data, sizeof(filed));
	memcpy(pair->commands, filed.commands, sizeof(filed.commands));
	pair->shell_commands = filed.shell_commands;
	pair->failback = filed.failback;
	pair->failback_delay_ms = filed.failback_delay_ms;
}

static void on_device(struct pulse *p, const struct clu_device *d)
{
	if (d->what == PULSE_DEVICE_HEARTBEAT) {
		pulse_on_heartbeat(p, d);
	} else if (d->what == PULSE_DEVICE_LINKS && (enum pulse_health)d->result != p->links) {
		clu_out_note(p->out, CLU_WARNING, "pulse.links", "links", pulse_health_names[p->links],
			pulse_health_names[d->result], link_events[d->result], NULL);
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
		on_reload(p, d);
	} else if (d->what == PULSE_DEVICE_NEEDS_RESTART) {
		snprintf(p->needs_restart, sizeof(p->needs_restart), "%.*s", (int)d->len, d->len ? (const char *)d->data : "");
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
		pulse_run_lvsd(p, JOB_CHECK);
	} else if (ev->type == CLU_EV_CHILD) {
		pulse_on_child(p, &ev->u.child);
	} else if (ev->type == CLU_EV_DEVICE) {
		on_device(p, &ev->u.device);
	} else if (ev->type == CLU_EV_REQUEST) {
		pulse_on_request(p, &ev->u.request);
	} else if (ev->type == CLU_EV_SHUTDOWN) {
		p->shutting_down = true;
	}
	if (!p->n_children)
		return clu_out_error(out);
	pulse_decide(p);
	pulse_run_command_if_due(p);
	pulse_send_if_due(p);
	if (p->shutting_down && p->state == PULSE_STANDBY && !p->child && !p->command) {
		pulse_send_heartbeat(p, &p->partner); /* again: if it is lost, the partner waits for deadtime */
		clu_out_exit(out);
	}
	return clu_out_error(out);
}

static uint64_t deadline(const void *core)
{
	const struct pulse *p = core;
	bool has_jobs = p->state == PULSE_ACTIVE || p->state == PULSE_STOPPING || p->state == PULSE_PROBING || p->setup.fos;
	const uint64_t times[] = { p->setup.alone ? 0 : p->next_send_ms, p->heard_ms + p->setup.pair.deadtime_ms, p->yield_ms,
		p->unable_until_ms, p->released_ms, p->backlog_until_ms, has_jobs ? p->next_job_ms : 0,
		p->found.isolated ? pulse_heartbeat_overdue_ms(p) : 0 };
	uint64_t first = CLU_NEVER;

	/* A time that has passed waits for the child that runs. */
	for (unsigned i = 0; i < sizeof(times) / sizeof(*times); i++) {
		if (times[i] > p->now_ms && times[i] < first)
			first = times[i];
	}
	return first;
}

const struct clu_core_ops pulse_ops = {
	.name = "pulse",
	.proto_min = 1,
	.proto_max = 1,
	.step = step,
	.deadline = deadline,
	.dump = pulse_dump,
};
