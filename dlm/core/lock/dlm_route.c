/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The owner's side of the protocol: which node gets an operation, and what its answers mean.
 *
 * One rule orders everything: all operations of this node on one resource go to one node, dlm_res.master. Messages between
 * two nodes keep their order, so the owner sees the answers in the order in which that node decided.
 *
 * A new request is in exactly one place. Either it waits in the lookup queue, and no other node has it; or it stands in the
 * waiting queue, and dlm_res.master has it or will get it. That node ends it, confirms that it is queued, or returns it.
 *
 *   state of the resource   event                                   next state
 *   no master               a request                               routed to the directory node
 *   routed                  a request is returned                   draining
 *   draining                the node ends or queues a request       routed: it is master after all
 *   draining                no operation is left at that node       routed to the successor that it named last
 *
 * The last line is the only step in which a running node changes its master, or becomes one by another node's decision.
 */
#include <string.h>

#include "dlm_lock.h"

#define MAX_BOUNCES 256

static void move(struct dlm_lock *lk, enum dlm_queue q)
{
	if (lk->queue == q)
		return;
	dlm_queue_del(lk);
	dlm_queue_add(lk, q, false);
}

/* ---- to the master ---- */

static void send_operation(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_msg m = { .type = DLM_MSG_UNLOCK,
		.bits = lk->bast ? DLM_M_BAST : 0,
		.id = lk->id,
		.op = lk->op,
		.flags = lk->flags,
		.gr = lk->gr,
		.mode = lk->rq,
		.pid = lk->pid };

	if (lk->pend == DLM_P_REQUEST) {
		m.type = DLM_MSG_REQUEST;
		m.bits |= DLM_M_ASKS;
		m.len = lk->res->len;
		memcpy(m.name, lk->res->name, m.len);
		move(lk, DLM_WAITING);
	} else if (lk->pend == DLM_P_CONVERT) {
		m.type = DLM_MSG_CONVERT;
		m.bits |= DLM_M_ACKS;
		move(lk, DLM_CONVERT);
	}
	if (lk->x) {
		m.xid = lk->x->xid;
		if (lk->flags & DLM_F_VALBLK) {
			m.bits |= DLM_M_LVB;
			memcpy(m.lvb, lk->x->lvb, DLM_LVB_LEN);
		}
	}
	dlm_peer_send(d, sp, lk->res->master, &m);
}

static void send_short(struct dlm *d, struct dlm_space *sp, const struct dlm_lock *lk, enum dlm_msg_type type)
{
	struct dlm_msg m = {
		.type = (uint8_t)type, .id = lk->id, .op = lk->op, .status = lk->cancel, .gr = DLM_IV, .mode = DLM_IV
	};

	dlm_peer_send(d, sp, lk->res->master, &m);
}

/* This node is the master as well. The lock may be gone afterwards. */
static void carry_out(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	if (lk->pend == DLM_P_REQUEST) {
		dlm_queue_del(lk);
		dlm_master_request(d, sp, lk);
	} else if (lk->pend == DLM_P_CONVERT) {
		dlm_master_convert(d, sp, lk);
	} else {
		dlm_master_unlock(d, sp, lk);
	}
}

void dlm_route_cancel(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	if (lk->res->master == d->self)
		dlm_master_cancel(d, sp, lk, lk->cancel);
	else
		send_short(d, sp, lk, DLM_MSG_CANCEL);
}

static void find_master(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	uint32_t dir = dlm_dir_node(sp, r->hash);

	r->asked = dir != d->self;
	r->master = r->asked ? dir : dlm_dir_lookup(d, sp, r->hash, r->name, r->len, d->self);
}

void dlm_route_send(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	struct dlm_res *r = lk->res;
	uint32_t id = lk->id;
	bool cancelled = lk->cancel != 0;

	if (!dlm_space_runs(d, sp) || (lk->queue == DLM_LOOKUP && r->draining))
		return;
	if (!r->master)
		find_master(d, sp, r);
	if (!r->master)
		return;
	lk->sent = lk->told = true;
	lk->bounced = false;
	if (r->master == d->self)
		carry_out(d, sp, lk);
	else
		send_operation(d, sp, lk);
	lk = cancelled ? dlm_owner_find(sp, id) : NULL;
	if (lk && lk->cancel)
		dlm_route_cancel(d, sp, lk);
}

/* ---- changing the master ---- */

static void send_lookups(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, bool bounced)
{
	for (struct dlm_lock *lk = r->tossed ? NULL : r->u.queue[DLM_LOOKUP], *next; lk; lk = next) {
		next = dlm_next(r, lk);
		if (lk->bounced == bounced)
			dlm_route_send(d, sp, lk);
	}
}

