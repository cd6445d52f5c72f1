/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Heartbeats to and from the partner. */
#include "config.h"

#include "pulse_core_priv.h"

static bool wants_failback(const struct pulse *p)
{
	return p->setup.pair.failback && p->setup.primary && p->now_ms >= p->no_failback_until_ms && !p->found.tracks_pending;
}

/* echo: the received heartbeat that this one confirms. */
void pulse_send_heartbeat(struct pulse *p, const struct pulse_heartbeat *echo)
{
	struct pulse_heartbeat h = {
		.state = p->state,
		.fitness = pulse_own_fitness(p),
		.primary = p->setup.primary,
		.wants_failback = wants_failback(p),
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

void pulse_send_if_due(struct pulse *p)
{
	struct pulse_fitness own = pulse_own_fitness(p);
	bool hurry = p->state == PULSE_CLAIMING && p->setup.pair.keepalive_ms > ANSWER_PAUSE_MS;

	if (p->now_ms < p->next_send_ms && p->state == p->sent.state && pulse_fitness_equal(&own, &p->sent.fitness))
		return;
	p->sent_ms = p->now_ms;
	p->next_send_ms = p->now_ms + (hurry ? ANSWER_PAUSE_MS : p->setup.pair.keepalive_ms);
	pulse_send_heartbeat(p, &p->partner);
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

void pulse_on_heartbeat(struct pulse *p, const struct clu_device *d)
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
			pulse_send_heartbeat(p, &h);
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
		clu_out_note(p->out, CLU_NOTICE, "pulse.partner", "partner", p->partner_alive ? pulse_state_names[p->partner.state] : "silent",
			pulse_state_names[h.state], "its heartbeat says so", "health=%s", pulse_health_names[h.fitness.health]);
	/* It may have served while it was silent. */
	p->announce_due |= p->state == PULSE_ACTIVE && (h.state == PULSE_ACTIVE || !p->partner_alive);
	if (!p->partner_alive)
		p->backlog_until_ms = p->now_ms + BACKLOG_MS;
	follow_partners_start(p, &h);
	p->partner = h;
	p->setup.force_active &= !p->setup.fos;
	p->partner_alive = true;
	p->heard_ms = p->channel_heard_ms[d->id] = p->now_ms;
	p->heard_wall_s = p->wall_s;
	p->sequence_floor = p->sent.sequence;
	compare_files(p);
}
