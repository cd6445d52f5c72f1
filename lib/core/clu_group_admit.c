/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Greetings, admission, and the state that goes with it. */
#include "clu_group_priv.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clu_release.h"
#include "group.pb-c.h"

/* ---- sending ---- */

/* Digest of the numbers of all present, 0 while one is missing. */
static uint64_t numbers_digest(const struct clu_group *g)
{
	uint64_t h = 1;

	for (unsigned i = 0; i < g->n_peers; i++) {
		if (!g->peers[i].number)
			return 0;
		h = group_mix(group_mix(h, g->peers[i].nodeid), g->peers[i].number);
	}
	return group_non_zero(h);
}

/* Says who we are; with the numbers of all others once they are known. */
int group_send_hello(struct clu_group *g)
{
	Hawser__GroupHello h = HAWSER__GROUP_HELLO__INIT;
	uint32_t nodes[CLU_MAX_NODES];
	uint64_t numbers[CLU_MAX_NODES];
	uint8_t bytes[256 + CLU_MAX_NODES * 24];

	h.number = g->number;
	h.incarnation = g->incarnation;
	h.branch = g->branch;
	h.tag = g->tag;
	h.snap_wait = g->waiting ? g->snap_id : 0;
	h.quorate_seq = g->quorate_seq;
	h.quorate_nodes = g->quorate_nodes;
	h.n_quorate_nodes = g->n_quorate_nodes;
	h.reopens = true;
	h.weight = g->weight;
	h.used = g->core_has_state;
	h.proto_min = g->proto_min;
	h.proto_max = g->proto_max;
	g->repeated = numbers_digest(g);
	if (g->repeated) {
		for (unsigned i = 0; i < g->n_peers; i++) {
			nodes[i] = g->peers[i].nodeid;
			numbers[i] = g->peers[i].number;
		}
		h.nodes = nodes;
		h.numbers = numbers;
		h.n_nodes = h.n_numbers = g->n_peers;
	}
	return clu_frag_send(g->out, HAWSER__GROUP_KIND__GROUP_HELLO, 0, bytes,
		hawser__group_hello__pack(&h, bytes), true);
}

int clu_group_send(struct clu_group *g, const void *data, size_t len)
{
	uint32_t n = (uint32_t)len;

	if (len > CLU_GROUP_MSG_MAX)
		return -EMSGSIZE;
	if (clu_group_is_admitted(g))
		return clu_frag_send(g->out, HAWSER__GROUP_KIND__GROUP_CORE, g->tag, data, len, false);
	if (g->before.len + len > CLU_GROUP_WAIT_MAX)
		return -ENOBUFS;
	clu_buf_append(&g->before, &n, sizeof(n));
	clu_buf_append(&g->before, data, len);
	return g->before.error;
}

int group_flush_before(struct clu_group *g)
{
	struct clu_buf b = g->before;
	size_t at = 0;
	int r = 0;

	g->before = (struct clu_buf)CLU_BUF_INIT;
	while (at + sizeof(uint32_t) <= b.len && r == 0) {
		uint32_t n;

		memcpy(&n, b.data + at, sizeof(n));
		at += sizeof(n);
		r = clu_frag_send(g->out, HAWSER__GROUP_KIND__GROUP_CORE, g->tag, b.data + at, n, false);
		at += n;
	}
	clu_buf_free(&b);
	return r;
}

/* The lowest synced member hands over the state of this very point. */
int group_give_snapshot(struct clu_group *g)
{
	struct clu_buf b = CLU_BUF_INIT;
	int r;

	for (unsigned i = 0; i < g->n_peers; i++) {
		if (!g->peers[i].admitted || !g->peers[i].synced)
			continue;
		if (g->peers[i].nodeid != g->nodeid)
			return 0;
		break;
	}
	if (g->waiting || !g->tag)
		return 0;
	clu_frag_drop(g->out, HAWSER__GROUP_KIND__GROUP_SNAPSHOT);
	r = g->host.snapshot(g->host.ctx, &b);
	if (r == 0)
		r = b.error;
	if (r == 0)
		r = clu_frag_send(g->out, HAWSER__GROUP_KIND__GROUP_SNAPSHOT, g->snap_id, clu_buf_text(&b),
			b.len, false);
	clu_buf_free(&b);
	return r;
}

/* ---- a loss that one side has not seen, or neither ---- */

/* COMPAT: a member of release 1.0.0 does not answer, goes on counting the other side, and computes branches in its own way. */
bool group_all_reopen(const struct clu_group *g)
{
	for (unsigned i = 0; i < g->n_peers; i++)
		if (g->peers[i].admitted && !g->peers[i].reopens)
			return false;
	return true;
}

