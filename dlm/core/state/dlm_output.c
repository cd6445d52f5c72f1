/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Output to the group, to other nodes and to programs. What a step sends to one receiver is batched. */
#include "dlm_state.h"

#define KEEP_BYTES (64u * 1024)
#define FULL_BYTES (60u * 1024) /* a recovery may say more in one step than should wait for its end */

void dlm_send(struct dlm *d, Hawser__DlmMessage *m)
{
	clu_out_send_pb(d->out, &m->base);
}

/* ---- to other nodes ---- */

static void flush(struct dlm *d, struct dlm_node *n)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	if (n->out.error)
		d->error = n->out.error;
	if (n->direct) {
		clu_out_device(d->out, DLM_ASK_PEER, n->nodeid, n->out.data, n->out.len);
	} else {
		m.kind = HAWSER__DLM_KIND__DLM_PEER;
		m.nodeid = n->nodeid;
		m.data = (ProtobufCBinaryData){ n->out.len, (uint8_t *)n->out.data };
		dlm_send(d, &m);
	}
	if (n->out.cap > KEEP_BYTES)
		clu_buf_free(&n->out);
	n->out.len = 0;
}

void dlm_peer_send(struct dlm *d, const struct dlm_space *sp, uint32_t to, struct dlm_msg *m)
{
	struct dlm_node *n = dlm_node_find(d, to);

	if (!n || !n->present || to == d->self)
		return;
	m->space = sp->id;
	m->epoch = sp->epoch;
	dlm_wire_put(&n->out, m);
	d->stats.messages++;
	if (n->out.len > FULL_BYTES)
		flush(d, n);
}

void dlm_peer_flush(struct dlm *d)
{
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].out.len)
			flush(d, &d->nodes[i]);
}

/*
 * Two ways must not be mixed, and what the old one has lost has to be said again: so both nodes' lock spaces begin a new
 * epoch, and the way is changed with it (dlm_space.c).
 */
void dlm_peer_link(struct dlm *d, uint32_t nodeid, bool up)
{
	struct dlm_node *n = dlm_node_find(d, nodeid);

	if (!n || !n->present || !d->admitted || (n->link == up && n->direct == up))
		return;
	n->link = up;
	if (up || n->direct)
		dlm_peer_again(d, nodeid);
}

void dlm_peer_again(struct dlm *d, uint32_t nodeid)
{
	const struct dlm_node *n = dlm_node_find(d, nodeid);
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	m.kind = HAWSER__DLM_KIND__DLM_AGAIN;
	m.nodeid = nodeid;
	m.old = !n || !n->link;
	dlm_send(d, &m);
}

/* ---- to programs ---- */

void dlm_client_answer(struct dlm *d, uint64_t id, int error, uint32_t value)
{
	struct dlm_answer a = { error, value };

	clu_out_device(d->out, DLM_ASK_ANSWER, id, &a, sizeof(a));
}

void dlm_client_callback(struct dlm *d, struct dlm_client *c, const struct dlm_callback *cb)
{
	clu_buf_append(&c->out, cb, sizeof(*cb));
	if (c->in_out)
		return;
	c->in_out = true;
	c->out_next = d->outs;
	d->outs = c;
}

void dlm_client_flush(struct dlm *d)
{
	while (d->outs) {
		struct dlm_client *c = d->outs;

		d->outs = c->out_next;
		c->in_out = false;
		if (c->out.error)
			d->error = c->out.error;
		clu_out_device(d->out, DLM_ASK_CALLBACKS, c->id, c->out.data, c->out.len);
		if (c->out.cap > KEEP_BYTES)
			clu_buf_free(&c->out);
		c->out.len = 0;
	}
}