/* Returned requests are older than those that waited for the drain, so they go first. */
static void route_to(struct dlm *d, struct dlm_space *sp, struct dlm_res *r, uint32_t master)
{
	r->master = master;
	r->successor = 0;
	r->asked = r->draining = false;
	send_lookups(d, sp, r, true);
	send_lookups(d, sp, r, false);
}

static void confirmed(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	r->asked = false;
	if (r->draining)
		route_to(d, sp, r, r->master);
}

static void end_drain(struct dlm *d, struct dlm_space *sp, struct dlm_res *r)
{
	if (r->draining && (r->tossed || (!r->u.queue[DLM_GRANTED] && !r->u.queue[DLM_CONVERT] && !r->u.queue[DLM_WAITING])))
		route_to(d, sp, r, r->successor);
}

/*
 * A request goes to and fro while the directory's answer is on its way to the new master. If that does not end,
 * the directory is wrong, and a recovery rebuilds it.
 */
static void count_bounce(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, uint32_t from)
{
	struct dlm_extra *x = dlm_lock_extra(d, lk);

	if (!x || ++x->bounces % MAX_BOUNCES)
		return;
	clu_out_note(d->out, CLU_WARNING, "dlm.directory", sp->name, "", "",
		"the directory names a master that does not have the resource: the directory is rebuilt", "nodeid=%u", from);
	dlm_peer_again(d, from);
}

static void take_back(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk)
{
	lk->sent = lk->told = false;
	lk->bounced = true;
	move(lk, DLM_LOOKUP);
	if (lk->cancel)
		dlm_owner_done(d, sp, lk, lk->cancel);
}

/* ---- from the master ---- */

/* It counts for the resource even if a forced unlock has followed the request: the directory may have made us master. */
static void on_redirect(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_msg *m)
{
	struct dlm_res *r = lk->res;

	if (m->node == r->master) {
		confirmed(d, sp, r);
		return;
	}
	r->draining = true;
	r->successor = dlm_ids_has(&sp->members, m->node) ? m->node : 0;
	if (lk->op == m->op && lk->pend == DLM_P_REQUEST) {
		if (!m->node)
			count_bounce(d, sp, lk, r->master);
		take_back(d, sp, lk);
	}
	end_drain(d, sp, r);
}

static void complete(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_msg *m)
{
	lk->gr = m->gr;
	lk->rq = DLM_IV;
	lk->sbflags |= m->sbflags;
	lk->read = m->bits & DLM_M_LVB;
	if (lk->read && lk->x)
		memcpy(lk->x->lvb, m->lvb, DLM_LVB_LEN);
	if (m->lvbseq && lk->x)
		lk->x->lvbseq = m->lvbseq;
	if (lk->gr != DLM_IV)
		move(lk, DLM_GRANTED);
	dlm_owner_done(d, sp, lk, m->status);
}

static void on_done(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_msg *m)
{
	struct dlm_res *r = lk->res;

	if (lk->op == m->op && lk->pend != DLM_P_NONE)
		complete(d, sp, lk, m);
	else
		d->stats.ignored++;
	/* Any node confirms the unlock of a lock that it does not have. */
	if (m->status == DLM_EUNLOCK)
		end_drain(d, sp, r);
	else
		confirmed(d, sp, r);
}

/* If the master is lost now, the conversion is sent again from this mode. One that was granted is then granted at once. */
static void on_mode(struct dlm *d, struct dlm_space *sp, struct dlm_lock *lk, const struct dlm_msg *m)
{
	if (lk->op != m->op || lk->pend != DLM_P_CONVERT || m->gr == DLM_IV) {
		d->stats.ignored++;
		return;
	}
	lk->gr = m->gr;
	lk->sbflags |= m->sbflags;
	if (m->sbflags & DLM_S_DEMOTED) {
		lk->fresh = false;
	} else {
		lk->rq = m->gr;
		lk->flags &= ~DLM_F_QUECVT;
	}
	send_short(d, sp, lk, DLM_MSG_ACK);
}

void dlm_route_message(struct dlm *d, struct dlm_space *sp, uint32_t from, const struct dlm_msg *m)
{
	struct dlm_lock *lk = dlm_owner_find(sp, m->id);

	if (!lk || from != lk->res->master || from == d->self || lk->queue == DLM_LOOKUP)
		d->stats.ignored++;
	else if (m->type == DLM_MSG_REDIRECT)
		on_redirect(d, sp, lk, m);
	else if (m->type == DLM_MSG_DONE)
		on_done(d, sp, lk, m);
	else if (m->type == DLM_MSG_MODE)
		on_mode(d, sp, lk, m);
	else
		dlm_owner_bast(d, lk, m->mode);
}
