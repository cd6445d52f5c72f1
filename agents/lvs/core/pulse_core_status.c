/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What "pulse --status" prints. */
#include "config.h"

#include "pulse_core_priv.h"

static void put_reach(const char *label, const struct pulse_reach *reach, struct clu_buf *ret)
{
	if (reach->plan)
		clu_buf_printf(ret, "%s: real servers %u, silent public networks %u\n", label, reach->servers, reach->lost_networks);
}

static const char *warning_of(const struct pulse *p)
{
	if (p->found.reach.failed_tracks)
		return p->found.track_fault;
	return p->warning[0] || pulse_lacks_file(p) ? p->warning : p->file_fault;
}

static const char *shown_health(enum pulse_health h, bool warned)
{
	return pulse_health_names[warned && h == PULSE_HEALTHY ? PULSE_DEGRADED : h];
}

void pulse_dump(const void *core, struct clu_buf *ret)
{
	static const char *const channels[PULSE_CHANNELS] = { "public", "private" };
	const struct pulse *p = core;
	/* A warning is no reason to move: the partner would have to start with the same file. */
	const char *warning = warning_of(p);
	char when[32];
	struct tm tm;

	clu_buf_printf(ret, "role: %s\nstate: %s\nhealth: %s\n", p->setup.primary ? "primary" : "backup",
		pulse_state_names[p->state], shown_health(pulse_own_health(p), *warning || *p->needs_restart));
	if (pulse_has_failed(p))
		clu_buf_printf(ret, "failure: %s\n", p->failure);
	else if (pulse_lacks_file(p))
		clu_buf_printf(ret, "failure: %s\n", p->file_fault);
	else if (p->found.no_link[0])
		clu_buf_printf(ret, "failure: device %s has no link\n", p->found.no_link);
	else if (p->found.required_fails)
		clu_buf_printf(ret, "failure: %s\n", p->found.track_fault);
	else if (p->found.isolated)
		clu_buf_str(ret, "failure: no gateway or neighbour answers on the public network\n");
	if (*warning)
		clu_buf_printf(ret, "warning: %s%s\n", warning, p->found.reach.failed_tracks ? "; the log says why" : "");
	else if (*p->needs_restart)
		clu_buf_printf(ret, "warning: " PULSE_NEEDS_RESTART "\n", p->needs_restart);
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
	clu_buf_printf(ret, "partner: %s, %s\nheard on:", pulse_state_names[p->partner.state],
		p->partner.piranha ? "Piranha"
				   : shown_health(p->partner.fitness.health, p->partner.fitness.reach.failed_tracks));
	for (unsigned i = 0; i < PULSE_CHANNELS; i++) {
		if (p->channel_heard_ms[i] && p->now_ms < p->channel_heard_ms[i] + p->setup.pair.deadtime_ms)
			clu_buf_printf(ret, " %s", channels[i]);
	}
	clu_buf_printf(ret, "\nlvs.cf: %s\n", p->files_differ ? "differs from the partner's" : p->partner.piranha ? "not compared"
														  : "equal");
}
