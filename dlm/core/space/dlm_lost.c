/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Lost nodes. What a node that fails has locked stays locked until it is fenced: it may still write. A machine that is
 * gone may have heard the last messages alone, so it counts as lost whatever it was a member of. Of a daemon that died on
 * a machine that lives the others have heard everything: it is lost only if it was in a lock space, and then fenced is
 * asked to cut that machine off, since programs go on there with locks that nobody looks after.
 */
#include "dlm_space.h"

bool dlm_in_some_space(const struct dlm *d, uint32_t nodeid)
{
	for (const struct dlm_space *sp = d->spaces; sp; sp = sp->next)
		if (dlm_ids_has(&sp->members, nodeid))
			return true;
	return false;
}

static void found(struct dlm *d, struct dlm_node *n, const char *to, const char *why)
{
	if (!n->lost)
		return;
	n->lost = false;
	n->ask_ms = 0;
	n->fenced_ms = d->now_ms;
	n->fenced_wall_us = d->wall_us;
	clu_out_note(d->out, CLU_NOTICE, "dlm.fenced", dlm_node_name(d, n->nodeid), "lost", to, why, NULL);
}

/* fenced deals with a lost machine by itself. It knows nothing of a dead dlmd. */
static void ask_later(struct dlm *d, struct dlm_node *n)
{
	n->ask_ms = d->now_ms + (n->how == CLU_LEFT_PROCESS ? 0 : DLM_ASK_FENCE_MS);
}

static void member_left(struct dlm *d, const struct clu_member_left *l)
{
	struct dlm_node *n = dlm_node_get(d, l->nodeid);
	bool used = dlm_in_some_space(d, l->nodeid);

	if (!n)
		return;
	n->present = n->link = n->direct = n->back = false;
	n->silent = 0;
	n->out.len = 0;
	n->removed_ms = d->now_ms;
	if (l->how != CLU_LEFT_CLEAN)
		n->failed_ms = d->now_ms;
	dlm_space_drop_node(d, l->nodeid, l->how);
	if (l->how != CLU_LEFT_CLEAN && (l->how == CLU_LEFT_NODE || used) && !n->lost) {
		n->lost = true;
		n->how = l->how;
		ask_later(d, n);
		clu_out_note(d->out, CLU_WARNING, "dlm.lost", dlm_node_name(d, n->nodeid), "member", "lost",
			l->how == CLU_LEFT_NODE ? "its machine or corosync failed"
						: "its dlmd died, and programs there hold locks",
			NULL);
	}
}

void dlm_on_view(struct dlm *d, const struct clu_view *v)
{
	uint32_t peers[CLU_MAX_NODES];
	unsigned n_peers = 0;

	if (v->self_left) {
		d->admitted = false;
		clu_out_exit(d->out);
		return;
	}
	d->view_ring = v->ring;
	for (unsigned i = 0; v->first && i < d->n_nodes; i++)
		ask_later(d, &d->nodes[i]);
	for (unsigned i = 0; i < v->n_left; i++)
		member_left(d, &v->left[i]);
	for (unsigned i = 0; i < v->n_joined; i++) {
		struct dlm_node *n = dlm_node_get(d, v->joined[i].nodeid);

		if (!n)
			continue;
		/* dlmd does not start where an earlier one has left locks behind: so there are none. */
		if (v->joined[i].fresh)
			found(d, n, "member", "its dlmd was started anew");
	}
	for (unsigned i = 0; i < v->n_members; i++) {
		struct dlm_node *n = dlm_node_get(d, v->members[i].nodeid);

		if (n && !n->present)
			n->added_ms = d->now_ms;
		if (n && (!n->present || v->first)) {
			n->link = n->direct = n->back = d->opt.direct;
			d->connect_ms = d->now_ms + DLM_CONNECT_MS;
			/* A lost node that returns says that it is clean, or resets itself. */
			n->ask_ms = d->now_ms + DLM_ASK_FENCE_MS;
		}
		if (n) {
			n->present = true;
			n->incarnation = v->members[i].incarnation;
		}
		if (v->members[i].nodeid != d->self)
			peers[n_peers++] = v->members[i].nodeid;
	}
	d->admitted = true;
	dlm_admin_view(d);
	clu_out_device(d->out, DLM_ASK_PEERS, 0, peers, n_peers * sizeof(peers[0]));
}

