/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A write of a victim can outlive its power: the write may wait in the socket or the disk queue of a storage server
 * (gnbd_serv), and would land on top of what the next owner writes. So each server reports to its own fenced which victims
 * it has cut off, that fenced tells the group, and the master confirms a fencing only when no server is missing. The agents
 * do not wait: the servers work while the power switch does.
 *
 * A write also outlives a server that is killed. So a node counts as a server until the kernel has ended its last write.
 *
 * A victim's return and fence_node prove that the victim writes no more, but not that its earlier writes have landed. So where
 * there are servers, the victim keeps such a proof until a member has all reports and says CUT_OFF. The reports are no
 * replicated state: only that message releases the victim.
 *
 * A server's disk may be a mirror that holds writes until the victim is known to be off. So the master announces that with OFF
 * while it waits (clu_lost_awaits_only_storage()).
 */
#include <string.h>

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

	if (serves(d) || (self && (self->serves || self->served)))
		d->local.storage.due = true;
	for (unsigned i = 0; i < d->domain.n_nodes; i++)
		d->domain.nodes[i].local->v.off_sent = false;
}

void fdom_on_storage(struct fdom *d, uint32_t from, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, from);

	if (!n)
		return;
	n->serves = m->serves;
	n->served = false;
	n->local->stopped_serving = !m->serves;
	n->local->heard_ms = d->now_ms;
	n->local->cut_seq = m->victim_seq;
	d->changed = true;
}

/* ---- proofs ---- */

static bool has_other_server(const struct fdom *d, const struct fdom_node *victim)
{
	for (const struct fdom_node *n = d->domain.nodes; n < d->domain.nodes + d->domain.n_nodes; n++)
		if (n != victim && ((n->serves && n->present) || n->served))
			return true;
	return false;
}

void fdom_storage_release(struct fdom *d, struct fdom_node *n, struct fdom_done *done)
{
	if (n->v.proof.how != FDOM_H_NONE && done->how == FDOM_H_MEMBER)
		return;
	if (!has_other_server(d, n)) {
		fdom_victim_release(d, n, done);
		return;
	}
	/* Servers cut off only victims. */
	if (n->v.state == FDOM_V_NONE)
		fdom_victim_add(d, n, FDOM_R_REQUEST, "fence_node has fenced it");
	if (n->v.state == FDOM_V_FENCING)
		fdom_victim_apply(d, n, FDOM_E_ABORT, "it needs no fence agent any more");
	n->external = n->local->v.begun = n->local->v.cut_off_sent = false;
	n->v.proof = (struct fdom_proof){ .how = done->how, .master = done->master };
	memcpy(n->v.proof.power, done->power, sizeof(n->v.proof.power));
	d->changed = true;
}

void fdom_on_cut_off(struct fdom *d, const Hawser__FdomMessage *m)
{
	struct fdom_node *n = fdom_edit(d, m->nodeid);
	struct fdom_done done = { .done_us = m->done_us };

	if (!n || n->v.proof.how == FDOM_H_NONE || n->v.seq != m->victim_seq)
		return;
	done.how = n->v.proof.how;
	done.master = n->v.proof.master;
	memcpy(done.power, n->v.proof.power, sizeof(done.power));
	fdom_victim_release(d, n, &done);
}

void fdom_storage_left(struct fdom_node *n, enum clu_left how)
{
	/* Nobody fences a node that is no victim, so it cannot be waited for. */
	n->served = (n->served || n->serves) && ((n->member && how != CLU_LEFT_CLEAN) || n->v.state != FDOM_V_NONE);
	if (n->v.proof.how == FDOM_H_MEMBER)
		n->v.proof = (struct fdom_proof){ .how = FDOM_H_NONE };
}

static void send_cut_off(struct fdom *d, const struct fdom_node *n)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	if (n->v.proof.how == FDOM_H_NONE || n->local->v.cut_off_sent || d->local.ring.view_due || fdom_storage_reachable(d, n))
		return;
	m.kind = HAWSER__FDOM_KIND__FDOM_CUT_OFF;
	m.nodeid = n->nodeid;
	m.victim_seq = n->v.seq;
	m.done_us = d->wall_us;
	fdom_send(d, &m);
	n->local->v.cut_off_sent = true;
}

void fdom_on_off(struct fdom *d, const Hawser__FdomMessage *m)
{
	const struct fdom_node *n = fdom_find(d, m->nodeid);

	if (n && n->v.state != FDOM_V_NONE && n->v.seq == m->victim_seq)
		n->local->v.off = d->changed = true;
}

static void send_off(struct fdom *d, const struct fdom_node *n)
{
	Hawser__FdomMessage m = HAWSER__FDOM_MESSAGE__INIT;

	if (n->local->v.success.how == FDOM_H_NONE || n->local->v.off_sent || d->domain.proto < FDOM_PROTO_REPORT)
		return;
	m.kind = HAWSER__FDOM_KIND__FDOM_OFF;
	m.nodeid = n->nodeid;
	m.victim_seq = n->v.seq;
	fdom_send(d, &m);
	n->local->v.off_sent = true;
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
	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		fdom_confirm(d, &d->domain.nodes[i]);
		send_off(d, &d->domain.nodes[i]);
		send_cut_off(d, &d->domain.nodes[i]);
	}
}
