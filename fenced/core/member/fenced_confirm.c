/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The master confirms a fencing when every storage server has cut the victim off (fenced_storage.c). */
#include "fenced_member.h"

/*
 * A lost server may only be out of reach. It counts until its fence method has succeeded, so two never wait for each other.
 * A domain without members fences nobody: there a returned victim must be let in, to fence that server.
 */
static bool may_write(const struct fdom *d, const struct fdom_node *n)
{
	if (n->local->v.success.how != FDOM_H_NONE || n->v.proof.how == FDOM_H_EXTERNAL)
		return false;
	return (n->serves && n->present) || (n->served && (n->present || d->domain.master));
}

uint32_t fdom_storage_reachable(const struct fdom *d, const struct fdom_node *victim)
{
	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		const struct fdom_node *n = &d->domain.nodes[i];

		if (n != victim && may_write(d, n) && n->local->cut_seq < victim->v.seq)
			return n->nodeid;
	}
	return 0;
}

void fdom_confirm(struct fdom *d, const struct fdom_node *victim)
{
	struct fdom_done *success = &victim->local->v.success;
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