bool group_has_parted(const struct clu_group *g, const struct peer *p)
{
	return p->admitted && p->branch != g->branch && group_all_reopen(g);
}

/* The core gets the quorum once more when the merge is settled, as after any other. */
static void hold_quorum(struct clu_group *g)
{
	if (!g->held && g->quorum.quorate) {
		g->held = true;
		g->quorum.lost = false;
	}
}

static int begin_round(struct clu_group *g)
{
	g->round = true;
	group_renumber(g);
	return group_send_hello(g);
}

/*
 * All of our branch get this HELLO at the same point, and begin a round. If it is only late, that round admits nobody.
 * We cannot have had a quorum of our own since the sender has had one without us: ours was that of the merged ring.
 */
static int answer_parted(struct clu_group *g, const Hawser__GroupHello *h)
{
	bool has_us = !h->n_quorate_nodes;

	for (size_t i = 0; i < h->n_quorate_nodes; i++)
		has_us |= h->quorate_nodes[i] == g->nodeid;
	if (!has_us)
		g->quorate_seq = 0;
	hold_quorum(g);
	return g->round ? 0 : begin_round(g);
}

/* An open round begins anew: one side may have missed a HELLO, and an admission must not overtake the digests. */
int clu_group_compare(struct clu_group *g, const struct clu_ring *ring)
{
	Hawser__GroupHistory h = HAWSER__GROUP_HISTORY__INIT;
	uint8_t bytes[32];
	int r;

	/* COMPAT: a process of release 1.0.0 compares nothing, and could end the round with the former numbers. */
	for (const struct peer *p = g->peers; p < g->peers + g->n_peers; p++)
		if ((p->admitted || p->number) && !p->reopens)
			return 0;
	r = g->round ? begin_round(g) : 0;
	if (r < 0 || !g->tag)
		return r;
	h.ring_seq = g->history.ring_seq = ring->seq;
	h.digest = g->history.at_ring = group_mix(g->branch, g->history.now);
	return clu_frag_send(g->out, HAWSER__GROUP_KIND__GROUP_HISTORY, 0, bytes, hawser__group_history__pack(&h, bytes), true);
}

/*
 * All members with our history get the first other digest at the same point, and go to a branch of their own there.
 * A member's digest precedes its later HELLOs, so the round that follows cannot end before each side has done that.
 */
int group_on_history(struct clu_group *g, const struct peer *p, const void *data, size_t len)
{
	Hawser__GroupHistory *h = hawser__group_history__unpack(NULL, len, data);
	bool differs;

	if (!h) {
		g->bad++;
		return 0;
	}
	differs = p->admitted && g->tag && h->ring_seq && h->ring_seq == g->history.ring_seq && h->digest != g->history.at_ring;
	hawser__group_history__free_unpacked(h, NULL);
	if (!differs)
		return 0;
	g->history.ring_seq = 0;
	g->branch = group_non_zero(group_mix(g->branch, g->history.at_ring));
	hold_quorum(g);
	return begin_round(g);
}

static int tell_parted(struct clu_group *g)
{
	struct clu_member_left left[CLU_MAX_NODES];
	unsigned n = 0;

	for (const struct peer *p = g->peers; p < g->peers + g->n_peers; p++)
		if (group_has_parted(g, p))
			left[n++] = (struct clu_member_left){ p->nodeid, CLU_LEFT_NODE };
	for (unsigned i = 0; i < n; i++)
		group_peer_find(g, left[i].nodeid)->admitted = false;
	return n ? group_tell_view(g, NULL, 0, left, n, false) : 0;
}

/* ---- admission ---- */

struct branch_count {
	uint64_t branch;
	unsigned members;
	uint64_t quorate_seq;
	uint32_t weight, lowest;
};

/* After an unseen loss, all members of a branch may be waiting for a snapshot of the other side. */
static bool has_state(const struct clu_group *g, uint64_t branch)
{
	for (const struct peer *p = g->peers; p < g->peers + g->n_peers; p++)
		if (p->branch == branch && !p->snap_wait)
			return true;
	return false;
}

