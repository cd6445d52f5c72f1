/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Messages from the lock managers of other nodes. One that arrives before its epoch or phase is held back. */
#include <stdlib.h>
#include <string.h>

#include "dlm_space.h"

static void dispatch(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	switch ((enum dlm_msg_type)m->type) {
	case DLM_MSG_REQUEST:
	case DLM_MSG_CONVERT:
	case DLM_MSG_UNLOCK:
	case DLM_MSG_CANCEL:
	case DLM_MSG_ACK:
		dlm_master_message(d, sp, from, m);
		break;
	case DLM_MSG_DONE:
	case DLM_MSG_BLOCKS:
	case DLM_MSG_REDIRECT:
	case DLM_MSG_MODE:
		dlm_route_message(d, sp, from, m);
		break;
	case DLM_MSG_REMOVE:
		dlm_dir_remove(sp, dlm_hash(m->name, m->len), m->name, m->len, from);
		break;
	case DLM_MSG_NAME:
	case DLM_MSG_LOCK:
	case DLM_MSG_END:
		dlm_recover_message(d, sp, from, m);
		break;
	case DLM_NMSGS:
	default:
		d->stats.ignored++;
	}
}

/* The sender may be further than we are: the word that takes us there is under way to us. */
static bool is_due(const struct dlm *d, const struct dlm_space *sp, const struct dlm_msg *m)
{
	if (m->epoch > sp->epoch)
		return false;
	if (m->type == DLM_MSG_NAME || m->type == DLM_MSG_LOCK || m->type == DLM_MSG_END)
		return sp->phase != DLM_STOPPED;
	return dlm_space_runs(d, sp);
}

static void hold(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	struct dlm_held *h = dlm_alloc(d, sizeof(*h));

	if (!h)
		return;
	h->from = from;
	h->m = *m;
	if (!sp->held)
		sp->held_end = &sp->held;
	*sp->held_end = h;
	sp->held_end = &h->next;
}

void dlm_peer_release(struct dlm *d, struct dlm_space *sp)
{
	struct dlm_held *list = sp->held, *h;

	sp->held = NULL;
	while (list) {
		h = list;
		list = h->next;
		h->next = NULL;
		if (h->m.epoch < sp->epoch) {
			d->stats.stale++;
			free(h);
		} else if (is_due(d, sp, &h->m)) {
			dispatch(d, sp, h->from, &h->m);
			free(h);
		} else {
			if (!sp->held)
				sp->held_end = &sp->held;
			*sp->held_end = h;
			sp->held_end = &h->next;
		}
	}
}

void dlm_peer_drop(struct dlm_space *sp)
{
	while (sp->held) {
		struct dlm_held *h = sp->held;

		sp->held = h->next;
		free(h);
	}
}

void dlm_peer_receive(struct dlm *d, uint32_t from, const void *data, size_t len)
{
	const char *p = data;
	struct dlm_msg m;
	int n;

	while ((n = dlm_wire_get(p, len, &m)) > 0) {
		struct dlm_space *sp = dlm_space_by_id(d, m.space);

		p += n;
		len -= (size_t)n;
		/*
		 * What was said before the members changed counts for nothing: whoever waits for an answer says it again.
		 * Before we hear that we are a member ourselves nothing can be for us.
		 */
		if (!sp || (!sp->local && !sp->join_sent) || m.epoch < sp->epoch)
			d->stats.stale++;
		else if (is_due(d, sp, &m))
			dispatch(d, sp, from, &m);
		else
			hold(d, sp, from, &m);
	}
	if (n < 0)
		d->stats.ignored++;
}
