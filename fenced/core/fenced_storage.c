/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A write of a victim can outlive its power: the write may wait in the socket or the disk queue of a storage server
 * (gnbd_serv), and would land on top of what the next owner writes. So each server reports to its own fenced which victims
 * it has cut off, that fenced tells the group, and the master confirms a fencing only when no server is missing. The agents
 * do not wait: the servers work while the power switch does.
 *
 * A write also outlives a server that is killed. So a node counts as a server until the kernel has ended its last write.
 *
 * Only the master acts on the reports. A member of an earlier release ignores them, and as master waits for no server.
 */
#include "fenced_priv.h"

#define LOOK_MS 50u

/* The newest report stays unanswered: an open request is how a core hears of the end of a connection. */
void fdom_storage_report(struct fdom *d, uint64_t client, const Hawser__FencedRequest *q)
{
	if (d->storage.client)
		fdom_news_reply(d, d->storage.client, 0, NULL);
	d->storage = (struct fdom_storage){ .client = client, .cut_seq = q->cut_seq, .origin = q->origin, .due = true };
}

/* While no server is connected. */
void fdom_storage_look(struct fdom *d)
{
	const bool busy = d->opt.storage_busy && d->opt.storage_busy(d->opt.storage_ctx);

	if (busy != (d->storage.look_ms != 0))
		d->storage.due = true;
	d->storage.look_ms = busy ? d->now_ms + LOOK_MS : 0;
}

void fdom_storage_gone(struct fdom *d, uint64_t client)
{
	if (!d->storage.client || d->storage.client != client)
		return;
	d->storage.client = 0;
	d->storage.due = true;
	fdom_storage_look(d);
}

static bool serves(const struct fdom *d)
{
	return d->storage.client || d->storage.look_ms;
}

/* A newcomer has heard no report, and the state of another side of a split may have an old one. */
void fdom_storage_view(struct fdom *d)
{
	const struct fdom_node *self = fdom_find(d, d->self);

	if (serves(d) || (self && self->serves))
		d->storage.due = true;
}

void fdom_on_storage(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_find(d, from);

	if (!n)
		return;
	n->serves = m->serves;
	n->stopped_serving = !m->serves;
	n->heard_ms = d->now_ms;
	n->cut_seq = m->victim_seq;
	d->changed = true;
}

/* A server that is a victim itself is not waited for: its own fencing ends all that it has queued. */
uint32_t fdom_storage_reachable(const struct fdom *d, const struct fdom_node *victim)
{
	for (unsigned i = 0; i < d->n_nodes; i++) {
		const struct fdom_node *n = &d->nodes[i];

		if (n->serves && n->present && n->v.state == FDOM_V_NONE && n->cut_seq < victim->v.seq)
			return n->nodeid;
	}
	return 0;
}

void fdom_confirm(struct fdom *d, struct fdom_node *victim)
{
	struct fdom_done *success = &victim->v.success;
	Hawser__FdomMessage m;

	if (success->how == FDOM_H_NONE || fdom_storage_reachable(d, victim))
		return;
	hawser__fdom_message__init(&m);
	m.kind = HAWSER__FDOM_KIND__FDOM_DONE;
	m.nodeid = victim->nodeid;
	m.victim_seq = victim->v.seq;
	m.agent = success->agent;
	m.power = success->power;
	m.started_us = success->started_us;
	m.done_us = d->wall_us;
	m.took_ms = success->took_ms;
	fdom_send(d, &m);
	success->how = FDOM_H_NONE;
}

void fdom_storage_progress(struct fdom *d)
{
	if (d->storage.look_ms && d->now_ms >= d->storage.look_ms)
		fdom_storage_look(d);
	if (!d->admitted)
		return;
	if (d->storage.due) {
		Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

		m.kind = HAWSER__FDOM_KIND__FDOM_STORAGE;
		m.serves = serves(d);
		/* The numbers of a state that this node has given up mean other victims now. */
		m.victim_seq = d->storage.origin == d->origin ? d->storage.cut_seq : 0;
		fdom_send(d, &m);
		d->storage.due = false;
	}
	for (unsigned i = 0; i < d->n_nodes; i++)
		fdom_confirm(d, &d->nodes[i]);
}
