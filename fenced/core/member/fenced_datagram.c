/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Datagrams between the daemons. The shell proves that a node with the key has sent them; this file, that they are not old. */
#include <errno.h>

#include "fenced_datagram.h"

struct fdom_contact *fdom_contact(const struct fdom_node *n)
{
	if (n->local->contact.incarnation != n->incarnation)
		n->local->contact = (struct fdom_contact){ .incarnation = n->incarnation };
	return &n->local->contact;
}

void fdom_datagram_send(struct fdom *d, const struct fdom_node *to, const struct fdom_network *path, Hawser__FdomDatagram *m)
{
	const struct fdom_node *self = fdom_find(d, d->self);
	const struct fdom_network links = { 0 };
	struct clu_buf bytes = CLU_BUF_INIT;
	void *room;

	if (!d->local.channel.open || !self)
		return;
	m->from = d->self;
	m->incarnation = self->incarnation;
	m->to_incarnation = to->incarnation;
	if (!m->serial)
		m->serial = ++d->local.channel.serial;
	clu_buf_append(&bytes, path ? path : &links, sizeof(links));
	room = clu_buf_grow(&bytes, hawser__fdom_datagram__get_packed_size(m));
	if (room) {
		hawser__fdom_datagram__pack(m, room);
		clu_out_device(d->out, FDOM_DEVICE_DATAGRAM, to->nodeid, bytes.data, bytes.len);
	} else {
		d->error = -ENOMEM;
	}
	clu_buf_free(&bytes);
}

void fdom_datagram_broadcast(struct fdom *d, Hawser__FdomDatagram *m)
{
	m->serial = ++d->local.channel.serial;
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n->present && n->nodeid != d->self)
			fdom_datagram_send(d, n, NULL, m);
}

const struct fdom_node *fdom_datagram_accept(struct fdom *d, const Hawser__FdomDatagram *m)
{
	const struct fdom_node *self = fdom_find(d, d->self), *n = fdom_find(d, m->from);
	struct fdom_contact *c;

	if (!self || !n || n == self || n->incarnation != m->incarnation)
		return NULL;
	if (m->kind == HAWSER__FDOM_DATAGRAM__KIND__ANNOUNCE)
		return n;
	c = fdom_contact(n);
	/* Each path brings a copy. Only those of PAIR differ. */
	if (m->to_incarnation != self->incarnation || m->serial < c->serial + (m->kind != HAWSER__FDOM_DATAGRAM__KIND__PAIR))
		return NULL;
	if (m->serial > c->serial)
		c->heard_ms = d->now_ms;
	c->serial = m->serial;
	return n;
}