/* ---- what fenced says ---- */

void dlm_on_fenced(struct dlm *d, const struct clu_peer *p)
{
	Hawser__FencedNews *news = p->up && p->len ? hawser__fenced_news__unpack(NULL, p->len, p->data) : NULL;

	if (p->up && !news)
		return;
	/* fenced takes back a victim that has rebooted. That node's dlmd starts after its fenced. */
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (clu_lost_victim(d->fence, d->nodes[i].nodeid) && !clu_lost_victim(news, d->nodes[i].nodeid))
			d->nodes[i].ask_ms = d->now_ms + DLM_ASK_FENCE_MS;
	if (d->fence)
		hawser__fenced_news__free_unpacked(d->fence, NULL);
	d->fence = news;
}

static bool send_fencing(void *core, const struct clu_lost_report *report)
{
	struct dlm *d = core;
	const struct dlm_node *n = dlm_node_find(d, report->nodeid);
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	/* A node that is fenced before it is lost is reported when it is lost. */
	if (!n || report->seq <= n->fence_seq || (!report->past && !n->lost))
		return false;
	m.kind = HAWSER__DLM_KIND__DLM_FENCED;
	m.nodeid = report->nodeid;
	m.seq = report->seq;
	m.how = (char *)report->how;
	m.old = report->past;
	m.epoch = n->incarnation;
	dlm_send(d, &m);
	return true;
}

void dlm_lost_message(struct dlm *d, uint32_t from, const Hawser__DlmMessage *m)
{
	struct dlm_node *n = dlm_node_get(d, m->kind == HAWSER__DLM_KIND__DLM_CLEAN ? from : m->nodeid);
	struct clu_lost_report report = { m->nodeid, m->seq, m->how, m->old, m->epoch };
	enum clu_lost_verdict verdict;

	if (!n)
		return;
	if (m->kind == HAWSER__DLM_KIND__DLM_CLEAN) {
		found(d, n, "member", "it has restarted, and holds none of its old locks");
		return;
	}
	verdict = clu_lost_judge(&report, (struct clu_lost_node){ n->present, n->lost, n->incarnation }, &n->fence_seq);
	if (verdict == CLU_LOST_IGNORED)
		d->stats.ignored++;
	else if (verdict == CLU_LOST_FENCED)
		found(d, n, "fenced", "confirmed by fenced");
}

static bool is_lowest(const struct dlm *d)
{
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].present)
			return d->nodes[i].nodeid == d->self;
	return false;
}

void dlm_lost_progress(struct dlm *d)
{
	Hawser__DlmMessage m = HAWSER__DLM_MESSAGE__INIT;

	if (!d->admitted)
		return;
	if (d->fence)
		clu_lost_feed(&d->tracker, d->fence, send_fencing, d);
	if (d->clean_due) {
		d->clean_due = false;
		m.kind = HAWSER__DLM_KIND__DLM_CLEAN;
		dlm_send(d, &m);
	}
	for (unsigned i = 0; i < d->n_nodes; i++) {
		struct dlm_node *n = &d->nodes[i];

		if (!n->lost || d->now_ms < n->ask_ms || !is_lowest(d) || !dlm_gate(d))
			continue;
		n->ask_ms = d->now_ms + DLM_ASK_FENCE_MS;
		if (!clu_lost_victim(d->fence, n->nodeid))
			clu_out_fence(d->out, n->nodeid,
				n->how == CLU_LEFT_PROCESS ? "its dlmd died, and programs there hold locks"
							   : "dlmd lost it, and lock spaces wait");
	}
}

uint64_t dlm_lost_due(const struct dlm *d)
{
	uint64_t t = CLU_NEVER;

	if (!d->admitted || !dlm_gate(d) || !is_lowest(d))
		return t;
	for (unsigned i = 0; i < d->n_nodes; i++)
		if (d->nodes[i].lost && d->nodes[i].ask_ms < t)
			t = d->nodes[i].ask_ms;
	return t;
}