/* Which side of a merge keeps its state (see clu_group.h, "Merge"); 0 when nobody has state. */
static uint64_t winning_branch(const struct clu_group *g)
{
	struct branch_count c[CLU_MAX_NODES];
	unsigned n = 0, best = 0;

	for (unsigned i = 0; i < g->n_peers; i++) {
		const struct peer *p = &g->peers[i];
		unsigned k = 0;

		if (p->branch == 0 || p->refused || !has_state(g, p->branch))
			continue;
		while (k < n && c[k].branch != p->branch)
			k++;
		if (k == n)
			c[n++] = (struct branch_count){ p->branch, 0, 0, 0, p->nodeid };
		c[k].members++;
		if (p->quorate_seq > c[k].quorate_seq)
			c[k].quorate_seq = p->quorate_seq;
		if (p->weight > c[k].weight)
			c[k].weight = p->weight;
	}
	if (n == 0)
		return 0;
	for (unsigned k = 1; k < n; k++) {
		if (c[k].weight != c[best].weight ? c[k].weight > c[best].weight :
			c[k].quorate_seq != c[best].quorate_seq ? c[k].quorate_seq > c[best].quorate_seq :
			c[k].members != c[best].members ?
			c[k].members > c[best].members : c[k].lowest < c[best].lowest)
			best = k;
	}
	return c[best].branch;
}

/* Marks newcomers whose protocol range does not meet that of those already taken in. Lowest ids first. */
static void refuse_strangers(struct clu_group *g, uint64_t winner)
{
	uint32_t lo = 0, hi = UINT32_MAX;

	for (int pass = 0; pass < 2; pass++) {
		for (unsigned i = 0; i < g->n_peers; i++) {
			struct peer *p = &g->peers[i];
			bool old = winner && p->branch == winner;

			if (old != (pass == 0))
				continue;
			p->refused = p->proto_min > hi || p->proto_max < lo;
			if (p->refused)
				continue;
			if (p->proto_min > lo)
				lo = p->proto_min;
			if (p->proto_max < hi)
				hi = p->proto_max;
		}
	}
}

static const struct peer *find_too_old(const struct clu_group *g)
{
	for (unsigned i = 0; i < g->n_peers; i++)
		if (g->peers[i].proto_max < g->proto_min)
			return &g->peers[i];
	return NULL;
}

static void refuse_self(struct clu_group *g)
{
	const struct peer *old = find_too_old(g);
	char why[200] = "the members run a release that is too new for this one; install their release on this node";

	if (old)
		snprintf(why, sizeof(why), "node %u runs a release that is too old for this one; " CLU_ADVICE_PREVIOUS_RELEASE,
			old->nodeid);
	g->host.refused(g->host.ctx, why);
}

/*
 * Where no side has been at work, refuse_strangers() goes by node ids, and could end the daemons of the older release. So the
 * newer process withdraws. It has not repeated the numbers yet, so nobody can finish this round with it.
 */
static bool must_withdraw(const struct clu_group *g)
{
	for (const struct peer *p = g->peers; p < g->peers + g->n_peers; p++)
		if (p->proto_max >= g->proto_min && p->branch && (p->quorate_seq || p->weight))
			return false;
	return find_too_old(g) != NULL;
}

static int admit(struct clu_group *g)
{
	struct clu_member joined[CLU_MAX_NODES];
	uint64_t winner = winning_branch(g), id;
	unsigned n_joined = 0;
	bool self_new = false;
	struct peer *self;
	int r = 0;

	g->round = false;
	if (g->quorate)
		group_note_quorum(g);
	refuse_strangers(g, winner);
	self = group_peer_find(g, g->nodeid);
	if (self->refused) {
		refuse_self(g);
		return 0;
	}
	if (winner && self->branch == winner)
		r = tell_parted(g);
	if (r < 0)
		return r;
	id = winner;
	for (unsigned i = 0; i < g->n_peers; i++)
		id = group_mix(id, g->peers[i].refused ? 0 : g->peers[i].number);
	id = group_non_zero(id);

	for (unsigned i = 0; i < g->n_peers; i++) {
		struct peer *p = &g->peers[i];
		bool old = winner && p->branch == winner;

		if (p->refused)
			continue;
		if (old) {
			/* What we did not see ourselves, its HELLO and the snapshots since tell. */
			if (!p->admitted || self->branch != winner) {
				p->tag = p->hello_tag;
				p->synced = p->snap_wait == 0 || p->snap_wait == g->last_snap;
			}
			p->admitted = true;
			continue;
		}
		joined[n_joined++] = (struct clu_member){ p->nodeid, p->incarnation, !p->used };
		p->admitted = true;
		p->tag = id;
		p->synced = winner == 0;
		self_new |= p == self;
	}
	if (n_joined == 0)
		return 0;
	g->history.now = 0;
	if (winner == 0) {
		group_stop_waiting(g);
		g->branch = id;
		g->tag = id;
		if (g->core_has_state)
			group_tell_state(g, g->nodeid, "", 0);
		r = group_tell_view(g, joined, n_joined, NULL, 0, true);
		return r < 0 ? r : group_flush_before(g);
	}
	g->snap_id = id;
	if (self_new) {
		/* What we had in mind to say belongs to the state we now give up. */
		if (g->branch) {
			clu_frag_drop(g->out, HAWSER__GROUP_KIND__GROUP_CORE);
			clu_buf_free(&g->before);
		}
		g->tag = id;
		g->waiting = true;
	}
	if (g->waiting) {
		group_kept_drop(g);
	} else {
		r = group_give_snapshot(g);
	}
	g->branch = group_non_zero(group_mix(winner, id));
	if (r == 0)
		r = group_tell_view(g, joined, n_joined, NULL, 0, false);
	return r;
}

