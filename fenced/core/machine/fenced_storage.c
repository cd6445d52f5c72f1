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
#include "fenced_machine_priv.h"

#define LOOK_MS 50u

/* The newest report stays unanswered: an open request is how a core hears of the end of a connection. */
void fdom_storage_report(struct fdom *d, uint64_t client, const Hawser__FencedRequest *q)
{
	if (d->local.storage.client)
		fdom_news_reply(d, d->local.storage.client, 0, NULL);
	d->local.storage = (struct fdom_storage){ .client = client, .cut_seq = q->cut_seq, .origin = q->origin, .due = true };
}

/* While no server is connected. */
void fdom_storage_look(struct fdom *d)
{
	const bool busy = d->opt.storage_busy && d->opt.storage_busy(d->opt.storage_ctx);

	if (busy != (d->local.storage.look_ms != 0))
		d->local.storage.due = true;
	d->local.storage.look_ms = busy ? d->now_ms + LOOK_MS : 0;
}

void fdom_storage_gone(struct fdom *d, uint64_t client)
{
	if (!d->local.storage.client || d->local.storage.client != client)
		return;
	d->local.storage.client = 0;
	d->local.storage.due = true;
	fdom_storage_look(d);
}

static bool serves(const struct fdom *d)
{
	return d->local.storage.client || d->local.storage.look_ms;
}

/* A newcomer has heard no report, and the state of another side of a split may have an old one. */
void fdom_storage_view(struct fdom *d)
{
	const struct fdom_node *self = fdom_find(d, d->self);

	if (serves(d) || (self && self->serves))
		d->local.storage.due = true;
}

void fdom_on_storage(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, from);

	if (!n)
		return;
	n->serves = m->serves;
	n->local->stopped_serving = !m->serves;
	n->local->heard_ms = d->now_ms;
	n->local->cut_seq = m->victim_seq;
	d->changed = true;
}

void fdom_storage_progress(struct fdom *d)
{
	if (d->local.storage.look_ms && d->now_ms >= d->local.storage.look_ms)
		fdom_storage_look(d);
	if (!d->local.admitted)
		return;
	if (d->local.storage.due) {
		Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

		m.kind = HAWSER__FDOM_KIND__FDOM_STORAGE;
		m.serves = serves(d);
		/* The numbers of a state that this node has given up mean other victims now. */
		m.victim_seq = d->local.storage.origin == d->local.origin ? d->local.storage.cut_seq : 0;
		fdom_send(d, &m);
		d->local.storage.due = false;
	}
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		fdom_confirm(d, &d->domain.nodes[i]);
}
