/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What every survivor does for an early ring (fenced_early.c): it consents, prepares the fencing, and records the cause. */
#include <stdio.h>

#include "fenced_exec_priv.h"

static const char *const causes[FDOM_NCAUSES] = {
	[FDOM_CAUSE_NONE] = "there is evidence that it is dead",
	[FDOM_CAUSE_OFF] = "its fence device reports it as off",
	[FDOM_CAUSE_COROSYNC] = "it has announced that its corosync died",
	[FDOM_CAUSE_DUMP] = "it has announced a kernel dump",
	[FDOM_CAUSE_BOOT] = "it has announced a new boot",
};

bool fdom_consent_give(struct fdom *d, uint32_t nodeid)
{
	struct fdom_consent *c = &d->exec->consent;

	if (c->nodeid != nodeid && d->now_ms < c->until_ms)
		return false;
	*c = (struct fdom_consent){ .nodeid = nodeid, .until_ms = d->now_ms + FDOM_EXTEND_MS };
	return true;
}

static bool lists(const Hawser__FdomDatagram *m, uint32_t nodeid)
{
	for (size_t i = 0; i < m->n_dead; i++)
		if (m->dead[i]->nodeid == nodeid)
			return true;
	return false;
}

void fdom_prepare_dead(struct fdom *d, const Hawser__FdomDatagram *m)
{
	const struct fdom_node *n = d->domain.nodes, *end = n + d->domain.n_nodes;

	while (n < end && (!n->member || lists(m, n->nodeid)))
		n++;
	if (n == end || n->nodeid != d->self)
		return;
	for (n = d->domain.nodes; n < end; n++) {
		if (!n->member || !lists(m, n->nodeid) || fdom_contact(n)->prepared)
			continue;
		fdom_contact(n)->prepared = true;
		fdom_prepare(d, n->nodeid);
	}
}

void fdom_on_propose(struct fdom *d, const struct fdom_node *from, const Hawser__FdomDatagram *m)
{
	struct fdom_totem_order o = { .verb = FDOM_TOTEM_EXTEND, .until_ms = d->now_ms + FDOM_EXTEND_MS };
	Hawser__FdomDatagram alive = HAWSER__FDOM_DATAGRAM__INIT;

	if (lists(m, d->self)) {
		alive.kind = HAWSER__FDOM_DATAGRAM__KIND__PONG;
		alive.echo = m->serial;
		fdom_datagram_send(d, from, NULL, &alive);
		return;
	}
	if (!d->settings.early_ring || !from->present || !fdom_consent_give(d, from->nodeid))
		return;
	d->exec->consent.order = o.id = ++d->local.channel.serial;
	d->exec->consent.echo = m->serial;
	clu_out_device(d->out, FDOM_DEVICE_TOTEM, 0, &o, sizeof(o));
	fdom_prepare_dead(d, m);
}

void fdom_consent_extended(struct fdom *d, const struct fdom_totem *t)
{
	const struct fdom_consent *c = &d->exec->consent;
	const struct fdom_node *to = fdom_find(d, c->nodeid);
	Hawser__FdomDatagram m = HAWSER__FDOM_DATAGRAM__INIT;

	if (t->id != c->order || !t->done || !to)
		return;
	m.kind = HAWSER__FDOM_DATAGRAM__KIND__CONSENT;
	m.echo = c->echo;
	m.joins = t->joins;
	fdom_datagram_send(d, to, NULL, &m);
}

void fdom_note_forced(struct fdom *d, uint32_t by, const Hawser__FdomDatagram *m)
{
	for (size_t i = 0; i < m->n_dead; i++) {
		const uint32_t cause = m->dead[i]->cause < FDOM_NCAUSES ? m->dead[i]->cause : FDOM_CAUSE_NONE;
		char why[FDOM_TEXT];

		snprintf(why, sizeof(why), "%s, so %s has ended corosync's wait for it", causes[cause], fdom_name(d, by));
		clu_out_note(d->out, CLU_NOTICE, "fdom.early", fdom_name(d, m->dead[i]->nodeid), "silent", "dead", why,
			"nodeid=%u by=%u", m->dead[i]->nodeid, by);
	}
}
