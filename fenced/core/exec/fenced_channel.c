/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The channel beside the ring: who handles which datagram, announcements, and the test of each new member's port. */
#include <inttypes.h>
#include <string.h>

#include "clu_state_file.h"
#include "fenced_exec_priv.h"

#define GREETINGS 4
#define GREETING_MS 5000u

/* fenced_announce sends from this record what this daemon cannot send any more. */
void fdom_on_channel(struct fdom *d, const struct clu_device *said)
{
	struct clu_buf text = CLU_BUF_INIT;

	d->local.channel.open = said->id != 0;
	if (!said->len || !d->opt.record_file)
		return;
	clu_buf_printf(&text, FDOM_RECORD_HEADER "%" PRIu32 " %" PRIx64 " %" PRIx64 "\n", d->self, d->local.channel.incarnation,
		d->opt.boot);
	clu_buf_append(&text, said->data, said->len);
	(void)clu_state_file_store(d->out, FDOM_STORE_RECORD, d->opt.record_file, &text, 0600, &d->error);
}

void fdom_record_stored(struct fdom *d, int result)
{
	if (result)
		clu_out_note(d->out, CLU_WARNING, "fdom.channel", d->opt.record_file, "", "",
			"it could not be saved, so this node cannot announce a dump or its next boot; repair the disk",
			"error=\"%s\"", strerror(-result));
}

void fdom_announce(struct fdom *d, enum fdom_cause cause)
{
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;

	m.kind = HAWSER__FDOM_DATAGRAM__KIND__ANNOUNCE;
	m.cause = cause;
	fdom_datagram_broadcast(d, &m);
}

/* Each cause counts once, so a replay renews nothing. */
static void on_announce(const struct fdom *d, struct fdom_contact *c, uint32_t cause)
{
	if (cause <= FDOM_CAUSE_OFF || cause >= FDOM_NCAUSES || c->causes & 1u << cause)
		return;
	c->causes |= 1u << cause;
	c->announced = cause;
	c->announced_ms = d->now_ms;
}

static void dispatch(struct fdom *d, const struct fdom_node *n, const Hawser__FdomDatagram *m)
{
	Hawser__FdomDatagram pong = HAWSER__FDOM_DATAGRAM__INIT;
	struct fdom_contact *c = fdom_contact(n);

	switch ((int)m->kind) {
	case HAWSER__FDOM_DATAGRAM__KIND__PING:
		pong.kind = HAWSER__FDOM_DATAGRAM__KIND__PONG;
		pong.echo = m->serial;
		fdom_datagram_send(d, n, NULL, &pong);
		break;
	case HAWSER__FDOM_DATAGRAM__KIND__PONG:
		c->pong = m->echo;
		break;
	case HAWSER__FDOM_DATAGRAM__KIND__PROPOSE:
		fdom_on_propose(d, n, m);
		break;
	case HAWSER__FDOM_DATAGRAM__KIND__CONSENT:
		c->consent = m->echo;
		c->joins = m->joins;
		break;
	case HAWSER__FDOM_DATAGRAM__KIND__FORCED:
		fdom_note_forced(d, n->nodeid, m);
		break;
	case HAWSER__FDOM_DATAGRAM__KIND__ANNOUNCE:
		on_announce(d, c, m->cause);
		break;
	case HAWSER__FDOM_DATAGRAM__KIND__PAIR:
		fdom_on_paths(d, n, m);
		break;
	default:
		d->local.ignored++;
	}
}

void fdom_on_datagram(struct fdom *d, const struct clu_device *said)
{
	Hawser__FdomDatagram *m = hawser__fdom_datagram__unpack(NULL, said->len, said->data);
	const struct fdom_node *n = m ? fdom_datagram_accept(d, m) : NULL;

	if (n)
		dispatch(d, n, m);
	if (m)
		hawser__fdom_datagram__free_unpacked(m, NULL);
}

static void greet(struct fdom *d, const struct fdom_node *n)
{
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;

	m.kind = HAWSER__FDOM_DATAGRAM__KIND__PING;
	if (fdom_contact(n)->greetings++ < GREETINGS)
		fdom_datagram_send(d, n, NULL, &m);
	else
		clu_out_note(d->out, CLU_WARNING, "fdom.channel", fdom_name(d, n->nodeid), "", "",
			"its fenced does not answer on UDP port " FDOM_PORT ", so failovers wait for corosync's timeouts; "
			"open that port between the nodes",
			NULL);
}

void fdom_channel_progress(struct fdom *d)
{
	struct fdom_channel *c = &d->local.channel;

	if (d->now_ms < c->greet_ms)
		return;
	c->greet_ms = 0;
	/* In an outage the silence has another cause than a closed port. */
	if (!c->open || c->is_overdue || !d->settings.early_ring || !d->local.admitted ||
		d->domain.proto < FDOM_PROTO_REPORT)
		return;
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++) {
		if (!n->present || n->nodeid == d->self || n->v.state != FDOM_V_NONE || fdom_contact(n)->pong ||
			fdom_contact(n)->greetings > GREETINGS)
			continue;
		greet(d, n);
		c->greet_ms = d->now_ms + GREETING_MS;
	}
}