int group_on_hello(struct clu_group *g, struct peer *p, const void *data, size_t len)
{
	Hawser__GroupHello *h = hawser__group_hello__unpack(NULL, len, data);
	uint64_t digest;
	int r = 0;

	if (!h || h->n_nodes != h->n_numbers || h->n_nodes > CLU_MAX_NODES || h->number == 0) {
		g->bad++;
		if (h)
			hawser__group_hello__free_unpacked(h, NULL);
		return 0;
	}
	p->branch = h->branch;
	/* A node's new daemon may speak before corosync has told the end of the old one. */
	if (h->incarnation == p->incarnation && group_has_parted(g, p))
		r = answer_parted(g, h);
	if (r < 0 || !g->round) {
		hawser__group_hello__free_unpacked(h, NULL);
		return r;
	}
	p->number = h->number;
	p->incarnation = h->incarnation;
	p->reopens = h->reopens;
	p->hello_tag = h->tag;
	p->snap_wait = h->snap_wait;
	p->quorate_seq = h->quorate_seq;
	p->weight = h->weight;
	p->used = h->used;
	p->proto_min = h->proto_min;
	p->proto_max = h->proto_max;
	p->said = h->n_nodes ? 1 : 0;
	for (size_t i = 0; i < h->n_nodes; i++)
		p->said = group_mix(group_mix(p->said, h->nodes[i]), h->numbers[i]);
	hawser__group_hello__free_unpacked(h, NULL);
	digest = numbers_digest(g);
	if (!digest || group_peer_find(g, g->nodeid)->number != g->number)
		return 0;
	if (must_withdraw(g)) {
		refuse_self(g);
		return 0;
	}
	if (digest != g->repeated)
		return group_send_hello(g);
	for (unsigned i = 0; i < g->n_peers; i++)
		if (group_non_zero(g->peers[i].said) != digest || !g->peers[i].said)
			return 0;
	return admit(g);
}

int group_on_snapshot(struct clu_group *g, uint32_t from, uint64_t id, const void *data, size_t len)
{
	struct kept *list;
	int r = 0;

	g->last_snap = id;
	if (id != g->snap_id || !g->snap_id)
		return 0;
	g->snap_id = 0;
	for (unsigned i = 0; i < g->n_peers; i++)
		if (g->peers[i].admitted)
			g->peers[i].synced = true;
	if (!g->waiting)
		return 0;
	g->waiting = false;
	group_tell_state(g, from, data, len);
	list = g->kept;
	g->kept = NULL;
	g->kept_tail = &g->kept;
	g->kept_bytes = 0;
	for (struct kept *k = list; k; k = k->next) {
		struct clu_event ev = { .type = k->type };

		if (k->type == CLU_EV_VIEW)
			ev.u.view = k->view;
		else
			ev.u.message = (struct clu_message){ k->from, k->data, k->len, false };
		g->host.deliver(g->host.ctx, &ev);
	}
	g->kept = list;
	group_kept_drop(g);
	r = group_flush_before(g);
	return r;
}

/* The first step of the round that someone has not taken counts: the others cannot take the next one. */
static void name_silent(const struct clu_group *g, struct clu_buf *ret)
{
	uint64_t digest = numbers_digest(g);
	const char *before = "no answer from node ";

	for (const struct peer *p = g->peers; p < g->peers + g->n_peers; p++) {
		if (digest ? p->said == digest : p->number != 0)
			continue;
		clu_buf_printf(ret, "%s%u", before, p->nodeid);
		before = ", ";
	}
}

enum clu_admission clu_group_admission(const struct clu_group *g, struct clu_buf *awaited)
{
	if (!g->n_peers)
		clu_buf_str(awaited, "corosync has not confirmed the join");
	else if (g->round)
		name_silent(g, awaited);
	else if (g->waiting)
		clu_buf_str(awaited, "the member with the lowest node id has not sent the state");
	else
		return CLU_ADMISSION_DONE;
	return g->tag || g->core_has_state || g->repeated ? CLU_ADMISSION_BOUND : CLU_ADMISSION_FREE;
}
