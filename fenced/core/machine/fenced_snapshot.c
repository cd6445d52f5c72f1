/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicated state on its way to a newcomer, or to the side that loses a merge. */
#include <errno.h>
#include <stdio.h>

#include "fenced_machine_priv.h"

static void node_save(const struct fdom_node *n, Hawser__FdomNodeState *s)
{
	hawser__fdom_node_state__init(s);
	s->nodeid = n->nodeid;
	s->incarnation = n->incarnation;
	s->present = n->present;
	s->member = n->member;
	s->external = n->external;
	s->manual_fencer = n->manual_fencer;
	s->standing = n->standing;
	s->yields = n->yields;
	s->serves = n->serves;
	s->served = n->served;
	s->proof_how = n->v.proof.how;
	s->proof_master = n->v.proof.master;
	s->proof_power = (char *)n->v.proof.power;
	s->boot = n->boot;
	s->services = n->services;
	s->left = n->left;
	s->wait_ms = n->wait_ms;
	s->off_boot = n->off_boot;
	s->alarm = (char *)n->alarm;
	s->done_power = (char *)n->done.power;
	s->victim_state = n->v.state;
	s->victim_reason = n->v.reason;
	s->victim_seq = n->v.seq;
	s->victim_gone = n->v.gone;
	s->victim_report = n->v.report;
	s->done_stopped = n->done.stopped;
	s->arbitrated = n->arbitrated;
	s->fencer = n->v.fencer;
	s->attempts = n->v.attempts;
	s->since_us = n->v.since_us;
	s->started_us = n->v.started_us;
	s->text = (char *)n->v.text;
	s->done_how = n->done.how;
	s->done_master = n->done.master;
	s->done_us = n->done.done_us;
	s->done_seq = n->done.seq;
	s->done_took_ms = n->done.took_ms;
	s->done_agent = (char *)n->done.agent;
	s->done_detected_us = n->done.detected_us;
	s->done_started_us = n->done.started_us;
}

int fdom_snapshot(const void *core, struct clu_buf *ret)
{
	const struct fdom *d = core;
	Hawser__FdomSnapshot s = HAWSER__FDOM_SNAPSHOT__INIT;
	Hawser__FdomNodeState nodes[FDOM_MAX_NODES], *list[FDOM_MAX_NODES];
	void *room;

	for (unsigned i = 0; i < d->domain.n_nodes; i++) {
		node_save(&d->domain.nodes[i], &nodes[i]);
		list[i] = &nodes[i];
	}
	s.nodes = list;
	s.n_nodes = d->domain.n_nodes;
	s.master = d->domain.master;
	s.first = d->domain.first;
	s.complete = d->domain.complete;
	s.view_no = d->domain.view_no;
	s.count_no = d->domain.count_no;
	s.seq = d->domain.seq;
	room = clu_buf_grow(ret, hawser__fdom_snapshot__get_packed_size(&s));
	if (!room)
		return -ENOMEM;
	hawser__fdom_snapshot__pack(&s, room);
	return 0;
}

static void node_load(struct fdom *d, struct fdom_node *n, const Hawser__FdomNodeState *s)
{
	*n = (struct fdom_node){
		.nodeid = s->nodeid,
		.incarnation = s->incarnation,
		.present = s->present,
		.member = s->member,
		.external = s->external,
		.manual_fencer = s->manual_fencer,
		.standing = s->standing,
		.serves = s->serves,
		.served = s->served,
		.boot = s->boot,
		.off_boot = s->off_boot,
		.wait_ms = s->wait_ms,
		.arbitrated = s->arbitrated,
		.services = s->services,
		.left = s->left,
		.yields = s->yields,
		.local = n->local,
		.v = { .state = s->victim_state < FDOM_NVSTATES ? s->victim_state : FDOM_V_WAITING,
			.reason = s->victim_reason < FDOM_NREASONS ? s->victim_reason : FDOM_R_REQUEST,
			.seq = s->victim_seq,
			.gone = s->victim_gone,
			.report = s->victim_report < FDOM_NREPORTS ? s->victim_report : FDOM_REPORT_BUSY,
			.proof = { .how = s->proof_how < FDOM_NHOWS ? s->proof_how : FDOM_H_NONE, .master = s->proof_master },
			.fencer = s->fencer,
			.attempts = s->attempts,
			.since_us = s->since_us,
			.started_us = s->started_us },
		.done = { .how = s->done_how < FDOM_NHOWS ? s->done_how : FDOM_H_NONE,
			.stopped = s->done_stopped,
			.master = s->done_master,
			.seq = s->done_seq,
			.done_us = s->done_us,
			.took_ms = s->done_took_ms,
			.detected_us = s->done_detected_us,
			.started_us = s->done_started_us },
	};
	*n->local = (struct fdom_node_local){
		.returned = fdom_is_up(d, s->nodeid),
		.here_ms = d->now_ms,
		.yield_ms = d->now_ms + FDOM_YIELD_MS,
		.v.seen_ms = d->now_ms,
		.v.stopping_ms = d->now_ms + FDOM_STOP_MS,
	};
	snprintf(n->v.text, sizeof(n->v.text), "%s", s->text);
	snprintf(n->v.proof.power, sizeof(n->v.proof.power), "%s", s->proof_power);
	snprintf(n->done.agent, sizeof(n->done.agent), "%s", s->done_agent);
	snprintf(n->done.power, sizeof(n->done.power), "%s", s->done_power);
	snprintf(n->alarm, sizeof(n->alarm), "%s", s->alarm);
	if (n->v.state != FDOM_V_NONE)
		fdom_delay_begin(d, n, true);
}

void fdom_on_state(struct fdom *d, const struct clu_message *m)
{
	Hawser__FdomSnapshot *s = hawser__fdom_snapshot__unpack(NULL, m->len, m->data);

	if (!s || s->n_nodes > FDOM_MAX_NODES) {
		clu_out_fatal(d->out, 1, "the fence domain's state from another member cannot be read; "
					 "update hawser on all nodes to versions that work together");
		if (s)
			hawser__fdom_snapshot__free_unpacked(s, NULL);
		return;
	}
	d->local.origin++;
	d->local.ring.view_due = true;
	/* Their messages belonged to the state that is given up here. */
	d->local.leave.sent = d->local.join.due = false;
	fdom_answer_all(d, -EAGAIN, "this node met the other side of a split and took its state; ask again");
	d->domain.n_nodes = 0;
	for (size_t i = 0; i < s->n_nodes; i++) {
		struct fdom_node *n = fdom_get(d, s->nodes[i]->nodeid);

		if (n)
			node_load(d, n, s->nodes[i]);
	}
	d->domain.proto = FDOM_PROTO_REPORT; /* until the view, which follows */
	d->domain.master = s->master;
	d->domain.first = s->first;
	d->local.pair.give = FDOM_GIVE_NONE;
	d->local.lease.under_way = d->local.report.under_way = d->local.manual.under_way = false;
	d->domain.complete = s->complete;
	d->domain.view_no = s->view_no;
	d->domain.count_no = s->count_no;
	d->local.absent.counting = d->local.absent.count_sent = d->local.absent.lost_since = false;
	d->local.absent.counted_seq = 0;
	d->local.absent.witness = false;
	d->local.yield_sent = false;
	if (d->domain.seq > d->local.report.highest_seq)
		d->local.report.highest_seq = d->domain.seq;
	d->domain.seq = s->seq;
	d->changed = true;
	hawser__fdom_snapshot__free_unpacked(s, NULL);
}
