/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The status of pulse: as a message for programs, and as the text of "pulse --status". */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "pulse.pb-c.h"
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

struct status {
	Hawser__PulseStatus is;
	char no_link[64], when[32], channels[32];
};

static const char *failure_of(const struct pulse *p, struct status *s)
{
	if (pulse_has_failed(p))
		return p->failure;
	if (pulse_lacks_file(p))
		return p->file_fault;
	if (p->found.no_link[0]) {
		snprintf(s->no_link, sizeof(s->no_link), "device %s has no link", p->found.no_link);
		return s->no_link;
	}
	if (p->found.required_fails)
		return p->found.track_fault;
	return p->found.isolated ? "no gateway or neighbour answers on the public network" : "";
}

static void describe_partner(const struct pulse *p, struct status *s)
{
	static const char *const channels[PULSE_CHANNELS] = { "public", "private" };
	const char *health = shown_health(p->partner.fitness.health, p->partner.fitness.reach.failed_tracks);
	char *end = s->channels;

	s->is.partner_state = (char *)pulse_state_names[p->partner.state];
	s->is.partner_health = (char *)(p->partner.piranha ? "Piranha" : health);
	for (unsigned i = 0; i < PULSE_CHANNELS; i++) {
		if (p->channel_heard_ms[i] && p->now_ms < p->channel_heard_ms[i] + p->setup.pair.deadtime_ms)
			end = stpcpy(stpcpy(end, *s->channels ? " " : ""), channels[i]);
	}
	s->is.heard_on = s->channels;
	s->is.file_state = (char *)(p->partner.piranha ? "unknown" : "equal");
	if (p->files_differ)
		s->is.file_state = (char *)"differs";
}

static void describe(const struct pulse *p, struct status *s)
{
	struct tm tm;

	*s = (struct status){ .is = HAWSER__PULSE_STATUS__INIT };
	s->is.role = (char *)(p->setup.primary ? "primary" : "backup");
	s->is.state = (char *)pulse_state_names[p->state];
	/* A warning is no reason to move: the partner would have to start with the same file. */
	s->is.health = (char *)shown_health(pulse_own_health(p), *warning_of(p) || *p->needs_restart);
	s->is.failure = (char *)failure_of(p, s);
	if (p->found.reach.failed_tracks)
		s->is.unfit = (char *)p->found.track_fault;
	if (p->stop_failed)
		s->is.stop = (char *)"has failed and is repeated; the partner cannot take over; the log says why";
	if (p->heard_wall_s && gmtime_r(&p->heard_wall_s, &tm) && strftime(s->when, sizeof(s->when), "%FT%TZ", &tm))
		s->is.last_heartbeat = s->when;
	if (p->partner_alive)
		describe_partner(p, s);
	else
		s->is.partner_state = (char *)(p->setup.alone ? "none" : "silent");
}

void pulse_on_request(struct pulse *p, const struct clu_request *request)
{
	Hawser__PulseRequest *q = hawser__pulse_request__unpack(NULL, request->len, request->data);
	struct status s;

	describe(p, &s);
	if (q && !strcmp(q->verb, "status"))
		clu_out_reply_pb(p->out, request->client, 0, &s.is.base);
	else
		clu_out_reply(p->out, request->client, -EOPNOTSUPP, NULL, 0);
	if (q)
		hawser__pulse_request__free_unpacked(q, NULL);
}

static void put_line(const char *label, const char *text, struct clu_buf *ret)
{
	if (*text)
		clu_buf_printf(ret, "%s: %s\n", label, text);
}

void pulse_dump(const void *core, struct clu_buf *ret)
{
	const struct pulse *p = core;
	const char *warning = warning_of(p);
	struct status s;

	describe(p, &s);
	clu_buf_printf(ret, "role: %s\nstate: %s\nhealth: %s\n", s.is.role, s.is.state, s.is.health);
	put_line("failure", s.is.failure, ret);
	if (*warning)
		clu_buf_printf(ret, "warning: %s%s\n", warning, p->found.reach.failed_tracks ? "; the log says why" : "");
	else if (*p->needs_restart)
		clu_buf_printf(ret, "warning: " PULSE_NEEDS_RESTART "\n", p->needs_restart);
	put_line("unfit", s.is.unfit, ret);
	put_reach("reach", &p->found.reach, ret);
	if (p->partner_alive)
		put_reach("partner's reach", &p->partner.fitness.reach, ret);
	put_line("stop", s.is.stop, ret);
	put_line("last heartbeat", s.is.last_heartbeat, ret);
	if (!p->partner_alive) {
		put_line("partner", s.is.partner_state, ret);
		return;
	}
	clu_buf_printf(ret, "partner: %s, %s\nheard on:%s%s\n", s.is.partner_state, s.is.partner_health, *s.channels ? " " : "",
		s.channels);
	if (p->files_differ)
		put_line("lvs.cf", "differs from the partner's", ret);
	else
		put_line("lvs.cf", p->partner.piranha ? "not compared" : "equal", ret);
}
